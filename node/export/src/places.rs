//! The export of a line: a row for each place.

use holdfast_api::{LinePlace, PlaceStatus, TicketFate};

use crate::{Cell, name_list};

/// The first row.
pub const HEADINGS: [&str; 16] = [
    "place",
    "status",
    "buyer",
    "sku",
    "units",
    "ticket",
    "rank",
    "fate",
    "by",
    "order",
    "result",
    "choices",
    "goods",
    "seats",
    "tag",
    "joined_at",
];

/// The row of a place.
pub fn row(shown: &LinePlace) -> Vec<Cell<'_>> {
    let place = &shown.place;
    let [id, buyer, sku] = [&place.id, &place.buyer, &place.sku].map(Cell::text);
    let [order, goods, tag] = [&shown.order_id, &shown.goods, &shown.tag].map(|text| Cell::optional(text.as_ref()));
    let choices = (!shown.choices.is_empty()).then(|| shown.choices.join(", "));
    let seats: Vec<String> = place.order.iter().flat_map(|order| &order.lines).flat_map(|line| line.seats.clone()).collect();
    let seats = (!seats.is_empty()).then(|| name_list(&seats));
    let words =
        [Some(place.status.to_string()), shown.fate.map(|fate| fate.to_string()), shown.by.map(|by| by.to_string()), choices, seats];
    let [status, fate, by, choices, seats] = words.map(Cell::optional);
    let numbers = [Some(place.quantity), Some(place.ticket), place.rank];
    let [units, ticket, rank] = numbers.map(|number| number.map_or(Cell::Empty, |number| Cell::Number(number.into())));
    let joined_at = shown.joined_at.map_or(Cell::Empty, Cell::Time);
    vec![id, status, buyer, sku, units, ticket, rank, fate, by, order, Cell::text(result(shown)), choices, goods, seats, tag, joined_at]
}

/// What the shop's mail should tell the buyer.
fn result(shown: &LinePlace) -> &'static str {
    match shown.place.status {
        _ if shown.erased => "erased",
        PlaceStatus::Served if shown.fate == Some(TicketFate::Expired) => "expired",
        PlaceStatus::Served if shown.fate == Some(TicketFate::Returned) => "returned",
        PlaceStatus::Served => "won",
        PlaceStatus::Waiting if !shown.is_final => "waiting",
        PlaceStatus::Waiting | PlaceStatus::OverLimit => "lost",
        PlaceStatus::Left => "left",
    }
}
