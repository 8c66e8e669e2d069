//! One order of a chain, as history and the state know it.

use crate::history::Ending;
use crate::{Fingerprint, Hashes, OrderLines, OrderOptions, OrderRef, Status};

/// One order of a chain of replacements.
#[derive(Clone, Debug)]
pub struct Link {
    /// The order's id.
    pub at: OrderRef,
    /// The position from which its id and those of its records are made. It differs if a catch-up has brought the order back.
    pub public: OrderRef,
    /// Its status.
    pub status: Status,
    /// The lines that it has, or had at its end.
    pub lines: OrderLines,
    /// The lines with which it was accepted.
    pub accepted: OrderLines,
    /// The options that history keeps of it.
    pub options: OrderOptions,
    /// Whether its buyer was erased, and the id of its payment with her.
    pub is_erased: bool,
    /// Whether history that may have events of it is lost.
    pub is_lost: bool,
    /// Whether it replaces a paid order, so that its own payment is a surcharge.
    pub is_exchange: bool,
    /// None if the state has forgotten it.
    pub remembered: Option<Remembered>,
}

/// What the state knows of an order's money. It knows that even if the order is erased, or its history lost.
#[derive(Clone, Copy, Debug, Default)]
pub struct Remembered {
    /// The fingerprint of its payment.
    pub payment: Option<Fingerprint>,
    /// Whether another order has replaced it.
    pub is_replaced: bool,
    /// Whether it is a held or an expired order that has returned units.
    pub is_reduced: bool,
}

/// Whether an order, or a chain, has a certain payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Has {
    No,
    /// A payment's id was erased, or an order could not be read.
    Perhaps,
    Yes,
}

impl Remembered {
    /// Whether a confirm can still record a payment although the order was replaced. It records only the first.
    pub fn takes_late_payment(self) -> bool {
        self.is_replaced && self.payment.is_none()
    }
}

impl Link {
    pub(super) fn ending(&self) -> Option<Ending> {
        Ending::of(self.status, &self.options)
    }

    pub(super) fn was_sold(&self) -> bool {
        matches!(self.status, Status::Confirmed | Status::Cancelled)
    }

    /// Whether it is held or expired, so that a payment may still buy it.
    pub(super) fn is_open(&self) -> bool {
        matches!(self.status, Status::Held { .. } | Status::Expired)
    }

    pub(super) fn is_replaced(&self) -> bool {
        self.remembered.is_some_and(|known| known.is_replaced) || self.options.replaced_by().is_some()
    }

    pub(super) fn takes_late_payment(&self) -> bool {
        self.remembered.is_some_and(Remembered::takes_late_payment)
    }

    pub(super) fn has_payment(&self) -> bool {
        self.kept().is_some() || self.options.payment().is_some()
    }

    /// Whether the order's payment is the named one. None if it has no known payment.
    pub(super) fn is_paid_by(&self, hashes: &Hashes, payment: Option<&str>) -> Option<bool> {
        let by_state = self.kept().map(|kept| payment.is_some_and(|id| hashes.payment(id) == kept));
        by_state.or_else(|| self.options.payment().map(|kept| payment == Some(kept)))
    }

    pub(super) fn has(&self, hashes: &Hashes, payment: &str) -> Has {
        if self.is_paid_by(hashes, Some(payment)) == Some(true) {
            Has::Yes
        } else if self.was_sold() && self.is_erased && self.remembered.is_none() {
            Has::Perhaps
        } else {
            Has::No
        }
    }

    fn kept(&self) -> Option<Fingerprint> {
        self.remembered?.payment
    }
}
