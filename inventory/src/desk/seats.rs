//! The Desk's handling of orders for seats.
//!
//! The Desk reserves the units of such an order, but no seats: `apply` picks those. The Desk asks the state whether any seats fit. If
//! none do, and a recent read index confirms the state, it refuses the order. So an order that loses a race for seats reaches the log
//! only if it arrived before this node applied the winner.

use std::collections::BTreeMap;

use crate::desk::limits::MAX_KNOWN_ROOMS;
use crate::desk::pending::Pending;
use crate::desk::route::Placement;
use crate::desk::sales::certain_refusal;
use crate::desk::{Desk, Records};
use crate::planted::planted;
use crate::state::{Room, SeatParty};
use crate::{Inventory, Journey, LogIndex, MonotonicTime, Refusal, SkuId};

/// Caches the free seats found for each journey, with the index of the entry that last changed the seat map. This avoids scanning a
/// sold-out train for every buyer.
#[derive(Default)]
pub(super) struct KnownRooms(BTreeMap<(SkuId, Journey), (LogIndex, Room)>);

impl KnownRooms {
    fn refusal(&mut self, party: &SeatParty, state: &Inventory) -> Option<Refusal> {
        let (key, changed_at) = ((party.map, party.journey), state.sku(party.map)?.changed_at);
        planted!(KeepFailedSearch if self.0.get(&key).is_some_and(|(_, room)| state.seat_refusal(party, *room).is_some())
            => let changed_at = self.0[&key].0);
        if let Some(&(read_at, room)) = self.0.get(&key)
            && read_at == changed_at
        {
            return state.seat_refusal(party, room);
        }
        if self.0.len() >= MAX_KNOWN_ROOMS {
            self.0.clear();
        }
        let room = state.room_for(party);
        self.0.insert(key, (changed_at, room));
        state.seat_refusal(party, room)
    }
}

impl<W> Desk<W> {
    /// Checks whether the order's seat maps have suitable seats, and corrects `by_lines`, the decision that was made from unit counts
    /// alone. A refusal holds at [`Records::applied`].
    pub(super) fn placement_by_seats(
        &mut self,
        now: MonotonicTime,
        pending: &Pending<W>,
        by_lines: Placement,
        records: &impl Records,
    ) -> Placement {
        let Some((order, first)) = pending.order().and_then(|order| Some((order, order.lines.first()?))) else { return by_lines };
        planted!(DeskSkipsMap => return by_lines);
        // Leave malformed order lines to `apply`, which alone validates them.
        if order.lines.iter().any(|line| line.units == 0) {
            return by_lines;
        }
        let state = records.state();
        let by_seats: Vec<Refusal> = match state.parties(&order.lines, pending.submitted.request.options().seat_preferences()) {
            Ok(parties) => parties.iter().filter_map(|party| self.rooms.refusal(party, state)).collect(),
            Err(wrong) => vec![wrong],
        };
        match (by_lines, by_seats.first().copied()) {
            (Placement::WaitForReadIndex(_), _) | (_, None) => by_lines,
            (Placement::Refuse(refusal), Some(_)) => Placement::Refuse(state.stricter(refusal, by_seats)),
            (_, Some(_)) if !self.is_fresh(now) => Placement::WaitForReadIndex(first.sku),
            (_, Some(of_map)) => {
                Placement::Refuse(certain_refusal(pending, records).map_or(of_map, |of_line| state.stricter(of_line, by_seats)))
            }
        }
    }
}
