// Alerts for the cases that need a person.

import { Inject, Injectable } from "@nestjs/common";
import {
  type ID,
  Logger,
  type Order,
  OrderHistoryEntry,
  OrderService,
  type Payment,
  type RequestContext,
  TransactionalConnection,
} from "@vendure/core";
import { LOG } from "./stock.js";

@Injectable()
export class Staff {
  constructor(
    @Inject(OrderService) private readonly orders: OrderService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** Logs an error, and adds a private note to the order. */
  async alert(ctx: RequestContext, order: Order, note: string): Promise<void> {
    Logger.error(note, LOG);
    await this.orders.addNoteToOrder(ctx, { id: order.id, note, isPublic: false });
  }

  /** The same, unless the order has this note. */
  async alertOnce(ctx: RequestContext, order: Order, note: string): Promise<void> {
    if (!(await this.notes(ctx, order.id)).includes(note)) await this.alert(ctx, order, note);
  }

  async notes(ctx: RequestContext, orderId: ID): Promise<string[]> {
    const entries = await this.connection.getRepository(ctx, OrderHistoryEntry).findBy({ order: { id: orderId } });
    return entries.map(({ data }) => data?.note).filter((note) => typeof note === "string");
  }

  /** Alerts if this order, which has no hold, keeps any money. */
  async checkPayments(ctx: RequestContext, order: Order): Promise<void> {
    const keepsMoney = (payment: Payment) => payment.state === "Authorized" || (payment.state === "Settled" && unrefunded(payment) > 0);
    if ((await this.orders.getOrderPayments(ctx, order.id)).some(keepsMoney))
      await this.alert(ctx, order, `Order ${order.code} has a payment, but no units in Holdfast. Complete the order, or refund it.`);
  }
}

export function unrefunded(payment: Payment): number {
  return payment.refunds.reduce((rest, refund) => rest - (refund.state === "Failed" ? 0 : refund.total), payment.amount);
}
