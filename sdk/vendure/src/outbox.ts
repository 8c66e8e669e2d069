// Sends committed rows to Holdfast until it agrees. Every server and worker does this, so it needs no job queue.

import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from "@nestjs/common";
import { EventBus, Logger, Order, type RequestContext, RequestContextService, TransactionalConnection } from "@vendure/core";
import { Holdfast } from "holdfast-sdk";
import { type FindOptionsWhere, LessThanOrEqual, Not } from "typeorm";
import { HoldfastConfirmedEvent } from "./confirmed.js";
import { linesOf } from "./goods.js";
import { held } from "./hold.js";
import { ALERT_AFTER_TRIES, BACKOFF_STEP_MS, MAX_BACKOFF_MS, MAX_SENT_AT_ONCE, POLL_MS } from "./limits.js";
import { due, HoldfastLink } from "./link.js";
import { Refunds } from "./refund.js";
import { confirm, reduce, release } from "./settle.js";
import { Staff } from "./staff.js";
import { LOG } from "./stock.js";

type Filter = FindOptionsWhere<HoldfastLink>["status"];

@Injectable()
export class Outbox implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #stop = new AbortController();
  #loops: Promise<void>[] = [];

  constructor(
    @Inject(Holdfast) private readonly holdfast: Holdfast,
    @Inject(Refunds) private readonly refunds: Refunds,
    @Inject(Staff) private readonly staff: Staff,
    @Inject(EventBus) private readonly events: EventBus,
    @Inject(RequestContextService) private readonly contexts: RequestContextService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  onApplicationBootstrap(): void {
    // Each running call of both loops has up to two listeners on this signal. By default Node warns of a leak above ten.
    setMaxListeners(2 * (MAX_SENT_AT_ONCE + 1), this.#stop.signal);
    // Two loops, so that a slow payment provider delays no confirm.
    this.#loops = [this.#run(Not("refunding"), MAX_SENT_AT_ONCE), this.#run("refunding", 1)];
  }

  async onModuleDestroy(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#loops);
  }

  async #run(status: Filter, most: number): Promise<void> {
    const { signal } = this.#stop;
    const warn = (error: unknown) => Logger.warn(`Cannot use the outbox: ${error}`, LOG);
    while (!signal.aborted) {
      const links = (await this.#due(status, most).catch(warn)) ?? [];
      const claimed = await Promise.all(links.map((link) => this.#try(link).catch(warn)));
      if (!claimed.includes(true)) await sleep(POLL_MS, undefined, { signal }).catch(() => {});
    }
  }

  async #due(status: Filter, take: number): Promise<HoldfastLink[]> {
    // SQLite has one connection for all requests, on which a read would see rows that may still roll back.
    if (this.connection.rawConnection.createQueryRunner().isTransactionActive) return [];
    return this.#links.find({ where: { status, dueMs: LessThanOrEqual(Date.now()) }, order: { dueMs: "ASC" }, take });
  }

  /** Returns false if the row has changed since it was read. */
  async #try(link: HoldfastLink): Promise<boolean> {
    // The next try is scheduled first. That keeps other processes off the row, and outlives a crash.
    const [tries, revision] = [link.tries + 1, link.revision + 1];
    const dueMs = Date.now() + Math.min(tries * BACKOFF_STEP_MS, MAX_BACKOFF_MS);
    const [claim, [order]] = await Promise.all([
      this.#links.update({ id: link.id, revision: link.revision }, { dueMs, tries, revision }),
      this.connection.rawConnection.getRepository(Order).find({ where: { id: link.orderId }, relations: { channels: true } }),
    ]);
    if (!claim.affected || !order) return false;
    try {
      // A partly paid order is watched until its hold ends.
      const isWatched = link.status === "held" && !!(await held(this.holdfast.orders, link.holdId, this.#stop.signal));
      if (!isWatched) await this.#send(Object.assign(link, { revision }), order);
      await this.#links.update({ id: link.id, revision }, { dueMs: isWatched ? Date.now() + MAX_BACKOFF_MS : null, tries: 0 });
    } catch (error) {
      if (!this.#stop.signal.aborted) await this.#failed(link, order, tries, error);
    }
    return true;
  }

  async #failed({ id, status, isReported }: HoldfastLink, order: Order, tries: number, error: unknown): Promise<void> {
    const failure = `Order ${order.code} is ${status}, and try ${tries} failed: ${error}`;
    if (tries < ALERT_AFTER_TRIES || isReported) return Logger.warn(failure, LOG);
    await this.staff.alert(await this.#context(order), order, `The Holdfast plugin keeps failing, and will try again. ${failure}`);
    await this.#links.update({ id }, { isReported: true });
  }

  async #send(link: HoldfastLink, order: Order): Promise<void> {
    const { orders } = this.holdfast;
    const { signal } = this.#stop;
    const { id, holdId, status, goods } = link;
    if (status === "abandoned" || status === "refunding") await release(orders, holdId, signal);
    if (status === "refunding") await this.refunds.refund(await this.#context(order), link, order);
    if (status === "held" || status === "abandoned") await this.staff.checkPayments(await this.#context(order), order);
    if (holdId === null) return;

    if (status === "paid") {
      // One payment id for all tries and all payments of the order.
      const isSold = await confirm(orders, holdId, order.code, signal);
      // If staff have cancelled Holdfast's units meanwhile, the buyer misses nothing.
      if (!isSold && linesOf(goods).length > 0) return void (await this.#links.update({ id, status }, { status: "refunding", ...due() }));
      const event = new HoldfastConfirmedEvent(await this.#context(order), order.id);
      const { affected } = await this.#links.update({ id, status }, { status: "confirmed" });
      if (affected && order.state !== "Cancelled") await this.events.publish(event);
      if (!isSold) return;
    }
    if (status === "paid" || status === "confirmed") await reduce(orders, holdId, goods, signal);
  }

  #context(order: Order): Promise<RequestContext> {
    // Every order is also in the default channel, which may lack its payment method.
    const channelOrToken = order.channels.find((channel) => channel.code !== "__default_channel__")?.token;
    return this.contexts.create({ apiType: "admin", channelOrToken });
  }

  get #links() {
    return this.connection.rawConnection.getRepository(HoldfastLink);
  }
}
