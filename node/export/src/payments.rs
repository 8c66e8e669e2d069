//! The export of payments and refunds, to compare with a provider's: a row for each time that money came or went.

use holdfast_api::{PaymentMethod, RefundRecord, Time};

use crate::Cell;

/// The first row.
pub const HEADINGS: [&str; 12] =
    ["at", "kind", "paid", "refunded", "payment", "order", "buyer", "reference", "paid_with", "reason", "key", "check"];

/// A payment that an order has kept.
#[derive(Debug)]
pub struct Payment {
    /// When the order got it.
    pub at: Time,
    /// Its amount, if the shop has stated one.
    pub amount: Option<u64>,
    /// Its id.
    pub id: Option<String>,
    /// The order's id.
    pub order: String,
    /// The order's buyer.
    pub buyer: Option<String>,
    /// The order's reference.
    pub reference: Option<String>,
    /// How staff were paid.
    pub paid_with: Option<PaymentMethod>,
}

/// The row of a payment.
pub fn payment_row(payment: Payment) -> Vec<Cell<'static>> {
    let Payment { at, amount, id, order, buyer, reference, paid_with } = payment;
    let money = [Cell::Time(at), Cell::text("payment"), Cell::amount(amount), Cell::Empty, Cell::optional(id), Cell::text(order)];
    let texts = [buyer, reference, paid_with.map(|method| method.to_string()), None, None, None];
    money.into_iter().chain(texts.map(Cell::optional)).collect()
}

/// The rows of a record: one for each refund at the provider, and one for each payment whose money had left already. A refused payment
/// came and goes in one row.
pub fn refund_rows(refund: &RefundRecord) -> Vec<Vec<Cell<'static>>> {
    let row = |kind: &'static str, amount: Option<u64>, payment: Option<String>, key: Option<String>| {
        let paid = Cell::amount(amount.filter(|_| refund.whole_payment));
        let money = [Cell::Time(refund.at), Cell::text(kind), paid, Cell::amount(amount)];
        let (paid_with, reason) = (refund.paid_with.map(|method| method.to_string()), Some(refund.reason.to_string()));
        let (order, check) = (Some(refund.order.clone()), refund.check.clone());
        let texts = [payment, order, refund.buyer.clone(), refund.reference.clone(), paid_with, reason, key, check];
        money.into_iter().chain(texts.map(Cell::optional)).collect::<Vec<_>>()
    };
    let due = if refund.whole_payment { "refused" } else { "refund" };
    let mut rows: Vec<_> =
        refund.parts.iter().map(|part| row(due, Some(part.amount), part.payment.clone(), Some(part.key.clone()))).collect();
    if refund.amount.is_none() && !refund.settled {
        rows.push(row(due, None, Some(refund.payments.join(" ")), Some(refund.id.clone())));
    }
    rows.extend(refund.settled_parts.iter().map(|part| row("settled", part.amount, part.payment.clone(), None)));
    rows
}
