//! The order options for the [books](crate::books) of an order. The serialized layouts are frozen: never add a field.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{OrderOption, OrderOptions};
use crate::{Amounts, ChainPayments, LogIndex, OrderLine, OrderRef, PaymentMethod, PricedLine, RefundDue, Sums};

/// Most orders that a [`BuyerRead`] names.
pub const MAX_BUYER_READ: usize = 32;

/// What a node has read of a paid order's chain for an exchange.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExchangeBooks {
    /// The exchange is outdated if the chain has got a payment since.
    pub payments: ChainPayments,
    /// The record that the exchange makes due, without its [sums](OrderOption::Sums).
    pub refund: Option<RefundDue>,
}

/// The buyer's orders among which a node has searched for a payment that staff name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BuyerRead {
    /// An index that the node had applied before the search.
    pub read_at: LogIndex,
    /// The buyer's latest order at that index, if the state remembered her.
    pub latest: Option<OrderRef>,
    /// Her newest orders, at most [`MAX_BUYER_READ`].
    pub orders: Vec<OrderRef>,
}

impl OrderOptions {
    /// See [`OrderOption::Paid`].
    pub fn paid(&self) -> Option<&Amounts> {
        self.iter().find_map(|option| if let OrderOption::Paid(paid) = option { Some(&**paid) } else { None })
    }

    /// See [`OrderOption::Value`]. Empty without that option.
    pub fn value(&self) -> &[PricedLine] {
        self.iter().find_map(|option| if let OrderOption::Value(lines) = option { Some(&**lines) } else { None }).unwrap_or_default()
    }

    /// See [`OrderOption::PaidWith`].
    pub fn paid_with(&self) -> Option<PaymentMethod> {
        self.iter().find_map(|option| if let OrderOption::PaidWith(method) = option { Some(*method) } else { None })
    }

    /// See [`OrderOption::Sums`].
    pub fn sums(&self) -> Option<&Arc<Sums>> {
        self.iter().find_map(|option| if let OrderOption::Sums(sums) = option { Some(sums) } else { None })
    }

    /// See [`OrderOption::BooksRead`].
    pub fn books_read(&self) -> Option<LogIndex> {
        self.iter().find_map(|option| if let OrderOption::BooksRead(read_at) = option { Some(*read_at) } else { None })
    }

    /// See [`OrderOption::Exchange`].
    pub fn exchange(&self) -> Option<&ExchangeBooks> {
        self.iter().find_map(|option| if let OrderOption::Exchange(books) = option { Some(&**books) } else { None })
    }

    /// See [`OrderOption::BuyerRead`].
    pub fn buyer_read(&self) -> Option<&BuyerRead> {
        self.iter().find_map(|option| if let OrderOption::BuyerRead(read) = option { Some(&**read) } else { None })
    }

    /// See [`OrderOption::Pending`].
    #[inline]
    pub fn pending(&self) -> Option<OrderRef> {
        self.iter().find_map(|option| if let OrderOption::Pending(old) = option { Some(*old) } else { None })
    }

    /// See [`OrderOption::Reserved`].
    pub fn reserved(&self) -> Option<&[OrderLine]> {
        self.iter().find_map(|option| if let OrderOption::Reserved(lines) = option { Some(&**lines) } else { None })
    }

    /// Sets [`OrderOption::Refund`], and the option that carries the record's sums.
    pub fn set_refund(&mut self, refund: &RefundDue) {
        self.set(OrderOption::Refund(RefundDue { sums: None, ..refund.clone() }.into()));
        self.extend(refund.sums.clone().map(OrderOption::Sums));
    }
}
