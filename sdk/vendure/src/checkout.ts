// The work inside Vendure's transactions. It holds and releases, which a rollback cannot harm. It never confirms or cancels.

import { Inject, Injectable } from "@nestjs/common";
import {
  type ID,
  IllegalOperationError,
  idsAreEqual,
  Logger,
  Order,
  OrderLine,
  type RequestContext,
  TransactionalConnection,
} from "@vendure/core";
import { Holdfast, RefusedError } from "holdfast-sdk";
import { In, Not } from "typeorm";
import { Gate } from "./gate.js";
import { type Goods, linesOf, surplus } from "./goods.js";
import { fits, held, hold, isOffer } from "./hold.js";
import { EXPIRY_TIMEOUT_MS, EXTEND_WITHIN_MS, REQUEST_TIMEOUT_MS } from "./limits.js";
import { due, HoldfastLink } from "./link.js";
import { release } from "./settle.js";
import { Staff } from "./staff.js";
import { LOG, Stock, skuOf } from "./stock.js";

export const UNAVAILABLE = "holdfast-unavailable";

@Injectable()
export class Checkout {
  readonly #gate = new Gate();

  constructor(
    @Inject(Holdfast) private readonly holdfast: Holdfast,
    @Inject(Stock) private readonly stock: Stock,
    @Inject(Staff) private readonly staff: Staff,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** Holds the order's units. Returns the reason if it cannot. */
  async begin(ctx: RequestContext, order: Order): Promise<string | undefined> {
    const links = this.#links(ctx);
    const link = await links.findOneBy({ orderId: order.id });
    if (link && link.status !== "held") return "holdfast-order-state";
    const goods = goodsOf(order.lines);
    const lines = linesOf(goods);
    if (lines.length === 0) return link ? this.#drop(ctx, link) : undefined;
    if (!order.customer) return "holdfast-no-customer";

    const mine = { orderId: order.id, status: "held" as const };
    // A guest can type the address of a winner.
    const isTrusted = ctx.apiType === "admin" || (!!ctx.activeUserId && idsAreEqual(ctx.activeUserId, order.customer.user?.id));
    const mayAdopt = async (offer: { id: string }) => isTrusted && !(await links.existsBy({ holdId: offer.id }));
    try {
      const stocks = await Promise.all(lines.map((line) => this.stock.of(line.sku)));
      if (stocks.includes(undefined)) return UNAVAILABLE;
      const instant = stocks.find((stock) => stock?.hold_ttl_ms === 0);
      if (instant) throw new Error(`${instant.sku} has no hold time, so Holdfast would sell it before the payment.`);
      const cart = { code: order.code, buyer: buyerOf(order.customer.id), lines, mayAdopt };
      const last = link ?? { holdId: null, attempt: 0 };
      const next = await this.#gate.pass(soon(), (signal) => hold(this.holdfast.orders, cart, last, signal));
      if (!next) return UNAVAILABLE;
      // A double click inserts twice.
      if (!link)
        await links
          .createQueryBuilder()
          .insert()
          .values({ ...mine, goods })
          .orIgnore()
          .updateEntity(false)
          .execute();
      return (await links.update(mine, { ...next, buyer: cart.buyer, goods })).affected ? undefined : "holdfast-order-state";
    } catch (error) {
      return reasonOf(error, `Order ${order.code}`);
    }
  }

  /** The cart has lost all of Holdfast's variants. It goes on without Holdfast: a hold that is not released expires. */
  async #drop(ctx: RequestContext, link: HoldfastLink): Promise<undefined> {
    await this.#links(ctx).delete({ id: link.id, status: "held" });
    try {
      const signal = soon();
      const order = await held(this.holdfast.orders, link.holdId, signal);
      if (order && !isOffer(order)) await release(this.holdfast.orders, order.id, signal);
    } catch (error) {
      Logger.warn(`The hold ${link.holdId} is left to expire: ${error}`, LOG);
    }
  }

  /** Checks the hold before a charge, and extends it if it ends soon. Returns the reason against the charge. */
  async check(ctx: RequestContext, order: Order): Promise<string | undefined> {
    if (order.state !== "ArrangingPayment") return;
    const link = await this.#links(ctx).findOneBy({ orderId: order.id });
    const lines = linesOf(goodsOf(order.lines, link?.goods));
    if (lines.length === 0) return;
    if ((await Promise.all(lines.map((line) => this.stock.of(line.sku)))).includes(undefined)) return UNAVAILABLE;
    try {
      const signal = soon();
      const [hold, time] = await Promise.all([held(this.holdfast.orders, link?.holdId ?? null, signal), this.holdfast.time({ signal })]);
      if (!hold?.expires_at || !order.customer || !fits(hold, { buyer: buyerOf(order.customer.id), lines })) return "holdfast-hold-expired";
      if (Date.parse(hold.expires_at) - time.now_ms < EXTEND_WITHIN_MS) await this.holdfast.orders.extend(hold.id, { signal });
    } catch (error) {
      return reasonOf(error, `Order ${order.code}`);
    }
  }

  /** When the hold of an unpaid order ends. */
  async expiry(ctx: RequestContext, orderId: ID): Promise<string | undefined> {
    const link = await this.#links(ctx).findOneBy({ orderId, status: "held" });
    if (!link) return;
    try {
      return (await held(this.holdfast.orders, link.holdId, AbortSignal.timeout(EXPIRY_TIMEOUT_MS)))?.expires_at ?? undefined;
    } catch {
      return link.expiresAt ?? undefined;
    }
  }

  /** The buyer has been charged, so this refuses nothing. An order with more units than its hold, or another buyer, is refunded. */
  async paid(ctx: RequestContext, order: Order, isFirst: boolean): Promise<void> {
    const links = this.#links(ctx);
    const link = await links.findOneBy({ orderId: order.id });
    const goods = goodsOf(order.lines, link?.goods);
    const isCovered = surplus(goods, link?.goods ?? {}).length === 0;
    if (link) {
      const isSameBuyer = !!order.customer && buyerOf(order.customer.id) === link.buyer;
      if (isCovered && isSameBuyer) await links.update({ id: link.id, status: "held" }, { status: "paid", goods, ...due() });
      // Staff may have cancelled the order during its payment.
      await links.update({ id: link.id, status: In(["held", "abandoned"]) }, { status: "refunding", ...due() });
    } else if (isFirst && !isCovered) await links.insert({ orderId: order.id, status: "refunding", goods, dueMs: Date.now() });
  }

  /**
   * A payment was taken, and Vendure has tried to place the order. It ignores a failure of that transition, so `paid` may not have run.
   * `order` is from before the charge, and may lack its lines.
   */
  async charged(ctx: RequestContext, order: Order): Promise<void> {
    const links = this.#links(ctx);
    const link = await links.findOneBy({ orderId: order.id });
    if (link ? link.status === "paid" || link.status === "confirmed" : linesOf(goodsOf(order.lines ?? [])).length === 0) return;
    const { state, orderPlacedAt } = await this.connection.getRepository(ctx, Order).findOneByOrFail({ id: order.id });
    if (!link) return orderPlacedAt ? undefined : this.staff.checkPayments(ctx, order);
    // In any other state the rest of the price may follow, so the outbox only watches the hold.
    if (link.status === "held" && state !== "Cancelled" && state !== "AddingItems") await links.update({ id: link.id }, due());
    else await links.update({ id: link.id, status: Not(In(["paid", "confirmed"])) }, { status: "refunding", ...due() });
  }

  /** The order is cancelled. Once it is paid, Vendure cancels its lines first. */
  async cancelled(ctx: RequestContext, order: Order): Promise<void> {
    await this.#links(ctx).update({ orderId: order.id, status: "held" }, { status: "abandoned", ...due() });
    await this.#links(ctx).update({ orderId: order.id, status: In(["paid", "confirmed"]) }, { goods: {}, ...due() });
  }

  /** Units of a paid order were cancelled. */
  async reduced(ctx: RequestContext, order: Order): Promise<void> {
    const links = this.#links(ctx);
    // This locks the row first, so that the lines below include a concurrent cancel.
    if (!(await links.update({ orderId: order.id, status: In(["paid", "confirmed"]) }, due())).affected) return;
    const link = await links.findOneByOrFail({ orderId: order.id });
    const lines = (await this.#lines(ctx, order)).filter((line) => line.productVariantId in link.goods);
    await links.update({ id: link.id }, { goods: goodsOf(lines, link.goods) });
  }

  /** Staff changed a line of a placed order. More units would need a confirm inside the transaction. */
  async refuseGrowth(ctx: RequestContext, order: Order, variantId: ID): Promise<void> {
    const had = (await this.#links(ctx).findOneBy({ orderId: order.id }))?.goods ?? {};
    const has = goodsOf(await this.#lines(ctx, order), had);
    if ((has[variantId]?.quantity ?? 0) > (had[variantId]?.quantity ?? 0))
      throw new IllegalOperationError("A placed order cannot get more units from Holdfast. Create another order.");
  }

  async refuseUnconfirmed(ctx: RequestContext, orders: Order[]): Promise<void> {
    const links = await this.#links(ctx).findBy({ orderId: In(orders.map((order) => order.id)) });
    if (links.some((link) => link.status !== "confirmed")) throw new IllegalOperationError("Holdfast has not confirmed this order.");
  }

  #links(ctx: RequestContext) {
    return this.connection.getRepository(ctx, HoldfastLink);
  }

  #lines(ctx: RequestContext, order: Order): Promise<OrderLine[]> {
    return this.connection.getRepository(ctx, OrderLine).find({ where: { order: { id: order.id } }, relations: { productVariant: true } });
  }
}

/** A variant in `known` keeps that SKU, whatever its field says now. */
function goodsOf(lines: OrderLine[], known: Goods = {}): Goods {
  const goods: Goods = {};
  for (const { productVariant, quantity } of lines) {
    const sku = known[productVariant.id]?.sku ?? skuOf(productVariant);
    if (sku) goods[productVariant.id] = { sku, quantity: quantity + (goods[productVariant.id]?.quantity ?? 0) };
  }
  return goods;
}

export function buyerOf(customerId: ID): string {
  return `vendure-${customerId}`;
}

export function soon(): AbortSignal {
  return AbortSignal.timeout(REQUEST_TIMEOUT_MS);
}

/** The code for the storefront. Only a refusal by the rules of the sale is the buyer's business; all else goes to the log. */
export function reasonOf(error: unknown, subject: string): string {
  if (error instanceof RefusedError && error.code && (error.problem.status === 409 || error.code === "no-line"))
    return `holdfast-${error.code}`;
  Logger.warn(`${subject}: ${error}`, LOG);
  return UNAVAILABLE;
}
