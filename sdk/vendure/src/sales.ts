// Makes Holdfast have what a placed order has, for the outbox. Two processes may do this for one row at once, so each step commits only if
// the row is still as it was read.

import { Inject, Injectable } from "@nestjs/common";
import { EventBus, type Order, type RequestContext, TransactionalConnection } from "@vendure/core";
import { Holdfast, type Order as Sold } from "holdfast-sdk";
import { IsNull } from "typeorm";
import { HoldfastConfirmedEvent } from "./confirmed.js";
import { linesOf } from "./goods.js";
import { type Cart, type Hold, hold } from "./hold.js";
import { MAX_SKUS } from "./limits.js";
import { due, HoldfastLink, shipsAlike } from "./link.js";
import { doubtOf, isDropped, isPaused, isRefusal } from "./place.js";
import { confirm, exchange, newest, reduce, release } from "./settle.js";
import { Staff } from "./staff.js";
import { Stock } from "./stock.js";

const AFTER_DROP = {
  confirmed: "Changes of it no longer reach Holdfast. Cancelled units stay sold there: add stock to sell them again.",
  changing: "Holdfast cannot take its change, so it cannot ship. Cancel what has not shipped, and create another order.",
  paid: "Holdfast refuses new units for it, so it cannot ship. Nothing was refunded. Cancel and refund it, or create another order.",
};

@Injectable()
export class Sales {
  constructor(
    @Inject(Holdfast) private readonly holdfast: Holdfast,
    @Inject(Stock) private readonly stock: Stock,
    @Inject(Staff) private readonly staff: Staff,
    @Inject(EventBus) private readonly events: EventBus,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** Returns Holdfast's order, if the row ends as confirmed. */
  async send(ctx: RequestContext, link: HoldfastLink, order: Order, signal: AbortSignal): Promise<Sold | undefined> {
    if (link.status === "paid" || link.status === "late") {
      if (!(await this.#sell(ctx, link, order, signal))) return;
      if (order.state !== "Cancelled") await this.events.publish(new HoldfastConfirmedEvent(ctx, order.id));
    }
    try {
      return await this.#follow(link, order, signal);
    } catch (error) {
      if (!isDropped(error)) throw error;
      // No later try can succeed, so the outbox finishes the row.
      await this.#alertDropped(ctx, order, link.status === "changing" ? "changing" : "confirmed");
    }
  }

  /** Sends the changes of a sold order. */
  async #follow(link: HoldfastLink, order: Order, signal: AbortSignal): Promise<Sold | undefined> {
    if (link.holdId === null) return;
    const { orders } = this.holdfast;
    let sold = await newest(orders, link.holdId, signal);
    if (link.status === "changing" || sold.id !== link.holdId) {
      // This waits for the transaction of a change whose replacement was just read.
      if (!(await this.#set(link, { status: "changing" }))) return;
      sold = await exchange(orders, sold, { code: order.code, buyer: link.buyer, goods: link.goods }, signal);
      if (!(await this.#set(link, { status: "confirmed", holdId: sold.id }))) return;
    }
    await reduce(orders, sold, link.goods, signal);
    return sold;
  }

  /** Returns whether this call has made the row `confirmed`. */
  async #sell(ctx: RequestContext, link: HoldfastLink, order: Order, signal: AbortSignal): Promise<boolean> {
    // One payment id for all tries and all payments of the order.
    const isSold = async () => link.holdId !== null && confirm(this.holdfast.orders, link.holdId, order.code, link.goods, signal);
    if (link.status === "paid") {
      try {
        if (await isSold()) return await this.#confirmed(link);
        if (!(await this.#set(link, { status: "late" }))) return false;
      } catch (error) {
        // An earlier try may have confirmed the dropped order. So the row stays `paid`, which is never refunded.
        // A doubt lasts until staff honour the order in Holdfast, or cancel it here.
        const isSettled = doubtOf(error) && linesOf(link.goods).length === 0;
        if (!isDropped(error) && !isSettled) throw error;
      }
    }
    // If staff have cancelled Holdfast's units meanwhile, the buyer misses nothing.
    if (linesOf(link.goods).length === 0) {
      await release(this.holdfast.orders, link.holdId, signal);
      return this.#set(link, { status: "confirmed", holdId: null });
    }
    // A hold comes first, because one that is lost in a crash expires. A confirmed order would stay.
    const next = await this.#holdAgain(link, order, signal);
    if (!next) {
      if (link.status === "paid") await this.#alertDropped(ctx, order, "paid");
      else await this.#links.update({ id: link.id, status: "late", revision: link.revision }, { status: "refunding", ...due() });
      return false;
    }
    if (!(await this.#set(link, { status: "paid", ...next }))) return false;
    if (await isSold()) return this.#confirmed(link);
    throw new Error("The new hold has ended before its confirm.");
  }

  #alertDropped(ctx: RequestContext, order: Order, status: keyof typeof AFTER_DROP): Promise<void> {
    return this.staff.alertOnce(ctx, order, `Holdfast has dropped order ${order.code} with its old history. ${AFTER_DROP[status]}`);
  }

  /** Undefined if the order cannot have its units. */
  async #holdAgain(link: HoldfastLink, order: Order, signal: AbortSignal): Promise<Hold | undefined> {
    const { code } = order;
    const lines = linesOf(link.goods);
    if (link.buyer === null || lines.length > MAX_SKUS || (await this.stock.instant(lines.map((line) => line.sku)))) return;
    const mayTakeOver: Cart["mayTakeOver"] = (other) => shipsAlike(this.#links, other.id, order);
    try {
      // Nothing shows here that the payer was signed in, or is the winner of an offer.
      return await hold(this.holdfast.orders, { code, buyer: link.buyer, lines, mayAdopt: async () => false, mayTakeOver }, link, signal);
    } catch (error) {
      if (!isRefusal(error) || isPaused(error)) throw error;
    }
  }

  /** Whatever the revision, because a later change of a paid row only takes units away. */
  async #confirmed(link: HoldfastLink): Promise<boolean> {
    const { id, holdId } = link;
    link.status = "confirmed";
    return !!(await this.#links.update({ id, status: "paid", holdId: holdId ?? IsNull() }, { status: "confirmed" })).affected;
  }

  /** False if the row has changed. It then gets another try. */
  async #set(link: HoldfastLink, change: Pick<HoldfastLink, "status"> & Partial<Hold>): Promise<boolean> {
    const { id, revision, status, holdId } = link;
    const { affected } = await this.#links.update({ id, revision, status, holdId: holdId ?? IsNull() }, change);
    Object.assign(link, change);
    return !!affected;
  }

  get #links() {
    return this.connection.rawConnection.getRepository(HoldfastLink);
  }
}
