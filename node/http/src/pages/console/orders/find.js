// Finds orders by id, buyer, reference or seat, or lists the newest.

import { address, go, parameters, saleAddress } from "../address.js";
import { call, unless, withQuery } from "../api.js";
import { LARGEST_PAGE, PAGES_AT_ONCE, ROWS_ON_A_PAGE, SUGGESTIONS } from "../limits.js";
import { readTable } from "../sales/table.js";
import { seatSearch } from "../seats/holders.js";
import { announce } from "../ui/acts.js";
import { h, newId, patch } from "../ui/dom.js";
import { Wrong, explained, form, selectField, textField } from "../ui/forms.js";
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
export function skuField(value) {
  const suggestions = h("datalist", { id: newId() });
  const made = textField("SKU of a sale or item", { value, list: suggestions.id, maxlength: 200 });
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

/** Also those whose status is lost with a part of the history. @param {OrderList} page */
const ordersOf = (page) => [...page.orders, ...(page.unknown ?? [])].sort((a, b) => b.created_at.localeCompare(a.created_at));

/** @returns {Promise<View>} */
export async function ordersView() {
  const { q = "", sku, status, seat } = parameters();
  const text = textField("Order id, buyer or reference", { type: "search", value: q, maxlength: 255 });
  const [ofSku, ofSeat, ofStatus] = [skuField(sku), textField("Seat", { value: seat, maxlength: 200 }), statusField(status)];
  const search = () => go(address(["orders"], { q: text.text(), sku: ofSku.text(), seat: ofSeat.text(), status: ofStatus.text() }));
  const finding = form("Find", [text.element, ofSku.element, ofSeat.element, ofStatus.element], search);
  finding.element.className = "card finder";
  finding.element.role = "search";

  const searching = seat ? bySeat(seat, q, { sku, status }) : find(q, { sku, status });
  const results = await searching.catch((error) => [notice("bad", h("p", { tabindex: -1 }, explained(error)))]);
  for (const one of results) one.querySelector("h2")?.setAttribute("tabindex", "-1");
  if (q || seat || status) results[0].querySelector("h2, p")?.setAttribute("data-focus", "");
  const top = heading("Orders", {
    back: sku ? [saleAddress(sku), sku] : undefined,
    below: `Times are in ${zoneName()}.`,
    actions: button(address(["export"], { sku, status }), "Export"),
  });
  return { title: "Orders", element: h("div", "stack", top, finding.element, h("div", { id: "orders", class: "stack" }, results)) };
}

/** One text is tried as each thing that it can be. @param {string} q @param {{sku?: string, status?: string}} filters */
async function find(q, filters) {
  const found = await Promise.all([
    !q && list("Newest orders", filters),
    /^[0-9a-z]{26}$/i.test(q) && byId(q.toLowerCase()),
    /^[!-~]{1,255}$/.test(q) && list(`Orders of the buyer ${quoted(q)}`, { ...filters, buyer: q }),
    /^\P{Cc}{1,200}$/u.test(q) && list(`Orders with the reference ${quoted(q)}`, { ...filters, reference: q }),
  ]);
  const why = q
    ? `Nothing has the id, buyer or reference ${quoted(q)}. It must be whole, and capital letters count.`
    : "Orders appear here when buyers place them.";
  const filtered = filters.sku || filters.status ? " Only the chosen SKU and status were searched." : "";
  const cards = found.flatMap((one) => one || []);
  return cards.length > 0 ? cards : [card("No order is found", h("p", "soft", why + filtered))];
}

/** Without a status, its present holders. @param {string} seat @param {string} q @param {{sku?: string, status?: string}} filters */
async function bySeat(seat, q, { sku: name, status }) {
  if (q) throw new Wrong("Search by a seat, or by an id, buyer or reference. Leave the other field empty.");
  const { sku, has } = await seatSearch(name, seat);
  const isWanted = (/** @type {Order} */ order) => has(order) && (Boolean(status) || !ENDED.includes(order.status ?? ""));
  const found = await list(`Orders with the seat ${quoted(seat)}`, { sku, status }, isWanted);
  const none = `No ${status ? "order of this status" : "held or sold order"} has the seat ${quoted(seat)}.`;
  return [found ?? card("No order is found", h("p", "soft", none))];
}

/** @param {string} id */
async function byId(id) {
  const order = await readOrder(id).catch(unless("unknown-order", "malformed"));
  return order && card("The order with this id", orderTable([order]));
}

/**
 * A card, if anything is found.
 * @param {string} title @param {Record<string, string | undefined>} query @param {(order: Order) => boolean} [isWanted] a further filter
 */
async function list(title, query, isWanted) {
  const [body, orders] = [h("div", "stack"), /** @type {Order[]} */ ([])];
  let cursor = /** @type {string | null | undefined} */ ("");
  let hasGaps = false;
  let isReading = false;

  async function readMore() {
    const wanted = orders.length + ROWS_ON_A_PAGE;
    for (let pages = 0; pages < PAGES_AT_ONCE && typeof cursor === "string" && orders.length < wanted; pages++) {
      /** @type {OrderList} */
      const page = await call(withQuery("/v1/orders", { ...query, cursor, limit: isWanted ? LARGEST_PAGE : wanted - orders.length }));
      orders.push(...ordersOf(page).filter(isWanted ?? Boolean));
      hasGaps ||= Boolean(page.gaps?.length);
      cursor = page.next;
    }
    patch(
      body,
      hasGaps && notice("warn", h("p", {}, "This node lacks a part of the history, so orders may be missing.")),
      orderTable(orders),
      h(
        "div",
        "top",
        h("p", { class: "soft", role: "status" }, `${counted(orders.length, "order")}${cursor ? " so far" : ""}`),
        cursor && h("button", { type: "button", onclick }, "Show more"),
      ),
    );
  }
  async function onclick() {
    if (isReading) return;
    isReading = true;
    await readMore().catch((error) => announce(explained(error)));
    isReading = false;
  }

  await readMore();
  return orders.length > 0 || cursor || hasGaps ? card(title, body) : undefined;
}

/** @param {Order[]} orders */
function orderTable(orders) {
  const rows = orders.map((order) => {
    const name = h(
      "th",
      { scope: "row" },
      orderLink(order.id),
      h("p", "soft", h("bdi", {}, order.reference)),
      linkLines(order),
    );
    const cells = [statusChip(order), buyerText(order), linesText(order.lines, order.retired), moment(order.created_at, true)];
    return h(
      "tr",
      { "data-key": order.id },
      name,
      cells.map((cell) => h("td", "wide", cell)),
    );
  });
  return table("Orders", ["Order and reference", "Status", "Buyer", "Units", "Placed"], rows);
}
