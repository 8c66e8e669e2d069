//! The calls for orders.

mod ask;
pub(crate) mod batch;
mod batch_body;
pub(crate) mod create;
mod fast;
mod find;
pub(crate) mod list;
mod part;
mod purchase;
pub(crate) mod read;
mod reply;
mod terms;
pub(crate) mod transition;

pub use fast::FastOrders;
#[cfg(any(test, feature = "fuzzing"))]
pub(super) use fast::{AVAILABILITY_UNDER, REQUEST_LINE, STEP_UNDER};
pub(super) use find::{behind, blocking, find as find_order};
pub(crate) use reply::to_api;
