//! The money of a chain that has amounts.
//!
//! *Invariant:* its payments, less its records, equal the value of the goods that the buyer has, plus the fees. While a surcharge is still
//! to come they are less. So every record is the difference that restores this, whatever its cause.
//!
//! Each record names all that was refunded up to it. So the balance follows from the chain's orders and its last record alone, and the
//! five-hundredth return costs as much as the first.

use std::cmp::Reverse;

use super::Link;
use crate::planted::planted;
use crate::{OrderLine, OrderOptions, OrderRef, PricedLine, RefundDue, Settled, Share, Sums};

/// Why a chain has no balance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lack {
    /// Its first order has no amounts.
    Unstated,
    /// A later payment has no amount, or later goods have no value.
    Incomplete,
}

pub(super) struct Balance<'a> {
    /// Oldest first.
    payments: Vec<Payment>,
    /// They cover the lines of the chain's last order.
    prices: &'a [PricedLine],
    fees: u64,
}

struct Payment {
    order: OrderRef,
    amount: u64,
    refunded: u64,
}

impl<'a> Balance<'a> {
    /// `orders` are the paid orders of a chain, oldest first. `last` is their last record that was not for a refused payment.
    pub(super) fn of(orders: &'a [Link], last: Option<&RefundDue>) -> Result<Self, Lack> {
        let (first, paid) = orders.first().and_then(|first| Some((first, first.options.paid()?))).ok_or(Lack::Unstated)?;
        let mut balance = Self { payments: Vec::new(), prices: &paid.lines, fees: paid.amount.saturating_sub(paid.value()) };
        balance.payments.push(Payment { order: first.at, amount: paid.amount, refunded: 0 });
        let mut lines = &first.lines;
        for order in &orders[1..] {
            let before = balance.value(lines)?;
            balance.take_prices(&order.options);
            let added = balance.value(&order.accepted)?.saturating_sub(before);
            match order.options.paid() {
                Some(surcharge) => {
                    balance.fees = balance.fees.saturating_add(surcharge.amount.saturating_sub(added));
                    balance.payments.push(Payment { order: order.at, amount: surcharge.amount, refunded: 0 });
                }
                None if order.has_payment() => return Err(Lack::Incomplete),
                None => {}
            }
            lines = &order.lines;
        }
        let worth = balance.worth(lines)?;
        match last.map(|last| last.sums.as_deref().filter(|sums| sums.parts.is_some())) {
            Some(Some(sums)) => balance.take_refunded(&sums.refunded),
            // That record was made before the first payment's amounts came. A person has refunded from it what the buyer had given up.
            Some(None) => drop(balance.take(worth, Some(first.at))),
            None => {}
        }
        Ok(balance)
    }

    /// Goes on to an exchange that has these options. Unless they state a value, its SKUs keep theirs.
    pub(super) fn take_prices(&mut self, options: &'a OrderOptions) {
        let beside_surcharge = options.paid().filter(|paid| paid.amount < paid.value()).map(|paid| &paid.lines[..]);
        self.prices = Some(options.value()).filter(|stated| !stated.is_empty()).or(beside_surcharge).unwrap_or(self.prices);
    }

    /// The sums of the record after which the buyer has these `lines`.
    pub(super) fn refund_down_to(mut self, lines: &[OrderLine], settled: Option<Settled>) -> Result<Sums, Lack> {
        let first = if let Some(Settled::Payment(order)) = settled { Some(order) } else { None };
        let parts = self.take(self.worth(lines)?, first);
        let refunded = self.payments.iter().filter(|payment| payment.refunded > 0);
        let refunded = refunded.map(|payment| Share { order: payment.order, amount: payment.refunded }).collect();
        Ok(Sums { parts: Some(parts), refunded, settled })
    }

    fn take_refunded(&mut self, refunded: &[Share]) {
        planted!(BalanceForgetsRecords => return);
        for payment in &mut self.payments {
            payment.refunded = refunded.iter().find(|share| share.order == payment.order).map_or(0, |share| share.amount);
        }
    }

    /// Refunds what the payments have beyond `kept`: from that of the order `first`, and then from the newest. The parts are newest first.
    fn take(&mut self, kept: u64, first: Option<OrderRef>) -> Vec<Share> {
        let left = |payment: &Payment| payment.amount.saturating_sub(payment.refunded);
        let mut due = self.payments.iter().map(left).fold(0, u64::saturating_add).saturating_sub(kept);
        let mut payments: Vec<&mut Payment> = self.payments.iter_mut().rev().collect();
        payments.sort_by_key(|payment| Some(payment.order) != first);
        let mut parts = Vec::new();
        for payment in payments {
            let amount = due.min(left(payment));
            planted!(PartExceedsPayment => let amount = due);
            (due, payment.refunded) = (due - amount, payment.refunded + amount);
            parts.extend((amount > 0).then_some(Share { order: payment.order, amount }));
        }
        parts.sort_unstable_by_key(|part| Reverse(part.order));
        parts
    }

    /// What the shop keeps while the buyer has these lines.
    fn worth(&self, lines: &[OrderLine]) -> Result<u64, Lack> {
        let fees = if lines.is_empty() { 0 } else { self.fees };
        planted!(FeeIsKept => let fees = self.fees);
        Ok(self.value(lines)?.saturating_add(fees))
    }

    fn value(&self, lines: &[OrderLine]) -> Result<u64, Lack> {
        lines.iter().try_fold(0_u64, |sum, line| {
            let price = self.prices.iter().find(|price| price.sku == line.sku).ok_or(Lack::Incomplete)?;
            Ok(sum.saturating_add(price.value_of(line.units)))
        })
    }
}
