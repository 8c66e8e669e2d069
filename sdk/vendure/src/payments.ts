// Records a payment or a cancel in the order's row, inside Vendure's transaction. It refuses nothing, and never waits for Holdfast.

import { Inject, Injectable } from "@nestjs/common";
import { Order, type RequestContext, TransactionalConnection } from "@vendure/core";
import { In, IsNull, Not } from "typeorm";
import { linesOf, surplus } from "./goods.js";
import { due, HoldfastLink, PLACED } from "./link.js";
import { buyerOf, goodsOf } from "./request.js";
import { Staff } from "./staff.js";

@Injectable()
export class Payments {
  constructor(
    @Inject(Staff) private readonly staff: Staff,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** The order is placed. With more units than its hold, or another buyer, it needs a new hold. */
  async paid(ctx: RequestContext, order: Order, isFirst: boolean): Promise<void> {
    const links = this.#links(ctx);
    const link = await links.findOneBy({ orderId: order.id });
    const goods = goodsOf(order.lines, link?.goods);
    const buyer = order.customer ? buyerOf(order.customer.id) : null;
    const isCovered = surplus(goods, link?.goods ?? {}).length === 0;
    if (link) {
      const { id, holdId } = link;
      const fits = isCovered && buyer === link.buyer;
      if (fits) await links.update({ id, status: "held", holdId: holdId ?? IsNull() }, { status: "paid", goods, ...due() });
      await links.update({ id, status: "held" }, { status: "late", goods, buyer, ...due() });
      // Staff may have cancelled the order during its payment.
      await links.update({ id, status: "abandoned" }, { status: "refunding", ...due() });
    } else if (isFirst && !isCovered) await links.insert({ orderId: order.id, status: "late", goods, buyer, dueMs: Date.now() });
  }

  /**
   * A payment was taken, and Vendure has tried to place the order. It ignores a failure of that transition, so `paid` may not have run.
   * `order` is from before the charge, and may lack its lines.
   */
  async charged(ctx: RequestContext, order: Order): Promise<void> {
    const links = this.#links(ctx);
    const link = await links.findOneBy({ orderId: order.id });
    if (link ? PLACED.includes(link.status) : linesOf(goodsOf(order.lines ?? [])).length === 0) return;
    const { state, orderPlacedAt } = await this.connection.getRepository(ctx, Order).findOneByOrFail({ id: order.id });
    if (!link) return orderPlacedAt ? undefined : this.staff.checkPayments(ctx, order);
    // In any other state the rest of the price may follow, so the outbox only watches the hold.
    if (link.status === "held" && state !== "Cancelled" && state !== "AddingItems") await links.update({ id: link.id }, due());
    else await links.update({ id: link.id, status: Not(In(PLACED)) }, { status: "refunding", ...due() });
  }

  /** The order is cancelled. Once it is paid, Vendure cancels its lines first. */
  async cancelled(ctx: RequestContext, order: Order): Promise<void> {
    await this.#links(ctx).update({ orderId: order.id, status: "held" }, { status: "abandoned", ...due() });
    await this.#links(ctx).update({ orderId: order.id, status: In(PLACED) }, { goods: {}, ...due() });
  }

  /** Makes the outbox compare the order with Holdfast's, which a change that was rolled back may have replaced. */
  async review(ctx: RequestContext, order: Order): Promise<void> {
    await this.#links(ctx).update({ orderId: order.id, status: "confirmed" }, due());
  }

  #links(ctx: RequestContext) {
    return this.connection.getRepository(ctx, HoldfastLink);
  }
}
