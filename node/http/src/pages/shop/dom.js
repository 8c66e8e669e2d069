// Small helpers for the document. Titles and the shop's texts are only ever set as text.

/** @param {string} id */
export function element(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`The page lacks #${id}`);
  return found;
}

/** Leaves an unchanged text alone: a screen reader would read it again. @param {Element | string} to Or its id. @param {string} [text] */
export function write(to, text = "") {
  const target = typeof to === "string" ? element(to) : to;
  if (target.textContent !== text) target.textContent = text;
}

/** @param {string} id @param {unknown} isShown */
export function show(id, isShown) {
  if (element(id).hidden === Boolean(isShown)) element(id).hidden = !isShown;
}

/** Adds or removes children at the end. @param {Element} parent @param {number} count @param {() => Element} make */
export function resize(parent, count, make) {
  while (parent.children.length < count) parent.append(make());
  while (parent.children.length > count) parent.lastElementChild?.remove();
  return [...parent.children];
}
