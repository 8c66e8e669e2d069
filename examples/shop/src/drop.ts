// Puts the drop on sale: one sale, with a SKU for each size. Run once, with the key of an operator or a merchant.

import { Holdfast } from "holdfast-sdk";

const { skus } = new Holdfast({ admin: process.env.HOLDFAST_ADMIN, key: process.env.HOLDFAST_KEY });
const PAIRS = { 39: 4, 40: 8, 41: 12, 42: 16, 43: 16, 44: 12, 45: 4, 46: 1, 47: 2 };
// The checkout outlasts the hold. With "reacquire", a late payment still buys its pair if one is left.
const terms = { hold_ttl_ms: 1000 * Number(process.env.SHOP_HOLD_SECONDS), late_confirm: "reacquire" } as const;

await skus.create({ sku: "aero", kind: "sale", title: "Aero One", per_buyer_limit: 1 });
for (const [size, stock] of Object.entries(PAIRS)) {
  await skus.create({ sku: `aero-${size}`, sale: "aero", title: `EU ${size}`, stock, ...terms });
}
