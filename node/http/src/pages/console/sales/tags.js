// The largest groups of places that share a tag. A node counts them by reading the whole line, so they are read only on request.

import { call, insist } from "../api.js";
import { LARGEST_PAGE } from "../limits.js";
import { h, patch } from "../ui/dom.js";
import { explained } from "../ui/forms.js";
import { amount, card, table, unseenHeading } from "../ui/parts.js";
import { counted } from "../ui/words.js";
import { linePath } from "./board.js";

/** @import { LineName } from "../types.js" */
/** @typedef {{groups: {tag: string, places: number, waiting: number, served: number}[], tagged: number}} Groups */

/** @param {Groups} found */
function explanation({ tagged }) {
  if (tagged === 0) return "No place has a tag, apart from removed buyers. Your shop can tag each join with 1 to 64 visible ASCII characters.";
  return `Your shop has tagged ${counted(tagged, "place")}, not counting removed buyers. A large group may also be an office or a mobile network.`;
}

/** @param {LineName} line @param {(tag: string) => unknown} choose */
export function groupsCard(line, choose) {
  const shown = h("div", { id: "groups", class: "stack" }, h("p", "soft", "Counting…"));
  async function refresh() {
    try {
      /** @type {Groups} */
      const found = await insist(() => call(linePath(line, "/tags")));
      const rows = found.groups.map(({ tag, places, waiting, served }) => {
        const preview = h("button", { type: "button", "aria-label": `Preview removal: ${tag}`, onclick: () => choose(tag) }, "Preview removal");
        const numbers = [amount("places", places), amount("waiting", waiting), amount("got an offer", served)];
        return h("tr", { "data-key": tag }, h("th", { scope: "row" }, tag), numbers, h("td", {}, preview));
      });
      const headings = ["Tag", "Places#", "Waiting#", "Got an offer#", unseenHeading("Removal")];
      patch(shown, h("p", "soft", explanation(found)), table("Largest groups", headings, rows));
    } catch (error) {
      patch(shown, h("p", "error", explained(error)));
    }
  }
  refresh();
  const again = h("div", "buttons start", h("button", { type: "button", onclick: refresh }, "Count again"));
  return { element: card("The largest groups", shown, again), refresh };
}

/** Each buyer who has a place with this tag. @param {LineName} line @param {string} tag */
export async function buyersWith(line, tag) {
  const buyers = /** @type {Set<string>} */ (new Set());
  for (let from = /** @type {number | undefined} */ (0); from !== undefined; ) {
    /** @type {{places: {buyer: string}[], next?: number}} */
    const page = await insist(() => call(linePath(line, "/places", { tag, from, limit: LARGEST_PAGE })));
    for (const { buyer } of page.places) buyers.add(buyer);
    from = page.next;
  }
  return [...buyers];
}
