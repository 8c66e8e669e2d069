//! Bounds of `holdfast order import`. Those of cells and workbooks are the ones of `holdfast sku import`.

use std::time::Duration;

/// Most orders of a file. A cluster keeps no more ids of imported orders.
pub(super) const MAX_ORDERS: usize = 10_000_000;
/// Most rows of one order.
pub(super) const MAX_ORDER_ROWS: usize = 16_000;
/// Concurrent order requests. Each takes one of the node's `http.max_admin_connections`, and some must stay free for the console.
pub(super) const ORDERS_AT_ONCE: usize = 192;
/// Orders that are sent again together after they got no definite answer. The others wait, which relieves an overloaded node.
pub(super) const REPEATS_AT_ONCE: usize = 16;
/// Pause before an order is retried.
pub(super) const REPEAT_PAUSE: Duration = Duration::from_millis(200);
/// An import gives up when no order has succeeded for this long.
pub(super) const PATIENCE: Duration = Duration::from_mins(1);
/// Orders that are compared with the cluster's to notice a wrong `--source`.
pub(super) const COMPARED_ORDERS: usize = 8;
/// Orders that are sampled to check that the payment column contains ids.
pub(super) const SAMPLED_PAYMENTS: usize = 100;
/// Most orders without a note or an error that the printed table shows.
pub(super) const SHOWN_PLAIN: usize = 10;
/// Most orders in the table with a note, and most wrong or refused ones.
pub(super) const SHOWN_NOTED: usize = 50;
