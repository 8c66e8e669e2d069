//! Assigns the seats of a new order. The order's lines that share a seat map form one *party*, which has one journey. A *seat preference*
//! is the seating that a line asks for.
//!
//! If several refusals apply, an invalid seat preference ranks like an unknown SKU, so it is reported before opening hours and limits. The
//! map is checked after the unit counts. "Sold out" and "insufficient stock" refer to the requested journey, and take precedence over
//! "taken" and "not together".

use std::borrow::Cow;

use smallvec::SmallVec;

use super::map::Map;
use super::search::Room;
use crate::planted::planted;
use crate::seat::repeated;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::ledger::sku::Use;
use crate::{
    APART_SEATS, Journey, Level, MAX_PARTY, MAX_SCAN_WORDS, OrderLine, Refusal, SeatList, SeatPreference, SeatRefusal, Seated, Seats, SkuId,
};

/// What an order asks of one seat map: the combined request of all its lines that share the map.
pub(crate) struct SeatParty {
    pub(crate) map: SkuId,
    pub(crate) journey: Journey,
    units: u32,
    apart: bool,
    /// The seats that the buyer named, ascending. Empty to get the best available seats.
    pub(super) chosen: SeatList,
}

type Parties = SmallVec<SeatParty, 1>;

impl Inventory {
    /// Validates and picks an order's seats. `by_lines` is the result of validating the order's lines.
    pub(in crate::state) fn validate_seats<'a>(
        &self,
        scanned: &mut usize,
        (lines, preferences): (&[OrderLine], &[SeatPreference]),
        by_lines: Result<Cow<'a, [OrderLine]>, Refusal>,
    ) -> Result<(Cow<'a, [OrderLine]>, Option<Seats>), Refusal> {
        let parties = self
            .parties(lines, preferences)
            .map_err(|wrong| by_lines.as_ref().err().map_or(wrong, |first| self.stricter(*first, [wrong])))?;
        let words: usize =
            parties.iter().map(|party| self.words_of_map(party.map) + APART_SEATS * usize::from(self.sits_close(party))).sum();
        let is_affordable = *scanned + words <= MAX_SCAN_WORDS;
        match (by_lines, parties.first()) {
            (by_lines, None) => Ok((by_lines?, None)),
            (Ok(_), Some(party)) if !is_affordable => Err(Refusal::Refilling { sku: party.map }),
            (Ok(all), _) => {
                *scanned += words;
                let seats = parties.iter().map(|party| self.pick(party)).collect::<Result<_, _>>()?;
                Ok((all, Some(self.hand_out(lines, preferences, &parties, seats))))
            }
            (Err(first @ (Refusal::InsufficientStock { .. } | Refusal::PresaleFull { .. })), _) if is_affordable => {
                *scanned += words;
                Err(self.stricter(first, parties.iter().filter_map(|party| self.pick(party).err())))
            }
            (Err(first), _) => Err(first),
        }
    }

    /// Chooses the refusal for an order whose lines are refused, and whose seats may be refused too. The refusal with the higher precedence
    /// or the fewer available units wins, so that a buyer does not read "1 left" for a sold-out journey.
    ///
    /// Available units are compared only if one SKU is the other or a sale above it. The seat map of an unrelated SKU may be in a sale that
    /// has even fewer units.
    pub(crate) fn stricter(&self, by_lines: Refusal, by_seats: impl IntoIterator<Item = Refusal>) -> Refusal {
        let decides = |by_seats: &Refusal| match (by_lines, by_seats) {
            (Refusal::SoldOut { .. }, Refusal::InsufficientStock { .. }) => false,
            _ => by_seats.precedence() < by_lines.precedence() || self.is_stricter(by_seats, &by_lines),
        };
        by_seats.into_iter().find(decides).unwrap_or(by_lines)
    }

    /// Picks the seats for a place whose turn has come. None if the SKU has no seat map.
    ///
    /// # Panics
    /// If there are not enough adjacent free seats. The waiting line has already checked that there are.
    #[allow(clippy::expect_used)]
    pub(in crate::state::features) fn seats_for_place(&self, cx: &mut EntryContext, OrderLine { sku, units }: OrderLine) -> Option<Seats> {
        let (id, map) = self.map_of(sku)?;
        cx.scanned += map.words();
        let seats = map.best(map.route, units, self.level).expect("a place is served only if its seats are free side by side");
        Some([Seated { sku, map: id, journey: map.route, seats }].into())
    }

    /// Validates an order's seat preferences, and groups its lines into one party per seat map.
    pub(crate) fn parties(&self, lines: &[OrderLine], preferences: &[SeatPreference]) -> Result<Parties, Refusal> {
        validate_named(lines, preferences)?;
        let mut parties = Parties::new();
        for line in lines {
            let preference = preferences.iter().find(|preference| preference.sku == line.sku);
            let Some((sku, map)) = self.map_of(line.sku) else {
                match preference {
                    Some(_) => return Err(Refusal::Seats { sku: line.sku, why: SeatRefusal::NoPlan }),
                    None => continue,
                }
            };
            let joined = SeatParty::of(sku, map, *line, preference).and_then(|new| {
                if let Some(party) = parties.iter_mut().find(|party| party.map == sku) {
                    return party.join(&new);
                }
                parties.push(new);
                Ok(())
            });
            joined.map_err(|why| Refusal::Seats { sku, why })?;
        }
        for party in &mut parties {
            party.finish().map_err(|why| Refusal::Seats { sku: party.map, why })?;
        }
        Ok(parties)
    }

    /// The size of a SKU's own seat map in 64-bit words, which is the cost of searching it. Zero without a map.
    pub(crate) fn words_of_map(&self, sku: SkuId) -> usize {
        self.maps.get(sku).map_or(0, Map::words)
    }

    /// Counts the free and held seats for a party's journey.
    pub(crate) fn room_for(&self, party: &SeatParty) -> Room {
        self.maps.get(party.map).map_or(Room { free: 0, together: 0, held: 0 }, |map| map.room(party.journey))
    }

    /// The refusal for a party whose journey has the seat counts in `room`. None if the party can be seated.
    pub(crate) fn seat_refusal(&self, party: &SeatParty, room: Room) -> Option<Refusal> {
        let sku = party.map;
        let why = match room.free {
            0 => return Some(Refusal::SoldOut { sku, is_final: room.held == 0 }),
            free if free < party.units => return Some(Refusal::InsufficientStock { sku, available: free.into() }),
            _ if !party.chosen.is_empty() => SeatRefusal::Taken(self.maps.get(sku)?.other_than(Use::Free, &party.chosen, party.journey)?),
            _ if room.together < party.units && !party.apart => SeatRefusal::NotTogether { most: room.together },
            _ => return None,
        };
        Some(Refusal::Seats { sku, why })
    }

    /// Whether a party that accepts separate seats gets those closest together. Below `Level::L11_CHANGES` it gets the first free seats.
    fn sits_close(&self, party: &SeatParty) -> bool {
        party.apart && self.level >= Level::APART_SITS_CLOSE
    }

    /// The seats that a party gets, ascending.
    fn pick(&self, party: &SeatParty) -> Result<SeatList, Refusal> {
        let SeatParty { map: sku, journey, units, apart, ref chosen } = *party;
        let seats = self.maps.get(sku).and_then(|map| {
            if chosen.is_empty() {
                let among = if self.sits_close(party) { APART_SEATS } else { units as usize };
                planted!(ApartFirstFree => let among = units as usize);
                map.best(journey, units, self.level).or_else(|| apart.then(|| map.closest(journey, units, among)).flatten())
            } else {
                map.other_than(Use::Free, chosen, journey).is_none().then(|| chosen.clone())
            }
        });
        seats.ok_or_else(|| self.seat_refusal(party, self.room_for(party)).unwrap_or(Refusal::UnknownSku { sku }))
    }

    /// Distributes each party's seats over its order lines. A line gets the seats that it named, or else the party's next seats.
    fn hand_out(
        &self,
        lines: &[OrderLine],
        preferences: &[SeatPreference],
        parties: &[SeatParty],
        mut seats: SmallVec<SeatList, 1>,
    ) -> Seats {
        let seated = lines.iter().filter_map(|&OrderLine { sku, units }| {
            let map = self.with_plan(sku)?.id;
            let (party, left) = parties.iter().zip(&mut seats).find(|(party, _)| party.map == map)?;
            let seats = match preferences.iter().find(|preference| preference.sku == sku && !preference.seats.is_empty()) {
                Some(preference) => left.iter().copied().filter(|seat| preference.seats.contains(seat)).collect(),
                None => left.drain(..units as usize).collect(),
            };
            Some(Seated { sku, map, journey: party.journey, seats })
        });
        seated.collect::<SmallVec<Seated, 2>>().into_iter().collect()
    }
}

impl SeatParty {
    fn of(sku: SkuId, map: &Map, OrderLine { units, .. }: OrderLine, preference: Option<&SeatPreference>) -> Result<Self, SeatRefusal> {
        let Some(preference) = preference else {
            return Ok(Self { map: sku, journey: map.route, units, apart: false, chosen: SeatList::new() });
        };
        let journey =
            Some(preference.journey.unwrap_or(map.route)).filter(|journey| map.has_journey(*journey)).ok_or(SeatRefusal::UnknownJourney)?;
        match map.unknown(&preference.seats) {
            Some(seat) => Err(SeatRefusal::UnknownSeat(seat)),
            None if !preference.seats.is_empty() && preference.seats.len() != units as usize => Err(SeatRefusal::Count),
            None if !preference.seats.is_empty() && preference.apart => Err(SeatRefusal::PartyDiffers),
            None => Ok(Self { map: sku, journey, units, apart: preference.apart, chosen: preference.seats.clone() }),
        }
    }

    fn join(&mut self, other: &Self) -> Result<(), SeatRefusal> {
        if (self.journey, self.apart, self.chosen.is_empty()) != (other.journey, other.apart, other.chosen.is_empty()) {
            return Err(SeatRefusal::PartyDiffers);
        }
        self.units = self.units.saturating_add(other.units);
        self.chosen.extend(&other.chosen);
        Ok(())
    }

    fn finish(&mut self) -> Result<(), SeatRefusal> {
        if self.units > MAX_PARTY {
            return Err(SeatRefusal::PartyTooLarge);
        }
        self.chosen.sort_unstable();
        planted!(SameSeatTwice => return Ok(()));
        repeated(&self.chosen).map_or(Ok(()), |seat| Err(SeatRefusal::SameSeat(seat)))
    }
}

/// Checks that each seat preference refers to a line of the order, and that no line has two seat preferences.
pub(super) fn validate_named(lines: &[OrderLine], preferences: &[SeatPreference]) -> Result<(), Refusal> {
    let is_stray = |at: usize, sku| lines.iter().all(|line| line.sku != sku) || preferences[..at].iter().any(|earlier| earlier.sku == sku);
    preferences
        .iter()
        .enumerate()
        .find(|(at, preference)| is_stray(*at, preference.sku))
        .map_or(Ok(()), |(_, preference)| Err(Refusal::UnknownSku { sku: preference.sku }))
}
