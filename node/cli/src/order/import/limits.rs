//! Bounds of `holdfast order import`. For cells and workbooks, it uses the bounds of `holdfast sku import`.

use std::ops::RangeInclusive;
use std::time::Duration;

/// Most orders in one file. This is also the most ids of imported orders that a cluster stores.
pub(super) const MAX_ORDERS: usize = 10_000_000;
/// Most rows of one order.
pub(super) const MAX_ORDER_ROWS: usize = 16_000;
/// Concurrent order requests. Each takes one of the node's `http.max_admin_connections`, and some must stay free for the console.
pub(super) const ORDERS_AT_ONCE: usize = 192;
/// Most concurrent retries of orders that got no definite response. Further retries wait, which relieves an overloaded node.
pub(super) const REPEATS_AT_ONCE: usize = 16;
/// Pause before an order is retried.
pub(super) const REPEAT_PAUSE: Duration = Duration::from_millis(200);
/// An import gives up when no order has succeeded for this long.
pub(super) const PATIENCE: Duration = Duration::from_mins(1);
/// With how many imported orders of one payment, reference or buyer a new order is compared, to find whether it doubles one.
pub(super) const COMPARED_STRANGERS: usize = 64;
/// How many orders are sampled to check that the payment column contains ids.
pub(super) const SAMPLED_PAYMENTS: usize = 100;
/// How many rows are sampled to suggest the columns of a file.
pub(super) const SAMPLED_ROWS: usize = 1_000;
/// Most other columns that the advice names beside the one that it suggests.
pub(super) const SHOWN_RIVALS: usize = 3;
/// How many digits a telephone number has.
pub(super) const TELEPHONE_DIGITS: RangeInclusive<usize> = 7..=15;
/// Most orders without a note or an error that the printed table shows.
pub(super) const SHOWN_PLAIN: usize = 10;
/// Most orders with a note that the printed table shows. The same limit applies separately to those that differ, and to wrong ones.
pub(super) const SHOWN_NOTED: usize = 50;
/// Most examples that are printed for one note.
pub(super) const SHOWN_ALIKE: usize = 3;
/// The preview of a take-back shows orders as those of two imports if this much time lies between them.
pub(super) const RUN_GAP_MS: u64 = 5_000;
