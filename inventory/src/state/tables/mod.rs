//! The records of the state, and the collections that hold them.
//!
//! | file | holds |
//! |---|---|
//! | `sku`, `session` | a SKU; a session: each with its written form and its hash |
//! | `records` | keys, orders, holds, buyers, adjustments: each with its bytes and its hash |
//! | `sku_table` | all SKUs |
//! | `gradual_map`, `shard`, `dense` | a hash map that grows one shard at a time |
//! | `slots`, `erased` | when orders were last cancelled; the erased orders |
//! | `timeline` | which log entries are how old |
//! | `pages`, `deadlines` | records in order of acceptance; deadlines in buckets |

pub(super) mod deadlines;
pub(super) mod dense;
pub(super) mod erased;
pub(super) mod gradual_map;
pub(super) mod pages;
pub(super) mod records;
pub(super) mod session;
pub(super) mod shard;
pub(super) mod sku;
pub(super) mod sku_table;
pub(super) mod slots;
pub(super) mod timeline;

/// What clones of the state share until one of them writes. An order writes to six of these. With the `Arc` of `std` each write would begin
/// with a locked instruction, which waits for all earlier stores to reach the cache.
type Shared<T> = triomphe::Arc<T>;
