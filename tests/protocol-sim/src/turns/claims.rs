//! Checks replacements and orders for house seats against the lines. One that adds units passes nobody. An exchange is refused if and only
//! if a draw is to come, or the line could serve somebody from what is free before the exchange.

use holdfast_inventory::{Applied, EventKind, OrderLine, Outcome, Refusal, SkuId, Stamp};

use super::Turns;
use crate::history::History;
use crate::ledger::Ledger;
use crate::offers::Shop;
use crate::tally::{Seen, Tally};
use crate::violation::{Checked, hold};

/// A line as a change has found it within its entry.
#[derive(Debug)]
pub(super) struct Claim {
    attempt: usize,
    outcome: Outcome,
    sku: SkuId,
    /// Each choice of each waiting place, with its quantity.
    wanted: Vec<OrderLine>,
    /// Whether somebody waits whom no order may pass.
    has_waiting: bool,
    is_pending: bool,
    keeps_units: bool,
    rests_until: Stamp,
}

impl Turns {
    /// Notes the lines over the goods of a change. What was free then is known only with the entry's events.
    pub(super) fn note_claims(&mut self, (attempt, outcome): (usize, Outcome), lines: &[OrderLine], stamp: Stamp, shop: Shop<'_>) {
        for OrderLine { sku, .. } in shop.implied(lines) {
            let Some(line) = self.lines.get(&sku).filter(|_| !shop.is_in_presales(sku, stamp)) else { continue };
            let waiting = line.places.iter().filter(|spot| spot.waits);
            let wanted = waiting.flat_map(|spot| spot.choices.iter().map(|&sku| OrderLine { sku, units: spot.wants.0 })).collect();
            let (is_pending, keeps_units, rests_until) = (line.is_pending(), line.keeps_units(stamp), line.rests_until);
            let has_waiting = line.has_waiting(shop, stamp);
            self.claims.push(Claim { attempt, outcome, sku, wanted, has_waiting, is_pending, keeps_units, rests_until });
        }
    }
}

impl Claim {
    /// Whether a place fits these rooms at some time from `from` on.
    fn can_serve(&self, rooms: &[u64], shop: Shop<'_>, from: Stamp) -> bool {
        self.wanted.iter().any(|line| {
            let at = shop.path(line.sku).filter_map(|on| shop.get(on)?.opens_after(from)).max().unwrap_or(from);
            shop.path(line.sku)
                .all(|on| rooms[on.0 as usize] >= line.units.into() && shop.get(on).is_some_and(|offer| !offer.is_closed(at)))
        })
    }
}

impl Ledger {
    /// What one place could get of each SKU by itself now. None if this entry has no claim to judge.
    pub(crate) fn rooms_for_claims(&self) -> Option<Vec<u64>> {
        let room = |sku| self.maps.together(sku).unwrap_or_else(|| self.numbers_now(sku).available());
        (!self.turns.claims.is_empty()).then(|| (0..).map(SkuId).take(self.numbers.len()).map(room).collect())
    }

    /// `rooms` has those before each event of the entry, and after the last.
    pub(crate) fn judge_claims(&mut self, rooms: &[Vec<u64>], applied: &Applied, history: &History, tally: &mut Tally) -> Checked {
        let shop = self.offers.at(applied.index);
        for claim in std::mem::take(&mut self.turns.claims) {
            let attempt = &history.attempts[claim.attempt];
            let credit = self.credit(attempt, applied.index);
            match claim.outcome {
                // Only earlier ranks count then. The model in `inventory` and the oracle check those.
                _ if attempt.changes_offer() => {}
                Outcome::Accepted { order, .. } if credit.is_exchange(claim.sku) => {
                    // Its events begin with the end of the old order, or else with an adjustment for each map with house seats.
                    let (old, before) = (attempt.wish.order(), &applied.events[..order.position.into()]);
                    let mut maps: Vec<SkuId> = credit.house.iter().map(|seated| seated.map).collect();
                    let first = before.iter().rposition(|event| match event.kind {
                        EventKind::Changed { order, .. } => Some(order) == old,
                        EventKind::Adjusted { sku, .. } if old.is_none() => {
                            maps.retain(|map| *map != sku);
                            maps.is_empty()
                        }
                        _ => false,
                    });
                    let free = &rooms[first.unwrap_or(before.len())];
                    let is_passed = claim.keeps_units || claim.can_serve(free, shop, applied.stamp.max(claim.rests_until));
                    hold!(InTurn, !is_passed, "{order} is exchanged past {claim:?}, with {free:?} free");
                    if !claim.wanted.is_empty() {
                        tally.saw(Seen::ExchangedBesideLine);
                    }
                }
                Outcome::Accepted { order, .. } => {
                    hold!(InTurn, !claim.has_waiting && !claim.keeps_units, "{order} adds units past {claim:?}");
                }
                Outcome::Refused(Refusal::InLine { sku, .. }) if sku == claim.sku && credit.is_exchange(sku) => {
                    let is_true = claim.is_pending || rooms.iter().any(|free| claim.can_serve(free, shop, applied.stamp));
                    hold!(HonestRefusal, is_true, "an exchange is refused for {claim:?}, with {rooms:?} free");
                    tally.saw(Seen::ExchangeInLine);
                }
                _ => {}
            }
        }
        Ok(())
    }
}
