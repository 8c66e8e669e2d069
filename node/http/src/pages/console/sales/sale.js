// The page of one sale or item: its heading, its tabs, and the overview.

import { address, saleAddress } from "../address.js";
import { caller, may, unless } from "../api.js";
import { callOffTab } from "../office/call-off.js";
import { boxOfficeTab } from "../office/views.js";
import { reportTab, retiredView } from "../report/tab.js";
import { hazardsOf } from "../seats/hazards.js";
import { seatsTab } from "../seats/tab.js";
import { h, patch } from "../ui/dom.js";
import { button, card, facts, figures, heading, messageView, notice } from "../ui/parts.js";
import { counted, duration, number } from "../ui/words.js";
import { fullMoment, zoneName } from "../ui/zones.js";
import { readSku, stockButton } from "./changes.js";
import { withClosedItems } from "./closed.js";
import { copyTab } from "./copy.js";
import { addTab } from "./create.js";
import { jobAddress } from "./handover.js";
import { unfinishedJobs } from "./job.js";
import { lineTab } from "./line.js";
import { haltNotice } from "./pause.js";
import { phasesTab } from "./phases.js";
import { removalTab } from "./removal.js";
import { settingsTab } from "./settings.js";
import { bar, isDraft, isIncomplete, leftText, nameOf, stateChip, stoppedItems } from "./state.js";
import { mayCallOff, stopButtons } from "./stop.js";
import { readTable, skuTable } from "./table.js";

/** @import { Row, Sku, Tab, View } from "../types.js" */

/** @param {Row} row */
const canAddItems = (row) => row.is_sale && may("createSku");

/** @param {Row} row */
const canRemoveBuyers = (row) => !row.sale && may("removeBuyers");

/**
 * The pages of a sale, by importance. `part` ends the address, and never changes because people keep links. A tab opens its first page,
 * and lists the others below it. A page that `isUnlisted` is reached by a button instead.
 * @typedef {{part: string, tab: string, name?: string, isUnlisted?: boolean, has: (row: Row, sku: Sku) => boolean,
 *   open: (row: Row, sku: Sku) => Tab | Promise<Tab>}} Page
 * @type {Page[]}
 */
const PAGES = [
  { part: "", tab: "Overview", has: () => true, open: overviewTab },
  { part: "add", tab: "Overview", name: "Add items", isUnlisted: true, has: canAddItems, open: addTab },
  { part: "call-off", tab: "Overview", name: "Call off", isUnlisted: true, has: mayCallOff, open: callOffTab },
  { part: "sell", tab: "Box office", has: (row) => !isDraft(row) && may("createOrder"), open: boxOfficeTab },
  { part: "seats", tab: "Seats", has: (row, sku) => Boolean(row.seating ?? sku.picture) && may("readMap", "readPlan"), open: seatsTab },
  { part: "line", tab: "Queue", has: (row) => !row.sale, open: lineTab },
  { part: "remove", tab: "Queue", name: "Remove buyers", isUnlisted: true, has: canRemoveBuyers, open: removalTab },
  { part: "report", tab: "Report", has: () => may("readReport"), open: reportTab },
  { part: "settings", tab: "Settings", name: "General", has: () => may("patchSku"), open: settingsTab },
  { part: "presales", tab: "Settings", name: "Phases", has: (row) => !row.sale, open: phasesTab },
  { part: "copy", tab: "Settings", name: "Copy", has: (row) => canAddItems(row) && !row.sale && !isIncomplete(row), open: copyTab },
];

/** @param {Row} row @param {Page[]} pages those that it has @param {Page} chosen */
function navigation(row, pages, chosen) {
  /** @param {Page} page @param {string | undefined} text @param {boolean} hasChosen whether it is the tab of the chosen page */
  function entry({ part }, text, hasChosen) {
    const href = saleAddress(row.sku, ...(part ? [part] : []));
    return h("a", { href, "aria-current": part === chosen.part ? "page" : hasChosen && "true" }, text);
  }
  const tabs = pages
    .filter(({ tab }, at) => tab !== pages[at - 1]?.tab)
    .map((page) => entry(page, page.part === "line" && row.line === "draw" ? "Raffle" : page.tab, page.tab === chosen.tab));
  const below = pages.filter(({ tab, isUnlisted }) => tab === chosen.tab && !isUnlisted).map((page) => entry(page, page.name, false));
  return [
    h("nav", { class: "tabs", "aria-label": "This sale" }, tabs),
    below.length > 1 && h("nav", { class: "subtabs", "aria-label": chosen.tab }, below),
  ];
}

/** @param {Row} row */
const shopPath = ({ sku }) => `/shop/${encodeURIComponent(sku)}`;

/** Only the shop's own host has its sign-in, so the page that this node serves takes no orders. */
const needsSignIn = () => caller.mode === "keys";

/** @param {string} name @param {string} part of the address that names the tab @returns {Promise<View>} */
export async function saleView(name, part = "") {
  const readRow = async () => withClosedItems((await readTable({ sku: name })).skus[0]);
  const reading = Promise.all([readRow(), readSku(name)]);
  if (may("readReport") && !(await reading.catch(unless("unknown-sku")))) return retiredView(name);
  const [first, sku] = await reading;
  const pages = PAGES.filter(({ has }) => has(first, sku));
  const chosen = pages.find((page) => page.part === part);
  if (!chosen) return messageView("No such page", "This sale has no such page, or your key does not allow it.");
  const tab = await chosen.open(first, sku);
  const job = unfinishedJobs().find(({ plan }) => plan.sale === first.sku);
  const top = h("div", "stack live");
  const warnings = h("div", { id: "hazards", class: "stack", hidden: true });

  async function refresh() {
    const row = await readRow();
    const below = [row.sku, row.is_sale && counted(row.goods, "item")].filter(Boolean).join(" · ");
    /** @type {[string, string]} */
    const back = row.sale ? [saleAddress(row.sale), row.sale] : [address(["sales"]), "Sales"];
    patch(
      top,
      heading(nameOf(row), { back, beside: stateChip(row), below, actions: stopButtons(row) }),
      haltNotice(row, part),
      part === "" && nextStep(row, sku, job && jobAddress(job.id, job.plan)),
    );
    await tab.refresh?.(row);
    const hazards = part === "" ? await hazardsOf(first.sku) : [];
    patch(warnings, ...hazards.map((text) => notice("warn", h("p", {}, text))));
    warnings.hidden = hazards.length === 0;
  }

  const element = h("div", "stack sale", top, warnings, navigation(first, pages, chosen), tab.element);
  const title = part ? `${nameOf(first)}: ${part === "settings" ? chosen.tab : (chosen.name ?? chosen.tab)}` : nameOf(first);
  return { title, element, refresh, end: tab.end, followsParameters: part === "" };
}

/**
 * What the sale waits for.
 * @param {Row} row @param {Sku} sku @param {string} [job] the address of the job that creates it, if this browser has one
 */
function nextStep(row, sku, job) {
  /** @type {(tone: string, text: string, needs: string, href: string, action: string) => HTMLElement} */
  const step = (tone, text, needs, href, action) => notice(tone, h("p", {}, text), may(needs) && button(href, action, true));
  if (row.closedItems === "stopped" && row.state !== "closed" && !isDraft(row)) {
    const way = { closed: " Reopen them", paused: " Resume them", stopped: " See why", "called off": "" }[row.closedAs ?? "closed"];
    return notice("warn", h("p", {}, `Nobody can order: all items with units left are ${row.closedAs}.${way && `${way} under “Items”.`}`));
  }
  if (row.sale) return undefined;
  if (isIncomplete(row)) {
    const text = "Creating this sale is not finished, so nobody can order.";
    if (job) return step("warn", text, "createSku", job, "Finish it");
    return step(
      "warn",
      `${text} Give its whole list or file again: nothing is created twice.`,
      "createSku",
      saleAddress(row.sku, "add"),
      "Finish it",
    );
  }
  if (isDraft(row))
    return step(
      "info",
      "This is a draft. Nobody can order until you schedule it.",
      "patchSku",
      saleAddress(row.sku, "settings"),
      "Schedule it",
    );
  const text = "The raffle waits for its public number.";
  const href = saleAddress(row.sku, sku.presales?.length ? "presales" : "line");
  return row.awaits_number && row.halt?.kind !== "called_off" && step("warn", text, "drawLine", href, "Enter the number");
}

/** @param {Row} first @returns {Tab} */
function overviewTab(first) {
  const [top, terms] = [h("div", "stack live"), h("div", "live")];
  const items = first.is_sale ? skuTable("Items", first.sku, () => h("p", "soft", "This sale has no items yet.")) : undefined;

  /** @param {Row} row */
  async function refresh(row) {
    const [sku] = await Promise.all([readSku(row.sku), items?.refresh()]);
    const share = row.total ? `${Math.floor((100 * row.confirmed) / row.total)} %` : "–";
    /** @type {[string, string]} */
    const last =
      row.waiting === undefined ? [share, row.total ? `of ${number(row.total)} sold` : "sold"] : [number(row.waiting), "in the queue"];
    patch(
      top,
      figures(
        [number(row.confirmed), "units sold", "sold"],
        [number(row.held), "held, not yet paid", "held"],
        [leftText(row), row.closedUnits ? `left, and ${number(row.closedUnits)} in ${stoppedItems(row.closedAs)}` : "left", "left"],
        last,
      ),
      bar(row, "bar tall"),
      shortcuts(row),
    );
    patch(terms, card("Terms", termsOf(row, sku)));
  }

  return { element: h("div", "stack", top, items ? h("div", "columns with-side", items.element, terms) : terms), refresh };
}

/** @param {Row} row */
function shortcuts(row) {
  const orders = ["Orders", "Export"].map((text) => may("listOrders") && button(address([text.toLowerCase()], { sku: row.sku }), text));
  const shop = h("a", { class: "button", href: shopPath(row), target: "_blank" }, needsSignIn() ? "Shop preview" : "Shop page");
  const add = canAddItems(row) && button(saleAddress(row.sku, "add"), "Add items");
  return h("div", "top", h("div", "buttons start", orders, shop), h("div", "buttons start", stockButton(row), add));
}

/** @param {Row} row @param {Sku} sku */
function termsOf(row, sku) {
  const opens = isDraft(row) ? "not scheduled" : row.opens_at ? fullMoment(row.opens_at) : "at once";
  const way = row.line === "draw" ? "by a raffle" : row.line ? "in a queue" : "to the first who order";
  const stock = sku.unlimited ? (row.is_sale ? "what its items have" : "that of its sale") : counted(sku.stock, "unit");
  const { seating } = sku;
  return facts(
    ["Opens", opens],
    ["Closes", row.closes_at ? fullMoment(row.closes_at) : "never"],
    ["Time zone", zoneName()],
    [row.is_sale ? "Capacity" : "Stock", !seating && stock],
    ["Seats", seating && `${number(seating.seats)}, with ${number(seating.blocked)} blocked`],
    ["Stops", seating?.stops?.join(" – ")],
    ["Plan", seating && h("code", {}, seating.plan)],
    ["Per buyer", sku.per_buyer_limit ? `at most ${counted(sku.per_buyer_limit, "unit")}` : row.sale ? "as in its sale" : "no limit"],
    ["Time to pay", !row.is_sale && (sku.hold_ttl_ms ? duration(sku.hold_ttl_ms) : "none: orders are sold at once")],
    ["Presales", sku.presales?.map(({ name }) => name).join(", ")],
    ["Sold", !row.sale && way],
    ["Shop page", needsSignIn() && [h("code", {}, shopPath(row)), " on your shop’s host, where buyers sign in. The preview cannot order."]],
  );
}
