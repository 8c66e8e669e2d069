// Makes the calls that faults.py sends as lines of JSON, and prints what the SDK made of each. worker.py does the same.

import { createInterface } from "node:readline";
import { Holdfast, type Order, OutcomeUnknownError, RefusedError, UnavailableError } from "holdfast-sdk";

type Job = Record<"asked" | "buyer" | "key" | "sku" | "id", string> & { number: number };

const { orders } = new Holdfast({ api: process.argv[2], retryForMs: 1000 * Number(process.argv[3]) });

function perform({ asked, buyer, key, sku, id }: Job): Promise<Order & { replayed?: boolean }> {
  if (asked === "order") return orders.create({ buyer, lines: [{ sku, quantity: 1 }] }, { idempotencyKey: key });
  return asked === "confirm" ? orders.confirm(id, { payment: `pay-${id}` }) : orders.release(id);
}

async function outcome(job: Job): Promise<object> {
  try {
    const { replayed, ...answer } = await perform(job);
    return { outcome: "ok", status: 200, answer, replayed };
  } catch (error) {
    if (error instanceof RefusedError) return { outcome: "refused", status: error.problem.status, answer: error.problem };
    if (error instanceof UnavailableError) return { outcome: "unavailable" };
    if (error instanceof OutcomeUnknownError) return { outcome: "unknown" };
    throw error;
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const job: Job = JSON.parse(line);
  outcome(job).then((result) => console.log(JSON.stringify({ ...job, ...result })));
}
