// Shows the view that the address names, and asks for an overview once a second while the page is visible.

import { address, parts } from "./address.js";
import { call, caller, forgetKey, hasKey, isAtDoor, isFailure, may } from "./api.js";
import { auditView } from "./audit-log.js";
import { clusterView } from "./cluster/page.js";
import { drawLost, drawState, drawTitle } from "./cluster/summary.js";
import { live, record } from "./cluster/watch.js";
import { CALLER_EVERY_MS, OVERVIEW_WITHIN_MS, POLL_MS } from "./limits.js";
import { changeView, doorView } from "./office/views.js";
import { exportView } from "./orders/export.js";
import { ordersView } from "./orders/find.js";
import { orderView } from "./orders/order.js";
import { refundsView } from "./orders/refunds.js";
import { createView } from "./sales/create.js";
import { listView } from "./sales/list.js";
import { progressView } from "./sales/progress.js";
import { saleView } from "./sales/sale.js";
import { signInView } from "./sign-in.js";
import { closeDialog } from "./ui/acts.js";
import { fill, find, h, patch, say } from "./ui/dom.js";
import { holdsBack } from "./ui/leaving.js";
import { messageView } from "./ui/parts.js";

/** @import { Caller, View } from "./types.js" */

/**
 * `part` begins the address, `menu` is the entry that it belongs to, and `needs` the operation that the key must allow.
 * @type {{part: string, menu: string, needs: string, open: (...rest: string[]) => View | Promise<View>}[]}
 */
const ROUTES = [
  { part: "sales", menu: "Sales", needs: "readSkuTable", open: (sku, tab) => (sku ? saleView(sku, tab) : listView()) },
  { part: "new", menu: "Sales", needs: "createSku", open: (job) => (job ? progressView(job) : createView()) },
  { part: "orders", menu: "Orders", needs: "listOrders", open: (id, to) => (!id ? ordersView() : to ? changeView(id) : orderView(id)) },
  { part: "refunds", menu: "Orders", needs: "listRefundRecords", open: refundsView },
  { part: "export", menu: "Export", needs: "exportOrders", open: exportView },
  { part: "log", menu: "Log", needs: "readActs", open: auditView },
  { part: "cluster", menu: "Cluster", needs: "readOverview", open: clusterView },
];

/** @type {typeof ROUTES} */
const DOOR_ROUTES = [
  { part: "sales", menu: "Box office", needs: "createOrder", open: doorView },
  { part: "orders", menu: "Orders", needs: "listOrders", open: (id) => (id ? orderView(id) : ordersView()) },
];

const routes = () => (isAtDoor() ? DOOR_ROUTES : ROUTES);
const presentRoute = () => routes().find(({ part }) => part === (parts()[0] ?? "sales"));

/** @type {View | undefined} */
let view;
/** Of the view that is on the page, even if `view` is to be made anew. @type {View["end"]} */
let endShown;
/** The parts of the address of `view`. */
let shownAt = "";
/** Counts the views that were asked for, so that a slow one does not replace a later one. */
let opened = 0;
let callerReadAt = -Infinity;
let isAsking = false;
let isLocked = false;
let isRefreshing = false;
let refreshesAgain = false;

/** @returns {Promise<View>} */
async function make() {
  const route = presentRoute();
  if (!route) return messageView("No such page", "The console has no page at this address, or your key does not allow it.");
  if (!may(route.needs)) return messageView("Not with this key", "Your key does not allow what this page does.");
  try {
    const made = await route.open(...parts().slice(1));
    await made.refresh?.();
    return made;
  } catch (error) {
    if (!isFailure(error)) throw error;
    if (error.type === "order-dropped") return messageView("This order is no longer kept", error.message);
    return messageView([400, 404].includes(error.status) ? "Not found" : "This page cannot be shown now", error.message, true);
  }
}

async function open() {
  if (isLocked || !live.overview) return;
  const [turn, at] = [++opened, JSON.stringify(parts())];
  const made = await make();
  if (turn !== opened) return made.end?.();
  const isFirst = !view;
  show(made);
  if (at !== shownAt) scrollTo(0, 0);
  shownAt = at;
  if (!isFirst) focusContent();
}

/** @param {View} shown */
function show(shown) {
  endShown?.();
  [view, endShown] = [shown, shown.end];
  closeDialog();
  fill(find("#view"), shown.element);
  drawTitle(shown.title);
  const current = presentRoute()?.menu;
  const entries = routes().filter(({ menu, needs }, at, all) => !isLocked && menu !== all[at - 1]?.menu && may(needs));
  patch(
    find("#menu"),
    entries.map(({ part, menu }) => h("a", { href: address([part]), "aria-current": menu === current && "true" }, menu)),
  );
  find("#account").hidden = isLocked || !hasKey();
  say(find("#who"), caller.key ? `${caller.key.replace(/\.\d+$/, "")}, ${caller.role}` : "");
}

const focusContent = () => (find("#view [data-focus]") ?? find("#view h1"))?.focus({ preventScroll: true });

/** One at a time, so that an older answer never replaces a newer one. */
async function refresh() {
  refreshesAgain = true;
  if (isRefreshing) return;
  isRefreshing = true;
  try {
    while (refreshesAgain) {
      refreshesAgain = false;
      // Not one that is being replaced: it would read the parameters of the next.
      if (shownAt === JSON.stringify(parts())) await view?.refresh?.();
    }
    document.body.classList.remove("behind");
  } catch (error) {
    if (!isFailure(error)) throw error;
    // What the view shows was removed. After any other failure its numbers stay, in grey.
    if (error.type === "unknown-sku" || error.type === "order-dropped") open();
    else document.body.classList.add("behind");
  } finally {
    isRefreshing = false;
  }
}

/** Whether the caller may now do other things than before. */
async function readCaller() {
  const before = caller.operations.join();
  /** @type {Caller} */
  const read = await call("/v1/me", { within: OVERVIEW_WITHIN_MS });
  Object.assign(caller, { role: undefined, key: undefined }, read);
  callerReadAt = performance.now();
  return before !== caller.operations.join();
}

async function poll() {
  if (isAsking || isLocked || document.hidden) return;
  isAsking = true;
  try {
    if (performance.now() - callerReadAt > CALLER_EVERY_MS && (await readCaller())) view = undefined;
    if (!may("readOverview")) return lock(`The key of a ${caller.role ?? "buyer"} does not open the console.`);
    record(await call("/v1/overview?limit=1", { within: OVERVIEW_WITHIN_MS }));
    drawState();
    if (view) refresh();
    else await open();
  } catch (error) {
    if (!isFailure(error)) throw error;
    if (["unauthorized", "forbidden"].includes(error.type)) lock(error.message);
    else drawLost(error.problem.detail);
  } finally {
    isAsking = false;
  }
}

/** @param {string} refusal of the key, if there was one */
function lock(refusal) {
  const signIn = signInView(hasKey() ? refusal : "", () => {
    [isLocked, view, callerReadAt] = [false, undefined, -Infinity];
    return poll().then(() => void focusContent());
  });
  forgetKey();
  isLocked = true;
  opened++;
  drawState("Locked");
  show(signIn);
  focusContent();
}

find("#skip").onclick = focusContent;
find("#sign-out").onclick = () => {
  forgetKey();
  location.reload();
};
addEventListener("hashchange", (change) => {
  if (holdsBack(change)) return;
  opened++;
  if (view?.followsParameters && shownAt === JSON.stringify(parts())) refresh();
  else open();
});
addEventListener("refresh", refresh);
addEventListener("reopen", open);
document.onvisibilitychange = poll;
setInterval(poll, POLL_MS);
poll();
