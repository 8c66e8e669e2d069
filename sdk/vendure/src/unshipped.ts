// The units of a Vendure order that no fulfillment has.

import { type ID, Order, type RequestContext, type TransactionalConnection } from "@vendure/core";
import { type Goods, total, type Units } from "./goods.js";

export interface LineUnits extends Units {
  orderLineId: ID;
}

export function withParcels(connection: TransactionalConnection, ctx: RequestContext, id: ID): Promise<Order> {
  return connection.getRepository(ctx, Order).findOneOrFail({ where: { id }, relations: { lines: true, fulfillments: { lines: true } } });
}

/** As many of `wanted` as have not shipped, by their lines. `order` is of `withParcels`. */
export function unshipped(order: Order, goods: Goods, wanted: Units[]): LineUnits[] {
  const shipped = order.fulfillments.filter(({ state }) => state !== "Cancelled").flatMap(({ lines }) => lines);
  return wanted.flatMap(({ sku, quantity: most }) => {
    const found: LineUnits[] = [];
    for (const line of order.lines.filter((line) => goods[line.productVariantId]?.sku === sku)) {
      const quantity = Math.min(most - total(found), line.quantity - total(shipped.filter((part) => part.orderLineId === line.id)));
      if (quantity > 0) found.push({ orderLineId: line.id, sku, quantity });
    }
    return found;
  });
}
