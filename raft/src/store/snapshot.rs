//! Snapshots: built from a cheap copy of the state while entries are applied, and installed from a file.
//!
//! A snapshot that could not be loaded is never published. The node stops instead, and a start rebuilds the state from the last good
//! snapshot and the log. An operator must start it, because the corrupted state may have accepted orders that the replay refuses.
//!
//! If the rebuilt state is refused too, the cause is a defect, which all nodes share and no restart fixes. So the node then keeps selling,
//! and keeps its log, but makes no more snapshots.

use std::io;

use holdfast_inventory::{Inventory, LogIndex, SnapshotCheck, SnapshotChunks, SnapshotError, SnapshotJob, SnapshotReader};
use holdfast_storage::{Loaded, SnapshotInfo, SnapshotReader as StoredReader, SnapshotReceiver, Snapshots};
use openraft::alias::SnapshotOf;
use openraft::storage::RaftSnapshotBuilder;
use tokio_util::sync::CancellationToken;

use crate::adapter::mirror::{SnapshotMetaV1, from_disk, to_disk};
use crate::adapter::types::{SnapshotMeta, TypeConfig, log_index};
use crate::planted::{self, Planted};
use crate::store::replica::Replica;
use crate::system::blocking::blocking;
use crate::system::threads;
use crate::{Fatal, limits};

/// A snapshot as openraft carries it: a file, never its bytes.
#[derive(Debug)]
pub(crate) enum SnapshotFile {
    /// A complete file in a snapshot directory.
    Stored(SnapshotInfo),
    /// Received whole from a peer, and hidden until it is installed.
    Received(Box<SnapshotReceiver>),
}

/// Builds one snapshot.
pub(crate) struct SnapshotBuilder {
    chunks: Option<SnapshotChunks>,
    meta: SnapshotMeta,
    replica: Replica,
    /// Whether it is encoded at a low priority, so that it delays no buyer.
    is_background: bool,
}

impl SnapshotBuilder {
    /// `state` is a copy, so that later entries do not change it; `meta` names its last entry.
    pub(crate) fn new(state: Inventory, meta: SnapshotMeta, replica: Replica, is_urgent: bool) -> Self {
        let gauges = state.gauges();
        let is_background = !is_urgent && gauges.orders + gauges.places >= limits::SNAPSHOT_TURN_LEAST_RECORDS;
        Self { chunks: Some(state.into_snapshot()), meta, replica, is_background }
    }

    /// Stops the node, unless that has not helped before. Returns whether it stops.
    async fn stop_once(&mut self, reason: &str) -> io::Result<bool> {
        let snapshots = self.replica.snapshots.clone();
        let is_first = blocking(move || snapshots.note_refused()).await??;
        if is_first {
            self.replica.alarm.fault(format!(
                "the state in memory is corrupted, so a new snapshot was discarded ({reason}). Check the data directory with `holdfast \
                 verify --data`, then start the node: docs/operating/failures.md#a-snapshot-is-refused"
            ));
        } else {
            tracing::error!(reason, "alarm: a new snapshot was discarded again, so this node makes none until it restarts");
        }
        Ok(is_first)
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<TypeConfig, SnapshotFile>> {
        let chunks = self.chunks.take().ok_or_else(|| io::Error::other("a builder builds one snapshot"))?;
        let stored_meta = to_disk(&SnapshotMetaV1::from(&self.meta));
        let (orders, snapshots, last) = (self.replica.orders.clone(), self.replica.snapshots.clone(), self.meta.last_log_id);
        let (cancelled, is_background) = (CancellationToken::new(), self.is_background);
        // When the node stops, this future is dropped, and the thread below gives up.
        let _cancels = cancelled.clone().drop_guard();
        let written = blocking(move || {
            // The order matters: sync the order log up to `last`, then list the snapshot, then purge the Raft log up to it. Otherwise a
            // crash could lose events of the order log that the purged Raft log can no longer reproduce.
            if let Some(last) = last.as_ref().filter(|_| !planted::is(Planted::SnapshotBeforeOrders)) {
                orders.sync_through(log_index(last))?;
            }
            let (index, term) = last.map_or((LogIndex(0), 0), |last| (log_index(&last), last.committed_leader_id().term));
            let mut writer = snapshots.writer(index.0, term, stored_meta)?;
            let write = move || {
                for chunk in chunks.checked() {
                    writer.chunk(&chunk.map_err(no_state)?)?;
                    if cancelled.is_cancelled() {
                        return Err(io::Error::other("the node is stopping"));
                    }
                }
                Ok(writer)
            };
            let writer = if is_background { holdfast_storage::in_background(write) } else { write() }?;
            snapshots.note_passed()?;
            writer.finish()
        })
        .await?;
        let refusal = written.as_ref().err().and_then(|error| Some(error.get_ref()?.downcast_ref::<SnapshotError>()?.to_string()));
        if let Some(reason) = refusal
            && !self.stop_once(&reason).await?
        {
            // openraft stops on any error, but begins no snapshot while one is being built.
            return std::future::pending().await;
        }
        // openraft also stops on the error, but its message does not say what failed.
        let info = written.inspect_err(|error| self.replica.alarm.fault(format!("cannot write a snapshot: {error}")))?;
        self.replica.trail.note_snapshot(LogIndex(info.index));
        self.replica.snapshot_made.notify_one();
        Ok(SnapshotOf::<TypeConfig, SnapshotFile> { meta: self.meta.clone(), snapshot: SnapshotFile::Stored(info) })
    }
}

/// The newest undamaged snapshot of the directory.
pub(crate) fn newest(snapshots: &Snapshots) -> io::Result<Option<SnapshotOf<TypeConfig, SnapshotFile>>> {
    let Some(info) = snapshots.newest() else { return Ok(None) };
    let meta: SnapshotMetaV1 = from_disk(&info.meta).map_err(io::Error::other)?;
    Ok(Some(SnapshotOf::<TypeConfig, SnapshotFile> { meta: meta.into(), snapshot: SnapshotFile::Stored(info) }))
}

/// Returns `file` if its state fits beside the current one. Otherwise the kernel would kill the node after each start. So this only checks
/// and lists the file, and stops the node: the next start loads nothing else.
pub(crate) async fn ensure_memory(replica: &Replica, file: SnapshotFile) -> io::Result<SnapshotFile> {
    const REASON: &str = "this node has stored the leader's snapshot, but lacks the memory to load it beside its old state. Start it again";
    let free_bytes = replica.observer.free_memory_bytes().unwrap_or(u64::MAX);
    let receiver = match file {
        SnapshotFile::Received(receiver) if receiver.bytes() * limits::SNAPSHOT_MEMORY_FACTOR > free_bytes => receiver,
        file => return Ok(file),
    };
    blocking(move || receiver.finish(check_state)).await??;
    replica.alarm.raise(Fatal::Stuck(REASON.into()));
    Err(io::Error::other(REASON))
}

fn check_state(chunks: &mut StoredReader) -> io::Result<()> {
    let mut check = SnapshotCheck::default();
    for chunk in chunks {
        check.push(&chunk?).map_err(no_state)?;
    }
    check.finish().map(drop).map_err(no_state)
}

/// Makes `file` a durable, listed snapshot of this directory and returns the state in it. `loaded` may hold that state already.
pub(crate) fn settle(snapshots: &Snapshots, file: SnapshotFile, loaded: Option<Box<Loaded<Inventory>>>) -> io::Result<Inventory> {
    match file {
        SnapshotFile::Received(receiver) => receiver.finish(read_state).map(|made| made.value),
        SnapshotFile::Stored(info) if snapshots.newest().as_ref() == Some(&info) => match loaded {
            Some(loaded) if loaded.info == info => Ok(loaded.value),
            _ => read_state(&mut snapshots.reader(&info)?),
        },
        SnapshotFile::Stored(info) => {
            let mut receiver = snapshots.receiver()?;
            copy(&mut info.open_raw()?, &mut receiver)?;
            receiver.finish(read_state).map(|made| made.value)
        }
    }
}

fn copy(from: &mut impl io::Read, to: &mut SnapshotReceiver) -> io::Result<()> {
    let mut part = vec![0; limits::SNAPSHOT_PART_BYTES];
    loop {
        match from.read(&mut part)? {
            0 => return Ok(()),
            filled => to.write(&part[..filled])?,
        }
    }
}

/// Decodes the state in a snapshot file. If the chunks are intact but form no valid state, the error kind differs from that of corruption,
/// because the disk is not at fault.
pub(crate) fn read_state(chunks: &mut StoredReader) -> io::Result<Inventory> {
    let mut reader = SnapshotReader::new();
    // The file bypasses the page cache, so the kernel reads nothing ahead. Another thread does that instead.
    threads::ahead(chunks, limits::SNAPSHOT_CHUNKS_AHEAD, |chunks| {
        let mut pushed = Ok(());
        // Read to the end even after a decoding error, so that corruption in a chunk that was read ahead is still reported.
        for chunk in chunks {
            let chunk = chunk?;
            pushed = pushed.and_then(|()| reader.push(&chunk));
        }
        pushed.map_err(no_state)
    })?;
    reader.finish_with(side_by_side).map_err(no_state)
}

fn side_by_side([first, second, third]: [SnapshotJob<'_>; 3]) -> [bool; 3] {
    let (first, (second, third)) = threads::both(first, || threads::both(second, third));
    [first, second, third]
}

fn no_state(error: SnapshotError) -> io::Error {
    let kind = if matches!(error, SnapshotError::Version(_)) { io::ErrorKind::Unsupported } else { io::ErrorKind::Other };
    io::Error::new(kind, error)
}
