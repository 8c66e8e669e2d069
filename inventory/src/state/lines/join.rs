//! `Join`: a buyer takes a place. It may be repeated.
//!
//! A place is *live* while it waits, and while its order is held or confirmed and has its key. A join finds the buyer's live place, like a
//! retry finds its order. A buyer who left returns to the same ticket until its turn, so leaving and joining buys no second chance in a draw.
//!
//! Refusals of a join, in order: unknown SKU, no line, another live place, too late, quantity, closed for good, the buyer's limit, line
//! full, the buyer's share of the tickets. A sale that is stopped or not yet open takes joins.

use super::line::WaitingLine;
use super::places::{Claim, longest_buyer};
use crate::planted::{self, Planted};
use crate::state::entry::EntryContext;
use crate::state::requests::order::judge_limit;
use crate::state::{Hashes, Inventory, Sku};
use crate::{Join, Level, MAX_PLACES, Outcome, PlaceRef, PlaceStatus, Refusal, Stamp, Ticket};

/// What a join does with its ticket.
enum Plan {
    Keep,
    /// With whether the place asks for something else than before.
    Return(Claim, bool),
    Append(Claim),
}

impl Inventory {
    pub(in crate::state) fn join(&mut self, cx: &mut EntryContext, join: &Join<'_>) -> Outcome {
        let (ticket, plan) = match self.judge_join(cx.clock, join) {
            Ok(judged) => judged,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        // Carry out.
        let place = PlaceRef { sku: join.sku, ticket };
        match plan {
            Plan::Keep => return Outcome::Placed { place, changed: false },
            Plan::Return(claim, is_other) => {
                self.change_line(cx, join.sku, |line| line.places.set(ticket, claim));
                // Whoever took the place out of the line made this change possible.
                self.change_mark(place, |mark| mark.changed(mark.by.filter(|_| is_other)).with(None, None));
            }
            Plan::Append(claim) => {
                self.freeze_if_due(cx, join.sku);
                let receipt = Hashes::new(*self.secret()).receipt(place, &join.buyer);
                self.change_line(cx, join.sku, |line| line.push(&join.buyer, claim, receipt));
            }
        }
        Outcome::Placed { place, changed: true }
    }

    fn judge_join(&self, clock: Stamp, join: &Join<'_>) -> Result<(Ticket, Plan), Refusal> {
        // A longer name never passes the HTTP interface, and would not fit its page.
        let sku = self
            .skus
            .get(join.sku)
            .filter(|_| join.buyer.len() <= longest_buyer(self.level))
            .ok_or(Refusal::UnknownSku { sku: join.sku })?;
        let line = self.lines.running(sku.id).ok_or(Refusal::NoLine { sku: sku.id })?;
        let latest = line.places.find(&join.buyer).and_then(|ticket| Some((PlaceRef { sku: sku.id, ticket }, line.places.get(ticket)?.1)));
        if let Some((place, claim)) = latest.filter(|(place, claim)| self.is_live(*place, claim.status)) {
            let is_same = (u32::from(claim.quantity), claim.confirm) == (join.quantity, join.confirm);
            return if is_same { Ok((place.ticket, Plan::Keep)) } else { Err(Refusal::OtherPlace { place }) };
        }
        let claim = self.judge_claim(clock, sku, line, join)?;
        let most = line.head.terms.ticket_share();
        let has_share = self.level >= Level::SAFEGUARDS && !planted::is(Planted::TicketsWithoutShare);
        match latest {
            Some((place, left @ Claim { status: PlaceStatus::Left, .. })) => {
                Ok((place.ticket, Plan::Return(claim, (left.quantity, left.confirm) != (claim.quantity, claim.confirm))))
            }
            _ if line.head.joined >= line.head.terms.max_places || self.lines.places() >= MAX_PLACES.into() => {
                Err(Refusal::LineFull { sku: sku.id })
            }
            Some((place, _)) if has_share && line.places.tickets_up_to(place.ticket) >= most => {
                Err(Refusal::TicketsUsed { sku: sku.id, most })
            }
            _ => Ok((Ticket(line.head.joined), Plan::Append(claim))),
        }
    }

    fn judge_claim(&self, clock: Stamp, sku: &Sku, line: &WaitingLine, join: &Join<'_>) -> Result<Claim, Refusal> {
        if clock >= join.apply_before {
            return Err(Refusal::TooLate);
        }
        let most = line.head.terms.max_quantity;
        let quantity = u8::try_from(join.quantity).ok().filter(|_| (1..=most).contains(&join.quantity));
        let quantity = quantity.ok_or(Refusal::TooManyUnits { sku: sku.id, most })?;
        if sku.settings.closes_at.is_some_and(|closes_at| clock >= closes_at) {
            return Err(Refusal::Closed { sku: sku.id });
        }
        judge_limit(sku, self.buyers.get(self.buyer_hash(&join.buyer)), join.quantity)?;
        Ok(Claim { quantity, confirm: join.confirm, status: PlaceStatus::Waiting })
    }

    fn is_live(&self, place: PlaceRef, status: PlaceStatus) -> bool {
        status.is_waiting() || self.order_of_place(place).and_then(|order| self.order(order)).is_some_and(|now| now.status.status.is_live())
    }
}
