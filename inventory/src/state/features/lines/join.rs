//! `Join`: a buyer takes a place in a waiting line. The request is idempotent.
//!
//! A place is *live* while it waits, and while its order is held or confirmed and the order's idempotency key is remembered. A join returns
//! the buyer's live place if there is one, just as a retry returns its order. A buyer who left and rejoins before their turn gets the same
//! ticket, so leaving and rejoining gives no second chance in a draw. So does a buyer whose place has lapsed. A buyer who has paid gets a
//! new ticket only after she has left her place, because no join can show that it is not a repeated one.
//!
//! The refusals of a join, in order of precedence: unknown SKU, no line, wrong choices, another live place, removed, too late, quantity,
//! past the closing time or called off, before the line's time for joins, goods outside the presale, the buyer's limit,
//! line full, the buyer's share of tickets. Buyers can join while a sale is stopped,
//! paused or not yet open. In a sale, the limits of all choices and of the sales above them apply, and it is enough that one choice is not over.

use super::line::WaitingLine;
use super::picks::Picks;
use super::places::{Claim, longest_buyer};
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::selling::Caller;
use crate::state::{Hashes, Inventory, Sku};
use crate::{Join, Level, OrderLine, OrderOption, OrderOptions, Outcome, PlaceFlags, PlaceRef, PlaceStatus, Refusal, SkuId, Stamp, Ticket};

/// What a validated join does: keep the buyer's current place, return to the ticket that the buyer left, or append a new ticket. The
/// `Claim` is what the place asks for. Its chosen goods (`picks`) are filled in only when the join is applied.
enum JoinDecision {
    Keep,
    /// The buyer keeps her waiting place, and may be asking to stay.
    Wait,
    /// The buyer returns to the old ticket. The flag says whether the place now asks for something different.
    Return(Claim, bool),
    Append(Claim),
}

impl Inventory {
    pub(in crate::state) fn join(&mut self, cx: &mut EntryContext, join: &Join<'_>, options: &OrderOptions) -> Outcome {
        let (place, decision) = match self.validate_join(cx.clock, join, options) {
            Ok(judged) => judged,
            Err(refusal) => return Outcome::Refused(refusal),
        };
        // Validation is done: change the state.
        let (id, ticket, choices) = (place.line(), place.in_line(), options.choices());
        match decision {
            JoinDecision::Keep => return Outcome::Placed { place, changed: false },
            JoinDecision::Wait => return Outcome::Placed { place, changed: self.stay_if_asked(cx, place, options) },
            JoinDecision::Return(claim, is_other) => {
                self.change_line(cx, id, |line| {
                    let claim = Claim { picks: line.pick(choices), ..claim };
                    if line.has_lapsed(ticket) { line.let_wait(ticket, claim) } else { line.places.set(ticket, claim) }
                });
                // If the place now asks for something different, its public record attributes that change to whoever had taken the place
                // out of the line (`mark.by`).
                self.change_mark(place, |mark| mark.changed(mark.by.filter(|_| is_other)).with(None, None));
            }
            JoinDecision::Append(claim) => {
                self.freeze_if_due(cx, id);
                let receipt = Hashes::new(*self.secret()).receipt(place, &join.buyer);
                let joined_at = (self.level >= Level::JOIN_TAGS).then_some(cx.clock);
                self.change_line(cx, id, |line| {
                    let picks = line.pick(choices);
                    line.push(&join.buyer, Claim { picks, ..claim }, receipt);
                    if let Some(clock) = joined_at {
                        line.places.arrivals.push(ticket, clock, options.tag());
                    }
                });
            }
        }
        self.stay_if_asked(cx, place, options);
        Outcome::Placed { place, changed: true }
    }

    /// Notes that the buyer of a waiting place stays for the waiting list, if her join says or implies so. Returns whether that is new.
    fn stay_if_asked(&mut self, cx: &mut EntryContext, place: PlaceRef, options: &OrderOptions) -> bool {
        let line = self.lines.get(place.line()).filter(|line| !line.record.flags(place.in_line()).stays);
        let is_new = line.is_some_and(|line| options.has(&OrderOption::Stay) || self.list_takes_joins(line, cx.clock));
        if is_new {
            self.change_line(cx, place.line(), |line| {
                line.record.set_flags(place.in_line(), PlaceFlags { stays: true, ..PlaceFlags::default() });
            });
        }
        is_new
    }

    fn validate_join(&self, clock: Stamp, join: &Join<'_>, options: &OrderOptions) -> Result<(PlaceRef, JoinDecision), Refusal> {
        // The HTTP interface rejects overlong buyer names. Refuse them here too, because a `Page` of places has no room for them.
        let sku = self
            .skus
            .get(join.sku)
            .filter(|_| join.buyer.len() <= longest_buyer(self.level))
            .ok_or(Refusal::UnknownSku { sku: join.sku })?;
        let line =
            self.lines.named(sku.id, options.joined_presale()).filter(|line| !line.head.ended).ok_or(Refusal::NoLine { sku: sku.id })?;
        let choices = options.choices();
        self.validate_choices(line, sku, choices)?;
        let is_same =
            |claim: Claim| (u32::from(claim.quantity), claim.confirm, &*line.goods(claim.picks)) == (join.quantity, join.confirm, choices);
        let latest = line.places.find(&join.buyer).and_then(|ticket| Some((line.id.place(ticket), line.places.get(ticket)?.1)));
        let is_live = |(place, claim): &(PlaceRef, Claim)| claim.status.is_waiting() || self.has_live_order(line, place.in_line());
        if let Some((place, claim)) = latest.filter(is_live) {
            let may_stay = claim.status.is_waiting() && !line.record.flags(place.in_line()).stays;
            return match (is_same(claim), may_stay) {
                (false, _) => Err(Refusal::OtherPlace { place }),
                (true, true) if clock < join.apply_before => Ok((place, JoinDecision::Wait)),
                (true, true) if options.has(&OrderOption::Stay) => Err(Refusal::TooLate),
                (true, _) => Ok((place, JoinDecision::Keep)),
            };
        }
        latest.map_or(Ok(()), |(place, claim)| self.validate_not_removed(line, place, claim))?;
        let claim = self.validate_claim(clock, line, join, if choices.is_empty() { std::slice::from_ref(&sku.id) } else { choices })?;
        let most = line.head.terms.ticket_share();
        let has_share = self.level >= Level::TICKET_SHARES;
        planted!(TicketsWithoutShare => let has_share = false);
        match latest {
            Some((place, left)) if left.status == PlaceStatus::Left || line.has_lapsed(place.in_line()) => {
                Ok((place, JoinDecision::Return(claim, !is_same(left))))
            }
            _ if line.head.joined >= line.head.terms.max_places || self.fill_of_places().is_full() => {
                Err(Refusal::LineFull { sku: sku.id })
            }
            Some((place, _)) if has_share && line.places.tickets_up_to(place.in_line()) >= most => {
                Err(Refusal::TicketsUsed { sku: sku.id, most })
            }
            _ => Ok((line.id.place(Ticket(line.head.joined)), JoinDecision::Append(claim))),
        }
    }

    pub(super) fn validate_choices(&self, line: &WaitingLine, sku: &Sku, choices: &[SkuId]) -> Result<(), Refusal> {
        if sku.is_sale() && choices.is_empty() {
            return Err(Refusal::NoChoice { sku: sku.id });
        }
        let has_best = |sale: SkuId| self.level >= Level::BEST_THAT_IS_LEFT && self.goods_for(line, sale).next().is_some();
        choices.iter().try_for_each(|&choice| match self.skus.get(choice) {
            None => Err(Refusal::UnknownSku { sku: choice }),
            Some(sale) if sale.is_sale() && (self.top(choice) != sku.id || !has_best(choice)) => Err(Refusal::NotGoods { sku: choice }),
            Some(_) if !sku.is_sale() || self.top(choice) != sku.id => Err(Refusal::NotAChoice { sku: choice, sale: sku.id }),
            Some(_) => Ok(()),
        })
    }

    /// Checks that the line's phase sells each of these choices, and that the buyer's limits leave room for `units` of it.
    pub(super) fn validate_wishes(&self, line: &WaitingLine, buyer: &str, choices: &[SkuId], units: u32) -> Result<(), Refusal> {
        if let Some(&sku) = choices.iter().find(|choice| !self.goods_for(line, **choice).any(|goods| self.sells(line, goods))) {
            let opens_at = self.skus.get(line.id.sku).and_then(|sale| sale.settings.opens_at);
            return Err(Refusal::NotOpen { sku, opens_at: opens_at.unwrap_or_default() });
        }
        let buyer = self.ledger.buyers().get(self.buyer_hash(buyer));
        choices.iter().try_for_each(|&sku| self.validate_limits(line, buyer, OrderLine { sku, units }))
    }

    fn validate_claim(&self, clock: Stamp, line: &WaitingLine, join: &Join<'_>, choices: &[SkuId]) -> Result<Claim, Refusal> {
        if clock >= join.apply_before {
            return Err(Refusal::TooLate);
        }
        let most = line.head.terms.max_quantity;
        let quantity = u8::try_from(join.quantity).ok().filter(|_| (1..=most).contains(&join.quantity));
        let quantity = quantity.ok_or(Refusal::TooManyUnits { sku: join.sku, most })?;
        let stops = |sku: &&Sku| self.stop(sku, Caller::Join, clock, |_| false).is_some();
        let mut closed =
            choices.iter().flat_map(|choice| self.goods_for(line, *choice)).map(|goods| self.upwards(goods).filter(stops).last());
        if let Some(sku) = closed.next().flatten().filter(|_| closed.all(|sku| sku.is_some())) {
            return Err(Refusal::Closed { sku: sku.id });
        }
        if self.is_past(line) {
            return Err(Refusal::Closed { sku: join.sku });
        }
        if let Some(opens_at) = line.phase.terms.joins_at.filter(|at| clock < *at) {
            return Err(Refusal::NotOpen { sku: join.sku, opens_at });
        }
        self.validate_wishes(line, &join.buyer, choices, join.quantity)?;
        Ok(Claim { quantity, confirm: join.confirm, status: PlaceStatus::Waiting, is_barred_winner: false, picks: Picks::NONE })
    }

    /// Whether a ticket has a held or confirmed order, and its buyer has not left it.
    pub(super) fn has_live_order(&self, line: &WaitingLine, ticket: Ticket) -> bool {
        let order = self.order_of_place(line.id.place(ticket)).and_then(|order| self.order(order));
        let is_finished = line.record.flags(ticket).is_finished;
        planted!(RepeatedJoinBuysAgain => let is_finished = line.record.mark(ticket).fate == Some(crate::Fate::Paid));
        !is_finished && order.is_some_and(|now| now.status.status.is_live())
    }
}
