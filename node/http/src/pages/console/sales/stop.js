// The control that stops a sale or item. It shows the four ways side by side, and closes and reopens.

import { saleAddress } from "../address.js";
import { call, may, skuPath } from "../api.js";
import { announce, ask, closeDialog, showDialog } from "../ui/acts.js";
import { h } from "../ui/dom.js";
import { Wrong, explained } from "../ui/forms.js";
import { facts } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { CHANGED_MEANWHILE, readSku } from "./changes.js";
import { canPause, pause, resume } from "./pause.js";
import { canPostpone, postpone } from "./postpone.js";
import { haltWord, isDraft, isOver, isUnfinished, leftText, nameOf, ownHalt } from "./state.js";

/** @import { Act, Row, Sku } from "../types.js" */

/** A pause stops it too, which is no close. @param {Row} row */
const isClosed = (row) => (ownHalt(row) === "paused" ? row.halt?.stays_closed === true : row.stopped);

/** @param {Row} row */
const isCalledOff = (row) => row.halt?.kind === "called_off";

/** @param {Row} row */
const canClose = (row) => may("closeSku", "openSku") && !isClosed(row) && !isCalledOff(row) && !isOver(row) && !isDraft(row);

/** Reopening would sell nothing during its own pause, or under a sale that is called off. @param {Row} row */
const canReopen = (row) => may("closeSku", "openSku") && isClosed(row) && (ownHalt(row) ? ownHalt(row) !== "paused" : !isCalledOff(row));

/** @param {Row} row */
export const mayCallOff = (row) => may("callOffSku") && !isDraft(row);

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

/** From the mildest to the gravest. @type {Way[]} */
const WAYS = [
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
    queue: `${KEEPS_PLACES} No offer is made or expires until the new opening.`,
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
const possibleWays = (row) => (isCalledOff(row) ? [] : WAYS.filter(({ isPossible }) => isPossible(row)));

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
      h("div", "ways", ...WAYS.map((way) => wayCard(row, way))),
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
    const { halt } = await readSku(row.sku);
    const isHalted = halt?.sku === row.sku;
    if (isHalted && halt.index !== row.halt?.index) throw new Wrong(CHANGED_MEANWHILE);
    // Only a call-off that the question has named may end.
    const body = isHalted && halt.kind === "called_off" ? { end_call_off: true } : { only_close: true };
    /** @type {Sku} */
    const after = await call(skuPath(row.sku, "/open"), { method: "POST", body });
    if (after.halt?.sku === row.sku) return `The close has ended, but ${quoted(nameOf(row))} was ${haltWord(after.halt)} meanwhile.`;
    return `The sale of ${quoted(nameOf(row))} is reopened.`;
  },
});

/** What the end of its call-off does. Otherwise empty. @param {Row} row */
function callOffWarning(row) {
  const { sku, halt, waiting } = row;
  if (halt?.kind !== "called_off" || halt.sku !== sku) return "";
  return (
    " This ends the call-off. Returned units go on public sale." +
    (waiting ? ` The queue has ${counted(waiting, "waiting buyer")}, who will get offers.` : "") +
    " Late payments count again where you allow them. Cancelled orders stay cancelled. Their refunds stay due." +
    (isUnfinished(row) ? " Orders that are not cancelled yet stay valid." : "")
  );
}
