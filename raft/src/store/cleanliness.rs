//! Whether this node's files still have texts that were erased.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};

use holdfast_inventory::{EntryAt, LogIndex, Stamp};
use holdfast_storage::CleaningNote;
use serde::{Deserialize, Serialize};

/// Up to which log index the files of a data directory are free of erased buyers' texts. Nodes exchange this type, so the serialized layout
/// is frozen: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cleanliness {
    /// The status of the Raft log and the snapshots, which the running node cleans.
    pub log: Cleaned,
    /// The status of the order log, and of damaged files that were set aside. Only an operator removes those.
    /// From level 12 on, the running node cleans the order log itself.
    pub orders: Cleaned,
}

/// How far one part of a data directory is free of erased texts. Nodes exchange this type, so the serialized layout is frozen: never add a
/// field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cleaned {
    /// The part has no text that was erased at or before this log index.
    pub through: LogIndex,
    /// Cluster time of the first erasure after `through`. `None` if there is no such erasure.
    pub due_since: Option<Stamp>,
}

/// The progress of removing erased texts, which the `Cleaner` shares with the rest of the node.
#[derive(Default)]
pub(crate) struct Cleaning {
    /// The progress of cleaning, as stored in the data directory.
    note: Mutex<CleaningNote>,
    /// Whether the cleaning needs a snapshot, even if too little was logged for a regular one.
    pub(crate) wants_snapshot: AtomicBool,
    /// Whether the directory has a damaged order log or snapshot that was set aside.
    pub(crate) has_set_aside: AtomicBool,
}

impl Cleaning {
    pub(crate) fn note(&self) -> CleaningNote {
        *self.note.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_note(&self, note: CleaningNote) {
        *self.note.lock().unwrap_or_else(PoisonError::into_inner) = note;
    }

    /// The index up to which the order log counts as clean: `scrubbed`, or 0 if damaged files were set aside, since those may hold any
    /// text.
    pub(crate) fn orders_through(&self, scrubbed: LogIndex) -> LogIndex {
        if self.has_set_aside.load(Ordering::Relaxed) { LogIndex(0) } else { scrubbed }
    }

    /// The node's status, given that the order log is scrubbed up to `scrubbed` and that `last` is the latest erasure.
    pub(crate) fn cleanliness(&self, scrubbed: LogIndex, last: Option<EntryAt>) -> Cleanliness {
        let scrubbed = self.orders_through(scrubbed);
        let note = up_to_date(self.note(), scrubbed, last);
        let cleaned = |through, due: Option<(LogIndex, Stamp)>| Cleaned { through, due_since: due.map(|(_, stamp)| stamp) };
        Cleanliness { log: cleaned(note.log, note.log_due), orders: cleaned(scrubbed, note.orders_due) }
    }
}

/// Updates `note` with the oldest erasure whose texts the Raft log, and the order log, may still hold. The note must remember those,
/// because the state knows only the `last` erasure. Measured from the last one, the cleaning of a shop that erases every day would never be
/// overdue.
pub(crate) fn up_to_date(note: CleaningNote, scrubbed: LogIndex, last: Option<EntryAt>) -> CleaningNote {
    let last = last.map(|last| (last.index, last.stamp));
    let due = |noted: Option<(LogIndex, Stamp)>, through| noted.into_iter().chain(last).find(|(index, _)| *index > through);
    CleaningNote { log: note.log, log_due: due(note.log_due, note.log), orders_due: due(note.orders_due, scrubbed) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_is_due_since_the_first_erasure_that_it_misses() {
        let erasure = |index| Some(EntryAt { index: LogIndex(index), stamp: Stamp(index * 100) });
        let cleaning = Cleaning::default();
        let due = |scrubbed, last| {
            let now = cleaning.cleanliness(LogIndex(scrubbed), last);
            [now.log, now.orders].map(|part| part.due_since.map(|stamp| stamp.0))
        };
        assert_eq!(due(0, None), [None, None]);
        assert_eq!(due(0, erasure(5)), [Some(500), Some(500)], "before anything is noted");
        cleaning.set_note(up_to_date(cleaning.note(), LogIndex(0), erasure(5)));
        assert_eq!(due(0, erasure(9)), [Some(500), Some(500)]);
        assert_eq!(due(7, erasure(9)), [Some(500), Some(900)]);
        cleaning.set_note(CleaningNote { log: LogIndex(9), ..cleaning.note() });
        assert_eq!(due(9, erasure(9)), [None, None]);
    }
}
