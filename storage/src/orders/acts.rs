//! The acts of operators, newest first.
//!
//! The database has an empty item for each, under its place: among millions of orders there are few. A list continues before an entry, so it ends
//! with all acts of its last one: a batch may have the returns of several operators.
//!
//! No act is left out, except in ranges that the caller knows to be lost: a list ends before a missing range,
//! and only a list that would begin in one is not given.

use std::io;

use holdfast_inventory::{Act, EventKind, LogIndex, Stamp};

use super::core::OrderCore;
use super::keys::{act_key, place_of};
use super::place::{END, FIRST, Missing, Place};
use crate::limits::LIST_MAX;

/// An act of an operator, as the log has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredAct {
    /// The entry of its command. `before` of the next call.
    pub index: LogIndex,
    /// Stamp of the entry.
    pub stamp: Stamp,
    /// The act.
    pub act: Act,
}

impl OrderCore {
    pub(crate) fn acts(&self, before: Option<LogIndex>, limit: usize, lost: &[Missing]) -> io::Result<Option<Vec<StoredAct>>> {
        let mut end = before.map_or(END, |before| (before, 0));
        // Read first: a page arrives before its range counts as found.
        let from = self.known_from(end, lost);
        let mut acts = Vec::new();
        while let Some((key, _)) = self.last_in(&act_key(from), &act_key(end))? {
            let next = place_of(&key)?;
            if acts.len() >= limit.clamp(1, LIST_MAX) && next.0 < end.0 {
                break;
            }
            end = next;
            acts.push(self.act(end)?);
        }
        Ok((!acts.is_empty() || from == self.begin()).then_some(acts))
    }

    /// The place behind the last missing range before `end` that may still arrive.
    fn known_from(&self, end: Place, lost: &[Missing]) -> Place {
        let memtable = self.memtable();
        let missing = memtable.missing.iter().rev().find(|range| range.meets(FIRST, end) && !range.is_within(lost));
        missing.map_or((memtable.begin, 0), Missing::end)
    }

    fn act(&self, at: Place) -> io::Result<StoredAct> {
        let (act, stamp) = self.event_at(at, |kind| if let EventKind::Acted(act) = kind { Some(*act) } else { None })?;
        Ok(StoredAct { index: at.0, stamp, act })
    }
}
