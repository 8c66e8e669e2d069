//! What the state can do besides plain orders. The core calls a feature only through `hooks`, and through the dispatchers of requests and
//! commands.
//!
//! | folder | holds |
//! |---|---|
//! | `lines` | waiting lines: places, draws, serving |
//! | `seats` | seating plans and seat maps |
//! | `pauses` | pauses and call-offs, and how pauses move the deadlines of holds |
//! | `remedies` | the orders of call-offs, past call-offs, postponing, and what else keeps a remedy from doing harm |
//! | `imports` | orders that staff enter or import |
//! | `changes` | replacements, partial returns and write-offs |
//!
//! A feature with state has its type in `mod.rs`, and its part of snapshots, digest and restore in `stored.rs`.

mod changes;
pub(super) mod imports;
pub(super) mod lines;
pub(super) mod pauses;
pub(super) mod remedies;
pub(super) mod seats;
