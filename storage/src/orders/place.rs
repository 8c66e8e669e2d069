//! Places in the history of orders, and ranges of it that this node misses.

use holdfast_inventory::{Gap, LogIndex};
use serde::{Deserialize, Serialize};

/// The place of an event in history: its entry, and its position within the entry.
pub type Place = (LogIndex, u16);

/// Before all places.
pub(crate) const FIRST: Place = (LogIndex(0), 0);
/// Behind all places.
pub(crate) const END: Place = (LogIndex(u64::MAX), u16::MAX);

/// The place after `place`.
pub(crate) fn after(place: Place) -> Place {
    place.1.checked_add(1).map_or((LogIndex(place.0.0.saturating_add(1)), 0), |position| (place.0, position))
}

/// A range of history that this node lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Missing {
    /// First missing place.
    pub from: Place,
    /// Last missing entry. All of it is missing.
    pub through: LogIndex,
}

impl Missing {
    /// The entries of which anything is missing.
    pub fn entries(&self) -> Gap {
        Gap { from: self.from.0, through: self.through }
    }

    /// The first place behind the range.
    pub fn end(&self) -> Place {
        (LogIndex(self.through.0.saturating_add(1)), 0)
    }

    /// Whether one of `ranges` has all of this one. A range shrinks while it is fetched.
    pub(crate) fn is_within(&self, ranges: &[Self]) -> bool {
        ranges.iter().any(|range| range.from <= self.from && self.through <= range.through)
    }

    /// Whether any place from `from` on and before `to` is missing.
    pub fn meets(&self, from: Place, to: Place) -> bool {
        self.from < to && from <= (self.through, u16::MAX)
    }
}
