//! Why the payment of a refused confirm has bought nothing now.
//!
//! A shop that reads no records refunds only if the refusal tells it to. So every finding that proves that the payment has no goods and no
//! other refund must [require one](Finding::requires_refund), at each notice.

use super::{Books, Has};
use crate::history::Ending;
use crate::planted::planted;
use crate::{Doubt, Level, RefundReason, Status};

/// What the books say about the payment of a refused confirm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Finding {
    /// The order does not exist.
    UnknownOrder,
    /// Its hold has run out.
    Expired,
    /// The payment was made for other goods than the order has.
    Mismatch,
    /// Another payment has bought the order.
    Second,
    /// Another payment had bought the order, which was replaced since.
    SecondOfReplaced,
    /// The order was released.
    Released,
    /// The order was replaced while it was held.
    ReplacedUnpaid,
    /// The order was cancelled without this payment.
    Cancelled,
    /// The order was replaced, and the last order of its chain was cancelled without this payment.
    ChainEnded,
    /// The order's import was taken back, and its payment belongs to the corrected one.
    TakenBack,
    /// The payment had bought the order, and counts for its replacement.
    PassedOn,
    /// The payment had bought the order, whose cancel refunds it.
    OfCancel,
    /// Another order of the chain has the payment.
    InChain,
    /// The list of a call-off refunds the order, although it names no payment.
    InCallOffList,
    /// The order may have had the payment, but was erased.
    PaymentErased,
    /// Another order of the chain may have the payment, but is erased or unreadable.
    ChainUnknown,
    /// The shop has said that the payment's money has left already.
    Settled,
    /// Staff have entered or honoured another order of the buyer for the payment.
    Entered,
    /// A catch-up has brought back the record of an earlier refusal of the payment.
    RefusedBefore,
    /// The payment has bought nothing here, but may have in a time that a restore has lost.
    Restored,
}

impl Finding {
    /// Whether the whole payment is due because of this refusal.
    pub fn requires_refund(self) -> bool {
        match self {
            Self::UnknownOrder
            | Self::Expired
            | Self::Mismatch
            | Self::Second
            | Self::SecondOfReplaced
            | Self::Released
            | Self::ReplacedUnpaid
            | Self::Cancelled
            | Self::ChainEnded
            | Self::RefusedBefore => true,
            Self::TakenBack
            | Self::PassedOn
            | Self::OfCancel
            | Self::InChain
            | Self::InCallOffList
            | Self::PaymentErased
            | Self::ChainUnknown
            | Self::Settled
            | Self::Entered
            | Self::Restored => false,
        }
    }

    /// Whether it requires no refund only because nobody can know whose payment it is.
    pub(super) fn is_undecided(self) -> bool {
        matches!(self, Self::PaymentErased | Self::ChainUnknown)
    }
}

impl Books {
    /// The finding for a confirm that `apply` has refused because of the own order's status or payment.
    pub(super) fn finding(&self, payment: Option<&str>) -> Finding {
        let own = self.own();
        let (refusal, end) = (self.refusal_of(payment), self.end_without(payment));
        if refusal.or(end).is_some_and(|at| self.records[at].is_settled(own.at)) {
            return Finding::Settled;
        }
        match self.finding_by_orders(payment) {
            finding if finding.requires_refund() && self.is_entered_elsewhere => Finding::Entered,
            // The order has recorded the payment only after the cancel. That changes nothing for a shop that reads no records.
            Finding::OfCancel if end.is_some_and(|at| !self.is_listed(at)) => Finding::Cancelled,
            Finding::PassedOn if end.is_some_and(|at| !self.is_listed(at)) => Finding::ChainEnded,
            finding => finding,
        }
    }

    /// The place of the record that has ended the chain, if that covers the own order's payment without naming it: a person has that
    /// money, or it is settled. `payment` must be the first that has come for the order.
    pub(super) fn end_without(&self, payment: Option<&str>) -> Option<usize> {
        let (own, payment) = (self.own(), payment?);
        let account = self.account().filter(|_| self.level >= Level::BOOKS && self.has_ended() && own.was_sold())?;
        let is_first = own.is_paid_by(&self.hashes, Some(payment)) != Some(false)
            && self.others_have(payment) == Has::No
            && self.refusal_of(Some(payment)).is_none();
        // A surcharge that nobody had announced is in no record.
        let is_expected = own.at == account.first().at || own.options.paid().is_some();
        let at = self.records.iter().rposition(|record| !record.is_whole).filter(|_| is_first && is_expected)?;
        let end = &self.records[at];
        // Earlier records may have given all of an announced payment to a person, so that the last one has no part of it.
        let is_counted = end.doubt.is_none() && self.has_amounts() && own.options.paid().is_some();
        let is_covered = is_counted || matches!(end.doubt, Some(Doubt::Unpaid | Doubt::FirstUnpaid)) || end.is_settled(own.at);
        let is_end = matches!(end.reason, RefundReason::Cancel | RefundReason::CallOff);
        (is_end && is_covered && end.payments.iter().all(|paid| paid.order != own.at)).then_some(at)
    }

    /// Whether the last record for goods has amounts. The records then have every payment whose amount was stated before, and no other.
    fn has_amounts(&self) -> bool {
        let last = self.records.iter().rfind(|record| !record.is_whole);
        last.and_then(|record| record.sums.as_ref()).is_some_and(|sums| sums.parts.is_some())
    }

    /// Whether the list of a call-off had no payment for the cancel of this record, and so refunds the first that comes.
    fn is_listed(&self, end: usize) -> bool {
        self.ends_in_call_off && self.records[end].payments.is_empty()
    }

    fn finding_by_orders(&self, payment: Option<&str>) -> Finding {
        let own = self.own();
        let is_uncounted = self.has_amounts() && own.options.paid().is_none();
        if own.status == Status::Cancelled && self.ends_in_call_off && (payment.is_none() || !self.has_any_payment() && !is_uncounted) {
            return Finding::InCallOffList;
        }
        let is_other = payment.zip(own.options.payment()).is_some_and(|(named, kept)| named != kept);
        let alone = match own.ending() {
            Some(Ending::Expired) if !own.is_exchange => return Finding::Expired,
            Some(Ending::Expired) => Finding::Expired,
            Some(Ending::TakenBack) if !is_other => return Finding::TakenBack,
            None => Finding::Second,
            Some(Ending::Released) if !own.is_replaced() => Finding::Released,
            Some(Ending::Released | Ending::ReplacedUnpaid(_)) => Finding::ReplacedUnpaid,
            Some(Ending::Cancelled | Ending::Replaced(_) | Ending::TakenBack) => self.of_cancelled(payment),
        };
        let Some(payment) = payment.filter(|payment| own.has(&self.hashes, payment) != Has::Yes) else { return alone };
        let has_none = own.options.payment().is_none() && !own.is_erased || own.takes_late_payment();
        let is_too_late = own.status == Status::Cancelled && own.options.replaced_by().is_some() && self.has_ended();
        planted!(KeepAfterCancel => let is_too_late = false);
        match self.others_have(payment) {
            Has::Yes => Finding::InChain,
            Has::Perhaps => Finding::ChainUnknown,
            Has::No if has_none && is_too_late => Finding::ChainEnded,
            Has::No => alone,
        }
    }

    /// What a cancelled order says by itself.
    fn of_cancelled(&self, payment: Option<&str>) -> Finding {
        let own = self.own();
        let (is_replaced, is_unknown) = (own.is_replaced(), own.is_erased && own.remembered.is_none());
        match own.is_paid_by(&self.hashes, payment) {
            Some(false) if is_replaced && payment.is_some() => Finding::SecondOfReplaced,
            _ if is_replaced && !is_unknown => Finding::PassedOn,
            Some(true) => Finding::OfCancel,
            _ if is_unknown && (payment.is_some() || is_replaced) => Finding::PaymentErased,
            _ => Finding::Cancelled,
        }
    }
}
