// An order before its payment. This runs inside Vendure's transactions, and only holds and releases, which a rollback cannot harm.

import { Inject, Injectable } from "@nestjs/common";
import {
  type ID,
  idsAreEqual,
  Logger,
  Order,
  type OrderLine,
  OrderService,
  type RequestContext,
  TransactionalConnection,
  type User,
} from "@vendure/core";
import { Holdfast, RefusedError } from "holdfast-sdk";
import { Gate } from "./gate.js";
import { type Goods, linesOf } from "./goods.js";
import { type Cart, fits, held, hold, isOffer, prolong } from "./hold.js";
import { EXPIRY_TIMEOUT_MS, EXTEND_WITHIN_MS, LONGEST_OFFER_MS, MAX_SKUS, OFFER_GRACE_MS, PROLONG_TIMEOUT_MS } from "./limits.js";
import { HoldfastLink, shipsAlike, unpaid } from "./link.js";
import { buyerOf, goodsOf, reasonOf, soon } from "./request.js";
import { release } from "./settle.js";
import { LOG, Stock, skuOf, UNAVAILABLE } from "./stock.js";

export type LongHold = (ctx: RequestContext, order: Order) => boolean | Promise<boolean>;
export const LONG_HOLD = Symbol("longHold");

@Injectable()
export class Checkout {
  readonly #gate = new Gate();
  /** By HTTP request. */
  readonly #refused = new WeakMap<object, ID[]>();
  /** Vendure announces each line before it removes any. */
  readonly #leaving = new WeakSet<OrderLine>();

  constructor(
    @Inject(Holdfast) private readonly holdfast: Holdfast,
    @Inject(Stock) private readonly stock: Stock,
    @Inject(LONG_HOLD) private readonly longHold: LongHold,
    @Inject(OrderService) private readonly orders: OrderService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** Holds the order's units. Returns the reason if it cannot. */
  async begin(ctx: RequestContext, order: Order, isDraft = false): Promise<string | undefined> {
    const links = this.#links(ctx);
    const link = await links.findOneBy({ orderId: order.id });
    if (link && link.status !== "held") return "holdfast-order-state";
    const goods = goodsOf(order.lines);
    const lines = linesOf(goods);
    if (lines.length === 0) return link ? this.#drop(ctx, link) : undefined;
    if (lines.length > MAX_SKUS) return "holdfast-too-many-skus";
    const { customer } = order;
    if (!customer) return "holdfast-no-customer";

    const mine = { orderId: order.id, status: "held" as const };
    // A guest can type the address of a winner, or of any other account.
    const isTrusted = ctx.apiType === "admin" || (!!ctx.activeUserId && idsAreEqual(ctx.activeUserId, customer.user?.id));
    try {
      const skus = lines.map((line) => line.sku);
      const unread = await this.stock.whyUnread(skus);
      if (unread) return unread;
      const instant = await this.stock.instant(skus);
      if (instant) throw new Error(`${instant} has no hold time, so Holdfast would sell it before the payment.`);
      const cart: Cart = {
        code: order.code,
        buyer: buyerOf(customer.id),
        lines,
        isLong: isDraft || (await this.longHold(ctx, order)),
        mayAdopt: async (offer) => isTrusted && !(await links.existsBy({ holdId: offer.id })),
        mayTakeOver: async ({ id }) => (isTrusted ? links.existsBy(unpaid(id)) : !customer.user && shipsAlike(links, id, order)),
      };
      const last = link ?? { holdId: null, attempt: 0 };
      const next = await this.#gate.pass(soon(), (signal) => hold(this.holdfast.orders, cart, last, signal));
      if (!next) return UNAVAILABLE;
      // Repeating the checkout must not move the time from which an offer's grace counts.
      if (link?.expiresAt && link.holdId === next.holdId) next.expiresAt = link.expiresAt;
      if (cart.isLong) next.expiresAt = (await this.#prolongOffer(next.holdId, (nowMs) => nowMs + LONGEST_OFFER_MS)) ?? next.expiresAt;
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
      if (error instanceof RefusedError && error.problem.sku) await this.#blame(ctx, goods, error.problem.sku);
      return reasonOf(error, `Order ${order.code}`);
    }
  }

  /** The variants that this request's checkout was refused for. */
  refused(ctx: RequestContext): ID[] {
    return (ctx.req && this.#refused.get(ctx.req)) ?? [];
  }

  /** `name` is that of a SKU or a sale. */
  async #blame({ req }: RequestContext, goods: Goods, name: string): Promise<void> {
    const ids: ID[] = [];
    for (const [id, { sku }] of Object.entries(goods)) {
      const units = await this.stock.of(sku);
      if ([sku, units?.sale, units?.top_sale].includes(name)) ids.push(id);
    }
    if (req) this.#refused.set(req, ids);
  }

  /** Checks the hold before a charge, and extends it if it ends soon. Returns the reason against the charge. */
  async check(ctx: RequestContext, { id, code, state }: Order): Promise<string | undefined> {
    if (state !== "ArrangingPayment") return;
    try {
      // Stripe's plugin passes an order without its relations.
      const relations = { lines: { productVariant: true }, customer: { user: true } };
      const order = await this.connection.getRepository(ctx, Order).findOneOrFail({ where: { id }, relations });
      const link = await this.#links(ctx).findOneBy({ orderId: id });
      const lines = linesOf(goodsOf(order.lines, link?.goods));
      if (lines.length === 0) return;
      // The variant got its SKU during the checkout.
      if (!link) return await this.begin(ctx, order);
      const unread = await this.stock.whyUnread(lines.map((line) => line.sku));
      if (unread) return unread;
      if (await this.stock.callOff(lines.map((line) => line.sku))) return "holdfast-closed";
      const signal = soon();
      const [hold, time] = await Promise.all([held(this.holdfast.orders, link.holdId, signal), this.holdfast.time({ signal })]);
      if (!hold?.expires_at || !order.customer) return "holdfast-hold-expired";
      // A guest has corrected her address.
      if (!fits(hold, { buyer: buyerOf(order.customer.id), lines })) return await this.begin(ctx, order);
      const endsSoon = (end?: string | null) => Date.parse(end ?? "") - time.now_ms < EXTEND_WITHIN_MS;
      if (!endsSoon(hold.expires_at)) return;
      const { expires_at: end } = await this.holdfast.orders.extend(hold.id, { signal });
      // A fixed time, because a storefront can repeat this check as often as it likes.
      const untilMs = Date.parse(link.expiresAt ?? "") + OFFER_GRACE_MS;
      if (endsSoon(end) && untilMs > Date.parse(end ?? "")) await this.#prolongOffer(hold.id, () => untilMs);
    } catch (error) {
      return reasonOf(error, `Order ${code}`);
    }
  }

  /** Returns the new end, if the hold is an offer. A cart cannot choose the time of an offer by replacing it. Never fails. */
  async #prolongOffer(holdId: string | null, untilMs: (nowMs: number) => number): Promise<string | null | undefined> {
    const [{ orders }, signal] = [this.holdfast, AbortSignal.timeout(PROLONG_TIMEOUT_MS)];
    try {
      const order = await held(orders, holdId, signal);
      if (!order || !isOffer(order)) return;
      const { now_ms: nowMs } = await this.holdfast.time({ signal });
      return (await prolong(orders, order.id, untilMs(nowMs), nowMs, signal)).expires_at;
    } catch (error) {
      Logger.warn(`The hold ${holdId} keeps its time: ${error}`, LOG);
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

  /** Releases the hold if this is the cart's last line with a variant of Holdfast. */
  async removing(ctx: RequestContext, order: Order, line: OrderLine): Promise<void> {
    if (!skuOf(line.productVariant)) return;
    this.#leaving.add(line);
    if (order.lines.every((other) => this.#leaving.has(other) || !skuOf(other.productVariant))) await this.#leave(ctx, order.id);
  }

  /** Releases the hold of a guest's cart that the sign-in leaves behind. `ctx` still has the guest's session. */
  async signedIn(ctx: RequestContext, user: User): Promise<void> {
    const orderId = ctx.session?.activeOrderId;
    if (!orderId || !(await this.#links(ctx).existsBy({ orderId }))) return;
    if (!idsAreEqual(orderId, (await this.orders.getActiveOrderForUser(ctx, user.id))?.id)) await this.#leave(ctx, orderId);
  }

  /** The row stays, as after an expiry. */
  async #leave(ctx: RequestContext, orderId: ID): Promise<void> {
    const link = await this.#links(ctx).findOneBy({ orderId, status: "held" });
    if (link) await this.release(link);
  }

  /** The cart has lost all of Holdfast's variants, and goes on without Holdfast. */
  async #drop(ctx: RequestContext, link: HoldfastLink): Promise<undefined> {
    await this.#links(ctx).delete({ id: link.id, status: "held" });
    await this.release(link);
  }

  /** Never fails: a hold that is not released expires. */
  async release({ holdId }: HoldfastLink): Promise<void> {
    try {
      const signal = soon();
      const order = await held(this.holdfast.orders, holdId, signal);
      if (order && !isOffer(order)) await release(this.holdfast.orders, order.id, signal);
    } catch (error) {
      Logger.warn(`The hold ${holdId} is left to expire: ${error}`, LOG);
    }
  }

  #links(ctx: RequestContext) {
    return this.connection.getRepository(ctx, HoldfastLink);
  }
}
