// Keeps the choice of a visitor who is not signed in, because the shop's sign-in loads the page anew, maybe in another tab.

import { seatPicker } from "./seating.js";
import { session } from "./session.js";
import { namedSku } from "./settings.js";
import { page } from "./state.js";
import { stored } from "./store.js";

/** @import { Draft } from "./types.js" */

const DRAFT_LASTS_MS = 3600000;
const DRAFT = `\ndraft ${namedSku()}`;

/** What this tab wrote last. Tabs that wrote at each drawing would wake each other without end. @type {string | undefined} */
let written;

/** @returns {Draft} */
function currentDraft() {
  const { picked, shown, quantity, counts, seatDraft } = page;
  return { picked, shown, quantity, counts: [...counts], seatDraft: seatPicker?.draft() ?? seatDraft };
}

/** Only the first call has an effect. */
export function restoreDraft() {
  if (written !== undefined) return;
  /** @type {{ at?: number, draft?: Draft }} */
  const { at = 0, draft } = stored(DRAFT) ?? {};
  if (draft && Date.now() - at < DRAFT_LASTS_MS) Object.assign(page, draft, { counts: new Map(draft.counts) });
  written = JSON.stringify(currentDraft());
}

export function keepDraft() {
  if (written === undefined) return;
  const draft = session.buyer ? undefined : currentDraft();
  const text = JSON.stringify(draft) ?? "";
  if (text !== written && (draft || stored(DRAFT)?.draft)) stored(DRAFT, { at: Date.now(), draft });
  written = text;
}
