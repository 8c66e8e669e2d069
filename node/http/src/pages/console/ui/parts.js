// The pieces that all views are made of.

import { address, go } from "../address.js";
import { h } from "./dom.js";
import { number } from "./words.js";

/** @import { Child } from "./dom.js" */

/** @param {string} text @param {string} tone */
export const chip = (text, tone) => h("span", { class: "chip", "data-tone": tone }, text);

/** @param {string} href @param {Child[]} children */
export const link = (href, ...children) => h("a", { href }, ...children);

/** A link that looks like a button. @param {string} href @param {string} text */
export const button = (href, text, isPrimary = false) => h("a", { href, class: isPrimary ? "button primary" : "button" }, text);

/** @param {string} tone @param {Child[]} children */
export const notice = (tone, ...children) => h("div", { class: "notice", "data-tone": tone }, ...children);

/** @param {string} heading @param {Child[]} children */
export const card = (heading, ...children) => h("section", "card stack", h("h2", {}, heading), ...children);

/** @param {string} title @param {{back?: [href: string, text: string], beside?: Child, below?: Child, actions?: Child}} more */
export function heading(title, { back, beside, below, actions } = {}) {
  const name = h("div", "name", h("h1", { tabindex: -1, dir: "auto" }, title), beside);
  const texts = h("div", {}, back && h("a", { href: back[0], class: "back" }, back[1]), name, below && h("p", "soft", below));
  return h("div", "heading", texts, h("div", "buttons", actions));
}

/** @param {[value: string, meaning: string, id?: string][]} all */
export const figures = (...all) =>
  h(
    "div",
    "card figures",
    all.map(([value, meaning, id]) => h("p", { id }, h("b", {}, value), ` ${meaning}`)),
  );

/** Pairs without a value are left out. @param {[name: string, value: Child][]} all */
export const facts = (...all) =>
  h(
    "dl",
    {},
    all.flatMap(([name, value]) => (value ? [h("dt", {}, name), h("dd", {}, value)] : [])),
  );

/** A cell with a number. On a phone it shows its heading too. @param {string} label @param {number | string} value */
export const amount = (label, value) =>
  h("td", { class: "amount", "data-label": label }, typeof value === "string" ? value : number(value));

/**
 * A heading that ends in `#` is that of numbers.
 * @param {string} label @param {(string | HTMLElement)[]} headings @param {HTMLElement[]} rows
 */
export function table(label, headings, rows) {
  const cell = (/** @type {string} */ text) => h("th", { scope: "col", class: text.endsWith("#") && "amount" }, text.replace(/#$/, ""));
  const head = h(
    "thead",
    {},
    h(
      "tr",
      {},
      headings.map((text) => (typeof text === "string" ? cell(text) : text)),
    ),
  );
  return rows.length > 0 && h("table", { "aria-label": label }, head, h("tbody", {}, rows));
}

/** A heading that only screen readers need. @param {string} text */
export const unseenHeading = (text) => h("th", { scope: "col" }, h("span", "unseen", text));

/**
 * Its buttons stay when they lead nowhere, so that they keep the focus.
 * @param {number} offset @param {number} size @param {number} all @param {(offset: number) => void} turn
 */
export function pager(offset, size, all, turn) {
  const last = Math.max(0, Math.ceil(all / size) - 1) * size;
  /** @type {[string, number][]} */
  const steps = [
    ["First", 0],
    ["Previous", Math.max(0, offset - size)],
    ["Next", Math.min(last, offset + size)],
    ["Last", last],
  ];
  const buttons = steps.map(([text, to]) =>
    h("button", { type: "button", "aria-disabled": to === offset && "true", onclick: () => turn(to) }, text),
  );
  const range = `${number(offset + 1)} to ${number(Math.min(all, offset + size))} of ${number(all)}`;
  return all > size && h("div", "top pager", h("p", { class: "soft", role: "status" }, range), h("div", "buttons", buttons));
}

/** @param {string} title @param {string} text @returns {import("../types.js").View} */
export function messageView(title, text, mayRetry = false) {
  const retry = mayRetry && h("button", { type: "button", onclick: () => go() }, "Try again");
  const buttons = h("div", "buttons", retry, button(address(["sales"]), "Go to the sales"));
  return { title, element: h("div", "card stack sign-in", h("h1", { tabindex: -1 }, title), h("p", {}, text), buttons) };
}
