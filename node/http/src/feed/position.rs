//! Checks a client's position in the feed: whether the cluster has reached it, and how old the first unread event is.

use std::sync::Arc;

use holdfast_api::WebhookReport;
use holdfast_inventory::Stamp;
use holdfast_storage::LogPosition;

use super::history::{self, Refunds, Rest, Selection};
use super::item::ItemKind;
use crate::app::App;
use crate::limits::MAX_LAG_CHUNKS;
use crate::port::{Port, Unavailable};
use crate::reply::Reply;
use crate::reply::problem::of_unavailable;

/// Whether this node has applied everything before `next`.
pub(super) fn is_reached<P: Port>(app: &App<P>, next: LogPosition) -> bool {
    next <= history::end(app)
}

/// Refuses a feed position that the cluster has not reached, because the client would silently miss events. The caller must wait for a read
/// index first.
pub(crate) fn refuse_future<P: Port>(app: &App<P>, next: LogPosition, pointer: &str) -> Result<(), Reply> {
    if is_reached(app, next) {
        return Ok(());
    }
    let applied = *app.port.applied().borrow();
    let detail = format!(
        "The cluster has not reached this position: its last log index is {applied}. The position may be of another cluster, or the \
         cluster's disks were put back. Begin at an earlier index."
    );
    Err(Reply::malformed_at(pointer, detail))
}

/// The cluster time of the feed's first event at or after `next`. `None` if the next [`MAX_LAG_CHUNKS`] chunks of history have no event.
pub(crate) async fn first_stamp<P: Port>(app: Arc<App<P>>, mut next: LogPosition, report: &WebhookReport) -> Result<Option<Stamp>, Reply> {
    let selection =
        Selection { sales: report.sales, refunds: if report.refunds { Refunds::Also } else { Refunds::No }, ..Selection::USUAL };
    let find = move || {
        for _ in 0..MAX_LAG_CHUNKS {
            let chunk = history::read(&app, next, selection)?;
            // Ignore gap items. The client may have read that history before it was dropped, so a gap does not show that it is behind.
            match (chunk.events.iter().find(|event| !matches!(event.kind, ItemKind::Gap(..))), chunk.rest) {
                (Some(first), _) => return Ok(Some(Some(first.at))),
                (None, Rest::More) => next = chunk.next,
                (None, Rest::End) => break,
                (None, Rest::Gap) => return Ok(None),
            }
        }
        Ok(Some(None))
    };
    history::blocking(find).await.flatten().ok_or_else(|| of_unavailable(Unavailable::Stale))
}
