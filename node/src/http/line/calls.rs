//! The rows of the calls for lines.

use holdfast_api::{ProblemType as P, paths};

use crate::door::Permission;
use crate::http::calls::{Call, Header, Listener, call};

pub(crate) const SET_LINE: Call = Call {
    request: "SetLine",
    answer: "Board",
    problems: &[P::UnknownSku, P::LineFixed, P::OlderMember],
    ..call("setLine", "PUT", paths::LINE, Listener::Admin, "Gives a SKU a line, or replaces the settings of its line.")
};

pub(crate) const DRAW_LINE: Call = Call {
    request: "DrawLine",
    answer: "Board",
    problems: &[P::UnknownSku, P::NoLine, P::LineFixed],
    ..call("drawLine", "POST", paths::DRAW, Listener::Admin, "Draws a line with the public number that its beacon names.")
};

pub(crate) const END_LINE: Call = Call {
    answer: "Board",
    problems: &[P::UnknownSku, P::NoLine],
    ..call("endLine", "DELETE", paths::LINE, Listener::Admin, "Ends a line for ever and forgets its places. Orders stay.")
};

pub(crate) const READ_BOARD: Call = Call {
    answer: "Board",
    may: Permission::Anyone,
    problems: &[P::UnknownSku, P::NoLine],
    ..call("readBoard", "GET", paths::LINE, Listener::Both, "Reads the public board of a line. Caches may keep it for a second.")
};

pub(crate) const READ_ROLL: Call = Call {
    answer: "Roll",
    may: Permission::Anyone,
    problems: &[P::UnknownSku, P::NoLine, P::Overloaded],
    ..call("readRoll", "GET", paths::ROLL, Listener::Both, "Lists the receipts of a line by ticket.")
};

pub(crate) const JOIN_LINE: Call = Call {
    request: "JoinLine",
    status: 202,
    answer: "Place",
    may: Permission::Order,
    headers: &[Header::ApplyBefore, Header::Solution],
    problems: &[
        P::UnknownSku,
        P::NoLine,
        P::LineFull,
        P::PlaceState,
        P::Closed,
        P::BuyerLimit,
        P::KeyInProgress,
        P::RateLimited,
        P::OneAtATime,
        P::Capacity,
    ],
    ..call("joinLine", "POST", paths::LINE, Listener::Both, "Joins a line. A buyer who has a place gets that place again.")
};

pub(crate) const READ_PLACE: Call = Call {
    answer: "Place",
    may: Permission::ReadOrders,
    problems: &[P::UnknownPlace, P::NoLeader, P::Overloaded, P::Draining],
    ..call("readPlace", "GET", paths::PLACE, Listener::Both, "Reads a place, at once or when it waits no more.")
};

pub(crate) const LEAVE_LINE: Call = Call {
    answer: "Place",
    may: Permission::Order,
    headers: &[Header::ApplyBefore],
    problems: &[P::UnknownPlace, P::PlaceState],
    ..call("leaveLine", "DELETE", paths::PLACE, Listener::Both, "Leaves a line.")
};
