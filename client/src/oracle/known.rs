//! Which log index clients had seen at which time.

use super::history::History;

/// Which log index any client had seen at which time.
#[derive(Debug, Default)]
pub(super) struct KnownIndexes {
    /// Pairs of a response's arrival time and the highest log index in any response until then, sorted by time.
    highest: Vec<(u64, u64)>,
    /// Pairs of a log index and the first time at which a response had at least that index, sorted by index.
    earliest: Vec<(u64, u64)>,
}

impl KnownIndexes {
    /// Collects the log indexes in all responses of `history`. A response proves that its index had been applied by the time it arrived.
    pub(super) fn of(history: &History) -> Self {
        let seen = history.calls().iter().filter_map(|call| Some((call.ended_us, call.heard.index()?)));
        let mut highest: Vec<(u64, u64)> = seen.collect();
        let mut earliest: Vec<(u64, u64)> = highest.iter().map(|(ended, index)| (*index, *ended)).collect();
        highest.sort_unstable();
        let mut so_far = 0;
        for (_, index) in &mut highest {
            so_far = so_far.max(*index);
            *index = so_far;
        }
        earliest.sort_unstable();
        let mut from_here = u64::MAX;
        for (_, ended) in earliest.iter_mut().rev() {
            from_here = from_here.min(*ended);
            *ended = from_here;
        }
        Self { highest, earliest }
    }

    /// The highest index in any answer before `us`; 0 if there is none.
    pub(super) fn index_before(&self, us: u64) -> u64 {
        let at = self.highest.partition_point(|(ended, _)| *ended < us);
        at.checked_sub(1).map_or(0, |at| self.highest[at].1)
    }

    /// When a client first knew that `index` was applied.
    pub(super) fn applied_by(&self, index: u64) -> Option<u64> {
        let at = self.earliest.partition_point(|(known, _)| *known < index);
        self.earliest.get(at).map(|(_, ended)| *ended)
    }

    /// The arrival time of the last response that had a log index; 0 if there is none.
    pub(super) fn last_us(&self) -> u64 {
        self.highest.last().map_or(0, |(ended, _)| *ended)
    }
}
