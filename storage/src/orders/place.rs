//! Places in the history of orders, and ranges of it that this node misses.

use holdfast_inventory::{Gap, LogIndex};
use serde::{Deserialize, Serialize};

use crate::limits::MISSING_RANGES;

/// The place of an event in history: its entry, and its position within the entry.
pub type Place = (LogIndex, u16);

/// The places from `start` on and before `end`.
pub(crate) type Span = std::ops::Range<Place>;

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

    /// The whole entries that a span touches. The span is not empty.
    pub(crate) fn around(span: &Span) -> Self {
        Self { from: (span.start.0, 0), through: LogIndex(span.end.0.0 - u64::from(span.end.1 == 0)) }
    }

    /// Its part up to the entry `last`, if it has one.
    pub(crate) fn up_to(&self, last: LogIndex) -> Option<Self> {
        (self.from.0 <= last).then_some(Self { through: self.through.min(last), ..*self })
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

/// The parts of a span that none of `others` has, in order. None of them is empty.
pub(crate) fn without(span: Span, others: impl IntoIterator<Item = Span>) -> Vec<Span> {
    let mut parts = Vec::from_iter(Some(span).filter(|span| !span.is_empty()));
    for other in others {
        let beside = |part: Span| [part.start..part.end.min(other.start), part.start.max(other.end)..part.end];
        parts = parts.into_iter().flat_map(beside).filter(|part| !part.is_empty()).collect();
    }
    parts
}

/// Adds a range to ordered ones, and merges it with those that it overlaps. If they are too many then, the two nearest become one.
pub(crate) fn add_missing(missing: &mut Vec<Missing>, mut new: Missing) {
    for range in missing.extract_if(.., |range| range.meets(new.from, new.end())).collect::<Vec<_>>() {
        new = Missing { from: new.from.min(range.from), through: new.through.max(range.through) };
    }
    missing.insert(missing.partition_point(|range| range.from < new.from), new);
    let nearest = (1..missing.len()).min_by_key(|at| missing[*at].from.0.0 - missing[at - 1].through.0);
    if let Some(at) = nearest.filter(|_| missing.len() > MISSING_RANGES) {
        missing[at - 1].through = missing.remove(at).through;
    }
}
