//! What a shop says was paid, from [`Level::BOOKS`](crate::Level::BOOKS) on. Amounts are whole numbers of the shop's smallest unit of
//! money. Only history keeps them.
//!
//! The serialized layouts are frozen: append variants, but never add a field.

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use crate::fast_codec::{Onto, Rest};
use crate::{MAX_REFUND_ITEMS, OrderLine, SkuId};

/// The largest amount. All payments of a chain together stay below 2^53, which every reader of JSON takes exactly.
pub const MAX_AMOUNT: u64 = 9_999_999_999_999;

/// What one payment was, and what it was made for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Amounts {
    /// The whole payment.
    pub amount: u64,
    /// Each SKU once. Empty for a surcharge.
    pub lines: PricedLines,
}

/// An order line with its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PricedLine {
    /// The goods.
    pub sku: SkuId,
    /// Their number.
    pub units: u32,
    /// The value of all these units.
    pub amount: u64,
}

/// One or two lines need no allocation.
pub type PricedLines = SmallVec<PricedLine, 2>;

/// How staff were paid for an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PaymentMethod {
    /// In cash.
    Cash,
    /// At a card terminal.
    Card,
    /// By a bank transfer.
    Transfer,
    /// In another way.
    Other,
}

impl Amounts {
    /// Whether it names lines, and pays for all of them. Otherwise it can only be a surcharge.
    #[inline]
    pub fn is_in_full(&self) -> bool {
        !self.lines.is_empty() && self.amount >= self.value()
    }

    /// Whether it names exactly these lines, or none.
    #[inline]
    pub(crate) fn is_for(&self, lines: &[OrderLine]) -> bool {
        let is_named = |line: &OrderLine| self.lines.iter().any(|named| (named.sku, named.units) == (line.sku, line.units));
        self.lines.is_empty() || self.lines.len() == lines.len() && lines.iter().all(is_named)
    }

    /// The value of its lines.
    pub(crate) fn value(&self) -> u64 {
        self.lines.iter().fold(0, |sum, line| sum.saturating_add(line.amount))
    }

    pub(crate) fn is_in_bounds(&self) -> bool {
        self.amount <= MAX_AMOUNT && PricedLine::are_in_bounds(&self.lines)
    }

    /// An upper bound of its encoded size.
    pub(crate) fn most_bytes(&self) -> usize {
        18 + 19 * self.lines.len()
    }
}

impl PricedLine {
    /// The value of `units` of these goods. Each unit has an equal share, and the last one to go back also has the remainder.
    pub(crate) fn value_of(self, units: u32) -> u64 {
        let of = u64::from(self.units.max(1));
        let remainder = if units > 0 { self.amount % of } else { 0 };
        (self.amount / of).saturating_mul(units.into()).saturating_add(remainder)
    }

    pub(crate) fn are_in_bounds(lines: &[Self]) -> bool {
        lines.len() <= MAX_REFUND_ITEMS && lines.iter().all(|line| line.units > 0 && line.amount <= MAX_AMOUNT)
    }
}

impl Onto<'_> {
    /// Appends the same bytes as serde, but faster.
    #[inline]
    pub(crate) fn amounts(&mut self, Amounts { amount, lines }: &Amounts) {
        self.number(*amount);
        self.number(lines.len() as u64);
        for PricedLine { sku, units, amount } in lines {
            self.number(sku.0.into());
            self.number((*units).into());
            self.number(*amount);
        }
    }
}

impl Rest<'_> {
    /// Decodes the same bytes as serde, but faster.
    #[inline]
    pub(crate) fn amounts(&mut self) -> Option<Amounts> {
        let mut amounts = Amounts { amount: self.number()?, lines: PricedLines::new() };
        for _ in 0..self.number()? {
            amounts.lines.push(PricedLine { sku: SkuId(self.narrow()?), units: self.narrow()?, amount: self.number()? });
        }
        Some(amounts)
    }
}
