// The forms that create a sale with its items, or add items to one.

import { address, go } from "../address.js";
import { insist, unless } from "../api.js";
import { MAX_LINE_SKUS, MAX_SALE_SKUS, MAX_STOCK, MAX_TITLE_CHARS } from "../limits.js";
import { aboutPrices, isBesideSeats, wholeSale } from "../seats/hazards.js";
import { seatingFields } from "../seats/new.js";
import { problemOfName } from "../sheet/cells.js";
import { itemsInput } from "../sheet/input.js";
import { slug } from "../sheet/read.js";
import { h, say } from "../ui/dom.js";
import { Wrong, form, numberField, pair, radios, textField } from "../ui/forms.js";
import { guarded } from "../ui/leaving.js";
import { card, heading, notice } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { listSkus, readSku } from "./changes.js";
import { jobAddress } from "./handover.js";
import { existing, isSame, startJob } from "./job.js";
import { scheduleFields } from "./schedule.js";
import { holdField, limitField } from "./settings.js";
import { DRAFT, isDraft, isIncomplete, isLimitless, nameOf } from "./state.js";

/** @import { Entry } from "../sheet/read.js" */
/** @import { Row, Sku, Tab, View } from "../types.js" */
/** @import { Item, Plan } from "./job.js" */

/** Leaves room for the names of the items. */
const SUGGESTED_NAME_CHARS = 30;

/** @param {Entry} entry @returns {Item} */
const itemOf = ({ sku, title, units }) => [sku, title, units ?? null];

/** @param {Plan} plan */
export const start = (plan) => go(jobAddress(startJob(plan), plan));

/** Marks the entries whose names are taken. @param {string} [sale] that they are for */
const comparing = (sale) => async (/** @type {Entry[]} */ entries) => {
  const present = await existing(entries.map(({ sku }) => sku));
  for (const entry of entries) {
    const found = present.get(entry.sku);
    if (found && isSame(found, itemOf(entry), sale))
      Object.assign(entry, { action: "skipped", note: "It exists already, just like this." });
    else if (found)
      Object.assign(entry, {
        action: "wrong",
        note: `This SKU exists already${found.sale ? ` in ${found.sale}` : ""}, and is not changed.`,
      });
    else if (entry.sku === sale) Object.assign(entry, { action: "wrong", note: "This is the SKU of the sale itself." });
  }
};

/** The title and the SKU of a new sale. The SKU follows the title until it is edited. */
export function nameFields() {
  const title = textField("Title", { maxlength: MAX_TITLE_CHARS, hint: "Buyers see it." });
  const name = textField("SKU of the sale", { hint: "Its name in links and in your shop. It cannot be changed later." });
  let suggested = "";
  title.control.addEventListener("input", () => {
    const isSuggested = name.text() === suggested;
    suggested = slug([...slug(title.text())].slice(0, SUGGESTED_NAME_CHARS).join(""));
    if (isSuggested) name.control.value = suggested;
  });

  /** The SKU, which is free. Throws a `Wrong`. */
  async function readName() {
    const sale = name.text().normalize();
    if (!title.text()) throw title.wrong("Give the sale a title.");
    if (!sale || problemOfName(sale)) throw name.wrong(problemOfName(sale) || "Give the sale a SKU.");
    const taken = await insist(() => readSku(sale).catch(unless("unknown-sku")));
    if (taken)
      throw name.wrong(
        isIncomplete(taken) ? "An incomplete sale has this SKU. Finish or delete it on its page." : "This SKU exists already.",
      );
    return sale;
  }
  return { title, name, readName };
}

/** @returns {View} */
export function createView() {
  /** @type {[string, string, string][]} */
  const kinds = [
    ["sale", "One sale", `Up to ${MAX_SALE_SKUS} sizes or ticket kinds, with one opening, one limit and one page.`],
    ["separate", "Separate items", "Any number, such as a catalogue. Each is sold by itself."],
  ];
  const kind = radios("What do you want to create?", kinds, "sale");
  const isSale = () => kind.value() === "sale";
  const { title, name, readName } = nameFields();
  const capacity = numberField("Capacity", 1, MAX_STOCK, {
    isOptional: true,
    hint: "Most units of all items together, such as the guests of a club.",
  });
  const limit = limitField("");
  const hold = holdField(undefined, true);
  const seating = seatingFields();
  const isBounded = () => capacity.text() !== "" || seating.isWanted();
  const items = itemsInput(() => ({ prefix: isSale() ? name.text().normalize() : "", mayLackUnits: isSale() && isBounded() }));
  const schedule = scheduleFields({ opens_at: DRAFT });
  const names = pair(title, name);

  for (const { control } of [title, name, capacity, seating]) control.addEventListener("input", items.follow);

  async function createSale() {
    const sale = await readName();
    const seats = await seating.read();
    const entries = await items.read((all) => {
      if (all.length > MAX_SALE_SKUS)
        throw new Wrong(`A sale can have ${MAX_SALE_SKUS} items, not ${number(all.length)}. Choose “Separate items”, or split the list.`);
      return comparing(sale)(all);
    });
    if (entries.length === 0) throw new Wrong("The list has no item to create.");
    if (seats && capacity.text()) throw capacity.wrong("The seats of the plan are the capacity. Leave this empty.");
    if (sale !== name.text().normalize() || (!seats && !capacity.text() && entries.some(({ units }) => units === undefined))) {
      throw new Wrong("The form was changed while it was checked. Look at the preview, and try again.");
    }
    const creates = { title: title.text(), per_buyer_limit: limit.read(), stock: capacity.read() ?? undefined, ...seats };
    const [shared, hours] = [{ hold_ttl_ms: hold.read() ?? undefined }, schedule.read()];
    start({ label: quoted(title.text()), sale, creates, schedule: hours, shared, items: entries.map(itemOf) });
  }

  async function createSeparately() {
    const entries = await items.read(comparing());
    if (entries.length === 0) throw new Wrong("The list has no item to create.");
    const shared = { per_buyer_limit: limit.read(), hold_ttl_ms: hold.read() ?? undefined, ...schedule.read() };
    start({ label: counted(entries.length, "item"), shared, items: entries.map(itemOf) });
  }

  const cards = [
    card("Basics", kind.element, names),
    seating.element,
    card("Items", items.element),
    card("Limits", pair(limit, capacity), pair(hold)),
    card("Schedule", schedule.element),
  ];
  const creating = form("", cards, () => (isSale() ? createSale() : createSeparately()));
  kind.watch(() => {
    for (const element of [names, capacity.element, seating.element]) element.hidden = !isSale();
    // Each of thousands of drafts would have to be scheduled by itself.
    schedule.when.offer("draft", isSale());
    say(limit.note, isSale() ? "Over all items together: with 1, a buyer gets one size." : "For each item by itself.");
    say(creating.submit, isSale() ? "Create the sale" : "Create the items");
    items.follow();
  });
  return {
    title: "New sale",
    element: h("div", "stack narrow", heading("New sale", { back: [address(["sales"]), "Sales"] }), guarded(creating.element)),
  };
}

/** @param {Row} row @param {Sku} sale @returns {Promise<Tab>} */
export async function addTab(row, sale) {
  const present = await listSkus(sale.sku);
  const whole = await wholeSale(sale);
  const lacksSeats = isBesideSeats(whole, sale.sku);
  const seatless = lacksSeats && notice("warn", h("p", {}, `New items get no seats, so each needs its units. ${aboutPrices(whole)}`));
  const items = itemsInput(() => ({ prefix: sale.sku, mayLackUnits: !isLimitless(sale) && !lacksSeats }));
  const hold = holdField(present.find(({ kind }) => !kind)?.hold_ttl_ms, true);
  const most = row.line ? MAX_LINE_SKUS : MAX_SALE_SKUS;
  const effect = isIncomplete(sale)
    ? "Give the whole list. Afterwards the sale is a draft."
    : !isDraft(row) && "New items are on sale whenever the sale is.";

  const adding = form(
    "Add the items",
    [card("Add items", effect && notice("info", h("p", {}, effect)), seatless, items.element, pair(hold))],
    async () => {
      const shared = { hold_ttl_ms: hold.read() ?? undefined };
      const entries = await items.read(comparing(sale.sku));
      if (present.length + entries.length > most) throw new Wrong(`This sale can have ${most} items, and has ${present.length}.`);
      if (entries.length === 0 && !(isIncomplete(sale) && present.length > 0)) throw new Wrong("The list has no item to create.");
      const schedule = isIncomplete(sale) ? { opens_at: DRAFT } : undefined;
      start({ label: `the items of ${quoted(nameOf(sale))}`, sale: sale.sku, schedule, shared, items: entries.map(itemOf) });
    },
  );
  return { element: h("div", "narrow", guarded(adding.element)) };
}
