// Tells a buyer who looks elsewhere that an offer has come: in the tab's title, and by a notification if she allows it.

import { msOf } from "./clock.js";
import { t, timeText } from "./language.js";
import { isOffer } from "./orders.js";

/** @import { KeptOrder } from "./types.js" */

let announced = "";

export const mayAskToNotify = () => "Notification" in window && Notification.permission === "default";

/** @param {string} title @param {KeptOrder} [hold] */
export function announce(title, hold) {
  const offer = hold && isOffer(hold) ? hold : undefined;
  const whole = offer ? t("offerTitle", { title }) : title;
  if (document.title !== whole) document.title = whole;
  if (!offer || offer.id === announced) return;
  announced = offer.id;
  if (offer.replaces || !document.hidden || !("Notification" in window) || Notification.permission !== "granted") return;
  try {
    // With the tag, two tabs show one notification.
    const notice = new Notification(whole, { body: t("offerNotice", { time: timeText(msOf(offer.expires_at)) }), tag: offer.id });
    notice.onclick = () => window.focus();
  } catch {
    // Chrome on Android has notifications only for service workers. The title remains.
  }
}
