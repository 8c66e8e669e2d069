// The dialog before every change: it names the effect, sends the call, and shows a refusal in the node's own words.

import { refresh } from "../address.js";
import { isFailure, newKey } from "../api.js";
import { fill, find, h, say } from "./dom.js";
import { explained, form } from "./forms.js";

/** @import { Act } from "../types.js" */

const NOTICE_MS = 6000;

const dialog = /** @type {HTMLDialogElement} */ (find("dialog"));
let notice = 0;

export const closeDialog = () => dialog.close();

/** A button that offers an act. @param {string} text @param {string} subject for screen readers @param {() => Act} act */
export function offer(text, subject, act) {
  return h("button", { type: "button", "aria-label": subject ? `${text}: ${subject}` : null, onclick: () => ask(act()) }, text);
}

/** A dialog that follows another gives the focus back to the button that opened the first. @param {HTMLElement} content */
export function showDialog(content) {
  dialog.close();
  fill(dialog, content);
  dialog.showModal();
}

/** @param {Act} act @param {() => void} [goBack] shows the dialog that has led to this one */
export function ask(act, goBack = closeDialog) {
  const key = newKey();
  const fields = h("fieldset", { class: "stack", hidden: !act.fields?.length }, act.fields);
  const back = h("button", { type: "button", onclick: () => (isUncertain ? closeDialog() : goBack()) }, "Back");
  const texts = [h("h2", { id: "question" }, act.question), h("p", { id: "effect", class: "soft" }, act.effect)];
  const asking = form(act.confirm, [texts, fields], run, back);
  // The user may have closed the dialog meanwhile, or opened another.
  const isShown = () => dialog.open && asking.element.isConnected;
  let isUncertain = false;

  async function run() {
    try {
      announce(await act.run(key));
      if (isShown()) dialog.close();
    } catch (error) {
      // "Not now" says nothing about an earlier attempt.
      if (isFailure(error) && isUncertain && error.status >= 429) error.isUnknown = true;
      if (!isShown())
        return announce(`${act.confirm}: ${isFailure(error) && error.isUnknown ? "the outcome is unknown." : explained(error)}`);
      // The next attempt must be the same request.
      if (isFailure(error) && error.isUnknown) {
        isUncertain = true;
        asking.submit.focus();
        fields.disabled = true;
      }
      throw error;
    } finally {
      refresh();
    }
  }

  asking.submit.classList.toggle("grave", act.isGrave === true);
  showDialog(asking.element);
}

/** @param {string} text */
export function announce(text) {
  say(find("#done"), text);
  clearTimeout(notice);
  notice = setTimeout(() => say(find("#done"), ""), NOTICE_MS);
}
