// Tokens, webhooks and puzzles, against Node's own cryptography.

import assert from "node:assert/strict";
import { createHash, createHmac } from "node:crypto";
import { it } from "node:test";
import { signBuyerToken, solvePuzzle, UsageError, verifyWebhook, WebhookError } from "../src/index.js";

const [OLD, NEW] = [1, 2].map((byte) => `whsec_${Buffer.alloc(32, byte).toString("base64")}`) as [string, string];
const EVENT = { type: "sold-out", sku: "größe", index: 13, position: 0, at: "2026-11-20T12:00:00.000Z" };
const BODY = JSON.stringify({ type: EVENT.type, timestamp: EVENT.at, data: EVENT });

function signed(secrets: string[], ageSeconds = 0): Record<string, string> {
  const timestamp = String(Math.floor(Date.now() / 1000) - ageSeconds);
  const sign = (secret: string) => createHmac("sha256", Buffer.from(secret.slice(6), "base64")).update(`13-0.${timestamp}.${BODY}`);
  const signatures = secrets.map((secret) => `v1,${sign(secret).digest("base64")}`);
  return { "Webhook-Id": "13-0", "Webhook-Timestamp": timestamp, "Webhook-Signature": signatures.join(" ") };
}

it("a token names its key, its buyer and its end", async () => {
  const token = await signBuyerToken("shop-web.1.s3cret\n", { buyer: "a?>~", standing: 0, presale: "fans", sale: "Größe 5", lineTag: "net" });
  const [head, claims, signature] = token.split(".");
  const read = (part = "") => JSON.parse(Buffer.from(part, "base64url").toString());
  const { exp, ...rest } = read(claims);
  assert.deepEqual(read(head), { alg: "HS256", typ: "JWT", kid: "shop-web.1" });
  assert.deepEqual(rest, { sub: "a?>~", standing: 0, presale: "fans", presale_of: "Größe 5", line_tag: "net" });
  assert.ok(Math.abs(exp - Date.now() / 1000 - 900) < 60);
  assert.equal(signature, createHmac("sha256", "s3cret").update(`${head}.${claims}`).digest("base64url"));
});

it("no token is signed that a node would refuse", async () => {
  await assert.rejects(signBuyerToken("s3cret", { buyer: "ann" }), /^UsageError: (?!.*s3cret)/);
  for (const lineTag of ["", "a b", "x".repeat(65), 5 as never]) {
    await assert.rejects(signBuyerToken("shop.1.s", { buyer: "ann", lineTag }), UsageError);
  }
  for (const presale of ["", "our fans", ["fans"] as never]) {
    await assert.rejects(signBuyerToken("shop.1.s", { buyer: "ann", presale, sale: "drop" }), UsageError);
  }
  for (const entitlement of [{ sale: "drop" }, ...[undefined as never, "", "ö".repeat(65), 5 as never].map((sale) => ({ presale: "fans", sale }))]) {
    await assert.rejects(signBuyerToken("shop.1.s", { buyer: "ann", ...entitlement }), UsageError);
  }
  for (const claims of [{ buyer: "a b" }, { buyer: 17 as never }, { buyer: "ann", expiresInSeconds: 31 * 86_400 }]) {
    await assert.rejects(signBuyerToken("shop.1.s", claims), UsageError);
  }
});

it("a webhook is verified, also while the secret changes", async () => {
  const webhook = { id: "13-0", event: EVENT };
  assert.deepEqual(await verifyWebhook(BODY, signed([OLD, NEW]), NEW), webhook);
  assert.deepEqual(await verifyWebhook(Buffer.from(BODY), new Headers(signed([NEW])), `${OLD}\n${NEW}\n`), webhook);
  assert.deepEqual(await verifyWebhook(BODY, signed([NEW], 400), NEW, { toleranceSeconds: 600 }), webhook);
});

it("a webhook that is forged, changed or old is refused", async () => {
  const changes: Record<string, string>[] = [{ "Webhook-Id": "14-0" }, { "Webhook-Signature": "" }, { "Webhook-Signature": "v1, v1,ü v2" }];
  const changed = changes.map((change) => ({ ...signed([NEW]), ...change }));
  for (const headers of [signed([OLD]), signed([NEW], 400), signed([NEW], -400), {}, ...changed]) {
    await assert.rejects(verifyWebhook(BODY, headers, NEW), WebhookError);
  }
  await assert.rejects(verifyWebhook(`${BODY} `, signed([NEW]), NEW), WebhookError);
  await assert.rejects(verifyWebhook(JSON.parse(BODY), signed([NEW]), NEW), UsageError);
  for (const secret of ["", "whsec_", undefined as never]) await assert.rejects(verifyWebhook(BODY, signed([NEW]), secret), UsageError);
});

it("a solution gives a hash that begins with zeros", async () => {
  const solution = await solvePuzzle({ challenge: "xyz", bits: 8 });
  assert.equal(createHash("sha256").update(`xyz${solution}`).digest()[0], 0);
  await assert.rejects(solvePuzzle({ challenge: "xyz", bits: 32 }, { signal: AbortSignal.timeout(20) }), { name: "TimeoutError" });
});
