//! Seats in the requests that follow an order: confirms, cancels and partial returns.
//!
//! The state keeps the seats of held orders only. For any other order the request carries the seats, and they are verified against the
//! fingerprint (a hash) in the order's record. A forgotten order has no record, so `apply` trusts what the request says about it. A wrong
//! request of that kind may have freed the seats of a remembered order. So every cancel is also validated against the map. A cancel never
//! frees a held seat, so a hold can always end.

use super::party::validate_named;
use crate::seat::repeated;
use crate::state::Inventory;
use crate::state::ledger::sku::Use;
use crate::{OrderLine, Refusal, SeatList, SeatPreference, SeatRefusal, Seated};

/// The seats of an order after a partial return: those that it keeps, and those that it gives back.
#[derive(Default)]
pub(in crate::state) struct Divided {
    pub(in crate::state) kept: Vec<Seated>,
    pub(in crate::state) back: Vec<Seated>,
}

impl Inventory {
    /// Changes validated seats from one state to another, such as from free to held. Skips a retired SKU, which has no map any more. The
    /// caller must move the matching units too, which also marks the SKUs as changed by this entry.
    #[inline]
    pub(in crate::state) fn flip_seats(&mut self, seats: &[Seated], from: Use, to: Use) {
        for seated in seats {
            if let Some(map) = self.maps.get_mut(seated.map) {
                map.flip(&seated.seats, seated.journey, from, to);
            }
        }
    }

    /// Whether an order with these lines could have these seats: one seat for each unit of each line whose SKU has a seating plan, and no
    /// seat twice.
    #[inline]
    pub(in crate::state) fn could_have(&self, lines: &[OrderLine], seats: &[Seated]) -> bool {
        if self.maps.is_empty() {
            return seats.is_empty();
        }
        let wanted = lines.iter().filter_map(|line| Some((line.sku, self.with_plan(line.sku)?.id, line.units as usize)));
        let is_valid = |(at, seated): (usize, &Seated)| {
            let mut earlier = seats[..at].iter().filter(|earlier| earlier.map == seated.map).flat_map(|earlier| &earlier.seats);
            seated.seats.len() <= crate::MAX_PARTY as usize
                && seated.seats.is_sorted_by(|one, next| one < next)
                && !earlier.any(|seat| seated.seats.contains(seat))
                && self.maps.get(seated.map).is_none_or(|map| map.has_journey(seated.journey) && map.unknown(&seated.seats).is_none())
        };
        wanted.eq(seats.iter().map(|seated| (seated.sku, seated.map, seated.seats.len()))) && seats.iter().enumerate().all(is_valid)
    }

    /// Checks that all seats are in the state `wanted`. They must be seats that an order [could have](Self::could_have).
    pub(in crate::state) fn validate_use(&self, seats: &[Seated], wanted: Use) -> Result<(), Refusal> {
        seats.iter().try_for_each(|seated| {
            let other = self.maps.get(seated.map).and_then(|map| map.other_than(wanted, &seated.seats, seated.journey));
            other.map_or(Ok(()), |seat| Err(Refusal::Seats { sku: seated.map, why: SeatRefusal::NotOwn(seat) }))
        })
    }
}

/// Splits an order's seats into those that it keeps and those that go back with the `returned` units. The caller has checked that the seats
/// are valid, and that the order has those units.
pub(in crate::state::features) fn divide(
    seats: &[Seated],
    returned: &[OrderLine],
    preferences: &[SeatPreference],
) -> Result<Divided, Refusal> {
    validate_named(returned, preferences)?;
    if let Some(preference) = preferences.iter().find(|preference| seats.iter().all(|seated| seated.sku != preference.sku)) {
        return Err(Refusal::Seats { sku: preference.sku, why: SeatRefusal::NoPlan });
    }
    let mut divided = Divided::default();
    for seated in seats {
        let units = returned.iter().find(|line| line.sku == seated.sku).map_or(0, |line| line.units as usize);
        let preference = preferences.iter().find(|preference| preference.sku == seated.sku);
        let back = going_back(seated, units, preference).map_err(|why| Refusal::Seats { sku: seated.map, why })?;
        let kept: SeatList = seated.seats.iter().copied().filter(|seat| !back.contains(seat)).collect();
        let part = |seats: SeatList| (!seats.is_empty()).then_some(Seated { seats, ..*seated });
        divided.kept.extend(part(kept));
        divided.back.extend(part(back));
    }
    Ok(divided)
}

/// The seats that one order line returns: those named in the seat preference, or else the line's last `units` seats.
fn going_back(seated: &Seated, units: usize, preference: Option<&SeatPreference>) -> Result<SeatList, SeatRefusal> {
    let mut named = match preference {
        Some(preference) if preference.journey.is_some_and(|journey| journey != seated.journey) => return Err(SeatRefusal::UnknownJourney),
        Some(preference) if preference.apart => return Err(SeatRefusal::PartyDiffers),
        Some(preference) if preference.seats.len() == units => preference.seats.clone(),
        Some(preference) if !preference.seats.is_empty() => return Err(SeatRefusal::Count),
        _ => return Ok(seated.seats[seated.seats.len().saturating_sub(units)..].into()),
    };
    named.sort_unstable();
    match (repeated(&named), named.iter().copied().find(|seat| !seated.seats.contains(seat))) {
        (Some(seat), _) => Err(SeatRefusal::SameSeat(seat)),
        (None, Some(seat)) => Err(SeatRefusal::NotOwn(seat)),
        (None, None) => Ok(named),
    }
}
