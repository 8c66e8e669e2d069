// How a seat looks, on both pages. A colour is always a free seat of a category, and grey is never free. Size, shape and marks say the
// same without colour.

/**
 * @typedef {object} Tone
 * @property {string} fill A CSS variable.
 * @property {string} [ink] With it, a seat shows its name or `mark`.
 * @property {string} [mark]
 * @property {number} [size] As a share of the distance between seats.
 * @property {number[]} [corners] Their radii, as shares of the size. Default: a circle.
 * @property {boolean} [isHollow]
 * @property {boolean} [isFaint]
 * @property {boolean} [standsOut] It lies on top, and stays visible in a stadium.
 */

/** Light and dark. */
const CATEGORY_COLOURS = [
  ["#2563eb", "#6ea8fe"],
  ["#d12d6b", "#f783ac"],
  ["#15803d", "#51cf66"],
  ["#b86000", "#fcb33d"],
  ["#8b3fe0", "#c19bfc"],
  ["#0b7f94", "#3bd0e0"],
  ["#6b7a0b", "#c5d94a"],
  ["#8a4b38", "#dba58f"],
];
const GREYS = { taken: ["#b9bcbd", "#50555f"], blocked: ["#4b4f57", "#b4b9c2"] };
const SHAPES = [[0.5], [0.2], [0.12, 0.12, 0.5, 0.5]];

/** @satisfies {Record<string, Tone>} */
export const TONES = {
  unsold: { fill: "--seat-taken", size: 0.22 },
  taken: { fill: "--seat-taken", size: 0.5 },
  held: { fill: "--soft", size: 0.62, isHollow: true },
  blocked: { fill: "--seat-blocked", ink: "--card", size: 0.7, corners: [0.1], mark: "×" },
  /** Nothing is known of it, so it must look neither free nor taken. */
  plain: { fill: "--seat-taken", ink: "--ink", size: 0.72, isHollow: true },
  mine: { fill: "--ink", ink: "--card", size: 0.96, mark: "★", standsOut: true },
  chosen: { fill: "--ink", ink: "--card", size: 0.96, mark: "✓", standsOut: true },
};

/** A free seat of the category that has this place in its venue. @param {number} place @returns {Tone} */
export const freeTone = (place) => ({
  fill: `--seat-${(place % CATEGORY_COLOURS.length) + 1}`,
  ink: "--card",
  size: 0.84,
  corners: SHAPES[place % SHAPES.length],
});

/** A sample for a legend. @param {Tone} tone */
export function swatch({ fill, ink, mark = "", size = 0.86, corners = [0.5], isHollow }) {
  const sample = document.createElement("i");
  sample.ariaHidden = "true";
  // The console's Content-Security-Policy allows styles only this way.
  sample.style.cssText = `display: inline-block; flex: none; box-sizing: border-box; width: 16px; height: 16px; scale: ${size / 0.86};
    border-radius: ${corners.map((share) => `${100 * share}%`).join(" ")}; font: 700 11px/16px system-ui; text-align: center;
    ${isHollow ? "border: 3px solid" : "background:"} var(${fill}); color: var(${ink ?? fill}); forced-color-adjust: none`;
  sample.textContent = mark;
  return sample;
}

export const darkScheme = matchMedia("(prefers-color-scheme: dark)");

function setColours() {
  const [{ style }, scheme] = [document.documentElement, Number(darkScheme.matches)];
  for (const [at, colours] of CATEGORY_COLOURS.entries()) style.setProperty(`--seat-${at + 1}`, colours[scheme]);
  for (const [name, colours] of Object.entries(GREYS)) style.setProperty(`--seat-${name}`, colours[scheme]);
}

darkScheme.addEventListener("change", setColours);
setColours();
