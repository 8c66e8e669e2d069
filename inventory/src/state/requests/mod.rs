//! One file for each request of a batch. `transition` has what the steps in an order's life share, and `forgotten` what cancels at any age
//! need. An order with the options of a change goes to `replace`, which judges its lines by `exchange`. `write_off` keeps a return off sale.

pub(super) mod basket;
pub(super) mod cancel;
pub(super) mod confirm;
pub(super) mod exchange;
pub(super) mod extend;
pub(super) mod forgotten;
pub(super) mod order;
pub(super) mod part;
pub(super) mod release;
mod replace;
pub(super) mod return_units;
pub(super) mod transition;
mod write_off;
