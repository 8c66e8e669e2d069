//! Checks that a refusal by a map is true at its index, and that a Desk refuses without the log what no map can seat.

use holdfast_inventory::{LogIndex, OrderLine, Refusal, SeatPreference, SeatRefusal, Seated, SkuId};

use super::grid::{Grid, Owner};
use crate::history::{Attempt, Wish};
use crate::ledger::Ledger;
use crate::tally::{Seen, Tally};
use crate::verdict::Court;
use crate::violation::{Checked, hold};

impl Court<'_> {
    /// Judges the refusals that a train says of a journey, and not of its stock. None for all others.
    pub(crate) fn judge_journey(&self, at: usize, refusal: Refusal, index: LogIndex, tally: &mut Tally) -> Option<Checked> {
        let (Refusal::SoldOut { sku, .. } | Refusal::InsufficientStock { sku, .. }) = refusal else { return None };
        let (_, grid) = self.ledger.maps.states(sku).first()?;
        grid.is_train.then(|| {
            tally.saw(Seen::JourneyFull);
            self.has_no_seats(at, sku, refusal, index)
        })
    }

    pub(crate) fn judge_seats(&self, at: usize, sku: SkuId, why: SeatRefusal, index: LogIndex) -> Checked {
        let (attempt, maps, shop) = (&self.history.attempts[at], &self.ledger.maps, self.ledger.offers.at(index));
        let wishes = attempt.wish.seats();
        let is_true = match (&attempt.wish, why) {
            (Wish::Order { .. }, SeatRefusal::Taken(_) | SeatRefusal::NotTogether { .. }) => {
                return self.has_no_seats(at, sku, Refusal::Seats { sku, why }, index);
            }
            (Wish::Order { lines, terms, .. }, SeatRefusal::NoPlan) => {
                let has_no_house = terms.options.is_house() && lines.iter().all(|line| maps.on_path(shop, line.sku).is_none());
                (has_no_house || wishes.iter().any(|wish| wish.sku == sku)) && maps.on_path(shop, sku).is_none()
            }
            (Wish::Order { lines, terms, .. }, SeatRefusal::HouseOnTrain | SeatRefusal::NotNamed | SeatRefusal::NotBlocked(_)) => {
                let is_asked = terms.options.is_house() && lines.iter().any(|line| maps.on_path(shop, line.sku) == Some(sku));
                is_asked
                    && match why {
                        SeatRefusal::NotBlocked(seat) => {
                            self.ledger.credit(attempt, index).house.iter().any(|house| house.map == sku && house.seats.contains(&seat))
                                && maps.states_at(sku, index).any(|grid| !grid.is(seat, grid.route, Owner::Blocked))
                        }
                        SeatRefusal::NotNamed => maps.party(shop, sku, lines, wishes).chosen.is_empty(),
                        _ => maps.is_train(sku),
                    }
            }
            (Wish::Order { lines, .. }, _) => !maps.states(sku).is_empty() && maps.party(shop, sku, lines, wishes).flaws.contains(&why),
            (Wish::Part { lines, .. }, _) => wishes.iter().any(|wish| is_wrong_return(attempt, lines, wish, (sku, why))),
            _ => false,
        };
        hold!(HonestRefusal, is_true, "{:?} with {:?} hears {why:?} of {sku} at {index}", attempt.wish, attempt.options);
        Ok(())
    }

    fn has_no_seats(&self, at: usize, sku: SkuId, refusal: Refusal, index: LogIndex) -> Checked {
        let (attempt, maps) = (&self.history.attempts[at], &self.ledger.maps);
        self.wanted(at, sku, index)?;
        let is_true = matches!(&attempt.wish, Wish::Order { lines, .. } if self.grids_for(attempt, sku, index).iter().any(|grid| {
            maps.party(self.ledger.offers.at(index), sku, lines, attempt.wish.seats()).deserves(refusal, grid)
        }));
        let grids = || maps.states_at(sku, index).collect::<Vec<_>>();
        hold!(HonestRefusal, is_true, "{:?} hears {refusal:?} at {index}: {:?}", attempt.wish, grids());
        self.is_fresh(attempt, sku, index)
    }

    /// The states of a map at an entry, with the seats free that an attempt brings with it.
    fn grids_for(&self, attempt: &Attempt, map: SkuId, index: LogIndex) -> Vec<Grid> {
        let credit = self.ledger.credit(attempt, index);
        self.ledger.maps.states_at(map, index).map(|grid| grid.without(map, credit.old_seats.iter().chain(&credit.house))).collect()
    }

    /// Whether a replacement would get these seats of the old order again, for each state of their map at an entry.
    pub(crate) fn keeps_seats(&self, attempt: &Attempt, lines: &[OrderLine], own: &Seated, index: LogIndex) -> Vec<bool> {
        let party = self.ledger.maps.party(self.ledger.offers.at(index), own.map, lines, attempt.wish.seats());
        let keeps = |grid: &Grid| party.seats_in(grid).is_some_and(|seats| own.seats.iter().all(|seat| seats.contains(seat)));
        self.grids_for(attempt, own.map, index).iter().map(|grid| party.journey == own.journey && keeps(grid)).collect()
    }
}

/// Whether a partial return names seats so wrongly. It carries those that its order has.
fn is_wrong_return(attempt: &Attempt, lines: &[OrderLine], wish: &SeatPreference, (map, why): (SkuId, SeatRefusal)) -> bool {
    let Some(own) = attempt.options.seats().iter().find(|seated| (seated.sku, seated.map) == (wish.sku, map)) else { return false };
    match why {
        SeatRefusal::NotOwn(seat) => wish.seats.contains(&seat) && !own.seats.contains(&seat),
        SeatRefusal::SameSeat(seat) => wish.seats.iter().filter(|named| **named == seat).count() > 1,
        SeatRefusal::Count => lines.iter().any(|line| line.sku == wish.sku && line.units as usize != wish.seats.len()),
        _ => false,
    }
}

impl Ledger {
    /// Checks an order that the entry `index` carries, and whose goods have not moved. Its Desk must not have proposed it, if a map had no
    /// seats for it in any state that the Desk can have seen.
    pub(crate) fn could_be_seated(&self, attempt: &Attempt, lines: &[OrderLine], index: LogIndex) -> Checked {
        let shop = self.offers.at(attempt.known);
        for map in lines.iter().filter_map(|line| self.maps.on_path(shop, line.sku)) {
            let (party, states) = (self.maps.party(shop, map, lines, attempt.wish.seats()), self.maps.states(map));
            let from = states.partition_point(|(at, _)| *at <= attempt.known).saturating_sub(1);
            let had_seats = states[from..].iter().any(|(_, grid)| party.seats_in(grid).is_some());
            hold!(QuietWhenSoldOut, had_seats, "entry {index} carries {party:?}; {map} has no seats for it since {}", attempt.known);
        }
        Ok(())
    }
}
