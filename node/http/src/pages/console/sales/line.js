// The line or draw of a sale: setting it up, watching it, and ending it.

import { address, go, saleAddress } from "../address.js";
import { call, may, skuPath, unless } from "../api.js";
import { DEFAULT_PLACES, MAX_BEACON_BYTES, MAX_LINE_SKUS, MAX_PER_SECOND, MAX_PLACES, MAX_PLACE_UNITS } from "../limits.js";
import { announce, ask, offer } from "../ui/acts.js";
import { fill, find, h, patch, say } from "../ui/dom.js";
import { Wrong, form, minutesField, numberField, pair, radios, selectField, textField } from "../ui/forms.js";
import { guarded } from "../ui/leaving.js";
import { amount, button, card, facts, figures, notice, table } from "../ui/parts.js";
import { timeField, zoneField } from "../ui/times.js";
import { counted, number } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { CHANGED_MEANWHILE, ownChanges } from "./changes.js";
import { FORMATS, ROUND_MARGIN_MS, beaconFor, changesText, numberCard, roundOf, spellingOf } from "./draw.js";
import { noticeCard } from "./notice.js";
import { BESIDE_LINE, anyNameOption } from "./presales.js";
import { isDraft, isIncomplete, isTrain, nameOf } from "./state.js";

/** @import { Board, LineTerms, Row, Sku, Tab } from "../types.js" */

/** @param {string} sku */
const readBoard = (sku) => /** @type {Promise<Board>} */ (call(skuPath(sku, "/line"))).catch(unless("no-line"));

/** @param {Row} row @param {Sku} sku @returns {Promise<Tab>} */
export async function lineTab(row, sku) {
  const first = await readBoard(row.sku);
  const only = (/** @type {string} */ text) => ({ element: h("div", "narrow", card("Queue or raffle", h("p", {}, text))) });
  if (first?.ended) return only("The queue of this sale was ended. A sale has at most one queue in its life.");
  if (!first) {
    if (isTrain(row)) return only("A train cannot have a queue. Its seats go to the first who order.");
    if (!may("setLine")) return only("This sale has no queue. Its units go to the first who order.");
    if (isIncomplete(row)) return only("A queue can be set up when the sale has all its items.");
    if (isDraft(row)) return only("Schedule the sale first, in its settings. The shop page lets nobody join the queue of a draft.");
    if (row.goods > MAX_LINE_SKUS) return only(`A sale with a queue can have at most ${MAX_LINE_SKUS} items. This one has ${row.goods}.`);
    return { element: h("div", "narrow", settingsForm(row, sku)) };
  }

  const [top, entering, rest] = [h("div", "live"), h("div"), h("div", "stack live")];
  async function refresh() {
    const board = await readBoard(row.sku);
    if (!board || board.ended) return void go();
    const awaitsNumber = Boolean(board.draw?.beacon && !board.draw.seed) && typeof board.draw?.drawn === "number";
    // Made once, so that it keeps what is typed.
    if (awaitsNumber !== entering.hasChildNodes()) fill(entering, awaitsNumber && numberCard(row.sku, board));
    entering.hidden = !awaitsNumber;
    patch(
      top,
      figures(
        [number(board.joined), "have joined", "joined"],
        [number(board.waiting), "are waiting"],
        [number(board.served), "got an offer", "served"],
        ...(board.removed ? [/** @type {[string, string, string]} */ ([number(board.removed), "were removed", "removed"])] : []),
      ),
    );
    const choices = board.choices?.map((choice) => {
      const numbers = [
        amount("waiting", choice.waiting),
        amount("held", choice.held),
        amount("left", choice.unlimited ? "no limit" : choice.available),
      ];
      return h("tr", { "data-key": choice.sku }, h("th", { scope: "row" }, nameOf(choice)), numbers);
    });
    const buttons = [
      may("listPlaces") && button(address(["export"], { sku: row.sku, what: "places" }), "Export the buyers"),
      may("removeBuyers") && button(saleAddress(row.sku, "remove"), "Remove buyers"),
      may("endLine") && endButton(row.sku, board),
    ];
    patch(
      rest,
      card(board.draw ? "The raffle" : "The queue", factsOf(board), notes(board), h("div", "buttons start", buttons)),
      noticeCard(row.sku, board),
      choices?.length ? card("What buyers wait for", table("Choices", ["Item", "Waiting#", "Held#", "Left#"], choices)) : "",
    );
  }
  return { element: h("div", "stack narrow", top, entering, rest, may("setLine") && settingsForm(row, sku, first)), refresh };
}

/** @param {Board} board */
function factsOf(board) {
  const { draw } = board;
  const served = board.halt ? "Nobody is served now. Buyers keep" : "Buyers are served in";
  if (!draw) return h("p", {}, `${served} the order in which they joined.`);
  const open = board.halt?.kind === "called_off" ? "the sale is called off, so nobody can join" : "buyers can join";
  const state = draw.seed ? "drawn" : typeof draw.drawn === "number" ? "the list is frozen, and waits for the number" : open;
  return facts(
    ["State", state],
    ["Joining ends", fullMoment(draw.draw_at)],
    ["In the raffle", typeof draw.drawn === "number" && counted(draw.drawn, "buyer")],
    ["Decided by", draw.beacon ?? "a secret number of Holdfast"],
    ["Published", roundOf(board)?.due],
    ["Written as", draw.beacon && !draw.seed && !roundOf(board) && spellingOf(board).rule],
    ["Number", draw.number],
    ["Checked", draw.beacon && (roundOf(board) ? "by its signature" : "not by Holdfast: a merchant types the number in")],
    ["Changed since joining ended", board.changes && changesText(board.changes)],
  );
}

/** @param {Board} board */
const notes = ({ passed, choices_changed }) => [
  passed !== undefined &&
    h(
      "p",
      {},
      `Staff have sold ${counted(passed, "unit")} ahead of the queue. Anybody can read this number. The audit log has each order.`,
    ),
  choices_changed !== undefined &&
    h("p", {}, `Buyers have changed what they wait for ${counted(choices_changed, "time")}. They keep their places, and nobody is warned.`),
];

const GENTLER = " You can pause or postpone the sale, or remove single buyers instead. Then the others keep their places.";

/** @param {string} sku @param {Board} board */
const endButton = (sku, board) =>
  offer("End the queue", "", () => ({
    question: "End the queue for ever?",
    effect:
      `${counted(board.waiting, "waiting buyer")} will lose their place, and a raffle cannot be checked any more. ` +
      (board.halt?.kind === "called_off" ? "Orders stay." : `Orders stay. What is left goes to the first who order.${GENTLER}`),
    confirm: "End the queue",
    isGrave: true,
    run: () => call(skuPath(sku, "/line"), { method: "DELETE" }).then(() => "The queue is ended."),
  }));

/** The fields that only a draw has. @param {Sku} sku @param {Board} [board] */
function drawFields(sku, board) {
  const opening = sku.opens_at && !isDraft(sku) ? `The sale opens ${fullMoment(sku.opens_at)}. ` : "";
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
    if (sku.closes_at && draw_at >= sku.closes_at) throw ends.wrong("Joining must end before the sale closes.");
    if (source.value() === "secret") return { draw_at, beacon: null, beacon_format: null };
    if (source.value() === "drand") {
      const kept = roundOf(board) && draw_at === board?.draw?.draw_at ? board.draw.beacon : null;
      return { draw_at, beacon: kept ?? beaconFor(draw_at), beacon_format: "hex:96" };
    }
    if (!beacon.text()) throw beacon.wrong("Name the number, so that buyers can look it up.");
    if (count.text() === "0" && format.text() !== "decimal") throw count.wrong("Enter a whole number of at least 1.");
    return { draw_at, beacon: beacon.text(), beacon_format: format.text() ? `${format.text()}:${count.read()}` : null };
  }
  const element = h("div", "stack", pair(ends, zoneField(ends)), source.element, spelled, !board?.draw && anyName.element);
  return { element, read, readConsent: () => (board?.draw ? {} : anyName.read()) };
}

const NO_DRAW = { draw_at: null, beacon: null, beacon_format: null };

/** @param {Board} board @returns {LineTerms} */
const termsOf = ({ order, draw, beacon_format, offer_ttl_ms, max_quantity, per_second, max_places }) => ({
  order,
  draw_at: draw?.draw_at,
  beacon: draw?.beacon,
  beacon_format,
  offer_ttl_ms,
  max_quantity,
  per_second,
  max_places,
});

/**
 * The call replaces all terms, so it gets the present ones with the changes of the form.
 * @param {string} sku @param {Board | undefined} seen @param {LineTerms} wanted @param {object} more other fields of the request
 */
async function saveTerms(sku, seen, wanted, more) {
  // The board has no `consistency`. This read makes the node catch up, or the call could restore older terms.
  await call(skuPath(sku, "/availability?consistency=linearizable"));
  const board = await readBoard(sku);
  const present = board && termsOf(board);
  const [before, asked] = [seen && termsOf(seen), { ...wanted, max_places: wanted.max_places ?? DEFAULT_PLACES }];
  const changes = present ? ownChanges(before ?? present, asked, present) : asked;
  // Somebody has set the line up, or made a draw of it or the reverse. With the same terms, that was an earlier attempt of this form.
  if (present && present.order !== before?.order && Object.keys(changes).length > 0) throw new Wrong(CHANGED_MEANWHILE);
  await call(skuPath(sku, "/line"), { method: "PUT", body: { ...present, ...changes, ...more } });
}

const ONE_LINE = "Buyers can join at once. When the first has joined, the way of serving them is fixed. A sale has one queue in its life.";

/** Once somebody has joined, only the offers can change. @param {Row} row @param {Sku} sku @param {Board} [board] */
function settingsForm(row, sku, board) {
  /** @type {[string, string, string][]} */
  const orders = [
    ["arrival", "A queue", "First come, first served. Good as a waiting list, or to spare your checkout."],
    ["draw", "A raffle", "Everybody who joins in time has the same chance. Good when far more want it than you have."],
  ];
  const order = radios("How are buyers served?", orders, board?.order ?? "arrival");
  const draw = drawFields(sku, board);
  order.watch((value) => {
    draw.element.hidden = value !== "draw";
  });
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
  const isFixed = (board?.joined ?? 0) > 0 || typeof board?.draw?.drawn === "number";
  const unlimited =
    !sku.per_buyer_limit &&
    notice(
      "warn",
      h("p", {}, "This sale has no limit for one buyer, so a winner could join again later. You can set one in its settings."),
    );
  const presales = Boolean(sku.presales?.length) && notice("info", h("p", {}, BESIDE_LINE));
  const cards = [
    !isFixed && card(board ? "Change its terms" : "Set up a queue or raffle", order.element, draw.element, presales, unlimited),
    card("Offers", pair(waits, units), pair(pace, places)),
  ];

  const saving = form(board ? "Save" : "Set it up", cards, async () => {
    /** @type {LineTerms & {draw_at: string | null}} */
    const terms = order.value() === "draw" ? { order: "draw", ...draw.read() } : { order: "arrival", ...NO_DRAW };
    const consent = order.value() === "draw" ? draw.readConsent() : {};
    const body = { ...terms, offer_ttl_ms: waits.read(), max_quantity: units.read(), per_second: pace.read(), max_places: places.read() };
    const save = async () => {
      await saveTerms(row.sku, board, body, consent);
      go();
      return `The ${body.order === "draw" ? "raffle" : "queue"} is saved.`;
    };
    const wait = terms.draw_at && terms.beacon === beaconFor(terms.draw_at) ? ROUND_MARGIN_MS : 0;
    const isLate = terms.draw_at && sku.opens_at && !isDraft(sku) && Date.parse(terms.draw_at) + wait > Date.parse(sku.opens_at);
    const late = isLate ? " The raffle is drawn after the opening, and nobody gets a unit before that." : "";
    if (board) return announce((await save()) + (isFixed ? "" : late));
    const effect = `${ONE_LINE}${late}`;
    ask({ question: body.order === "draw" ? "Open the raffle?" : "Open the queue?", effect, confirm: "Let buyers join", run: save });
  });
  return guarded(saving.element);
}
