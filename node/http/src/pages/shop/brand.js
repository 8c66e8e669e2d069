// The shop's logo, stylesheet and legal links.

import { element, show } from "./dom.js";
import { ownText, t } from "./language.js";
import { shop } from "./settings.js";

const LINK_PROTOCOLS = ["https:", "http:", "mailto:", "tel:"];

/** Call it once, when the settings are known. */
export function drawBrand() {
  if (shop.logo()) Object.assign(element("logo"), { alt: t("shop"), src: shop.logo(), onerror: () => show("logo", false) });
  show("logo", shop.logo());
  // In the body it outranks the styles for seats, which come later.
  const href = shop.stylesheet();
  if (href) document.body.append(Object.assign(document.createElement("link"), { rel: "stylesheet", href }));
  for (const { text, url } of shop.links()) {
    // In a new tab, so that this one keeps following her place.
    const link = Object.assign(document.createElement("a"), { href: url, target: "_blank", textContent: ownText(text) ?? text });
    if (text && url && LINK_PROTOCOLS.includes(link.protocol)) element("links").append(link);
    else console.error(`A link of the shop needs a text and a web, mail or phone address: ${text} ${url}`);
  }
  show("links", element("links").children.length);
}
