//! `/v1/cluster/settings`: the replicated parameters, of which operators may change six.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{ClusterSettings, PatchSettings};
use holdfast_inventory::{Inventory, Millis, OperatorCommand, Params, ParamsPatch};
use http::StatusCode;

use crate::gate::Caller;
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::{body, json};

/// Shows the settings.
pub(crate) async fn read<P: Port>(caller: Caller<P>) -> Response {
    // So that a change at another node shows. Without a leader the node answers with what it knows.
    let _current = caller.port.linearize().await;
    caller.respond(answer(&caller))
}

/// Changes the settings. A patch that changes nothing is not logged, and raises no level.
pub(crate) async fn patch<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = change(&caller, request).await;
    caller.respond(outcome)
}

async fn change<P: Port>(caller: &Caller<P>, request: Request) -> Result<Response, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let patch = of_api(&json::parse(&bytes)?);
    caller.port.linearize().await.map_err(of_unavailable)?;
    caller.seal()?;
    let now = caller.port.inventory().params().clone();
    if now.patched(&patch).map_err(|refusal| caller.upkeep_refused(refusal))? != now {
        caller.upkeep(OperatorCommand::SetParams(patch)).await?;
    }
    answer(caller)
}

fn of_api(patch: &PatchSettings) -> ParamsPatch {
    ParamsPatch {
        max_orders: patch.max_orders,
        max_orders_per_buyer: patch.max_orders_per_buyer,
        max_skus: patch.max_skus,
        cancel_window: patch.cancel_window_ms.map(Millis),
        default_hold_ttl: patch.default_hold_ttl_ms.map(Millis),
        max_hold_ttl: patch.max_hold_ttl_ms.map(Millis),
    }
}

fn answer<P: Port>(caller: &Caller<P>) -> Result<Response, Reply> {
    // Before the bootstrap the state has only defaults.
    caller.seal()?;
    let settings = to_api(&caller.port.inventory());
    Ok(json_answer(StatusCode::OK, &settings))
}

fn to_api(inventory: &Inventory) -> ClusterSettings {
    let (params, records, mut shown) = (inventory.params(), inventory.gauges(), ClusterSettings::default());
    (shown.max_orders, shown.max_orders_per_buyer, shown.max_skus) = (params.max_orders, params.max_orders_per_buyer, params.max_skus);
    shown.cancel_window_ms = params.cancel_window.0;
    (shown.default_hold_ttl_ms, shown.max_hold_ttl_ms) = (params.default_hold_ttl.0, params.max_hold_ttl.0);
    shown.fixed = fixed(params).into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    (shown.remembered_orders, shown.skus, shown.index) =
        (records.keys + records.keyless_orders, inventory.sku_numbers().into(), inventory.last_index().0);
    shown
}

/// Every replicated parameter with its key in the configuration file, without the section.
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
