// Takes a list of items, typed, pasted or from a file, and asks for what cannot be known: the encoding, the columns, the decimal mark.

import { MAX_FILE_BYTES } from "../limits.js";
import { fill, h, patch } from "../ui/dom.js";
import { Wrong, field, option, selectField, textField } from "../ui/forms.js";
import { counted } from "../ui/words.js";
import { preview } from "./preview.js";
import { columnNames, readSheet } from "./read.js";
import { ENCODINGS, TOO_LARGE, decode, decodeAs } from "./text.js";

/** @import { Choices, Entry, Sheet } from "./read.js" */

const TYPING_MS = 200;
const HINT =
  "One on each line: its name, a comma and its units. Or paste cells of a spreadsheet, with headings such as SKU, Title and Units.";

/** @param {() => Pick<Choices, "prefix" | "mayLackUnits">} context what the rest of the form says */
export function itemsInput(context) {
  const typed = field(
    "Sizes or ticket kinds",
    h("textarea", { rows: 6, spellcheck: "false", placeholder: "EU 41, 80\nEU 42, 120\nEU 43, 100" }),
    { hint: HINT },
  );
  const picker = textField("Or choose a CSV file", { type: "file", accept: ".csv,.tsv,.txt,text/csv,text/plain", hint: "Up to 1 MiB." });
  const fileLine = h("div", { class: "top", hidden: true });
  const encoding = selectField("This file is not Unicode. Which of these reads right?", []);
  const columns = { sku: selectField("SKUs are in", []), title: selectField("Titles are in", []), units: selectField("Units are in", []) };
  const columnFields = h(
    "div",
    "pair",
    Object.values(columns).map(({ element }) => element),
  );
  const mark = selectField("How does the list write one thousand?", [
    ["", "Choose one"],
    [".", "1,000"],
    [",", "1.000"],
  ]);
  const leavesOut = option("Leave out the wrong lines", "Only the others are created.", {});
  const shown = preview();

  /** @type {{name: string, bytes: Uint8Array, text?: string, encoding?: string, problem?: string} | undefined} */
  let file;
  /** @type {Sheet | undefined} */
  let sheet;
  /** The headings for which the fields of the columns were made. */
  let headings = "";
  let timer = 0;
  /** How many wrong lines the last attempt to send the form showed. */
  let agreed = 0;

  const text = () => (file ? (file.text ?? (encoding.text() && decodeAs(file.bytes, encoding.text()))) || "" : typed.control.value);
  const problem = () => file?.problem ?? (!file && new Blob([text()]).size > MAX_FILE_BYTES ? TOO_LARGE : "");

  function update() {
    clearTimeout(timer);
    const chosen = { sku: Number(columns.sku.text()), title: Number(columns.title.text()), units: Number(columns.units.text()) };
    const read = (/** @type {Choices["columns"]} */ given) => readSheet(text(), { ...context(), mark: mark.text(), columns: given });
    sheet = problem() || !text().trim() ? undefined : read(headings ? chosen : undefined);
    const found = sheet ? columnNames(sheet.layout).join("\n") : "";
    if (found !== headings) {
      if (sheet && headings) sheet = read(undefined);
      headings = found;
      offerColumns();
    }
    columnFields.hidden = !headings;
    mark.element.hidden = !sheet || !(sheet.isAmbiguous || mark.text());
    draw();
  }

  function offerColumns() {
    for (const name of /** @type {const} */ (["sku", "title", "units"])) {
      const none = h("option", { value: -1 }, { sku: "None: make them from the titles", title: "None", units: "Choose one" }[name]);
      fill(
        columns[name].control,
        none,
        sheet && columnNames(sheet.layout).map((heading, value) => h("option", { value }, heading || `Column ${value + 1}`)),
      );
      columns[name].control.value = `${sheet?.layout.columns[name] ?? -1}`;
    }
  }

  function draw() {
    leavesOut.element.hidden = sheet?.problem !== "" || !sheet.entries.some(({ action }) => action === "wrong");
    shown.draw(sheet, problem());
  }

  /** @param {typeof file} chosen */
  function take(chosen) {
    file = chosen;
    const isLegacy = file !== undefined && file.text === undefined && !file.problem;
    fill(encoding.control, h("option", { value: "" }, "Choose one"), file && isLegacy && readings(file.bytes));
    encoding.element.hidden = !isLegacy;
    typed.element.hidden = file !== undefined;
    fileLine.hidden = !file;
    if (!file) picker.control.value = "";
    // They were answers about another list.
    mark.control.value = "";
    leavesOut.control.checked = false;
    const buttons = [
      h("button", { type: "button", onclick: () => drop(text()) }, "Edit as text"),
      h("button", { type: "button", onclick: () => drop("") }, "Remove the file"),
    ];
    patch(fileLine, h("p", {}, h("b", {}, file?.name), file?.encoding && `, in ${file.encoding}`), h("div", "buttons", buttons));
    update();
  }

  /** @param {string} instead */
  function drop(instead) {
    typed.control.value = instead;
    take(undefined);
    typed.control.focus();
  }

  picker.control.onchange = async () => {
    const [chosen] = picker.control.files ?? [];
    if (!chosen) return take(undefined);
    const bytes =
      chosen.size > MAX_FILE_BYTES
        ? undefined
        : await chosen.arrayBuffer().then(
            (buffer) => new Uint8Array(buffer),
            () => undefined,
          );
    const unread = { bytes: new Uint8Array(), problem: chosen.size > MAX_FILE_BYTES ? TOO_LARGE : "This file cannot be read." };
    take({ name: chosen.name, ...(bytes ? { bytes, ...decode(bytes) } : unread) });
  };
  /** Reads the list again when the typing pauses. */
  const follow = () => {
    clearTimeout(timer);
    timer = setTimeout(update, TYPING_MS);
  };
  typed.control.oninput = follow;
  for (const { control } of [encoding, mark, ...Object.values(columns)]) control.onchange = update;
  take(undefined);

  /**
   * The items to create. Throws a `Wrong` unless the list is as the preview shows it, and right.
   * @param {(entries: Entry[]) => Promise<void>} compare marks those that the cluster has already
   */
  async function read(compare) {
    update();
    if (problem()) throw (file ? picker : typed).wrong(problem());
    if (!encoding.element.hidden && !encoding.text()) throw encoding.wrong("Choose one, or save the file as “CSV UTF-8”.");
    const checked = sheet;
    if (!checked) throw file ? picker.wrong("This file is empty.") : typed.wrong("Enter at least one, or choose a file.");
    if (checked.problem) throw new Wrong(checked.problem);
    const having = (/** @type {Entry["action"]} */ action) => checked.entries.filter((entry) => entry.action === action);
    if (having("wrong").length === 0 || leavesOut.control.checked) {
      const wrongBefore = having("wrong").length;
      await compare(having("new"));
      draw();
      // Nobody has agreed to leave out lines that the preview did not show as wrong.
      if (having("wrong").length > wrongBefore && agreed !== having("wrong").length) leavesOut.control.checked = false;
    }
    agreed = having("wrong").length;
    if (agreed > 0 && !leavesOut.control.checked)
      throw new Wrong(`The preview shows ${counted(agreed, "wrong line")}. Nothing was created.`);
    return having("new");
  }

  const parts = [typed.element, picker.element, fileLine, encoding.element, columnFields, mark.element, shown.element, leavesOut.element];
  return { element: h("div", "stack", parts), follow, read };
}

/** An option for each encoding that fits, with the first words that depend on it. @param {Uint8Array} bytes */
function readings(bytes) {
  return Object.entries(ENCODINGS).flatMap(([value, name]) => {
    const words = decodeAs(bytes, value)
      ?.split(/[,;\t|\r\n"]/)
      .filter((cell) => /[^ -~]/.test(cell));
    return words ? [h("option", { value }, `${name}: ${words.slice(0, 3).join(", ").slice(0, 60)}`)] : [];
  });
}
