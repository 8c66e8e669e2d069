// Exports orders, stock or the buyers in a line as CSV. The file appears only when it is complete.

import { parameters, saleAddress } from "../address.js";
import { call, insist, isFailure, may, skuPath, withQuery } from "../api.js";
import { now } from "../cluster/watch.js";
import { LARGEST_PAGE, MAX_EXPORT_ROWS } from "../limits.js";
import { listSkus, readSku } from "../sales/changes.js";
import { slug } from "../sheet/read.js";
import { csvRow, download } from "../sheet/write.js";
import { h, say } from "../ui/dom.js";
import { Wrong, form, pair, radios, selectField } from "../ui/forms.js";
import { card, heading } from "../ui/parts.js";
import { timeField, zoneField } from "../ui/times.js";
import { counted, number } from "../ui/words.js";
import { wallTime, zone } from "../ui/zones.js";
import { ordersOf, skuField, statusField } from "./find.js";

/** @import { OrderList, Place, View } from "../types.js" */
/** @typedef {{sku: string, status: string, since: string | null, until: string | null, warn: (text: string) => void}} Filters */
/** The headings, then the rows, a page at a time. @typedef {AsyncGenerator<(string | number | null | undefined)[][]>} Pages */

/** As the command line writes and reads them. @param {string[]} [names] */
const seatsCell = (names) => names?.map((name) => name.replaceAll(",", "\\,")).join(", ");

/** The columns of `holdfast order export`, and the time in the chosen zone. @param {Filters} filters @returns {Pages} */
async function* orders({ sku, status, since, until, warn }) {
  const headings = ["order", "status", "buyer", "reference", "sku", "units", "created_at", "expires_at", "payment", "seats", "from", "to"];
  yield [[...headings, `created in ${zone()}`, "retired", "replaces", "replaced_by"]];
  for (let cursor = /** @type {string | null | undefined} */ (""); typeof cursor === "string"; ) {
    const path = withQuery("/v1/orders", { sku, status, cursor, limit: LARGEST_PAGE });
    /** @type {OrderList} */
    const page = await insist(() => call(path));
    if (page.gaps?.some((gap) => !gap.accepted_at))
      throw new Wrong("This node lacks a part of the history. Try again later, or at another node.");
    if (page.gaps?.length) warn("A part of the history is lost, so orders may be missing.");
    const all = ordersOf(page);
    const wanted = all.filter(({ created_at }) => (!since || created_at >= since) && (!until || created_at < until));
    yield wanted.flatMap((order) => {
      const { id, status = "unknown", buyer, reference, lines, created_at, expires_at, payment, retired } = order;
      const local = wallTime(Date.parse(created_at)).replace("T", " ");
      return lines.map(({ sku, quantity, seats, from, to }) => {
        const isRetired = status === "unknown" ? status : retired?.includes(sku) ? "yes" : "";
        const cells = [id, status, buyer, reference, sku, quantity, created_at, expires_at, payment, seatsCell(seats), from, to];
        return [...cells, local, isRetired, order.replaces, order.replaced_by];
      });
    });
    cursor = since && all.some(({ created_at }) => created_at < since) ? null : page.next;
  }
}

/** Items only, so that a sum of a column is right. @param {Filters} filters @returns {Pages} */
async function* stock({ sku }) {
  yield [["SKU", "Title", "Stock", "Sold", "Held", "Sale"]];
  const one = sku ? await readSku(sku) : undefined;
  const all = one && !one.kind ? [one] : await listSkus(sku);
  yield all
    .filter(({ kind }) => !kind)
    .map((item) => [item.sku, item.title, item.unlimited ? "" : item.stock, item.confirmed, item.held, item.sale]);
}

/** @param {Filters} filters @returns {Pages} */
async function* places({ sku }) {
  yield [["place", "status", "buyer", "sku", "units", "ticket", "rank", "fate", "by", "order", "choices", "goods", "final", "seats"]];
  for (let from = /** @type {number | null | undefined} */ (0); typeof from === "number"; ) {
    const path = withQuery(skuPath(sku, "/line/places"), { from, limit: LARGEST_PAGE });
    /** @type {{places: Place[], next?: number | null}} */
    const page = await insist(() => call(path));
    yield page.places.map((place) => {
      const { id, status, buyer, quantity, ticket, rank, fate, by, order_id, choices, goods } = place;
      return [
        id,
        status,
        buyer,
        place.sku,
        quantity,
        ticket,
        rank,
        fate,
        by,
        order_id,
        choices?.join(", "),
        goods,
        place.final ? "yes" : "",
        seatsCell(place.order?.lines[0]?.seats),
      ];
    });
    from = page.next;
  }
}

/** @returns {View} */
export function exportView() {
  const given = parameters();
  const kinds = [
    { value: "orders", label: "Orders", hint: "A row for each item of an order, newest first.", needs: "listOrders", pages: orders },
    { value: "stock", label: "Stock", hint: "A row for each item, with what is sold and held.", needs: "listSkus", pages: stock },
    {
      value: "places",
      label: "Buyers in a line",
      hint: "Who joined a line or draw, and what they got.",
      needs: "listPlaces",
      pages: places,
    },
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
      [",", "Commas"],
      [";", "Semicolons"],
    ],
    ",",
    { hint: "If Excel shows a single column, choose the other." },
  );
  const status = statusField(given.status);
  const [since, until] = [timeField("Placed from", null, { isOptional: true }), timeField("Placed before", null, { isOptional: true })];
  const ofOrders = h("div", "stack", pair(status, zoneField(since, until)), pair(since, until));
  const progress = h("p", { id: "exported", role: "status" });
  what.watch((value) => {
    ofOrders.hidden = value !== "orders";
    say(sku.note, value === "places" ? "The one that has the line." : "Empty: all of them.");
  });

  async function write() {
    const { value, pages } = chosen(what.value());
    const times = value === "orders" ? { since: since.read(), until: until.read() } : { since: null, until: null };
    if (times.since && times.until && times.until <= times.since) throw until.wrong("This must be later than “Placed from”.");
    if (value === "places" && !sku.text()) throw sku.wrong("Name the sale that has the line.");
    const [lines, sign] = [/** @type {string[]} */ ([]), separator.text()];
    const name = `${[value, slug(sku.text()), wallTime(now()).slice(0, 10)].filter(Boolean).join("-")}.csv`;
    let warning = "";
    const warn = (/** @type {string} */ text) => {
      warning = ` ${text}`;
    };
    for await (const rows of pages({ sku: sku.text(), status: status.text(), ...times, warn })) {
      if (!exporting.element.isConnected) return;
      for (const row of rows) lines.push(csvRow(row, sign));
      if (lines.length > MAX_EXPORT_ROWS + 1)
        throw new Wrong(`This is more than ${number(MAX_EXPORT_ROWS)} rows. Export a shorter time, or one sale.`);
      say(progress, `${counted(lines.length - 1, "row")} so far…`);
    }
    download(name, lines);
    say(progress, `${name} has ${counted(lines.length - 1, "row")}.${warning}`);
  }

  const exporting = form("Download the CSV file", [card("A file for your spreadsheet", what.element, pair(sku, separator), ofOrders)], () =>
    write().catch((error) => {
      say(progress, "");
      throw isFailure(error, "unknown-sku", "no-line") ? sku.wrong(error.message) : error;
    }),
  );
  const top = heading("Export", { back: given.sku ? [saleAddress(given.sku), given.sku] : undefined });
  return { title: "Export", element: h("div", "stack narrow", top, exporting.element, progress) };
}
