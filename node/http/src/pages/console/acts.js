// @ts-check
// The dialog before every change: it names the effect, sends the call, and shows a refusal in the node's own words.

import { call } from "./api.js";
import { find, input, say } from "./dom.js";

/** A node may take 15 s to answer a change of members. */
const ANSWER_WITHIN_MS = 20_000;
const NOTICE_MS = 5000;
const UNKNOWN = "No answer came, so this may or may not be done. Try again in this dialog: it will not happen twice.";

const dialog = /** @type {HTMLDialogElement} */ (find("dialog"));
let notice = 0;

/** Lets a button offer an act. @param {HTMLElement} button @param {string} text @param {string} subject @param {Act} act */
export function offer(button, text, subject, act) {
  say(button, text);
  button.setAttribute("aria-label", `${text}: ${subject}`);
  button.onclick = () => ask(act);
}

/** @param {Act} act */
function ask(act) {
  // One key for each opening of the dialog, so that a repeated adjustment counts once.
  const idempotencyKey = act.adjusts ? `console-${crypto.getRandomValues(new Uint32Array(4)).join("-")}` : undefined;
  const form = /** @type {HTMLFormElement} */ (find("#act"));
  const confirm = find("#confirm");

  /** @param {SubmitEvent} event */
  async function submit(event) {
    event.preventDefault();
    if (confirm.ariaDisabled) return;
    confirm.ariaDisabled = "true";
    const body = act.adjusts ? { delta: input("#delta").valueAsNumber, reason: input("#reason").value } : act.body;
    const answer = await call(act.path, { within: ANSWER_WITHIN_MS, method: act.method ?? "POST", body, idempotencyKey });
    const isDone = answer.status === 200;
    const done = typeof act.done === "string" ? act.done : act.done(answer.body);
    // The operator may have closed the dialog meanwhile, or opened another.
    if (!dialog.open || form.onsubmit !== submit) return announce(isDone ? done : `${act.confirm}: ${answer.body.detail ?? "no answer."}`);
    confirm.ariaDisabled = null;
    if (!isDone) return say(find("#act-problem"), answer.body.detail ?? UNKNOWN);
    dialog.close();
    announce(done);
  }

  form.reset();
  form.onsubmit = submit;
  confirm.ariaDisabled = null;
  find("fieldset").toggleAttribute("disabled", !act.adjusts);
  say(find("#question"), act.question);
  say(find("#effect"), act.effect);
  say(find("#act-problem"), "");
  say(confirm, act.confirm);
  dialog.showModal();
}

/** @param {string} text */
function announce(text) {
  say(find("#done"), text);
  clearTimeout(notice);
  notice = setTimeout(() => say(find("#done"), ""), NOTICE_MS);
}

find("#cancel").onclick = () => dialog.close();
