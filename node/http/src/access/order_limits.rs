//! `/v1/limits`: reads and changes the rate limits on orders.

use std::collections::BTreeMap;
use std::fmt::Display;

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::limits::MAX_STANDING_SKUS;
use holdfast_api::{Limits, PatchLimits};
use holdfast_inventory::{AuditAction, MAX_ACTION_BYTES};
use holdfast_node_access::PolicyRefusal;
use http::StatusCode;

use crate::gate::Caller;
use crate::port::Port;
use crate::reply::capacity_problems::of_policy;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::text::normal;
use crate::request::{body, json};

/// Shows the limits.
pub(crate) async fn read<P: Port>(caller: Caller<P>) -> Response {
    caller.catch_up_if_possible().await;
    caller.respond(caller.order_limits().map(|limits| json_answer(StatusCode::OK, &limits)))
}

/// Changes the limits.
pub(crate) async fn patch<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let changed = change(&caller, request).await;
    caller.respond(changed.map(|limits| json_answer(StatusCode::OK, &limits)))
}

async fn change<P: Port>(caller: &Caller<P>, request: Request) -> Result<Limits, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let mut patch: PatchLimits = json::parse(&bytes)?;
    patch.standing = of_known_skus(caller, patch.standing).await?;
    let changed = caller.change_policy(action(&patch), |policy, _| {
        let next = caller.without_ended_skus(policy)?.patch_limits(&patch)?;
        let limits = next.limits();
        Ok((next, limits))
    });
    Ok(changed.await?.given)
}

type Standings = BTreeMap<String, Option<u32>>;

/// Normalizes the SKU names in `standings`. Refuses an unknown name, because a minimum standing on a misspelt SKU would protect nothing.
async fn of_known_skus<P: Port>(caller: &Caller<P>, standings: Standings) -> Result<Standings, Reply> {
    if standings.values().flatten().count() > MAX_STANDING_SKUS {
        return Err(of_policy(&PolicyRefusal::TooManyStandings));
    }
    if !standings.is_empty() {
        caller.port.linearize().await.map_err(of_unavailable)?;
    }
    let known = |(name, least): (String, Option<u32>)| {
        let name = normal(&name).map_err(|error| Reply::malformed_at("/standing", format!("The SKU {error}.")))?;
        let is_unknown = least.unwrap_or(0) > 0 && caller.port.inventory().sku_id(&name).is_none();
        if is_unknown { Err(Reply::unknown_sku(&name)) } else { Ok((name.into_owned(), least)) }
    };
    // Insert one by one: `collect` would first copy all entries into a temporary vector.
    let mut named = Standings::new();
    for standing in standings {
        named.extend([known(standing)?]);
    }
    Ok(named)
}

/// Describes a patch for the audit log, which truncates long descriptions.
fn action(patch: &PatchLimits) -> AuditAction {
    fn set(name: &str, value: Option<impl Display>) -> String {
        value.map_or_else(|| format!("{name}=off"), |value| format!("{name}={value}"))
    }
    let rates = [("buyer", patch.buyer), ("address", patch.address), ("key", patch.key)];
    let mut changes: Vec<_> = rates.into_iter().filter_map(|(name, rate)| Some(set(name, rate?))).collect();
    changes.extend(patch.one_at_a_time.map(|is_on| set("one-at-a-time", is_on.then_some("on"))));
    changes.extend(patch.puzzle_bits.map(|bits| set("puzzle", bits)));
    changes.extend(patch.standing.iter().take(MAX_ACTION_BYTES).map(|(sku, least)| set(&format!("standing {sku}"), *least)));
    AuditAction::new("limit change", "", &changes.join(", "))
}
