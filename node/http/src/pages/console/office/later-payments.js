// Lists the payments that arrive after a call-off. They have bought nothing, so no cancel in the list of refunds has them.

import { address } from "../address.js";
import { call, unless, withQuery } from "../api.js";
import { ROWS_ON_A_PAGE } from "../limits.js";
import { recordTable } from "../orders/refunds.js";
import { h, patch } from "../ui/dom.js";
import { button, card } from "../ui/parts.js";
import { counted } from "../ui/words.js";

/** @import { Catalog } from "../sales/catalog.js" */
/** @import { RefundRecord, RefundRecords, Row } from "../types.js" */

const DUE = "These have bought nothing, and are due whole. The file above lacks them.";

/** @param {string} sku @param {number} from a log index */
async function readFrom(sku, from) {
  const read = { records: /** @type {RefundRecord[]} */ ([]), next: from };
  for (let cursor = /** @type {string | undefined} */ (""); cursor !== undefined; ) {
    /** @type {RefundRecords} */
    const page = await call(withQuery("/v1/refunds", { sku, from, cursor }));
    if (cursor === "") read.next = page.next_index;
    read.records.push(...page.refunds.filter(({ whole_payment, earlier }) => whole_payment || earlier));
    cursor = page.next;
  }
  return read;
}

/** @param {string} sku @param {Catalog} items */
export function laterPayments(sku, items) {
  const element = h("div", { id: "later-payments", class: "unless-empty" });
  let known = { since: 0, next: 0, payments: /** @type {RefundRecord[]} */ ([]) };
  let isReading = false;

  /** Reads only the records that are new. @param {Row} row @param {() => void} onPaid called when a listed cancel has got its payment */
  async function refresh({ halt, call_off }, onPaid) {
    if (isReading) return;
    if (!halt || !call_off || call_off === "running") return patch(element);
    if (known.since !== halt.index) known = { since: halt.index, next: halt.index, payments: [] };
    isReading = true;
    // After a failure the next refresh tries again.
    const read = await readFrom(sku, known.next).catch(unless());
    isReading = false;
    if (!read) return;
    if (read.records.some(({ earlier }) => earlier)) onPaid();
    const payments = [...read.records.filter(({ whole_payment, settled }) => whole_payment && !settled), ...known.payments];
    known = { ...known, next: read.next, payments };
    const top = h("div", "top", h("p", "soft", DUE), button(address(["refunds"], { sku, since: halt.since }), "All refund records"));
    const title = `${counted(payments.length, "payment")} after the call-off`;
    patch(element, payments.length > 0 && card(title, top, recordTable(title, payments.slice(0, ROWS_ON_A_PAGE), items)));
  }

  return { element, refresh };
}
