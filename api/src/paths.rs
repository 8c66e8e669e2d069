//! Every path as a router's pattern, with `{…}` for parameters, and [`fill`] to make a caller's path of it.

use std::borrow::Cow;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// Create and list SKUs.
pub const SKUS: &str = "/v1/skus";
/// Read, patch and remove a SKU.
pub const SKU: &str = "/v1/skus/{sku}";
/// Add or remove stock, and block or unblock seats.
pub const ADJUSTMENTS: &str = "/v1/skus/{sku}/adjustments";
/// Stop the sale of a SKU.
pub const CLOSE: &str = "/v1/skus/{sku}/close";
/// Resume the sale of a SKU.
pub const OPEN: &str = "/v1/skus/{sku}/open";
/// Pause a sale, and with it its holds.
pub const PAUSE: &str = "/v1/skus/{sku}/pause";
/// End a pause.
pub const RESUME: &str = "/v1/skus/{sku}/resume";
/// Put a sale off.
pub const POSTPONE: &str = "/v1/skus/{sku}/postpone";
/// Call a sale off, or read how far that is.
pub const CALL_OFF: &str = "/v1/skus/{sku}/call-off";
/// Retire a SKU whose sale is over.
pub const RETIRE: &str = "/v1/skus/{sku}/retire";
/// Audit a SKU: where every unit is.
pub const AUDIT: &str = "/v1/skus/{sku}/audit";
/// Audit all SKUs, page by page.
pub const AUDITS: &str = "/v1/audits";
/// Read how many units of a SKU are left.
pub const AVAILABILITY: &str = "/v1/skus/{sku}/availability";
/// Read which seats of a SKU are free.
pub const MAP: &str = "/v1/skus/{sku}/map";
/// Add a seating plan.
pub const PLANS: &str = "/v1/plans";
/// Read a seating plan.
pub const PLAN: &str = "/v1/plans/{id}";
/// Set, read and join the line of a SKU.
pub const LINE: &str = "/v1/skus/{sku}/line";
/// Read the receipts of a line.
pub const ROLL: &str = "/v1/skus/{sku}/line/roll";
/// Draw a line.
pub const DRAW: &str = "/v1/skus/{sku}/line/draw";
/// List the places of a line, and remove that of a buyer.
pub const PLACES: &str = "/v1/skus/{sku}/line/places";
/// Remove many buyers from a line.
pub const REMOVALS: &str = "/v1/skus/{sku}/line/removals";
/// Read the largest groups of places in a line that share a tag.
pub const TAGS: &str = "/v1/skus/{sku}/line/tags";
/// Post and clear the notice of a line.
pub const NOTICE: &str = "/v1/skus/{sku}/line/notice";
/// Read, lower and leave a place in a line.
pub const PLACE: &str = "/v1/places/{place}";
/// Change the choices of a place.
pub const PLACE_CHOICES: &str = "/v1/places/{place}/choices";
/// Create and list orders.
pub const ORDERS: &str = "/v1/orders";
/// Create many independent orders.
pub const ORDERS_BATCH: &str = "/v1/orders/batch";
/// Confirm many held orders.
pub const ORDERS_CONFIRMS: &str = "/v1/orders/confirms";
/// Read an order.
pub const ORDER: &str = "/v1/orders/{id}";
/// The events of an order.
pub const ORDER_HISTORY: &str = "/v1/orders/{id}/history";
/// Confirm a held order: its units are sold.
pub const CONFIRM: &str = "/v1/orders/{id}/confirm";
/// Release a held order: its units go back to stock.
pub const RELEASE: &str = "/v1/orders/{id}/release";
/// Cancel a confirmed order: its units go back to stock.
pub const CANCEL: &str = "/v1/orders/{id}/cancel";
/// Undo the import of an order.
pub const TAKE_BACK: &str = "/v1/orders/{id}/take-back";
/// Confirm an expired order, for staff.
pub const HONOUR: &str = "/v1/orders/{id}/honour";
/// Extend the hold of an order.
pub const EXTEND: &str = "/v1/orders/{id}/extend";
/// Find the orders that need no import.
pub const IMPORT_LOOKUP: &str = "/v1/imports/lookup";
/// Erase a buyer.
pub const ERASURES: &str = "/v1/erasures";
/// The change feed.
pub const EVENTS: &str = "/v1/events";
/// Cluster time.
pub const TIME: &str = "/v1/time";
/// Members, counters, sales and alarms in one answer.
pub const OVERVIEW: &str = "/v1/overview";
/// SKUs and sales with their totals, sorted and paged.
pub const SKU_TABLE: &str = "/v1/overview/skus";
/// Read a spreadsheet or a list of items.
pub const ITEMS_PREVIEW: &str = "/v1/previews/items";
/// Read a file of seats.
pub const PLAN_PREVIEW: &str = "/v1/previews/plan";
/// Orders as CSV.
pub const ORDERS_EXPORT: &str = "/v1/exports/orders";
/// Stock as CSV.
pub const STOCK_EXPORT: &str = "/v1/exports/stock";
/// The places of a line as CSV.
pub const PLACES_EXPORT: &str = "/v1/exports/places";
/// Export the refunds of a sale.
pub const REFUNDS_EXPORT: &str = "/v1/exports/refunds";
/// List the refunds of a sale.
pub const REFUNDS: &str = "/v1/skus/{sku}/refunds";
/// List the records of refunds.
pub const REFUND_RECORDS: &str = "/v1/refunds";
/// The records of refunds as CSV.
pub const REFUND_RECORDS_EXPORT: &str = "/v1/exports/refund-records";
/// The payments and refunds of a period as CSV.
pub const PAYMENTS_EXPORT: &str = "/v1/exports/payments";
/// How a sale went.
pub const REPORT: &str = "/v1/skus/{sku}/report";
/// The report of a sale as CSV.
pub const REPORT_EXPORT: &str = "/v1/exports/report";
/// Who asks, and which calls that caller may make.
pub const ME: &str = "/v1/me";
/// What the buyer of a token has of a SKU.
pub const HOLDINGS: &str = "/v1/me/skus/{sku}";
/// The console: a page for operators.
pub const CONSOLE: &str = "/console";
/// The shop page of a SKU: a page for buyers.
pub const SHOP: &str = "/shop/{sku}";
/// The cluster as this node sees it.
pub const CLUSTER: &str = "/v1/cluster";
/// What each member says about itself.
pub const HEALTH: &str = "/v1/cluster/health";
/// Accept the gaps in history that no member can fill.
pub const GAPS: &str = "/v1/cluster/gaps";
/// Drop the oldest history.
pub const HISTORY_DROP: &str = "/v1/cluster/history/drop";
/// Filling a gap in history from a backup.
pub const HISTORY_FILL: &str = "/v1/cluster/history/fill";
/// Bring back the shop's payments and refunds after a restore.
pub const CATCH_UP_PAYMENTS: &str = "/v1/catch-up/payments";
/// Repeat what a backup has after the restored point.
pub const CATCH_UP_STEPS: &str = "/v1/catch-up/steps";
/// End the catch-up after a restore.
pub const CATCH_UP_END: &str = "/v1/catch-up/end";
/// Read and change the replicated settings.
pub const SETTINGS: &str = "/v1/cluster/settings";
/// The members of the cluster, with their changes.
pub const MEMBERS: &str = "/v1/cluster/members";
/// Change and remove a member.
pub const MEMBER: &str = "/v1/cluster/members/{node}";
/// Hand the leadership over.
pub const LEADER: &str = "/v1/cluster/leader";
/// How much callers may order.
pub const LIMITS: &str = "/v1/limits";
/// Take a backup.
pub const BACKUP: &str = "/v1/backup";
/// Take a backup that counts only with its receipt.
pub const BACKUP_BASE: &str = "/v1/backup/base";
/// Take the entries that follow a backup.
pub const BACKUP_LOG: &str = "/v1/backup/log";
/// Ask a node to keep those entries.
pub const BACKUP_READER: &str = "/v1/backup/reader";
/// Report that a backup is stored.
pub const BACKUP_RECEIPTS: &str = "/v1/backup/receipts";
/// Remove the monitors of a program.
pub const MONITORS: &str = "/v1/monitors";
/// Report how far a backup is done.
pub const BACKUP_MONITORS: &str = "/v1/monitors/backup";
/// Report the position of a webhook sender.
pub const WEBHOOK_MONITORS: &str = "/v1/monitors/webhook";
/// Who may ask: the mode and the keys.
pub const ACCESS: &str = "/v1/access";
/// Create a key.
pub const ACCESS_KEYS: &str = "/v1/access/keys";
/// Revoke a key.
pub const ACCESS_KEY: &str = "/v1/access/keys/{name}";
/// Replace a key by a new one.
pub const ROTATE_KEY: &str = "/v1/access/keys/{name}/rotate";
/// What operators did.
pub const ACCESS_LOG: &str = "/v1/access/log";
/// Whether the process answers.
pub const LIVEZ: &str = "/livez";
/// Whether the node can accept orders now.
pub const READYZ: &str = "/readyz";
/// Metrics in the Prometheus text format.
pub const METRICS: &str = "/metrics";
/// The `OpenAPI` description of these calls.
pub const OPENAPI: &str = "/openapi.json";

/// `pattern` with its one parameter replaced by `value`, percent-encoded where a path segment needs it.
///
/// ```
/// use holdfast_api::paths;
/// assert_eq!(paths::fill(paths::AUDIT, "tee-m"), "/v1/skus/tee-m/audit");
/// assert_eq!(paths::fill(paths::SKU, "a/b"), "/v1/skus/a%2Fb");
/// ```
pub fn fill(pattern: &str, value: &str) -> String {
    match (pattern.find('{'), pattern.find('}')) {
        (Some(open), Some(close)) if open < close => {
            format!("{}{}{}", &pattern[..open], encode(value), &pattern[close + 1..])
        }
        _ => pattern.to_owned(),
    }
}

/// `value` as one segment of a path or one value of a query: percent-encodes everything except unreserved characters.
pub fn encode(value: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(value, RESERVED).to_string()
}

/// The text of one segment of a path: the inverse of [`encode`]. `None` if the decoded bytes are not UTF-8.
pub fn decode(segment: &str) -> Option<Cow<'_, str>> {
    percent_decode_str(segment).decode_utf8().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_parameter_cannot_leave_its_segment() {
        assert_eq!(fill(CONFIRM, "../x?y#z"), "/v1/orders/..%2Fx%3Fy%23z/confirm");
        assert_eq!(encode("é %"), "%C3%A9%20%25");
    }

    #[test]
    fn a_segment_is_decoded_once() {
        for text in ["tee-m", "BLK/42 EU", "Größe #5 (100%)", "a%2Fb", "+"] {
            assert_eq!(decode(&encode(text)).as_deref(), Some(text));
        }
        for no_escape in ["%", "%2", "%zz", "%+1"] {
            assert_eq!(decode(no_escape).as_deref(), Some(no_escape));
        }
        assert_eq!(decode("%ff"), None);
    }

    #[test]
    fn a_path_without_parameter_is_itself() {
        assert_eq!(fill(SKUS, "x"), SKUS);
    }
}
