// The forms that create a sale with its items, or add items to one.

import { address, go } from "../address.js";
import { insist, unless } from "../api.js";
import { MAX_SALE_SKUS, MAX_STOCK, MAX_TITLE_CHARS } from "../limits.js";
import { aboutPrices, importCommand, isBesideSeats, wholeSale } from "../seats/hazards.js";
import { seatingFields } from "../seats/new.js";
import { itemsInput } from "../sheet/input.js";
import { CHANGED } from "../sheet/upload.js";
import { h, say } from "../ui/dom.js";
import { Wrong, form, numberField, pair, radios, textField } from "../ui/forms.js";
import { guarded } from "../ui/leaving.js";
import { problemOfName, slug } from "../ui/names.js";
import { card, heading, notice } from "../ui/parts.js";
import { counted, number, quoted } from "../ui/words.js";
import { listSkus, readSku } from "./changes.js";
import { jobAddress } from "./handover.js";
import { existing, isSame, startJob } from "./job.js";
import { scheduleFields } from "./schedule.js";
import { holdField, limitField } from "./settings.js";
import { DRAFT, isDraft, isIncomplete, isLimitless, nameOf } from "./state.js";

/** @import { Entry, Row, Sku, Tab, View } from "../types.js" */
/** @import { Item, Plan } from "./job.js" */

/** Leaves room for the names of the items. */
const SUGGESTED_NAME_CHARS = 30;

/** @param {Entry} entry @returns {Item} */
const itemOf = ({ sku, title = "", stock }) => [sku, title, stock ?? null];

/** @param {Plan} plan */
export const start = (plan) => go(jobAddress(startJob(plan), plan));

/** Marks the entries whose names are taken. @param {Entry[]} entries @param {string} [sale] that they are for */
async function compare(entries, sale) {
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
}

/** The title and the SKU of a new sale. The SKU follows the title until it is edited. */
export function nameFields() {
  const title = textField("Title", { maxlength: MAX_TITLE_CHARS, hint: "Buyers see it." });
  const name = textField("SKU of the sale", { hint: "Its name in links and in your shop. It never changes." });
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
    ["sale", "A sale", `Up to ${MAX_SALE_SKUS} sizes or ticket kinds, on one page.`],
    ["seated", "A sale with seats", "One date of a hall or a train, with its seating plan."],
    ["separate", "Separate items", "Such as a whole catalogue. Each is sold by itself."],
  ];
  const kind = radios("What do you want to create?", kinds, "sale");
  const [isSale, isSeated] = [() => kind.value() !== "separate", () => kind.value() === "seated"];
  const { title, name, readName } = nameFields();
  const capacity = numberField("Capacity", 1, MAX_STOCK, {
    isOptional: true,
    hint: "Most units of all items together, such as the guests of a club.",
  });
  const limit = limitField("");
  const hold = holdField(undefined, true);
  const skuOfSale = () => (isSale() ? name.text().normalize() : "");
  const seating = seatingFields(skuOfSale, true);
  const items = itemsInput(() => ({ prefix: skuOfSale(), mayLackUnits: isSeated() || (isSale() && capacity.text() !== "") }), compare);
  const itemsCard = card("Items", items.element);
  const schedule = scheduleFields({ opens_at: DRAFT });
  const names = pair(title, name);

  for (const { control } of [title, name, capacity]) control.addEventListener("input", follow);

  function follow() {
    [names.hidden, capacity.element.hidden] = [!isSale(), !isSale() || isSeated()];
    [seating.element.hidden, itemsCard.hidden] = [!isSeated(), isSeated() && seating.hasFile()];
    items.follow();
    seating.follow();
  }

  async function createFromPlanFile() {
    const sale = await readName();
    const { items, blocks, picture, store } = await seating.readFile(hold.read() ?? undefined);
    const [creates, hours] = [{ title: title.text(), per_buyer_limit: limit.read(), picture }, schedule.read()];
    const present = await existing(items.map(([sku]) => sku));
    const taken = items.find(([sku]) => present.has(sku));
    if (taken) throw name.wrong(`A ticket would be called ${quoted(taken[0])}, like an item that exists.`);
    await store();
    if (sale !== skuOfSale()) throw new Wrong(CHANGED);
    start({ label: quoted(title.text()), sale, creates, schedule: hours, shared: {}, items, blocks });
  }

  async function createSale() {
    if (isSeated() && seating.hasFile()) return createFromPlanFile();
    const sale = await readName();
    const seats = isSeated() ? await seating.readPlan() : { stock: capacity.read() ?? undefined };
    const entries = await items.read();
    if (entries.length > MAX_SALE_SKUS)
      throw new Wrong(
        `A sale can have ${MAX_SALE_SKUS} items, not ${number(entries.length)}. Choose “Separate items”, or split the list.`,
      );
    if (entries.length === 0) throw new Wrong("The list has no item to create.");
    if (sale !== skuOfSale()) throw new Wrong(CHANGED);
    const creates = { title: title.text(), per_buyer_limit: limit.read(), ...seats };
    const [shared, hours] = [{ hold_ttl_ms: hold.read() ?? undefined }, schedule.read()];
    start({ label: quoted(title.text()), sale, creates, schedule: hours, shared, items: entries.map(itemOf) });
  }

  async function createSeparately() {
    const entries = await items.read();
    if (entries.length === 0) throw new Wrong("The list has no item to create.");
    const shared = { per_buyer_limit: limit.read(), hold_ttl_ms: hold.read() ?? undefined, ...schedule.read() };
    start({ label: counted(entries.length, "item"), shared, items: entries.map(itemOf) });
  }

  const cards = [
    card("Basics", kind.element, names),
    seating.element,
    itemsCard,
    card("Limits", pair(limit, hold), capacity.element),
    card("Schedule", schedule.element),
  ];
  const creating = form("", cards, () => (isSale() ? createSale() : createSeparately()));
  seating.watch(follow);
  kind.watch(() => {
    // Each of thousands of drafts would have to be scheduled by itself.
    schedule.when.offer("draft", isSale());
    const together = isSeated() ? "Over all categories together." : "Over all items together: with 1, a buyer gets one size.";
    say(limit.note, isSale() ? together : "For each item by itself.");
    say(creating.submit, isSale() ? "Create the sale" : "Create the items");
    follow();
  });
  return {
    title: "New sale",
    element: h("div", "stack narrow", heading("New sale", { back: [address(["sales"]), "Sales"] }), guarded(creating.element)),
    end: seating.end,
  };
}

/** @param {Row} row @param {Sku} sale @returns {Promise<Tab>} */
export async function addTab(row, sale) {
  const present = await listSkus(sale.sku);
  if (isIncomplete(sale) && (sale.picture || present.some(({ seating }) => seating))) return finishSeatsTab(sale, present);
  const whole = await wholeSale(sale);
  const lacksSeats = isBesideSeats(whole, sale.sku);
  const seatless = lacksSeats && notice("warn", h("p", {}, `New items get no seats, so each needs its units. ${aboutPrices(whole)}`));
  const items = itemsInput(() => ({ prefix: sale.sku, mayLackUnits: !isLimitless(sale) && !lacksSeats }), compare);
  const hold = holdField(present.find(({ kind }) => !kind)?.hold_ttl_ms, true);
  const effect = isIncomplete(sale)
    ? "Give the whole list. Afterwards the sale is a draft."
    : !isDraft(row) && "New items are on sale whenever the sale is.";

  const adding = form(
    "Add the items",
    [card("Add items", effect && notice("info", h("p", {}, effect)), seatless, items.element, pair(hold))],
    async () => {
      const shared = { hold_ttl_ms: hold.read() ?? undefined };
      const entries = await items.read();
      if (present.length + entries.length > MAX_SALE_SKUS)
        throw new Wrong(`This sale can have ${MAX_SALE_SKUS} items, and has ${present.length}.`);
      if (entries.length === 0 && !(isIncomplete(sale) && present.length > 0)) throw new Wrong("The list has no item to create.");
      const schedule = isIncomplete(sale) ? { opens_at: DRAFT } : undefined;
      start({ label: `the items of ${quoted(nameOf(sale))}`, sale: sale.sku, schedule, shared, items: entries.map(itemOf) });
    },
  );
  const command = importCommand(sale, present);
  return { element: h("div", "stack narrow", command && categoryCard(command), guarded(adding.element)) };
}

/** @param {string} command */
const categoryCard = (command) =>
  card(
    "Add a category of seats",
    h("p", {}, "This page cannot add seats. Run this in a terminal. It creates only the categories that are missing."),
    h("p", {}, h("code", {}, command)),
    h("p", {}, "FILE has only the new seats, in a new category. Or give the sale’s file with the options of its upload, such as --focus."),
    h("p", "soft", "Without --apply it only shows what it would do."),
  );

/** Finishes a sale from its file of seats. Another file might sell a seat twice. @param {Sku} sale @param {Sku[]} present @returns {Tab} */
function finishSeatsTab(sale, present) {
  const seating = seatingFields(() => sale.sku, false);
  const hold = holdField(present.find(({ kind }) => !kind)?.hold_ttl_ms, true);
  const about = notice("info", h("p", {}, "Give the same file, categories, ticket kinds and stops again. Afterwards the sale is a draft."));
  const finishing = form("Finish the sale", [about, seating.element, card("Limits", pair(hold))], async () => {
    const { items, blocks, picture, store } = await seating.readFile(hold.read() ?? undefined);
    const other = (await listSkus(sale.sku)).find((sku) => !items.some((item) => item[0] === sku.sku && isSame(sku, item)));
    if (other || (sale.picture && sale.picture !== picture)) {
      const why = other ? `It has ${quoted(other.sku)}, which these choices do not give` : "It was begun with other seats";
      throw new Wrong(`${why}. Choose as before, or delete the sale in its settings and begin again.`);
    }
    await store();
    start({ label: quoted(nameOf(sale)), sale: sale.sku, schedule: { opens_at: DRAFT }, shared: {}, items, blocks });
  });
  return { element: h("div", "narrow", guarded(finishing.element)), end: seating.end };
}
