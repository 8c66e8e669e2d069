//! The export of refunds: a row for each line of a cancel.

use holdfast_api::{Halt, Refund};

use crate::orders::UNKNOWN;
use crate::{Cell, name_list};

/// The first row.
#[rustfmt::skip]
pub const HEADINGS: [&str; 15] = [
    "order", "in_call_off", "buyer", "reference", "payments", "sku", "units", "seats", "from", "to", "retired", "cancelled_at", "index",
    "replaces", "note",
];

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

/// The rows of a refund.
pub fn rows(refund: &Refund) -> impl Iterator<Item = Vec<Cell<'_>>> {
    refund.lines.iter().map(move |line| {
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
        ]
    })
}
