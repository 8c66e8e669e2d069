//! The verdict on a confirm that has not changed the status of its order. Its payment makes one of two records due, or none:
//!
//! * It has bought nothing, and is due whole.
//! * It is the first payment of an order that was confirmed without one, and has returned units since. It pays for the records of those.

use std::sync::Arc;

use super::{Books, Finding, Notice};
use crate::{Doubt, Hashes, OrderLines, OrderRef, Paid, RefundDue, RefundId, RefundReason, Seated, Status};

/// What has just happened to a confirm.
#[derive(Clone, Copy, Debug)]
pub enum Heard {
    /// `apply` has found the order confirmed, by this payment or by none.
    Accepted,
    /// `apply` has refused it, because the order had this status. If that is `Confirmed`, it had another payment.
    Refused(Status),
    /// The books did not [admit](Books::admit) it.
    Barred(Finding),
}

/// All that follows from a confirm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// None if the confirm has succeeded.
    pub finding: Option<Finding>,
    /// What to do before the response.
    pub due: Due,
}

/// What a node must do before it responds to a confirm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Due {
    /// Nothing.
    Nothing,
    /// Show the record that has this place in [`Books::records`].
    Known(usize),
    /// Write this record, and show it.
    Write(Arc<RefundDue>),
    /// Show this record, which history cannot keep.
    OnlyHere(Arc<RefundDue>),
    /// Let the cancelled order record the payment, whose refund is arranged already. Then propose the confirm again.
    KeepPayment,
    /// The order has changed since the confirm was decided. Propose it again.
    Outdated,
}

impl Verdict {
    /// The verdict on a confirm of an order that does not exist.
    pub fn of_unknown(hashes: &Hashes, order: OrderRef, notice: Notice<'_>) -> Self {
        let record = notice.whole(hashes, order, RefundReason::Late, OrderLines::new());
        Self { finding: Some(Finding::UnknownOrder), due: Due::OnlyHere(record.into()) }
    }
}

impl Books {
    /// Decides what follows from a confirm of the own order.
    pub fn verdict(&self, notice: Notice<'_>, heard: Heard) -> Verdict {
        let own = self.own();
        let finding = match heard {
            Heard::Accepted if own.status == Status::Confirmed => None,
            Heard::Refused(status) if own.status == status => Some(self.finding(notice.payment)),
            Heard::Barred(finding) => Some(finding),
            Heard::Accepted | Heard::Refused(_) => return Verdict { finding: None, due: Due::Outdated },
        };
        let due = match (self.known(notice), self.new_record(notice, finding)) {
            _ if finding == Some(Finding::InCallOffList) && notice.payment.is_some() && own.remembered.is_some() => Due::KeepPayment,
            (Some(known), _) => Due::Known(known),
            (None, Some(record)) if !self.has_history || record.is_whole && self.is_full() => Due::OnlyHere(record.into()),
            (None, Some(record)) => Due::Write(record.into()),
            (None, None) => Due::Nothing,
        };
        Verdict { finding, due }
    }

    /// The record that an earlier notice of this payment has made.
    fn known(&self, notice: Notice<'_>) -> Option<usize> {
        let pays_earlier = |record: &Arc<RefundDue>| !record.earlier.is_empty() && notice.payment.is_some_and(|id| record.names(id));
        self.refusal_of(notice.payment).or_else(|| self.records.iter().rposition(pays_earlier).filter(|_| self.waiting().next().is_none()))
    }

    /// The record that is still to be written.
    fn new_record(&self, notice: Notice<'_>, finding: Option<Finding>) -> Option<RefundDue> {
        let (own, is_required) = (self.own(), finding.is_some_and(Finding::requires_refund));
        let whole = |reason, lines: &OrderLines| notice.whole(&self.hashes, own.at, reason, lines.clone());
        let Some(payment) = notice.payment else {
            // Without an id, a payment for a cancelled order cannot be told from the one that has bought it.
            let is_new = is_required && (!own.was_sold() || finding == Some(Finding::Mismatch));
            return is_new.then(|| whole(self.reason(finding), &own.lines));
        };
        if self.find(self.id_of(own, notice.payment)).is_some() {
            return None;
        }
        let waiting: Vec<&RefundDue> = self.waiting().collect();
        let returns: Vec<&RefundDue> = waiting.iter().copied().filter(|record| !record.is_whole).collect();
        let (has_bought, pays_a_part) = (finding.is_none() || self.has(payment), self.records.iter().any(|record| record.names(payment)));
        match (returns.last(), finding) {
            (Some(last), _) if (has_bought || !self.has_any_payment()) && self.has_ended() && !pays_a_part => {
                Some(RefundDue { earlier: ids(&waiting), ..whole(last.reason, &last.lines) })
            }
            (Some(last), _) if has_bought || pays_a_part && !is_required => Some(for_returns(whole(last.reason, &last.lines), &returns)),
            (_, Some(finding)) if is_required || finding.is_undecided() => {
                let earlier = waiting.iter().filter(|record| record.is_whole && record.order == own.at).map(|record| record.id).collect();
                Some(RefundDue { earlier, doubt: self.doubt(finding), ..whole(self.reason(Some(finding)), &own.lines) })
            }
            _ => None,
        }
    }

    fn reason(&self, finding: Option<Finding>) -> RefundReason {
        if finding == Some(Finding::Mismatch) {
            RefundReason::Mismatch
        } else if self.own().was_sold() && self.has_any_payment() {
            RefundReason::Second
        } else if self.is_called_off {
            RefundReason::CallOff
        } else {
            RefundReason::Late
        }
    }

    fn doubt(&self, finding: Finding) -> Option<Doubt> {
        if finding.is_undecided() {
            return Some(if self.orders.iter().any(|order| order.is_erased) { Doubt::Erased } else { Doubt::Lost });
        }
        self.predates_records.then_some(Doubt::Unrecorded)
    }
}

impl Notice<'_> {
    /// The record of the whole payment, which was made for these lines of `order`.
    fn whole(self, hashes: &Hashes, order: OrderRef, reason: RefundReason, lines: OrderLines) -> RefundDue {
        let id = hashes.refund_of_payment(order, self.payment.map(|id| hashes.payment(id)));
        let payments = self.payment.map(|payment| Paid { order, payment: payment.into() }).into_iter().collect();
        RefundDue { id, order, reason, payments, is_whole: true, lines, seats: [].into(), earlier: Vec::new(), doubt: None, key: None }
    }
}

/// Turns the record of a `whole` payment into one for all `returns` that have waited for it, of which there is at least one. It has the id
/// that the first of them would have had with the payment.
fn for_returns(whole: RefundDue, returns: &[&RefundDue]) -> RefundDue {
    let (mut lines, mut seats) = (OrderLines::new(), Vec::<Seated>::new());
    for line in returns.iter().flat_map(|record| &record.lines) {
        match lines.iter_mut().find(|known| known.sku == line.sku) {
            Some(known) => known.units = known.units.saturating_add(line.units),
            None => lines.push(*line),
        }
    }
    for seated in returns.iter().flat_map(|record| record.seats.iter()) {
        match seats.iter_mut().find(|known| known.sku == seated.sku) {
            Some(known) => known.seats.extend(&seated.seats),
            None => seats.push(seated.clone()),
        }
    }
    // A payment for a later order of the chain covers only a difference.
    let doubt = (whole.order > returns[0].order).then_some(Doubt::FirstUnpaid);
    RefundDue { id: returns[0].id.payable(), is_whole: false, lines, seats: seats.into(), earlier: ids(returns), doubt, ..whole }
}

fn ids(records: &[&RefundDue]) -> Vec<RefundId> {
    records.iter().map(|record| record.id).collect()
}
