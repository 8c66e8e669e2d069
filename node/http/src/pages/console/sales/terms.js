// The terms of a line: their fields, and saving them beside a colleague's changes.

import { call, may, skuPath } from "../api.js";
import { DEFAULT_PLACES, MAX_BEACON_BYTES, MAX_PER_SECOND, MAX_PLACES, MAX_PLACE_UNITS } from "../limits.js";
import { find, h, say } from "../ui/dom.js";
import { Wrong, field, minutesField, numberField, pair, radios, selectField, textField } from "../ui/forms.js";
import { notice } from "../ui/parts.js";
import { timeField, zoneField } from "../ui/times.js";
import { fullMoment } from "../ui/zones.js";
import { hasEnded, linePath, readBoard } from "./board.js";
import { CHANGED_MEANWHILE, ownChanges } from "./changes.js";
import { FORMATS, ROUND_MARGIN_MS, beaconFor, roundOf } from "./draw.js";
import { anyNameOption } from "./presales.js";
import { isDraft, isIncomplete, isTrain } from "./state.js";

/** @import { Board, LineName, LineTerms, Phase, Row } from "../types.js" */

export const FIXED_BY_JOINS = "When the first buyer has joined, the way of serving them is fixed.";

/** Why no line can be set up, if there is a reason. @param {Row} row */
export function lineObstacle(row) {
  if (isTrain(row)) return "A train cannot have a queue. Its seats go to the first who order.";
  if (!may("setLine")) return "This sale has no queue. Its units go to the first who order.";
  if (isIncomplete(row)) return "A queue can be set up when the sale has all its items.";
  return isDraft(row) && "Schedule the sale first, in its settings. The shop page lets nobody join the queue of a draft.";
}

/** A warning for each presale that would pass the queue of the public sale. @param {{phase: Phase, board?: Board}[]} phases */
export const unqueuedNotices = (phases) =>
  phases
    .filter(({ phase, board }) => phase.presale && !board && !hasEnded(phase))
    .map(({ phase }) =>
      notice("warn", h("p", {}, `The presale ${phase.presale} has no queue of its own. Its units go to the first who order.`)),
    );

const nounOf = (/** @type {Phase} */ { presale }) => (presale ? "presale" : "sale");

/** The fields that only a draw has. @param {Phase} phase @param {Board} [board] */
function drawFields(phase, board) {
  const opening = phase.opens_at ? `The ${nounOf(phase)} opens ${fullMoment(phase.opens_at)}. ` : "";
  const ends = timeField("Joining ends", board?.draw?.draw_at, { hint: `${opening}Later buyers queue behind the raffle.` });
  /** @type {[string, string, string][]} */
  const sources = [
    ["drand", "drand", "A public service that signs a random number, ten minutes after joining ends. Nobody can enter a false one."],
    ["public", "A public number", "Such as a lottery’s result. You enter it, and anybody can check the raffle."],
    ["secret", "Holdfast itself", "It draws when joining ends. Buyers must trust those who run it."],
  ];
  const typed = roundOf(board) ? null : board?.draw?.beacon;
  const source = radios("What decides the raffle?", sources, typed ? "public" : board?.draw && !board.draw.beacon ? "secret" : "drand");
  const hint = "Buyers see this. Nobody may know it earlier than ten minutes after joining ends.";
  const beacon = textField("Which number", { value: typed, placeholder: "The city lottery of 20 November, 11:45", hint });
  const [kind, n] = typed ? (board?.beacon_format?.split(":") ?? [""]) : ["ascending", "6"];
  const kinds = Object.entries(FORMATS).map(([value, { name }]) => /** @type {[string, string]} */ ([value, name]));
  const format = selectField("How it is written", kind ? kinds : [["", "In any way"], ...kinds], kind);
  const count = numberField("How many", 0, MAX_BEACON_BYTES, { value: n });
  const followFormat = () => {
    count.element.hidden = !format.text();
    say(find("label", count.element), FORMATS[format.text()]?.count ?? "");
  };
  format.control.onchange = followFormat;
  followFormat();
  const spelled = h("div", "stack", beacon.element, pair(format, count));
  source.watch((value) => {
    spelled.hidden = value !== "public";
  });
  const anyName = anyNameOption("one person can join under many names");

  function read() {
    const draw_at = ends.readFuture() ?? "";
    if (phase.closes_at && draw_at >= phase.closes_at) throw ends.wrong(`Joining must end before the ${nounOf(phase)} closes.`);
    if (source.value() === "secret") return { draw_at, beacon: null, beacon_format: null };
    if (source.value() === "drand") {
      const kept = roundOf(board) && draw_at === board?.draw?.draw_at ? board.draw.beacon : null;
      return { draw_at, beacon: kept ?? beaconFor(draw_at), beacon_format: "hex:96" };
    }
    if (!beacon.text()) throw beacon.wrong("Name the number, so that buyers can look it up.");
    if (count.text() === "0" && format.text() !== "decimal") throw count.wrong("Enter a whole number of at least 1.");
    return { draw_at, beacon: beacon.text(), beacon_format: format.text() ? `${format.text()}:${count.read()}` : null };
  }
  const element = h("div", "stack", pair(ends), source.element, spelled, !board?.draw && anyName.element);
  return { element, ends, read, readConsent: () => (board?.draw ? {} : anyName.read()) };
}

const NO_DRAW = { draw_at: null, beacon: null, beacon_format: null };

/** @param {Board} board @returns {LineTerms} */
function termsOf({ order, draw, beacon_format, offer_ttl_ms, max_quantity, per_second, max_places, joins_at, ranking, waiting_list }) {
  const list = waiting_list && { opens_at: waiting_list.opens_at, offer_ttl_ms: waiting_list.offer_ttl_ms };
  const offers = { offer_ttl_ms, max_quantity, per_second, max_places, ranking };
  return { order, draw_at: draw?.draw_at, beacon: draw?.beacon, beacon_format, joins_at, ...offers, waiting_list: list };
}

/**
 * The call replaces all terms, so it gets the present ones with the changes of the form.
 * @param {LineName} line @param {Board | undefined} seen @param {Partial<LineTerms>} wanted
 * @param {object} [more] other fields of the request
 */
export async function saveTerms(line, seen, wanted, more) {
  // The board has no `consistency`. This read makes the node catch up, or the call could restore older terms.
  await call(skuPath(line.sku, "/availability?consistency=linearizable"));
  const board = await readBoard(line);
  if (seen && (!board || board.number !== seen.number)) throw new Wrong(CHANGED_MEANWHILE);
  const [before, present] = [seen && termsOf(seen), board && termsOf(board)];
  const changes = present ? ownChanges(before ?? present, wanted, present) : wanted;
  // Somebody has set the line up, or made a draw of it or the reverse. With the same terms, that was an earlier attempt of this form.
  if (present && present.order !== before?.order && Object.keys(changes).length > 0) throw new Wrong(CHANGED_MEANWHILE);
  await call(linePath(line), { method: "PUT", body: { ...present, ...changes, ...more } });
}

/** @param {Row} row @param {Board} [board] */
function offerFields(row, board) {
  const waits = minutesField("An offer waits, in minutes", board?.offer_ttl_ms, {
    isOptional: true,
    hint: "Then it goes to the next buyer. Empty: the time to pay.",
  });
  const units = numberField("Most units in one offer", 1, MAX_PLACE_UNITS, { value: board?.max_quantity ?? 1 });
  const pace = numberField("Most offers a second", 1, MAX_PER_SECOND, {
    isOptional: true,
    value: board?.per_second,
    hint: "What your checkout can take.",
  });
  const places = numberField("Most places", 1, MAX_PLACES, { isOptional: true, value: board?.max_places, hint: "Empty: a million." });
  const ranking = field("Best available", h("textarea", { rows: 2, spellcheck: "false" }, board?.ranking?.join("\n")), {
    isOptional: true,
    hint: "For buyers who take the best that is left: one SKU on each line, the best first. Empty: all items, in their order.",
  });
  const read = () => ({
    offer_ttl_ms: waits.read(),
    max_quantity: units.read(),
    per_second: pace.read(),
    max_places: places.read() ?? DEFAULT_PLACES,
    ranking: ranking.text().split(/\s*\n\s*/).filter(Boolean),
  });
  return { elements: [pair(waits, units), pair(pace, places), ...(row.is_sale ? [ranking.element] : [])], read };
}

/**
 * Once somebody has joined, only the offers can change, and `way` is empty.
 * @param {Row} row @param {Phase} phase @param {Board} [board]
 */
export function lineFields(row, phase, board) {
  /** @type {[string, string, string][]} */
  const orders = [
    ["arrival", "A queue", "First come, first served. Good as a waiting list, or to spare your checkout."],
    ["draw", "A raffle", "Everybody who joins in time has the same chance. Good when far more want it than you have."],
  ];
  const order = radios("How are buyers served?", orders, board?.order ?? "arrival");
  const begins = timeField("Joining begins", board?.joins_at, { isOptional: true, hint: "Empty: at once." });
  const draw = drawFields(phase, board);
  order.watch((value) => {
    draw.element.hidden = value !== "draw";
  });
  const offers = offerFields(row, board);
  const isFixed = (board?.joined ?? 0) > 0 || typeof board?.draw?.drawn === "number";
  const unlimited = "This sale has no limit for one buyer, so a winner could join again later. You can set one in its settings.";
  const way = [order.element, pair(begins, zoneField(begins, draw.ends)), draw.element];
  if (!phase.isLimited) way.push(notice("warn", h("p", {}, unlimited)));

  /** Throws a `Wrong`. `late` is a sentence if the raffle is drawn after the opening. */
  function read() {
    const [isDraw, joins_at] = [order.value() === "draw", begins.readFuture()];
    /** @type {LineTerms & {draw_at: string | null}} */
    const terms = isDraw ? { order: "draw", ...draw.read() } : { order: "arrival", ...NO_DRAW };
    if (joins_at && terms.draw_at && joins_at >= terms.draw_at) throw begins.wrong("Joining must begin before it ends.");
    if (joins_at && phase.closes_at && joins_at >= phase.closes_at) throw begins.wrong(`The ${nounOf(phase)} closes before that.`);
    const [consent, wanted] = [isDraw ? draw.readConsent() : {}, { ...terms, joins_at, ...offers.read() }];
    const wait = terms.draw_at && terms.beacon === beaconFor(terms.draw_at) ? ROUND_MARGIN_MS : 0;
    const isLate = !isFixed && Date.parse(terms.draw_at ?? "") + wait > Date.parse(phase.opens_at ?? "");
    const kind = isDraw ? "raffle" : "queue";
    const save = () => saveTerms(phase, board, wanted, consent).then(() => `The ${kind} is saved.`);
    return { kind, joins_at, late: isLate ? " The raffle is drawn after the opening, and nobody gets a unit before that." : "", save };
  }

  return { way: isFixed ? [] : way, offers: offers.elements, read };
}
