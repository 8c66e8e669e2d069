// The check of a draw, which few buyers open. A shop's copy of the page calls the script of a later build, so `ProofHost` and
// `ProofScene` may only grow.

import { write } from "../dom.js";
import { canHash } from "../shuffle.js";
import { checkDraw, contradictsSaved, isComparable, verifyCommand } from "./check.js";
import { PROOF_TEXTS } from "./texts.js";

/** @import { Proof, ProofHost, ProofScene } from "../types.js" */

/** By the keys of the board's `changes`. @type {Record<string, keyof typeof PROOF_TEXTS | undefined>} */
const CHANGES = {
  hours: "changedHours",
  stock: "changedStock",
  items: "changedItems",
  presales: "changedPresales",
  limits: "changedLimits",
  halts: "changedHalts",
  removals: "changedRemovals",
  units: "changedUnits",
  returns: "changedStock",
};

const STYLE = `
#command { display: block; padding: 10px; border-radius: 8px; background: var(--bg); font-size: 13px; user-select: all }
#checked { color: var(--ink); font-weight: 600 }
#saved { display: block; padding: 4px 0; color: var(--soft) }`;

/** @param {ProofHost} host @returns {Proof} */
export function startProof(host) {
  const { root, english, t, sentences } = host;
  Object.assign(english, PROOF_TEXTS);
  document.head.append(Object.assign(document.createElement("style"), { textContent: STYLE }));
  const add = (/** @type {string} */ tag, /** @type {object} */ more) => root.appendChild(Object.assign(document.createElement(tag), more));
  const about = add("p", { id: "proof-text" });
  const check = add("button", { id: "check", type: "button", hidden: !canHash() });
  const result = add("p", { id: "checked", role: "status" });
  const aboutCommand = add("p", {});
  const command = add("code", { id: "command", dir: "ltr" });
  const download = add("a", { id: "saved", download: "frozen.json" });

  /** @param {ProofScene} scene */
  async function compute(scene) {
    if (check.ariaDisabled) return;
    check.ariaDisabled = "true";
    write(result, await checkDraw(host, scene, (progress) => write(result, progress)));
    check.ariaDisabled = null;
  }

  /** @param {ProofScene} scene */
  function warning(scene) {
    if (contradictsSaved(scene)) return t("boardDiffers");
    const names = Object.keys((isComparable(scene) && scene.board.changes) || {}).map((kind) => t(CHANGES[kind] ?? "changedOther"));
    return names.length ? t("drawChanged", { names: [...new Set(names)].join(", ") }) : "";
  }

  return (scene) => {
    const { board, place, saved, isTyped } = scene;
    const { drawn, beacon, number } = board.draw ?? {};
    const turn = place.rank !== undefined && t("proofTurn", { ticket: String(place.ticket), turn: place.rank + 1, count: drawn ?? 0 });
    const source = beacon ? t("proofBeacon", { beacon, number: number ?? "" }) : t("proofNoBeacon");
    write(about, sentences(turn, isTyped && t("wasTyped"), source));
    write(check, t("checkHere"));
    check.onclick = () => compute(scene);
    write(aboutCommand, t("checkCommand"));
    if (command.textContent !== verifyCommand(place)) write(result, "");
    write(command, verifyCommand(place));
    write(download, t("savedBoard"));
    download.hidden = !saved || Boolean(saved.draw?.seed);
    download.setAttribute("href", `data:application/json,${encodeURIComponent(JSON.stringify(saved))}`);
    return warning(scene);
  };
}
