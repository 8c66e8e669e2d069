import type { RefundRecord, Review } from "holdfast-sdk";
import { holdfast } from "./holdfast";
import * as database from "./stand-ins/database";
import * as provider from "./stand-ins/provider";

export const payments = () => holdfast().payments({ since: "start", refund, review });

/** Call it for each payment notice. If it throws, respond with 500, so that the notice comes again. */
export async function confirm({ id, order, units }: provider.Payment): Promise<void> {
  await payments().confirm(order, { payment: id, if_units: units });
}

/** A record may arrive several times, even at once. */
async function refund(record: RefundRecord): Promise<void> {
  if (await database.get("refunded", record.id)) return;
  const payment = await provider.payment(record.payments[0]);
  if (payment?.order !== record.order) return review({ id: record.id, text: "Staff sold or changed it. Refund it by hand.", record });
  const units = record.whole_payment ? payment.units : record.lines.reduce((sum, line) => sum + line.quantity, 0);
  await provider.refund(payment.id, (payment.cents * units) / payment.units, { idempotencyKey: record.id });
  await database.insert("refunded", record.id, { order: record.order });
}

async function review({ id, text, record }: Review): Promise<void> {
  await database.insert("for-staff", id, { text, order: record?.order });
}
