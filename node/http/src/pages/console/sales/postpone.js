// Postpones a sale. The node makes the preview.

import { go } from "../address.js";
import { call, exchange, may, skuPath, unless } from "../api.js";
import { now } from "../cluster/watch.js";
import { fill, h } from "../ui/dom.js";
import { Wrong, explained, pair } from "../ui/forms.js";
import { facts } from "../ui/parts.js";
import { timeField, zoneField } from "../ui/times.js";
import { quoted } from "../ui/words.js";
import { fullMoment } from "../ui/zones.js";
import { CHANGED_MEANWHILE, readSku } from "./changes.js";
import { movedText } from "./pause.js";
import { isDraft, isOver, nameOf } from "./state.js";

/** @import { Act, Board, MovedTime, Offer, Row, Sku } from "../types.js" */

/** @param {Row} row */
export const canPostpone = (row) => may("postponeSku") && !row.sale && !isDraft(row) && !isOver(row) && row.halt?.kind !== "called_off";

/** Its own opening, or the first one of its items if all have one. @param {Sku} sku @param {Offer[]} under */
function openingOf(sku, under) {
  const ofItems = under.filter(({ kind }) => kind !== "sale").map(({ opens_at }) => opens_at ?? "");
  return sku.opens_at ?? (ofItems.sort()[0] || undefined);
}

/** @param {Sku} sku @param {MovedTime[]} moved @param {Board | undefined} board */
function preview(sku, moved, board) {
  /** @param {string} field @param {string} [presale] */
  const own = (field, presale) => moved.find((time) => time.sku === sku.sku && time.presale === presale && time.field === field);
  const shown = (/** @type {MovedTime | undefined} */ time) =>
    time && [h("p", {}, fullMoment(time.after)), time.before && h("p", "soft", `instead of ${fullMoment(time.before)}`)];
  const presales = (sku.presales ?? []).map(({ name }) => {
    const [opens, ends] = [own("opens_at", name), own("closes_at", name)];
    return h("p", {}, `${name}: ${opens && ends ? `${fullMoment(opens.after)} to ${fullMoment(ends.after)}` : "stays over"}`);
  });
  const items = moved.filter((time) => time.sku !== sku.sku).map((time) => h("p", {}, `${quoted(time.sku)}: ${movedText(time)}`));
  const draw = board?.draw;
  const isClosed = draw && Date.parse(draw.draw_at) <= now();
  return facts(
    ["Opens", shown(own("opens_at"))],
    ["Closes", shown(own("closes_at")) ?? "never"],
    ["Presales", presales.length > 0 && presales],
    ["Items", items.length > 0 && items],
    [
      "The raffle",
      draw && (isClosed ? "Joining has ended, and the raffle stays as it is." : `It keeps its time: ${fullMoment(draw.draw_at)}.`),
    ],
  );
}

/** @param {Sku} sku */
const hoursOf = ({ opens_at, closes_at, presales }) => JSON.stringify([opens_at, closes_at, presales]);

/** @param {Row} row @returns {Promise<Act>} */
export async function postpone(row) {
  const [sku, { skus: under = [] }, line] = await Promise.all([
    readSku(row.sku),
    /** @type {Promise<Offer>} */ (call(skuPath(row.sku, "/availability"))),
    /** @type {Promise<Board>} */ (call(skuPath(row.sku, "/line"))).catch(unless("no-line")),
  ]);
  const board = line?.ended ? undefined : line;
  const opens = timeField("New opening", null);
  const shown = h("div", { id: "moved", "aria-live": "polite" });
  const fields = h("div", "stack", pair(opens, zoneField(opens)), shown);

  /** Throws a `Wrong`. */
  function read() {
    const [time, opening] = [opens.readFuture() ?? "", openingOf(sku, under)];
    if (opening && time <= opening) throw opens.wrong(`Choose a time after the present opening, ${fullMoment(opening)}.`);
    return time;
  }

  let asked = "";
  function draw() {
    try {
      const opens_at = read();
      if (opens_at === asked) return;
      asked = opens_at;
      call(skuPath(sku.sku, "/postpone"), { method: "POST", body: { opens_at, dry_run: true } })
        .then((/** @type {Sku} */ answer) => preview(sku, answer.moved ?? [], board))
        .catch((error) => h("p", "soft", `The new hours cannot be shown. ${explained(error)}`))
        .then((result) => opens_at === asked && fill(shown, result));
    } catch (error) {
      if (!(error instanceof Wrong)) throw error;
      asked = "";
      fill(shown, h("p", "soft", "Enter a later opening to see the new hours."));
    }
  }
  fields.addEventListener("input", draw);
  fields.addEventListener("change", draw);
  draw();

  const places = board ? " Every buyer keeps the place in the queue, and gets no offer before the new opening." : "";
  const offers = board ? " An offer that a buyer has already keeps its time until then." : "";
  const expire = `, and ${offers && "other "}holds still expire unless you pause the sale too.`;
  const holds = row.held > 0 ? ` Orders stay${row.halt ? "." : expire}` : "";
  const stops = row.halt ? " It stays paused until you resume it." : row.stopped ? " It stays closed until you reopen it." : "";
  return {
    question: `Postpone ${quoted(nameOf(row))}?`,
    effect:
      "Its opening, its closing and its presales move by the same time, unless they have passed." +
      `${places}${offers}${holds}${stops}`,
    confirm: "Postpone the sale",
    fields: [fields],
    run: async () => {
      const opens_at = read();
      /** @type {{body: Sku, etag: string}} */
      const { body: present, etag } = await exchange(skuPath(sku.sku));
      // Otherwise an earlier attempt has done it.
      if (present.opens_at !== opens_at) {
        if (hoursOf(present) !== hoursOf(sku)) throw new Wrong(CHANGED_MEANWHILE);
        const request = { method: "POST", body: { opens_at }, headers: { "If-Match": etag } };
        await call(skuPath(sku.sku, "/postpone"), request);
      }
      go();
      return `${quoted(nameOf(row))} is postponed until ${fullMoment(opens_at)}.`;
    },
  };
}
