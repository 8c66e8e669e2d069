// Changes of one sale or item: settings, stock, deletion, and the control that shows the four ways to stop it side by side.

import { address, go, saleAddress } from "../address.js";
import { call, exchange, insist, isFailure, may, skuPath, unless, withQuery } from "../api.js";
import { live } from "../cluster/watch.js";
import { LARGEST_PAGE, MAX_STOCK, REMEDIES_LEVEL, SETS_STOCK_LEVEL } from "../limits.js";
import { announce, ask, closeDialog, showDialog } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { Wrong, explained, numberField, textField } from "../ui/forms.js";
import { facts } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { lineNote } from "./catalog.js";
import { canPause, pause, resume } from "./pause.js";
import { canPostpone, postpone } from "./postpone.js";
import { isDraft, isLimitless, isOver, leftText, nameOf, ownHalt } from "./state.js";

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

const PRESALES_ARE_FIXED =
  "Buyers have joined the queue, so a presale cannot end later than it does now. To move the opening and the presales together, " +
  "press “Stop sale”, and choose “Postpone”. Every place stays.";
export const CHANGED_MEANWHILE = "Somebody else has changed this meanwhile. Reload the page to see how.";

/**
 * The values that a form has changed and that are not yet so. Throws a `Wrong` if somebody else has changed one of them too.
 * @template {object} T @param {T} seen when the form was opened @param {T} wanted @param {T} present @returns {Partial<T>}
 */
export function ownChanges(seen, wanted, present) {
  const written = (/** @type {unknown} */ value) =>
    JSON.stringify(Array.isArray(value) ? value.map((one) => Object.entries(one).sort()) : (value ?? null)).replace(/^\[\]$/, "null");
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
    throw isFailure(error) && error.problem.rule === "presale-with-line" ? new Wrong(PRESALES_ARE_FIXED) : error;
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
  // Decided once: a repeat must be the same request. Below the level, the difference is too large for any limit that came meanwhile.
  const setsStock = isLimitless(sku) && (live.overview?.cluster.level ?? 0) >= SETS_STOCK_LEVEL;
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
      const body = { ...(setsStock ? { stock: units.read(), if_stock: sku.stock } : { delta }), reason: reason.text() };
      await call(skuPath(sku.sku, "/adjustments"), { method: "POST", body, headers: { "Idempotency-Key": key } }).catch((error) => {
        if (isFailure(error, "stock-stale")) throw new Wrong(`The ${what} was changed meanwhile. Go back to see how.`);
        throw setsStock && isFailure(error, "adjustment-refused") ? units.wrong("Orders have more units than this by now.") : error;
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

/** A pause stops it too, which is no close. @param {Row} row */
const isClosed = (row) => (ownHalt(row) === "paused" ? row.halt?.stays_closed === true : row.stopped);

/** @param {Row} row */
const isCalledOff = (row) => row.halt?.kind === "called_off";

/** @param {Row} row */
const canClose = (row) => may("closeSku", "openSku") && !isClosed(row) && !isCalledOff(row) && !isOver(row) && !isDraft(row);

/** Reopening would end its own pause too, and changes nothing under a sale that is called off. @param {Row} row */
const canReopen = (row) => may("closeSku", "openSku") && isClosed(row) && (ownHalt(row) ? ownHalt(row) !== "paused" : !isCalledOff(row));

/** @param {Row} row */
export const mayCallOff = (row) => may("callOffSku", "cancelOrder") && !isDraft(row);

/**
 * @typedef {object} Way
 * @property {string} name
 * @property {string} purpose
 * @property {string} holds
 * @property {string} queue
 * @property {string} money
 * @property {string} needs the operation that the key must allow
 * @property {(row: Row) => boolean} isPossible
 * @property {(row: Row) => string} whyNot
 * @property {(row: Row) => Act | Promise<Act>} [act] A call-off has a page instead, because it takes a while.
 */

const KEEPS_PLACES = "Buyers keep their places, and more can join.";
const NO_REFUNDS = "Paid orders stay. Nothing to refund.";

/** From the mildest to the gravest. @returns {Way[]} */
const allWays = () => [
  {
    name: "Pause",
    purpose: "For a break, such as while your checkout is down.",
    holds: "Can be paid. Their time stops, so none expires.",
    queue: `${KEEPS_PLACES} No offers until you resume.`,
    money: NO_REFUNDS,
    needs: "pauseSku",
    isPossible: canPause,
    whyNot: (row) => (row.halt ? "It is paused already." : "It takes no orders, and has no holds."),
    act: pause,
  },
  {
    name: "Close",
    purpose: "For when you have sold enough. You can reopen it.",
    holds: "Can be paid. Expire as usual.",
    queue: `${KEEPS_PLACES} No offers until you reopen.`,
    money: NO_REFUNDS,
    needs: "closeSku",
    isPossible: canClose,
    whyNot: (row) => (isOver(row) ? "Its closing time has passed." : "It is closed already."),
    act: close,
  },
  {
    name: "Postpone",
    purpose: "For a later opening. Closing and presales move too.",
    holds: "Can be paid. Expire as usual.",
    queue: `${KEEPS_PLACES} No offers until the new opening.`,
    money: NO_REFUNDS,
    needs: "postponeSku",
    isPossible: canPostpone,
    whyNot: (row) => (row.sale ? "Only the whole sale can be postponed." : "Its closing time has passed."),
    act: postpone,
  },
  {
    name: "Call off",
    purpose: "For a cancelled event, or goods that you cannot deliver.",
    holds: "Are given back, and cannot be paid.",
    queue: "Nobody can join, and nobody gets an offer.",
    money: "Paid orders are cancelled for good. You get a list, and your shop refunds them.",
    needs: "callOffSku",
    isPossible: mayCallOff,
    whyNot: () => "Your key does not allow it.",
  },
];

/** @param {Row} row */
const possibleWays = (row) => (isCalledOff(row) ? [] : allWays().filter(({ isPossible }) => isPossible(row)));

/** @param {Act | Promise<Act>} act @param {() => void} [goBack] */
const askWhenRead = (act, goBack) =>
  Promise.resolve(act).then(
    (read) => ask(read, goBack),
    (error) => {
      closeDialog();
      announce(explained(error));
    },
  );

/**
 * The button that stops it, or that sells again. The page of a stopped sale also has the other ways, and a table has no room for them.
 * @param {Row} row
 */
export function stopButtons(row, isListed = false) {
  const noun = !row.sale ? "sale" : row.is_sale ? "items" : "item";
  /** The same key keeps the focus when a stop turns one button into the other. @param {string} text @param {() => unknown} onclick */
  const button = (text, onclick, key = "stop") =>
    h("button", { type: "button", "data-key": key, "aria-label": `${text}: ${row.sku}`, onclick }, text);
  const again =
    ownHalt(row) === "paused"
      ? may("resumeSku") && button(`Resume ${noun}`, () => askWhenRead(resume(row)))
      : canReopen(row) && button(`Reopen ${noun}`, () => ask(reopen(row)));
  const ways = possibleWays(row);
  if (again) return [again, !isListed && ways.length > 0 && button("Other ways to stop", () => compare(row), "other")];
  return [ways.some(({ act }) => act || !isListed) && button(`Stop ${noun}`, () => compare(row))];
}

/** @param {Row} row */
function compare(row) {
  const waiting = row.sale || row.waiting === undefined ? "" : ` The queue has ${counted(row.waiting, "waiting buyer")}.`;
  const effect = `Each way stops new orders. So far ${number(row.confirmed)} sold, and ${number(row.held)} held but not paid.${waiting}`;
  const notes = [
    row.halt && "While it is paused, no hold expires.",
    isOver(row) && row.waiting !== undefined && "Its closing time has passed, so nobody can join the queue for it.",
    row.line === "draw" && "A raffle keeps its time if you pause, close or postpone.",
    row.sale && "The rest of its sale goes on.",
    row.sale && row.waiting !== undefined && "A pause also holds back the queue’s offers of items that compete with this one.",
  ];
  const back = h("button", { type: "button", onclick: closeDialog }, "Back");
  showDialog(
    h(
      "div",
      "stack",
      h("h2", { id: "question", tabindex: -1, autofocus: true }, `How do you want to stop ${quoted(nameOf(row))}?`),
      h("p", { id: "effect", class: "soft" }, effect),
      h("div", "ways", ...allWays().map((way) => wayCard(row, way))),
      h("div", "top", h("p", "soft", notes.filter(Boolean).join(" ")), back),
    ),
  );
}

/** @param {Row} row @param {Way} way */
function wayCard(row, { name, purpose, holds, queue, money, needs, isPossible, whyNot, act }) {
  const choose = act
    ? h("button", { type: "button", onclick: () => askWhenRead(act(row), () => compare(row)) }, `${name}…`)
    : h("a", { class: "button bad", href: saleAddress(row.sku, "call-off"), onclick: closeDialog }, `${name}…`);
  const last = isPossible(row) ? choose : h("p", "soft", may(needs) ? whyNot(row) : "Your key does not allow it.");
  const effects = facts(["Holds", holds], ["Queue", queue], ["Money", money]);
  return h("section", { "data-tone": act ? "quiet" : "bad" }, h("h3", {}, name), h("p", {}, purpose), effects, last);
}

/** @param {Row} row @returns {Act} */
function close(row) {
  return {
    question: `Close the sale of ${quoted(nameOf(row))}?`,
    effect:
      "New orders are refused at once, until you reopen it. Units that are held can still be paid." +
      (row.halt ? " It then stays closed when the pause ends." : " Holds and offers still expire.") +
      (canPause(row) ? " To interrupt the sale for a while, pause it instead: then nobody loses a hold or an offer." : ""),
    confirm: "Close the sale",
    isGrave: true,
    run: () => call(skuPath(row.sku, "/close"), { method: "POST" }).then(() => `The sale of ${quoted(nameOf(row))} is closed.`),
  };
}

/** @param {Row} row */
const sellsAgain = ({ halt }) => (halt?.kind === "paused" ? "when the pause of its sale ends" : "at once");

/** @param {Row} row @returns {Act} */
const reopen = (row) => ({
  question: `Reopen the sale of ${quoted(nameOf(row))}?`,
  effect: `Buyers can order again ${sellsAgain(row)}, within the hours of the sale. Units left: ${leftText(row)}.${callOffWarning(row)}`,
  confirm: "Reopen the sale",
  isGrave: callOffWarning(row) !== "",
  run: async () => {
    const { halt, counts_forgotten } = await readSku(row.sku);
    const isHalted = halt?.sku === row.sku;
    if (isHalted && halt.index !== row.halt?.index) throw new Wrong(CHANGED_MEANWHILE);
    const open = () => call(skuPath(row.sku, "/open"), { method: "POST" });
    // The first call then ends only the close.
    if (isHalted && halt.closed_since_halt) await open();
    await open();
    const limits = counts_forgotten ? " It was closed for so long that earlier orders no longer count towards limits per buyer." : "";
    return `The sale of ${quoted(nameOf(row))} is reopened.${limits}`;
  },
});

/** What the end of its call-off does. Otherwise empty. @param {Row} row */
function callOffWarning({ sku, halt, waiting }) {
  if (halt?.kind !== "called_off" || halt.sku !== sku) return "";
  return (
    " This ends the call-off. All returned units go on public sale, also former house seats." +
    (waiting ? ` The queue has ${counted(waiting, "waiting buyer")}, who will get offers.` : "") +
    " Late payments count again where you allow them. Cancelled orders stay cancelled." +
    ((live.overview?.cluster.level ?? 0) < REMEDIES_LEVEL
      ? " Download the refunds first: afterwards the list no longer tells them from other cancellations."
      : " Their refunds stay due.")
  );
}
