// The fields that give a new sale its seats: the categories of a file with their ticket kinds, or a plan that the cluster has.

import { call, insist, unless } from "../api.js";
import { MAX_SALE_SKUS, MAX_STOPS, MAX_STOP_BYTES } from "../limits.js";
import { readSku } from "../sales/changes.js";
import { itemsTable } from "../sales/progress.js";
import { CHANGED } from "../sheet/upload.js";
import { h, patch } from "../ui/dom.js";
import { Wrong, field, option, pair, radios, textField } from "../ui/forms.js";
import { problemOfName } from "../ui/names.js";
import { card } from "../ui/parts.js";
import { number, quoted } from "../ui/words.js";
import { planUpload } from "./upload.js";

/** @import { Item } from "../sales/job.js" */
/** @import { NamedPlan, Plan } from "../types.js" */

/** @param {string} text */
const linesOf = (text) => text.split("\n").flatMap((line) => line.trim().normalize().replaceAll("\u00a0", " ") || []);

/** @param {string[]} names */
const repeated = (names) => names.find((name, at) => names.indexOf(name) < at);

/** @param {() => string} sale its SKU @param {boolean} mayReuse whether it offers the plans that the cluster has */
export function seatingFields(sale, mayReuse) {
  /** @type {[string, string, string][]} */
  const sources = [
    ["file", "From a file", "With as many price categories as it has."],
    ["plan", "From a stored plan", "One category. All items share its seats."],
  ];
  const source = radios("Where are the seats from?", sources, "file");
  const plan = textField("Seating plan", {
    maxlength: 200,
    hint: "Its id, or the SKU of another date. All its seats are sold anew. Items then need no units.",
  });
  const train = option("It is a train or a bus", "A seat is sold again from the stop where its passenger leaves.", {});
  const stops = field("Stops", h("textarea", { rows: 4 }), { hint: "One on each line, first to last." });
  const kinds = field("Ticket kinds", h("textarea", { rows: 3 }), {
    isOptional: true,
    hint: "One on each line, such as Adult and Child. They share the seats of each category. Your shop sets the prices.",
  });
  const list = h("div", { id: "tickets", class: "unless-empty" });
  const draw = () => patch(list, itemsTable(itemsOf(sale() || "…", file.categories(), linesOf(kinds.text()))));
  const file = planUpload(() => train.control.checked, draw);
  const tickets = card("Tickets", kinds.element, list);
  const hasFile = () => source.value() === "file";

  kinds.control.addEventListener("input", draw);
  source.element.hidden = !mayReuse;
  source.watch(() => {
    plan.element.hidden = hasFile();
    file.element.hidden = tickets.hidden = !hasFile();
  });
  stops.element.hidden = true;
  train.control.oninput = () => {
    stops.element.hidden = !train.control.checked;
    file.follow();
  };

  function readStops() {
    const names = linesOf(stops.text());
    if (train.control.checked && problemOfStops(names)) throw stops.wrong(problemOfStops(names));
    return train.control.checked ? names : undefined;
  }

  /** The settings of a sale that has a stored plan itself. Throws a `Wrong`. */
  async function readPlan() {
    const route = readStops();
    const id = plan.text() && (await insist(() => idOf(plan.text())));
    if (!id) throw plan.wrong("No plan has this id, and no sale or item of this SKU has a plan.");
    return { plan: id, stops: route };
  }

  /** The items of the file. `store` gives the cluster their plans, so that a job needs only the ids. @param {number} [hold_ttl_ms] */
  async function readFile(hold_ttl_ms) {
    const { categories, picture, isUnchanged } = await file.read();
    const items = itemsOf(sale(), categories, linesOf(kinds.text()), readStops(), hold_ttl_ms);
    const names = items.map(([sku]) => sku);
    if (names.length > MAX_SALE_SKUS)
      throw kinds.wrong(`A sale can have ${MAX_SALE_SKUS} categories and tickets together, not ${number(names.length)}.`);
    const [twice, unfit] = [repeated(names), names.find(problemOfName)];
    if (twice) throw kinds.wrong(`Two tickets would be called ${quoted(twice)}.`);
    if (unfit) throw new Wrong(`A ticket would be called ${quoted(unfit)}. ${problemOfName(unfit)}`);
    async function store() {
      for (const category of categories) await addPlan(category);
      // The seats sell without it. The job finds that it is missing, and says so.
      if (picture) await addPlan(picture).catch(unless("capacity"));
      if (!isUnchanged()) throw new Wrong(CHANGED);
    }
    /** @type {[string, string[]][]} */
    const blocks = categories.flatMap(({ name, blocked }) => (blocked ? [[`${sale()}-${name}`, blocked]] : []));
    return { items, blocks, picture: picture?.id, store };
  }

  const seats = card("Seats", train.element, pair(stops), source.element, plan.element, file.element);
  return { element: h("div", "stack", seats, tickets), watch: source.watch, hasFile, follow: draw, readPlan, readFile, end: file.end };
}

/** @param {NamedPlan} named */
const addPlan = ({ plan }) => insist(() => call("/v1/plans", { method: "POST", body: plan }));

/**
 * The SKUs of `holdfast plan import --kinds`.
 * @param {string} sale @param {NamedPlan[]} categories @param {string[]} kinds @param {string[]} [stops] @param {number} [hold_ttl_ms]
 */
function itemsOf(sale, categories, kinds, stops, hold_ttl_ms) {
  return categories.flatMap(({ name, id }) => {
    const [sku, seated] = [`${sale}-${name}`, { sale, plan: id, stops }];
    /** @type {Item[]} */
    const ofKinds = kinds.map((kind) => [`${sku}-${kind}`, `${name}, ${kind}`, null, { sale: sku, hold_ttl_ms }]);
    /** @type {Item} */
    const category = [sku, name, null, kinds.length > 0 ? { ...seated, kind: "sale" } : { ...seated, hold_ttl_ms }];
    return [category, ...ofKinds];
  });
}

/** @param {string} text the id of a plan, or a SKU that has one */
async function idOf(text) {
  const readPlan = () => /** @type {Promise<Plan>} */ (call(`/v1/plans/${text.toLowerCase()}`)).catch(unless("unknown-plan"));
  const found = /^[0-9a-f]{32}$/i.test(text) ? await readPlan() : undefined;
  return found?.id ?? (await readSku(text).catch(unless("unknown-sku", "malformed", "not-found")))?.seating?.plan;
}

/** @param {string[]} names */
function problemOfStops(names) {
  if (names.length < 2 || names.length > MAX_STOPS) return `Enter 2 to ${MAX_STOPS} stops.`;
  const twice = repeated(names);
  if (twice) return `${quoted(twice)} is listed twice. Give each stop a name of its own.`;
  const long = names.find((name) => new Blob([name]).size > MAX_STOP_BYTES);
  return long ? `${quoted(long)} is longer than ${MAX_STOP_BYTES} bytes.` : names.map(problemOfName).find(Boolean) ?? "";
}
