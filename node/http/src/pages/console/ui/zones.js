// Times in a named time zone. The cluster keeps instants; the zone is a choice of this browser.

const STORED = "holdfast zone";
const DAY_MS = 86_400_000;

/** @type {Map<string, Intl.DateTimeFormat>} */
const formats = new Map();

/** @param {string} name @param {string} timeZone @param {Intl.DateTimeFormatOptions} options */
function format(name, timeZone, options) {
  const key = `${name} ${timeZone}`;
  const found = formats.get(key) ?? new Intl.DateTimeFormat("en-GB", { timeZone, hourCycle: "h23", ...options });
  formats.set(key, found);
  return found;
}

const OWN = Intl.DateTimeFormat().resolvedOptions().timeZone ?? "UTC";
export const ZONES = [...new Set(["UTC", OWN, ...Intl.supportedValuesOf("timeZone")])].sort();

let chosen = ZONES.find((name) => name === localStorage.getItem(STORED)) ?? OWN;

export const zone = () => chosen;

/** @param {string} name */
export function chooseZone(name) {
  chosen = name;
  localStorage.setItem(STORED, name);
}

/** @param {string} name */
export const zoneName = (name = chosen) => name.replaceAll("_", " ");

/** What the clocks of the zone show at an instant, as `2030-11-20T12:00:00`. @param {number} at @param {string} inZone */
export function wallTime(at, inZone = chosen) {
  const two = "2-digit";
  const parts = format("wall", inZone, { year: "numeric", month: two, day: two, hour: two, minute: two, second: two }).formatToParts(at);
  const { year, month, day, hour, minute, second } = Object.fromEntries(parts.map((part) => [part.type, part.value]));
  return `${year.padStart(4, "0")}-${month}-${day}T${hour}:${minute}:${second}`;
}

/** @param {number} at @param {string} inZone */
const offset = (at, inZone) => Date.parse(`${wallTime(at, inZone)}Z`) - Math.floor(at / 1000) * 1000;

/**
 * The instants at which the clocks of the zone show this time, earliest first: none in a skipped hour, two in a repeated one.
 * @param {string} wall as `2030-11-20T12:00` @param {string} inZone
 */
export function instants(wall, inZone = chosen) {
  const asUtc = Date.parse(`${wall}Z`);
  const offsets = new Set([-DAY_MS, 0, DAY_MS].map((shift) => offset(asUtc + shift, inZone)));
  const candidates = [...offsets].map((ahead) => asUtc - ahead);
  return candidates.filter((at) => at + offset(at, inZone) === asUtc).sort((a, b) => a - b);
}

/** As `UTC+5:30`. @param {number} at */
export function offsetName(at) {
  const minutes = Math.round(offset(at, chosen) / 60_000);
  const [hours, rest] = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60];
  return minutes === 0 ? "UTC" : `UTC${minutes < 0 ? "−" : "+"}${hours}${rest ? `:${`${rest}`.padStart(2, "0")}` : ""}`;
}

/** As `12:00:30`, with the offset if the clocks show this time twice. @param {number | string} time */
export function clock(time, withSeconds = true, withOffset = false) {
  const at = +new Date(time);
  const wall = wallTime(at);
  const shown = withSeconds ? wall.slice(11) : wall.slice(11).replace(/:00$/, "");
  return withOffset || instants(wall).length > 1 ? `${shown} ${offsetName(at)}` : shown;
}

/** As `20 Nov 2030, 12:00`, with seconds if it has any or they are wanted. @param {number | string} time */
export function moment(time, withSeconds = false, withOffset = false) {
  const day = format("day", chosen, { day: "numeric", month: "short", year: "numeric" }).format(new Date(time));
  return `${day}, ${clock(time, withSeconds, withOffset)}`;
}

/** As `Wed 20 Nov 2030, 12:00 UTC+1`. @param {number | string} time */
export function fullMoment(time) {
  return `${format("weekday", chosen, { weekday: "short" }).format(new Date(time))} ${moment(time, false, true)}`;
}
