// Asks for a key.

import { keepKey } from "./api.js";
import { h, say } from "./ui/dom.js";
import { form, textField } from "./ui/forms.js";

const NO_KEY = "This is not a key. Paste all of it, with the name in front.";

/** @param {string} refusal of the key before @param {() => Promise<void>} unlock @returns {import("./types.js").View} */
export function signInView(refusal, unlock) {
  const key = textField("Key", { hint: "It stays in this tab until you close it.", type: "password", "data-focus": true });
  const asking = form("Open the console", [key.element], () => {
    if (!/^[!-~]+$/.test(key.text())) throw key.wrong(NO_KEY);
    keepKey(key.text());
    return unlock();
  });
  // The node's advice about the header is for programs.
  say(asking.problem, refusal.includes("Authorization") ? NO_KEY : refusal);
  const command = h("code", {}, "holdfast key create NAME --role merchant");
  const help = h("p", "soft", "No key? Ask the person who runs Holdfast for one. They make it with ", command, ".");
  return { title: "Sign in", element: h("div", "card stack sign-in", h("h1", { tabindex: -1 }, "Sign in"), asking.element, help) };
}
