//! `GET /v1/skus/{sku}/map`: which seats are free for a journey.
//!
//! As with `availability`, caches may keep the response for a second if a seat is free. "No seat is free" is reported only from fresh
//! state.

use std::future::ready;

use axum::response::Response;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_api::{MapQuery, SeatBits, SeatMap};
use holdfast_inventory::{SkuId, Stamp};
use http::header::CACHE_CONTROL;
use http::{HeaderValue, StatusCode};

use crate::app::App;
use crate::app::builds::News;
use crate::availability::{BRIEFLY, read_as_asked};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{NO_STORE, Reply, json_answer, seat_problems};
use crate::request::params::{PathParam, QueryOf};
use crate::request::seats::Ends;
use crate::skus::{command, name_of};

/// Returns which seats of a SKU are free.
pub(crate) async fn read<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<MapQuery>) -> Response {
    let outcome = async { run(&caller, name.text()?, &query.get()?).await }.await;
    caller.respond(outcome)
}

async fn run<P: Port>(app: &App<P>, name: &str, query: &MapQuery) -> Result<Response, Reply> {
    let news = |map: &SeatMap| if map.available == 0 { News::SoldOut } else { News::OnSale };
    let (map, is_local) =
        read_as_asked(app, name, query.consistency, |sku, complete_until| ready(look(app, sku, query, complete_until)), news).await?;
    let mut response = json_answer(StatusCode::OK, &map);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(if is_local && map.available > 0 { BRIEFLY } else { NO_STORE }));
    response.headers_mut().insert(HOLDFAST_STAMP, HeaderValue::from(map.as_of_ms));
    Ok(response)
}

/// Reads the seat map from this node's state, which includes everything acknowledged up to the cluster time `complete_until`.
fn look<P: Port>(app: &App<P>, sku: SkuId, query: &MapQuery, complete_until: Stamp) -> Result<SeatMap, Reply> {
    let inventory = app.port.inventory();
    let name = name_of(&inventory, sku);
    let seating = inventory.seating(sku).ok_or_else(|| seat_problems::no_plan(&name, "path"))?;
    let journey = Ends { from: query.from.as_deref(), to: query.to.as_deref() }.journey("query", &name, &seating)?;
    let map = inventory.seat_map(sku, journey).ok_or_else(|| command::removed(&inventory, sku))?;
    let mut shown = SeatMap::default();
    (shown.sku, shown.plan) = (name_of(&inventory, seating.map), seating.plan.id().to_string());
    (shown.seats, shown.available) = (seating.plan.seat_count(), map.count);
    (shown.from, shown.to) = seating.ends(journey).map(|(from, to)| (from.to_owned(), to.to_owned())).unzip();
    (shown.index, shown.as_of_ms) = (inventory.last_index().0, complete_until.max(inventory.clock()).0);
    (shown.free, shown.blocked) = (SeatBits::from_bytes(map.free), query.blocked.then(|| SeatBits::from_bytes(map.blocked)));
    shown.held = query.held.then(|| SeatBits::from_bytes(map.held));
    Ok(shown)
}
