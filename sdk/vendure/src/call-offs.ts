// Decides what a paid order gets when Holdfast has cancelled its units: a refund for the unshipped ones of a call-off, and otherwise a note.

import { Inject, Injectable } from "@nestjs/common";
import { type RequestContext, TransactionalConnection } from "@vendure/core";
import { Holdfast, type Order as Sold } from "holdfast-sdk";
import { CallOffWatch } from "./call-off-watch.js";
import { surplus, total } from "./goods.js";
import { due, HoldfastLink } from "./link.js";
import { Refunds } from "./refund.js";
import { calledOff, lost } from "./settle.js";
import { Staff } from "./staff.js";
import { Stock, UNAVAILABLE } from "./stock.js";
import { unshipped, withParcels } from "./unshipped.js";

export const REFUND_SINCE = Symbol("refundCallOffsSince");

const BY_HAND = "Cancel them, and refund them unless that was done.";
const SHIPPED = "They have a fulfillment, so nothing was refunded.";

@Injectable()
export class CallOffs {
  constructor(
    @Inject(Holdfast) private readonly holdfast: Holdfast,
    @Inject(Stock) private readonly stock: Stock,
    @Inject(REFUND_SINCE) private readonly refundSinceMs: number | null,
    @Inject(CallOffWatch) private readonly watch: CallOffWatch,
    @Inject(Refunds) private readonly refunds: Refunds,
    @Inject(Staff) private readonly staff: Staff,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** Compares a confirmed row with Holdfast's order. Returns whether to look again, because a call-off may still cancel units. */
  async review(ctx: RequestContext, link: HoldfastLink, sold: Sold, signal: AbortSignal): Promise<boolean> {
    if (lost(sold, link.goods).length > 0) await this.#settle(ctx, link, sold, signal);
    const kept = surplus(link.goods, lost(sold, link.goods));
    const skus = kept.map((line) => line.sku).filter((sku) => !sold.retired?.includes(sku));
    return (await this.stock.whyUnread(skus)) === UNAVAILABLE || !!(await this.stock.callOff(skus));
  }

  async #settle(ctx: RequestContext, link: HoldfastLink, sold: Sold, signal: AbortSignal): Promise<void> {
    const [missing, sinceMs] = [lost(sold, link.goods), this.refundSinceMs ?? (await this.watch.firstStartMs())];
    const doubtful = surplus(missing, await calledOff(this.holdfast.orders, sold, sinceMs, signal));
    const order = await withParcels(this.connection, ctx, link.orderId);
    // The row is due again when staff have finished.
    if (order.state === "Modifying") return;
    // A SKU with doubtful units waits for staff. After a refund of its other units, the doubtful ones would look called off.
    const certain = missing.filter(({ sku }) => !doubtful.some((other) => other.sku === sku));
    const lines = unshipped(order, link.goods, certain);
    const links = this.connection.rawConnection.getRepository(HoldfastLink);
    const unchanged = { id: link.id, revision: link.revision, status: "confirmed" as const };
    if (total(lines) === order.totalQuantity) await links.update(unchanged, { status: "refunding", ...due() });
    else if (lines.length > 0) await this.refunds.refundPart(ctx, link, order, lines);
    else if (await links.existsBy(unchanged)) {
      const [units, advice] = doubtful.length > 0 ? [doubtful, BY_HAND] : [missing, SHIPPED];
      const named = units.map(({ sku, quantity }) => `${quantity} of ${sku}`).join(", ");
      await this.staff.alertOnce(ctx, order, `Holdfast has cancelled ${named} in order ${order.code}. ${advice}`);
    }
  }
}
