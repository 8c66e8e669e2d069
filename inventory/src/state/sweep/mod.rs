//! The *sweep*, which removes what has expired: it ends overdue holds, and forgets old idempotency keys, orders, adjustments and buyers.

pub(super) mod expire;
pub(super) mod forget_adjustments;
pub(super) mod forget_buyers;
pub(super) mod forget_keys;
pub(super) mod forget_orders;
pub(super) mod forget_parts;
