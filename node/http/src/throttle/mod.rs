//! Rate limiting of orders. `gate` decides which limits apply to an order.
//!
//! Promises:
//!
//! * Memory is fixed, however many callers there are. None is used before the first limit is set.
//! * An order is charged to all of its buckets or to none.
//! * Nodes pass on only their own charges, so nothing is counted twice. A lost message errs in the caller's favour.
//!
//! *Architecture invariant:* nothing here is replicated or stored, and nothing reads a clock.
//!
//! | module | holds |
//! |---|---|
//! | `debts` | the table of all token buckets |
//! | `bucket` | one token bucket and its remaining allowance |
//! | `meter` | admits orders, and collects their charges for the other nodes |
//! | `proxies` | the address of a caller |
//! | `salt`, `puzzle` | hashes that callers cannot predict; proof of work that lets an order exceed a limit |

mod bucket;
mod debts;
pub mod limits;
mod meter;
mod proxies;
mod puzzle;
mod salt;
#[cfg(test)]
mod tests;

pub(crate) use bucket::{Allowance, Bucket, Counted};
pub use meter::{Charge, Meter};
pub(crate) use meter::{Pass, Stop};
pub use proxies::Network;
pub use proxies::caller_address;
pub(crate) use proxies::is_trusted;
pub(crate) use puzzle::Puzzles;
pub(crate) use salt::Salt;
