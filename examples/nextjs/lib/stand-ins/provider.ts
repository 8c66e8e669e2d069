// A STAND-IN for your payment provider and its library. No money moves. Like a real one, it knows nothing of stock.

import * as database from "./database";

interface Checkout {
  /** The shop's own notes: the order that it is for, and the price of each line. */
  order: string;
  lines: { sku: string; quantity: number; amount: number }[];
  cents: number;
  endsAt: number;
}

export interface Payment extends Checkout {
  id: string;
  isPaid: boolean;
  /** Whether the buyer's bank has taken the money back. */
  isDisputed: boolean;
  /** The idempotency keys of the refunds that were accepted, and have failed later. */
  failedRefunds: string[];
}

export interface Refund {
  key: string;
  payment: string;
  cents: number;
  refusal?: string;
}

/** Returns the address to which the shop sends the buyer. */
export async function openCheckout(checkout: Checkout): Promise<string> {
  if (checkout.endsAt < Date.now() + 30 * 60_000) throw new Error("A checkout must last 30 minutes or more, as at Stripe.");
  const id = `pay-${crypto.randomUUID()}`;
  await database.insert("provider-checkouts", id, checkout);
  return `/provider/${id}`;
}

export async function payment(id: string): Promise<Payment | undefined> {
  const checkout = /^pay-[\w-]{36}$/.test(id) ? await database.get<Checkout>("provider-checkouts", id) : undefined;
  if (!checkout) return undefined;
  const [paid, disputed] = [await database.get("provider-payments", id), await database.get("provider-disputes", id)];
  const failedRefunds = (await rowsOf("provider-failures", id)).map(({ key }) => key);
  return { ...checkout, id, isPaid: Boolean(paid), isDisputed: Boolean(disputed), failedRefunds };
}

/** Each new key moves money. Returns why it is refused, if it is. */
export async function refund(id: string, cents: number, { idempotencyKey: key }: { idempotencyKey: string }): Promise<string | undefined> {
  const found = await payment(id);
  const left = found?.isPaid ? found.cents - (await refundedCents(id)) : 0;
  const refusal = found?.isDisputed ? "it is disputed" : cents > left ? "it is unknown, or refunded already" : undefined;
  await database.insert("provider-refunds", key, { key, payment: id, cents, refusal } satisfies Refund);
  return (await database.get<Refund>("provider-refunds", key))?.refusal;
}

export async function refundedCents(id: string): Promise<number> {
  const sum = async (table: string) => (await rowsOf(table, id)).reduce((total, { cents }) => total + cents, 0);
  return (await sum("provider-refunds")) - (await sum("provider-failures"));
}

// What the buyer and her bank do.

export async function pay({ id, cents, endsAt }: Payment): Promise<void> {
  if (Date.now() < endsAt) await database.insert("provider-payments", id, { id, cents });
}

export async function dispute({ id }: Payment): Promise<void> {
  if (await database.get("provider-payments", id)) await database.insert("provider-disputes", id, { id });
}

export async function failRefunds({ id }: Payment): Promise<void> {
  for (const row of await rowsOf("provider-refunds", id)) await database.insert("provider-failures", row.key, row);
}

async function rowsOf(table: string, id: string): Promise<Refund[]> {
  return (await database.all<Refund>(table)).filter((row) => row.payment === id && !row.refusal);
}
