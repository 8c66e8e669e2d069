// Reads plans and pictures, and joins the categories of the scene in their venue.

import { Layout } from "../../console/ui/seat-plan.js";
import { freeTone } from "../../console/ui/seat-tones.js";
import { neighboursOf, Venue } from "../../console/ui/seat-venue.js";
import { seatsIn } from "./wishes.js";

/** @import { Availability, SeatCategory, SeatHost, Seating, SeatScene } from "../types.js" */
/** @import { Tone } from "../../console/ui/seat-tones.js" */
/** @typedef {{ seating: Seating, layout: Layout, tone: Tone, faintTone: Tone }} Part A category in its venue. */

/** A plan may have a megabyte, and the buyer a slow connection. */
const PATIENCE_MS = 120000;

/** By the id of the plan. @type {Map<string, Layout>} */
export const layouts = new Map();
/** The top sale, where the page is that of a part of it. @type {Availability | undefined} */
let top;
/** The paths that are being read, or have been. */
const asked = new Set();
/** The page does without these until a later look gets them. */
const failed = new Set();
/** @type {Map<string, Venue<Part>>} */
const venues = new Map();

const planPath = (/** @type {string} */ id) => `plans/${id}`;

/** The entry of the category that is shown. @param {SeatScene} scene */
const entryOf = ({ categories = [], seating }) => categories.find((category) => category.seating.sku === seating.sku);

/** A category has the same colour on the pages of all sales above it. @param {SeatScene} scene */
function topPath(scene) {
  const { sku, top_sale: above = sku } = scene.sale ?? {};
  return above && above !== sku && scene.isChoosing && entryOf(scene)?.picture ? `skus/${encodeURIComponent(above)}/availability` : "";
}

/** Those that share their picture with the category that is shown. @param {SeatScene} scene @returns {SeatCategory[]} */
export function categoriesAround({ sale, seating, categories = [] }) {
  const neighbours = sale ? neighboursOf(sale, seating.sku, layouts) : [];
  return categories.filter((category) => neighbours.includes(category.seating.sku));
}

/** @param {SeatScene} scene */
function plansOf(scene) {
  const picture = entryOf(scene)?.picture;
  return [scene.seating.plan, ...(picture ? [picture, ...categoriesAround(scene).map(({ seating }) => seating.plan)] : [])];
}

/** Reads each path once. @param {SeatHost} host @param {SeatScene} scene */
export function readHall(host, scene) {
  /** @param {string} path @param {(body: never) => unknown} keep */
  async function read(path, keep) {
    if (!path || asked.has(path)) return;
    asked.add(path);
    const { status, body } = await host.read(path, { signal: AbortSignal.timeout(PATIENCE_MS) });
    if (status === 200) keep(/** @type {never} */ (body));
    else asked.delete(path) && failed.add(path);
    host.changed();
  }
  // Seats in another hall are checked in their own plan, and named by their own picture.
  const used = (scene.categories ?? []).filter(({ seating, mine }) => mine.length || seatsIn(seating)?.length);
  const plans = [...plansOf(scene), ...used.flatMap(({ seating, picture }) => (picture ? [seating.plan, picture] : [seating.plan]))];
  for (const id of plans) read(planPath(id), (body) => layouts.set(id, new Layout(body)));
  read(topPath(scene), (body) => {
    top = body;
  });
}

/** @param {Layout} picture @param {string} id its plan @param {[Seating, number][]} members with the places of their colours */
function joined(picture, id, members) {
  const key = JSON.stringify([id, members.map(([{ sku, plan, stops }, place]) => [sku, plan, stops, place])]);
  const parts = () =>
    members.flatMap(([seating, place]) => {
      const [layout, tone] = [layouts.get(seating.plan), freeTone(place)];
      return layout ? [{ seating, layout, tone, faintTone: { ...tone, isFaint: true } }] : [];
    });
  const venue = venues.get(key) ?? new Venue(picture, parts());
  venues.set(key, venue);
  return venue;
}

/** The picture if it covers the category that is shown, or else its own plan. Nothing while they load. @param {SeatScene} scene */
export function venueOf(scene) {
  const { seating, sale } = scene;
  const [own, id = ""] = [layouts.get(seating.plan), entryOf(scene)?.picture];
  const isLoading = plansOf(scene).some((plan) => !layouts.has(plan) && !failed.has(planPath(plan)));
  if (!own || isLoading || (topPath(scene) && !top && !failed.has(topPath(scene)))) return undefined;
  const [picture, tree] = [layouts.get(id), top ?? sale];
  const colours = tree ? neighboursOf(tree, seating.sku, layouts) : [];
  /** @returns {[Seating, number]} */
  const coloured = (/** @type {Seating} */ one) => [one, colours.includes(one.sku) ? colours.indexOf(one.sku) : colours.length];
  const members = categoriesAround(scene).flatMap((category) => (layouts.has(category.seating.plan) ? [coloured(category.seating)] : []));
  const whole = picture && joined(picture, id, members);
  const isCovered = whole && [...whole.covered.keys()].some((part) => part.seating.sku === seating.sku);
  return isCovered ? whole : joined(own, seating.plan, [[seating, 0]]);
}

/** Those whose chosen seats the button orders: all with a basket, or else the one that is shown. @param {SeatScene} scene */
export const categoriesInOrder = (scene) =>
  scene.tickets === undefined ? [entryOf(scene) ?? { seating: scene.seating, mine: scene.mine }] : (scene.categories ?? []);

/** The other categories whose maps are needed: those in the picture, and those with chosen seats. @param {SeatScene} scene */
export function othersOf(scene) {
  const drawn = [...(venueOf(scene)?.covered.keys() ?? categoriesAround(scene))];
  const chosen = categoriesInOrder(scene).filter(({ seating }) => seatsIn(seating)?.length);
  const wanted = [...drawn, ...chosen].map(({ seating }) => seating.sku);
  return (scene.categories ?? []).filter(({ seating: { sku } }) => sku !== scene.seating.sku && wanted.includes(sku));
}
