// Writes CSV as `holdfast order export` does: no cell is a formula, whichever separator a spreadsheet assumes.

/** A reader may drop blanks and quotation marks before the sign. A sign between spaces, as in `Tee - M`, is no formula. */
const FORMULA = /^(?=[\t\r])|(?<=^|[,;\t|\n\r])(?=[\s"]*[=+\-@＝＋－＠])|(?<= )(?! )(?=[\s"]*[=+\-@＝＋－＠][^ ])/g;

/** @param {string} text */
export const guarded = (text) => text.replace(FORMULA, "'");

/** @param {(string | number | null | undefined)[]} cells @param {string} separator */
export const csvRow = (cells, separator) =>
  `${cells.map((cell) => `"${guarded(`${cell ?? ""}`).replaceAll('"', '""')}"`).join(separator)}\r\n`;

/** Hands the browser a file. CSV gets the byte-order mark that Excel needs. @param {string} name @param {string[]} lines */
export function download(name, lines, type = "text/csv") {
  const href = URL.createObjectURL(new Blob([type === "text/csv" ? "\ufeff" : "", lines.join("")], { type }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
