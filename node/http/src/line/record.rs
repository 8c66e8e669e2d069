//! Converts a place to its entry in the waiting line's public record.

use holdfast_api::{Party, PlaceStatus, TicketFate, TicketRecord};
use holdfast_inventory::{self as core, Fate};

/// The public record of a place; `None` if it is still waiting and was never changed.
pub(super) fn of(place: &core::Place) -> Option<TicketRecord> {
    let mut record = TicketRecord::new(place.at.in_line().0, fate(place));
    (record.by, record.changed_by) = (place.mark.by.map(party), place.mark.changed_by.map(party));
    record.exchanged_by = place.exchanged_by.map(party);
    (record.fate != TicketFate::Waiting || record.changed_by.is_some()).then_some(record)
}

/// Converts a place's status to its API type. Several statuses are merged, because clients of release 0.2.0 can parse only four values.
pub(super) fn status(status: core::PlaceStatus) -> PlaceStatus {
    match status {
        core::PlaceStatus::Waiting | core::PlaceStatus::Aside => PlaceStatus::Waiting,
        core::PlaceStatus::Served => PlaceStatus::Served,
        core::PlaceStatus::Left | core::PlaceStatus::Gone | core::PlaceStatus::Barred => PlaceStatus::Left,
        core::PlaceStatus::OverLimit => PlaceStatus::OverLimit,
    }
}

fn fate(place: &core::Place) -> TicketFate {
    match (place.mark.fate, place.status) {
        _ if place.flags.has_lapsed => TicketFate::Lapsed,
        (Some(Fate::Held), _) => TicketFate::Held,
        (Some(Fate::Paid), _) => TicketFate::Paid,
        (Some(Fate::Expired), _) => TicketFate::Expired,
        (Some(Fate::Returned), _) => TicketFate::Returned,
        (Some(Fate::Removed), _) | (None, core::PlaceStatus::Barred) => TicketFate::Removed,
        (Some(Fate::Refused), _) => TicketFate::Refused,
        (Some(Fate::Left), _) | (None, core::PlaceStatus::Left | core::PlaceStatus::Gone) => TicketFate::Left,
        (None, core::PlaceStatus::Waiting) => TicketFate::Waiting,
        (None, core::PlaceStatus::Aside) => TicketFate::Aside,
        (None, core::PlaceStatus::Served) => TicketFate::Served,
        (None, core::PlaceStatus::OverLimit) => TicketFate::OverLimit,
    }
}

fn party(party: core::Party) -> Party {
    match party {
        core::Party::Buyer => Party::Buyer,
        core::Party::Shop => Party::Shop,
        core::Party::Operator => Party::Operator,
    }
}
