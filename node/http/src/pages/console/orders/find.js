// Finds orders by id or seat, or by a part of the buyer, reference or payment, or lists the newest.

import { address, go, parameters, saleAddress } from "../address.js";
import { call, isAtDoor, may, unless, withQuery } from "../api.js";
import { LARGEST_PAGE, PAGES_AT_ONCE, ROWS_ON_A_PAGE, SUGGESTIONS } from "../limits.js";
import { catalog } from "../sales/catalog.js";
import { readTable } from "../sales/table.js";
import { announce } from "../ui/acts.js";
import { h, newId, patch } from "../ui/dom.js";
import { explained, form, selectField, textField } from "../ui/forms.js";
import { button, card, heading, notice, table } from "../ui/parts.js";
import { counted, quoted } from "../ui/words.js";
import { moment, zoneName } from "../ui/zones.js";
import { linkLines, orderLink } from "./links.js";
import { STATUSES, buyerText, linesText, readOrder, statusChip } from "./order.js";

/** @import { Order, OrderList, View } from "../types.js" */

const ENDED = ["released", "expired", "cancelled"];

/** @param {string | undefined} chosen */
export const statusField = (chosen) =>
  selectField("Status", [["", "Any"], ...[...STATUSES].map(([value, [text]]) => /** @type {[string, string]} */ ([value, text]))], chosen);

/** It suggests sales by their titles too. @param {string | undefined} value */
export function skuField(value, label = "SKU of a sale or item", hint = "") {
  const suggestions = h("datalist", { id: newId() });
  const made = textField(label, { value, hint, list: suggestions.id, maxlength: 200 });
  async function suggest() {
    const q = made.text();
    const found = await readTable({ q, limit: SUGGESTIONS }).catch(unless());
    if (found && q === made.text())
      patch(
        suggestions,
        found.skus.map(({ sku, title }) => h("option", { value: sku }, title)),
      );
  }
  for (const event of ["focus", "input"]) made.control.addEventListener(event, suggest);
  made.element.append(suggestions);
  return made;
}

/** @param {Record<string, string | undefined>} query @param {number} limit @returns {Promise<OrderList>} */
const readPage = (query, limit) => call(withQuery("/v1/orders", { ...query, limit: isAtDoor() ? undefined : limit }));

/** Also those whose status is lost with a part of the history. @param {OrderList} page */
const ordersOf = (page) => [...page.orders, ...(page.unknown ?? [])].sort((a, b) => b.created_at.localeCompare(a.created_at));

/** @returns {Promise<View>} */
export async function ordersView() {
  const { q = "", sku, status, seat } = parameters();
  const text = textField("Buyer, reference, payment, seat or id", { type: "search", value: q || seat, maxlength: 255 });
  const [ofSku, ofStatus] = [skuField(sku), statusField(status)];
  const search = () => go(address(["orders"], { q: text.text(), sku: ofSku.text(), status: ofStatus.text() }));
  const finding = form("Find", [text.element, ofSku.element, ofStatus.element], search);
  finding.element.className = "card finder";
  finding.element.role = "search";

  const searching = seat && !q ? bySeat(seat, { sku, status }) : find(q, { sku, status });
  const result = await searching.catch((error) => notice("bad", h("p", { tabindex: -1 }, explained(error))));
  result.querySelector("h2")?.setAttribute("tabindex", "-1");
  if (q || seat || status) result.querySelector("h2, p")?.setAttribute("data-focus", "");
  const top = heading("Orders", {
    back: sku ? [saleAddress(sku), sku] : undefined,
    below: `Times are in ${zoneName()}.`,
    actions: [
      may("listRefundRecords") && button(address(["refunds"], { sku }), "Refunds"),
      !isAtDoor() && button(address(["export"], { sku, status }), "Export"),
    ],
  });
  return { title: "Orders", element: h("div", "stack", top, finding.element, h("div", { id: "orders", class: "stack" }, result)) };
}

/** @param {string} q @param {{sku?: string, status?: string}} filters */
async function find(q, filters) {
  if (!q && isAtDoor()) return h("p", "soft", "Enter a part of the buyer or the reference, a seat, or the end of the order’s id.");
  if (!q) return list("Newest orders", "Orders appear here when buyers place them.", filters);
  const order = /^[0-9a-z]{26}$/i.test(q) && (await readOrder(q.toLowerCase()).catch(unless("unknown-order", "malformed")));
  if (!order) return list(`Orders with ${quoted(q)}`, `No buyer, reference, payment, seat or id has ${quoted(q)}.`, { ...filters, q });
  const items = catalog();
  await items.learn(order.lines);
  return card("The order with this id", orderTable([order], items));
}

/** The holders of exactly this seat, or those of a status. @param {string} seat @param {{sku?: string, status?: string}} filters */
function bySeat(seat, { sku, status }) {
  /** @param {Order} order */
  const isWanted = ({ lines, retired, status: present }) =>
    lines.some((line) => line.seats?.includes(seat) && !retired?.includes(line.sku)) && (Boolean(status) || !ENDED.includes(present ?? ""));
  const none = `No ${status ? "order of this status" : "held or sold order"} has the seat ${quoted(seat)}.`;
  return list(`Orders with the seat ${quoted(seat)}`, none, { sku, status, q: seat }, isWanted);
}

/** A whole buyer or reference is found further back than a search reads. @param {Record<string, string | undefined>} query */
async function exactly({ q, ...filters }) {
  const read = (/** @type {string} */ name) => readPage({ ...filters, [name]: q }, ROWS_ON_A_PAGE).catch(unless());
  const pages = await Promise.all(q ? ["buyer", "reference"].map(read) : []);
  const orders = pages.flatMap((page) => (page ? ordersOf(page) : []));
  return [...new Map(orders.map((order) => [order.id, order])).values()];
}

/**
 * @param {string} title @param {string} none is said without a result
 * @param {Record<string, string | undefined>} query @param {(order: Order) => boolean} [isWanted] a further filter
 */
async function list(title, none, query, isWanted) {
  const [element, orders, items] = [h("section", "card stack"), /** @type {Order[]} */ ([]), catalog()];
  let cursor = /** @type {string | null | undefined} */ ("");
  let [searched, backTo, keptFrom, hasGaps, isReading] = [0, "", "", false, false];

  const add = (/** @type {Order[]} */ found) => orders.push(...found.filter(({ id }) => !orders.some((order) => order.id === id)));

  function extent() {
    const filtered = query.sku || query.status ? " Only the chosen SKU and status were searched." : "";
    const found = `${counted(orders.length, "order")}${cursor ? " so far" : ""}.`;
    const back = backTo && `, back to ${moment(backTo)}`;
    const part = ` Looked at the newest ${counted(searched, "order")}${back}. Older ones are not searched yet.`;
    const scope = cursor ? part : ` All ${keptFrom && "kept "}orders were searched.`;
    const older = keptFrom && ` Orders from before ${moment(keptFrom)} are no longer kept: look for them in your shop.`;
    return `${orders.length > 0 || cursor ? found : none}${query.q && (cursor || !filtered) ? scope : ""}${filtered}${older}`;
  }

  async function readMore() {
    const [wanted, isFirst] = [orders.length + ROWS_ON_A_PAGE, cursor === ""];
    for (let pages = 0; pages < PAGES_AT_ONCE && typeof cursor === "string" && orders.length < wanted; pages++) {
      /** @type {OrderList} */
      const page = await readPage({ ...query, cursor }, isWanted ? LARGEST_PAGE : wanted - orders.length);
      add(ordersOf(page).filter(isWanted ?? Boolean));
      hasGaps ||= Boolean(page.gaps?.length);
      keptFrom = page.history_begin?.at ?? "";
      [cursor, searched, backTo] = [page.next, searched + (page.searched ?? 0), page.searched_back_to ?? backTo];
    }
    if (isFirst && cursor && !isWanted) add(await exactly(query));
    await items.learn(orders.flatMap(({ lines }) => lines));
    const more = cursor && h("button", { type: "button", onclick }, query.q ? "Search older orders" : "Show more");
    patch(
      element,
      h("h2", { tabindex: -1 }, orders.length > 0 || cursor ? title : "No order is found"),
      hasGaps && notice("warn", h("p", {}, "This node lacks a part of the history, so orders may be missing.")),
      orderTable(orders, items),
      h("div", { class: "top", "data-key": "extent" }, h("p", { class: "soft", role: "status" }, extent()), more),
    );
  }
  async function onclick() {
    if (isReading) return;
    isReading = true;
    await readMore().catch((error) => announce(explained(error)));
    isReading = false;
  }

  await readMore();
  return element;
}

/** @param {Order[]} orders @param {import("../sales/catalog.js").Catalog} items */
function orderTable(orders, items) {
  const rows = orders.map((order) => {
    const name = h(
      "th",
      { scope: "row" },
      orderLink(order.id),
      h("p", "soft", h("bdi", {}, order.reference)),
      order.payment && h("p", "soft", "Payment ", h("bdi", {}, order.payment)),
      linkLines(order),
    );
    const cells = [statusChip(order), buyerText(order), linesText(order.lines, order.retired, items), moment(order.created_at, true)];
    return h(
      "tr",
      { "data-key": order.id },
      name,
      cells.map((cell) => h("td", "wide", cell)),
    );
  });
  return table("Orders", ["Order and reference", "Status", "Buyer", "Units", "Placed"], rows);
}
