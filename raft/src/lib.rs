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
//! layout, on disk or wire: `mirror` defines what is written.
//!
//! *Architecture invariant:* nothing awaits while it holds the lock of the state. A fault of disk, log or state stops the node
//! ([`RaftNode::fatal`]); it is never retried or skipped.
//!
//! Map. A module uses only its own row and the rows above it:
//!
//! | module | holds |
//! |---|---|
//! | `limits`, `planted` | every bound; bugs for tests of the tests, empty without its feature |
//! | `platform` | the socket option that only Linux has |
//! | `names`, `net`, `blocking`, `threads`, `chance` | host names, sockets, blocking and parallel work, random numbers: the system's, or those of a simulation |
//! | `config`, `error`, `status`, `observer` | what callers pass, implement and get |
//! | `alarm`, `sync_times`, `entry_ages` | the fault or refusal that stops the node; how long syncs take; how old entries are |
//! | `trail` | the latest digests, and whether the peers have the same |
//! | `runtime`, `types`, `mirror` | openraft's runtime and type parameters; versioned forms for disk and wire |
//! | `links` | how well each link to another member works |
//! | `wire` | TLS, frames and messages of peer connections |
//! | `members` | founding a cluster and joining one, identifying and admitting members, refusing copies of their disks |
//! | `log`, `snapshot` | openraft's log and snapshots on our storage |
//! | `stores`, `cleanliness`, `replica` | opening a data directory; whether it has erased texts; the state with the stores behind it |
//! | `replay`, `readmit` | checks a stopped node's directory; overrules its refusal |
//! | `backup` | backup files and log files, and the directories of a new cluster from them |
//! | `retention`, `machine` | how much log is kept; applying entries |
//! | `elections` | when a node starts an election, and why there is no leader |
//! | `network` | the client side of peer connections |
//! | `pings` | measuring the links; replacing a leader with bad ones; refusing an older image of a disk |
//! | `server` | the server side of peer connections |
//! | `backfill`, `clean`, `trim` | fetching missing pages of the order log; removing erased texts from log and snapshots; keeping the Raft log within its size |
//! | `files` | noticing deleted files, and writing them again |
//! | `hold_notes` | reading back what a snapshot leaves out of holds |
//! | `tenure` | how long this node has led |
//! | `node`, `weak_node`, `watcher` | the [`RaftNode`] handle; the weak handle for its tasks; the leader and the first command |
//! | `diagnosis` | what the handle tells operators about links, disk and elections |
//! | `changes` | changes of members and of the leader: the operators' calls, the membership reconciler that carries them out, and a leader that is stuck |
//! | `start` | the order of a start |
//! | `fuzz`, `simulated` | promises about arbitrary bytes; the network of a simulation; in no build of the product |
//!
//! **openraft 0.10** has the group commit, pipelined appends and pre-vote that 0.9 lacks. Its own test suite runs on our storage (`suite`).

mod alarm;
mod backfill;
pub mod backup;
mod blocking;
mod chance;
mod changes;
mod clean;
mod cleanliness;
mod config;
mod diagnosis;
mod elections;
mod entry_ages;
mod error;
mod files;
#[cfg(test)]
mod format_tests;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod hold_notes;
pub mod limits;
mod links;
mod log;
mod machine;
mod members;
mod mirror;
#[cfg(not(feature = "simulation"))]
mod names;
mod net;
mod network;
mod node;
mod observer;
mod pings;
pub mod planted;
#[cfg(not(feature = "simulation"))]
mod platform;
mod readmit;
mod replay;
mod replica;
mod retention;
mod runtime;
mod server;
#[cfg(feature = "simulation")]
pub mod simulated;
mod snapshot;
mod start;
mod status;
mod stores;
#[cfg(test)]
mod suite;
mod sync_times;
mod tenure;
#[cfg(test)]
mod testing;
mod threads;
mod trail;
mod trim;
mod types;
mod watcher;
mod weak_node;
mod wire;

pub use blocking::{blocking, blocking_for_body, blocking_for_request};
pub use chance::draw_secret;
pub use cleanliness::{Cleaned, Cleanliness};
pub use config::*;
pub use error::*;
pub use hold_notes::read_hold_notes;
pub use links::{BadLink, LinkFault};
pub use machine::APPLY_TIME;
pub use net::PeerListener;
pub use node::RaftNode;
pub use observer::*;
pub use readmit::readmit;
pub use replay::{EarlyEnd, EndCause, History, Ledger, OrdersByStatus, Replay, ReplayError, SkuLedger, replay};
pub use runtime::CONSENSUS_TIME;
pub use status::*;
pub use trail::{Comparison, Opinion, Trail, outvoting};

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
