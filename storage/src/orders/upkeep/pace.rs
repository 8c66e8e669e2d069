//! Spreads the sealing of a full database over time while the node sells.
//!
//! All replicas seal at about the same moment, for seconds. A low priority is not enough: the sealer still takes whole time slices, and
//! shares caches and memory with the threads that answer buyers.

use std::time::{Duration, Instant};

use holdfast_inventory::LogIndex;

use crate::limits::{SEAL_BUSY_MS, SEAL_PACED_JOURNAL_PART, SEAL_REST_MS, SEAL_STEPS_UNTIMED, SEAL_WORK_MS};
use crate::orders::shared::core::OrderCore;

/// Makes the calling thread work and rest in turn.
pub(crate) struct Pace<'a> {
    core: &'a OrderCore,
    steps: usize,
    working_since: Instant,
    appended: Option<LogIndex>,
    busy_until: Instant,
}

impl<'a> Pace<'a> {
    pub(crate) fn new(core: &'a OrderCore) -> Self {
        let now = Instant::now();
        Self { core, steps: 0, working_since: now, appended: core.memtable().appended, busy_until: now }
    }

    /// Counts `steps` of work, each about as small as a comparison of two keys, and rests if that is due. A simulation never rests.
    #[inline]
    pub(crate) fn work(&mut self, steps: usize) {
        self.steps += steps;
        if self.steps >= SEAL_STEPS_UNTIMED && cfg!(not(feature = "simulation")) {
            self.rest_if_due();
        }
    }

    #[cold]
    fn rest_if_due(&mut self) {
        self.steps = 0;
        if self.working_since.elapsed() >= Duration::from_millis(SEAL_WORK_MS) {
            if self.may_rest(Instant::now()) {
                std::thread::sleep(Duration::from_millis(SEAL_REST_MS));
            }
            self.working_since = Instant::now();
        }
    }

    /// Whether entries are coming in, and nothing waits for the sealer: no stop, scrub, drop or repair, and no further database.
    pub(crate) fn may_rest(&mut self, now: Instant) -> bool {
        let layers = self.core.layers();
        let memtable = self.core.memtable();
        if std::mem::replace(&mut self.appended, memtable.appended) != memtable.appended {
            self.busy_until = now + Duration::from_millis(SEAL_BUSY_MS);
        }
        let is_awaited = memtable.is_closed || memtable.scrub_wanted > memtable.scrubbed || memtable.begin > layers.begin;
        drop(memtable);
        // A database without a journal is not safe from power cuts, and a journal without its database keeps its keys in memory.
        let is_routine =
            matches!(&layers.closed[..], [only] if only.items.is_some() && only.journal.is_some() && only.health.damage().is_none());
        let is_sound = || layers.open.health.damage().is_none() && layers.volumes.iter().all(|volume| volume.health.damage().is_none());
        let most_bytes = self.core.form.sizes.volume_bytes / SEAL_PACED_JOURNAL_PART;
        let has_time = || layers.journal.as_ref().is_some_and(|journal| journal.bytes().is_ok_and(|bytes| bytes < most_bytes));
        now < self.busy_until && !is_awaited && is_routine && is_sound() && has_time()
    }
}
