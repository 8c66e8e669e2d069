// Creates a sale or many items, which takes one call for each. Every step can be repeated, and the browser keeps the plan until it is done,
// so a job that breaks off goes on where it stopped. Until its last step a sale is INCOMPLETE, and nobody can order.

import { call, insist, isFailure, newKey, skuPath, unless } from "../api.js";
import { live } from "../cluster/watch.js";
import { CALLS_AT_ONCE, MAX_BLOCK_SEATS, MAX_SALE_SKUS } from "../limits.js";
import { blockedSeats } from "../seats/map.js";
import { Wrong, explained } from "../ui/forms.js";
import { quoted } from "../ui/words.js";
import { listSkus, readSku, saveSettings } from "./changes.js";
import { INCOMPLETE, isIncomplete } from "./state.js";

/** @import { Settings, Sku } from "../types.js" */
/**
 * What a category, a ticket kind or an item of a copy has by itself. It may be an inner sale.
 * @typedef {Settings & {kind?: Sku["kind"], sale: string, plan?: string, stops?: string[], separate_seats?: boolean, stock?: number}} Own
 */
/** @typedef {[sku: string, title: string, units: number | null, own?: Own]} Item */
/**
 * @typedef {object} Plan
 * @property {string} label what it creates, for sentences
 * @property {Item[]} items
 * @property {Settings} shared settings of every item
 * @property {string} [sale] that the items belong to
 * @property {Record<string, unknown>} [creates] the settings of that sale, if it is new
 * @property {[sku: string, seats: string[]][]} [blocks] the seats that are blocked from the start
 * @property {Settings} [schedule] what an incomplete sale gets in the last step
 */
/** @typedef {{plan: Plan, done: number, isRunning: boolean, isFinished: boolean, problem: string, lacksPicture?: boolean}} Job */

/** The jobs that this tab has seen. @type {Map<string, Job>} */
const jobs = new Map();

const prefix = () => `holdfast job ${live.overview?.cluster.cluster_id} `;

/** @param {string} id @param {Plan} [given] the plan, if this browser does not have it */
export function findJob(id, given) {
  const plan = jobs.has(id) ? undefined : (JSON.parse(localStorage.getItem(prefix() + id) ?? "null") ?? given);
  if (plan) jobs.set(id, { plan, done: 0, isRunning: false, isFinished: false, problem: "" });
  return jobs.get(id);
}

export function unfinishedJobs() {
  const ids = Object.keys(localStorage).flatMap((key) => (key.startsWith(prefix()) ? key.slice(prefix().length) : []));
  return ids.flatMap((id) => {
    const job = findJob(id);
    return job ? { id, plan: job.plan } : [];
  });
}

/** @param {string} id */
export const forgetJob = (id) => localStorage.removeItem(prefix() + id);

/** Notices that the sale of a job was finished at another node, or in another browser. @param {string} id */
export async function settleJob(id) {
  const job = findJob(id);
  if (!job?.plan.sale || !job.plan.schedule || job.isRunning) return;
  const sale = await readSku(job.plan.sale).catch(unless());
  if (sale?.kind !== "sale" || isIncomplete(sale)) return;
  job.isFinished = true;
  forgetJob(id);
}

/** @param {Plan} plan */
export function startJob(plan) {
  const id = newKey().slice(-8);
  for (const older of unfinishedJobs()) if (plan.sale && older.plan.sale === plan.sale) forgetJob(older.id);
  findJob(id, plan);
  runJob(id, true);
  return id;
}

/** @param {string} id @param {boolean} isNew whether its names were just found to be free */
export async function runJob(id, isNew = false) {
  const job = findJob(id);
  if (!job || job.isRunning) return;
  try {
    localStorage.setItem(prefix() + id, JSON.stringify(job.plan));
  } catch {
    // The storage is full. After a reload, the same list given again does the same.
  }
  Object.assign(job, { isRunning: true, problem: "" });
  try {
    await carryOut(job, isNew);
    job.isFinished = true;
    forgetJob(id);
  } catch (error) {
    job.problem = isFailure(error) && error.isUnknown ? "No clear answer came." : explained(error);
  } finally {
    job.isRunning = false;
  }
}

/** @param {Job} job @param {boolean} isNew */
async function carryOut(job, isNew) {
  const { items, shared, sale, creates, blocks = [], schedule } = job.plan;
  if (sale && creates) {
    const found = await create({ ...creates, sku: sale, kind: "sale", opens_at: INCOMPLETE });
    if (found && (found.kind !== "sale" || (isNew && !isIncomplete(found))))
      throw new Wrong(`Something else is now called ${quoted(sale)}.`);
    // The last step was done, here or in another browser.
    if (found && !isIncomplete(found)) return;
  }
  const present = isNew ? new Map() : await existing(items.map(([sku]) => sku));
  job.done = 0;
  // The items of a sale one by one: buyers see them in the order of their creation.
  await inTurns(items, sale ? 1 : CALLS_AT_ONCE, async (item) => {
    const [sku, title, stock, own] = item;
    const body = { ...shared, sku, sale, title: title || undefined, stock: stock ?? undefined, ...own };
    const found = present.get(sku) ?? (await create(body));
    if (found && !isSame(found, item, sale)) throw new Wrong(`Another item is now called ${quoted(sku)}.`);
    job.done++;
  });
  if (!sale || !schedule) return;
  for (const [sku, seats] of blocks) await block(sku, seats);
  await insist(async () => {
    const made = await readSku(sale);
    job.lacksPicture = Boolean(creates?.picture) && !made.picture;
    if (isIncomplete(made)) await saveSettings(made, schedule);
  });
}

/**
 * Creates a SKU, or gives the one that has its name. Its seats sell without a picture, so one that is refused is left out.
 * @param {{sku: string} & Record<string, unknown>} body @returns {Promise<Sku | undefined>}
 */
async function create(body) {
  try {
    return await insist(async () =>
      (await call("/v1/skus", { method: "POST", body }).catch(unless("sku-exists"))) ? undefined : readSku(body.sku),
    );
  } catch (error) {
    if (!body.picture || !isFailure(error, "capacity", "unknown-plan")) throw error;
    return create({ ...body, picture: undefined });
  }
}

/** Blocks those seats that are not blocked yet. @param {string} sku @param {string[]} seats */
async function block(sku, seats) {
  const done = new Set(await insist(() => blockedSeats(sku)));
  const rest = seats.filter((seat) => !done.has(seat));
  while (rest.length > 0) {
    const [body, key] = [{ block: rest.splice(0, MAX_BLOCK_SEATS), reason: "Blocked when the sale was created" }, newKey()];
    await insist(() => call(skuPath(sku, "/adjustments"), { method: "POST", body, headers: { "Idempotency-Key": key } }));
  }
}

/** @param {Sku} sku @param {Item} item @param {string} [sale] */
export function isSame(sku, [, title, units, own], sale) {
  const hasSeats = sku.seating?.plan === own?.plan && sku.seating?.stops?.join("\n") === own?.stops?.join("\n");
  const hasUnits = own?.plan ? hasSeats : (sku.unlimited ? null : sku.stock) === units;
  return sku.kind === own?.kind && sku.sale === (own?.sale ?? sale) && (sku.title ?? "") === title && hasUnits;
}

/** The SKUs that have these names, and perhaps others. @param {string[]} names @returns {Promise<Map<string, Sku>>} */
export async function existing(names) {
  const found = names.length > MAX_SALE_SKUS ? await listSkus() : [];
  await inTurns(names.length > MAX_SALE_SKUS ? [] : names, CALLS_AT_ONCE, async (name) => {
    const sku = await insist(() => readSku(name).catch(unless("unknown-sku")));
    if (sku) found.push(sku);
  });
  return new Map(found.map((sku) => [sku.sku, sku]));
}

/**
 * After a failure no more work begins, and what has begun ends first.
 * @template T @param {T[]} all @param {number} atOnce @param {(one: T) => Promise<void>} work
 */
async function inTurns(all, atOnce, work) {
  const failures = /** @type {unknown[]} */ ([]);
  let next = 0;
  const worker = async () => {
    while (next < all.length && failures.length === 0) await work(all[next++]).catch((error) => failures.push(error));
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
  if (failures.length > 0) throw failures[0];
}
