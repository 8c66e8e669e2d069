// A STAND-IN for your payment provider and its library. No money moves. Like a real one, it knows nothing of stock.

import * as database from "./database";

export interface Payment {
  id: string;
  /** The shop's own notes: the order that it is for, and how many units. */
  order: string;
  units: number;
  cents: number;
  endsAt: number;
  isPaid: boolean;
}

export interface Refund {
  payment: string;
  cents: number;
}

/** Returns the address to which the shop sends the buyer. */
export async function openCheckout(terms: Omit<Payment, "id" | "isPaid">): Promise<string> {
  if (terms.endsAt < Date.now() + 30 * 60_000) throw new Error("A checkout must last 30 minutes or more, as at Stripe.");
  const id = `pay-${crypto.randomUUID()}`;
  await database.insert("provider-checkouts", id, { ...terms, id });
  return `/provider/${id}`;
}

export async function payment(id: string): Promise<Payment | undefined> {
  const checkout = /^pay-[\w-]{36}$/.test(id) ? await database.get<Payment>("provider-checkouts", id) : undefined;
  return checkout && { ...checkout, isPaid: Boolean(await database.get("provider-payments", id)) };
}

/** What the buyer does at the checkout. */
export async function pay({ id, cents, endsAt }: Payment): Promise<void> {
  if (Date.now() < endsAt) await database.insert("provider-payments", id, { id, cents });
}

/** Each new key moves money. */
export async function refund(payment: string, cents: number, { idempotencyKey }: { idempotencyKey: string }): Promise<void> {
  await database.insert("provider-refunds", idempotencyKey, { payment, cents } satisfies Refund);
}

export async function refundedCents(id: string): Promise<number> {
  return (await database.all<Refund>("provider-refunds")).reduce((sum, { payment, cents }) => sum + (payment === id ? cents : 0), 0);
}
