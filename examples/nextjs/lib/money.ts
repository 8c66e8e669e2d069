import type { Part, Review } from "holdfast-sdk";
import { holdfast } from "./holdfast";
import * as database from "./stand-ins/database";
import * as provider from "./stand-ins/provider";

export const payments = () => holdfast().payments({ since: "start", refundPart, review });

/** Call it for each notice of your provider. If it throws, respond with 500, so that the notice comes again. */
export async function takeNotice({ id, order, cents, lines, isDisputed, failedRefunds }: provider.Payment): Promise<void> {
  if (isDisputed) await payments().chargeback(order, id);
  else await payments().confirm(order, { payment: id, paid: { amount: cents, lines } });
  for (const key of failedRefunds) await review({ id: key, text: `The refund ${key} of ${id} has failed.` });
}

/** A part may arrive several times, even at once. */
async function refundPart({ payment, amount, key, record }: Part): Promise<void> {
  if (await database.get("refunded", key)) return;
  const refusal = await provider.refund(payment, amount, { idempotencyKey: key });
  if (refusal) await review({ id: key, text: `The refund ${key} of ${payment} was refused: ${refusal}.`, record });
  await database.insert("refunded", key, { order: record.order });
}

async function review({ id, text, record }: Review): Promise<void> {
  await database.insert("for-staff", id, { text, record });
}
