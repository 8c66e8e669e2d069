//! One file for each request of a batch. `transition` has what the steps in an order's life share, and `forgotten` what cancels at any age
//! need.

pub(super) mod basket;
pub(super) mod cancel;
pub(super) mod confirm;
pub(super) mod extend;
pub(super) mod forgotten;
pub(super) mod order;
pub(super) mod part;
pub(super) mod release;
pub(super) mod return_units;
pub(super) mod transition;
