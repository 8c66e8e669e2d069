//! The shop's prices, and what it knows of one buyer without asking Holdfast. Pure.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use holdfast_client::api::{LineInfo, OrderInfo, Paid, PaidLine, RefundRecord};

use crate::Actor;

/// The goods of the sale, with the price of one unit. Every other SKU is a gig.
pub(super) const GOODS: [(&str, u64); 3] =
    [("aside-priced-opera-child", 2_500), ("aside-priced-opera-adult", 4_500), ("aside-priced-opera-box", 9_000)];
const GIG_PRICE: u64 = 1_999;

/// The end of the name of a gig whose call-off says that the money has left.
pub(super) const SETTLED: &str = "-settled";

/// What all returns and cancels of a buyer say about their money. So the judge need not know which of them has made a record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Returns {
    #[default]
    Due,
    Settled,
    /// Only the payment of her first order has left.
    Disputed,
}

/// What an order costs.
#[derive(Clone, Debug, Default)]
pub(super) struct Quote {
    /// The lines whose prices hold for it.
    pub(super) basis: Vec<LineInfo>,
    /// Its price or surcharge, with the fee.
    pub(super) due: u64,
    pub(super) fee: u64,
    /// Whether the order's own request states `due`, before any notice.
    pub(super) is_announced: bool,
}

/// Money that the provider has taken.
#[derive(Clone, Debug, Default)]
pub(super) struct Payment {
    pub(super) id: String,
    pub(super) order: String,
    pub(super) amount: u64,
    /// What its notices state.
    pub(super) paid: Option<Paid>,
    pub(super) is_noticed: bool,
    /// Whether a notice has succeeded.
    pub(super) is_accepted: bool,
}

#[derive(Debug, Default)]
pub(super) struct Account {
    pub(super) buyer: String,
    pub(super) returns: Returns,
    /// None if no answer has shown her an order.
    pub(super) first: Option<String>,
    /// By the references of her orders.
    pub(super) quotes: BTreeMap<String, Quote>,
    pub(super) payments: Vec<Payment>,
    /// The records in responses.
    pub(super) shown: Vec<RefundRecord>,
    /// How many idempotency keys she has used.
    pub(super) keys: u32,
    /// Whether she took so long that the cluster may have forgotten an order before its first notice.
    pub(super) may_be_forgotten: bool,
}

impl Quote {
    /// For a first order.
    pub(super) fn of(lines: &[LineInfo], fee: u64, is_announced: bool) -> Self {
        Self { basis: lines.to_vec(), due: worth(lines, lines) + fee, fee, is_announced }
    }

    /// The field `paid`. A surcharge names no lines.
    pub(super) fn paid(&self, is_surcharge: bool) -> Paid {
        Paid::new(self.due, if is_surcharge { Vec::new() } else { priced(&self.basis) })
    }
}

impl Account {
    pub(super) fn new(actor: &Actor, buyer: String) -> Self {
        Self { buyer, returns: *actor.any(&[Returns::Due, Returns::Due, Returns::Settled, Returns::Disputed]), ..Self::default() }
    }

    pub(super) fn quote(&self, order: &OrderInfo) -> Result<&Quote> {
        order.reference.as_ref().and_then(|key| self.quotes.get(key)).with_context(|| format!("I7: nobody has asked for {order:?}"))
    }

    pub(super) fn is_charged(&self, order: &OrderInfo) -> bool {
        self.payments.iter().any(|payment| payment.order == order.id)
    }

    /// The id of the payment that her returns name.
    pub(super) fn disputed(&self) -> Option<&String> {
        let last = self.payments.iter().rfind(|payment| Some(&payment.order) == self.first.as_ref());
        last.map(|payment| &payment.id).filter(|_| self.returns == Returns::Disputed)
    }
}

/// Each further unit is one cent cheaper, so that no line can be divided by its units.
fn price(line: &LineInfo) -> u64 {
    let each = GOODS.iter().find(|(sku, _)| *sku == line.sku).map_or(GIG_PRICE, |(_, price)| *price);
    (each - 1) * u64::from(line.quantity) + 1
}

pub(super) fn priced(lines: &[LineInfo]) -> Vec<PaidLine> {
    lines.iter().map(|line| PaidLine::new(line.sku.clone(), line.quantity, price(line))).collect()
}

/// What is left of the prices of `basis` in these lines. The last unit to go back has the remainder.
pub(super) fn worth(lines: &[LineInfo], basis: &[LineInfo]) -> u64 {
    let of_line = |line: &LineInfo| {
        let sold = basis.iter().find(|sold| sold.sku == line.sku)?;
        let (amount, units) = (price(sold), u64::from(sold.quantity));
        Some(amount / units * u64::from(line.quantity) + amount % units)
    };
    lines.iter().filter_map(of_line).sum()
}
