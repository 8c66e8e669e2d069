//! The texts of the problems that only seats have. `sku` is a SKU's name, and `pointer` the faulty part of the request.

use holdfast_api::limits::MAX_PARTY_SEATS;
use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::{MapRefusal, PlanId, Seat, SeatRefusal};

use super::Reply;
use super::capacity_problems::full;
use super::sale_problems::{about, broken};
use crate::capacities;

fn pointed(kind: impl Into<ProblemKind>, sku: &str, pointer: &str, detail: String) -> Reply {
    about(kind, sku, detail).with(|problem| problem.pointer = Some(pointer.to_owned()))
}

pub(crate) fn unknown_plan() -> Reply {
    Reply::new(ProblemKind::UnknownPlan, "No plan has this id. Add the plan, and copy the id from the answer.")
}

pub(crate) fn no_plan(sku: &str, pointer: &str) -> Reply {
    pointed(ProblemKind::NoPlan, sku, pointer, format!("{sku} has no seating plan, so it has no seats and no stops."))
}

pub(crate) fn plan_of_sale(sku: &str, sale: &str, pointer: &str) -> Reply {
    pointed(ProblemKind::NoPlan, sku, pointer, format!("The seats of {sku} belong to the sale {sale}. Block and unblock them there."))
}

pub(crate) fn plan_removed(sku: &str, plan: PlanId, pointer: &str) -> Reply {
    let detail = format!("The plan {plan} of {sku} was removed, so its seats have no names. Return a quantity, or add the plan again.");
    pointed(ProblemKind::NoPlan, sku, pointer, detail)
}

pub(crate) fn plan_in_use(sku: &str, is_live: bool) -> Reply {
    let (rule, detail) = if is_live {
        ("live", format!("{sku} has this plan, for its seats or as its picture. Retire or remove the SKU first, or change its picture."))
    } else {
        ("names", format!("{sku} had this plan, and without it its orders lose the names of their seats. Save it, and send forget_names."))
    };
    about(ProblemKind::PlanInUse, sku, detail).with(|problem| problem.rule = Some(rule.to_owned()))
}

pub(crate) fn unknown_seat(sku: &str, seat: &str, pointer: &str) -> Reply {
    pointed(ProblemKind::UnknownSeat, sku, pointer, format!("{sku} has no seat \"{seat}\". Use the full names of its plan."))
}

/// The problem for a seat that the order does not have. It does not reveal who has the seat.
pub(crate) fn not_own(sku: &str, seat: &str, pointer: &str) -> Reply {
    pointed(ProblemKind::UnknownSeat, sku, pointer, format!("This line of the order does not have the seat {seat}. Read the order."))
}

pub(crate) fn same_seat(sku: &str, seat: &str, pointer: &str) -> Reply {
    pointed(ProblemType::Malformed, sku, pointer, format!("The seat {seat} is named twice. Name it once."))
}

pub(crate) fn unknown_stop(sku: &str, stop: &str, is_train: bool, pointer: &str) -> Reply {
    let advice = if is_train { "Its availability lists the stops" } else { "It has no stops, so leave out from and to" };
    pointed(ProblemKind::UnknownStop, sku, pointer, format!("{sku} has no stop \"{stop}\". {advice}."))
}

pub(crate) fn backwards(sku: &str, from: &str, to: &str, pointer: &str) -> Reply {
    pointed(ProblemType::Malformed, sku, pointer, format!("A journey from {from} to {to} is not possible. It must end at a later stop."))
}

pub(crate) fn party_too_large(sku: &str, pointer: &str) -> Reply {
    let detail = format!("An order may have {MAX_PARTY_SEATS} seats of {sku}. Place several orders.");
    pointed(ProblemType::Malformed, sku, pointer, detail).with(|problem| problem.limit = Some(MAX_PARTY_SEATS as u64))
}

pub(crate) fn party_differs(sku: &str, pointer: &str) -> Reply {
    let detail = "Lines that share a map of seats need the same from, to and apart, and must all name seats or none. Place several orders.";
    pointed(ProblemType::Malformed, sku, pointer, detail.to_owned())
}

/// The problem for an order or a return that was refused for its seats. `name` returns a seat's name.
///
/// The handler has validated the request, so most of these refusals occur only if the SKU has entered or left a sale since.
pub(crate) fn of_order(refusal: SeatRefusal, sku: &str, name: impl Fn(Seat) -> String) -> Reply {
    match refusal {
        SeatRefusal::Taken(seat) => {
            about(ProblemKind::SeatTaken, sku, format!("The seat {} is taken. Choose another one, or the best available.", name(seat)))
        }
        SeatRefusal::NotTogether { most } => {
            let detail = format!("{sku} has at most {most} free seats side by side. Ask for fewer, or send \"apart\":true.");
            about(ProblemKind::NotTogether, sku, detail).with(|problem| problem.available = Some(most.into()))
        }
        SeatRefusal::NoPlan => no_plan(sku, "/lines"),
        SeatRefusal::UnknownSeat(_) => {
            pointed(ProblemKind::UnknownSeat, sku, "/lines", format!("The plan of {sku} lacks a seat of the order. Read the plan again."))
        }
        SeatRefusal::UnknownJourney => {
            pointed(ProblemKind::UnknownStop, sku, "/lines", format!("The route of {sku} lacks this journey. Read its stops again."))
        }
        SeatRefusal::SameSeat(seat) => same_seat(sku, &name(seat), "/lines"),
        SeatRefusal::Count => pointed(ProblemType::Malformed, sku, "/lines", "A line must name one seat for each unit.".to_owned()),
        SeatRefusal::PartyTooLarge => party_too_large(sku, "/lines"),
        SeatRefusal::PartyDiffers => party_differs(sku, "/lines"),
        SeatRefusal::NotOwn(seat) => not_own(sku, &name(seat), "/lines"),
        SeatRefusal::NotNamed => pointed(ProblemType::Malformed, sku, "/lines", "An order with house must name all its seats.".to_owned()),
        SeatRefusal::NotBlocked(seat) => about(
            ProblemKind::SeatTaken,
            sku,
            format!("The seat {} is not blocked. An order with house takes only blocked seats.", name(seat)),
        ),
        SeatRefusal::HouseOnTrain => pointed(
            ProblemType::Malformed,
            sku,
            "/house",
            format!("{sku} is a train, which has no house seats. Unblock the seat, and order it."),
        ),
    }
}

/// The problem for a SKU command that was refused because of seats, stops or the seating plan. `name` returns a seat's name.
pub(crate) fn of_command(refusal: MapRefusal, sku: &str, name: impl Fn(Seat) -> String) -> Reply {
    let malformed = |pointer, detail| pointed(ProblemType::Malformed, sku, pointer, detail);
    let taken = |detail| about(ProblemKind::SeatTaken, sku, detail);
    match refusal {
        MapRefusal::UnknownPlan => unknown_plan(),
        MapRefusal::Fixed => malformed("", format!("The plan and the stops of {sku} cannot change. Add new rows as a new category.")),
        MapRefusal::StockWithPlan => malformed("/delta", format!("The stock of {sku} is its seats. Block or unblock seats instead.")),
        MapRefusal::StopsWithoutPlan => malformed("/stops", "Stops need a plan. Add the plan of the train's seats.".to_owned()),
        MapRefusal::TwoMaps => broken("two-plans", sku, format!("{sku} and a sale above it would both have a plan. Only one of them can.")),
        MapRefusal::TooLarge => {
            malformed("/stops", "The plan has too many seats for so many stops. Split it into several SKUs.".to_owned())
        }
        MapRefusal::Full => full(ProblemType::Capacity, &capacities::MAPS).with(|problem| problem.sku = Some(sku.to_owned())),
        MapRefusal::NoPlan => no_plan(sku, "path"),
        MapRefusal::UnknownSeat(seat) => unknown_seat(sku, &name(seat), ""),
        MapRefusal::SameSeat(seat) => same_seat(sku, &name(seat), ""),
        MapRefusal::NotFree(seat) => taken(format!("The seat {} is held, sold or blocked. No seat was blocked.", name(seat))),
        MapRefusal::NotBlocked(seat) => taken(format!("The seat {} is not blocked. No seat was unblocked.", name(seat))),
        MapRefusal::LineOnTrain => broken("line-on-train", sku, format!("A queue cannot sell a train, so this is not possible for {sku}.")),
    }
}
