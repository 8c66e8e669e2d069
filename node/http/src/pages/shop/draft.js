// Keeps the buyer's choice for a reload, and for the shop's sign-in, which loads the page anew, maybe in another tab.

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

/** Only the first call has an effect. The choice of one buyer is not shown to the next. @param {unknown} signedIn */
export async function restoreDraft(signedIn) {
  if (written !== undefined) return;
  /** @type {{ at?: number, buyer?: string, draft?: Draft }} */
  const { at = 0, buyer, draft } = stored(DRAFT) ?? {};
  if (draft && Date.now() - at < DRAFT_LASTS_MS) {
    if (buyer) await signedIn;
    if (!buyer || buyer === session.buyer) Object.assign(page, draft, { counts: new Map(draft.counts) });
  }
  written = JSON.stringify(["", currentDraft()]);
}

/** The change of an offer is no draft: it begins anew with what the offer has. */
export function keepDraft() {
  if (written === undefined || page.changing) return;
  const [{ buyer }, draft] = [session, currentDraft()];
  const text = JSON.stringify([buyer, draft]);
  if (text !== written) stored(DRAFT, { at: Date.now(), buyer, draft });
  written = text;
}
