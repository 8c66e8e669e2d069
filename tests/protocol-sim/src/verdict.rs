//! Checks each answer of a Desk at once, against everything known at that time.
//!
//! The ledger checks later that acknowledged orders stay in the log, and that refused ones never enter it.

use holdfast_inventory::{
    Answer, LogIndex, Millis, MonotonicTime, OrderLine, OrderRef, Outcome, Params, Refusal, SaleState, SkuId, Stamp, Status,
};

use super::history::{Attempt, History, LineWish, Terms, Wish};
use super::ledger::Ledger;
use super::log::Log;
use super::sold::Sold;
use super::tally::{Seen, Tally};
use super::violation::{Checked, Violation, hold};

/// What an answer is judged by.
pub(super) struct Court<'a> {
    pub(super) ledger: &'a Ledger,
    pub(super) history: &'a History,
    pub(super) log: &'a Log,
    pub(super) now: MonotonicTime,
    pub(super) fresh_for: Millis,
    /// What the leader would stamp now, if there is one.
    pub(super) stamp_now: Option<Stamp>,
    /// The first settings. The ledger has those that change.
    pub(super) params: &'a Params,
}

impl Court<'_> {
    /// Judges the answer to an attempt. `applied` is how far its node's state is.
    pub(super) fn judge(&self, at: usize, answer: &Answer, applied: LogIndex, tally: &mut Tally) -> Checked {
        let attempt = &self.history.attempts[at];
        hold!(Live, attempt.answer.is_none() && !attempt.is_lost, "attempt {at} is answered twice: {:?}, {answer:?}", attempt.answer);
        match *answer {
            Answer::Accepted { order, status, index, stamp } => {
                self.is_later(attempt, index, applied)?;
                let sold = self.ledger.orders.get(&order);
                hold!(Acknowledged, sold.is_some_and(|sold| sold.attempt == at), "attempt {at} was given {order}, which is {sold:?}");
                let judged = self.was_judged(at, index, |outcome| *outcome == Outcome::Accepted { order, status });
                hold!(Acknowledged, judged && order.index == index, "attempt {at} was given {order} as {status:?} at {index}");
                self.is_stamped(index, stamp)
            }
            Answer::Replayed { order } if matches!(attempt.wish, Wish::Part { .. }) => {
                tally.saw(Seen::PartReplayed);
                self.is_own_return(attempt, order)
            }
            Answer::Replayed { order } => {
                tally.saw(Seen::Replayed);
                self.is_own_order(at, order)
            }
            Answer::Transitioned { step, index, stamp } => {
                self.is_later(attempt, index, applied)?;
                let judged = self.was_judged(at, index, |outcome| *outcome == Outcome::Transitioned(step));
                hold!(Acknowledged, judged, "attempt {at} was told {step:?} at {index}");
                self.is_stamped(index, stamp)
            }
            Answer::Placed { place, changed, index, stamp } => {
                self.is_later(attempt, index, applied)?;
                let judged = self.was_judged(at, index, |outcome| *outcome == Outcome::Placed { place, changed });
                hold!(Acknowledged, judged, "attempt {at} was given {place:?} at {index}");
                self.is_stamped(index, stamp)
            }
            Answer::Refused { refusal, index, stamp } => self.judge_refusal(at, refusal, index, stamp, tally),
            Answer::KeyInProgress => {
                tally.saw(Seen::KeyInProgress);
                self.had_no_effect(at, answer)
            }
            Answer::OutcomeUnknown => {
                tally.saw(Seen::Unknown);
                Ok(())
            }
            Answer::Overloaded | Answer::Draining | Answer::Stale | Answer::NoLeader => {
                tally.saw(Seen::WithoutEffect);
                self.had_no_effect(at, answer)
            }
        }
    }

    fn was_judged(&self, at: usize, index: LogIndex, is: impl Fn(&Outcome) -> bool) -> bool {
        self.ledger.judged.get(&at).is_some_and(|judged| judged.iter().any(|(judged_at, outcome)| *judged_at == index && is(outcome)))
    }

    /// What is told now was committed after it was asked for, and is applied where it is told.
    fn is_later(&self, attempt: &Attempt, index: LogIndex, applied: LogIndex) -> Checked {
        hold!(Acknowledged, index <= applied, "acknowledged at {index}, applied up to {applied}");
        let committed = self.log.committed_at(index);
        hold!(Acknowledged, committed.is_some(), "acknowledged at {index}, which is not committed");
        hold!(RealTime, committed >= Some(attempt.invoked), "{index} was committed at {committed:?}, asked for at {:?}", attempt.invoked);
        Ok(())
    }

    fn is_stamped(&self, index: LogIndex, stamp: Stamp) -> Checked {
        hold!(HonestRefusal, self.ledger.stamp(index) == Some(stamp), "{index} is told with the stamp {stamp}");
        Ok(())
    }

    /// A replayed order is the key's and says what was asked.
    fn is_own_order(&self, at: usize, order: OrderRef) -> Checked {
        let Wish::Order { key, buyer, lines, .. } = &self.history.attempts[at].wish else {
            hold!(OneOrderPerKey, false, "attempt {at} has no key and was replayed {order}");
            return Ok(());
        };
        let key = self.history.key(buyer, key);
        let says = |attempt: usize| (self.history.attempts[attempt].wish.seats(), self.history.attempts[attempt].wish.order());
        let has_wish = |sold: &Sold| says(sold.attempt) == says(at);
        let same = self.ledger.orders.get(&order).is_some_and(|sold| sold.key == key && sold.lines == *lines && has_wish(sold));
        hold!(OneOrderPerKey, same, "attempt {at} was replayed {order}, which is {:?}", self.ledger.orders.get(&order));
        Ok(())
    }

    fn had_no_effect(&self, at: usize, answer: &Answer) -> Checked {
        let is_effect = |outcome: &Outcome| match outcome {
            Outcome::Accepted { .. } => true,
            Outcome::Transitioned(step) => step.changed,
            Outcome::Placed { changed, .. } => *changed,
            _ => false,
        };
        let effect = self.ledger.judged.get(&at).and_then(|judged| judged.iter().find(|(_, outcome)| is_effect(outcome)));
        hold!(NoPhantom, effect.is_none(), "attempt {at} came to {effect:?} and hears {answer:?}");
        Ok(())
    }

    fn judge_refusal(&self, at: usize, refusal: Refusal, index: LogIndex, stamp: Stamp, tally: &mut Tally) -> Checked {
        let attempt = &self.history.attempts[at];
        self.had_no_effect(at, &Answer::Refused { refusal, index, stamp })?;
        self.is_stamped(index, stamp)?;
        let judged = self.was_judged(at, index, |outcome| *outcome == Outcome::Refused(refusal));
        tally.saw(Seen::of(&refusal, judged));
        self.see_sale(attempt, refusal, (index, judged), tally);
        self.owns_nothing(attempt, refusal, (index, stamp))?;
        self.is_reason_for_change(attempt, refusal, index)?;
        if let Some(checked) = self.judge_any_age(attempt, refusal, index, tally).or_else(|| self.judge_journey(at, refusal, index, tally))
        {
            return checked;
        }
        match refusal {
            Refusal::SoldOut { sku, is_final } => {
                let own = self.ledger.credit(attempt, index).counted(sku);
                let is_true = |at: &super::ledger::Numbers| at.available() + own == 0 && is_final == (at.held == 0);
                let numbers = self.ledger.numbers_at(sku, index);
                self.needed(at, sku, index)?;
                hold!(HonestRefusal, numbers.iter().any(is_true), "{sku} is told sold out (final: {is_final}) at {index}: {numbers:?}");
                self.is_fresh(attempt, sku, index)
            }
            Refusal::InsufficientStock { sku, available } => {
                let numbers = self.ledger.numbers_at(sku, index);
                let wanted = self.needed(at, sku, index)?;
                let own = self.ledger.credit(attempt, index).counted(sku);
                let is_true = available > 0 && available < wanted + own && numbers.iter().any(|at| at.available() + own == available);
                hold!(HonestRefusal, is_true, "{available} of {sku} are told to one who wants {wanted} at {index}: {numbers:?}");
                self.has_fewest(attempt, sku, available, index)?;
                self.is_fresh(attempt, sku, index)
            }
            Refusal::Refilling { sku } => {
                let (wanted, numbers) = (self.needed(at, sku, index)?, self.ledger.numbers_at(sku, index));
                let is_true = numbers.iter().any(|at| at.available() >= wanted);
                hold!(HonestRefusal, is_true, "a refill of {sku} is told to one who wants {wanted} at {index}: {numbers:?}");
                Ok(())
            }
            Refusal::BuyerLimit { sku, bought, limit } => {
                self.is_fresh(attempt, sku, index)?;
                self.passes_limit(at, sku, (bought, limit), (index, stamp))?;
                self.has_bought(attempt, sku, bought, index)
            }
            Refusal::InLine { sku, waiting } => {
                self.wanted(at, sku, index)?;
                let turns = &self.ledger.turns;
                let is_true = if waiting == 0 { turns.had_draw_to_come(sku, index) } else { turns.had_waiting(sku, waiting, index) };
                hold!(HonestRefusal, is_true, "{waiting} are told to wait for {sku} at {index}");
                self.is_fresh(attempt, sku, index)
            }
            Refusal::Replaced | Refusal::Offered | Refusal::NoWriteOff { .. } | Refusal::NothingGivenUp => {
                self.judge_change(attempt, refusal, (index, judged))
            }
            // Only apply gives these, and the record of the lines saw at the entry whether they were true.
            Refusal::NoLine { .. }
            | Refusal::LineFull { .. }
            | Refusal::TooManyUnits { .. }
            | Refusal::OtherPlace { .. }
            | Refusal::UnknownPlace
            | Refusal::TicketsUsed { .. }
            | Refusal::PlaceOver { .. }
            | Refusal::Removed { .. }
            | Refusal::ChoiceStays { .. }
            | Refusal::PlaceServed { .. } => {
                hold!(HonestRefusal, judged && matches!(attempt.wish, Wish::Line(_)), "attempt {at} hears {refusal:?} at {index}");
                Ok(())
            }
            Refusal::NotOpen { sku, .. } | Refusal::Closed { sku } => {
                self.is_fresh(attempt, sku, index)?;
                self.wanted(at, sku, index)?;
                self.is_not_on_sale(attempt, sku, (index, stamp), matches!(refusal, Refusal::Closed { .. }))
            }
            Refusal::PresaleFull { sku, opens_at } => {
                self.is_fresh(attempt, sku, index)?;
                self.is_presale_full(at, sku, opens_at, (index, stamp))
            }
            Refusal::NotGoods { .. } | Refusal::NotAChoice { .. } | Refusal::NoChoice { .. } => self.is_misnamed(attempt, refusal, index),
            Refusal::UnknownSku { sku } => {
                hold!(HonestRefusal, self.ledger.offers.at(index).get(sku).is_none(), "{sku} is told unknown at {index}");
                Ok(())
            }
            Refusal::UnknownOrder => self.is_forgotten(attempt, index, stamp),
            Refusal::TooLate => {
                hold!(HonestRefusal, stamp >= attempt.apply_before, "attempt {at} is told too late at {stamp}");
                Ok(())
            }
            Refusal::HoldExpired { .. } => self.had_status(attempt, index, |status| status == Status::Expired),
            Refusal::OrderState { status } => self.had_status(attempt, index, |had| had == status),
            Refusal::OtherPayment => {
                hold!(HonestRefusal, judged, "attempt {at} hears of another payment at {index}, where it was not judged");
                Ok(())
            }
            Refusal::KeyReused => self.is_reused(attempt, index),
            // Of what apply said the ledger saw at the entry whether the bound was reached.
            Refusal::Capacity { .. } if judged => Ok(()),
            Refusal::Capacity { of_buyer } => self.has_no_room(attempt, of_buyer, index),
            Refusal::HoldTooLong { sku, most } => self.is_held_too_long(attempt, sku, most, index),
            Refusal::OrderChanged => self.had_changed(attempt, index),
            Refusal::MoreThanLeft { sku, left } => self.had_less(attempt, sku, left, index),
            Refusal::Erased => self.is_part_of_erased(attempt, index),
            Refusal::Seats { sku, why } => self.judge_seats(at, sku, why, index),
        }
    }

    /// Units of a SKU that an attempt is about, by the paths at `index`.
    pub(super) fn wanted(&self, at: usize, sku: SkuId, index: LogIndex) -> Result<u64, Violation> {
        let (attempt, shop) = (&self.history.attempts[at], self.ledger.offers.at(index));
        let lines = match &attempt.wish {
            Wish::Order { lines, .. } => shop.implied(lines),
            Wish::Line(wish @ LineWish::Join { quantity, .. }) => {
                let skus = wish.goods().iter().flat_map(|goods| shop.path(*goods)).chain([wish.sku()]);
                skus.map(|sku| OrderLine { sku, units: *quantity }).collect()
            }
            Wish::Line(_) => Vec::new(),
            Wish::Step { .. } | Wish::Part { .. } => attempt.content.iter().flat_map(|content| shop.implied(&content.lines)).collect(),
        };
        let line = lines.iter().find(|line| line.sku == sku);
        hold!(HonestRefusal, line.is_some(), "attempt {at} is told of {sku} at {index}, which it is not about: {lines:?}");
        Ok(line.map_or(0, |line| u64::from(line.units)))
    }

    /// Those of them that must be free. No attempt hears of a shortage that needs none.
    fn needed(&self, at: usize, sku: SkuId, index: LogIndex) -> Result<u64, Violation> {
        let needed = self.ledger.credit(&self.history.attempts[at], index).needed(sku, self.wanted(at, sku, index)?);
        hold!(HonestRefusal, needed > 0, "attempt {at} is told of a shortage of {sku} at {index}, and brings its units");
        Ok(needed)
    }

    /// The key owned an order at the index, for something else.
    fn is_reused(&self, attempt: &Attempt, index: LogIndex) -> Checked {
        let (key, buyer, lines, terms) = match &attempt.wish {
            Wish::Order { key, buyer, lines, terms } => (key, buyer, lines, terms),
            Wish::Part { .. } => return self.is_reused_return(attempt, index),
            Wish::Step { .. } | Wish::Line(_) => {
                hold!(HonestRefusal, false, "a step has no key and is told that it was used");
                return Ok(());
            }
        };
        let differs = |sold: &Sold| sold.lines != *lines || self.terms_of(sold) != Some(terms);
        let is_true = self.ledger.owners_at(self.history.key(buyer, key), index).any(differs);
        hold!(HonestRefusal, is_true, "{buyer}'s {key} is told used for another order at {index}, and owns none");
        Ok(())
    }

    /// What the attempt that made an order asked for.
    fn terms_of(&self, sold: &Sold) -> Option<&Terms> {
        self.history.attempts[sold.attempt].wish.terms()
    }

    /// A key that owns an order never hears a refusal, but for another order.
    fn owns_nothing(&self, attempt: &Attempt, refusal: Refusal, (index, stamp): (LogIndex, Stamp)) -> Checked {
        let (key, buyer, lines, terms) = match &attempt.wish {
            Wish::Order { key, buyer, lines, terms } => (key, buyer, lines, terms),
            Wish::Part { .. } => return self.is_not_made(attempt, index, stamp),
            Wish::Step { .. } | Wish::Line(_) => return Ok(()),
        };
        let owner = self.ledger.owners.get(&self.history.key(buyer, key)).filter(|order| order.index <= index);
        let Some(sold) = owner.and_then(|order| self.ledger.orders.get(order)) else { return Ok(()) };
        let same = sold.lines == *lines && self.terms_of(sold) == Some(terms);
        hold!(OneOrderPerKey, !same, "{buyer}'s {key} owns an order at {index} and hears {refusal:?}");
        hold!(OneOrderPerKey, refusal == Refusal::KeyReused, "{buyer}'s {key} owns another order and hears {refusal:?}");
        Ok(())
    }

    /// The first entry that the answer does not know of is younger than the bound on staleness, or than the question.
    pub(super) fn is_fresh(&self, attempt: &Attempt, sku: SkuId, index: LogIndex) -> Checked {
        let Some(next) = self.log.committed_at(LogIndex(index.0 + 1)) else { return Ok(()) };
        let is_fresh = self.now <= next.after(self.fresh_for) || next >= attempt.invoked;
        hold!(HonestRefusal, is_fresh, "what is told of {sku} at {index} is {} old", self.now.since(next));
        Ok(())
    }

    /// Whether something is so at the stamp of an answer's index, or by the leader's clock at the call or now.
    pub(super) fn was_at_some_time(&self, attempt: &Attempt, stamp: Stamp, is: impl Fn(Stamp) -> bool) -> bool {
        is(stamp) || attempt.stamp.is_some_and(&is) || self.stamp_now.is_none_or(is)
    }

    /// By the settings at the index the sale is not open, or is closed.
    fn is_not_on_sale(&self, attempt: &Attempt, sku: SkuId, (index, stamp): (LogIndex, Stamp), closed: bool) -> Checked {
        let settings = self.ledger.offers.at(index).get(sku);
        let says = |at: Stamp| match settings.map(|settings| settings.state(attempt.options.presale(), at)) {
            Some(SaleState::Closed) => closed,
            Some(SaleState::NotOpen { .. }) => !closed,
            _ => false,
        };
        let is_true = self.was_at_some_time(attempt, stamp, says);
        hold!(HonestRefusal, is_true, "{sku} is told {} at {stamp}: {settings:?}", if closed { "closed" } else { "not open" });
        Ok(())
    }

    /// Only an order that no step can change any more may be unknown.
    fn is_forgotten(&self, attempt: &Attempt, index: LogIndex, stamp: Stamp) -> Checked {
        // The retry of a replacement carries no order, and its key may be forgotten on the way.
        let Some(order) = attempt.wish.order().filter(|_| attempt.content.is_some()) else { return Ok(()) };
        let Some(sold) = self.ledger.orders.get(&order) else { return Ok(()) };
        let (since_entry, status) = sold.statuses_at(index).last().copied().unwrap_or((LogIndex(0), Status::Expired));
        let since = self.ledger.stamp(since_entry).unwrap_or_default();
        let may_change = match status {
            Status::Held { .. } => true,
            Status::Confirmed => stamp < since + self.ledger.years.shortest_window(index),
            _ => false,
        };
        hold!(HonestRefusal, !may_change, "{order} is {status:?} since {since} and told unknown at {stamp}");
        Ok(())
    }

    /// The SKU or its presale has this limit, and the attempt would raise its buyer's count above it.
    fn passes_limit(&self, at: usize, sku: SkuId, (bought, limit): (u32, u32), (index, stamp): (LogIndex, Stamp)) -> Checked {
        let attempt = &self.history.attempts[at];
        let set = [
            self.ledger.offers.at(index).get(sku).and_then(|offer| offer.settings.per_buyer_limit),
            self.presale_of(attempt, sku, (index, stamp)).and_then(|presale| presale.per_buyer_limit),
        ];
        hold!(HonestRefusal, set.contains(&Some(limit)), "a limit of {limit} of {sku} is told at {index}, it is {set:?}");
        let wanted = self.ledger.credit(attempt, index).added_to_buyer(sku, self.wanted(at, sku, index)?);
        let passes = wanted > 0 && u64::from(bought) + wanted > u64::from(limit);
        hold!(HonestRefusal, passes, "{wanted} of {sku} are refused to one who has {bought} and may have {limit}");
        Ok(())
    }

    fn has_bought(&self, attempt: &Attempt, sku: SkuId, bought: u32, index: LogIndex) -> Checked {
        let (Wish::Order { buyer, .. } | Wish::Line(LineWish::Join { buyer, .. })) = &attempt.wish else { return Ok(()) };
        let history = self.ledger.bought.get(&(buyer.clone(), sku));
        let had = history.map_or(bought == 0, |history| {
            let from = history.partition_point(|(at, _)| *at < index).saturating_sub(1);
            history[from..].iter().take_while(|(at, _)| *at <= index).any(|(_, units)| *units == bought)
        });
        hold!(HonestRefusal, had, "{buyer} is told to have {bought} of {sku} at {index}: {history:?}");
        Ok(())
    }

    /// The bound on remembered orders was reached after that entry, by the buyer's or by all.
    fn has_no_room(&self, attempt: &Attempt, of_buyer: bool, index: LogIndex) -> Checked {
        let Wish::Order { buyer, lines, .. } = &attempt.wish else {
            hold!(HonestRefusal, false, "a step is refused for capacity");
            return Ok(());
        };
        self.is_fresh(attempt, lines[0].sku, index)?;
        let params = self.ledger.years.params_at(index);
        let (has, most) = if of_buyer {
            (Some(self.ledger.keys_of(buyer, index)), u64::from(params.max_orders_per_buyer))
        } else {
            (self.ledger.remembered_after(index), params.max_orders)
        };
        hold!(
            HonestRefusal,
            has.is_some_and(|has| has >= most),
            "{buyer} is told capacity (his: {of_buyer}) at {index}: {has:?} of {most}"
        );
        Ok(())
    }

    /// The order asked for a longer hold than the SKU allowed.
    fn is_held_too_long(&self, attempt: &Attempt, sku: SkuId, most: Millis, index: LogIndex) -> Checked {
        let Wish::Order { terms, .. } = &attempt.wish else {
            hold!(HonestRefusal, false, "a step is refused for the length of its hold");
            return Ok(());
        };
        let longest = self.ledger.offers.at(index).get(sku).map(|offer| offer.settings.longest_hold());
        // A replacement has what is left of that time.
        let is_most = if attempt.options.cart_began().is_some() { longest >= Some(most) } else { longest == Some(most) };
        let is_true = is_most && terms.options.hold_ttl() > Some(most);
        hold!(HonestRefusal, is_true, "{terms:?} are refused for {sku} at {index}, which is held for {longest:?} and not {most}");
        Ok(())
    }

    fn had_status(&self, attempt: &Attempt, index: LogIndex, is: impl Fn(Status) -> bool) -> Checked {
        let Some(order) = attempt.wish.order() else { return Ok(()) };
        let statuses = self.ledger.orders.get(&order).map_or_default(|sold| sold.statuses_at(index));
        hold!(HonestRefusal, statuses.iter().any(|(_, status)| is(*status)), "{order} is refused a step at {index}: {statuses:?}");
        Ok(())
    }
}
