//! The exports of refunds: a row for each record, or for each line of a cancel of a sale.

use holdfast_api::{Halt, Refund, RefundRecord};

use crate::orders::UNKNOWN;
use crate::{Cell, name_list};

/// The first row.
#[rustfmt::skip]
pub const HEADINGS: [&str; 18] = [
    "order", "in_call_off", "buyer", "reference", "payments", "sku", "units", "seats", "from", "to", "retired", "cancelled_at", "index",
    "replaces", "note", "refund_id", "amount", "settled",
];

/// The first row of the export of records.
#[rustfmt::skip]
pub const RECORD_HEADINGS: [&str; 15] = [
    "id", "at", "order", "reason", "payments", "due", "earlier", "check", "index", "amount", "parts", "settled", "buyer", "reference",
    "paid_with",
];

/// What a record is for, in words.
pub fn due(refund: &RefundRecord) -> String {
    let lines = refund.lines.iter().map(|line| format!("{} × {}", line.quantity, line.sku));
    if refund.whole_payment {
        "the whole payment".to_owned()
    } else if refund.lines.is_empty() {
        "the difference in price".to_owned()
    } else {
        lines.collect::<Vec<_>>().join(", ")
    }
}

/// What to refund from each payment, in words. Empty if the record has no amounts.
pub fn parts(refund: &RefundRecord) -> String {
    refund.parts.iter().map(|part| share(Some(part.amount), part.payment.as_deref())).collect::<Vec<_>>().join(", ")
}

/// The money that had left already, in words. Empty if none had.
fn settled(refund: &RefundRecord) -> String {
    if refund.settled && refund.settled_parts.is_empty() {
        return "all".to_owned();
    }
    refund.settled_parts.iter().map(|part| share(part.amount, part.payment.as_deref())).collect::<Vec<_>>().join(", ")
}

fn share(amount: Option<u64>, payment: Option<&str>) -> String {
    let amount = amount.map_or_else(|| "the money".to_owned(), |amount| amount.to_string());
    format!("{amount} from {}", payment.unwrap_or("a payment without an id"))
}

/// The row of a record.
pub fn record_row(refund: &RefundRecord) -> Vec<Cell<'_>> {
    vec![
        Cell::text(&refund.id),
        Cell::Time(refund.at),
        Cell::text(&refund.order),
        Cell::text(refund.reason.to_string()),
        Cell::text(refund.payments.join(" ")),
        Cell::text(due(refund)),
        Cell::text(refund.earlier.join(" ")),
        Cell::optional(refund.check.as_deref()),
        Cell::Number(refund.index),
        Cell::amount(refund.amount),
        Cell::text(parts(refund)),
        Cell::text(settled(refund)),
        Cell::optional(refund.buyer.as_deref()),
        Cell::optional(refund.reference.as_deref()),
        Cell::optional(refund.paid_with.map(|method| method.to_string())),
    ]
}

/// Whether the refund belongs to the call-off, in one word.
pub fn in_call_off(refund: &Refund) -> &'static str {
    match refund.index {
        None => UNKNOWN,
        Some(_) if refund.in_call_off => "yes",
        Some(_) => "no",
    }
}

/// Whether the refund was due by a call-off before the `present` one.
pub fn is_of_earlier_call_off(refund: &Refund, present: Option<&Halt>) -> bool {
    refund.in_call_off && present.is_some_and(|call_off| refund.index < Some(call_off.index))
}

/// The rows of a refund. Only the first has its amount, so that the column adds up.
pub fn rows(refund: &Refund) -> impl Iterator<Item = Vec<Cell<'_>>> {
    refund.lines.iter().enumerate().map(move |(place, line)| {
        vec![
            Cell::text(&refund.order),
            Cell::text(in_call_off(refund)),
            Cell::text(&refund.buyer),
            Cell::optional(refund.reference.as_deref()),
            Cell::text(refund.payments.join(" ")),
            Cell::text(&line.sku),
            Cell::Number(line.quantity.into()),
            Cell::text(name_list(&line.seats)),
            Cell::optional(line.from.as_deref()),
            Cell::optional(line.to.as_deref()),
            Cell::optional(refund.retired.contains(&line.sku).then_some("yes")),
            refund.cancelled_at.map_or(Cell::Empty, Cell::Time),
            refund.index.map_or(Cell::Empty, Cell::Number),
            Cell::optional(refund.replaces.as_deref()),
            Cell::text(&refund.note),
            Cell::optional(refund.id.as_deref()),
            Cell::amount(refund.amount.filter(|_| place == 0)),
            Cell::optional(refund.settled.then_some("yes")),
        ]
    })
}

/// What a person must know besides the amount. Mostly empty.
pub fn note(refund: &RefundRecord) -> String {
    let gone = settled(refund);
    let awaits_payment = refund.check.is_none() && refund.payments.is_empty() && refund.amount.is_none() && !refund.settled;
    let notes = [
        refund.check.as_ref().map(|check| format!("CHECK: {check}")),
        refund.paid_with.map(|method| format!("Paid with: {method}.")),
        (!gone.is_empty()).then(|| format!("Has left already, and is not due: {gone}.")),
        awaits_payment.then(|| "Holdfast knows no payment, so this moves no money.".to_owned()),
        (!refund.earlier.is_empty()).then(|| format!("It follows {}.", refund.earlier.join(", "))),
        refund.only_here.then(|| "No list has this refund: note it now.".to_owned()),
    ];
    notes.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// A record on one line, which begins with its id.
pub fn in_words(refund: &RefundRecord) -> String {
    let money = match refund.amount {
        Some(1..) => format!(", {}", parts(refund)),
        Some(0) => ", nothing to pay".to_owned(),
        None if refund.payments.is_empty() => String::new(),
        None => format!(", paid by {}", refund.payments.join(" ")),
    };
    format!("{} ({}): {}{money}. {}", refund.id, refund.reason, due(refund), note(refund)).trim_end().to_owned()
}
