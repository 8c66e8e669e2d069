// The HTTP APIs of Stripe and Mollie, inside this process. No request of their clients leaves it.
//
// Each charge is a file `charges/ID.json`, in which the trial sets the status. Each request for a refund adds a line to `ID.refunds`.

import { createHash, randomBytes } from "node:crypto";
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import nock from "nock";

interface Charge {
  id: string;
  code: string;
  cents: number;
  status: string;
  metadata: unknown;
  webhookUrl?: string;
}

interface MollieRequest {
  amount: { value: string };
  description: string;
  metadata: unknown;
  webhookUrl: string;
}

function create(charge: Omit<Charge, "status">): Charge {
  const file = `charges/${charge.id}.json`;
  if (!existsSync(file)) writeFileSync(file, JSON.stringify({ ...charge, status: "open" }));
  return read(charge.id);
}

const read = (id: string): Charge => JSON.parse(readFileSync(`charges/${id}.json`, "utf8"));
const refund = (id: string, cents: number) => appendFileSync(`charges/${id}.refunds`, `${cents}\n`);
const centsOf = ({ amount }: MollieRequest) => Math.round(100 * Number(amount.value));
const mollieId = ({ url }: Request) => url.match(/tr_\w+/)?.[0] ?? "";

function molliePayment({ id, code, cents, status, metadata }: Charge) {
  const amount = { currency: "USD", value: (cents / 100).toFixed(2) };
  return {
    resource: "payment",
    id,
    description: code,
    amount,
    status,
    metadata,
    _links: { checkout: { href: `https://example.org/${id}` } },
  };
}

export function mockProviders(): void {
  // The providers' clients use `node:https`. The SDK must keep Node's own `fetch`, as in a shop.
  nock.restore();
  const { fetch } = globalThis;
  nock.activate();
  globalThis.fetch = fetch;
  nock.enableNetConnect(/^127\.0\.0\.1:/);
  nock("https://api.stripe.com")
    .persist()
    .post("/v1/payment_intents")
    .reply(200, async (request: Request) => {
      const form = new URLSearchParams(await request.text());
      const fields = [...form].filter(([name]) => name.startsWith("metadata["));
      const metadata = Object.fromEntries(fields.map(([name, value]) => [name.slice("metadata[".length, -1), value]));
      const id = `pi_${createHash("sha256").update(String(request.headers.get("idempotency-key"))).digest("hex").slice(0, 24)}`;
      create({ id, code: metadata.orderCode ?? "", cents: Number(form.get("amount")), metadata });
      return { id, client_secret: `${id}_secret` };
    })
    .post("/v1/refunds")
    .reply(200, async (request: Request) => {
      const form = new URLSearchParams(await request.text());
      refund(form.get("payment_intent") ?? "", Number(form.get("amount")));
      return { id: "re_1", status: "succeeded" };
    });
  nock("https://api.mollie.com")
    .persist()
    .post("/v2/payments")
    .reply(201, async (request: Request) => {
      const body = (await request.json()) as MollieRequest;
      const { description: code, metadata, webhookUrl } = body;
      return molliePayment(create({ id: `tr_${randomBytes(8).toString("hex")}`, code, cents: centsOf(body), metadata, webhookUrl }));
    })
    .get(/^\/v2\/payments\/tr_\w+$/)
    .reply((request: Request) => {
      const id = mollieId(request);
      return existsSync(`charges/${id}.json`) ? [200, molliePayment(read(id))] : [404, { status: 404 }];
    })
    .post(/^\/v2\/payments\/tr_\w+\/refunds$/)
    .reply(201, async (request: Request) => {
      refund(mollieId(request), centsOf((await request.json()) as MollieRequest));
      return { resource: "refund", id: "re_1", status: "pending", _links: {} };
    });
}
