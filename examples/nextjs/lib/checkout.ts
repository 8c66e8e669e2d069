import { holdfast } from "./holdfast";
import * as provider from "./stand-ins/provider";

export const [SKU, CENTS_A_PAIR] = ["socks", 1200];
const [CHECKOUT_MS, NOTICE_MS] = [31 * 60_000, 4 * 60_000];

/** Holds the pairs, and returns the address of their checkout. Returns nothing if this cart's order is paid or has ended. */
export async function checkOut(buyer: string, cart: string, pairs: number): Promise<string | undefined> {
  const lines = [{ sku: SKU, quantity: pairs }];
  // The browser's Back button restores the form with its old cart. With another number of pairs, that is a new order.
  const order = await holdfast().orders.create({ buyer, lines, reference: cart }, { idempotencyKey: `${cart}/${pairs}` });
  if (order.status !== "held") return undefined;
  const endsAt = Date.now() + CHECKOUT_MS;
  await holdfast().orders.extend(order.id, { until: new Date(endsAt + NOTICE_MS) });
  return provider.openCheckout({ order: order.id, units: pairs, cents: pairs * CENTS_A_PAIR, endsAt });
}
