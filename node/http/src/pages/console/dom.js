// @ts-check
// Changes the page in place, so that focus and selection survive each second. Names may contain markup, so all text goes through `say`.

/** @param {string} selector @param {ParentNode} within */
export const find = (selector, within = document) => /** @type {HTMLElement} */ (within.querySelector(selector));

/** @param {string} selector */
export const input = (selector) => /** @type {HTMLInputElement} */ (find(selector));

/** Writes only a changed text: screen readers announce every write. @param {HTMLElement} element @param {string} text @param {string} [tone] */
export function say(element, text, tone) {
  if (element.textContent !== text) element.textContent = text;
  if (tone) element.dataset.tone = tone;
}

/**
 * Gives `list` one copy of a template for each item. An item keeps its element.
 * @template T
 * @param {HTMLElement} list @param {string} template @param {T[]} items
 * @param {(item: T) => string | number} keyOf @param {(row: HTMLElement, item: T) => void} fill
 */
export function rows(list, template, items, keyOf, fill) {
  const focused = document.activeElement;
  const wanted = new Map(items.map((item) => [String(keyOf(item)), item]));
  const present = new Map([...list.children].map((row) => [row.getAttribute("data-key") ?? "", row]));
  for (const [key, row] of present) if (!wanted.has(key)) row.remove();
  const blank = /** @type {HTMLTemplateElement} */ (find(template)).content.children[0];
  [...wanted].forEach(([key, item], place) => {
    const row = /** @type {HTMLElement} */ (present.get(key) ?? blank.cloneNode(true));
    row.dataset.key = key;
    if (list.children[place] !== row) list.insertBefore(row, list.children[place] ?? null);
    fill(row, item);
  });
  // A row that moves loses the focus.
  if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus({ preventScroll: true });
}

/** @param {number} [value] */
export const number = (value) => value?.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 }) ?? "–";

/** @param {number} value @param {string} noun */
export const counted = (value, noun) => `${number(value)} ${noun}${number(value) === "1" ? "" : "s"}`;

/** @param {number} [ms] */
export const millis = (ms) => (ms === undefined ? "–" : ms < 1000 ? `${number(ms)} ms` : `${number(ms / 1000)} s`);

/** @param {number | string} time */
export const clock = (time) => new Date(time).toLocaleTimeString("en-GB");
