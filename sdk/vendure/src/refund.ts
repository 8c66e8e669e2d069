// Cancels a paid order that has no units, or a part of one, and returns its money. It asks for each refund at most once.

import { isDeepStrictEqual } from "node:util";
import { Inject, Injectable } from "@nestjs/common";
import {
  assertFound,
  type ID,
  isGraphQlErrorResult,
  type Order,
  OrderService,
  type Payment,
  PaymentMethodService,
  type RequestContext,
  TransactionalConnection,
} from "@vendure/core";
import { MAX_BACKOFF_MS } from "./limits.js";
import { due, HoldfastLink } from "./link.js";
import { Staff, unrefunded } from "./staff.js";
import type { LineUnits } from "./unshipped.js";

const REASON = "Holdfast has no units for this paid order.";
const CALLED_OFF = "These units are called off.";
/** In `refundsBegun`, from the cancel of a part until its refund has an outcome. */
const PART = "part";

@Injectable()
export class Refunds {
  /** The last refund of a part. They take turns, because each keeps a database connection while its provider answers. */
  #lastPart: Promise<unknown> = Promise.resolve();

  constructor(
    @Inject(OrderService) private readonly orders: OrderService,
    @Inject(PaymentMethodService) private readonly methods: PaymentMethodService,
    @Inject(Staff) private readonly staff: Staff,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  async refund(outer: RequestContext, link: HoldfastLink, order: Order): Promise<void> {
    // Each step commits alone, because no rollback brings money back. The update locks out other processes.
    const step = (work: (ctx: RequestContext) => Promise<unknown>) =>
      this.connection.withTransaction(outer, async (ctx) => {
        const links = this.connection.getRepository(ctx, HoldfastLink);
        if ((await links.update({ id: link.id, status: "refunding" }, { status: "refunding" })).affected) await work(ctx);
      });

    await step((ctx) => this.#cancel(ctx, order));
    for (const { id } of await this.orders.getOrderPayments(outer, order.id)) {
      let isFirst = false;
      await step(async (ctx) => {
        isFirst = await this.#begin(ctx, link, id);
      });
      await step(async (ctx) => {
        const payment = (await this.orders.getOrderPayments(ctx, order.id)).find((payment) => payment.id === id);
        if (!payment || (await this.#payBack(ctx, payment, isFirst))) return;
        await this.staff.alert(ctx, order, `Payment ${id} of order ${order.code} may not have been returned. Check it at its provider.`);
      });
    }
    // A payment that came meanwhile has raised the revision, and gets the next try.
    const unchanged = { id: link.id, revision: link.revision };
    await step((ctx) => this.connection.getRepository(ctx, HoldfastLink).update(unchanged, { status: "refunded" }));
  }

  /** The rest of the order can then ship. */
  refundPart(ctx: RequestContext, link: HoldfastLink, order: Order, lines: LineUnits[]): Promise<void> {
    const done = this.#lastPart.then(async () => {
      const price = await this.connection.withTransaction(ctx, (ctx) => this.#cancelPart(ctx, link, lines));
      if (price !== undefined) await this.#endPart(ctx, link, order, (ctx) => this.#payPart(ctx, order, price));
    });
    this.#lastPart = done.catch(() => {});
    return done;
  }

  /** Alerts if the refund of a part was broken off. */
  async checkPart(ctx: RequestContext, link: HoldfastLink, order: Order): Promise<void> {
    if (link.refundsBegun?.includes(PART)) await this.#endPart(ctx, link, order, async () => false);
  }

  /** Returns the price of the units, with taxes and discounts. Undefined if the order has changed. */
  async #cancelPart(ctx: RequestContext, { id, orderId, goods }: HoldfastLink, units: LineUnits[]): Promise<number | undefined> {
    const links = this.connection.getRepository(ctx, HoldfastLink);
    if (!(await links.update({ id, status: "confirmed" }, { status: "confirmed" })).affected) return;
    const link = await links.findOneByOrFail({ id });
    if (!isDeepStrictEqual(link.goods, goods) || !(await this.#begin(ctx, link, PART))) return;
    const before = await assertFound(this.orders.findOne(ctx, orderId, []));
    const lines = units.map(({ orderLineId, quantity }) => ({ orderLineId, quantity }));
    const after = await this.orders.cancelOrder(ctx, { orderId, lines, reason: CALLED_OFF });
    if (isGraphQlErrorResult(after)) throw new Error(`Vendure does not cancel the units: ${after.message}`);
    // The cancel has made the row due, and another process would take this refund for broken off.
    await links.update({ id }, { dueMs: Date.now() + MAX_BACKOFF_MS });
    return before.totalWithTax - after.totalWithTax;
  }

  #endPart(outer: RequestContext, { id }: HoldfastLink, order: Order, pay: (ctx: RequestContext) => Promise<boolean>): Promise<void> {
    return this.connection.withTransaction(outer, async (ctx) => {
      const links = this.connection.getRepository(ctx, HoldfastLink);
      await links.update({ id }, due());
      const begun = (await links.findOneByOrFail({ id })).refundsBegun;
      if (!begun?.includes(PART)) return;
      await links.update({ id }, { refundsBegun: begun.filter((other) => other !== PART) });
      if (await pay(ctx)) return;
      const advice = "but their price may not have been returned. Check the payment at its provider.";
      await this.staff.alert(ctx, order, `The called-off units of order ${order.code} are cancelled, ${advice}`);
    });
  }

  /** False if the provider refused, or has not captured the money. The shop keeps the price of the rest, so staff's own refunds count. */
  async #payPart(ctx: RequestContext, { id }: Order, price: number): Promise<boolean> {
    const payments = await this.orders.getOrderPayments(ctx, id);
    if (payments.some(({ state }) => state === "Authorized")) return false;
    const settled = payments.filter(({ state }) => state === "Settled");
    const { totalWithTax } = await assertFound(this.orders.findOne(ctx, id, []));
    let owed = Math.min(price, settled.reduce((sum, payment) => sum + unrefunded(payment), 0) - totalWithTax);
    for (const payment of settled) {
      const amount = Math.min(owed, unrefunded(payment));
      if (amount > 0 && !(await this.#ask(ctx, payment, amount, CALLED_OFF))) return false;
      owed -= amount;
    }
    return true;
  }

  async #cancel(ctx: RequestContext, order: Order): Promise<void> {
    if ((await this.orders.findOne(ctx, order.id, []))?.state === "Cancelled") return;
    const result = await this.orders.cancelOrder(ctx, { orderId: order.id, reason: REASON, cancelShipping: true });
    if (isGraphQlErrorResult(result)) throw new Error(`Vendure does not cancel the order: ${result.message}`);
  }

  /** Records that the payment's refund begins. False if it has begun before. */
  async #begin(ctx: RequestContext, { id }: HoldfastLink, paymentId: ID): Promise<boolean> {
    const links = this.connection.getRepository(ctx, HoldfastLink);
    const begun = (await links.findOneByOrFail({ id })).refundsBegun ?? [];
    if (begun.includes(paymentId)) return false;
    await links.update({ id }, { refundsBegun: [...begun, paymentId] });
    return true;
  }

  /** False if the provider refused, if its handler cannot refund or cancel, or if the outcome of an earlier try is unknown. */
  async #payBack(ctx: RequestContext, payment: Payment, isFirst: boolean): Promise<boolean> {
    if (payment.state === "Authorized")
      return (await this.#canCancel(ctx, payment)) && !isGraphQlErrorResult(await this.orders.cancelPayment(ctx, payment.id));
    const amount = unrefunded(payment);
    if (payment.state !== "Settled" || amount <= 0) return true;
    return isFirst && this.#ask(ctx, payment, amount, REASON);
  }

  async #ask(ctx: RequestContext, payment: Payment, amount: number, reason: string): Promise<boolean> {
    const refund = await this.orders.refundOrder(ctx, { paymentId: payment.id, amount, reason });
    return !isGraphQlErrorResult(refund) && (refund.state === "Settled" || (refund.state === "Pending" && !!refund.transactionId));
  }

  /** Without a `cancelPayment` in the handler, Vendure reports success and tells the provider nothing. Only a private field shows that. */
  async #canCancel(ctx: RequestContext, payment: Payment): Promise<boolean> {
    const { handler } = await this.methods.getMethodAndOperations(ctx, payment.method);
    return Reflect.get(handler, "cancelPaymentFn") !== undefined;
  }
}
