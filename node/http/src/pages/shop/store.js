// What survives a reload, and what the tabs of one browser share.

/** Reads a value, or writes one first. Where storage is off, the tab's history keeps it. @param {string} name @param {unknown} [value] */
export function stored(name, value) {
  const key = `holdfast ${name}`;
  try {
    if (value) localStorage[key] = JSON.stringify(value);
    return JSON.parse(localStorage[key]);
  } catch {
    if (value) history.replaceState({ ...history.state, [key]: value }, "");
    return history.state?.[key];
  }
}

export const randomId = () => crypto.getRandomValues(new Uint32Array(4)).join("-");
