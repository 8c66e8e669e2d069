//! `GET /v1/skus/{sku}/availability`: how many units are left.
//!
//! Like an order, this call answers "sold out" only from fresh state. Otherwise the node first asks for a freshness proof, and answers
//! `stale` if none comes.
//!
//! Caches may answer for the node for a second while there is something to buy: if the units are gone by then, the order says so. That there
//! is nothing to buy is always said by a node, because a buyer who reads it gives up.

use axum::response::Response;
use holdfast_api::ProblemType;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_api::{Availability, AvailabilityQuery, Consistency, SaleState, Time};
use holdfast_inventory::{SkuId, Stamp};
use http::header::CACHE_CONTROL;
use http::{HeaderValue, StatusCode};

use crate::app::App;
use crate::gate::Caller;
use crate::gate::endpoints;
use crate::line::board;
use crate::port::{Port, Unavailable};
use crate::reply::{NO_STORE, Reply, json_answer, problem};
use crate::request::params::{PathParam, QueryOf};
use crate::skus::{command, reply};
use crate::spec::response_headers::STAMP;
use crate::spec::{Listener, Permission, json, query};

endpoints! {
    /// Reads how many units of a SKU are left.
    READ_AVAILABILITY = "readAvailability" GET AVAILABILITY => availability {
        listener: Listener::Both, may: Permission::Anyone, query: query::<AvailabilityQuery>(), answer: json::<Availability>(), sends: &[STAMP],
        problems: &[ProblemType::UnknownSku, ProblemType::NoLeader, ProblemType::Stale],
    }
}

/// Reads how many units of a SKU are left.
pub(crate) async fn availability<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<AvailabilityQuery>) -> Response {
    let outcome = async { run(&caller, name.text()?, query.get()?.consistency).await }.await;
    caller.respond(outcome)
}

async fn run<P: Port>(app: &App<P>, name: &str, consistency: Consistency) -> Result<Response, Reply> {
    if consistency == Consistency::Linearizable {
        let asked_at = app.port.time().earliest();
        app.port.linearize().await.map_err(problem::of_unavailable)?;
        return Ok(answer(&read(app, command::named(app, name).await?, Some(asked_at))?, NO_STORE));
    }
    let sku = command::named(app, name).await?;
    let now = local(app, sku).await?;
    Ok(answer(&now, cached_for(&now)))
}

/// Reads the node's own state. It may be slightly behind, except when it shows that nothing is left.
pub(crate) async fn local<P: Port>(app: &App<P>, sku: SkuId) -> Result<Availability, Reply> {
    app.port.await_notice().await;
    // Checked before the state is read: a proof that arrives in between does not cover what was read.
    let is_fresh = app.port.is_fresh();
    let now = read(app, sku, app.port.fresh_as_of())?;
    if !now.sold_out || is_fresh {
        return Ok(now);
    }
    if !app.port.ask_freshness().await {
        return Err(problem::of_unavailable(Unavailable::Stale));
    }
    read(app, sku, app.port.fresh_as_of())
}

/// `proven` is a cluster time up to which the state is proven complete. The stamp of its last entry is another one.
fn read<P: Port>(app: &App<P>, sku: SkuId, proven: Option<Stamp>) -> Result<Availability, Reply> {
    let now = app.port.time().now;
    let inventory = app.port.inventory();
    // The number may be that of a removed SKU whose name another one has by now.
    let of_that_name = || inventory.sku(inventory.sku_id(inventory.sku_or_removed(sku)?.name.as_str())?);
    let sku = inventory.sku(sku).or_else(of_that_name).ok_or_else(|| command::removed(&inventory, sku))?;
    let available = sku.available();
    Ok(Availability {
        sku: sku.name.as_str().to_owned(),
        available,
        held: sku.held,
        sold_out: available == 0,
        is_final: available == 0 && sku.held == 0,
        state: reply::sale_state(&sku.view(None), now),
        opens_at: sku.settings.opens_at.map(|stamp| Time(stamp.0)),
        index: inventory.last_index().0,
        as_of_ms: proven.unwrap_or_default().max(inventory.clock()).0,
        title: sku.settings.title.as_deref().map(str::to_owned),
        per_buyer_limit: sku.settings.per_buyer_limit,
        hold_ttl_ms: Some(sku.settings.hold_ttl.0),
        waiting: board::waiting(&inventory, sku),
    })
}

/// The `Cache-Control` of an answer from the node's own state.
pub(crate) fn cached_for(now: &Availability) -> &'static str {
    if now.state == SaleState::Open && !now.sold_out { "max-age=1" } else { NO_STORE }
}

fn answer(body: &Availability, cached_for: &'static str) -> Response {
    let mut response = json_answer(StatusCode::OK, body);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(cached_for));
    response.headers_mut().insert(HOLDFAST_STAMP, HeaderValue::from(body.as_of_ms));
    response
}
