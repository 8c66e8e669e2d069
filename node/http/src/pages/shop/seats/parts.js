// Makes the elements of the choice of seats. Names of rows, seats and stops are only ever set as text.

import { resize, write } from "../dom.js";
import { say } from "./choice.js";

/** @import { SeatTextName } from "./texts.js" */

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {object} [properties] @param {(Node | string)[]} children
 */
export function make(tag, properties = {}, ...children) {
  const made = document.createElement(tag);
  Object.assign(made, properties);
  made.append(...children);
  return made;
}

/** @param {SeatTextName} name @param {HTMLElement} control Needs an id. */
export const field = (name, control) => make("div", { className: "field" }, make("label", { htmlFor: control.id }, say(name)), control);

/** Gives a select these values and texts. Its value stays if it can. @param {HTMLSelectElement} select @param {string[][]} entries */
export function fillSelect(select, entries, wanted = select.value) {
  for (const [at, option] of resize(select, entries.length, () => new Option()).entries()) {
    if (option.getAttribute("value") !== entries[at][0]) option.setAttribute("value", entries[at][0]);
    write(option, entries[at][1]);
  }
  const at = entries.findIndex(([value]) => value === wanted);
  if (select.selectedIndex !== Math.max(at, 0)) select.selectedIndex = Math.max(at, 0);
}
