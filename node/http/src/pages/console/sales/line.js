// The line or draw of one phase of a sale: setting it up, watching it, and ending it.

import { address, go, parameters, saleAddress } from "../address.js";
import { call, may } from "../api.js";
import { now } from "../cluster/watch.js";
import { saveExport } from "../orders/export.js";
import { announce, ask, offer } from "../ui/acts.js";
import { fill, h, patch, say } from "../ui/dom.js";
import { explained, form } from "../ui/forms.js";
import { guarded } from "../ui/leaving.js";
import { amount, button, card, facts, figures, notice, table } from "../ui/parts.js";
import { counted, number } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { awaitsNumber, hasEnded, kindOf, lineAddress, linePath, readAnyBoard, readBoard, readPhases } from "./board.js";
import { changesText, numberCard, roundOf, spellingOf } from "./draw.js";
import { noticeCard } from "./notice.js";
import { nameOf } from "./state.js";
import { FIXED_BY_JOINS, lineFields, lineObstacle, unqueuedNotices } from "./terms.js";

/** @import { Board, Phase, Row, Sku, Tab } from "../types.js" */

/** The address names the presale, if the line is not the sale's own. @param {Row} row @param {Sku} sku @returns {Promise<Tab>} */
export async function lineTab(row, sku) {
  const line = { sku: row.sku, presale: parameters().presale };
  const [first, phases] = await Promise.all([readAnyBoard(line), readPhases(sku)]);
  const { phase } = phases.find((one) => one.phase.presale === line.presale) ?? {};
  const about = line.presale
    ? `This page is about the presale ${line.presale}.`
    : "This page is about the public sale. Each presale can have its own queue, and a waiting list can follow.";
  const intro = [
    notice("info", h("p", {}, about), button(saleAddress(row.sku, "presales"), "Show the phases")),
    line.presale ? [] : unqueuedNotices(phases),
  ].flat();
  const only = (/** @type {string} */ text) => ({ element: h("div", "narrow", card("Queue or raffle", h("p", {}, text))) });
  if (!first || first.ended) {
    const obstacle = lineObstacle(row);
    if (obstacle || !phase) return only(obstacle || "This sale has no such presale.");
    const ended = first && notice("info", h("p", {}, "The queue of this sale was ended. A new one begins empty."));
    return { element: h("div", "stack narrow", intro, ended, settingsForm(row, phase)) };
  }

  const progress = h("p", { id: "exported", class: "unless-empty", role: "status" });
  const [top, entering, rest] = [h("div", "live"), h("div"), h("div", "stack live")];
  async function refresh() {
    const board = await readBoard(line);
    if (!board) return void go();
    const isDue = awaitsNumber(board);
    // Made once, so that it keeps what is typed.
    if (isDue !== entering.hasChildNodes()) fill(entering, isDue && numberCard(board));
    entering.hidden = !isDue;
    patch(
      top,
      figures(
        [number(board.joined), "have joined", "joined"],
        [number(board.waiting), "are waiting"],
        [number(board.served), "got an offer", "served"],
        ...(board.removed ? [/** @type {[string, string, string]} */ ([number(board.removed), "were removed", "removed"])] : []),
      ),
    );
    const choices = [...(board.best ?? []).filter(({ waiting }) => waiting), ...(board.choices ?? [])].map((choice) => {
      const numbers = [
        amount("waiting", choice.waiting),
        amount("held", choice.held),
        amount("left", choice.unlimited ? "no limit" : choice.available),
      ];
      const name = board.best?.includes(choice) ? `The best of ${nameOf(choice)}` : nameOf(choice);
      return h("tr", { "data-key": choice.sku }, h("th", { scope: "row" }, name), numbers);
    });
    const buttons = [
      may("listPlaces") && exportButton(board, progress),
      may("removeBuyers") && button(lineAddress(line, "remove"), "Remove buyers"),
      may("endLine") && endButton(board),
    ];
    patch(
      rest,
      card(`The ${kindOf(board)}`, factsOf(board), notes(board), h("div", "buttons start", buttons)),
      noticeCard(board),
      choices.length ? card("What buyers wait for", table("Choices", ["Item", "Waiting#", "Held#", "Left#"], choices)) : "",
    );
  }
  const settings = may("setLine") && phase && !hasEnded(first) && settingsForm(row, phase, first);
  return { element: h("div", "stack narrow", intro, top, entering, progress, rest, settings), refresh };
}

/** The page of exports offers the sale's own line. @param {Board} board @param {HTMLElement} progress */
function exportButton({ sku, presale }, progress) {
  if (!presale) return button(address(["export"], { sku, what: "places" }), "Export the buyers");
  const onclick = () => saveExport("places", { sku, presale }, progress).catch((error) => say(progress, explained(error)));
  return h("button", { type: "button", onclick }, "Export the buyers");
}

/** A name that a shell would misread stays a placeholder. @param {Board} board */
const verifyCommand = ({ sku, presale }) =>
  h("code", {}, `holdfast line verify ${/^\w[\w.-]*$/.test(sku) ? sku : "SALE"}${presale ? ` --presale=${presale}` : ""}`);

/** @param {Board} board */
function factsOf(board) {
  const { draw } = board;
  const served = hasEnded(board) ? "Buyers were served in" : board.halt ? "Nobody is served now. Buyers keep" : "Buyers are served in";
  if (!draw) return h("p", {}, `${served} the order in which they joined.`);
  const joins = Date.parse(board.joins_at ?? "") > now() ? "joining has not begun" : "buyers can join";
  const open = board.halt?.kind === "called_off" ? "the sale is called off, so nobody can join" : joins;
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
    ["Anybody can check it with", draw.seed && verifyCommand(board)],
  );
}

/** @param {Board} board */
const notes = ({ passed, choices_changed, joins_at, closes_at, waiting_list }) => [
  joins_at && Date.parse(joins_at) > now() && h("p", {}, `Joining begins ${fullMoment(joins_at)}.`),
  closes_at && hasEnded({ closes_at }) && h("p", {}, `The presale ended ${fullMoment(closes_at)}. Its queue serves nobody any more.`),
  waiting_list?.began_at && h("p", {}, `It has been a waiting list since ${fullMoment(waiting_list.began_at)}.`),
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

/** @param {Board} board */
const endButton = (board) =>
  offer("End the queue", "", () => ({
    question: "End the queue for ever?",
    effect:
      `${counted(board.waiting, "waiting buyer")} will lose their place, and a raffle cannot be checked any more. ` +
      (board.halt?.kind === "called_off" ? "Orders stay." : `Orders stay. What is left goes to the first who order.${GENTLER}`),
    confirm: "End the queue",
    isGrave: true,
    run: () => call(linePath(board), { method: "DELETE" }).then(() => "The queue is ended."),
  }));

/** @param {Row} row @param {Phase} phase @param {Board} [board] */
function settingsForm(row, phase, board) {
  const { way, offers, read } = lineFields(row, phase, board);
  const cards = [way.length > 0 && card(board ? "Change its terms" : "Set up a queue or raffle", way), card("Offers", offers)];
  const saving = form(board ? "Save" : "Set it up", cards, async () => {
    const { kind, joins_at, late, save } = read();
    const run = async () => {
      const said = await save();
      go();
      return said;
    };
    if (board) return announce((await run()) + late);
    const effect = `Buyers can join ${joins_at ? `from ${fullMoment(joins_at)}` : "at once"}. ${FIXED_BY_JOINS}${late}`;
    ask({ question: `Open the ${kind}?`, effect, confirm: "Let buyers join", run });
  });
  return guarded(saving.element);
}
