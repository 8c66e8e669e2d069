//! `Join`: a buyer takes a place in a waiting line. The request is idempotent.
//!
//! A place is *live* while it waits, and while its order is held or confirmed and the order's idempotency key is remembered. A join returns
//! the buyer's live place if there is one, just as a retry returns its order. A buyer who left and rejoins before their turn gets the same
//! ticket, so leaving and rejoining gives no second chance in a draw.
//!
//! The refusals of a join, in order of precedence: unknown SKU, no line, wrong choices, another live place, removed, too late, quantity,
//! past the closing time or called off, the buyer's limit, line full, the buyer's share of tickets. Buyers can join while a sale is stopped,
//! paused or not yet open. In a sale, the limits of all choices and of the sales above them apply, and it is enough that one choice is not over.

use super::choices::Picks;
use super::line::WaitingLine;
use super::places::{Claim, longest_buyer};
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::basket::validate_limit;
use crate::state::selling::Caller;
use crate::state::{Hashes, Inventory, Sku};
use crate::{Join, Level, Outcome, PlaceRef, PlaceStatus, Refusal, SkuId, Stamp, Ticket};

/// What a validated join does: keep the buyer's current place, return to the ticket that the buyer left, or append a new ticket. The
/// `Claim` is what the place asks for. Its chosen goods (`picks`) are filled in only when the join is applied.
enum JoinDecision {
    Keep,
    /// The buyer returns to the old ticket. The flag says whether the place now asks for something different.
    Return(Claim, bool),
    Append(Claim),
}

impl Inventory {
    pub(in crate::state) fn join(&mut self, cx: &mut EntryContext, join: &Join<'_>, choices: &[SkuId], tag: Option<&str>) -> Outcome {
        let (ticket, decision) = match self.validate_join(cx.clock, join, choices) {
            Ok(judged) => judged,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        // Validation is done: change the state.
        let place = PlaceRef { sku: join.sku, ticket };
        match decision {
            JoinDecision::Keep => return Outcome::Placed { place, changed: false },
            JoinDecision::Return(claim, is_other) => {
                self.change_line(cx, join.sku, |line| {
                    let picks = line.pick(choices);
                    line.places.set(ticket, Claim { picks, ..claim });
                });
                // If the place now asks for something different, its public record attributes that change to whoever had taken the place
                // out of the line (`mark.by`).
                self.change_mark(place, |mark| mark.changed(mark.by.filter(|_| is_other)).with(None, None));
            }
            JoinDecision::Append(claim) => {
                self.freeze_if_due(cx, join.sku);
                let receipt = Hashes::new(*self.secret()).receipt(place, &join.buyer);
                let joined_at = (self.level >= Level::JOIN_TAGS).then_some(cx.clock);
                self.change_line(cx, join.sku, |line| {
                    let picks = line.pick(choices);
                    line.push(&join.buyer, Claim { picks, ..claim }, receipt);
                    if let Some(clock) = joined_at {
                        line.places.arrivals.push(ticket, clock, tag);
                    }
                });
            }
        }
        Outcome::Placed { place, changed: true }
    }

    fn validate_join(&self, clock: Stamp, join: &Join<'_>, choices: &[SkuId]) -> Result<(Ticket, JoinDecision), Refusal> {
        // The HTTP interface rejects overlong buyer names. Refuse them here too, because a `Page` of places has no room for them.
        let sku = self
            .skus
            .get(join.sku)
            .filter(|_| join.buyer.len() <= longest_buyer(self.level))
            .ok_or(Refusal::UnknownSku { sku: join.sku })?;
        let line = self.lines.running(sku.id).ok_or(Refusal::NoLine { sku: sku.id })?;
        self.validate_choices(sku, choices)?;
        let is_same =
            |claim: Claim| (u32::from(claim.quantity), claim.confirm, &*line.goods(claim.picks)) == (join.quantity, join.confirm, choices);
        let latest = line.places.find(&join.buyer).and_then(|ticket| Some((PlaceRef { sku: sku.id, ticket }, line.places.get(ticket)?.1)));
        if let Some((place, claim)) = latest.filter(|(place, claim)| self.is_live(*place, claim.status)) {
            return if is_same(claim) { Ok((place.ticket, JoinDecision::Keep)) } else { Err(Refusal::OtherPlace { place }) };
        }
        latest.map_or(Ok(()), |(place, claim)| self.validate_not_removed(line, place, claim))?;
        let claim = self.validate_claim(clock, line, join, if choices.is_empty() { std::slice::from_ref(&sku.id) } else { choices })?;
        let most = line.head.terms.ticket_share();
        let has_share = self.level >= Level::TICKET_SHARES;
        planted!(TicketsWithoutShare => let has_share = false);
        match latest {
            Some((place, left @ Claim { status: PlaceStatus::Left, .. })) => {
                Ok((place.ticket, JoinDecision::Return(claim, !is_same(left))))
            }
            _ if line.head.joined >= line.head.terms.max_places || self.fill_of_places().is_full() => {
                Err(Refusal::LineFull { sku: sku.id })
            }
            Some((place, _)) if has_share && line.places.tickets_up_to(place.ticket) >= most => {
                Err(Refusal::TicketsUsed { sku: sku.id, most })
            }
            _ => Ok((Ticket(line.head.joined), JoinDecision::Append(claim))),
        }
    }

    pub(super) fn validate_choices(&self, sku: &Sku, choices: &[SkuId]) -> Result<(), Refusal> {
        if sku.is_sale() && choices.is_empty() {
            return Err(Refusal::NoChoice { sku: sku.id });
        }
        choices.iter().try_for_each(|&choice| match self.skus.get(choice) {
            None => Err(Refusal::UnknownSku { sku: choice }),
            Some(choice) if choice.is_sale() => Err(Refusal::NotGoods { sku: choice.id }),
            Some(_) if !sku.is_sale() || self.top(choice) != sku.id => Err(Refusal::NotAChoice { sku: choice, sale: sku.id }),
            Some(_) => Ok(()),
        })
    }

    fn validate_claim(&self, clock: Stamp, line: &WaitingLine, join: &Join<'_>, goods: &[SkuId]) -> Result<Claim, Refusal> {
        if clock >= join.apply_before {
            return Err(Refusal::TooLate);
        }
        let most = line.head.terms.max_quantity;
        let quantity = u8::try_from(join.quantity).ok().filter(|_| (1..=most).contains(&join.quantity));
        let quantity = quantity.ok_or(Refusal::TooManyUnits { sku: join.sku, most })?;
        let stops = |sku: &&Sku| self.stop(sku, Caller::Join, clock, |_| false).is_some();
        let closed = |goods: &SkuId| self.upwards(*goods).filter(stops).last();
        if let Some(sku) = goods.first().and_then(closed).filter(|_| goods.iter().all(|goods| closed(goods).is_some())) {
            return Err(Refusal::Closed { sku: sku.id });
        }
        let buyer = self.ledger.buyers().get(self.buyer_hash(&join.buyer));
        goods.iter().flat_map(|goods| self.upwards(*goods)).try_for_each(|sku| validate_limit(sku, buyer, join.quantity))?;
        Ok(Claim { quantity, confirm: join.confirm, status: PlaceStatus::Waiting, is_barred_winner: false, picks: Picks::NONE })
    }

    fn is_live(&self, place: PlaceRef, status: PlaceStatus) -> bool {
        status.is_waiting() || self.order_of_place(place).and_then(|order| self.order(order)).is_some_and(|now| now.status.status.is_live())
    }
}
