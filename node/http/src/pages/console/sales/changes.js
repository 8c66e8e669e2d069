// Changes of one sale or item: stock, settings and deletion.

import { address, go, saleAddress } from "../address.js";
import { call, exchange, insist, isFailure, may, skuPath, unless, withQuery } from "../api.js";
import { LARGEST_PAGE, MAX_STOCK } from "../limits.js";
import { announce, ask } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { Wrong, explained, numberField, textField } from "../ui/forms.js";
import { counted, number, quoted } from "../ui/words.js";
import { lineNote } from "./catalog.js";
import { isLimitless, nameOf } from "./state.js";

/** @import { Act, Board, Offer, Row, Settings, Sku } from "../types.js" */

/** @param {string} name @returns {Promise<Sku>} */
export const readSku = (name) => call(skuPath(name));

/** All SKUs, or all under a sale, in the order of their creation. @param {string} [sale] */
export async function listSkus(sale) {
  const all = /** @type {Sku[]} */ ([]);
  for (let cursor = /** @type {string | null | undefined} */ (""); typeof cursor === "string"; ) {
    const path = withQuery("/v1/skus", { sale, cursor, limit: LARGEST_PAGE });
    /** @type {{skus: Sku[], next?: string | null}} */
    const page = await insist(() => call(path));
    all.push(...page.skus);
    cursor = page.next;
  }
  return all;
}

/** By the rule that refuses a change. @type {Record<string, string | undefined>} */
const REFUSALS = {
  "presale-with-line":
    "Buyers have joined the queue, so a presale cannot end later than it does now. To move the opening and the presales together, " +
    "press “Stop sale”, and choose “Postpone”. Every place stays.",
  "presale-has-line": "The presale has a queue. End that first, on its page.",
};
export const CHANGED_MEANWHILE = "Somebody else has changed this meanwhile. Reload the page to see how.";

/**
 * The values that a form has changed and that are not yet so. Throws a `Wrong` if somebody else has changed one of them too.
 * @template {object} T @param {T} seen when the form was opened @param {T} wanted @param {T} present @returns {Partial<T>}
 */
export function ownChanges(seen, wanted, present) {
  // An answer leaves an empty list out.
  const fieldsOf = (/** @type {object} */ one) => Object.entries(one).filter(([, part]) => part?.length !== 0);
  const written = (/** @type {unknown} */ value) =>
    JSON.stringify(Array.isArray(value) ? value.map((one) => fieldsOf(one).sort()) : (value ?? null)).replace(/^\[\]$/, "null");
  const differ = (/** @type {T} */ one, /** @type {T} */ other, /** @type {keyof T} */ name) => written(one[name]) !== written(other[name]);
  const names = /** @type {(keyof T)[]} */ (Object.keys(wanted));
  const changed = names.filter((name) => differ(wanted, seen, name) && differ(wanted, present, name));
  if (changed.some((name) => differ(present, seen, name))) throw new Wrong(CHANGED_MEANWHILE);
  return /** @type {Partial<T>} */ (Object.fromEntries(changed.map((name) => [name, wanted[name]])));
}

/**
 * Saves the settings that differ from `seen`, unless somebody else has changed one of them since. A repeat changes nothing more.
 * @param {Sku} seen @param {Settings} wanted @param {object} [more] other fields of the request
 */
export async function saveSettings(seen, wanted, more) {
  /** @type {{body: Sku, etag: string}} */
  const { body: present, etag } = await exchange(skuPath(seen.sku));
  const changes = ownChanges(/** @type {Settings} */ (seen), wanted, present);
  if (Object.keys(changes).length === 0) return;
  await call(skuPath(seen.sku), { method: "PATCH", body: { ...changes, ...more }, headers: { "If-Match": etag } }).catch((error) => {
    const refusal = isFailure(error) && REFUSALS[error.problem.rule ?? ""];
    throw refusal ? new Wrong(refusal) : error;
  });
}

/** The stock of a SKU with a plan changes only by blocking seats. @param {Row} row */
export function stockButton(row) {
  if (!may("adjustStock") || row.seating) return false;
  const text = row.is_sale ? "Change capacity" : "Change stock";
  const onclick = () =>
    Promise.all([readSku(row.sku), readLineNote(row.sku)]).then(
      ([sku, line]) => ask(adjust(sku, line)),
      (error) => announce(explained(error)),
    );
  return h("button", { type: "button", "data-key": "adjust", "aria-label": `${text}: ${row.sku}`, onclick }, text);
}

/** The line belongs to the top sale. @param {string} name */
async function readLineNote(name) {
  /** @type {Offer} */
  const { top_sale, waiting, halt } = await call(skuPath(name, "/availability"));
  if (waiting === undefined) return "";
  const board = await /** @type {Promise<Board>} */ (call(skuPath(top_sale ?? name, "/line"))).catch(unless("no-line"));
  return lineNote(board?.choices?.find(({ sku }) => sku === name)?.waiting ?? board?.waiting, halt, board?.offer_ttl_ms);
}

/** @param {Sku} sku @param {string} line says where new units go while buyers wait @returns {Act} */
function adjust(sku, line) {
  const [what, taken] = [sku.kind === "sale" ? "capacity" : "stock", sku.held + sku.confirmed];
  const units = isLimitless(sku)
    ? numberField("Units in all, with those that are sold", taken, sku.stock - 1)
    : numberField("Units to add; with a minus, to remove", -MAX_STOCK, MAX_STOCK);
  const reason = textField("Reason", { maxlength: 200, hint: "Such as “Second delivery”. The report shows it." });
  const joins = line ? "" : " New units join the sale at once.";
  const has = `It has ${counted(sku.stock, "unit")}, with ${number(sku.stock - taken)} left.${joins}`;
  return {
    question: `Change the ${what} of ${quoted(nameOf(sku))}`,
    effect: `${isLimitless(sku) ? "It has no limit of its own so far." : has} Held and sold units are never removed.${line}`,
    confirm: `Change the ${what}`,
    fields: [units.element, reason.element],
    run: async (key) => {
      const delta = (units.read() ?? 0) - (isLimitless(sku) ? sku.stock : 0);
      if (delta === 0) throw units.wrong("Zero would change nothing.");
      if (!reason.text()) throw reason.wrong("Say why it changes.");
      const body = { ...(isLimitless(sku) ? { stock: units.read(), if_stock: sku.stock } : { delta }), reason: reason.text() };
      await call(skuPath(sku.sku, "/adjustments"), { method: "POST", body, headers: { "Idempotency-Key": key } }).catch((error) => {
        if (isFailure(error, "stock-stale")) throw new Wrong(`The ${what} was changed meanwhile. Go back to see how.`);
        throw isLimitless(sku) && isFailure(error, "adjustment-refused") ? units.wrong("Orders have more units than this by now.") : error;
      });
      return `The ${what} of ${quoted(nameOf(sku))} is changed.`;
    },
  };
}

/** @param {Row} row @returns {Act} */
export const remove = (row) => ({
  question: `Delete ${quoted(nameOf(row))}?`,
  effect: `${row.is_sale ? `The sale and its ${counted(row.goods, "item")} are` : "It is"} deleted for ever. The names are free again.`,
  confirm: "Delete it",
  isGrave: true,
  run: async () => {
    const readUnder = async () => (row.is_sale && (await listSkus(row.sku).catch(unless("unknown-sku")))) || [];
    if ((await readUnder()).filter(({ kind }) => !kind).length > row.goods)
      throw new Wrong("Somebody else has added items meanwhile. Reload the page to see them.");
    // Closed first, so that it is never on sale with half of its items. Inner sales go last.
    if (row.is_sale) await call(skuPath(row.sku, "/close"), { method: "POST" }).catch(unless("unknown-sku"));
    const under = await readUnder();
    if (under.some((sku) => sku.held + sku.confirmed > 0))
      throw new Wrong("An order has come meanwhile. The sale is closed, and not deleted.");
    const names = [...under.filter((sku) => !sku.kind), ...under.filter((sku) => sku.kind), row].map(({ sku }) => sku);
    for (const name of names) await insist(() => call(skuPath(name), { method: "DELETE" }).catch(unless("unknown-sku")));
    go(row.sale ? saleAddress(row.sale) : address(["sales"]));
    return `${quoted(nameOf(row))} is deleted.`;
  },
});
