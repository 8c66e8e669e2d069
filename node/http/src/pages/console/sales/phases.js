// All phases of a sale on one screen: its presales, the public sale and the waiting list, each with its queue or raffle.

import { call, may, skuPath } from "../api.js";
import { now } from "../cluster/watch.js";
import { offer } from "../ui/acts.js";
import { h, patch } from "../ui/dom.js";
import { minutesField, pair } from "../ui/forms.js";
import { chip, facts } from "../ui/parts.js";
import { timeField, zoneField } from "../ui/times.js";
import { counted, duration } from "../ui/words.js";
import { moment, zoneName } from "../ui/zones.js";
import { awaitsNumber, hasEnded, kindOf, lineAddress, readPhases } from "./board.js";
import { editPresale, presaleObstacle, removePresale } from "./presales.js";
import { isDraft, nameOf } from "./state.js";
import { FIXED_BY_JOINS, lineFields, lineObstacle, saveTerms, unqueuedNotices } from "./terms.js";

/** @import { Act, Board, Offer, Phase, Row, Sku, Tab } from "../types.js" */
/** @import { Child } from "../ui/dom.js" */
/** @typedef {{phase: Phase, board?: Board}} Entry */

const ABOUT =
  "A presale lets chosen buyers order before the opening, from the same stock. Your shop names the presale when they sign in. " +
  "Each phase has its own queue, and a place in one does not count in the next.";

/** @param {string} key @param {string} title @param {Child} state @param {Child} content @param {Child[]} buttons */
const phaseCard = (key, title, state, content, ...buttons) =>
  h(
    "section",
    { class: "card stack", "data-key": key },
    h("div", "name", h("h2", {}, title), state),
    content,
    buttons.flat(2).some(Boolean) && h("div", "buttons start", ...buttons),
  );

/** @param {Row} _ @param {Sku} sku @returns {Promise<Tab>} */
export async function phasesTab(_, sku) {
  const element = h("div", { id: "phases", class: "stack narrow" });
  const { skus: under = [] } = await /** @type {Promise<Offer>} */ (call(skuPath(sku.sku, "/availability")));

  /** @param {Row} row */
  async function refresh(row) {
    const entries = await readPhases(sku);
    const own = entries[entries.length - 1];
    const adding = may("patchSku") && (presaleObstacle(sku) ?? h("div", {}, offer("Add a presale", "", () => editPresale(sku, under))));
    patch(
      element,
      h("p", "soft", `${ABOUT} Times are in ${zoneName()}.`),
      own.board && unqueuedNotices(entries),
      entries.slice(0, -1).map((entry) => presaleCard(row, sku, under, entry)),
      entries.length === 1 && h("p", {}, "This sale has no presale."),
      adding,
      publicCard(row, sku, own, entries),
      listCard(own),
    );
  }

  return { element, refresh };
}

/** @param {Entry} entry */
function stateOf({ phase, board }) {
  if (hasEnded(phase)) return chip("over", "quiet");
  if (board && awaitsNumber(board)) return chip("the raffle needs its number", "warn");
  return Date.parse(phase.opens_at ?? "") > now() ? chip("to come", "info") : chip("begun", "good");
}

/** @param {Board} [board] @returns {[string, Child][]} */
function lineFacts(board) {
  if (!board) return [["Sold", "without a queue, to the first who order"]];
  const { draw, joins_at, joined, served } = board;
  return [
    ["Sold", draw ? "by a raffle" : "in a queue"],
    ["Joining begins", joins_at && moment(joins_at)],
    ["Joining ends", draw && moment(draw.draw_at)],
    ["Joined", joined > 0 && `${counted(joined, "buyer")}, with ${counted(served, "offer")}`],
  ];
}

/** @param {Row} row @param {Entry} entry @param {string} name for screen readers @param {HTMLElement[]} warnings */
function lineButtons(row, { phase, board }, name, warnings = []) {
  const maySet = may("setLine") && !hasEnded(phase) && (board || !lineObstacle(row));
  const show = board && `Show the ${kindOf(board)}`;
  return [
    maySet && offer(board ? `Change the ${kindOf(board)}` : "Set up a queue or raffle", name, () => editLine(row, phase, warnings, board)),
    show && h("a", { class: "button", href: lineAddress(phase), "aria-label": `${show}: ${name}` }, show),
  ];
}

/** @param {Row} row @param {Phase} phase @param {HTMLElement[]} warnings @param {Board} [board] @returns {Act} */
function editLine(row, phase, warnings, board) {
  const { way, offers, read } = lineFields(row, phase, board);
  return {
    question: `The queue or raffle of the ${phase.presale ? `presale ${phase.presale}` : "public sale"}`,
    effect: way.length > 0 ? FIXED_BY_JOINS : "Buyers have joined, so only the offers can change.",
    confirm: board ? "Save" : "Set it up",
    fields: [...warnings, ...way, ...offers],
    run: async () => {
      const { late, save } = read();
      return (await save()) + late;
    },
  };
}

/** @param {Row} row @param {Sku} sku @param {Offer[]} under @param {Entry} entry */
function presaleCard(row, sku, under, entry) {
  const { opens_at, closes_at, presale: name = "" } = entry.phase;
  const presale = sku.presales?.find((one) => one.name === name);
  if (!presale) return undefined;
  const content = facts(
    ["Hours", `${moment(opens_at ?? "")} to ${moment(closes_at ?? "")}`],
    ["Sells only", presale.goods?.map((goods) => nameOf(under.find((one) => one.sku === goods) ?? { sku: goods })).join("; ")],
    ["Ceiling", presale.up_to !== undefined && counted(presale.up_to, "unit")],
    ["Per buyer", presale.per_buyer_limit !== undefined && `at most ${counted(presale.per_buyer_limit, "unit")}`],
    ...lineFacts(entry.board),
  );
  const changes = may("patchSku") && [
    offer("Edit", name, () => editPresale(sku, under, presale)),
    offer("Remove", name, () => removePresale(sku, presale)),
  ];
  return phaseCard(name, `Presale ${name}`, stateOf(entry), content, lineButtons(row, entry, name), changes);
}

/** @param {Row} row @param {Sku} sku @param {Entry} entry @param {Entry[]} entries */
function publicCard(row, sku, entry, entries) {
  const { opens_at, closes_at } = entry.phase;
  const content = facts(
    ["Opens", opens_at ? moment(opens_at) : isDraft(sku) ? "not scheduled" : "at once"],
    ["Closes", closes_at && moment(closes_at)],
    ...lineFacts(entry.board),
  );
  const buttons = lineButtons(row, entry, "public sale", unqueuedNotices(entries));
  return phaseCard("public sale", "Public sale", isDraft(sku) ? chip("draft", "quiet") : stateOf(entry), content, buttons);
}

/** @param {Entry} entry of the public sale, whose line the list continues */
function listCard({ phase, board }) {
  const list = board?.waiting_list;
  const about = "Returned units then go only to buyers who have asked to stay, in their old order.";
  const content = list
    ? facts(
        ["Begins", list.began_at ? moment(list.began_at) : `at the sell-out${list.opens_at ? `, from ${moment(list.opens_at)}` : ""}`],
        ["An offer waits", list.offer_ttl_ms ? duration(list.offer_ttl_ms) : "as long as in the public sale"],
        ["Waiting", list.began_at && counted(board.waiting, "buyer")],
      )
    : h("p", {}, `There is none. ${board ? "It can follow the sell-out." : "It needs a queue or raffle in the public sale."} ${about}`);
  const buttons = board &&
    may("setLine") && [
      offer(list ? "Change the waiting list" : "Add a waiting list", "", () => editList(phase, board, about)),
      list && !list.began_at && offer("Remove", "waiting list", () => removeList(phase, board)),
    ];
  const state = list && (list.began_at ? chip("begun", "good") : chip("to come", "info"));
  return phaseCard("waiting list", "Waiting list", state, content, buttons);
}

/** @param {Phase} phase @param {Board} board @param {string} about @returns {Act} */
function editList(phase, board, about) {
  const list = board.waiting_list;
  const opens = timeField("Not before", list?.opens_at, { isOptional: true, hint: "From then on, unpaid holds do not delay it." });
  const waits = minutesField("An offer waits, in minutes", list?.offer_ttl_ms, {
    isOptional: true,
    hint: "Choose hours if your shop sends an e-mail for each offer. Empty: as in the public sale.",
  });
  return {
    question: list ? "Change the waiting list" : "Add a waiting list",
    effect: `It begins when the sale has sold out. ${about}`,
    confirm: "Save the waiting list",
    fields: [...(list?.began_at ? [] : [pair(opens, zoneField(opens))]), waits.element],
    run: async () => {
      const waiting_list = { opens_at: opens.readFuture() ?? undefined, offer_ttl_ms: waits.read() ?? undefined };
      await saveTerms(phase, board, { waiting_list });
      return "The waiting list is saved.";
    },
  };
}

/** @param {Phase} phase @param {Board} board @returns {Act} */
const removeList = (phase, board) => ({
  question: "Remove the waiting list?",
  effect: "Returned units then go to the next in the queue, even if that buyer has long gone.",
  confirm: "Remove the waiting list",
  run: () => saveTerms(phase, board, { waiting_list: null }).then(() => "The waiting list is removed."),
});
