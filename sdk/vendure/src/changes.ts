// What staff do with a placed order, inside Vendure's transactions.
//
// More units or another customer replace Holdfast's order before the commit, so that a refusal can undo the change. If Holdfast does not
// answer, the change commits and the outbox goes on with it. After a rollback, the outbox finds the replacement by `replaced_by`.

import { Inject, Injectable, type OnModuleInit } from "@nestjs/common";
import {
  type Customer,
  type ID,
  IllegalOperationError,
  Logger,
  type Order,
  OrderLine,
  PaymentService,
  type RequestContext,
  TransactionalConnection,
} from "@vendure/core";
import { Holdfast, RefusedError } from "holdfast-sdk";
import { In } from "typeorm";
import { linesOf } from "./goods.js";
import { due, HoldfastLink, PLACED } from "./link.js";
import { isDropped, isRefusal } from "./place.js";
import { buyerOf, goodsOf, soon } from "./request.js";
import { exchange, lost, newest } from "./settle.js";
import { LOG, Stock, UNAVAILABLE } from "./stock.js";
import { unshipped, withParcels } from "./unshipped.js";

const UNCONFIRMED = "Holdfast has not confirmed this order.";
const UNCHECKED = "Holdfast does not answer, so it is unknown whether this order is called off. Ship it when Holdfast is back.";
const NOTHING_TO_REPLACE = "This order has no units of Holdfast, so it cannot get more units from it. Create another order.";
const DROPPED = "Holdfast has dropped this order with its old history, so it cannot get more units. Create another order.";

@Injectable()
export class Changes implements OnModuleInit {
  /** The orders that a running `modifyOrder` has added units to, until Holdfast is asked. Each call has its own object. */
  readonly #grown = new WeakSet<Order>();

  constructor(
    @Inject(Holdfast) private readonly holdfast: Holdfast,
    @Inject(Stock) private readonly stock: Stock,
    @Inject(PaymentService) private readonly payments: PaymentService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
  ) {}

  /** `modifyOrder` refunds a lower price before its event. Holdfast must be asked while the money is still there. */
  onModuleInit(): void {
    const refund = this.payments.createRefund.bind(this.payments);
    this.payments.createRefund = async (ctx, input, order, ...rest) => {
      if (this.#grown.has(order)) await this.modified(ctx, order, false);
      return refund(ctx, input, order, ...rest);
    };
  }

  /** Units were cancelled. */
  async reduced(ctx: RequestContext, order: Order): Promise<void> {
    const link = await this.#lock(ctx, order);
    if (!link) return;
    const lines = (await this.#lines(ctx, order)).filter((line) => line.productVariantId in link.goods);
    await this.#links(ctx).update({ id: link.id }, { goods: goodsOf(lines, link.goods) });
  }

  /** `modifyOrder` changed a line. It may be a dry run, and other lines may follow. */
  async updated(ctx: RequestContext, order: Order, variantId: ID): Promise<void> {
    const link = await this.#lock(ctx, order);
    const had = link?.goods ?? {};
    const units = goodsOf(await this.#lines(ctx, order), had)[variantId];
    const added = (units?.quantity ?? 0) - (had[variantId]?.quantity ?? 0);
    if (!units || added <= 0) return;
    if (link?.status === "late" || link?.status === "paid") throw new IllegalOperationError(UNCONFIRMED);
    if (!link?.holdId) throw new IllegalOperationError(NOTHING_TO_REPLACE);
    // A change back needs no free units, because Holdfast's order still has them.
    if (link.status === "confirmed") {
      // A dry run never reaches `modified`, so the likely refusal comes here.
      const unread = await this.stock.whyUnread([units.sku]);
      const isShort = !unread && ((await this.stock.of(units.sku))?.available ?? 0) < added;
      if (unread || isShort) throw new IllegalOperationError(`${unread ?? "holdfast-insufficient-stock"} for ${units.sku}`);
    }
    await this.#links(ctx).update({ id: link.id }, { status: "changing", goods: { ...had, [variantId]: units } });
    this.#grown.add(order);
  }

  /** `modifyOrder` has changed all lines. Once it has refunded money, a rollback would lose the record of that. */
  async modified(ctx: RequestContext, order: Order, hasRefund: boolean): Promise<void> {
    const mayRefuse = this.#grown.delete(order) || !hasRefund;
    const link = await this.#lock(ctx, order);
    if (link?.status === "changing") await this.#replace(ctx, link, order, mayRefuse);
  }

  /** The order has another customer. */
  async moved(ctx: RequestContext, order: Order, customer: Customer): Promise<void> {
    const link = await this.#lock(ctx, order);
    if (!link || linesOf(link.goods).length === 0) return;
    if (link.status === "late" || link.status === "paid") throw new IllegalOperationError(UNCONFIRMED);
    const isOnlyChange = link.status === "confirmed";
    const change = { status: "changing" as const, buyer: buyerOf(customer.id) };
    await this.#links(ctx).update({ id: link.id }, change);
    await this.#replace(ctx, Object.assign(link, change), order, true, isOnlyChange);
  }

  async refuseUnconfirmed(ctx: RequestContext, orders: Order[]): Promise<void> {
    const links = await this.#links(ctx).findBy({ orderId: In(orders.map((order) => order.id)) });
    if (links.some((link) => link.status !== "confirmed")) throw new IllegalOperationError(UNCONFIRMED);
    const sku = (await Promise.all(links.map((link) => this.#withdrawn(ctx, link)))).find(Boolean);
    if (!sku) return;
    // The outbox makes the refund or the note, even if the poll has missed the call-off.
    for (const order of orders) await this.#lock(ctx, order);
    throw new IllegalOperationError(`${sku} is called off or cancelled in Holdfast. The rest can ship once its units are cancelled here.`);
  }

  /** A SKU of a confirmed order that must not ship. Throws if Holdfast cannot tell, because a parcel cannot be called back. */
  async #withdrawn(ctx: RequestContext, { orderId, holdId, goods }: HoldfastLink): Promise<string | undefined> {
    const skus = unshipped(await withParcels(this.connection, ctx, orderId), goods, linesOf(goods)).map((line) => line.sku);
    if (holdId === null || skus.length === 0) return;
    for (const why of await Promise.all(skus.map((sku) => this.stock.whyUnread([sku]))))
      if (why === UNAVAILABLE) throw new IllegalOperationError(UNCHECKED);
    try {
      const sold = await newest(this.holdfast.orders, holdId, soon());
      // The name of a retired SKU may belong to other goods by now.
      const halt = await this.stock.callOff(skus.filter((sku) => !sold.retired?.includes(sku)));
      return halt?.sku ?? lost(sold, goods).find(({ sku }) => skus.includes(sku))?.sku;
    } catch (error) {
      if (!isDropped(error)) Logger.warn(`Holdfast's order ${holdId} cannot be read before it ships: ${error}`, LOG);
      // A refusal lasts, as for an order that a restore has lost. Waiting would stop its parcel for good.
      if (!(error instanceof RefusedError)) throw new IllegalOperationError(UNCHECKED);
      return (await this.stock.callOff(skus))?.sku;
    }
  }

  async #replace(ctx: RequestContext, link: HoldfastLink, { code }: Order, mayRefuse: boolean, hasSameUnits = false): Promise<void> {
    const { id, holdId, buyer, goods } = link;
    if (holdId === null) return;
    const [{ orders }, signal] = [this.holdfast, soon()];
    try {
      const old = await newest(orders, holdId, signal);
      if (mayRefuse && old.status === "cancelled" && linesOf(goods).length > 0) throw new IllegalOperationError(NOTHING_TO_REPLACE);
      const sold = await exchange(orders, old, { code, buyer, goods }, signal);
      await this.#links(ctx).update({ id }, { status: "confirmed", holdId: sold.id });
    } catch (error) {
      if (error instanceof IllegalOperationError) throw error;
      // Another customer needs no stock. The row is due, so the outbox alerts staff.
      if (isDropped(error) && hasSameUnits) return void (await this.#links(ctx).update({ id }, { status: "confirmed" }));
      if (isDropped(error) && mayRefuse) throw new IllegalOperationError(DROPPED);
      if (mayRefuse && isRefusal(error)) throw new IllegalOperationError(`holdfast-${error.code} for ${error.problem.sku ?? code}`);
      Logger.warn(`The change of order ${code} is left to the outbox: ${error}`, LOG);
    }
  }

  /** Hands the row of a placed order to the outbox. That locks it, so that later reads include a concurrent change. */
  async #lock(ctx: RequestContext, order: Order): Promise<HoldfastLink | null> {
    const links = this.#links(ctx);
    const { affected } = await links.update({ orderId: order.id, status: In(PLACED) }, due());
    return affected ? links.findOneBy({ orderId: order.id }) : null;
  }

  #links(ctx: RequestContext) {
    return this.connection.getRepository(ctx, HoldfastLink);
  }

  #lines(ctx: RequestContext, order: Order): Promise<OrderLine[]> {
    return this.connection.getRepository(ctx, OrderLine).find({ where: { order: { id: order.id } }, relations: { productVariant: true } });
  }
}
