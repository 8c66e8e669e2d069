//! Durable storage of a node: the Raft log, the order log, snapshots, and the identity of its disk.
//!
//! Promises:
//!
//! * When a write calls its completion callback with `Ok`, the written bytes survive a power cut.
//! * Whatever is read back was checked: version, checksum, length.
//! * A read of damaged history fails, and the store goes on: see [`is_damage`].
//! * After a failed write or sync the store is *poisoned*: every later call fails, and nothing is retried. A write that does not return
//!   within [`limits::STALL_LIMIT_MS`] counts as failed.
//!
//! One thread writes each log, and each sync is an `fdatasync`. All calls block, except those documented to return at once; an async
//! caller uses a blocking thread.
//!
//! *Architecture invariant:* only `orders/engine.rs` names `sled`. Nothing here knows the network, a clock, or Raft's types: entries, their
//! headers and votes are opaque bytes. The stores depend on `disk`, `platform` and `limits`, and `directory` depends on the stores, not the
//! other way round.
//!
//! Map:
//!
//! | module | holds |
//! |---|---|
//! | `directory` | the data directory, the disk's identity, the peers it knows |
//! | `log` | the Raft log: write-ahead files with group commit |
//! | `orders` | the order log: the history of every order, in sled and in volumes |
//! | `snapshots` | snapshots of the state, as files |
//! | `disk` | shared by all stores: files, checked values, syncs, and what happens when one fails |
//! | `platform` | the calls that only Linux has, and what other systems do instead |
//! | `cpu_time` | processor time of serial work, here and in the crates above |
//! | `limits`, `memory_budget` | every bound by name; smaller ones for a small machine |
//! | `planted` | deliberate bugs that tests switch on; empty without its feature |
//! | `fuzz`, `simulated` | checks of arbitrary bytes; disks in memory; in no build of the product |

#![cfg_attr(feature = "simulation", allow(dead_code, unused_imports, reason = "a simulation starts no threads"))]

mod cpu_time;
mod directory;
mod disk;
#[cfg(test)]
mod format_tests;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
pub mod limits;
mod log;
mod memory_budget;
mod orders;
pub mod planted;
mod platform;
#[cfg(feature = "simulation")]
pub mod simulated;
mod snapshots;

pub use cpu_time::{CpuTime, ORDER_LOG_TIME, Timed};
pub use directory::cleaning::CleaningNote;
pub use directory::data_dir::{DataDir, OpenMode};
pub use directory::identity::{ClusterId, Identity, Roster};
pub use directory::members::KnownMembers;
pub use directory::own_starts::{OwnStarts, is_readmission};
pub use directory::peers::{AdmitError, PeerStart, Peers};
pub use directory::succession::Succession;
pub use directory::watch::FileWatch;
pub use disk::abort;
pub use disk::files::create_dir_durably;
pub use disk::frame::is_damage;
pub use disk::open_error::{MEMBER_LOST, OpenError};
pub use disk::syncer::{DataSync, Disk, Syncer};
pub use disk::watchdog::DATABASE_HANGS;
pub use holdfast_inventory::DiskId;
pub use log::record::{Completion, LogBounds, LogRecord, Renewal};
pub use log::remains::LogRemains;
pub use log::store::LogStore;
pub use log::writer::LOG_TIME;
pub use memory_budget::MemoryBudget;
pub use orders::engine::is_failed_sync;
pub use orders::format::form::use_full_sizes;
pub use orders::format::log_position::{LogPosition, Missing};
pub use orders::handle::annotations::Annotations;
pub use orders::handle::changes::Changes;
pub use orders::handle::erased::BuyerOrders;
pub use orders::handle::order_log::OrderLog;
pub use orders::read::audit_log::StoredAuditEntry;
pub use orders::read::listing::{BuyerChain, ListPage, Query};
pub use orders::read::order_history::{OrderChange, OrderEvent, StoredOrderHistory};
pub use orders::read::order_reader::StoredOrder;
pub use orders::read::refunds::StoredRefund;
pub use orders::start::aside::{OrderDamage, set_aside_in, why_set_aside};
pub use orders::upkeep::backfill::PageBlock;
pub use platform::{forget_cached, in_background};
pub use snapshots::files::Snapshots;
pub use snapshots::info::{Loaded, SnapshotInfo};
pub use snapshots::reader::SnapshotReader;
pub use snapshots::writer::{SnapshotReceiver, SnapshotWriter};
