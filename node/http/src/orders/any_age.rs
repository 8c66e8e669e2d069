//! A cancel with `"any_age":true`: it also returns the units of an order that the state has forgotten.
//!
//! Apply cannot verify what this node has read about a forgotten order. These steps detect a cancel that happens between the read and the
//! apply:
//!
//! 1. Note the applied index, `read_at`, and wait until the order log has reached it.
//! 2. Read status and lines. They include every cancel up to `read_at`, because [`find`](super::find) refuses if a gap in history may hide
//!    a cancel, even if an operator has accepted that gap as lost.
//! 3. Propose the cancel with that status, those lines and `read_at`. Apply refuses with `OrderChanged` if the order's cancel slot has a
//!    later index, and this node starts again at step 1.
//!
//! The index must be noted before the read. A later index could cover a cancel that the read has missed, and the units would be returned
//! twice.

use holdfast_inventory::{Millis, OrderOption, OrderRef};

use super::find::{self, Found};
use crate::gate::Caller;
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::Reply;

/// Reads an order for a request with `any_age`. Also returns an `OrderOption::Forgotten` to attach to that request. The option carries the
/// order's status, which the state may have forgotten, and the log index up to which the read is complete.
pub(super) async fn read<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<(Found, OrderOption), Reply> {
    if !caller.port.await_applied(order.index).await {
        return Err(find::behind());
    }
    let before = caller.port.inventory().last_index();
    let is_late = planted::is(Planted::IndexAfterRead);
    if !is_late && !caller.port.await_applied(before).await {
        return Err(find::behind());
    }
    let found = find::find_whole(caller, order).await?;
    let option = OrderOption::Forgotten { read_at: if is_late { found.index } else { before }, status: found.status };
    Ok((found, option))
}

/// Adds advice to the refusal of a cancel that needs `any_age`, because the order's cancel window has ended.
pub(super) fn needed(refusal: Reply, window: Millis) -> Reply {
    let detail = format!(
        "This order is confirmed, but its cancel window has ended. The window is now {window}. Send \"any_age\":true to cancel or replace it."
    );
    refusal.with(|problem| (problem.detail, problem.limit, problem.pointer) = (detail.into(), Some(window.0), Some("/any_age".to_owned())))
}
