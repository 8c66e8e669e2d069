//! The endpoints for seating plans and seat maps. The module `orders` sells seats, and the module `skus` assigns plans and blocks seats.

mod add_plan;
mod map;
mod read_plan;
mod remove_plan;

#[cfg(any(test, feature = "fuzzing"))]
pub(crate) use add_plan::parse as parse_plan;

use holdfast_api::limits::{MAX_BLOCK_SEATS, MAX_PARTY_SEATS, MAX_ROW_SEATS, MAX_STOPS};
use holdfast_api::{MapQuery, NewPlan, Plan, PlanSummary, ProblemKind as K, ProblemType as P, RemovePlanQuery, SeatMap};
use holdfast_inventory as core;

use crate::gate::endpoints;
use crate::spec::Listener::Both;
use crate::spec::response_headers::STAMP;
use crate::spec::{Permission, json, query, takes};

const _: () = assert!(MAX_PARTY_SEATS == core::MAX_PARTY as usize && MAX_ROW_SEATS == core::MAX_ROW_SEATS);
const _: () = assert!(MAX_STOPS == core::MAX_LEGS + 1 && MAX_BLOCK_SEATS == core::MAX_BLOCK_SEATS);

endpoints! {
    /// Adds a seating plan. The same plan again gets the same id.
    ADD_PLAN = "addPlan" POST PLANS => add_plan::add {
        may: Permission::Manage, body: takes::<NewPlan>(), answer: json::<PlanSummary>(), problems: &[P::Capacity],
    }
    /// Reads a seating plan. Caches may keep it for ever.
    READ_PLAN = "readPlan" GET PLAN => read_plan::read {
        listener: Both, may: Permission::Anyone, answer: json::<Plan>(), problems: &[P::Overloaded], newer_problems: &[K::UnknownPlan],
    }
    /// Removes a plan that no live SKU has.
    REMOVE_PLAN = "removePlan" DELETE PLAN => remove_plan::remove {
        query: query::<RemovePlanQuery>(), status: 204, problems: &[P::Stale], newer_problems: &[K::UnknownPlan, K::PlanInUse],
    }
    /// Reads which seats are free for a journey. Caches may keep the answer for a second, unless no seat is free.
    READ_MAP = "readMap" GET MAP => map::read {
        listener: Both, may: Permission::Anyone, query: query::<MapQuery>(), answer: json::<SeatMap>(), sends: &[STAMP],
        problems: &[P::UnknownSku, P::NoLeader, P::Overloaded], newer_problems: &[K::UnknownStop, K::NoPlan],
    }
}
