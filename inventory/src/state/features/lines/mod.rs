//! The waiting lines of all SKUs, and their rules.
//!
//! A *ticket* numbers a place in the order of joining. A *rank* is its position in the order of serving, which a draw shuffles.
//! A SKU has a line of its own, and may have one for each presale. They share nothing but the SKU's units.
//!
//! Promises:
//!
//! * Free units go to the earliest rank that they can serve, in the entry that freed them. Serving is subject to the opening hours,
//!   the line's rate limit (its *pace*), and the limit on places that one entry examines ([`MAX_LOOKS`](crate::MAX_LOOKS)).
//! * In the line of a sale, a place gets its most preferred choice that has enough free units.
//! * A buyer has at most one live place in a line (see `join`), and a place gets at most one order.
//! * An entry does work only for the lines whose SKUs it changes, and for lines that are *due*: their time to draw or serve has come.
//!
//! | file | holds |
//! |---|---|
//! | `operate`, `guards` | operator commands; the constraints between a line and its SKU's settings |
//! | `join`, `change`, `choose` | joining; leaving, removing a place and lowering its quantity; changing its choices |
//! | `bar` | removing many buyers for good, and taking that back |
//! | `arrivals`, `notice` | the time and the tag of each join; the merchant's notice |
//! | `erase` | erasing buyers' names and tags from places |
//! | `serve` | serving the lines at the end of each command |
//! | `held_back`, `entered` | the turns that a pause keeps; the places that entered orders settle |
//! | `read`, `stored` | read access; snapshots, digest and restore |
//! | `line` | one line: its draw, front and pace |
//! | `phase`, `list` | the lines of presales; the waiting list as which a line ends |
//! | `choices`, `picks` | the goods that places ask for, and their free units; their numbers |
//! | `search`, `forecast` | finding the next place and its goods; predicting the winners of a draw |
//! | `places`, `names`, `aside` | a line's places by ticket; the index by buyer; the places that are set aside |
//! | `record`, `by_ticket` | a line's public record; a sparse array of one byte per ticket |
//! | `watch` | the counts of what has changed a frozen draw |
//! | `offers`, `exchanges` | winners who change their offer, or exchange their paid order, for example for another size |

pub(in crate::state) mod arrivals;
mod aside;
mod bar;
mod by_ticket;
mod change;
mod choices;
mod choose;
mod entered;
mod erase;
mod exchanges;
pub(in crate::state) mod forecast;
mod guards;
mod held_back;
mod join;
mod line;
mod list;
mod names;
mod notice;
mod offers;
mod operate;
pub(in crate::state) mod phase;
mod picks;
mod places;
mod read;
mod record;
mod search;
mod serve;
pub(in crate::state) mod stored;
mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use smallvec::SmallVec;

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{LineId, MAX_LINES, SkuId, Stamp};
use line::WaitingLine;
use places::Places;

/// All waiting lines. Clones of the state share each line until it changes.
#[derive(Clone, Default)]
pub(in crate::state) struct LineTable {
    by_id: BTreeMap<LineId, Arc<WaitingLine>>,
    /// The lines that have work to do, sorted by the time from which they do. Derived from the lines.
    due: BTreeSet<(Stamp, LineId)>,
    /// Number of places in all lines.
    places: u64,
    /// Places of lines that have ended or were removed, until their memory is freed. They affect no outcome and are not in snapshots.
    discarded: Vec<Places>,
    /// A cache of the buyers whom the access policy refuses, with the version of that policy. Not stored in snapshots.
    refused: (u64, Arc<BTreeSet<Box<str>>>),
}

impl LineTable {
    pub(in crate::state) fn len(&self) -> usize {
        self.by_id.len()
    }

    pub(in crate::state) fn places(&self) -> u64 {
        self.places
    }

    /// The earliest cluster time at which an entry would close the draw of a waiting line or serve a place.
    pub(in crate::state) fn next_due(&self) -> Option<Stamp> {
        self.due.first().map(|(at, _)| *at)
    }

    /// Removes all lines of a SKU.
    pub(in crate::state) fn remove(&mut self, sku: SkuId) {
        for id in self.ids(sku) {
            self.remove_line(id);
        }
    }

    fn remove_line(&mut self, id: LineId) {
        self.set_due(id, None);
        if let Some(line) = self.by_id.remove(&id) {
            self.places -= u64::from(line.places.len());
            self.discarded.extend(Arc::into_inner(line).map(|line| line.places));
        }
    }

    /// Frees a part of the memory of the places whose lines have ended or were removed. Freeing ten million places at once would block all
    /// selling for a tenth of a second.
    fn free_some(&mut self) {
        if let Some(places) = self.discarded.pop() {
            self.discarded.extend(places.free_some());
        }
    }

    fn is_full(&self) -> bool {
        self.len() >= MAX_LINES && self.count_running() >= MAX_LINES
    }

    pub(in crate::state) fn count_running(&self) -> usize {
        self.by_id.values().filter(|line| !line.head.ended).count()
    }

    fn get(&self, id: LineId) -> Option<&WaitingLine> {
        self.by_id.get(&id).map(Arc::as_ref)
    }

    /// The line, unless it has ended.
    fn running(&self, id: LineId) -> Option<&WaitingLine> {
        self.get(id).filter(|line| !line.head.ended)
    }

    /// All lines of a SKU, by number.
    fn of(&self, sku: SkuId) -> impl DoubleEndedIterator<Item = &WaitingLine> + Clone {
        self.by_id.range(LineId { sku, number: 0 }..=LineId { sku, number: u8::MAX }).map(|(_, line)| &**line)
    }

    fn ids(&self, sku: SkuId) -> SmallVec<LineId, 4> {
        self.of(sku).map(|line| line.id).collect()
    }

    /// The line of a presale, or without one the SKU's own.
    fn named(&self, sku: SkuId, presale: Option<&str>) -> Option<&WaitingLine> {
        self.of(sku).find(|line| line.presale() == presale)
    }

    /// The number of places that wait in the SKU's own line. None if the SKU has no line at all.
    fn waiting(&self, sku: SkuId) -> Option<u32> {
        self.of(sku).map(|line| if line.presale().is_none() { line.places.waiting() } else { 0 }).max()
    }

    fn change<R>(&mut self, id: LineId, change: impl FnOnce(&mut WaitingLine) -> R) -> Option<R> {
        let line = Arc::make_mut(self.by_id.get_mut(&id)?);
        self.places -= u64::from(line.places.len());
        let result = change(line);
        self.places += u64::from(line.places.len());
        Some(result)
    }

    fn set_due(&mut self, id: LineId, due: Option<Stamp>) {
        let Some(line) = self.by_id.get_mut(&id).filter(|line| line.head.due != due) else { return };
        if let Some(before) = std::mem::replace(&mut Arc::make_mut(line).head.due, due) {
            self.due.remove(&(before, id));
        }
        self.due.extend(due.map(|at| (at, id)));
    }

    /// The line to work on at `clock`. The due lines of one SKU take turns offer by offer, because they compete for its units.
    fn line_in_turn(&self, clock: Stamp) -> Option<LineId> {
        let &(_, first) = self.due.first().filter(|(at, _)| *at <= clock)?;
        let mut rivals = self.of(first.sku).filter(|line| line.head.due.is_some_and(|at| at <= clock));
        let (count, served) =
            rivals.clone().fold((0_usize, 0_usize), |(count, served), line| (count + 1, served + line.head.served as usize));
        rivals.nth(served.checked_rem(count)?).map(|line| line.id)
    }
}

impl Inventory {
    /// Changes a waiting line and marks its SKU as changed by this entry, so that the digest covers the change and Desks see the new number
    /// of waiting places.
    fn change_line(&mut self, cx: &mut EntryContext, id: LineId, change: impl FnOnce(&mut WaitingLine)) {
        self.lines.change(id, change);
        let waiting = self.lines.waiting(id.sku);
        self.touch(cx, id.sku, |sku| sku.waiting = waiting);
    }
}
