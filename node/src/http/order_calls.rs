//! The rows of the calls that buyers and shops make all the time. The fast path names them, so it need not look them up.

use holdfast_api::{ProblemType as P, paths};

use super::calls::{Call, Header, Listener, call};
use crate::door::Permission;

/// Reads how many units of a SKU are left.
pub(super) const READ_AVAILABILITY: Call = Call {
    answer: "Availability",
    may: Permission::Anyone,
    problems: &[P::UnknownSku, P::NoLeader, P::Stale],
    ..call("readAvailability", "GET", paths::AVAILABILITY, Listener::Both, "Reads how many units of a SKU are left.")
};

/// Creates an order.
pub(super) const CREATE_ORDER: Call = Call {
    request: "CreateOrder",
    status: 201,
    answer: "Order",
    may: Permission::Order,
    headers: &[Header::Key, Header::ApplyBefore, Header::Solution],
    problems: ORDER_PROBLEMS,
    ..call("createOrder", "POST", paths::ORDERS, Listener::Both, "Creates an order that holds units or buys them, at most once per key.")
};

/// Confirms an order.
pub(super) const CONFIRM_ORDER: Call = Call {
    problems: STEP_PROBLEMS,
    ..step("confirmOrder", paths::CONFIRM, Permission::Sell, "Confirms a held order: its units are sold.")
};

/// Releases an order.
pub(super) const RELEASE_ORDER: Call =
    part("releaseOrder", paths::RELEASE, Permission::Order, "Releases a held order, or some of its units: they go back to stock.");

/// Cancels an order.
pub(super) const CANCEL_ORDER: Call =
    part("cancelOrder", paths::CANCEL, Permission::Sell, "Cancels a confirmed order, or some of its units: they go back to stock.");

/// Extends a hold.
pub(super) const EXTEND_ORDER: Call =
    Call { problems: STEP_PROBLEMS, ..step("extendOrder", paths::EXTEND, Permission::Order, "Extends the hold of an order, once.") };

/// Streams events.
pub(super) const FOLLOW_EVENTS: Call = Call {
    headers: &[Header::LastEventId],
    may: Permission::ReadOrders,
    problems: &[P::NoLeader, P::Overloaded, P::Draining],
    ..call("followEvents", "GET", paths::EVENTS, Listener::Both, "Streams changes of orders and stock as server-sent events.")
};

const fn step(id: &'static str, path: &'static str, may: Permission, summary: &'static str) -> Call {
    Call { answer: "Order", may, headers: &[Header::ApplyBefore], ..call(id, "POST", path, Listener::Both, summary) }
}

/// A step that may be taken on a part of the order.
const fn part(id: &'static str, path: &'static str, may: Permission, summary: &'static str) -> Call {
    Call {
        request: "ReturnUnits",
        headers: &[Header::KeyOfPart, Header::ApplyBefore],
        problems: PART_PROBLEMS,
        ..step(id, path, may, summary)
    }
}

const PART_PROBLEMS: &[P] = &[
    P::UnknownOrder,
    P::OrderState,
    P::UnknownSku,
    P::MoreThanLeft,
    P::IdempotencyKeyRequired,
    P::IdempotencyKeyReused,
    P::KeyInProgress,
    P::Capacity,
    P::Stale,
    P::OlderMember,
];

const ORDER_PROBLEMS: &[P] = &[
    P::IdempotencyKeyRequired,
    P::UnknownSku,
    P::IdempotencyKeyReused,
    P::KeyInProgress,
    P::RateLimited,
    P::OneAtATime,
    P::NotOpen,
    P::Closed,
    P::InLine,
    P::BuyerLimit,
    P::InsufficientStock,
    P::SoldOut,
    P::Capacity,
    P::Refilling,
    P::Stale,
    P::OlderMember,
];

const STEP_PROBLEMS: &[P] = &[
    P::UnknownOrder,
    P::OrderState,
    P::HoldExpired,
    P::UnknownSku,
    P::BuyerLimit,
    P::InsufficientStock,
    P::SoldOut,
    P::Refilling,
    P::Stale,
];
