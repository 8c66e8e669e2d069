//! The endpoints for orders.
//!
//! A purchase is a new order and its confirm. Busy SDKs join these calls, so start reading at `batch` and `confirms`. Single calls arrive
//! at `create` and `transition`, usually through the fast path. Either way, `placing` has the rules of a new order, and `confirm` those
//! of a confirm. No modules here use each other, which `cargo tidy` checks.
//!
//! | modules | job |
//! |---|---|
//! | `create`, `batch` | the handlers for one new order, and for many |
//! | `received`, `plain_order`, `metadata` | parse a new order: with serde; faster for common orders; its metadata |
//! | `batch_body`, `batch_pieces`, `confirms_body` | parse the body of a batch |
//! | `placing`, `buyer_request` | validate a new order, build the Desk's request, and interpret its answer |
//! | `terms`, `presale`, `entered`, `replace` | the optional fields of a new order |
//! | `exchange`, `buyer_orders` | what ends a paid order for another; a payment among the buyer's other orders |
//! | `seat_preferences`, `assigned_seats` | the seats that an order asks for, and those that it gets |
//! | `purchase` | recognizes a retry whose body is written differently |
//! | `transition`, `confirms` | the handlers for one confirm, release, cancel or extension, and for many confirms |
//! | `step`, `step_body`, `attempt` | what those steps share; their bodies; the request and the answer of one attempt |
//! | `confirm`, `payment`, `findings`, `refunds` | a confirm; its payment; the words of its refusals; the books and the records of refunds |
//! | `part`, `any_age`, `extension`, `honour` | partial returns; cancels of old orders; an extension until a time; staff confirm an expired order |
//! | `find`, `found`, `chain` | look up an order, and its chain of replacements |
//! | `read`, `history`, `imports` | the handlers that read an order, its events, and the ids of imported orders |
//! | `list`, `search`, `facts` | lists of orders and of refunds |
//! | `call_off` | the leader cancels the orders of a call-off |
//! | `catch_up` | a restored cluster brings back what its backup lacks |
//! | `erase`, `take_back` | erase a buyer; undo the import of an order |
//! | `reply`, `order_json`, `refusal` | write the response with one order, or with the Desk's refusal |
//! | `results`, `postponed` | write the response to a batch |
//! | `fuzz` | fuzz targets for the parsers |

mod any_age;
mod assigned_seats;
mod attempt;
pub(crate) mod batch;
mod batch_body;
mod batch_pieces;
mod buyer_orders;
mod buyer_request;
pub(crate) mod call_off;
mod catch_up;
mod chain;
mod confirm;
mod confirms;
mod confirms_body;
pub(crate) mod create;
mod entered;
mod erase;
mod exchange;
mod extension;
mod facts;
mod find;
mod findings;
mod found;
#[cfg(any(test, feature = "fuzzing"))]
pub(crate) mod fuzz;
mod history;
mod honour;
mod house;
mod imports;
pub(crate) mod list;
mod metadata;
pub(crate) mod order_json;
mod part;
mod payment;
pub(crate) mod placing;
mod plain_order;
mod postponed;
mod presale;
mod purchase;
mod read;
mod received;
pub(crate) mod refunds;
pub(crate) mod refusal;
mod replace;
pub(crate) mod reply;
mod results;
mod search;
mod seat_preferences;
pub(crate) mod step;
pub(crate) mod step_body;
mod take_back;
mod terms;
pub(crate) mod transition;

pub(crate) use find::{awaits_options, behind, blocking, find as find_order, is_lost, retired_skus};
pub(crate) use reply::to_api;

use holdfast_api::{
    BatchResults, CancelOrder, CatchUpEnded, CatchUpResults, ConfirmOrder, Confirms, EndCatchUp, EraseBuyer, Erasure, ExtendOrder,
    HonourOrder, ImportLookup, KnownImports, LaterSteps, NewOrder, NewOrders, OrderHistory, OrderInfo, OrderPage, OrderSearch,
    ProblemKind as K, ProblemType as P, RefundPage, RefundQuery, RefundRecords, RefundSearch, ReleaseOrder, ShopPayments, TakeBack,
    TakenBack,
};

use crate::gate::endpoints;
use crate::spec::Listener::Both;
use crate::spec::response_headers::{DELIVERY, KEEP_ALIVE, LINK, LOCATION, RATE_LIMIT, RATE_POLICY, REPLAYED, STAMP};
use crate::spec::{Body, Header, Permission, Schema, json, query, takes};

endpoints! {
    /// Creates an order that holds units or buys them, at most once per key. It may replace another order, or be entered by staff.
    CREATE_ORDER = "createOrder" POST ORDERS => create::at_admin | on api create::at_api {
        listener: Both, may: Permission::Place, headers: &[Header::Key, Header::ApplyBefore, Header::Solution], body: takes::<NewOrder<'_>>(),
        status: 201, answer: json::<OrderInfo>(), sends: &[STAMP, RATE_LIMIT, RATE_POLICY, LOCATION, REPLAYED],
        problems: &[
            P::IdempotencyKeyRequired, P::UnknownSku, P::IdempotencyKeyReused, P::KeyInProgress, P::RateLimited, P::OneAtATime, P::NotOpen,
            P::Closed, P::InLine, P::BuyerLimit, P::InsufficientStock, P::SoldOut, P::Capacity, P::Refilling, P::Stale,
            P::UnknownOrder, P::OrderState, P::HoldExpired,
        ],
        newer_problems: &[
            K::NotGoods, K::PresaleFull, K::SeatTaken, K::NotTogether, K::UnknownSeat, K::UnknownStop, K::NoPlan, K::OrderReplaced, K::OrderErased,
            K::NoWriteOff, K::OrderStale, K::ChainTooLong, K::OrderDropped, K::CatchingUp,
        ],
        counter: Some(|metrics| &metrics.orders),
    }
    /// Creates many orders. Each is accepted or refused by itself.
    CREATE_ORDERS = "createOrders" POST ORDERS_BATCH => batch::create_many {
        listener: Both, may: Permission::Sell, headers: &[Header::ApplyBefore], body: takes::<NewOrders<'_>>(),
        answer: json::<BatchResults>(), sends: &[STAMP, DELIVERY, KEEP_ALIVE, RATE_LIMIT, RATE_POLICY],
        counter: Some(|metrics| &metrics.orders),
    }
    /// Lists or searches orders, newest first.
    LIST_ORDERS = "listOrders" GET ORDERS => list::list_all | on api list::list_own {
        listener: Both, may: Permission::FindOrders, query: query::<OrderSearch>(),
        answer: json::<OrderPage>(), sends: &[STAMP, LINK], problems: &[P::UnknownSku, P::NoLeader, P::Overloaded, P::Draining, P::Stale],
    }
    /// Reads an order.
    READ_ORDER = "readOrder" GET ORDER => read::read {
        listener: Both, may: Permission::FindOrders, answer: json::<OrderInfo>(), sends: &[STAMP],
        problems: &[P::UnknownOrder, P::NoLeader, P::Draining, P::Stale], newer_problems: &[K::OrderDropped],
    }
    /// Lists the events of an order, oldest first.
    READ_ORDER_HISTORY = "readOrderHistory" GET ORDER_HISTORY => history::history {
        may: Permission::Browse, answer: json::<OrderHistory>(), problems: &[P::UnknownOrder, P::NoLeader, P::Overloaded, P::Draining],
        newer_problems: &[K::OrderDropped],
    }
    /// Confirms a held order: its units are sold. It keeps the first payment that is named, and refuses any other.
    CONFIRM_ORDER = "confirmOrder" POST CONFIRM => transition::confirm {
        listener: Both, may: Permission::Sell, headers: &[Header::ApplyBefore], body: Body::Optional(Schema::of::<ConfirmOrder>()),
        answer: json::<OrderInfo>(), sends: &[STAMP], problems: CONFIRM_PROBLEMS, newer_problems: &[K::OrderDropped, K::OrderStale],
        counter: Some(|metrics| &metrics.transitions),
    }
    /// Confirms many held orders. Each gets the answer of a single confirm.
    CONFIRM_ORDERS = "confirmOrders" POST ORDERS_CONFIRMS => confirms::confirm_many {
        listener: Both, may: Permission::Sell, headers: &[Header::ApplyBefore], body: takes::<Confirms<'_>>(),
        answer: json::<BatchResults>(), sends: &[STAMP, DELIVERY, KEEP_ALIVE], counter: Some(|metrics| &metrics.transitions),
    }
    /// Releases a held order, or some of its units: they go back to stock.
    RELEASE_ORDER = "releaseOrder" POST RELEASE => transition::release {
        listener: Both, may: Permission::Release, headers: &[Header::KeyOfPart, Header::ApplyBefore],
        body: Body::Optional(Schema::of::<ReleaseOrder<'_>>()),
        answer: json::<OrderInfo>(), sends: &[STAMP, REPLAYED], problems: PART_PROBLEMS,
        newer_problems: &[K::UnknownSeat, K::NoPlan, K::OrderDropped],
        counter: Some(|metrics| &metrics.transitions),
    }
    /// Cancels a confirmed order, or some of its units: they go back to stock, unless `restock` is `false` or they are house seats.
    CANCEL_ORDER = "cancelOrder" POST CANCEL => transition::cancel {
        listener: Both, may: Permission::Cancel, headers: &[Header::KeyOfPart, Header::ApplyBefore],
        body: Body::Optional(Schema::of::<CancelOrder<'_>>()), answer: json::<OrderInfo>(), sends: &[STAMP, REPLAYED], problems: PART_PROBLEMS,
        newer_problems: &[K::OrderErased, K::UnknownSeat, K::NoPlan, K::OrderReplaced, K::NoWriteOff, K::OrderDropped],
        counter: Some(|metrics| &metrics.transitions),
    }
    /// Extends the hold of an order: once, or with a shop's key until a time.
    EXTEND_ORDER = "extendOrder" POST EXTEND => transition::extend {
        listener: Both, may: Permission::Order, headers: &[Header::ApplyBefore], body: Body::Optional(Schema::of::<ExtendOrder>()),
        answer: json::<OrderInfo>(), sends: &[STAMP], problems: CONFIRM_PROBLEMS, newer_problems: &[K::OrderDropped],
        counter: Some(|metrics| &metrics.transitions),
    }
    /// For staff: confirms an expired order of any age for a payment. The shop's notice of that payment then asks for no refund.
    HONOUR_ORDER = "honourOrder" POST HONOUR => honour::at_admin | on api honour::at_api {
        listener: Both, may: Permission::Enter, headers: &[Header::ApplyBefore], body: takes::<HonourOrder>(), answer: json::<OrderInfo>(),
        sends: &[STAMP],
        problems: &[
            P::UnknownOrder, P::OrderState, P::UnknownSku, P::Closed, P::InLine, P::BuyerLimit, P::InsufficientStock, P::SoldOut, P::Capacity,
            P::Refilling, P::Stale,
        ],
        newer_problems: &[K::PresaleFull, K::SeatTaken, K::NotTogether, K::OrderErased, K::OrderDropped],
    }
    /// Lists the refunds that are due, newest first (linearizable). Refund each once, by its id.
    LIST_REFUND_RECORDS = "listRefundRecords" GET REFUND_RECORDS => refunds::list::at_admin | on api refunds::list::at_api {
        listener: Both, may: Permission::ReadRefunds, query: query::<RefundSearch>(), answer: json::<RefundRecords>(),
        problems: &[P::UnknownSku, P::UnknownOrder, P::NoLeader, P::Stale, P::Overloaded, P::Draining],
        newer_problems: &[K::OrderDropped],
    }
    /// Finds which of up to 1,000 ids were imported already, or are ids of this cluster's orders (linearizable).
    LOOK_UP_IMPORTS = "lookUpImports" POST IMPORT_LOOKUP => imports::look_up {
        may: Permission::Manage, body: takes::<ImportLookup>(), answer: json::<KnownImports>(), problems: &[P::Stale],
    }
    /// Undoes the import of an order: it ends without a refund, the stock that it brought leaves, and its id can be imported again.
    TAKE_BACK_ORDER = "takeBackOrder" POST TAKE_BACK => take_back::take_back {
        may: Permission::Manage, headers: &[Header::ApplyBefore], body: takes::<TakeBack>(), answer: json::<TakenBack>(),
        problems: &[P::UnknownOrder, P::OrderState, P::Stale], newer_problems: &[K::OrderReplaced, K::OrderDropped],
    }
    /// Lists the cancels of paid units of a SKU or a sale, with their payments, and marks those of its call-off (linearizable).
    LIST_REFUNDS = "listRefunds" GET REFUNDS => list::refunds::list {
        may: Permission::ReadSales, query: query::<RefundQuery>(), answer: json::<RefundPage>(),
        problems: &[P::UnknownSku, P::NoLeader, P::Stale, P::Overloaded, P::Draining],
    }
    /// Erases a buyer from all orders and queues, for good. The units stay sold.
    ERASE_BUYER = "eraseBuyer" POST ERASURES => erase::erase {
        body: takes::<EraseBuyer>(), answer: json::<Erasure>(), problems: &[P::Capacity], newer_problems: &[K::BuyerActive],
    }
    /// After a restore: brings back the shop's payments and refunds since the backup. Each counts once.
    CATCH_UP_PAYMENTS = "catchUpPayments" POST CATCH_UP_PAYMENTS => catch_up::take_payments {
        body: takes::<ShopPayments>(), answer: json::<CatchUpResults>(), problems: &[P::Refilling, P::Capacity],
        newer_problems: &[K::CatchUpState],
    }
    /// After a restore to a point: repeats steps that the backup has after that point. Each counts once.
    CATCH_UP_STEPS = "catchUpSteps" POST CATCH_UP_STEPS => catch_up::take_steps {
        body: takes::<LaterSteps>(), answer: json::<CatchUpResults>(), problems: &[P::Refilling, P::Capacity],
        newer_problems: &[K::CatchUpState],
    }
    /// Ends the catch-up after a restore, so that the cluster sells again.
    END_CATCH_UP = "endCatchUp" POST CATCH_UP_END => catch_up::end {
        body: Body::Optional(Schema::of::<EndCatchUp>()), answer: json::<CatchUpEnded>(), newer_problems: &[K::CatchUpState],
    }
}

#[rustfmt::skip]
const PART_PROBLEMS: &[P] = &[
    P::UnknownOrder, P::OrderState, P::UnknownSku, P::MoreThanLeft, P::IdempotencyKeyRequired, P::IdempotencyKeyReused, P::KeyInProgress,
    P::Capacity, P::Stale,
];

#[rustfmt::skip]
const CONFIRM_PROBLEMS: &[P] = &[
    P::UnknownOrder, P::OrderState, P::HoldExpired, P::UnknownSku, P::BuyerLimit, P::InsufficientStock, P::SoldOut, P::Refilling, P::Stale,
];
