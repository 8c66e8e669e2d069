// The page of the audit log. The node chooses the entries that the key may see, and the page searches those that it has read.

import { go, parameters } from "./address.js";
import { call, caller, withQuery } from "./api.js";
import { now } from "./cluster/watch.js";
import { LARGEST_PAGE, ROWS_ON_A_PAGE } from "./limits.js";
import { orderLink } from "./orders/links.js";
import { searchBox } from "./sales/table.js";
import { h, patch } from "./ui/dom.js";
import { form } from "./ui/forms.js";
import { heading, notice, table } from "./ui/parts.js";
import { moment, zoneName } from "./ui/zones.js";

/** @typedef {{at: string, who: string, act: string, refused?: string}} Entry */

/** @param {Entry} entry */
function entryRow({ at, who, act, refused }) {
  const [, before, id, after] = /^(order [a-z -]+ )([0-9a-z]{26})(:.*)$/.exec(act) ?? [];
  const what = h("th", { scope: "row" }, id ? [before, orderLink(id), after] : act, refused && h("p", "bad", `Refused: ${refused}`));
  return h("tr", {}, what, h("td", "wide", who.replace(/\.\d+$/, "")), h("td", "wide", moment(at, true)));
}

/** @returns {Promise<import("./types.js").View>} */
export async function auditView() {
  const [entries, search, body] = [/** @type {Entry[]} */ ([]), searchBox("Find an entry"), h("div", { id: "log", class: "stack" })];
  let [next, shown, hasGaps] = [/** @type {number | undefined} */ (undefined), ROWS_ON_A_PAGE, false];

  async function read() {
    /** @type {{acts: Entry[], next?: number, gaps?: unknown[]}} */
    const page = await call(withQuery("/v1/access/log", { before: next, limit: LARGEST_PAGE }));
    entries.push(...page.acts);
    [next, hasGaps] = [page.next, hasGaps || Boolean(page.gaps)];
  }

  function matching() {
    const words = (parameters().q ?? "").toLowerCase().split(/\s+/);
    return entries.filter(({ who, act }) => words.every((word) => `${who} ${act}`.toLowerCase().includes(word)));
  }

  const more = form("Show older entries", [], async () => {
    shown += ROWS_ON_A_PAGE;
    if (next && matching().length < shown) await read();
    await refresh();
  });

  async function refresh() {
    search.follow();
    const [found, oldest] = [matching(), entries.at(-1)];
    const extent = next ? `${oldest ? `Entries before ${moment(oldest.at, true)}` : "Older entries"} are not read yet.` : "";
    patch(
      body,
      caller.mode === "open" && notice("info", h("p", {}, "The cluster asks for no keys, so it records few changes.")),
      hasGaps && notice("warn", h("p", {}, "A part of the history is lost, so entries may be missing.")),
      table("Entries", ["What", "Who", "When"], found.slice(0, shown).map(entryRow)),
      h("p", { class: "soft", role: "status" }, found.length === 0 && "No entry is found. ", extent),
    );
    more.element.hidden = !next && found.length <= shown;
  }

  await read();
  // Only a further page tells that a short log has ended.
  if (next && entries.length < LARGEST_PAGE) await read();
  const list = h("section", "card stack", h("div", "top", h("h2", {}, "Newest first"), search.element), body, more.element);
  const actions = h("button", { type: "button", onclick: () => go() }, "Update");
  const below = `As of ${moment(now(), true)}. Times are in ${zoneName()}.`;
  const element = h("div", "stack", heading("Audit log", { below, actions }), list);
  return { title: "Audit log", element, refresh, followsParameters: true };
}
