//! Consensus: connects openraft with Holdfast's storage and peer network.
//!
//! Promises:
//!
//! * When [`RaftNode::propose`] returns an outcome, a quorum has made the entry durable and this node has applied it.
//! * The [`Observer`] gets every applied entry once, in log order.
//! * No vote and no append is sent or answered before both nodes have proved cluster, disk, incarnation and secret to each other.
//! * With a secret, traffic between nodes is encrypted.
//! * Below [`Level::PREVIOUS`](holdfast_inventory::Level::PREVIOUS) a leader logs nothing but the founding and the raise of the level.
//!
//! *Architecture invariant:* only this crate names openraft. openraft's types appear neither in its public names nor, by their serde
//! layout, on disk or wire: `adapter/mirror.rs` defines what is written.
//!
//! *Architecture invariant:* nothing awaits while it holds the lock of the state. A fault of disk, log or state stops the node
//! ([`RaftNode::fatal`]); it is never retried or skipped.
//!
//! Map, from the bottom up:
//!
//! | module | holds |
//! |---|---|
//! | `limits`, `planted` | every bound; bugs for tests of the tests, empty without its feature |
//! | `system` | host names, sockets, threads and random numbers: the system's, or those of a simulation |
//! | `interface` | what callers pass, implement and get |
//! | `health` | the fault or refusal that stops the node; what it measures of its disk, its digests and its links |
//! | `adapter` | openraft's runtime and type parameters; versioned forms for disk and wire |
//! | `wire` | TLS, frames and messages of peer connections |
//! | `members` | founding a cluster and joining one, identifying and admitting members, refusing copies of their disks |
//! | `store` | openraft's log, snapshots and state machine on our storage |
//! | `replay` | checks a stopped node's directory |
//! | `backup` | backup files and log files, and the directories of a new cluster from them |
//! | `elections` | when a node starts an election, and why there is no leader |
//! | `network` | the client side of peer connections |
//! | `pings` | measuring the links; replacing a leader with bad ones; refusing an older image of a disk |
//! | `server` | the server side of peer connections |
//! | `upkeep` | fetching missing history, removing erased texts, trimming the log, writing deleted files again |
//! | `node`, `changes` | the [`RaftNode`] handle and its start; changes of members, of the leader and of the level |
//! | `fuzz` | promises about arbitrary bytes; in no build of the product |
//!
//! **openraft 0.10** has the group commit, pipelined appends and pre-vote that 0.9 lacks. Its own test suite runs on our storage (`store/suite.rs`).

mod adapter;
pub mod backup;
mod changes;
mod elections;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod health;
mod interface;
pub mod limits;
mod members;
mod network;
mod node;
mod pings;
pub mod planted;
mod replay;
mod server;
mod store;
mod system;
#[cfg(test)]
mod testing;
mod upkeep;
mod wire;

pub use adapter::runtime::CONSENSUS_TIME;
pub use health::links::{BadLink, LinkFault};
pub use health::trail::{Comparison, Opinion, Trail, outvoting};
pub use interface::config::*;
pub use interface::error::*;
pub use interface::observer::*;
pub use interface::status::*;
pub use members::readmit::readmit;
pub use node::handle::RaftNode;
pub use replay::{EarlyEnd, EndCause, History, Ledger, OrdersByStatus, Replay, ReplayError, SkuLedger, replay};
pub use store::cleanliness::{Cleaned, Cleanliness};
pub use store::machine::APPLY_TIME;
pub use store::restores::SharedRestores;
pub use system::blocking::{blocking, blocking_for_body, blocking_for_request};
pub use system::chance::draw_secret;
pub use system::net::PeerListener;
#[cfg(feature = "simulation")]
pub use system::simulated;
pub use upkeep::hold_notes::read_hold_notes;

/// Log targets with needless lines, and the level at which each is still useful.
///
/// When a node stops, openraft's heartbeat workers end a moment after its core task and log that as an error. No fault is hidden, because
/// [`RaftNode::fatal`] reports a core that ends with one. The replication and core targets log every failed attempt to reach a peer that is
/// down, or to get its vote, twenty times a second. This crate instead logs an unreachable peer once in five seconds, and again when it is
/// back. The responder target warns if a proposer has stopped waiting, which is normal on slow disks.
pub const NEEDLESS_LOGS: [(&str, &str); 5] = [
    ("openraft::raft::responder", "error"),
    ("openraft::core::heartbeat", "off"),
    ("openraft::replication", "error"),
    ("openraft::engine::handler::replication_handler", "error"),
    ("openraft::core::raft_core", "error"),
];
