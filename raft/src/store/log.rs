//! Implements openraft's log traits on the Raft log of the storage crate.
//!
//! Entries are readable when `append` returns, and durable when its callback runs, on the writer's thread. Votes and entries go through one
//! queue and keep their order. `append` never blocks a worker thread; the module documentation of `machine` says why. Known limit: cutting
//! off more entries than the log keeps in memory (16 MiB) reads one record on a worker thread.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use holdfast_storage::{LogRecord, LogStore};
use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::vote::RaftLeaderId;
use openraft::{LogState, OptionalSend};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use crate::adapter::mirror::{BodyV1, LogIdV1, VoteV1, from_disk, to_disk};
use crate::adapter::types::{LogEntry, LogId, TypeConfig, Vote};
use crate::health::entry_ages::EntryAges;
use crate::health::sync_times::SyncTimes;
use crate::limits;
use crate::planted::{self, Planted};
use crate::system::blocking::blocking;

/// The log; a cheap handle.
#[derive(Clone)]
pub(crate) struct Log {
    store: LogStore,
    /// The first index of the log until it is purged for the first time. Always 0 in a cluster; openraft's test suite begins at any index.
    begin: Arc<AtomicU64>,
    pub(crate) syncs: SyncTimes,
    pub(crate) ages: EntryAges,
}

/// The head of a Raft log record: the term and the leader that wrote the entry, and the entry's kind.
#[derive(Serialize, Deserialize)]
struct HeadV1 {
    term: u64,
    leader: u64,
    kind: KindV1,
}

#[derive(Serialize, Deserialize)]
enum KindV1 {
    Blank,
    Normal,
    Members,
}

impl Log {
    /// The underlying Raft log, as the storage crate implements it.
    pub(crate) fn store(&self) -> &LogStore {
        &self.store
    }

    pub(crate) fn new(store: LogStore) -> Self {
        Self { store, begin: Arc::default(), syncs: SyncTimes::default(), ages: EntryAges::default() }
    }

    /// First index that is not purged.
    fn first(&self) -> u64 {
        self.store.bounds().purged.map_or_else(|| self.begin.load(Ordering::Acquire), |(purged, _)| purged + 1)
    }

    fn note_begin(&self, first: u64) {
        let bounds = self.store.bounds();
        if bounds.last.is_none() && bounds.purged.is_none() {
            self.begin.store(first, Ordering::Release);
        }
    }

    /// Returns when everything appended so far is durable.
    pub(crate) async fn barrier(&self) -> io::Result<()> {
        let (done, reached) = oneshot::channel();
        // The send fails only if the caller has stopped waiting.
        self.store.barrier(Box::new(move |result| drop(done.send(result))));
        reached.await.unwrap_or_else(|_| Err(io::Error::other("the writer of the Raft log has stopped")))
    }

    async fn save_vote_bytes(&self, vote: Bytes) -> io::Result<()> {
        let (done, saved) = oneshot::channel();
        // The send fails only if the caller has stopped waiting.
        self.store.save_vote(vote, Box::new(move |result| drop(done.send(result))));
        if planted::is(Planted::VoteNotAwaited) {
            return Ok(());
        }
        saved.await.unwrap_or_else(|_| Err(io::Error::other("the writer of the Raft log has stopped")))
    }

    /// The first entries of `start..end`, at least one if `start` is in the log. Recent entries come from memory, older ones from disk.
    async fn read(&self, start: u64, end: u64) -> io::Result<Vec<LogEntry>> {
        let records = if self.store.is_cached(start) {
            self.store.read(start, end, limits::APPEND_BYTES)?
        } else {
            let store = self.store.clone();
            blocking(move || store.read(start, end, limits::APPEND_BYTES)).await??
        };
        // A failed log refuses appends, and openraft notices that late. Without this error it would treat the missing entries as applied.
        if records.is_empty()
            && let Some(reason) = self.store.poisoned()
        {
            return Err(io::Error::other(reason));
        }
        records.into_iter().map(to_entry).collect()
    }
}

impl RaftLogReader<TypeConfig> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(&mut self, range: R) -> io::Result<Vec<LogEntry>> {
        let (start, end) = half_open(&range);
        let mut start = start.max(self.first());
        let mut entries = Vec::new();
        while start < end {
            let more = self.read(start, end).await?;
            let Some(last) = more.last() else { break };
            start = last.log_id.index() + 1;
            entries.extend(more);
        }
        Ok(entries)
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        let Some(bytes) = self.store.vote() else { return Ok(None) };
        Ok(Some(from_disk::<VoteV1>(&bytes).map_err(damaged)?.into()))
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<LogEntry>> {
        self.read(start, end).await
    }
}

impl RaftLogStorage<TypeConfig> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let bounds = self.store.bounds();
        let purged = match &bounds.purged {
            Some((_, marker)) => Some(from_disk::<LogIdV1>(marker).map_err(damaged)?.into()),
            None => None,
        };
        let last = match &bounds.last {
            Some((index, head)) => {
                let head: HeadV1 = from_disk(head).map_err(damaged)?;
                Some(LogId::new(RaftLeaderId::new(head.term, head.leader), *index))
            }
            None => purged,
        };
        Ok(LogState { last_purged_log_id: purged, last_log_id: last })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let synced = self.syncs.write();
        let saved = self.save_vote_bytes(to_disk(&VoteV1::from(vote))).await;
        synced();
        self.syncs.election_goes_on();
        saved
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.store.save_committed(to_disk(&committed.as_ref().map(LogIdV1::from)));
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(committed_id(&self.store)?.map(LogId::from))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = LogEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let records: Vec<LogRecord> = entries.into_iter().map(|entry| to_record(&entry)).collect();
        if !self.store.has_room() {
            let store = self.store.clone();
            blocking(move || store.wait_for_room()).await?;
        }
        if let Some(first) = records.first().filter(|first| first.index > 0) {
            self.note_begin(first.index);
        }
        if let Some(first) = records.first() {
            self.ages.appended(first.index);
        }
        if planted::is(Planted::CallBackBeforeSync) {
            callback.io_completed(Ok(()));
            self.store.append(records, Box::new(drop));
        } else {
            let synced = self.syncs.write();
            let done = move |result| {
                synced();
                callback.io_completed(result);
            };
            self.store.append(records, Box::new(done));
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last_kept: Option<LogId>) -> io::Result<()> {
        self.store.truncate_after(last_kept.map(|id| id.index()))
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        self.store.purge(upto.index(), to_disk(&LogIdV1::from(&upto)))
    }
}

/// Purges a log that ends before `snapshot`, as it does after a crash between the install of a snapshot and its purge.
///
/// openraft's own repair compares log ids, which are ordered by term first. It would keep a shorter log that ends in uncommitted entries of
/// a higher term, and the next append would then leave a gap.
pub(crate) fn purge_if_shorter(store: &LogStore, snapshot: &LogId) -> io::Result<()> {
    let is_shorter = store.bounds().last.is_some_and(|(last, _)| last < snapshot.index());
    if is_shorter { store.purge(snapshot.index(), to_disk(&LogIdV1::from(snapshot))) } else { Ok(()) }
}

/// Index of the last entry that the log of a stopped node marks as committed.
pub(crate) fn committed_in(store: &LogStore) -> io::Result<Option<u64>> {
    Ok(committed_id(store)?.map(|id| id.index))
}

fn committed_id(store: &LogStore) -> io::Result<Option<LogIdV1>> {
    let Some(bytes) = store.committed() else { return Ok(None) };
    from_disk(&bytes).map_err(damaged)
}

pub(crate) fn to_record(entry: &LogEntry) -> LogRecord {
    let (kind, payload) = match BodyV1::from(&entry.payload) {
        BodyV1::Blank => (KindV1::Blank, Bytes::new()),
        BodyV1::Normal(bytes) => (KindV1::Normal, bytes),
        BodyV1::Members(membership) => (KindV1::Members, to_disk(&membership)),
    };
    let leader = entry.log_id.committed_leader_id();
    let head = to_disk(&HeadV1 { term: leader.term, leader: leader.node_id, kind });
    LogRecord { index: entry.log_id.index(), head, payload }
}

/// Decodes a stored record into an entry: the inverse of [`to_record`].
pub(crate) fn to_entry(record: LogRecord) -> io::Result<LogEntry> {
    let head: HeadV1 = from_disk(&record.head).map_err(damaged)?;
    let body = match head.kind {
        KindV1::Blank => BodyV1::Blank,
        KindV1::Normal => BodyV1::Normal(record.payload),
        KindV1::Members => BodyV1::Members(from_disk(&record.payload).map_err(damaged)?),
    };
    Ok(openraft::Entry { log_id: LogId::new(RaftLeaderId::new(head.term, head.leader), record.index), payload: body.into() })
}

fn half_open(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(before) => before.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(last) => last.saturating_add(1),
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    (start, end)
}

fn damaged(error: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("Raft log: {error}"))
}

#[cfg(test)]
#[cfg(not(feature = "simulation"))]
mod tests {
    use std::fs::File;
    use std::sync::atomic::AtomicBool;

    use holdfast_inventory::NodeId;
    use holdfast_storage::{DataDir, OpenMode, Syncer};

    use super::*;

    #[derive(Default)]
    struct Breakable(AtomicBool);

    impl Syncer for Breakable {
        fn sync(&self, _: &File) -> io::Result<()> {
            if self.0.load(Ordering::Acquire) { Err(io::Error::other("broken")) } else { Ok(()) }
        }
    }

    #[tokio::test]
    async fn a_failed_log_does_not_pass_over_entries_that_it_has_refused() {
        let (root, disk) = (tempfile::tempdir().unwrap(), Arc::new(Breakable::default()));
        let data = DataDir::open(root.path(), OpenMode::Create).unwrap();
        data.start(NodeId(1)).unwrap();
        let mut log = Log::new(data.log_with(Arc::clone(&disk) as _).unwrap());
        assert!(log.try_get_log_entries(0..1).await.unwrap().is_empty());
        disk.0.store(true, Ordering::Release);
        log.save_vote(&Vote::new(1, 1)).await.unwrap_err();
        log.try_get_log_entries(0..1).await.unwrap_err();
    }
}
