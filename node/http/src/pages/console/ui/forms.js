// Fields with a label and a hint, and forms that show what is wrong at the field that it concerns.

import { isFailure } from "../api.js";
import { h, newId, say } from "./dom.js";
import { number } from "./words.js";

/** @import { Attributes, Child } from "./dom.js" */
/** @typedef {Attributes & {hint?: string, isOptional?: boolean}} Options */

export const UNKNOWN = "No clear answer came, so this may or may not be done. Try again here: it will not happen twice.";

/** Something that the user can correct. */
export class Wrong extends Error {
  /** @param {string} message @param {{control: HTMLElement, error: HTMLElement}} [place] */
  constructor(message, place) {
    super(message);
    this.place = place;
  }
}

/** The sentence for a failed attempt. A defect of the console is thrown on. @param {unknown} error */
export function explained(error) {
  if (isFailure(error)) return error.isUnknown ? UNKNOWN : error.message;
  if (error instanceof Wrong) return error.message;
  throw error;
}

/**
 * @template {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} Control
 * @param {string} label @param {Control} control @param {Options} options
 */
export function field(label, control, { hint, isOptional } = {}) {
  const [note, error] = [h("p", { id: newId(), class: "hint" }, hint), h("p", { id: newId(), class: "error" })];
  control.id = newId();
  control.setAttribute("aria-describedby", `${error.id} ${note.id}`);
  const clear = () => {
    control.ariaInvalid = null;
    say(error, "");
  };
  control.addEventListener("input", clear);
  const name = h("label", { for: control.id }, label, isOptional && h("span", "soft", " (optional)"));
  const wrong = (/** @type {string} */ message) => new Wrong(message, { control, error });
  return { element: h("div", "field", name, control, error, note), control, note, wrong, clear, text: () => control.value.trim() };
}

/** @param {string} label @param {Options} options */
export function textField(label, { hint, isOptional, ...attributes } = {}) {
  return field(label, h("input", { autocomplete: "off", ...attributes }), { hint, isOptional });
}

/**
 * A whole number. It has no points or commas, because 1.200 differs by country.
 * @param {string} label @param {number} least @param {number} most @param {Options} options
 */
export function numberField(label, least, most, options = {}) {
  const made = textField(label, { inputmode: least < 0 ? null : "numeric", class: "short", ...options });
  const read = () => {
    if (!made.text() && options.isOptional) return null;
    const digits = least < 0 ? made.text().replace(/^[-−+]/, "") : made.text();
    if (/^\d[\d.,]*[.,]\d+$/.test(digits)) throw made.wrong("Write only digits, without points or commas.");
    const size = /^(\d+|\d{1,3}([\s'’]\d{3})+)$/.test(digits) ? Number(digits.replace(/\D/g, "")) : Number.NaN;
    const value = /^[-−]/.test(made.text()) ? -size : size;
    if (value >= least && value <= most) return value;
    const range = least < 0 ? "" : most < 1e9 ? ` from ${least} to ${number(most)}` : ` of at least ${least}`;
    throw made.wrong(size > most ? "This is too much." : `Enter a whole number${range}.`);
  };
  return { ...made, read };
}

/**
 * A time in minutes, which may have a fraction. It gives milliseconds.
 * @param {string} label @param {number | null | undefined} ms @param {Options} options
 */
export function minutesField(label, ms, options) {
  const value = ms === null || ms === undefined ? "" : `${+(ms / 60_000).toFixed(2)}`;
  const made = textField(label, { inputmode: "decimal", class: "short", value, ...options });
  const read = () => {
    if (made.text() === value) return ms ?? null;
    if (!made.text() && options.isOptional) return null;
    if (!/^\d{1,7}([.,]\d{1,2})?$/.test(made.text())) throw made.wrong("Enter a number of minutes, such as 10 or 1.5.");
    return Math.round(Number(made.text().replace(",", ".")) * 60_000);
  };
  return { ...made, read };
}

/** @param {string} label @param {[value: string, text: string][]} choices @param {string} [chosen] @param {Options} [options] */
export function selectField(label, choices, chosen, options) {
  return field(
    label,
    h(
      "select",
      {},
      choices.map(([value, text]) => h("option", { value, selected: value === chosen }, text)),
    ),
    options,
  );
}

/** @param {string} label @param {string} hint @param {Attributes} attributes */
export function option(label, hint, attributes) {
  const [name, note] = [h("b", { id: newId() }, label), h("span", { id: newId(), class: "hint" }, hint)];
  const control = h("input", { type: "checkbox", "aria-labelledby": name.id, "aria-describedby": note.id, ...attributes });
  return { element: h("label", "option", control, h("span", {}, name, note)), control, note };
}

/** @param {string} legend @param {[value: string, label: string, hint: string][]} choices @param {string} chosen */
export function radios(legend, choices, chosen) {
  const name = newId();
  const options = choices.map(([value, label, hint]) => option(label, hint, { type: "radio", name, value, checked: value === chosen }));
  const element = h(
    "fieldset",
    {},
    h("legend", {}, legend),
    h(
      "div",
      "options",
      options.map((made) => made.element),
    ),
  );
  /** Calls `follow` now and after each change. @param {(value: string) => void} follow */
  const watch = (follow) => {
    element.addEventListener("change", () => follow(value()));
    follow(value());
  };
  const value = () => options.find(({ control }) => control.checked)?.control.value ?? "";
  /** Shows or hides a choice. If a hidden one was chosen, the next is. @param {string} choice @param {boolean} isOffered */
  const offer = (choice, isOffered) => {
    const place = options.findIndex(({ control }) => control.value === choice);
    options[place].element.hidden = !isOffered;
    if (!isOffered && value() === choice) options[place + 1].control.click();
  };
  return { element, value, watch, offer, wrong: (/** @type {string} */ message) => new Wrong(message) };
}

/** Fields side by side. @param {{element: HTMLElement}[]} fields */
export const pair = (...fields) =>
  h(
    "div",
    "pair",
    fields.map(({ element }) => element),
  );

/**
 * A form that is sent once at a time. `run` may throw a `Wrong` or a `Failure`.
 * @param {string} action the text of its button @param {Child[]} children @param {() => Promise<unknown> | unknown} run
 * @param {HTMLElement[]} buttons others, before its own
 */
export function form(action, children, run, ...buttons) {
  const problem = h("p", { class: "error", role: "alert" });
  const submit = h("button", "primary", action);
  const element = h("form", { class: "stack", novalidate: true }, ...children, problem, h("div", "buttons", buttons, submit));
  element.oninput = () => say(problem, "");
  element.onsubmit = async (event) => {
    event.preventDefault();
    if (submit.ariaDisabled) return;
    submit.ariaDisabled = "true";
    for (const error of element.querySelectorAll(".error")) error.textContent = "";
    for (const control of element.querySelectorAll("[aria-invalid]")) control.ariaInvalid = null;
    try {
      await run();
    } catch (error) {
      const place = error instanceof Wrong ? error.place : undefined;
      say(place?.error ?? problem, explained(error));
      if (place) place.control.ariaInvalid = "true";
      place?.control.focus();
    } finally {
      submit.ariaDisabled = null;
    }
  };
  return { element, problem, submit };
}
