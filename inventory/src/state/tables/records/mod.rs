//! What the state remembers of keys, orders, partial returns, buyers and adjustments.
//!
//! Each file defines a record, its serialized form in snapshots ([`SnapshotBytes`](crate::state::snapshot::bytes::SnapshotBytes)) and the
//! part of it that replicas compare ([`StateHash`](crate::state::hashing::StateHash)). Both implementations destructure every field, so the
//! compiler forces a decision about a new one. A field that is neither serialized nor hashed leaves snapshots and digests unchanged.
//!
//! In memory, the record of an idempotency key takes 48 bytes, and the record of its order 24. With its entries in the hash index and in
//! the lists of deadlines, a confirmed order takes 117 bytes while its key is remembered. Afterwards it takes 40.

mod adjustment;
mod buyer;
mod held;
mod key;
mod marks;
mod order;
mod part;
mod pending;

pub(in crate::state) use adjustment::Adjustment;
pub(in crate::state) use buyer::{Bought, Buyer};
pub(in crate::state) use held::{HeldOrder, Hold, SpareHolds};
pub use held::{HoldNotes, MissingNotes};
pub(in crate::state) use key::KeyEntry;
pub(in crate::state) use marks::Marks;
pub(in crate::state) use order::{OrderRecord, Phase, key_kept_until};
pub(in crate::state) use part::PartEntry;
pub(in crate::state) use pending::Pending;
