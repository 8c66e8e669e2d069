//! Reads holds: when one ends, those that a request confirms, or all of them after a snapshot was loaded.

use smallvec::SmallVec;

use super::limits::STEPS_AHEAD;
use super::tables::pages::Packed;
use super::tables::records::{HeldOrder, Hold, HoldNotes, MissingNotes};
use super::{Inventory, hooks};
use crate::{Order, OrderRef, Seated, SkuId, Stamp, Status};

/// A hold that has not reached its deadline.
#[derive(Debug)]
pub struct LiveHold<'a> {
    /// The order's buyer, lines and other data.
    pub order: &'a Order,
    /// Always [`Status::Held`].
    pub status: Status,
    /// The order's seats.
    pub seats: &'a [Seated],
    /// The notes, or the handle that fills them in.
    pub notes: Result<&'a HoldNotes, MissingNotes>,
}

/// When a hold ends.
pub(super) struct Deadline {
    /// During a pause: the cluster time plus the time left.
    pub(super) until: Stamp,
    /// When it would end if a postponement were taken back now. Otherwise equal to `until`.
    pub(super) earliest: Stamp,
    /// A SKU whose running pause keeps the hold live.
    pub(super) paused_by: Option<SkuId>,
}

impl Inventory {
    /// The hold of each of these orders, if it is live. Faster than [`order`](Self::order) for each, because the cache misses overlap.
    pub fn live_holds<'a>(&'a self, orders: &'a [OrderRef]) -> impl Iterator<Item = Option<LiveHold<'a>>> {
        orders.chunks(STEPS_AHEAD).flat_map(move |orders| {
            let packed: SmallVec<Packed, STEPS_AHEAD> = orders.iter().map(|order| Packed::try_new(*order).unwrap_or(Packed(0))).collect();
            let mut nearest: [Option<&(Packed, Hold)>; STEPS_AHEAD] = [None; STEPS_AHEAD];
            for (record, rest) in nearest.iter_mut().zip(self.ledger.held().fetch(&packed)) {
                *record = rest.first().inspect(|(_, hold)| hold.prefetch());
            }
            orders.iter().zip(nearest).map(move |(order, record)| {
                let (at, hold) = record.filter(|(at, _)| at.order() == *order)?;
                self.live_hold(*at, hold)
            })
        })
    }

    /// The held orders after `after`, oldest first, each with its handle if it lacks its notes.
    pub fn holds_after(&self, after: Option<OrderRef>) -> impl Iterator<Item = (OrderRef, Option<MissingNotes>)> {
        let from = after.and_then(Packed::try_new).map_or(0, |after| after.0 + 1);
        self.ledger.held().records_from(Packed(from)).map(|(at, hold)| (at.order(), MissingNotes::check(hold).err()))
    }

    fn live_hold<'a>(&'a self, at: Packed, hold: &'a Hold) -> Option<LiveHold<'a>> {
        let status =
            Some(self.status_of_hold(hold)).filter(|status| matches!(status, Status::Held { until, .. } if *until > self.clock))?;
        let seats = self.ledger.held_seats().get(at).map_or(&[][..], |seats| seats);
        Some(LiveHold { order: &hold.order, status, seats, notes: MissingNotes::check(hold) })
    }

    /// The status of a held order, with the time at which its hold ends.
    #[inline]
    pub(super) fn status_of_hold(&self, held: &HeldOrder) -> Status {
        Status::Held { until: hooks::deadline(self, held).until, extended: held.extended }
    }
}
