//! `/v1/cluster/settings`: the replicated parameters, of which operators may change some.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{ClusterSettings, PatchSettings};
use holdfast_inventory::{Inventory, Millis, MoreParamsPatch, OperatorCommand, Params, ParamsPatch};
use http::StatusCode;

use crate::capacities;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::{body, json};

/// Shows the settings.
pub(crate) async fn read<P: Port>(caller: Caller<P>) -> Response {
    caller.catch_up_if_possible().await;
    caller.respond(answer(&caller))
}

/// Changes the settings. A patch that changes nothing writes no log entry.
pub(crate) async fn patch<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = change(&caller, request).await;
    caller.respond(outcome)
}

async fn change<P: Port>(caller: &Caller<P>, request: Request) -> Result<Response, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let (patch, more) = of_api(&json::parse(&bytes)?);
    caller.port.linearize().await.map_err(of_unavailable)?;
    caller.require_bootstrapped()?;
    let now = {
        let inventory = caller.port.inventory();
        (inventory.params().clone(), inventory.more_params())
    };
    let refused = |refusal| caller.upkeep_refused(refusal);
    let next = (now.0.patched(&patch).map_err(refused)?, now.1.patched(&more).map_err(refused)?);
    if next != now {
        caller.upkeep(OperatorCommand::SetParamsWith { patch, more }).await?;
    }
    answer(caller)
}

fn of_api(patch: &PatchSettings) -> (ParamsPatch, MoreParamsPatch) {
    let PatchSettings { max_plans_bytes, max_maps_bytes, max_erased_orders, .. } = *patch;
    let patch = ParamsPatch {
        max_orders: patch.max_orders,
        max_orders_per_buyer: patch.max_orders_per_buyer,
        max_skus: patch.max_skus,
        cancel_window: patch.cancel_window_ms.map(Millis),
        default_hold_ttl: patch.default_hold_ttl_ms.map(Millis),
        max_hold_ttl: patch.max_hold_ttl_ms.map(Millis),
    };
    (patch, MoreParamsPatch { max_plans_bytes, max_maps_bytes, max_erased_orders })
}

fn answer<P: Port>(caller: &Caller<P>) -> Result<Response, Reply> {
    caller.require_bootstrapped()?;
    let mut settings = to_api(&caller.port.inventory());
    settings.capacities = capacities::read(&caller.port);
    Ok(json_answer(StatusCode::OK, &settings))
}

fn to_api(inventory: &Inventory) -> ClusterSettings {
    let (params, records, mut shown) = (inventory.params(), inventory.gauges(), ClusterSettings::default());
    (shown.max_orders, shown.max_orders_per_buyer, shown.max_skus) = (params.max_orders, params.max_orders_per_buyer, params.max_skus);
    shown.cancel_window_ms = params.cancel_window.0;
    (shown.default_hold_ttl_ms, shown.max_hold_ttl_ms) = (params.default_hold_ttl.0, params.max_hold_ttl.0);
    let more = inventory.more_params();
    (shown.max_plans_bytes, shown.max_maps_bytes) = (Some(more.max_plans_bytes), Some(more.max_maps_bytes));
    shown.max_erased_orders = Some(more.max_erased_orders);
    shown.level = Some(inventory.level().0);
    shown.fixed = fixed(params).into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    (shown.remembered_orders, shown.skus, shown.index) =
        (records.keys + records.keyless_orders, inventory.sku_numbers().into(), inventory.last_index().0);
    shown
}

/// The name and value of every replicated parameter. Names are as in the configuration file, without the section.
pub fn params_by_name(params: &Params) -> Vec<(&'static str, u64)> {
    let changing = [
        ("max_orders", params.max_orders),
        ("max_orders_per_buyer", params.max_orders_per_buyer.into()),
        ("max_skus", params.max_skus.into()),
        ("cancel_window_ms", params.cancel_window.0),
        ("default_hold_ttl_ms", params.default_hold_ttl.0),
        ("max_hold_ttl_ms", params.max_hold_ttl.0),
    ];
    changing.into_iter().chain(fixed(params)).collect()
}

fn fixed(params: &Params) -> [(&'static str, u64); 12] {
    [
        ("idempotency_ttl_ms", params.idempotency_ttl.0),
        ("idempotency_after_end_ms", params.idempotency_after_end.0),
        ("buyer_retention_ms", params.buyer_retention.0),
        ("max_stock", params.max_stock),
        ("max_line_units", params.max_line_units.into()),
        ("max_lines", params.max_lines.into()),
        ("max_batch_requests", params.max_batch_requests.into()),
        ("max_entry_bytes", params.max_entry_bytes.into()),
        ("sweep_per_entry", params.sweep_per_entry.into()),
        ("pooled_below_per_node", params.pooled_below_per_node),
        ("sliced_above_per_node", params.sliced_above_per_node),
        ("state_hash_every", params.state_hash_every),
    ]
}
