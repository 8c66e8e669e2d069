// Has the node read a file or a typed text, again whenever that or an option changes. Only the answer for the present input is shown.

import { call, insist, isFailure } from "../api.js";
import { MAX_UPLOAD_BYTES, TYPING_MS, UPLOAD_WITHIN_MS } from "../limits.js";
import { h, patch } from "../ui/dom.js";
import { Wrong, textField } from "../ui/forms.js";
import { lacksHeadings, optionFields } from "./options.js";

/** @import { Reading } from "../types.js" */
/** @import { Option } from "./options.js" */
/** @typedef {{source: File | string, options: string[]}} Input */
/**
 * @template {Reading} R
 * @typedef {object} Kind
 * @property {string} path
 * @property {string} command that reads a larger file
 * @property {[label: string, accept: string, hint: string]} picker
 * @property {Record<string, Option<R>>} options
 * @property {(chosen: string[]) => string[]} given the options that the rest of the form gives
 * @property {() => string} [typed] what is read without a file
 * @property {(read: R) => Promise<void>} [prepare] asks the cluster what else the preview needs
 * @property {(read: R) => string[]} notes
 * @property {(read: R | undefined) => void} draw
 * @property {() => void} [forget] what was chosen for another table
 */

export const CHANGED = "The form was changed while it was checked. Look at the preview, and try again.";
export const NOT_READY = "The preview was not ready. Check it, and try again.";

/** How PNG, JPEG, GIF, WebP and PDF files begin. The node would take them for text, and ask for their encoding. */
const NO_TABLE = /^(\x89PNG|\xff\xd8\xff|GIF8[79]a|RIFF.{4}WEBP|%PDF-)/s;

/** @param {Input | undefined} one @param {Input} other */
const isSame = (one, other) => one?.source === other.source && one.options.join("\n") === other.options.join("\n");

/** What tells one table from another. @param {Reading} read */
const tableOf = (read) => JSON.stringify(lacksHeadings(read) ? read.outline.examples : read.outline.headings);

/** @template {Reading} R @param {Kind<R>} kind */
export function upload(kind) {
  const [label, accept, hint] = kind.picker;
  const picker = textField(label, { type: "file", accept, hint: `${hint} Up to ${MAX_UPLOAD_BYTES >> 20} MiB.` });
  const [fileLine, status] = [h("div", { class: "top file", hidden: true }), h("div", { class: "stack upload", role: "status" })];
  const fields = optionFields(kind.options, (name) => {
    if (name === "sheet") fields.reset(true);
    if (["sheet", "encoding"].includes(name) || name.endsWith("-column")) kind.forget?.();
    follow();
  });

  /** @type {File | undefined} */
  let file;
  /** What the page shows. Without `read`, there is no input or it could not be read. @type {Input & {read?: R, failure?: string}} */
  let shown = { source: "", options: [] };
  /** @type {Promise<void> | undefined} */
  let reading;
  let timer = 0;

  /** @returns {Input} */
  function input() {
    const source = file ?? (kind.typed?.().trim() ? kind.typed() : "");
    return { source, options: source ? [...fields.values(), ...kind.given(fields.values())] : [] };
  }
  const isCurrent = () => isSame(shown, input());

  function drawStatus() {
    const problems = (shown.failure ?? shown.read?.problem)?.split("\n").map((line) => h("p", "bad", fields.worded(line)));
    const again = shown.failure && h("button", { type: "button", class: "quiet", onclick: () => settle(true) }, "Read it again");
    const isBusy = reading !== undefined || !isCurrent();
    status.toggleAttribute("data-busy", isBusy);
    patch(status, isBusy ? h("p", {}, "Reading…") : [...(problems ?? []), again]);
  }

  /** One request at a time, because the node reads one file at a time. @param {boolean} isForced */
  async function catchUp(isForced) {
    for (let isStale = isForced || !isCurrent(); isStale; isStale = !isCurrent()) {
      const [asked, before] = [input(), shown];
      const answer = asked.source ? await ask(kind, asked) : {};
      if (!isSame(asked, input())) continue;
      // In another list, the chosen column may have the prices.
      const isAlike = answer.read && before.read && tableOf(answer.read) === tableOf(before.read);
      if (asked.source !== before.source && !isAlike) fields.reset(true);
      if (!isSame(asked, input())) continue;
      shown = { ...asked, ...answer };
      // After a failure the fields stay, because one of them may be its cause.
      if (!shown.failure) fields.show(shown.read, shown.read ? [shown.read.problem ?? "", ...kind.notes(shown.read)] : []);
      kind.draw(shown.read);
    }
  }

  /** Ends when the page shows the answer for the present input. */
  function settle(isForced = false) {
    clearTimeout(timer);
    reading ??= catchUp(isForced).finally(() => {
      reading = undefined;
      drawStatus();
    });
    drawStatus();
    return reading;
  }

  /** Reads again when the typing pauses. */
  function follow() {
    clearTimeout(timer);
    timer = setTimeout(settle, TYPING_MS);
    drawStatus();
  }

  /** @param {File} [chosen] */
  function take(chosen) {
    [file, shown] = [chosen, { source: "", options: [] }];
    // Otherwise a corrected file of the same name would not be noticed.
    picker.control.value = "";
    picker.clear();
    [picker.element.hidden, fileLine.hidden] = [file !== undefined, !file];
    const remove = h("button", { type: "button", onclick: () => take() }, "Remove the file");
    patch(fileLine, h("p", {}, h("b", {}, h("bdi", {}, file?.name))), remove);
    (file ? fileLine.querySelector("button") : picker.control)?.focus();
    fields.reset(false);
    fields.show(undefined, []);
    kind.forget?.();
    kind.draw(undefined);
    settle();
  }
  picker.control.onchange = () => take(picker.control.files?.[0]);

  /** The answer for the present input, and whether the user could see it before. Throws a `Wrong` if it is a refusal. */
  async function read() {
    const wasShown = isCurrent() && !shown.failure;
    await settle(shown.failure !== undefined);
    const problem = shown.failure ?? shown.read?.problem;
    if (problem) throw new Wrong(fields.worded(problem.split("\n")[0]));
    const settled = shown;
    return { read: shown.read, wasShown, isUnchanged: () => shown === settled && isCurrent() };
  }

  return { picker, fileLine, status, options: fields.element, worded: fields.worded, hasFile: () => file !== undefined, follow, read };
}

/** @template {Reading} R @param {Kind<R>} kind @param {Input} input @returns {Promise<{read?: R, failure?: string}>} */
async function ask({ path, command, options: known, prepare }, { source, options }) {
  const blob = new Blob([source]);
  if (blob.size > MAX_UPLOAD_BYTES)
    return { failure: `This is more than ${MAX_UPLOAD_BYTES >> 20} MiB. Import it on the command line, with \`holdfast ${command}\`.` };
  const file = await base64Of(blob);
  if (file === undefined) return { failure: "This file has changed or cannot be read. Remove it, and choose it again." };
  if (NO_TABLE.test(atob(file.slice(0, 16))))
    return { failure: "This is an image or a PDF, not a sheet or a plan that can be read. Remove it, and choose a CSV or Excel file." };
  try {
    const read = await insist(() => call(path, { method: "POST", body: { file, options }, within: UPLOAD_WITHIN_MS }));
    await prepare?.(read);
    return { read };
  } catch (error) {
    if (!isFailure(error)) throw error;
    const [, name, advice] = error.message.match(/ for '--([a-z-]+) .*?': (.*)"/) ?? [];
    return { failure: known[name] ? `In “${known[name].label}”, ${advice}` : error.message };
  }
}

/** @param {Blob} blob @returns {Promise<string | undefined>} */
function base64Of(blob) {
  return new Promise((done) => {
    const reader = new FileReader();
    reader.onloadend = () => done(reader.error ? undefined : (`${reader.result}`.split(",")[1] ?? ""));
    reader.readAsDataURL(blob);
  });
}
