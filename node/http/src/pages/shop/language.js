// Chooses the language, fills in texts, and writes numbers and times as the buyer's locale does.

import { now } from "./clock.js";
import { shop } from "./settings.js";
import { TEXTS } from "./texts/table.js";

/** @import { TextName } from "./texts/table.js" */

/** @param {string} locale */
const formatsOf = (locale) => ({
  number: new Intl.NumberFormat(locale),
  minute: new Intl.DateTimeFormat(locale, { timeStyle: "short" }),
  second: new Intl.DateTimeFormat(locale, { timeStyle: "medium" }),
  day: new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" }),
  locale,
});

let language = "en";
let formats = formatsOf(language);

/** The link's `lang` comes first, then the shop's language, then the browser's. Returns the language. */
export function chooseLanguage() {
  const primary = (tag = "") => tag.toLowerCase().split("-")[0];
  const isKnown = (tag = "") => /^[a-z]{2,3}$/.test(primary(tag)) && (primary(tag) in TEXTS || primary(tag) in shop.texts());
  const asked = [new URLSearchParams(location.search).get("lang") ?? "", shop.language()].find(isKnown);
  language = primary(asked ?? navigator.languages.find(isKnown) ?? "en");
  try {
    formats = formatsOf(navigator.languages.find((tag) => primary(tag) === language) ?? (asked ? language : navigator.language));
  } catch {
    formats = formatsOf(language);
  }
  return language;
}

/** @param {TextName} name @param {Record<string, string | number | undefined>} [values] */
export const t = (name, values) => phrase(TEXTS, name, values);

/**
 * A text of a table that has all languages.
 * @param {Record<string, Record<string, string>>} table @param {string} name @param {Record<string, string | number | undefined>} [values]
 */
export function phrase(table, name, values = {}) {
  const forms = String(shop.texts()[language]?.[name] ?? (table[language] ?? table.en)[name]).split("|");
  const written = (/** @type {string | number} */ value) => (typeof value === "number" ? formats.number.format(value) : value);
  return forms[values.count === 1 ? 0 : forms.length - 1].replace(/\{(\w+)\}/g, (_, key) => written(values[key] ?? ""));
}

/** Joins those that are there. @param {unknown[]} all */
export const sentences = (...all) => all.filter(Boolean).join(language === "zh" ? "" : " ");

/** Lets a name in Hebrew or Arabic run from right to left, without moving the words and numbers around it. @param {string} name */
export const isolated = (name) => (/[\u0590-\u08ff]/.test(name) ? `\u2068${name}\u2069` : name);

/** The offset from UTC, if the clocks show this time twice. @param {number} ms */
function offsetText(ms) {
  const behind = (/** @type {number} */ at) => new Date(at).getTimezoneOffset() * 60000;
  const turnedBack = behind(ms + 86400000) - behind(ms - 86400000);
  if (turnedBack <= 0 || behind(ms + turnedBack) === behind(ms - turnedBack)) return "";
  const parts = new Intl.DateTimeFormat(formats.locale, { timeZoneName: "shortOffset" }).formatToParts(ms);
  return ` ${parts.find(({ type }) => type === "timeZoneName")?.value}`;
}

const isToday = (/** @type {number} */ ms) => new Date(ms).toDateString() === new Date(now()).toDateString();

/** A time of day, with its date unless that is today. @param {number} ms */
export function timeText(ms) {
  const at = new Date(ms);
  return (!isToday(ms) ? formats.day : at.getSeconds() ? formats.second : formats.minute).format(at) + offsetText(ms);
}

/** The same with its preposition. @param {number} ms */
export const whenText = (ms) => t(isToday(ms) ? "atTime" : "onDay", { time: timeText(ms) });

/** A length of time, rounded down. @param {number} ms */
export function spanText(ms) {
  const [unit, unitMs] = ms < 120000 ? ["second", 1000] : ms < 7200000 ? ["minute", 60000] : ["hour", 3600000];
  return Math.floor(ms / unitMs).toLocaleString(formats.locale.startsWith(language) ? formats.locale : language, {
    style: "unit",
    unit,
    unitDisplay: "long",
  });
}

/** Empty once the time has come. @param {number} until */
export function countdown(until, from = now()) {
  const left = Math.ceil((until - from) / 1000);
  if (!(left > 0)) return "";
  const rest = new Date((left % 86400) * 1000).toISOString().slice(left < 3600 ? 14 : 11, 19);
  return left < 86400 ? rest : t("days", { count: Math.floor(left / 86400), rest });
}
