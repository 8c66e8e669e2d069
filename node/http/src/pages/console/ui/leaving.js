// Asks before a form with unsaved entries is left, by a link, the browser's buttons or a reload.

import { go } from "../address.js";
import { ask } from "./acts.js";

/** @type {HTMLElement | undefined} */
let edited;

const isUnsaved = () => edited?.isConnected === true;

/** @param {HTMLElement} form */
export function guarded(form) {
  form.addEventListener("input", () => {
    edited = form;
  });
  return form;
}

/** Whether the view stays for now. Its address is then put back, and a dialog offers the new one. @param {HashChangeEvent} change */
export function holdsBack({ oldURL, newURL }) {
  if (!isUnsaved()) return false;
  history.replaceState(null, "", oldURL);
  ask({
    question: "Leave without saving?",
    effect: "What you have entered on this page is lost.",
    confirm: "Leave the page",
    isGrave: true,
    run: async () => {
      history.replaceState(null, "", newURL);
      go();
      return "";
    },
  });
  return true;
}

export function markSaved() {
  edited = undefined;
}

// A form that is saved calls `go`, unless it stays on the page.
addEventListener("reopen", markSaved);
addEventListener("beforeunload", (event) => {
  if (isUnsaved()) event.preventDefault();
});
