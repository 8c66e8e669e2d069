//! Replays a stopped node's directory and checks that everything in it fits together.
//!
//! * The directory is opened by the code that a starting node uses, so the replay finds every fault for which a start would fail.
//! * The state checks itself: its assertions (unit conservation among them) run on every entry, and each entry extends its digest.
//! * A log that still has its first entry is replayed from there. On the way it must produce the digest of the newest snapshot.
//! * The order log must be readable and reach as far as the log was purged. It must have the events of each replayed entry, and each order
//!   that the state remembers, with the same status. If nothing is missing from it, all its orders and adjustments must add up to the
//!   state's numbers, and give each seat at most one owner on each leg, as the state's maps have it. An order and its replacement must name
//!   each other.
//!
//! A snapshot may be ahead of the order log: an operator copied it from a peer, or the node crashed after installing it. The order log then
//! records the entries in between as missing, as it does at a start.
//!
//! Only applied entries are replayed: those up to the commit index that the Raft log has stored, and those that the order log has events
//! for. The commit index is written only with the next append, and the order log is written separately. So after a crash the order log may
//! be ahead of the stored commit index. It may even be ahead of the Raft log, if this node's slow disk had not written entries that the
//! other nodes had already committed.

mod history;
mod ledger;
mod links;
mod mend;
mod owners;
#[cfg(test)]
mod owners_tests;
mod salvage;

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};

use holdfast_inventory::{Inventory, LogIndex};
use holdfast_storage::{DataDir, LogStore, MEMBER_LOST, OpenError, OrderLog};
use thiserror::Error;

pub use history::History;
pub use ledger::{Ledger, OrdersByStatus, SkuLedger};
pub use salvage::{EarlyEnd, EndCause};
pub(crate) use salvage::{Salvaged, salvage};

use crate::StartError;
use crate::adapter::types::{LogEntry, apply_to, log_index, to_state_entry};
use crate::limits::REPLAY_BYTES;
use crate::store::log::{committed_in, to_entry};
use crate::store::stores::{Stores, last_purged, refuse_gap};

/// The result of a replay.
pub struct Replay {
    /// The state after the last entry that was certainly applied.
    pub inventory: Inventory,
    /// The first replayed entry: the first of the cluster, or the one after the newest snapshot.
    pub first: LogIndex,
    /// Number of replayed entries.
    pub entries: u64,
    /// Index of the newest snapshot, if there is one.
    pub snapshot: Option<LogIndex>,
    /// Whether the replay started before that snapshot and produced its digest.
    pub passed_snapshot: bool,
    /// The result of comparing the order log with the state.
    pub history: History,
}

/// Why a directory was not replayed.
#[derive(Debug, Error)]
pub enum ReplayError {
    /// The directory cannot be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A file is damaged or cannot be read.
    #[error("the data directory is damaged: {0}")]
    Io(#[from] io::Error),
    /// A snapshot is damaged.
    #[error("snapshot {0} is damaged: a start will set it aside, and use the one before it if the log reaches back that far")]
    Snapshot(String),
    /// The order log is damaged or incomplete.
    #[error("the order log is damaged: {0}")]
    OrderLog(String),
    /// The log has lost entries.
    #[error("the Raft log is empty, but this node had reached index {0}: {MEMBER_LOST}")]
    LogLost(LogIndex),
    /// The replay was to end before the newest snapshot, which has this index.
    #[error("this node's snapshot already includes entry {0}: name a later entry, or restore a continuous backup with --before")]
    BeforeSnapshot(LogIndex),
    /// Neither a snapshot nor the start of the log is left.
    #[error("no snapshot can be read, and the Raft log lacks its first entries: keep this directory, and restore a backup")]
    NoState,
    /// A node would refuse to start from this directory.
    #[error(transparent)]
    Start(#[from] StartError),
    /// Log, state and snapshot contradict each other.
    #[error("the data directory is damaged at index {index}: {reason}")]
    Contradiction {
        /// The log index at which the contradiction was found.
        index: u64,
        /// How they contradict each other.
        reason: String,
    },
}

/// Opens the data directory as a starting node would, replays its log and checks the result. Writes what a start would write, so pass a
/// copy of the directory. Blocks.
pub fn replay(data: &DataDir) -> Result<Replay, ReplayError> {
    let node = data.peek()?.ok_or_else(|| OpenError::NoData(data.path().to_owned()))?.node;
    let identity = Stores::begin(data, node)?;
    let has_holes = data.orders_have_holes()?;
    let stores = Stores::read(data)?;
    // If a start would refuse this directory, report that last, because the replay describes an inconsistency more precisely.
    let refused = stores.refuse(&identity, data);
    let replay = check_stores(data, stores)?;
    if has_holes && replay.history.ledger().is_none() {
        return Err(ReplayError::OrderLog(
            "its file has a bad record; a start will set it aside, and its history must come from a peer or a backup".into(),
        ));
    }
    Ok(refused.map(|()| replay)?)
}

/// Fails on damage that a start would repair, and otherwise replays the stores.
fn check_stores(data: &DataDir, Stores { log, orders, snapshots, loaded }: Stores) -> Result<Replay, ReplayError> {
    if let Some(name) = snapshots.damaged().first().cloned().map_or_else(|| snapshots.find_damaged_older(), |name| Ok(Some(name)))? {
        return Err(ReplayError::Snapshot(name));
    }
    let stored = loaded.map(|loaded| loaded.value);
    let snapshot = stored.as_ref().map(Inventory::last_index);
    refuse_lost_log(&log, snapshot.max(orders.appended_index()))?;
    refuse_gap(&log, &snapshots, data)?;
    history::check(&orders, history::certainly_reached(data, last_purged(&log), snapshot)?)?;
    replay_stores(&log, &orders, stored)
}

/// Replays the whole Raft log if it was never purged. Otherwise starts from the snapshot `stored`, and replays the log after it. Adds to
/// the order log the events that a crash lost. If the order log ends before the snapshot, records the entries in between as missing.
fn replay_stores(log: &LogStore, orders: &OrderLog, stored: Option<Inventory>) -> Result<Replay, ReplayError> {
    let (snapshot, purged) = (stored.as_ref().map(Inventory::last_index), last_purged(log));
    let end = applied_end(log, orders)?;
    let behind = history::jump(orders, stored.as_ref())?;
    let is_complete = purged == LogIndex(0) && stored.as_ref().is_none_or(|stored| has_first_entry(log, stored));
    let (inventory, passing) = match stored {
        Some(stored) if !is_complete => (stored, None),
        stored => (Inventory::new(), stored),
    };
    let first = inventory.last_index();
    let mut replaying = Replaying { inventory, first: LogIndex(first.0 + 1), entries: 0, passed_snapshot: false };
    replaying.follow(log, orders, first.0..end, passing.as_ref())?;
    replaying.go_on_to(passing);
    let Replaying { inventory, first, entries, passed_snapshot } = replaying;
    history::check_remembered(orders, &inventory)?;
    let history = behind.map_or_else(|| history::compare(orders, &inventory), Ok).map_err(ReplayError::OrderLog)?;
    Ok(Replay { inventory, first, entries, snapshot, passed_snapshot, history })
}

/// The exclusive end of the entries that were certainly applied, as a zero-based index of the Raft log.
fn applied_end(log: &LogStore, orders: &OrderLog) -> io::Result<u64> {
    let committed = committed_in(log)?.map_or(0, |committed| committed + 1);
    let logged = log.bounds().last.map_or(0, |(last, _)| last + 1);
    // The order log counts from 1, so its last index equals the exclusive end in the zero-based Raft log.
    let recorded = orders.reached_index()?.map_or(0, |reached| reached.0);
    Ok(committed.max(recorded.min(logged)))
}

/// Fails if the Raft log is empty although the node had `reached` an index. Such a node must have a vote, entries or a purge marker.
fn refuse_lost_log(log: &LogStore, reached: Option<LogIndex>) -> Result<(), ReplayError> {
    let bounds = log.bounds();
    match reached {
        Some(reached) if bounds.last.is_none() && bounds.purged.is_none() && log.vote().is_none() => Err(ReplayError::LogLost(reached)),
        _ => Ok(()),
    }
}

/// Whether the log still has the cluster's first entry. The log of a node that installed a snapshot from a peer starts later.
fn has_first_entry(log: &LogStore, stored: &Inventory) -> bool {
    stored.last_index() == LogIndex(0) || log.read(0, 1, REPLAY_BYTES).is_ok_and(|records| !records.is_empty())
}

/// A replay in progress.
struct Replaying {
    inventory: Inventory,
    first: LogIndex,
    entries: u64,
    passed_snapshot: bool,
}

impl Replaying {
    /// Applies the entries in `range` (zero-based indexes of the Raft log). `passing` is the state of a snapshot: when the replay reaches
    /// its index, the digests of the two states must be equal.
    fn follow(
        &mut self,
        log: &LogStore,
        orders: &OrderLog,
        range: std::ops::Range<u64>,
        passing: Option<&Inventory>,
    ) -> Result<(), ReplayError> {
        let mut next = range.start;
        while next < range.end {
            let records = log.read(next, range.end, REPLAY_BYTES)?;
            if records.is_empty() {
                return Err(contradiction(next + 1, "the log ends before the last entry that it marks as committed"));
            }
            for record in records {
                if record.index != next {
                    return Err(contradiction(next + 1, "an entry is missing from the log"));
                }
                self.apply(&to_entry(record)?, orders)?;
                if let Some(passing) = passing.filter(|passing| passing.last_index() == self.inventory.last_index()) {
                    if passing.digest() != self.inventory.digest() {
                        return Err(contradiction(next + 1, "the log and the snapshot produce different digests"));
                    }
                    self.passed_snapshot = true;
                }
                next += 1;
            }
        }
        Ok(())
    }

    /// Continues from the newest snapshot if the log ends before it.
    fn go_on_to(&mut self, snapshot: Option<Inventory>) {
        if let Some(newer) = snapshot.filter(|snapshot| snapshot.last_index() > self.inventory.last_index()) {
            (self.first, self.entries) = (LogIndex(newer.last_index().0 + 1), 0);
            self.inventory = newer;
        }
    }

    fn apply(&mut self, entry: &LogEntry, orders: &OrderLog) -> Result<(), ReplayError> {
        let index = log_index(&entry.log_id);
        let change = to_state_entry(entry).map_err(|error| contradiction(index.0, &error.to_string()))?;
        let applied = catch_unwind(AssertUnwindSafe(|| apply_to(&mut self.inventory, entry, &change)))
            .map_err(|_| contradiction(index.0, "an assertion of the state failed"))?;
        self.entries += 1;
        orders.erase(self.inventory.erased());
        let kept = orders.events_of(index).map_err(history::damaged)?;
        if kept.is_some_and(|kept| !history::has_events(&kept, &applied.events)) {
            return Err(ReplayError::OrderLog(format!("its events of index {index} differ from those that the log produces")));
        }
        // Adds the events that a crash lost, as a start does. The order log skips those that it has.
        orders.wait_for_room().and_then(|()| orders.append(index, applied.stamp, &applied.events)).map_err(history::damaged)
    }
}

fn contradiction(index: u64, reason: &str) -> ReplayError {
    ReplayError::Contradiction { index, reason: reason.to_owned() }
}

#[cfg(test)]
mod tests;
