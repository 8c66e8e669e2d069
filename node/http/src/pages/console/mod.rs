//! The files of the console. It is a program for the browser, in JavaScript modules that use only the public calls.
//!
//! | folder | holds |
//! |---|---|
//! | this one | the frame, the addresses of the views, the calls, signing in, the audit log |
//! | `sales` | the list of sales, the page of one with its tabs, stopping one, and creating or copying them |
//! | `seats` | the map of a sale or item with a plan, blocking its seats, warnings about them, and the plan of a new sale |
//! | `orders` | finding, showing, cancelling, honouring and exporting orders; their refunds |
//! | `office` | changing an order, selling at the box office, and calling a sale off |
//! | `report` | the report of a sale |
//! | `sheet` | uploads, which the node reads, and the list of items with its preview |
//! | `cluster` | the page of the cluster, and the rates that other views show too |
//! | `ui` | elements, forms, the dialog, times in a zone, styles |

use axum::response::Response;

use super::{HTML, SCRIPT, file};

/// The Content Security Policy. The console holds an API key with write access, so it may load only its own files, and no page may frame
/// it.
const POLICY: &str = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

macro_rules! files {
    ($($name:literal,)*) => { &[$((concat!("/", $name), include_str!($name)),)*] };
}

/// The console's files: each one's URL path after `/console`, and its content.
const FILES: &[(&str, &str)] = files![
    "address.js",
    "api.js",
    "audit-log.js",
    "icon.svg",
    "limits.js",
    "main.js",
    "sign-in.js",
    "cluster/chart.js",
    "cluster/feed.js",
    "cluster/nodes.js",
    "cluster/page.js",
    "cluster/rates.js",
    "cluster/summary.js",
    "cluster/watch.js",
    "office/call-off.js",
    "office/cart.js",
    "office/counter.js",
    "office/decisions.js",
    "office/items.js",
    "office/later-payments.js",
    "office/plan.js",
    "office/refunds.js",
    "office/refusals.js",
    "office/rules.js",
    "office/tickets.js",
    "office/till.js",
    "office/views.js",
    "orders/cancel.js",
    "orders/export.js",
    "orders/find.js",
    "orders/honour.js",
    "orders/links.js",
    "orders/money.js",
    "orders/order.js",
    "orders/refunds.js",
    "orders/unanswered.js",
    "report/cards.js",
    "report/chart.js",
    "report/tab.js",
    "sales/board.js",
    "sales/buyers.js",
    "sales/catalog.js",
    "sales/changes.js",
    "sales/closed.js",
    "sales/copy.js",
    "sales/create.js",
    "sales/draw.js",
    "sales/handover.js",
    "sales/job.js",
    "sales/line.js",
    "sales/list.js",
    "sales/notice.js",
    "sales/pause.js",
    "sales/phases.js",
    "sales/postpone.js",
    "sales/presales.js",
    "sales/progress.js",
    "sales/removal.js",
    "sales/tags.js",
    "sales/sale.js",
    "sales/schedule.js",
    "sales/settings.js",
    "sales/state.js",
    "sales/stop.js",
    "sales/table.js",
    "sales/terms.js",
    "seats/block.js",
    "seats/hall.js",
    "seats/hazards.js",
    "seats/map.js",
    "seats/new.js",
    "seats/picker.js",
    "seats/row.js",
    "seats/tab.js",
    "seats/upload.js",
    "seats/venue.js",
    "sheet/input.js",
    "sheet/options.js",
    "sheet/preview.js",
    "sheet/upload.js",
    "ui/acts.js",
    "ui/base.css",
    "ui/dom.js",
    "ui/forms.js",
    "ui/leaving.js",
    "ui/names.js",
    "ui/parts.css",
    "ui/parts.js",
    "ui/seat-drawing.js",
    "ui/seat-plan.js",
    "ui/seat-tones.js",
    "ui/seat-venue.js",
    "ui/seat-view.js",
    "ui/times.js",
    "ui/words.js",
    "ui/zones.js",
];

/// Returns the console's file for `path`, the part of the URL after `/console`. `None` if there is no such file.
pub(super) fn find(path: &str) -> Option<Response> {
    let (kind, content) = match path.rsplit_once('.') {
        None if path.is_empty() => (HTML, include_str!("index.html")),
        Some((_, "js")) => (SCRIPT, content_of(path)?),
        Some((_, "css")) => ("text/css; charset=utf-8", content_of(path)?),
        Some((_, "svg")) => ("image/svg+xml", content_of(path)?),
        _ => return None,
    };
    // Never cached, so that an upgrade does not mix the files of two builds.
    Some(file(kind, content, POLICY, "no-store"))
}

fn content_of(path: &str) -> Option<&'static str> {
    FILES.iter().find(|(name, _)| *name == path).map(|(_, content)| *content)
}
