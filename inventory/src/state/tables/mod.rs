//! The records of the state, and the collections that hold them.
//!
//! | file | holds |
//! |---|---|
//! | `session` | a session, with its serialized form and its hash |
//! | `records` | keys, orders, holds, buyers and adjustments, each with its serialized form and its hash |
//! | `sku_table` | all SKUs |
//! | `gradual_map`, `shard`, `dense` | a hash map that grows one shard at a time |
//! | `slots`, `erased` | when orders were last cancelled; the erased orders |
//! | `restores` | the catch-ups after restores, and the old ids of the orders that came back |
//! | `timeline` | the approximate age of log entries |
//! | `pages`, `deadlines` | records in order of acceptance; deadlines in buckets |

pub(super) mod deadlines;
pub(super) mod dense;
pub(super) mod erased;
pub(super) mod gradual_map;
pub(super) mod pages;
pub(super) mod records;
pub(super) mod restores;
pub(super) mod session;
pub(super) mod shard;
pub(super) mod sku_table;
pub(super) mod slots;
pub(super) mod timeline;

/// The copy-on-write pointer for data that clones of the state share. Accepting one order writes through six of these. With the `Arc` of
/// `std`, each write would begin with an atomic read-modify-write instruction, which waits until all earlier stores have reached the cache.
type Shared<T> = triomphe::Arc<T>;
