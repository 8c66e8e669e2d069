//! How long this node's log takes to sync, and when the node last took part in an election. The log records both, and the election timer
//! adapts to them.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use crate::limits;

/// The sync and election times of one node. Clones share the data.
#[derive(Clone, Debug, Default)]
pub(crate) struct SyncTimes(Arc<Mutex<Times>>);

#[derive(Debug, Default)]
struct Times {
    /// The durations of the latest syncs, newest first.
    latest_syncs: VecDeque<Duration>,
    unsynced_writes: usize,
    /// When the last write completed, or when the first write after an idle period began.
    progress: Option<Instant>,
    election: Option<Election>,
}

/// The last step of an election that this node took part in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Election {
    pub(crate) at: Instant,
    /// The duration of the latest sync at that time.
    pub(crate) sync: Duration,
}

impl SyncTimes {
    /// Records the start of a write to the log. Call the returned closure when the write is synced.
    pub(crate) fn write(&self) -> impl FnOnce() + Send + use<> {
        let (syncs, began) = (self.clone(), Instant::now());
        let mut times = self.lock();
        if times.unsynced_writes == 0 {
            times.progress = Some(began);
        }
        times.unsynced_writes += 1;
        move || {
            let (mut times, now) = (syncs.lock(), Instant::now());
            times.unsynced_writes -= 1;
            times.progress = Some(now);
            times.latest_syncs.truncate(limits::SYNC_SAMPLES - 1);
            times.latest_syncs.push_front(now.saturating_duration_since(began));
        }
    }

    /// Records that this node has saved a vote, or has learned that its leader hands over.
    pub(crate) fn election_goes_on(&self) {
        let mut times = self.lock();
        times.election = Some(Election { at: Instant::now(), sync: times.latest_syncs.front().copied().unwrap_or_default() });
    }

    /// The median of the latest syncs; none before the first.
    pub(crate) fn typical(&self) -> Option<Duration> {
        let mut latest = Vec::from(self.lock().latest_syncs.clone());
        latest.sort_unstable();
        latest.get(latest.len() / 2).copied()
    }

    pub(crate) fn election(&self) -> Option<Election> {
        self.lock().election
    }

    /// How long writes have been pending without the disk completing any. `None` below `limits::DISK_STALL_MS`, which a slow disk may take.
    pub(crate) fn stall(&self) -> Option<Duration> {
        let times = self.lock();
        let waited = times.progress.filter(|_| times.unsynced_writes > 0)?.elapsed();
        (waited >= Duration::from_millis(limits::DISK_STALL_MS)).then_some(waited)
    }

    fn lock(&self) -> MutexGuard<'_, Times> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_slow_disk_that_completes_writes_is_not_stalled() {
        let (syncs, most) = (SyncTimes::default(), Duration::from_millis(limits::DISK_STALL_MS * 3 / 4));
        advance(most * 4).await;
        let (first, second) = (syncs.write(), syncs.write());
        advance(most).await;
        assert_eq!(syncs.stall(), None, "the idle time does not count");
        first();
        advance(most).await;
        assert_eq!(syncs.stall(), None, "the second write is old, but the first one completed");
        advance(most).await;
        assert_eq!(syncs.stall(), Some(most * 2));
        second();
        advance(most * 4).await;
        assert_eq!(syncs.stall(), None);
        syncs.election_goes_on();
        assert_eq!(syncs.election(), Some(Election { at: Instant::now(), sync: most * 3 }));
        for _ in 0..3 {
            syncs.write()();
        }
        assert_eq!(syncs.typical(), Some(Duration::ZERO), "two slow syncs among five");
    }
}
