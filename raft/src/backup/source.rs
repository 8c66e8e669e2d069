//! A node's Raft log as the source of log files, and the entries that are kept for their readers.
//!
//! A reader (a continuous backup) reports its position to every node, so that it can fail over to another node. No reader can delay purging
//! for long: whatever position it reports, an entry is kept for [`BACKUP_HOLD_MS`] after it was applied, and no longer. Idle entries,
//! which a reader leaves for later, begin to age with the next change or snapshot. The positions are not persisted, because readers resend
//! them.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use holdfast_inventory::{Inventory, Level, LogIndex, NodeId};
use holdfast_storage::{ClusterId, LogStore};
use tokio::time::Instant;

use super::{LogChunks, LogHead};
use crate::Trail;
use crate::limits::{BACKUP_HOLD_MS, BACKUP_READERS};
use crate::planted::{self, Planted};
use crate::store::stores::last_purged;

const HOLD: Duration = Duration::from_millis(BACKUP_HOLD_MS);

/// A node's Raft log, as the source of the log files of continuous backups. Cheap to clone.
#[derive(Clone)]
pub struct LogSource {
    log: LogStore,
    pub(crate) trail: Trail,
    readers: Arc<Mutex<Readers>>,
}

#[derive(Default)]
struct Readers {
    /// For each reader (a continuous backup), the last entry that it has, and until when the later entries are kept for it.
    known: BTreeMap<u32, (LogIndex, Instant)>,
    /// Samples of this node's last change during the last [`HOLD`], oldest first.
    changes: VecDeque<(Instant, LogIndex)>,
    /// The last change of at least [`HOLD`] ago. Entries up to it are no longer kept for readers.
    overdue: LogIndex,
}

impl LogSource {
    /// Creates a source that keeps no entries yet, because no continuous backup has reported its position.
    pub fn new(log: LogStore, trail: Trail) -> Self {
        Self { log, trail, readers: Arc::default() }
    }

    /// The digest after the entry `index`, if this node still knows it.
    pub fn digest_at(&self, index: LogIndex) -> Option<u128> {
        self.trail.at(index)
    }

    /// Whether this node has applied `index`, and since then only entries that a backup may leave for later.
    pub fn is_idle_after(&self, index: LogIndex) -> bool {
        let (applied, changed) = self.trail.applied_and_changed();
        (changed..=applied).contains(&index)
    }

    /// Whether the log still has all entries after `index`.
    pub fn has_after(&self, index: LogIndex) -> bool {
        last_purged(&self.log) <= index
    }

    /// Keeps the entries after `index` from being purged, for at most `time`. `reader` identifies the continuous backup that needs them.
    /// Replaces that reader's previous request.
    pub fn hold(&self, reader: u32, index: LogIndex, time: Duration) {
        self.readers().hold(reader, index, Instant::now() + time.min(HOLD));
    }

    /// A log file of the entries after `index` that `state` has applied. Only those are certainly committed.
    pub fn file(&self, cluster: ClusterId, node: NodeId, state: &Inventory, index: LogIndex) -> LogChunks {
        let mut through = state.last_index();
        if planted::is(Planted::ShipUncommitted) {
            through = self.log.bounds().last.map_or(through, |(last, _)| LogIndex(last + 1));
        }
        let head = LogHead { cluster, node, after: index, through, clock: state.clock(), level: state.level(), digest: state.digest() };
        LogChunks::new(head, self.digest_at(index).filter(|_| head.level >= Level::BACKUPS_NAME_STATE), self.log.clone())
    }

    /// The lowest position among the readers for which the log is kept: the entries after it must not be purged. `None` if there is no such
    /// reader. Call this about once a second.
    pub(crate) fn least(&self) -> Option<LogIndex> {
        let (purged, (_, changed)) = (last_purged(&self.log), self.trail.applied_and_changed());
        self.readers().least(changed, purged, Instant::now())
    }

    fn readers(&self) -> MutexGuard<'_, Readers> {
        self.readers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Readers {
    fn hold(&mut self, reader: u32, index: LogIndex, until: Instant) {
        self.known.insert(reader, (index, until));
        if self.known.len() > BACKUP_READERS
            && let Some(first) = self.known.iter().min_by_key(|(_, (_, until))| *until).map(|(reader, _)| *reader)
        {
            self.known.remove(&first);
        }
    }

    fn least(&mut self, changed: LogIndex, purged: LogIndex, now: Instant) -> Option<LogIndex> {
        self.changes.push_back((now, changed));
        while let Some((_, index)) = self.changes.front().filter(|(at, _)| now.duration_since(*at) >= HOLD) {
            self.overdue = *index;
            self.changes.pop_front();
        }
        let lost = self.overdue.max(purged);
        self.known.retain(|_, (index, until)| *index >= lost && now < *until);
        self.known.values().map(|(index, _)| *index).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOTHING: LogIndex = LogIndex(0);

    #[test]
    fn the_log_is_kept_for_the_slowest_reader_until_its_time_is_over_or_it_lacks_a_purged_entry() {
        let (mut readers, start, applied) = (Readers::default(), Instant::now(), LogIndex(100));
        readers.hold(1, LogIndex(10), start + HOLD / 4);
        readers.hold(2, LogIndex(5), start + HOLD / 2);
        assert_eq!(readers.least(applied, NOTHING, start), Some(LogIndex(5)));
        readers.hold(2, LogIndex(20), start + HOLD / 2);
        assert_eq!(readers.least(applied, NOTHING, start), Some(LogIndex(10)));
        assert_eq!(readers.least(applied, LogIndex(20), start + HOLD / 4), Some(LogIndex(20)));
        assert_eq!(readers.least(applied, LogIndex(21), start + HOLD / 4), None);
    }

    #[test]
    fn no_entry_is_kept_beyond_the_bound_however_a_reader_renews_or_creeps_or_changes_its_id() {
        let (mut readers, start) = (Readers::default(), Instant::now());
        for step in 0..30 {
            let (now, index) = (start + HOLD / 10 * step, LogIndex(step.into()));
            readers.hold(step, index, now + HOLD);
            let least = readers.least(LogIndex(100 * u64::from(step + 1)), NOTHING, now);
            assert_eq!(least.is_some(), step < 10, "at step {step}");
        }
    }

    #[test]
    fn the_number_of_readers_is_bounded() {
        let (mut readers, start) = (Readers::default(), Instant::now());
        (1..=100).for_each(|reader| readers.hold(reader, NOTHING, start + Duration::from_secs(reader.into())));
        assert!(readers.known.len() == BACKUP_READERS && readers.known.contains_key(&100));
    }
}
