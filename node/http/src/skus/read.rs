//! `GET /v1/skus` and `GET /v1/skus/{sku}`: list and read SKUs.

use axum::response::Response;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_api::{PageQuery, SkuList, paths};
use holdfast_inventory::SkuId;
use http::header::LINK;
use http::{HeaderValue, StatusCode};

use super::{command, reply};
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::paging::{bad_cursor, page_limit};
use crate::request::params::{PathParam, QueryOf};

/// Reads a SKU.
pub(crate) async fn read<P: Port>(caller: Caller<P>, name: PathParam) -> Response {
    caller.port.await_notice().await;
    let outcome = async { command::named(&caller, name.text()?).await }.await;
    caller.respond(outcome.and_then(|sku| reply::current(&caller, sku, StatusCode::OK)))
}

/// Lists SKUs in the order of their creation.
pub(crate) async fn list<P: Port>(caller: Caller<P>, query: QueryOf<PageQuery>) -> Response {
    caller.port.await_notice().await;
    let outcome = query.get().and_then(|query| page(&caller, &query));
    caller.respond(outcome)
}

fn page<P: Port>(app: &App<P>, query: &PageQuery) -> Result<Response, Reply> {
    let limit = page_limit(query.limit)?;
    let first = query.cursor.as_deref().map_or(Ok(0), str::parse::<u32>);
    let first = first.map_err(|_| bad_cursor())?;
    let now = app.port.time().now;
    let (skus, next, stamp) = {
        let inventory = app.port.inventory();
        // Removed SKUs leave gaps in the numbers.
        let mut found = (first..inventory.sku_numbers()).filter_map(|id| inventory.sku(SkuId(id)));
        let skus: Vec<_> = found.by_ref().take(limit).map(|sku| reply::to_api(sku, &inventory, now)).collect();
        let next = found.next().map(|sku| sku.id.0.to_string());
        (skus, next, inventory.clock())
    };
    let link = next.as_deref().map(|next| format!("<{}?limit={limit}&cursor={next}>; rel=\"next\"", paths::SKUS));
    let mut response = json_answer(StatusCode::OK, &SkuList { skus, next });
    response.headers_mut().insert(HOLDFAST_STAMP, HeaderValue::from(stamp.0));
    if let Some(link) = link.and_then(|link| HeaderValue::try_from(link).ok()) {
        response.headers_mut().insert(LINK, link);
    }
    Ok(response)
}
