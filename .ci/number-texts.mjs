// Copies the shop page's modules in a form that compresses better, by 1.5 KB.
//
// * The number of each text takes the place of its name: `t("shop")` becomes `t(1)`. `t` takes both forms.
// * The table of English texts becomes a list of names and a sorted list of texts, so that similar strings are neighbours.
// * Functions become arrows, which terser shortens further. So a module must not call one while it loads, before its definition.

import { cpSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { ENGLISH } from "../node/http/src/pages/shop/texts/en.js";

/** A call up to the end of its first argument, which may have one level of brackets. */
const CALL = /\b(?:t|counted|timed)\((?:[^,()]|\([^()]*\))*/g;
/** That argument, or a branch of it. */
const NAME = /(?<=^\w+\(| [?:] )"(\w+)"/g;
const FUNCTION = /^(export )?(async )?function (\w+)(\(.*\)) \{$/gm;

const [from, to] = process.argv.slice(2);
const sorted = Object.entries(ENGLISH).sort(([, a], [, b]) => Number(a > b) - Number(a < b));
const [names, texts] = [0, 1].map((column) => sorted.map((entry) => entry[column]));
const numbered = (/** @type {string} */ call) =>
  call.replace(NAME, (quoted, name) => (names.includes(name) ? `${names.indexOf(name)}` : quoted));

cpSync(from, to, { recursive: true });
for (const file of globSync("*.js", { cwd: to })) {
  const source = readFileSync(`${to}/${file}`, "utf8");
  writeFileSync(`${to}/${file}`, source.replace(CALL, numbered).replace(FUNCTION, "$1const $3 = $2$4 => {"));
}
if (texts.some((text) => text.includes("~"))) throw new Error("An English text has the separator ~.");
writeFileSync(
  `${to}/texts/en.js`,
  `const texts = ${JSON.stringify(texts.join("~"))}.split("~");
  export const ENGLISH = Object.fromEntries("${names.join(" ")}".split(" ").map((name, at) => [name, texts[at]]));`,
);
