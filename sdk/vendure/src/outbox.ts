// Sends committed rows to Holdfast until it agrees. Every server and worker does this, so it needs no job queue.

import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from "@nestjs/common";
import { Logger, Order, type RequestContext, RequestContextService, TransactionalConnection } from "@vendure/core";
import { Holdfast } from "holdfast-sdk";
import { type FindOptionsWhere, In, LessThanOrEqual, Not } from "typeorm";
import { CallOffWatch } from "./call-off-watch.js";
import { CallOffs } from "./call-offs.js";
import { held } from "./hold.js";
import { ALERT_AFTER_TRIES, BACKOFF_STEP_MS, CALL_OFF_POLL_MS, MAX_BACKOFF_MS, MAX_SENT_AT_ONCE, POLL_MS } from "./limits.js";
import { HoldfastLink, PLACED } from "./link.js";
import { doubtOf, isPaused, isRefusal } from "./place.js";
import { Refunds } from "./refund.js";
import { Sales } from "./sales.js";
import { release } from "./settle.js";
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
    @Inject(Sales) private readonly sales: Sales,
    @Inject(CallOffWatch) private readonly watch: CallOffWatch,
    @Inject(CallOffs) private readonly callOffs: CallOffs,
    @Inject(RequestContextService) private readonly contexts: RequestContextService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  onApplicationBootstrap(): void {
    // Each running call of the loops has up to two listeners on this signal. By default Node warns of a leak above ten.
    setMaxListeners(4 * (MAX_SENT_AT_ONCE + 1), this.#stop.signal);
    // Separate loops, so that neither a slow payment provider nor the many rows of a call-off delay a confirm.
    this.#loops = [
      this.#run(Not(In(["refunding", "confirmed"])), MAX_SENT_AT_ONCE),
      this.#run("confirmed", MAX_SENT_AT_ONCE),
      this.#run("refunding", 1),
      this.#findCallOffs(),
    ];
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

  async #findCallOffs(): Promise<void> {
    const { signal } = this.#stop;
    while (await sleep(CALL_OFF_POLL_MS, true, { signal }).catch(() => false))
      await this.watch.poll(signal).catch((error) => signal.aborted || Logger.warn(`Cannot look for call-offs: ${error}`, LOG));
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
      const isHeld = link.status === "held" && !!(await held(this.holdfast.orders, link.holdId, this.#stop.signal));
      const isWatched = isHeld || (await this.#send(Object.assign(link, { revision }), order));
      await this.#links.update({ id: link.id, revision }, { dueMs: isWatched ? Date.now() + MAX_BACKOFF_MS : null, tries: 0 });
    } catch (error) {
      if (!this.#stop.signal.aborted) await this.#failed(link, order, tries, error);
    }
    return true;
  }

  async #failed({ id, status, isReported }: HoldfastLink, order: Order, tries: number, error: unknown): Promise<void> {
    const failure = `Order ${order.code} is ${status}, and try ${tries} failed: ${error}`;
    const isRefused = status === "changing" && isRefusal(error) && !isPaused(error);
    const doubt = doubtOf(error);
    if ((tries < ALERT_AFTER_TRIES && !isRefused && !doubt) || isReported) return Logger.warn(failure, LOG);
    let advice = "The Holdfast plugin keeps failing, and will try again.";
    if (isRefused) advice = "Holdfast refuses a change of this order, so it cannot ship. Change it back, or cancel it.";
    if (isPaused(error)) advice = "This order waits until its sale is resumed in Holdfast.";
    if (doubt) advice = `${doubt} The order cannot ship, and nothing was refunded. Honour it in Holdfast, or cancel and refund it.`;
    await this.staff.alert(await this.#context(order), order, `${advice} ${failure}`);
    await this.#links.update({ id }, { isReported: true });
  }

  /** Returns whether the row must be sent again later. */
  async #send(link: HoldfastLink, order: Order): Promise<boolean> {
    const { signal } = this.#stop;
    const { holdId, status } = link;
    const ctx = await this.#context(order);
    await this.refunds.checkPart(ctx, link, order);
    if (status === "abandoned" || status === "refunding") await release(this.holdfast.orders, holdId, signal);
    if (status === "refunding") await this.refunds.refund(ctx, link, order);
    if (status === "held" || status === "abandoned") await this.staff.checkPayments(ctx, order);
    const sold = PLACED.includes(status) && (await this.sales.send(ctx, link, order, signal));
    return !!sold && this.callOffs.review(ctx, link, sold, signal);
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
