// The shop's colour. Buttons get it as it is; text gets the nearest shade with the contrast that WCAG asks for.

const LEAST_CONTRAST = 4.6;
const BLACK = [0, 0, 0];
const WHITE = [255, 255, 255];
/** `--card` of the dark scheme. */
const DARK_CARD = [26, 28, 33];

/** @param {number[]} rgb */
function luminance(rgb) {
  const linear = (/** @type {number} */ part) => (part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4);
  const [red, green, blue] = rgb.map((part) => linear(part / 255));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** @param {number[]} one @param {number[]} other */
function contrast(one, other) {
  const ratio = (luminance(one) + 0.05) / (luminance(other) + 0.05);
  return Math.max(ratio, 1 / ratio);
}

/** @param {number[]} rgb @param {number[]} ground @param {number[]} towards */
function readable(rgb, ground, towards) {
  const shades = Array.from({ length: 20 }, (_, step) => rgb.map((part, at) => Math.round(part + ((towards[at] - part) * step) / 20)));
  return shades.find((shade) => contrast(shade, ground) >= LEAST_CONTRAST) ?? towards;
}

/** @param {string} colour As in CSS: a name, hex, rgb() or hsl(). */
export function useColour(colour) {
  if (!colour) return;
  const probe = document.body.appendChild(document.createElement("meta"));
  probe.style.color = colour;
  const rgb = probe.style.color ? /^rgba?\((\d+), (\d+), (\d+)/.exec(getComputedStyle(probe).color)?.slice(1).map(Number) : undefined;
  probe.remove();
  if (!rgb) return console.error(`The shop's colour is not understood: ${colour}`);
  const shades = {
    accent: rgb,
    "on-accent": contrast(rgb, WHITE) >= contrast(rgb, BLACK) ? WHITE : BLACK,
    "readable-light": readable(rgb, WHITE, BLACK),
    "readable-dark": readable(rgb, DARK_CARD, WHITE),
  };
  for (const [name, shade] of Object.entries(shades)) document.documentElement.style.setProperty(`--${name}`, `rgb(${shade})`);
}
