// Small helpers for the document. Titles and the shop's texts are only ever set as text.

/** @param {string} id */
export function element(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`The page lacks #${id}`);
  return found;
}

/** Leaves what is unchanged alone: a screen reader would read it again. @param {Element} target @param {object} properties */
export function update(target, properties) {
  for (const [key, value] of Object.entries(properties)) if (Reflect.get(target, key) !== value) Reflect.set(target, key, value);
}

/** @param {Element | string} to Or its id. @param {string} [textContent] */
export const write = (to, textContent = "") => update(typeof to === "string" ? element(to) : to, { textContent });

/** @param {string} id @param {unknown} isShown */
export const show = (id, isShown) => update(element(id), { hidden: !isShown });

/** Adds or removes children at the end. @param {Element} parent @param {number} count @param {() => Element} make */
export function resize(parent, count, make) {
  while (parent.children.length < count) parent.append(make());
  while (parent.children.length > count) parent.lastElementChild?.remove();
  return [...parent.children];
}
