// Copies the shop page's modules, with the number of each text in place of its name: `t("shop")` becomes `t(1)`.
//
// The page then has most names only once, in the table of English texts, which saves 1 KB when compressed. `t` takes both forms.

import { cpSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { ENGLISH } from "../node/http/src/pages/shop/texts/en.js";

/** A call up to the end of its first argument, which may have one level of brackets. */
const CALL = /\b(?:t|counted)\((?:[^,()]|\([^()]*\))*/g;
/** That argument, or a branch of it. */
const NAME = /(?<=^\w+\(| [?:] )"(\w+)"/g;

const [from, to] = process.argv.slice(2);
const names = Object.keys(ENGLISH);
const numbered = (/** @type {string} */ call) =>
  call.replace(NAME, (quoted, name) => (names.includes(name) ? `${names.indexOf(name)}` : quoted));

cpSync(from, to, { recursive: true });
for (const file of globSync("*.js", { cwd: to })) {
  writeFileSync(`${to}/${file}`, readFileSync(`${to}/${file}`, "utf8").replace(CALL, numbered));
}
