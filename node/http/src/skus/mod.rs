//! The calls for SKUs.

mod adjust;
pub(crate) mod audit;
mod block;
pub(crate) mod call_off;
pub(crate) mod command;
mod counts;
mod create;
pub(crate) mod halt;
pub(crate) mod if_match;
mod in_sale;
mod joining;
mod moved;
mod patch;
pub(crate) mod presales;
pub(crate) mod read;
mod remove;
pub(crate) mod reply;
mod retire;
mod sale;
mod same_seats;
pub(crate) mod seating;
mod set_stock;
mod settings;

pub(crate) use command::{all_known as known_skus, known as known_sku, run_adding};
pub(crate) use reply::{is_large_sale, is_on_train, is_unlimited, kind, name_of, sale_above, sale_state, state_word, upwards};

use holdfast_api::{
    AuditInfo, AuditPage, CallOff, CallOffInfo, NewAdjustment, NewSku, PageQuery, Postpone, ProblemKind as K, ProblemType as P, RetireSku,
    Retirement, SkuInfo, SkuPage, SkuPatch, SkuQuery,
};

use crate::gate::endpoints;
use crate::spec::response_headers::{ETAG, LINK, LOCATION, REPLAYED, STAMP};
use crate::spec::{Body, Header, Permission, Schema, json, query, takes};

/// The problems of every call that names a SKU. Before a node calls a name unknown, it waits for a read index, and answers `stale` if none
/// comes.
const NAMES_SKU: &[P] = &[P::UnknownSku, P::Stale];

endpoints! {
    /// Creates a SKU: goods, or a sale over other SKUs.
    CREATE_SKU = "createSku" POST SKUS => create::create {
        may: Permission::Manage, body: takes::<NewSku>(), status: 201, answer: json::<SkuInfo>(), sends: &[STAMP, ETAG, LOCATION],
        problems: &[P::SkuExists, P::UnknownSku, P::Stale, P::Capacity], newer_problems: &[K::SaleRule, K::UnknownPlan, K::CatchUpState],
    }
    /// Lists SKUs in the order of their creation.
    LIST_SKUS = "listSkus" GET SKUS => read::list {
        may: Permission::Browse, query: query::<SkuQuery>(), answer: json::<SkuPage>(), sends: &[STAMP, LINK], problems: NAMES_SKU,
        newer_problems: &[K::SaleRule],
    }
    /// Reads a SKU.
    READ_SKU = "readSku" GET SKU => read::read {
        may: Permission::Browse, answer: json::<SkuInfo>(), sends: &[STAMP, ETAG], problems: NAMES_SKU,
    }
    /// Changes the settings of a SKU if they still have the version in If-Match.
    PATCH_SKU = "patchSku" PATCH SKU => patch::patch {
        may: Permission::Manage,
        headers: &[Header::IfMatch], body: takes::<SkuPatch>(), answer: json::<SkuInfo>(), sends: &[STAMP, ETAG],
        problems: &[P::UnknownSku, P::Stale, P::IfMatchRequired, P::VersionStale, P::LineFixed, P::SkuInUse],
        newer_problems: &[K::SaleRule, K::UnknownPlan],
    }
    /// Removes a SKU of which no order has units, and for which nobody waits in the queue. Its name is free again.
    REMOVE_SKU = "removeSku" DELETE SKU => remove::remove {
        may: Permission::Manage, headers: &[Header::IfMatchOptional], status: 204, sends: &[STAMP],
        problems: &[P::UnknownSku, P::Stale, P::SkuInUse], newer_problems: &[K::SaleRule],
    }
    /// Retires a closed SKU without holds, for good. Its name is free again, and its orders can still be cancelled.
    RETIRE_SKU = "retireSku" POST RETIRE => retire::retire {
        may: Permission::Manage, headers: &[Header::IfMatchOptional],
        body: Body::Optional(Schema::of::<RetireSku>()), answer: json::<Retirement>(),
        problems: &[P::UnknownSku, P::Stale], newer_problems: &[K::SkuActive],
    }
    /// Adds, removes or sets stock, or blocks or unblocks seats, once per idempotency key.
    ADJUST_STOCK = "adjustStock" POST ADJUSTMENTS => adjust::adjust {
        may: Permission::Manage,
        headers: &[Header::Key, Header::IfMatchOptional], body: takes::<NewAdjustment>(), answer: json::<SkuInfo>(), sends: &[STAMP, ETAG, REPLAYED],
        problems: &[
            P::IdempotencyKeyRequired, P::UnknownSku, P::Stale, P::IdempotencyKeyReused, P::AdjustmentRefused, P::Capacity,
            P::Refilling,
        ],
        newer_problems: &[K::SeatTaken, K::UnknownSeat, K::NoPlan, K::StockStale],
    }
    /// Stops the sale of a SKU immediately.
    CLOSE_SKU = "closeSku" POST CLOSE => sale::close {
        may: Permission::Manage, headers: &[Header::IfMatchOptional], answer: json::<SkuInfo>(), sends: &[STAMP, ETAG], problems: NAMES_SKU,
    }
    /// Opens the sale of a SKU again immediately. A pause stays. A called-off SKU needs `end_call_off` or `only_close`.
    OPEN_SKU = "openSku" POST OPEN => sale::open {
        may: Permission::Manage, headers: &[Header::IfMatchOptional, Header::KeyOfOpening], answer: json::<SkuInfo>(),
        body: Body::Optional(Schema::of::<holdfast_api::OpenSku>()), sends: &[STAMP, ETAG],
        problems: &[P::UnknownSku, P::Stale], newer_problems: &[K::SaleRule],
    }
    /// Pauses a sale: it takes no order and makes no offer. Its holds can be paid, and do not expire.
    PAUSE_SKU = "pauseSku" POST PAUSE => halt::pause {
        may: Permission::Manage, headers: &[Header::IfMatchOptional], answer: json::<SkuInfo>(), sends: &[STAMP, ETAG],
        problems: &[P::UnknownSku, P::Stale], newer_problems: &[K::SaleRule],
    }
    /// Ends a pause. Each hold gets the pause's length added.
    RESUME_SKU = "resumeSku" POST RESUME => halt::resume {
        may: Permission::Manage, headers: &[Header::IfMatchOptional], answer: json::<SkuInfo>(), sends: &[STAMP, ETAG],
        problems: &[P::UnknownSku, P::Stale], newer_problems: &[K::SaleRule],
    }
    /// Puts a sale off: its opening, closing and presales move together, and its queue keeps every place.
    POSTPONE_SKU = "postponeSku" POST POSTPONE => halt::postpone {
        may: Permission::Manage, headers: &[Header::IfMatchOptional], body: takes::<Postpone>(),
        answer: json::<SkuInfo>(), sends: &[STAMP, ETAG],
        problems: &[P::UnknownSku, P::Stale],
    }
    /// Calls a sale off: nobody can order, join or pay any more. With `"orders":"refund"` the cluster then cancels its orders.
    CALL_OFF_SKU = "callOffSku" POST CALL_OFF => call_off::call_off {
        may: Permission::Manage, headers: &[Header::IfMatchOptional], body: Body::Optional(Schema::of::<CallOff>()),
        answer: json::<SkuInfo>(), sends: &[STAMP, ETAG], problems: &[P::UnknownSku, P::Stale], newer_problems: &[K::SaleRule],
    }
    /// Shows how far a call-off is, and what happens to each item (linearizable).
    READ_CALL_OFF = "readCallOff" GET CALL_OFF => call_off::read {
        may: Permission::ReadSales, answer: json::<CallOffInfo>(), problems: &[P::UnknownSku, P::NoLeader, P::Stale],
    }
    /// Shows where every unit of a SKU is (linearizable).
    AUDIT_SKU = "auditSku" GET AUDIT => audit::audit {
        may: Permission::ReadSales, answer: json::<AuditInfo>(), sends: &[STAMP], problems: &[P::UnknownSku, P::NoLeader, P::Stale],
    }
    /// Audits all SKUs, in the order of their creation (linearizable).
    LIST_AUDITS = "listAudits" GET AUDITS => audit::list {
        may: Permission::ReadSales, query: query::<PageQuery>(), answer: json::<AuditPage>(), problems: &[P::NoLeader, P::Stale],
    }
}
