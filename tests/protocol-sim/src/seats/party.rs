//! What the lines of an order ask of one map, and the seats that they must get.

use holdfast_inventory::{Journey, MAX_PARTY, OrderLine, Refusal, Seat, SeatPreference, SeatRefusal, Seated, SkuId};

use super::grid::{Grid, Owner};
use super::record::Maps;
use crate::offers::Shop;

/// The lines of an order that share a map.
#[derive(Debug)]
pub(super) struct Party {
    units: u32,
    pub(super) journey: Journey,
    apart: bool,
    /// Ascending.
    pub(super) chosen: Vec<Seat>,
    /// All that is wrong with its wishes.
    pub(super) flaws: Vec<SeatRefusal>,
}

impl Maps {
    pub(super) fn party(&self, shop: Shop<'_>, map: SkuId, lines: &[OrderLine], wishes: &[SeatPreference]) -> Party {
        let (grid, mut first) = (self.now(map), None);
        let mut party = Party { units: 0, journey: grid.route, apart: false, chosen: Vec::new(), flaws: Vec::new() };
        for line in lines.iter().filter(|line| self.on_path(shop, line.sku) == Some(map)) {
            let wish = wishes.iter().find(|wish| wish.sku == line.sku);
            let (journey, apart) = (wish.and_then(|wish| wish.journey).unwrap_or(grid.route), wish.is_some_and(|wish| wish.apart));
            let seats = wish.map_or(&[][..], |wish| &wish.seats[..]);
            let way = (journey, apart, seats.is_empty());
            let flaws = [
                (journey.from >= journey.to || journey.to > grid.route.to, SeatRefusal::UnknownJourney),
                (!seats.is_empty() && seats.len() != line.units as usize, SeatRefusal::Count),
                (*first.get_or_insert(way) != way || apart && !seats.is_empty(), SeatRefusal::PartyDiffers),
            ];
            party.flaws.extend(flaws.into_iter().filter(|(is_so, _)| *is_so).map(|(_, flaw)| flaw));
            party.chosen.extend(seats);
            (party.units, party.journey, party.apart) = (party.units + line.units, journey, apart);
        }
        party.chosen.sort_unstable();
        let unknown = party.chosen.iter().copied().filter(|seat| grid.owners(*seat, grid.route).is_empty()).map(SeatRefusal::UnknownSeat);
        let twice = party.chosen.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| SeatRefusal::SameSeat(pair[0]));
        party.flaws.extend(unknown.chain(twice).chain((party.units > MAX_PARTY).then_some(SeatRefusal::PartyTooLarge)));
        party
    }

    /// The seats that a new order must get now. None if it must be refused.
    pub(super) fn due(&self, shop: Shop<'_>, lines: &[OrderLine], wishes: &[SeatPreference]) -> Option<Vec<Seated>> {
        let mut due: Vec<Seated> = Vec::new();
        for &OrderLine { sku, units } in lines {
            let Some(map) = self.on_path(shop, sku) else { continue };
            let party = self.party(shop, map, lines, wishes);
            let seats = party.seats_in(self.now(map))?.into_iter();
            let given: usize = due.iter().filter(|earlier| earlier.map == map).map(|earlier| earlier.seats.len()).sum();
            let seats = match wishes.iter().find(|wish| wish.sku == sku && !wish.seats.is_empty()) {
                Some(wish) => seats.filter(|seat| wish.seats.contains(seat)).collect(),
                None => seats.skip(given).take(units as usize).collect(),
            };
            due.push(Seated { sku, map, journey: party.journey, seats });
        }
        wishes.iter().all(|wish| due.iter().any(|seated| seated.sku == wish.sku)).then_some(due)
    }
}

impl Party {
    /// None if it must be refused.
    pub(super) fn seats_in(&self, grid: &Grid) -> Option<Vec<Seat>> {
        let (free, units) = (grid.free(self.journey), self.units as usize);
        if !self.flaws.is_empty() {
            None
        } else if self.chosen.is_empty() {
            let apart = || grid.closest(self.journey, units);
            grid.best(self.journey, self.units).or_else(|| self.apart.then(apart).flatten())
        } else {
            self.chosen.iter().all(|seat| free.contains(seat)).then(|| self.chosen.clone())
        }
    }

    /// Whether a map has this reason to refuse it.
    pub(super) fn deserves(&self, refusal: Refusal, grid: &Grid) -> bool {
        let (free, units) = (grid.free(self.journey).len(), self.units as usize);
        let is_true = match refusal {
            Refusal::SoldOut { is_final, .. } => free == 0 && is_final != grid.has_hold(self.journey),
            Refusal::InsufficientStock { available, .. } => available == free as u64 && (1..units).contains(&free),
            _ if free < units => false,
            Refusal::Seats { why: SeatRefusal::Taken(seat), .. } => {
                self.chosen.contains(&seat) && !grid.is(seat, self.journey, Owner::Nobody)
            }
            Refusal::Seats { why: SeatRefusal::NotTogether { most }, .. } => {
                self.chosen.is_empty() && !self.apart && most < self.units && most as usize == grid.together(self.journey)
            }
            _ => false,
        };
        is_true && self.flaws.is_empty()
    }
}
