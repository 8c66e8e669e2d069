// Takes a list of items, typed, pasted or from a file. The node reads it, and the form asks for what the node cannot know.

import { h } from "../ui/dom.js";
import { Wrong, field, option } from "../ui/forms.js";
import { counted } from "../ui/words.js";
import { OF_FILE, choicesOf, columnName, columnsOf, lacksHeadings } from "./options.js";
import { preview } from "./preview.js";
import { CHANGED, NOT_READY, upload } from "./upload.js";

/** @import { Entry, ItemsPreview } from "../types.js" */
/** @import { Choice, Option } from "./options.js" */

const HINT = "One on each line: its name, a comma and its units. Or paste cells of a spreadsheet, with their headings.";
/** @type {Choice[]} */
const SOURCES = [
  ["", "Automatic"],
  ["=shopify-products", "Shopify, products"],
  ["=shopify-inventory", "Shopify, inventory"],
  ["=woocommerce", "WooCommerce"],
  ["=magento-products", "Magento, products"],
  ["=magento-sources", "Magento, stock sources"],
  ["=square", "Square"],
  ["=pretix", "pretix"],
  ["=own", "No shop"],
];

/**
 * @param {string} label @param {"sku_column" | "title_column" | "stock_column"} part @param {Choice[]} none
 * @returns {Option<ItemsPreview>}
 */
const column = (label, part, ...none) => ({
  label,
  choices: (read) => {
    const unchosen = read.stock_column ? (none[0]?.[1] ?? "") : none.length > 0 ? "Automatic" : "Choose one";
    return [["", read[part] ? `Automatic: ${columnName(read, read[part])}` : unchosen], ...columnsOf(read), ...(read.shop ? [] : none)];
  },
  isOfTable: true,
  fits: ({ outline }) => outline.headings.length > 0,
  isNeeded: (read) => !read.shop && (!read.stock_column || read.outline.headings.length > 2),
});

/** @type {Record<string, Option<ItemsPreview>>} */
const OPTIONS = {
  ...OF_FILE,
  "sku-column": column("Column of the SKUs", "sku_column", ["=", "None: made from the titles"]),
  "title-column": column("Column of the titles", "title_column", ["=", "None"]),
  "stock-column": column("Column of the units", "stock_column"),
  "decimal-mark": {
    label: "Decimal mark",
    choices: () => [
      ["", "Not chosen"],
      ["=point", "Point: 1,000 is a thousand"],
      ["=comma", "Comma: 1.000 is a thousand"],
    ],
  },
  location: {
    label: "Location",
    choices: ({ outline: { locations, headings } }) => {
      // Some exports have a column for each, which in Square's has a prefix.
      const ofSquare = headings.flatMap((heading) => heading.match(/^Current Quantity (.+)/i)?.[1] ?? []);
      return choicesOf("Not chosen", [locations, ofSquare].find((names) => names.length > 0) ?? headings);
    },
    isOfTable: true,
    fits: (read) => read.shop || read.outline.locations.length > 0,
    isNeeded: ({ outline }) => outline.locations.length > 1,
  },
  source: { label: "Exported from", choices: () => SOURCES, isOfTable: true, fits: (read) => !lacksHeadings(read) },
  "include-off-sale": {
    label: "Include what the shop does not sell",
    hint: "Such as drafts for this sale.",
    ticked: () => "",
    fits: (read) => read.shop,
    isNeeded: ({ entries }) => entries.some(({ action }) => action === "skipped"),
  },
  "name-by-handle": {
    label: "Make missing SKUs",
    hint: "From the handle and the options, like tour-shirt-M.",
    ticked: () => "",
    isOfTable: true,
    fits: (read) => read.shop?.startsWith("Shopify"),
  },
};

/** @param {Entry[]} entries @param {Entry["action"]} action */
const having = (entries, action) => entries.filter((entry) => entry.action === action);

/**
 * @param {() => {prefix: string, mayLackUnits: boolean}} context what the rest of the form says
 * @param {(entries: Entry[], sale?: string) => Promise<void>} compare marks those that the cluster has already
 */
export function itemsInput(context, compare) {
  /** The entries of each answer, as last compared with the cluster. @type {WeakMap<ItemsPreview, Entry[]>} */
  const compared = new WeakMap();
  const typed = field(
    "Sizes or ticket kinds",
    h("textarea", { rows: 6, spellcheck: "false", placeholder: "EU 41, 80\nEU 42, 120\nEU 43, 100" }),
    { hint: HINT },
  );
  const leavesOut = option("Leave out the wrong lines", "Only the others are created.", {});
  leavesOut.element.hidden = true;
  const list = upload({
    path: "/v1/previews/items",
    command: "sku import",
    picker: ["Or choose a file", ".csv,.tsv,.txt,.xlsx", "CSV or Excel, also the export of a shop."],
    options: OPTIONS,
    given: () => [`--prefix=${context().prefix}`, ...(context().mayLackUnits ? ["--units-optional"] : [])],
    typed: () => typed.control.value,
    prepare,
    notes: ({ entries, warning }) => [warning ?? "", ...entries.map(({ note }) => note)],
    draw,
  });
  const shown = preview(list.worded);
  /** The wrong lines that the preview shows. */
  let wrongShown = "";
  typed.control.oninput = list.follow;

  /** @param {ItemsPreview} answer */
  async function prepare(answer) {
    const entries = structuredClone(answer.entries);
    await compare(having(entries, "new"), context().prefix || undefined);
    compared.set(answer, entries);
  }

  /** @param {ItemsPreview | undefined} answer */
  function draw(answer) {
    const read = answer && { ...answer, entries: compared.get(answer) ?? [] };
    typed.element.hidden = list.hasFile();
    const wrong = having(read?.entries ?? [], "wrong");
    const lines = JSON.stringify(wrong.map(({ line, note }) => [line, note]));
    // Nobody has agreed to leave out other lines.
    if (lines !== wrongShown) leavesOut.control.checked = false;
    wrongShown = lines;
    leavesOut.element.hidden = wrong.length === 0 || read?.problem !== undefined;
    shown.draw(read);
  }

  /** The items to create. Throws a `Wrong` unless the list is as the preview shows it, and right. */
  async function read() {
    const { read: answer, wasShown, isUnchanged } = await list.read();
    if (!answer) throw typed.wrong("Enter at least one, or choose a file.");
    const seen = JSON.stringify(compared.get(answer));
    // Somebody may have created an item since the preview.
    await prepare(answer);
    if (!isUnchanged()) throw new Wrong(CHANGED);
    draw(answer);
    if (answer.warning) throw new Wrong(`Nothing was created. ${list.worded(answer.warning)}`);
    const entries = compared.get(answer) ?? [];
    const wrong = having(entries, "wrong").length;
    if (wrong > 0 && !leavesOut.control.checked) throw new Wrong(`The preview shows ${counted(wrong, "wrong line")}. Nothing was created.`);
    if (seen !== JSON.stringify(entries)) throw new Wrong("The items that exist have changed. Check the preview, and try again.");
    // Only a typed list that leaves no doubt needs no second look.
    if (!wasShown && (list.hasFile() || entries.some(({ note }) => note))) throw new Wrong(NOT_READY);
    return having(entries, "new");
  }

  const parts = [typed.element, list.picker.element, list.fileLine, list.options, list.status, shown.element, leavesOut.element];
  return { element: h("div", "stack", parts), follow: list.follow, read };
}
