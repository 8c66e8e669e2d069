// Chooses the language, fills in texts, and writes numbers and times as the buyer's locale does.

import { now } from "./clock.js";
import { shop } from "./settings.js";
import { BUILT_IN, TEXTS } from "./translations.js";

/** @import { TextName } from "./texts/table.js" */

/** @param {string} locale */
const formatsOf = (locale) => ({
  number: new Intl.NumberFormat(locale),
  minute: new Intl.DateTimeFormat(locale, { timeStyle: "short" }),
  second: new Intl.DateTimeFormat(locale, { timeStyle: "medium" }),
  day: new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" }),
  locale,
});

const NAMES = Object.keys(TEXTS.en);
const PLURAL_FORMS = /** @type {const} */ (["zero", "one", "two", "few", "many", "other"]);
const TURNED_BY_MINUTES = [-60, -30, 30, 60];
const RIGHT_TO_LEFT = /Arab|Hebr|Thaa|Syrc|Nkoo|Adlm|Rohg/;

/** Without script and region. */
export let language = "en";
/** The keys of the texts in use, the most specific first. */
let tags = [language];
let isRightToLeft = false;
let formats = formatsOf(language);
/** A text may have a second wording for tickets, whose name ends with this. */
let wording = "";

/** @param {unknown} areTickets */
export function speakOf(areTickets) {
  wording = areTickets ? "Tickets" : "";
}

/** With its likely script and region; nothing for a malformed tag. @param {string} tag */
function localeOf(tag) {
  try {
    return new Intl.Locale(tag).maximize();
  } catch {
    return undefined;
  }
}

/** The keys of the texts that suit a reader of `tag`, best first. @param {string} tag */
function tagsFor(tag) {
  const { language, script, region } = localeOf(tag) ?? {};
  const known = [...Object.keys(shop.texts()), ...BUILT_IN].filter((key) => language && localeOf(key)?.language === language);
  const named = (/** @type {string} */ name) => known.filter((key) => key.toLowerCase() === name.toLowerCase());
  const hasScript = (/** @type {string} */ key) => localeOf(key)?.script === script;
  const general = known.filter((key) => !key.includes("-"));
  // Another region's texts are better than English, or than another script.
  const others = general.some(hasScript) ? [] : known.filter(hasScript);
  const specific = tag.includes("-") ? [`${language}-${region}`, `${language}-${script}`] : [];
  return [...[tag, ...specific].flatMap(named), ...others, ...general];
}

/** The link's `lang` comes first, then the shop's language, then the browser's. Returns the attributes of the document. */
export function chooseLanguage() {
  const isKnown = (/** @type {string} */ tag) => tagsFor(tag).length > 0;
  const asked = [new URLSearchParams(location.search).get("lang") ?? "", shop.language()].find(isKnown);
  tags = tagsFor(asked ?? navigator.languages.find(isKnown) ?? "en");
  const locale = localeOf(tags[0]);
  language = locale?.language ?? "en";
  isRightToLeft = RIGHT_TO_LEFT.test(locale?.script ?? "");
  const own = navigator.languages.find((tag) => localeOf(tag)?.language === language);
  formats = formatsOf(own ?? asked ?? (localeOf(navigator.language) ? navigator.language : language));
  return { lang: tags[0], dir: isRightToLeft ? "rtl" : "ltr" };
}

/** The shop's text of this name in the buyer's language, if it has one. @param {string} name */
export const ownText = (name) => tags.map((tag) => shop.texts()[tag]?.[name]).find((text) => typeof text === "string");

/** Two forms are for 1 and for the rest. More are the plural forms of the language. @param {string[]} forms @param {unknown} count */
function formFor(forms, count) {
  const last = forms[forms.length - 1];
  if (forms.length < 3) return count === 1 ? forms[0] : last;
  const rules = new Intl.PluralRules(tags[0]);
  const used = PLURAL_FORMS.filter((form) => rules.resolvedOptions().pluralCategories.includes(form));
  return forms[used.indexOf(rules.select(Number(count)))] ?? last;
}

/**
 * `.ci/bundle` puts the number of a text in place of its name.
 * @param {TextName} name @param {Record<string, string | number | undefined>} [values]
 */
export const t = (name, values) => phrase(TEXTS, NAMES[Number(name)] ?? name, values);

/**
 * A text of a table that has all languages.
 * @param {Record<string, Record<string, string>>} table @param {string} name @param {Record<string, string | number | undefined>} [values]
 */
export function phrase(table, name, values = {}) {
  const translated = ownText(name + wording) ?? ownText(name) ?? table[language]?.[name + wording] ?? table[language]?.[name];
  const written = (/** @type {string | number} */ value) => (typeof value === "number" ? formats.number.format(value) : apart(value));
  const form = formFor((translated ?? table.en[name + wording] ?? table.en[name]).split("|"), values.count);
  const text = form.replace(/\{(\w+)\}/g, (_, key) => written(values[key] ?? ""));
  return translated === undefined && isRightToLeft && text ? `\u2066${text}\u2069` : text;
}

export const unitsText = (/** @type {number} */ count) => t("units", { count });

/** A text that may use a `{count}`, or the same as `{units}` with its noun. @param {TextName} name @param {number} count */
export const counted = (name, count) => t(name, { count, units: unitsText(count) });

/** On a page from right to left, a name or a price keeps its own direction. @param {string} text */
export const apart = (text) => (isRightToLeft && text ? `\u2068${text}\u2069` : text);

/** Joins those that are there. @param {string} between @param {unknown[]} all */
export const joined = (between, ...all) => all.filter(Boolean).join(between);

/** Neighbours in English become one run from left to right. @param {unknown[]} all */
export const sentences = (...all) => joined(["zh", "ja"].includes(language) ? "" : " ", ...all).replaceAll("\u2069 \u2066", " ");

/** Lets a name in Hebrew or Arabic run from right to left, without moving the words and numbers around it. @param {string} name */
export const isolated = (name) => (/[\u0590-\u08ff]/.test(name) ? `\u2068${name}\u2069` : apart(name));

/** The offset from UTC, if the clocks show this time twice. @param {number} ms */
function offsetText(ms) {
  if (TURNED_BY_MINUTES.every((by) => formats.day.format(ms + by * 60000) !== formats.day.format(ms))) return "";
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

/** A text whose `{time}` has a preposition. @param {TextName} name @param {number} ms */
export const timed = (name, ms) => t(name, { time: whenText(ms) });

/** A length of time, rounded down. @param {number} ms */
export function spanText(ms) {
  const [unit, unitMs] = ms < 120000 ? ["second", 1000] : ms < 7200000 ? ["minute", 60000] : ["hour", 3600000];
  return Math.floor(ms / unitMs).toLocaleString(formats.locale.startsWith(language) ? formats.locale : tags[0], {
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
