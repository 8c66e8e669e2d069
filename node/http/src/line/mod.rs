//! The endpoints for waiting lines.
//!
//! A node holds a few thousand connections, and a line may have millions of places. So waiting buyers read the board, which is the same for
//! all and which caches may serve. Only joining and fetching an offer need a node.

pub(crate) mod alarms;
pub(crate) mod board;
mod change;
mod choices;
mod drand;
mod join;
pub(crate) mod list;
mod notice;
mod operate;
pub(crate) mod place;
mod record;
mod removals;
mod tags;

use holdfast_api::{
    DrawLine, LeaveQuery, LineBoard, LinePlace, LineQuery, LineSettings, LowerPlace, NewPlace, PlacePage, PlaceQuery, PlacesQuery,
    ProblemKind as K, ProblemType as P, Removals, RemoveBuyers, RemovePlaceQuery, RollPage, RollQuery, SetNotice, TagGroups,
};

use crate::gate::endpoints;
use crate::spec::Listener::Both;
use crate::spec::response_headers::{LOCATION, RATE_LIMIT, RATE_POLICY, STAMP};
use crate::spec::{Header, Permission, json, query, takes};

endpoints! {
    /// Gives a SKU or one of its presales a queue, or replaces the settings of that queue. After its end, this begins a new one.
    SET_LINE = "setLine" PUT LINE => operate::set {
        may: Permission::Manage, query: query::<LineQuery>(), headers: &[Header::IfMatchOptional],
        body: takes::<LineSettings>(), answer: json::<LineBoard>(), sends: &[STAMP],
        problems: &[P::UnknownSku, P::LineFixed], newer_problems: &[K::SaleRule],
    }
    /// Draws a raffle with the public number that its beacon names.
    DRAW_LINE = "drawLine" POST DRAW => operate::draw {
        may: Permission::Manage, query: query::<LineQuery>(), headers: &[Header::IfMatchOptional],
        body: takes::<DrawLine>(), answer: json::<LineBoard>(), sends: &[STAMP], problems: &[P::UnknownSku, P::NoLine, P::LineFixed],
    }
    /// Ends a queue and forgets its places. Orders stay.
    END_LINE = "endLine" DELETE LINE => operate::end {
        may: Permission::Manage, query: query::<LineQuery>(), headers: &[Header::IfMatchOptional],
        answer: json::<LineBoard>(), sends: &[STAMP], problems: &[P::UnknownSku, P::NoLine],
    }
    /// Reads the public board of a queue. Caches may keep it for a second.
    READ_BOARD = "readBoard" GET LINE => board::board {
        listener: Both, may: Permission::Anyone, query: query::<LineQuery>(), answer: json::<LineBoard>(), sends: &[STAMP],
        problems: &[P::UnknownSku, P::NoLine, P::Overloaded],
    }
    /// Lists the receipts of a queue by ticket, and what became of each ticket.
    READ_ROLL = "readRoll" GET ROLL => board::roll {
        listener: Both, may: Permission::Anyone, query: query::<RollQuery>(), answer: json::<RollPage>(),
        problems: &[P::UnknownSku, P::NoLine, P::Overloaded],
    }
    /// Joins a queue. A buyer who has a place gets that place again.
    JOIN_LINE = "joinLine" POST LINE => join::join {
        listener: Both, may: Permission::Order, headers: &[Header::ApplyBefore, Header::Solution], body: takes::<NewPlace>(),
        status: 202, answer: json::<LinePlace>(), sends: &[STAMP, RATE_LIMIT, RATE_POLICY, LOCATION],
        problems: &[
            P::UnknownSku, P::NoLine, P::LineFull, P::PlaceState, P::NotOpen, P::Closed, P::BuyerLimit, P::KeyInProgress, P::RateLimited,
            P::OneAtATime, P::Capacity,
        ],
        newer_problems: &[K::NotGoods, K::NotAChoice, K::SaleRule], counter: Some(|metrics| &metrics.joins),
    }
    /// Reads a place in a queue. With `wait_ms`, waits until it stops waiting or becomes final.
    READ_PLACE = "readPlace" GET PLACE => place::read {
        listener: Both, may: Permission::ReadOrders, query: query::<PlaceQuery>(), answer: json::<LinePlace>(), sends: &[STAMP],
        problems: &[P::UnknownPlace, P::NoLeader, P::Overloaded, P::Draining],
    }
    /// Leaves a queue. A buyer who has paid keeps her order, and can then join again.
    LEAVE_LINE = "leaveLine" DELETE PLACE => change::leave {
        listener: Both, may: Permission::Order, query: query::<LeaveQuery>(), headers: &[Header::ApplyBefore],
        answer: json::<LinePlace>(), sends: &[STAMP], problems: &[P::UnknownPlace, P::PlaceState],
    }
    /// Lowers the quantity of a waiting place, which keeps its turn.
    LOWER_PLACE = "lowerPlace" PATCH PLACE => change::lower {
        listener: Both, may: Permission::Order, headers: &[Header::ApplyBefore], body: takes::<LowerPlace>(), answer: json::<LinePlace>(),
        sends: &[STAMP], problems: &[P::UnknownPlace, P::PlaceState],
    }
    /// Lets a waiting place of a sale's queue take other goods too. It keeps its turn.
    CHANGE_CHOICES = "changeChoices" POST PLACE_CHOICES => change::choose {
        listener: Both, may: Permission::Order, headers: &[Header::ApplyBefore], body: takes::<holdfast_api::ChangeChoices>(),
        answer: json::<LinePlace>(), sends: &[STAMP], problems: &[P::UnknownPlace, P::PlaceState, P::UnknownSku, P::NotOpen, P::BuyerLimit],
        newer_problems: &[K::NotGoods],
    }
    /// Lists the places of a queue by ticket, or finds that of a buyer.
    LIST_PLACES = "listPlaces" GET PLACES => list::all | on api list::own {
        listener: Both, may: Permission::ReadOrders, query: query::<PlacesQuery>(), answer: json::<PlacePage>(), sends: &[STAMP],
        problems: &[P::UnknownSku, P::NoLine, P::NoLeader, P::Overloaded, P::Draining],
    }
    /// Removes the place of a buyer for good. The public record shows it.
    REMOVE_PLACE = "removePlace" DELETE PLACES => change::remove {
        listener: Both, may: Permission::Cancel, query: query::<RemovePlaceQuery>(), headers: &[Header::ApplyBefore],
        answer: json::<LinePlace>(), sends: &[STAMP], problems: &[P::UnknownSku, P::NoLine, P::UnknownPlace, P::PlaceState],
    }
    /// Removes up to 1,000 buyers from a queue, so that they cannot join it again, or takes that back. The public record shows it.
    REMOVE_BUYERS = "removeBuyers" POST REMOVALS => removals::remove {
        may: Permission::Manage, query: query::<LineQuery>(), body: takes::<RemoveBuyers>(), answer: json::<Removals>(),
        problems: &[P::UnknownSku, P::NoLine, P::Stale],
    }
    /// Lists the largest groups of places in a queue that share a tag.
    READ_TAGS = "readTags" GET TAGS => tags::groups {
        may: Permission::ReadSales, query: query::<LineQuery>(), answer: json::<TagGroups>(),
        problems: &[P::UnknownSku, P::NoLine, P::NoLeader, P::Overloaded, P::Draining],
    }
    /// Posts a notice on the public board of a queue, in place of any earlier one.
    SET_NOTICE = "setNotice" PUT NOTICE => notice::set {
        may: Permission::Manage, query: query::<LineQuery>(), body: takes::<SetNotice>(), answer: json::<LineBoard>(), sends: &[STAMP],
        problems: &[P::UnknownSku, P::NoLine, P::Stale],
    }
    /// Takes the notice off the board of a queue.
    CLEAR_NOTICE = "clearNotice" DELETE NOTICE => notice::clear {
        may: Permission::Manage, query: query::<LineQuery>(), answer: json::<LineBoard>(), sends: &[STAMP],
        problems: &[P::UnknownSku, P::NoLine, P::Stale],
    }
}
