// Copies a sale for another date: its items, inner sales, plans and limits, under new SKUs.

import { MAX_STOCK } from "../limits.js";
import { blockedSeats } from "../seats/map.js";
import { h, patch } from "../ui/dom.js";
import { form, pair, radios } from "../ui/forms.js";
import { guarded } from "../ui/leaving.js";
import { problemOfName } from "../ui/names.js";
import { card, notice } from "../ui/parts.js";
import { counted, quoted } from "../ui/words.js";
import { listSkus } from "./changes.js";
import { nameFields, start } from "./create.js";
import { existing } from "./job.js";
import { itemsTable } from "./progress.js";
import { scheduleFields } from "./schedule.js";
import { DRAFT } from "./state.js";

/** @import { Row, Sku, Tab } from "../types.js" */
/** @import { Item } from "./job.js" */

const ABOUT =
  "The copy has the same items, seats, stock, limits and times to pay. It has no orders, presales or queue, and none of its items is " +
  "closed or has hours of its own. A minimum standing of buyers is not copied: set it again before the copy opens.";
const OTHER_DATE = "A copy sells every seat anew. It is for another date, never for more tickets of this one.";

/** @param {Sku} sku */
const unitsOf = ({ seating, unlimited, stock }) => (seating || unlimited ? null : stock);

/** What a sale and an item can both have. @param {Sku} sku */
const termsOf = ({ seating, picture, per_buyer_limit }) => ({ plan: seating?.plan, stops: seating?.stops, picture, per_buyer_limit });

/** @param {Sku} source @param {string} sale the SKU of the copy @param {string} name of the source, or of something under it */
const renamed = ({ sku }, sale, name) => (`${name}-`.startsWith(`${sku}-`) ? sale + name.slice(sku.length) : `${sale}-${name}`);

/** In their order, but each inner sale before its items. @param {Sku} source @param {Sku[]} under @param {string} sale @returns {Item[]} */
function itemsOf(source, under, sale) {
  const ordered = new Set(under.flatMap((one) => [...under.filter(({ sku }) => sku === one.sale), one]));
  return [...ordered].map((one) => {
    const { kind, hold_ttl_ms, max_hold_ttl_ms, late_confirm } = one;
    const own = { sale: renamed(source, sale, one.sale ?? ""), ...termsOf(one) };
    // If the source repeats the name of a seat, its merchant has meant that.
    const seats = one.seating && { separate_seats: true };
    const ofKind = kind ? { kind } : { hold_ttl_ms, max_hold_ttl_ms, late_confirm, ...(one.unlimited && !one.seating && { stock: MAX_STOCK }) };
    return [renamed(source, sale, one.sku), one.title ?? "", unitsOf(one), { ...own, ...seats, ...ofKind }];
  });
}

/** @param {Row} _ @param {Sku} source @returns {Promise<Tab>} */
export async function copyTab(_, source) {
  const under = await listSkus(source.sku);
  const seated = [source, ...under].filter(({ seating }) => seating);
  const blocked = seated.reduce((sum, { seating }) => sum + (seating?.blocked ?? 0), 0);
  const { title, name, readName } = nameFields();
  /** @type {[string, string, string][]} */
  const fates = [
    ["block", "Block them too", "As for house seats, or a pillar."],
    ["sell", "Sell them", "As after a camera for one night."],
  ];
  const fate = radios(`This sale has ${counted(blocked, "blocked seat")}. In the copy:`, fates, "");
  const schedule = scheduleFields({ opens_at: DRAFT });
  const preview = h("div");
  const draw = () => patch(preview, itemsTable(itemsOf(source, under, name.text().normalize() || "…")));
  for (const { control } of [title, name]) control.addEventListener("input", draw);
  draw();

  async function copy() {
    const sale = await readName();
    const items = itemsOf(source, under, sale);
    const names = items.map(([sku]) => sku);
    const unfit = names.find(problemOfName);
    if (unfit) throw name.wrong(`An item would be called ${quoted(unfit)}. ${problemOfName(unfit)}`);
    const present = await existing(names);
    const taken = names.find((sku, place) => present.has(sku) || names.indexOf(sku) < place);
    if (taken) throw name.wrong(`An item would be called ${quoted(taken)}, like another one.`);
    if (blocked > 0 && !fate.value()) throw fate.wrong("Choose whether the copy sells the blocked seats.");
    /** @type {[string, string[]][]} */
    const blocks = [];
    for (const { sku, seating } of fate.value() === "block" ? seated : [])
      if (seating?.blocked) blocks.push([renamed(source, sale, sku), await blockedSeats(sku)]);
    const creates = { title: title.text(), stock: unitsOf(source) ?? undefined, ...termsOf(source) };
    start({ label: quoted(title.text()), sale, creates, schedule: schedule.read(), shared: {}, items, blocks });
  }

  const warning = seated.length > 0 && notice("info", h("p", {}, OTHER_DATE));
  const cards = [
    card("Copy for another date", h("p", "soft", ABOUT), warning, pair(title, name), blocked > 0 && fate.element),
    card("Items of the copy", preview),
    card("Schedule", schedule.element),
  ];
  return { element: h("div", "narrow", guarded(form("Create the copy", cards, copy).element)) };
}
