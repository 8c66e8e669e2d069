// Exports orders, stock, a report or the buyers in a line as CSV. The node writes the pages of the file, which appears only when it is
// complete.

import { parameters, saleAddress } from "../address.js";
import { call, insist, isFailure, may, withQuery } from "../api.js";
import { now } from "../cluster/watch.js";
import { MAX_EXPORT_ROWS } from "../limits.js";
import { download, h, say } from "../ui/dom.js";
import { Wrong, form, pair, radios, selectField } from "../ui/forms.js";
import { slug } from "../ui/names.js";
import { card, heading } from "../ui/parts.js";
import { timeField, zoneField } from "../ui/times.js";
import { counted, number } from "../ui/words.js";
import { wallTime, zone } from "../ui/zones.js";
import { skuField, statusField } from "./find.js";

/** @import { ExportPage, View } from "../types.js" */

/**
 * Ends if `progress` leaves the page.
 * @param {string} kind @param {Record<string, string | null | undefined>} query @param {HTMLElement} progress
 */
export async function saveExport(kind, query, progress) {
  const name = `${[kind, slug(query.sku ?? ""), wallTime(now()).slice(0, 10)].filter(Boolean).join("-")}.csv`;
  const texts = [];
  let [rows, warning] = [0, ""];
  for (let cursor = /** @type {string | undefined} */ (""); cursor !== undefined; ) {
    const path = withQuery(`/v1/exports/${kind}`, { ...query, cursor });
    /** @type {ExportPage} */
    const page = await insist(() => call(path));
    if (!progress.isConnected) return;
    if (page.gaps?.some((gap) => !gap.accepted_at))
      throw new Wrong("This node lacks a part of the history. Try again later, or at another node.");
    if (page.gaps?.length) warning = " A part of the history is lost, so orders may be missing.";
    if (page.history_begin) warning += ` Nothing from before ${page.history_begin.at.slice(0, 10)} is kept any more.`;
    texts.push(page.csv);
    [rows, cursor] = [rows + page.rows, page.next];
    if (rows > MAX_EXPORT_ROWS) throw new Wrong(`This is more than ${number(MAX_EXPORT_ROWS)} rows. Export a shorter time, or one sale.`);
    say(progress, rows > 0 ? `${counted(rows, "row")} so far…` : "Reading…");
  }
  download(name, texts, "text/csv");
  say(progress, `${name} has ${counted(rows, "row")}.${warning}`);
}

/** @returns {View} */
export function exportView() {
  const given = parameters();
  const kinds = [
    { value: "orders", label: "Orders", hint: "A row for each item of an order, and for each return.", needs: "exportOrders" },
    { value: "payments", label: "Payments and refunds", hint: "To compare with your payment provider’s.", needs: "exportPayments" },
    { value: "stock", label: "Stock", hint: "A row for each item, with what is sold and held.", needs: "exportStock" },
    { value: "report", label: "Report", hint: "How one sale went, in numbers.", needs: "exportReport" },
    { value: "places", label: "Buyers in a queue", hint: "Who joined a queue or raffle, and what they got.", needs: "exportPlaces" },
  ].filter(({ needs }) => may(needs));
  const chosen = (/** @type {string | undefined} */ wanted) => kinds.find(({ value }) => value === wanted) ?? kinds[0];
  const what = radios(
    "What do you want to export?",
    kinds.map(({ value, label, hint }) => [value, label, hint]),
    chosen(given.what).value,
  );
  const sku = skuField(given.sku);
  const separator = selectField(
    "Cells are separated by",
    [
      ["comma", "Commas"],
      ["semicolon", "Semicolons"],
    ],
    "comma",
    { hint: "If Excel shows a single column, choose the other." },
  );
  const status = statusField(given.status);
  const [since, until] = [timeField("Placed from", null, { isOptional: true }), timeField("Placed before", null, { isOptional: true })];
  const [from, before] = ["Paid or due from", "Paid or due before"].map((label) => timeField(label, null, { isOptional: true }));
  const [zoneOfAll, ofPayments] = [zoneField(since, until, from, before), pair(from, before)];
  const ofOrders = h("div", "stack", status.element, pair(since, until));
  const progress = h("p", { id: "exported", role: "status" });
  what.watch((value) => {
    [ofOrders.hidden, ofPayments.hidden, sku.element.hidden] = [value !== "orders", value !== "payments", value === "payments"];
    zoneOfAll.element.hidden = ofOrders.hidden && ofPayments.hidden;
    say(sku.note, value === "places" ? "The one that has the queue." : value === "report" ? "" : "Empty: all of them.");
  });

  async function write() {
    const { value } = chosen(what.value());
    if (value === "payments") {
      const period = { since: from.read(), until: before.read() };
      if (period.since && period.until && period.until <= period.since) throw before.wrong("This must be the later time.");
      return saveExport(value, { ...period, separator: separator.text() }, progress);
    }
    const only = value === "orders" ? { since: since.read(), until: until.read(), status: status.text(), time_zone: zone() } : undefined;
    if (only?.since && only.until && only.until <= only.since) throw until.wrong("This must be later than “Placed from”.");
    if (value === "places" && !sku.text()) throw sku.wrong("Name the sale that has the queue.");
    if (value === "report" && !sku.text()) throw sku.wrong("Name the sale.");
    await saveExport(value, { sku: sku.text(), separator: separator.text(), ...only }, progress);
  }

  const fields = card("A file for your spreadsheet", what.element, pair(sku, separator), zoneOfAll.element, ofOrders, ofPayments);
  const exporting = form("Download the CSV file", [fields], () =>
    write().catch((error) => {
      say(progress, "");
      throw isFailure(error, "unknown-sku", "no-line") ? sku.wrong(error.message) : error;
    }),
  );
  const top = heading("Export", { back: given.sku ? [saleAddress(given.sku), given.sku] : undefined });
  return { title: "Export", element: h("div", "stack narrow", top, exporting.element, progress) };
}
