// Builds elements, and changes the page in place so that focus and selection survive each second. A string always becomes a text node, so
// markup in a title stays text.

/** @typedef {Node | string | false | null | undefined} Leaf */
/** @typedef {Leaf | Leaf[] | Leaf[][]} Child */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: never) => unknown)>} Attributes */

let ids = 0;

export const newId = () => `id${++ids}`;

/** @param {string} selector @param {ParentNode} within */
export const find = (selector, within = document) => /** @type {HTMLElement} */ (within.querySelector(selector));

/** @param {Child[]} children */
const nodes = (children) => children.flat(2).flatMap((child) => (child ? [typeof child === "string" ? new Text(child) : child] : []));

/**
 * An element. An attribute that is `false` or absent is left out, and a function is a handler.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {Attributes | string} attributes or only the classes @param {Child[]} children
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(typeof attributes === "string" ? { class: attributes || null } : attributes)) {
    if (typeof value === "function") Object.assign(element, { [name]: value });
    // The Content-Security-Policy forbids the attribute.
    else if (name === "style") element.style.cssText = `${value}`;
    else if (value !== false && value !== null && value !== undefined) element.setAttribute(name, value === true ? "" : `${value}`);
  }
  element.append(...nodes(children));
  return element;
}

/** Replaces the children. @param {HTMLElement} parent @param {Child[]} children */
export const fill = (parent, ...children) => parent.replaceChildren(...nodes(children));

/** Writes only a changed text: screen readers announce every write. @param {HTMLElement} element @param {string} text */
export function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * Makes the children of `parent` equal to these, and keeps each element that it can. One with `data-key` stays with its key. Of the
 * handlers only `onclick` is carried over, so fields do not belong here.
 * @param {HTMLElement} parent @param {Child[]} children
 */
export function patch(parent, ...children) {
  const focused = document.activeElement;
  patchChildren(parent, nodes(children));
  if (!(focused instanceof HTMLElement) || focused === document.activeElement) return;
  // A row that moves loses the focus. That of a button that is gone goes to the heading.
  (focused.isConnected ? focused : find("h1"))?.focus({ preventScroll: true });
}

/** @param {Node} node */
const identity = (node) => `${node.nodeName} ${node instanceof HTMLElement ? (node.dataset.key ?? "") : ""}`;

/** @param {Node} parent @param {Node[]} wanted */
function patchChildren(parent, wanted) {
  const present = /** @type {Map<string, Node[]>} */ (new Map());
  for (const node of parent.childNodes) present.set(identity(node), [...(present.get(identity(node)) ?? []), node]);
  const kept = wanted.map((node) => patchNode(present.get(identity(node))?.shift(), node));
  for (const node of [...present.values()].flat()) parent.removeChild(node);
  kept.forEach((node, place) => {
    if (parent.childNodes[place] !== node) parent.insertBefore(node, parent.childNodes[place] ?? null);
  });
}

/** @param {Node | undefined} old @param {Node} wanted */
function patchNode(old, wanted) {
  if (old instanceof HTMLElement && wanted instanceof HTMLElement) {
    for (const { name } of [...old.attributes]) if (!wanted.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of wanted.attributes) {
      if (name === "style") old.style.cssText = value;
      else if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    }
    old.onclick = wanted.onclick;
    patchChildren(old, [...wanted.childNodes]);
  } else if (old && old.nodeValue !== wanted.nodeValue) {
    old.nodeValue = wanted.nodeValue;
  }
  return old ?? wanted;
}

/** Hands the browser a file. @param {string} name @param {string[]} texts @param {string} type */
export function download(name, texts, type) {
  const href = URL.createObjectURL(new Blob(texts, { type }));
  h("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
