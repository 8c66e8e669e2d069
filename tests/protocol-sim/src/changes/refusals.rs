//! Checks the refusals that only changes get, and what the others demand in addition if a change gets them.

use holdfast_inventory::{BY_THE_LINE, LogIndex, Millis, OrderLine, Refusal, SkuId, Status};

use super::credit::units_of;
use crate::history::{Attempt, Wish};
use crate::tally::Operation;
use crate::verdict::Court;
use crate::violation::{Checked, hold};

impl Court<'_> {
    /// Judges `Replaced`, `Offered`, `NoWriteOff` and `NothingGivenUp`. Only apply gives them.
    pub(crate) fn judge_change(&self, attempt: &Attempt, refusal: Refusal, (index, judged): (LogIndex, bool)) -> Checked {
        let old = attempt.wish.order().map(|order| (order, &self.ledger.orders[&order]));
        let (replaces, lines) = (attempt.wish.terms().is_some(), attempt.content.as_ref().map_or(&[][..], |content| &content.lines));
        let is_true = old.is_some_and(|(order, sold)| match refusal {
            Refusal::Replaced => {
                let returns = matches!(attempt.wish, Wish::Step { step: Operation::Cancel, .. } | Wish::Part { .. });
                (replaces || returns) && self.ledger.changes.successors.get(&order).is_some_and(|new| new.index <= index)
            }
            Refusal::Offered => {
                replaces
                    && sold.node == BY_THE_LINE
                    && sold.statuses_at(index).iter().any(|(_, status)| matches!(status, Status::Held { .. }))
            }
            Refusal::NoWriteOff { sku } => {
                let is_returned = match &attempt.wish {
                    Wish::Part { lines, .. } => units_of(lines, sku) > 0,
                    _ => lines.iter().any(|line| line.sku == sku && self.keeps(attempt, *line, index).contains(&false)),
                };
                attempt.writes_off() && is_returned && self.ledger.has_no_write_off(sku, attempt, index)
            }
            _ => attempt.writes_off() && lines.iter().all(|line| self.keeps(attempt, *line, index).contains(&true)),
        });
        hold!(HonestRefusal, judged && is_true, "{:?} with {:?} hears {refusal:?} at {index}: {old:?}", attempt.wish, attempt.options);
        Ok(())
    }

    /// Whether an attempt would keep all of a line of the old order, for each state of its map in the entry.
    fn keeps(&self, attempt: &Attempt, old: OrderLine, index: LogIndex) -> Vec<bool> {
        let Wish::Order { lines, .. } = &attempt.wish else { return vec![false] };
        match attempt.options.seats().iter().find(|own| own.sku == old.sku) {
            Some(own) => self.keeps_seats(attempt, lines, own, index),
            None => vec![units_of(lines, old.sku) >= old.units.into()],
        }
    }

    /// A replacement hears of a status only if that forbids it, and an exchange of a closed sale only if that is stopped, or is a time slot that is over.
    pub(crate) fn is_reason_for_change(&self, attempt: &Attempt, refusal: Refusal, index: LogIndex) -> Checked {
        let Some(terms) = attempt.wish.terms().filter(|_| attempt.is_change()) else { return Ok(()) };
        let confirms = terms.confirm || terms.options.hold_ttl() == Some(Millis(0));
        let is_stopped = |sku: SkuId| self.ledger.offers.at(index).get(sku).is_some_and(|offer| offer.stopped);
        let is_reason = match refusal {
            Refusal::OrderState { status: Status::Held { .. } } => confirms,
            Refusal::OrderState { status: Status::Confirmed } => !confirms,
            Refusal::HoldExpired { refund_required } => !refund_required,
            Refusal::Closed { sku } => {
                let (credit, stamp) = (self.ledger.credit(attempt, index), self.ledger.stamp(index).unwrap_or_default());
                let Wish::Order { lines, .. } = &attempt.wish else { return Ok(()) };
                let enters = |line: &OrderLine| line.sku == sku && self.ledger.enters_past_slot(&credit, *line, index, stamp);
                is_stopped(sku) || !credit.is_exchange(sku) || self.ledger.offers.at(index).implied(lines).iter().any(enters)
            }
            _ => true,
        };
        hold!(HonestRefusal, is_reason, "{:?} with {:?} hears {refusal:?} at {index}", attempt.wish, attempt.content);
        Ok(())
    }
}
