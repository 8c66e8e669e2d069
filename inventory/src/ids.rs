//! Newtypes for ids and numbers, so that the compiler catches a mix-up such as a log index passed as a session.
//!
//! Their serialized layout is frozen: never add a field.

use std::fmt;

use serde::{Deserialize, Serialize};

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&self.0, f)
            }
        }
    };
}

number! {
    /// Number of a cluster member, 1 or more. The operator sets it in `cluster.toml` and never reuses it.
    NodeId(u64)
}
number! {
    /// Index of an entry in the replicated log.
    LogIndex(u64)
}
number! {
    /// Id of a session, a node's right to propose: the log index of the entry that opened it, so ids only grow.
    SessionId(u64)
}
number! {
    /// Number of a batch within its session, from 1 without gaps.
    Seq(u64)
}
number! {
    /// Counts the starts of a data directory. Synced to disk before the node's first message.
    Incarnation(u64)
}
number! {
    /// Counts the sessions that one process of a node has requested, from 1.
    Attempt(u64)
}
number! {
    /// Number of a SKU in order of creation, from 0 without gaps. The same on every node.
    SkuId(u32)
}
number! {
    /// Epoch of a cluster: always 1 in this version. It is part of every order id, so that a cluster restored from a backup could get the
    /// next epoch and would then reuse no order id.
    Epoch(u16)
}
number! {
    /// Version of a SKU's settings, from 1. Sent as the `ETag`.
    Version(u64)
}
number! {
    /// Number of a place in its waiting line, in order of joining, from 0 without gaps.
    Ticket(u32)
}
number! {
    /// The position at which a place in a waiting line is served, from 0 without gaps.
    Rank(u32)
}

/// Random id of a data directory, created with it. A wiped disk comes back with another id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DiskId(pub u128);

impl fmt::Display for DiskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

/// Identity of an order: the entry that accepted it, and the position of that event within the entry. Sorts by acceptance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct OrderRef {
    /// Entry that accepted the order; below 2⁴⁸.
    pub index: LogIndex,
    /// Position of the event within its entry.
    pub position: u16,
}

impl fmt::Display for OrderRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.index, self.position)
    }
}

/// Keyed 128-bit hash of caller, buyer and idempotency key. The state remembers this hash instead of the idempotency key. A 64-bit hash
/// would be too short: among ten million keys, the chance of a collision would be about 1 in 400,000.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct KeyHash(pub u128);

/// Keyed 128-bit hash of a buyer's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct BuyerHash(pub u128);

/// Keyed hash of a request, which tells a retry from a different request with the same idempotency key. For an order it covers the buyer,
/// the order lines, and whether the order is confirmed at once or held.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Fingerprint(pub u64);
