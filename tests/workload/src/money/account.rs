//! The payments and refunds of one buyer, as her payment provider has them, and what her shop notes on each. Pure.

/// What the shop has made of a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    /// Its first notice is still to come.
    Unnoticed,
    /// Its order has it.
    Kept,
    /// Holdfast could not keep it, so only the shop's own records have it.
    KeptByShop,
    Refunded,
}

#[derive(Clone, Debug)]
pub(super) struct Payment {
    pub(super) id: String,
    /// The order that its checkout was made for.
    pub(super) order: String,
    /// What is not refunded.
    left: u64,
    pub(super) standing: Standing,
}

#[derive(Debug, Default)]
pub(super) struct Account(pub(super) Vec<Payment>);

impl Payment {
    pub(super) fn is_kept(&self) -> bool {
        matches!(self.standing, Standing::Kept | Standing::KeptByShop)
    }

    /// Refunds what is left of it. A second refund does nothing.
    pub(super) fn refund(&mut self) {
        self.left = 0;
    }
}

impl Account {
    pub(super) fn charge(&mut self, order: &str, amount: u64) {
        let id = format!("pay-{}-of-{order}", self.0.len());
        self.0.push(Payment { id, order: order.into(), left: amount, standing: Standing::Unnoticed });
    }

    pub(super) fn balance(&self) -> u64 {
        self.0.iter().map(|payment| payment.left).sum()
    }

    /// Refunds an amount from the kept payments, and returns what they could not cover.
    pub(super) fn refund_part(&mut self, mut amount: u64) -> u64 {
        for payment in self.0.iter_mut().filter(|payment| payment.is_kept()) {
            let part = amount.min(payment.left);
            (payment.left, amount) = (payment.left - part, amount - part);
        }
        amount
    }

    pub(super) fn unnoticed(&self) -> Vec<usize> {
        (0..self.0.len()).filter(|at| self.0[*at].standing == Standing::Unnoticed).collect()
    }
}
