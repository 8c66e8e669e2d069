//! The verdict on a confirm that has not changed the status of its order. Its payment makes one of three records due, or none:
//!
//! * It has bought nothing, and is due whole.
//! * It is a surcharge whose goods were given up before it came, so the chain has too much.
//! * It is the first payment of an order whose returns have waited for one. Only returns from below level 16 wait.

use std::sync::Arc;

use super::{Books, Finding, Has, Notice};
use crate::planted::planted;
use crate::{
    Doubt, Hashes, Level, MAX_REFUND_ITEMS, OrderLines, OrderRef, Paid, RefundDue, RefundId, RefundReason, Seated, Settled, Share, Status,
    Sums,
};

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
    /// The verdict on a confirm of an order that does not exist. A restore `may_have_lost` it.
    pub fn of_unknown(hashes: &Hashes, level: Level, order: OrderRef, notice: Notice<'_>, may_have_lost: bool) -> Self {
        let mut record = notice.whole(hashes, (order, order), RefundReason::Late, OrderLines::new());
        record.doubt = (notice.payment.is_none() && level >= Level::BOOKS).then_some(Doubt::Unpaid);
        let verdict = Self { finding: Some(Finding::UnknownOrder), due: Due::OnlyHere(record.into()) };
        if may_have_lost { verdict.for_a_person() } else { verdict }
    }

    /// The lost time may have sold the goods for this payment, and the shop may have shipped them.
    fn for_a_person(mut self) -> Self {
        planted!(RestoreRefundsBlindly => return self);
        if let Due::Write(record) | Due::OnlyHere(record) = &mut self.due {
            Arc::make_mut(record).doubt = Some(Doubt::Restored);
        }
        Self { finding: Some(Finding::Restored), ..self }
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
        let verdict = Verdict { finding, due: self.due(notice, finding) };
        let is_decided = matches!(verdict.due, Due::Known(at) if self.records[at].doubt != Some(Doubt::Restored));
        if self.may_have_lost && finding.is_some_and(Finding::requires_refund) && !is_decided { verdict.for_a_person() } else { verdict }
    }

    /// What is due because the shop says that the money of `payment` has left. None if that payment has bought the chain, whose cancel
    /// then says so. Otherwise it gets a record of its own, after which its notice buys nothing.
    pub fn settle(&self, payment: &str) -> Option<Due> {
        if self.has(payment) || self.own().was_sold() && self.account().is_none_or(|account| account.settled(Some(payment)).is_some()) {
            return None;
        }
        let (own, notice) = (self.own(), Notice { payment: Some(payment), ..Notice::default() });
        let whole = notice.whole(&self.hashes, (own.at, own.public), RefundReason::Cancel, own.lines.clone());
        let record = RefundDue { sums: Some(Sums::settled(Settled::All).into()), ..whole };
        Some(self.refusal_of(Some(payment)).map_or_else(|| self.to_write(record), Due::Known))
    }

    fn due(&self, notice: Notice<'_>, finding: Option<Finding>) -> Due {
        let (own, end) = (self.own(), self.end_without(notice.payment).filter(|_| finding != Some(Finding::Entered)));
        // Only a payment that the order records can be told from a second one.
        let is_arranged = end.is_some() || finding == Some(Finding::InCallOffList);
        if is_arranged && notice.payment.is_some() && !own.has_payment() && own.remembered.is_some() {
            return Due::KeepPayment;
        }
        if let Some(known) = self.known(notice) {
            return Due::Known(known);
        }
        if let Some(record) = self.for_waiting(notice, finding) {
            return self.to_write(record);
        }
        match end {
            Some(end) if own.has_payment() => Due::Known(end),
            Some(end) => {
                let whole = notice.whole(&self.hashes, (own.at, own.public), self.reason(finding), own.lines.clone());
                self.to_write(RefundDue { earlier: vec![self.records[end].id], doubt: Some(Doubt::Earlier), ..whole })
            }
            None => match finding.and_then(|finding| self.for_refused(notice, finding)) {
                Some(record) => self.to_write(record),
                None => self.for_surplus(notice),
            },
        }
    }

    fn to_write(&self, record: RefundDue) -> Due {
        if !self.has_history || record.is_whole && self.is_full() { Due::OnlyHere(record.into()) } else { Due::Write(record.into()) }
    }

    /// The record that an earlier notice of this payment has made.
    fn known(&self, notice: Notice<'_>) -> Option<usize> {
        let pays_earlier = |record: &Arc<RefundDue>| !record.earlier.is_empty() && notice.payment.is_some_and(|id| record.names(id));
        self.refusal_of(notice.payment).or_else(|| self.records.iter().rposition(pays_earlier).filter(|_| self.waiting().next().is_none()))
    }

    /// The record by which the payment pays for the returns that have waited for it.
    fn for_waiting(&self, notice: Notice<'_>, finding: Option<Finding>) -> Option<RefundDue> {
        let (own, payment) = (self.own(), notice.payment?);
        let waiting: Vec<&RefundDue> = self.waiting().take(MAX_REFUND_ITEMS).collect();
        let returns: Vec<&RefundDue> = waiting.iter().copied().filter(|record| !record.is_whole).collect();
        let whole = returns.last().map(|last| notice.whole(&self.hashes, (own.at, own.public), last.reason, last.lines.clone()))?;
        let (has_bought, pays_a_part) = (finding.is_none() || self.has(payment), self.records.iter().any(|record| record.names(payment)));
        let is_new = self.find(whole.id).is_none();
        let record = if (has_bought || !self.has_any_payment()) && self.has_ended() && !pays_a_part && is_new {
            RefundDue { earlier: ids(&waiting), ..whole }
        } else if has_bought || pays_a_part && is_new && !finding.is_some_and(Finding::requires_refund) {
            for_returns(whole, &returns)
        } else {
            return None;
        };
        // From then on, readers show those returns to a person.
        Some(if self.level >= Level::BOOKS { RefundDue { doubt: Some(Doubt::Earlier), sums: None, ..record } } else { record })
    }

    /// The record of a payment that has bought nothing.
    fn for_refused(&self, notice: Notice<'_>, finding: Finding) -> Option<RefundDue> {
        let own = self.own();
        let whole = notice.whole(&self.hashes, (own.at, own.public), self.reason(Some(finding)), own.lines.clone());
        if notice.payment.is_none() {
            // Without an id, a payment for a cancelled order cannot be told from the one that has bought it.
            let is_new = finding.requires_refund() && (!own.was_sold() || finding == Finding::Mismatch);
            return is_new.then_some(RefundDue { doubt: (self.level >= Level::BOOKS).then_some(Doubt::Unpaid), ..whole });
        }
        let earlier: Vec<RefundId> = self.unnamed().filter(|record| record.order == own.at).map(|record| record.id).collect();
        let doubt = self.doubt(finding).or((!earlier.is_empty() && self.level >= Level::BOOKS).then_some(Doubt::Earlier));
        let is_due = (finding.requires_refund() || finding.is_undecided()) && self.find(whole.id).is_none();
        is_due.then_some(RefundDue { earlier, doubt, ..whole })
    }

    /// What is due if the payment belongs to a living chain, and has left it with more than its goods are worth.
    fn for_surplus(&self, notice: Notice<'_>) -> Due {
        let id = self.hashes.refund_of_surplus(self.own().public);
        let is_kept = notice.payment.is_some_and(|payment| self.own().has(&self.hashes, payment) == Has::Yes);
        let is_alive = self.newest().is_some_and(|newest| newest.status == Status::Confirmed);
        match self.find(id) {
            _ if !is_kept => Due::Nothing,
            Some(known) => Due::Known(known),
            None => {
                let account = self.account().filter(|account| is_alive && account.orders().len() > 1);
                account.and_then(|account| account.surplus(id)).map_or(Due::Nothing, |record| self.to_write(record))
            }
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
    fn whole(self, hashes: &Hashes, (order, public): (OrderRef, OrderRef), reason: RefundReason, lines: OrderLines) -> RefundDue {
        let id = hashes.refund_of_payment(public, self.payment.map(|id| hashes.payment(id)));
        let payments = self.payment.map(|payment| Paid { order, payment: payment.into() }).into_iter().collect();
        let sums = self.paid.map(|paid| {
            let parts = (paid.amount > 0).then_some(Share { order, amount: paid.amount }).into_iter().collect();
            Arc::new(Sums { parts: Some(parts), refunded: Vec::new(), settled: None })
        });
        RefundDue { payments, is_whole: true, lines, sums, ..RefundDue::new(id, order, reason) }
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
