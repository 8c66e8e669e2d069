//! Gaps in the history of orders that an operator has accepted as lost, from [`Level::L5_REPAIRS`](crate::Level::L5_REPAIRS) on.
//!
//! Gaps do not affect the decisions of `apply`. They are replicated so that every node skips and reports the same gaps, instead of
//! waiting for history that will never arrive. That includes nodes that join later or are restored from a backup.

use serde::{Deserialize, Serialize};

use crate::{LogIndex, Stamp};

/// Maximum number of accepted gaps. For comparison, one node records at most 64 ranges of history that it lacks.
pub const MAX_GAPS: usize = 1_024;

/// Log entries whose events are lost. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Gap {
    /// The first entry.
    pub from: LogIndex,
    /// The last entry.
    pub through: LogIndex,
}

/// The accepted gaps, oldest first, each with the time of its acceptance. No two gaps overlap or are adjacent. The serialized layout is
/// frozen: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptedGaps(Vec<(Gap, Stamp)>);

impl Gap {
    /// Sorts `gaps`, oldest first, and merges those that overlap or are adjacent.
    pub fn merged(gaps: impl IntoIterator<Item = Self>) -> Vec<Self> {
        let mut gaps: Vec<Self> = gaps.into_iter().filter(|gap| gap.from <= gap.through).collect();
        gaps.sort_unstable();
        gaps.dedup_by(|next, last| {
            let touches = next.from.0 <= last.through.0.saturating_add(1);
            if touches {
                last.through = last.through.max(next.through);
            }
            touches
        });
        gaps
    }

    /// The intersection of two gaps, or `None` if they do not overlap.
    pub fn common(self, other: Self) -> Option<Self> {
        Some(Self { from: self.from.max(other.from), through: self.through.min(other.through) }).filter(|gap| gap.from <= gap.through)
    }

    /// Number of entries.
    pub fn entries(self) -> u64 {
        // There is no entry 0.
        self.through.0.saturating_sub(self.from.0.saturating_sub(1))
    }
}

impl AcceptedGaps {
    /// Whether no gap was accepted.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The gaps, oldest first.
    pub fn iter(&self) -> impl Iterator<Item = (Gap, Stamp)> {
        self.0.iter().copied()
    }

    /// When the loss of the entries in `gap` was accepted. `None` unless an accepted gap covers all of them.
    pub fn since(&self, gap: Gap) -> Option<Stamp> {
        self.iter().find(|(accepted, _)| accepted.from <= gap.from && gap.through <= accepted.through).map(|(_, since)| since)
    }

    /// Returns the list that replaces this one when the log entry at index `at` accepts exactly the gaps in `lost`. A gap that was already
    /// accepted keeps its time of acceptance; the others get `now`. Indexes from `at` on are cut out of the gaps, because future entries
    /// cannot be lost.
    pub(crate) fn replaced(&self, lost: &[Gap], at: LogIndex, now: Stamp) -> Self {
        let past = Gap { from: LogIndex(0), through: LogIndex(at.0.saturating_sub(1)) };
        let lost = Gap::merged(lost.iter().filter_map(|gap| gap.common(past)));
        Self(lost.into_iter().take(MAX_GAPS).map(|gap| (gap, self.since(gap).unwrap_or(now))).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gap(from: u64, through: u64) -> Gap {
        Gap { from: LogIndex(from), through: LogIndex(through) }
    }

    #[test]
    fn any_list_becomes_ordered_gaps_of_the_past_that_do_not_touch() {
        let named = [gap(30, u64::MAX), gap(5, 9), gap(10, 12), gap(6, 7), gap(20, 15), gap(14, 14), gap(99, 99)];
        let accepted = AcceptedGaps::default().replaced(&named, LogIndex(50), Stamp(7));
        assert_eq!(accepted.iter().map(|(gap, _)| gap).collect::<Vec<_>>(), [gap(5, 12), gap(14, 14), gap(30, 49)]);
        assert_eq!([gap(6, 12), gap(12, 14), gap(4, 5)].map(|gap| accepted.since(gap)), [Some(Stamp(7)), None, None]);
        let many: Vec<Gap> = (0..2 * MAX_GAPS as u64).map(|at| gap(2 * at, 2 * at)).collect();
        assert_eq!(accepted.replaced(&many, LogIndex(u64::MAX), Stamp(8)).iter().count(), MAX_GAPS);
    }

    #[test]
    fn a_gap_keeps_its_time_unless_it_has_grown() {
        let first = AcceptedGaps::default().replaced(&[gap(0, 9), gap(20, 29)], LogIndex(50), Stamp(7));
        let second = first.replaced(&[gap(0, 9), gap(20, 39)], LogIndex(60), Stamp(8));
        assert_eq!(second.iter().collect::<Vec<_>>(), [(gap(0, 9), Stamp(7)), (gap(20, 39), Stamp(8))]);
        assert_eq!([gap(0, 9), gap(1, 9), gap(20, 39)].map(Gap::entries), [9, 9, 20]);
    }
}
