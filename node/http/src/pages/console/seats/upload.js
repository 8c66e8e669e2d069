// Takes a file of seats. The node reads it, and the user sees the hall and chooses the categories that are sold.

import { OF_FILE, columnsOf } from "../sheet/options.js";
import { NOT_READY, upload } from "../sheet/upload.js";
import { fill, h, patch } from "../ui/dom.js";
import { Wrong, option } from "../ui/forms.js";
import { notice } from "../ui/parts.js";
import { counted } from "../ui/words.js";
import { venuePreview } from "./venue.js";

/** @import { Option } from "../sheet/options.js" */
/** @import { PlanPreview } from "../types.js" */

const HINT = "CSV or Excel with the columns Row, Seats and Category, or a plan of pretix.";
const NO_PICTURE = "These seats are too many for one picture, so buyers see one category at a time.";

/** @param {PlanPreview} read */
const isSheet = ({ outline }) => outline.headings.length > 0;

/** @param {PlanPreview} read */
const hasPositions = ({ categories }) => categories.length > 0 && categories.every(({ plan }) => plan.rows[0].at);

/** @param {PlanPreview} read */
const stageOf = ({ picture }) => picture?.plan.labels?.find(({ kind }) => kind === "stage");

/** @param {string} what @returns {Option<PlanPreview>} */
const column = (what) => ({
  label: `Column of the ${what}`,
  choices: (read) => [["", "Automatic"], ...columnsOf(read)],
  isOfTable: true,
  fits: isSheet,
});

/** @type {Record<string, Option<PlanPreview>>} */
const OPTIONS = {
  ...OF_FILE,
  "row-column": column("rows"),
  "seat-column": column("seats"),
  "from-column": column("first seats"),
  "to-column": column("last seats"),
  "zone-column": column("sections"),
  "category-column": column("categories"),
  "step-column": column("steps"),
  "status-column": column("statuses"),
  "on-sale": { label: "Statuses for sale", hint: "With commas between them.", isList: true, fits: isSheet },
  "off-sale": { label: "Statuses not for sale", hint: "With commas between them.", isList: true, fits: isSheet },
  blocked: { label: "Statuses to block", hint: "Besides sold, held and house seats.", isList: true, fits: isSheet },
  aisle: { label: "Width of an aisle", hint: "In the units of the file.", fits: (read) => !isSheet(read) },
  stage: { label: "Name of the stage", hint: "Empty: Stage. “none” hides it.", isNeeded: stageOf },
  focus: {
    label: "Sell from the stage outwards",
    // A negative number after a space would be taken for an option.
    hintFor: (value) =>
      "Otherwise the best seats are those near the file’s own stage, or in the middle of its first row. " +
      `If you tick it, a later “holdfast plan import” of this file needs --focus${value.replace(/^=(?!-)/, " ")}.`,
    ticked: (read) => `=${stageOf(read)?.at}`,
    fits: (read) => !isSheet(read) && hasPositions(read) && stageOf(read),
    isNeeded: () => true,
  },
};

/** @param {() => boolean} isTrain @param {() => void} follow a change of the categories */
export function planUpload(isTrain, follow) {
  /** All that the file has shown so far: the node leaves out those that are not sold. @type {Map<string, ReturnType<typeof option>>} */
  const boxes = new Map();
  const [summary, list] = [h("p", { role: "status" }), h("div", "options")];
  const [picture, notes] = [h("div", "unless-empty"), h("div", "unless-empty")];
  const choice = h("fieldset", {}, h("legend", {}, "Categories to sell"), list);
  const top = h("div", {}, h("h3", {}, "Preview"), summary);
  const body = h("div", { id: "venue", class: "stack", hidden: true }, top, notes, picture, choice);
  /** @type {PlanPreview | undefined} */
  let shown;
  /** @type {{end: () => void} | undefined} */
  let drawn;

  const unsold = () => [...boxes].flatMap(([name, { control }]) => (control.checked ? [] : name));
  const file = upload({
    path: "/v1/previews/plan",
    command: "plan import",
    picker: ["File of the seats", ".csv,.tsv,.txt,.xlsx,.json", HINT],
    options: OPTIONS,
    given: (chosen) => {
      const lacksStage = isTrain() && !chosen.some((text) => text.startsWith("--stage="));
      return [...unsold().map((name) => `--off-sale=${name}`), ...(lacksStage ? ["--stage=none"] : [])];
    },
    notes: notesOf,
    draw,
    forget: () => boxes.clear(),
  });

  /** @param {PlanPreview | undefined} read */
  function draw(read) {
    shown = read;
    const categories = read?.categories ?? [];
    const seats = new Map(categories.map(({ name, seats }) => [name, seats]));
    for (const [name, { control }] of boxes) if (control.checked && !seats.has(name) && seats.size > 0) boxes.delete(name);
    for (const name of seats.keys()) if (!boxes.has(name)) boxes.set(name, option(name, "", { checked: true, oninput: file.follow }));
    for (const [name, { note }] of boxes) patch(note, seats.has(name) ? counted(seats.get(name) ?? 0, "seat") : "Not sold");
    const wanted = [...boxes.values()].map(({ element }) => element);
    // A box that is put in again loses the focus.
    if (wanted.length !== list.children.length || wanted.some((box, at) => box !== list.children[at])) fill(list, wanted);
    [body.hidden, choice.hidden, top.hidden] = [boxes.size === 0, boxes.size < 2 && unsold().length === 0, seats.size === 0];

    const all = categories.reduce((sum, { seats }) => sum + seats, 0);
    const count = `${counted(all, "seat")}${seats.size > 1 ? ` in ${seats.size} categories` : ""}.`;
    patch(summary, h("b", {}, count), " Compare this with your own count.");
    const lines = (read ? notesOf(read) : []).map((note) => h("li", {}, file.worded(note)));
    patch(notes, lines.length > 0 && notice("info", h("ul", { "aria-label": "Notes" }, lines)));
    drawn?.end();
    const venue = seats.size > 0 ? venuePreview(read?.picture?.plan, categories, isTrain()) : undefined;
    drawn = venue;
    fill(picture, venue?.element);
    follow();
  }

  /** What the preview shows. Throws a `Wrong`. */
  async function read() {
    const { read: venue, wasShown, isUnchanged } = await file.read();
    if (!venue) throw file.picker.wrong("Choose the file with the seats.");
    if (!wasShown) throw new Wrong(NOT_READY);
    return { ...venue, isUnchanged };
  }

  const element = h("div", "stack", file.picker.element, file.fileLine, file.options, file.status, body);
  return { element, follow: file.follow, categories: () => shown?.categories ?? [], read, end: () => drawn?.end() };
}

/** @param {PlanPreview} read */
function notesOf({ notes, picture, problem }) {
  const own = notes.map((note) => note.replace(/^An import sells (the category .*) like any other\..*/, "Untick $1 to leave it out."));
  return picture || problem ? own : [...own, NO_PICTURE];
}
