//! House seats: blocked seats that an order takes directly, so that they are never on public sale.

use super::SeatParty;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::ledger::sku::Use;
use crate::{EventKind, HOUSE_SEATS_SOLD, IMPORTED_UNITS, OrderLine, OrderOptions, Refusal, SeatList, SeatRefusal, Seated};

impl Inventory {
    /// Validates an order for house seats, and returns the blocked seats that it names, grouped by map. Every other named seat must be in
    /// `own`, the seats of the order that it replaces.
    pub(in crate::state::features) fn validate_house(
        &self,
        lines: &[OrderLine],
        options: &OrderOptions,
        own: &[Seated],
    ) -> Result<Vec<Seated>, Refusal> {
        if let Some(unknown) = lines.iter().find(|line| self.skus.get(line.sku).is_none()) {
            return Err(Refusal::UnknownSku { sku: unknown.sku });
        }
        let parties = self.parties(lines, options.seat_preferences())?;
        if options.entered().is_some() || options.is_brought_back() {
            return Ok(parties.into_iter().filter_map(|party| self.blocked_of(party)).collect());
        }
        if let Some(line) = lines.first().filter(|_| parties.is_empty()) {
            return Err(Refusal::Seats { sku: line.sku, why: SeatRefusal::NoPlan });
        }
        let mut house = Vec::new();
        for party in parties {
            let (sku, journey) = (party.map, party.journey);
            let refused = |why| Refusal::Seats { sku, why };
            let map = self.maps.get(sku).filter(|map| !map.is_train).ok_or(refused(SeatRefusal::HouseOnTrain))?;
            if party.chosen.is_empty() {
                return Err(refused(SeatRefusal::NotNamed));
            }
            let is_own = |seat: &_| own.iter().any(|seated| seated.map == sku && seated.seats.contains(seat));
            let seats: SeatList = party.chosen.into_iter().filter(|seat| !is_own(seat)).collect();
            if let Some(seat) = map.other_than(Use::Blocked, &seats, journey) {
                return Err(refused(SeatRefusal::NotBlocked(seat)));
            }
            house.extend((!seats.is_empty()).then_some(Seated { sku, map: sku, journey, seats }));
        }
        Ok(house)
    }

    /// Unblocks validated house seats. The caller must give them to the order in the same request, so that no other buyer can take them.
    pub(in crate::state::features) fn unblock_house(&mut self, cx: &mut EntryContext, house: &[Seated], is_import: bool) {
        self.set_blocked(cx, house, false, if is_import { IMPORTED_UNITS } else { HOUSE_SEATS_SOLD }, None);
    }

    /// The blocked seats among those that a party names. An order that staff enter takes these as house seats, and the others as usual.
    fn blocked_of(&self, SeatParty { map: sku, journey, chosen, .. }: SeatParty) -> Option<Seated> {
        let map = self.maps.get(sku).filter(|map| !map.is_train)?;
        let seats: SeatList = chosen.into_iter().filter(|seat| map.other_than(Use::Blocked, &[*seat], journey).is_none()).collect();
        (!seats.is_empty()).then_some(Seated { sku, map: sku, journey, seats })
    }

    /// Blocks or unblocks validated seats in halls (maps that are not trains). Records the events of one adjustment for each item of
    /// `seats`.
    pub(in crate::state::features) fn set_blocked(
        &mut self,
        cx: &mut EntryContext,
        seats: &[Seated],
        blocked: bool,
        reason: &str,
        reference: Option<&str>,
    ) {
        let (from, to, sign) = if blocked { (Use::Free, Use::Blocked, -1) } else { (Use::Blocked, Use::Free, 1) };
        self.flip_seats(seats, from, to);
        for Seated { map, seats, .. } in seats {
            self.move_stock(cx, *map, sign * (seats.len() as u64).cast_signed(), reason, reference);
            cx.record(EventKind::Blocked { sku: *map, seats: seats.to_vec(), blocked });
        }
    }
}
