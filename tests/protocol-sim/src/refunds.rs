//! The payments that a cancel brings, and the check that each cancel has one true record.

use std::collections::{BTreeMap, BTreeSet};

use holdfast_inventory::{
    Applied, ChainPayments, Command, Inventory, LogIndex, OrderOption, OrderRef, Outcome, Paid, RefundId, Refusal, Request, Stamp, Status,
    Transitioned,
};

use super::history::Wish;
use super::payments::{IDS, judged};
use super::tally::{Operation, Seen, Tally};
use super::violation::{Checked, hold};

/// What a node with this state has read for a cancel or a payment.
pub(super) fn read(wish: &Wish, state: &Inventory) -> Option<OrderOption> {
    match *wish {
        Wish::Step { step: Operation::Pay, order } => {
            state.had_refund_unpaid(order).then(|| OrderOption::HistoryRead { read_at: state.last_index(), status: Status::Confirmed })
        }
        Wish::Step { step: Operation::Cancel, order } | Wish::Part { order, cancels: true, .. } => {
            let mut payments = ChainPayments::default();
            match IDS.into_iter().find(|id| state.has_payment(order) && state.is_paid_by(order, id) == Some(true)) {
                Some(_) if state.erased().contains(order) => {}
                Some(id) => payments.paid.push(Paid { order, payment: id.into() }),
                None => payments.unpaid.push(order),
            }
            Some(OrderOption::Payments(payments.into()))
        }
        _ => None,
    }
}

#[derive(Debug, Default)]
pub(super) struct Refunds {
    ids: BTreeSet<RefundId>,
    /// The orders that have a record.
    orders: BTreeSet<OrderRef>,
    /// The last entry that has written a record.
    latest: LogIndex,
    /// The entry that has replaced each order. It writes no record, but outdates a read of that order too.
    replaced: BTreeMap<OrderRef, LogIndex>,
    /// The attempts whose reads were outdated when they were applied, by their deadlines.
    outdated: BTreeSet<Stamp>,
}

impl Refunds {
    pub(super) fn was_outdated(&self, apply_before: Stamp) -> bool {
        self.outdated.contains(&apply_before)
    }

    /// Takes an entry that was applied to the state `head`. `kept` has the payment of each order before that entry.
    pub(super) fn note(
        &mut self,
        command: Option<&Command<'_>>,
        applied: &Applied,
        (head, kept): (&Inventory, &BTreeMap<OrderRef, String>),
        tally: &mut Tally,
    ) -> Checked {
        let mut records = applied.events.iter().filter_map(|event| event.kind.refund());
        for (request, outcome) in judged(command, applied) {
            let (options, is_cancel) = (request.options(), matches!(request.bare(), Request::Cancel(_) | Request::CancelPart(_)));
            match *outcome {
                Outcome::Transitioned(Transitioned { order, changed: true, .. }) if is_cancel => {
                    let record = records.next().filter(|record| record.order == order);
                    hold!(
                        OneRefund,
                        record.is_some_and(|record| self.ids.insert(record.id)),
                        "the cancel of {order} has the record {record:?}"
                    );
                    let named = record.and_then(|record| record.payments.first()).map(|paid| &*paid.payment);
                    let due = kept.get(&order).filter(|_| head.order(order).is_some() && !head.erased().contains(order));
                    hold!(
                        OneRefund,
                        due.is_none_or(|due| named == Some(due)),
                        "{order} was paid by {due:?}, and its record names {named:?}"
                    );
                    self.orders.insert(order);
                    self.latest = applied.index;
                    if named.is_some() {
                        tally.saw(Seen::RefundNamesPayment);
                    }
                }
                Outcome::Accepted { .. } => self.replaced.extend(options.replaces().map(|old| (old, applied.index))),
                Outcome::Refused(Refusal::OrderChanged) => {
                    let is_outdated = match (request.bare(), options.payments()) {
                        (Request::Confirm(step), _) => {
                            let latest = self.replaced.get(&step.order).map_or(self.latest, |at| self.latest.max(*at));
                            self.orders.contains(&step.order) && options.history_read().is_none_or(|(read_at, _)| read_at < latest)
                        }
                        (_, Some(read)) => {
                            read.unpaid.iter().any(|order| head.has_payment(*order))
                                || read.paid.iter().any(|paid| head.erased().contains(paid.order))
                        }
                        (_, None) => is_cancel,
                    };
                    self.outdated.extend(request.apply_before().filter(|_| is_outdated));
                }
                _ => {}
            }
        }
        let extra = records.next();
        hold!(OneRefund, extra.is_none(), "entry {} has a record without a cancel: {extra:?}", applied.index);
        Ok(())
    }
}
