//! The state machine: applies committed entries to the state, writes their events to the order log, and notifies the observer.
//!
//! Applying entries updates four things in turn: the state (locked once for each entry, so that readers wait for one entry at most), the
//! order log's memory, the observer, and the proposers. None of these updates is durable by itself. After a crash, the newest snapshot and
//! the Raft log produce the same results again, and the order log skips what it already has.
//!
//! One thread does all of it. A stage before apply would have to decode the entry again, which costs more than the hashing that it could
//! take over. A stage after apply could not run beside the next entry, because answering a batch reads the state.
//!
//! The order log learns which orders are erased while the state is still locked, and before a snapshot's state is installed. So no reader
//! finds an order erased in the state and then its texts in the order log.
//!
//! If an entry cannot be decoded, or an assertion of the state fails on it, the node stops. A node that skipped an entry which others apply
//! would diverge from them.
//!
//! **Large entries and other work.** One API call may bring 8,192 orders. As one entry they would occupy a thread of a busy machine for 50
//! to 130 ms. A node with one worker thread answers no heartbeat meanwhile, and the leader's lease is 250 ms. So an entry holds 2,048
//! requests at most, unless configured, and the machine yields after [`limits::APPLY_BYTES`]. `block_in_place` would not help, because
//! readers of the state wait for its lock anyway. The price:
//!
//! * A call of 8,192 orders takes four or five commits in sequence, because a node has one batch in flight. On two cores that adds a tenth
//!   to its response time and costs no throughput. Where a commit takes 20 ms, a node sells 100,000 orders a second at most.
//! * Such a call may be accepted in part: orders that still wait after `request_ttl_ms` get `overloaded`.
//!
//! **No worker thread waits for a disk.** A node on few cores has one worker thread, and all its buyers wait for whatever that thread waits
//! for. So the stores never block in `append`. Before this file applies entries, and before `log` appends them, they check whether the
//! store's memory has room, and wait on a blocking thread if it has none.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use futures_util::{Stream, StreamExt};
use holdfast_inventory::{Applied, Command, Entry, Inventory, Level, LogIndex, MemberRecords, NodeId, OperatorCommand};
use holdfast_storage::{CpuTime, Loaded, abort};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};
use tokio::time::Instant;

use crate::adapter::types::{LogEntry, LogId, Response, SnapshotMeta, StoredMembership, TypeConfig, apply_to, log_index, to_state_entry};
use crate::limits;
use crate::members::Known;
use crate::planted::{self, Planted};
use crate::store::replica::Replica;
use crate::store::retention;
use crate::store::snapshot::{self, SnapshotBuilder, SnapshotFile};
use crate::system::blocking::blocking;

/// The processor time that this process has spent on applying entries, including the calls of the observer.
pub static APPLY_TIME: CpuTime = CpuTime::zero();

const ASSERTION_FAILED: &str = "an assertion of the state failed";
const WAY_OUT: &str = "Keep the data directory. If every node stops here: docs/operating/failures.md#every-node-stops-at-the-same-entry";

/// The running consensus of this node.
pub(crate) type Consensus = openraft::Raft<TypeConfig, Machine>;

/// Committed entries that are ready together.
type Chunk = std::vec::IntoIter<io::Result<EntryResponder<TypeConfig>>>;

/// Raft's state machine: applies committed entries and installs snapshots.
pub(crate) struct Machine {
    pub(crate) replica: Replica,
    own: NodeId,
    last: Option<LogId>,
    membership: StoredMembership,
    level: Level,
    /// The member records that were published last.
    records: Arc<MemberRecords>,
    /// The version of the set of erased orders that was last passed to the order log.
    erased: (LogIndex, usize),
    /// Bytes applied since the last yield, counted as [`limits::APPLY_BYTES`] says.
    applied_bytes: usize,
    /// Since when a snapshot has been waiting for this member's turn.
    due_since: Option<Instant>,
    /// The state that the start decoded from the newest snapshot while it checked the file. Kept until openraft installs that snapshot.
    pub(crate) loaded: Option<Box<Loaded<Inventory>>>,
}

impl Machine {
    /// Starts with an empty state. `loaded` saves reading the newest snapshot again when openraft installs it.
    pub(crate) fn new(own: NodeId, replica: Replica, loaded: Option<Box<Loaded<Inventory>>>) -> Self {
        let (membership, records) = (StoredMembership::default(), Arc::default());
        Self {
            replica,
            own,
            last: None,
            membership,
            level: Level::L0_FIRST_RELEASE,
            records,
            erased: (LogIndex(0), 0),
            applied_bytes: 0,
            due_since: None,
            loaded,
        }
    }

    /// Raises the alarm, and returns the error for openraft, which stops on it.
    fn fault(&self, what: &str, error: impl std::fmt::Display) -> io::Error {
        let reason = format!("{what}: {error}");
        self.replica.alarm.fault(reason.clone());
        io::Error::other(reason)
    }

    fn apply_entry(&mut self, entry: &LogEntry) -> io::Result<Applied> {
        let index = log_index(&entry.log_id);
        let fault = |error: &dyn std::fmt::Display| self.fault(&format!("cannot apply log entry {index}"), format!("{error}. {WAY_OUT}"));
        let change = to_state_entry(entry).map_err(|error| fault(&error))?;
        let apply = || {
            let mut inventory = self.replica.inventory.write().unwrap_or_else(PoisonError::into_inner);
            // Name the entry before the lock is poisoned, because the next reader then ends the process.
            let applied = catch_unwind(AssertUnwindSafe(|| apply_to(&mut inventory, entry, &change))).unwrap_or_else(|panic| {
                drop(fault(&ASSERTION_FAILED));
                resume_unwind(panic)
            });
            self.replica.trail.push(index, inventory.digest(), is_idle(&change, &applied));
            self.replica.restores.follow(&inventory);
            let erased = inventory.erased().version();
            if erased != self.erased {
                self.replica.orders.erase(inventory.erased());
            }
            let is_new = !Arc::ptr_eq(inventory.member_records(), &self.records);
            (applied, inventory.level(), erased, is_new.then(|| Arc::clone(inventory.member_records())))
        };
        let (applied, level, erased, records) = catch_unwind(AssertUnwindSafe(apply)).map_err(|_| fault(&ASSERTION_FAILED))?;
        self.erased = erased;
        self.note_level(level);
        if let EntryPayload::Membership(membership) = &entry.payload {
            self.membership = StoredMembership::new(Some(entry.log_id), membership.clone());
        }
        if let Some(records) = records {
            self.publish_members(index, records);
        }
        self.last = Some(entry.log_id);
        Ok(applied)
    }

    fn publish_members(&mut self, at: LogIndex, records: Arc<MemberRecords>) {
        self.records = Arc::clone(&records);
        let peers = self.membership.membership().nodes().map(|(id, node)| (NodeId(*id), node.peer.clone())).collect();
        self.replica.roll.publish(Known { at, records, peers: Arc::new(peers) });
    }

    fn note_level(&mut self, level: Level) {
        if level != self.level {
            self.level = level;
            self.replica.levels.raise(level);
        }
    }

    /// Applies entries from the front of `chunk`, until it is empty or so many bytes were applied that the thread must yield.
    fn apply_front(&mut self, chunk: &mut Chunk) -> io::Result<()> {
        let _timed = APPLY_TIME.start();
        let mut batch = Vec::with_capacity(chunk.len());
        let mut responses = Vec::new();
        for item in chunk {
            let (entry, responder) = item?;
            abort::point(abort::Point::Apply);
            let applied = self.apply_entry(&entry)?;
            self.applied_bytes += payload_bytes(&entry) + limits::APPLY_EVENT_BYTES * applied.events.len();
            if let Some(responder) = responder {
                let response = Response { index: applied.index, stamp: applied.stamp, outcome: applied.outcome.clone() };
                responses.push((responder, response));
            }
            batch.push(applied);
            if self.must_yield() {
                break;
            }
        }
        self.publish(batch)?;
        abort::point(abort::Point::Applied);
        for (responder, response) in responses {
            responder.send(response);
        }
        Ok(())
    }

    /// Waits until the order log has room in memory, on a blocking thread: its disk may hang.
    async fn room_for_history(&self) -> io::Result<()> {
        if self.replica.orders.has_room() {
            return Ok(());
        }
        let orders = self.replica.orders.clone();
        blocking(move || orders.wait_for_room()).await?.map_err(|error| self.fault("cannot write the order log", error))
    }

    fn must_yield(&self) -> bool {
        self.applied_bytes >= limits::APPLY_BYTES
    }

    fn publish(&self, batch: Vec<Applied>) -> io::Result<()> {
        for applied in &batch {
            let appended = self.replica.orders.append(applied.index, applied.stamp, &applied.events);
            appended.map_err(|error| self.fault("cannot write the order log", error))?;
        }
        let last = batch.last().map(|applied| applied.index);
        self.replica.observer.applied(batch);
        if let Some(last) = last {
            self.replica.progress.send_replace(last);
        }
        Ok(())
    }

    /// Replaces the state with that of a snapshot. Before the state changes, the file is durable and in the list of snapshots, and the
    /// order log has recorded the history that it skips as a gap. After a crash in between, the next start installs the stored file again.
    pub(crate) async fn install(&mut self, meta: &SnapshotMeta, file: SnapshotFile) -> io::Result<()> {
        // openraft has truncated a log that has another entry at the snapshot's index. That must be durable before the snapshot is listed:
        // a start that finds the snapshot beside the old log would take the two for corruption. For a shorter log see `purge_if_shorter`.
        self.replica.log.barrier().await?;
        let file = if self.last.is_some() { snapshot::ensure_memory(&self.replica, file).await? } else { file };
        let (snapshots, orders) = (self.replica.snapshots.clone(), self.replica.orders.clone());
        let index = meta.last_log_id.as_ref().map(log_index);
        let is_received = matches!(file, SnapshotFile::Received(_));
        let loaded = self.loaded.take();
        let inventory = blocking(move || {
            let inventory = snapshot::settle(&snapshots, file, loaded)?;
            if let Some(index) = index {
                if !planted::is(Planted::ForgetMaskAtInstall) {
                    orders.erase_as_of(inventory.erased(), index)?;
                }
                orders.jump_to(index)?;
                if inventory.level() >= Level::ACCEPTED_GAPS {
                    orders.count_skus(index, inventory.sku_numbers());
                }
            }
            io::Result::Ok(inventory)
        })
        .await??;
        self.erased = inventory.erased().version();
        self.note_level(inventory.level());
        let records = Arc::clone(inventory.member_records());
        self.replica.trail.load(inventory.last_index(), inventory.digest());
        self.replica.restores.follow(&inventory);
        let old = std::mem::replace(&mut *self.replica.inventory.write().unwrap_or_else(PoisonError::into_inner), inventory);
        // Freeing the old state may take long, so it happens outside the lock.
        tokio::spawn(blocking(move || drop(old)));
        self.last = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        self.publish_members(index.unwrap_or_default(), records);
        if is_received {
            tracing::info!(index = index.unwrap_or_default().0, "snapshot installed: this node had fallen behind the leader's log");
        }
        self.replica.snapshot_loaded.notify_one();
        self.replica.observer.installed();
        self.replica.progress.send_replace(index.unwrap_or_default());
        Ok(())
    }

    /// Whether it is this member's turn to begin a snapshot.
    fn has_turn(&self) -> bool {
        let state = self.replica.inventory.read().unwrap_or_else(PoisonError::into_inner);
        let others = || self.membership.membership().nodes().map(|(id, _)| *id).filter(|id| *id != self.own.0);
        let (rank, gauges) = (others().filter(|id| *id < self.own.0).count(), state.gauges());
        retention::is_turn(rank as u64, others().count() as u64 + 1, gauges.orders + gauges.places, state.clock())
    }

    fn snapshot_builder(&self, is_urgent: bool) -> SnapshotBuilder {
        let state = self.replica.inventory.read().unwrap_or_else(PoisonError::into_inner).clone();
        let meta = SnapshotMeta { last_log_id: self.last, last_membership: self.membership.clone() };
        SnapshotBuilder::new(state, meta, self.replica.clone(), is_urgent)
    }
}

/// Whether an entry is one of those that a cluster logs while nothing happens. A backup loses nothing by leaving it for later.
fn is_idle(entry: &Entry<'_>, applied: &Applied) -> bool {
    let is_routine = match entry {
        Entry::Command(_, Command::Tick) => true,
        Entry::Command(_, Command::Operate(command)) => {
            matches!(**command, OperatorCommand::NoteBackup { .. } | OperatorCommand::SetMonitors(_))
        }
        _ => false,
    };
    is_routine && applied.events.is_empty() && applied.touched.is_empty()
}

fn payload_bytes(entry: &LogEntry) -> usize {
    match &entry.payload {
        EntryPayload::Normal(payload) => payload.0.len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    }
}

impl RaftStateMachine<TypeConfig> for Machine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.last, self.membership.clone()))
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        let mut chunks = entries.ready_chunks(limits::APPLY_CHUNK);
        while let Some(chunk) = chunks.next().await {
            let mut chunk = chunk.into_iter();
            while chunk.len() > 0 {
                self.room_for_history().await?;
                self.apply_front(&mut chunk)?;
                if self.must_yield() {
                    self.applied_bytes = 0;
                    tokio::task::yield_now().await;
                }
            }
        }
        Ok(())
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<SnapshotBuilder> {
        let is_needed = force || self.replica.cleaning.wants_snapshot.load(Ordering::Relaxed);
        let (log, snapshots, policy) = (self.replica.log.store(), &self.replica.snapshots, self.replica.policy);
        let is_due = is_needed || !retention::is_early(log, snapshots, policy);
        let since = self.due_since.unwrap_or_else(Instant::now);
        let has_waited = since.elapsed() >= Duration::from_millis(limits::SNAPSHOT_TURN_WAIT_MS);
        let is_urgent = is_needed || retention::is_overdue(log, snapshots, policy);
        let may_begin = is_urgent || has_waited || self.has_turn();
        self.due_since = (is_due && !may_begin).then_some(since);
        self.replica.awaits_turn.store(self.due_since.is_some(), Ordering::Relaxed);
        (is_due && may_begin).then(|| self.snapshot_builder(is_urgent))
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        self.snapshot_builder(true)
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, file: SnapshotFile) -> io::Result<()> {
        self.install(meta, file).await.map_err(|error| self.fault("cannot install a snapshot", error))
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<openraft::alias::SnapshotOf<TypeConfig, SnapshotFile>>> {
        snapshot::newest(&self.replica.snapshots)
    }
}
