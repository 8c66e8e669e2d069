//! Benchmarks of a built `holdfast`. No test uses them.
//!
//! *Architecture invariant:* they do not link the server. They start the program that `--program` names.
//!
//! | module | holds |
//! |---|---|
//! | `compare` | speed in relation to other systems, and to another build |
//! | `cancels` | forgotten orders, each cancelled at all nodes at once while leaders are killed |
//! | `changes` | what changes of members cost while the cluster sells |
//! | `drop` | a million buyers for few pairs in twelve sizes, with the leader killed at the opening |
//! | `seats` | a stadium and a hundred trains sell out, and a stadium through all phases of its on-sale, with the leader killed |
//! | `crowd`, `generator`, `start` | many buyers; load from `holdfast bench`; what the programs share |

pub mod cancels;
pub mod changes;
pub mod compare;
mod crowd;
pub mod drop;
pub mod generator;
pub mod seats;
pub mod start;
