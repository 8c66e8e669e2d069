import { holdfast } from "./holdfast";
import * as provider from "./stand-ins/provider";

/** In cents. */
export const PRICES: Record<string, number> = { socks: 1200, slippers: 2900 };
export const SHIPPING = 450;
const [CHECKOUT_MS, NOTICE_MS] = [31 * 60_000, 4 * 60_000];

/** Holds the lines, and returns the address of their checkout. Returns nothing if this cart's order is paid or has ended. */
export async function checkOut(buyer: string, cart: string, lines: { sku: string; quantity: number }[]): Promise<string | undefined> {
  // The browser's Back button restores the form with its old cart. With other lines, that is a new order.
  const idempotencyKey = [cart, ...lines.map(({ sku, quantity }) => `${sku}:${quantity}`)].join("/");
  const order = await holdfast().orders.create({ buyer, lines, reference: cart }, { idempotencyKey });
  if (order.status !== "held") return undefined;
  const endsAt = Date.now() + CHECKOUT_MS;
  await holdfast().orders.extend(order.id, { until: new Date(endsAt + NOTICE_MS) });
  const priced = order.lines.map(({ sku, quantity }) => ({ sku, quantity, amount: quantity * PRICES[sku] }));
  const cents = priced.reduce((sum, { amount }) => sum + amount, SHIPPING);
  return provider.openCheckout({ order: order.id, lines: priced, cents, endsAt });
}
