//! The *sweep*, which removes what has expired: it ends overdue holds, and forgets old idempotency keys, orders, adjustments and buyers.

mod expire;
mod forget_adjustments;
mod forget_buyers;
mod forget_keys;
mod forget_orders;
mod forget_parts;
