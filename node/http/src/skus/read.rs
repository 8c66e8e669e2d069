//! `GET /v1/skus` and `GET /v1/skus/{sku}`: list and read SKUs.

use axum::response::Response;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_api::{SkuPage, SkuQuery, paths};
use holdfast_inventory::{SkuId, Stamp};
use http::header::LINK;
use http::{HeaderValue, StatusCode};

use super::{command, in_sale, reply};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::SKUS_PER_LOCK;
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
pub(crate) async fn list<P: Port>(caller: Caller<P>, query: QueryOf<SkuQuery>) -> Response {
    caller.port.await_notice().await;
    let outcome = async { answer(&caller, &query.get()?).await }.await;
    caller.respond(outcome)
}

async fn answer<P: Port>(app: &App<P>, query: &SkuQuery) -> Result<Response, Reply> {
    let (limit, (page, stamp)) = (page_limit(query.limit)?, page(app, query).await?);
    let mut response = json_answer(StatusCode::OK, &page);
    response.headers_mut().insert(HOLDFAST_STAMP, HeaderValue::from(stamp.0));
    if let Some(link) = page.next.and_then(|next| HeaderValue::try_from(next_link(query, limit, &next)).ok()) {
        response.headers_mut().insert(LINK, link);
    }
    Ok(response)
}

/// A page of the list, and the cluster time at which it was read.
pub(crate) async fn page<P: Port>(app: &App<P>, query: &SkuQuery) -> Result<(SkuPage, Stamp), Reply> {
    let limit = page_limit(query.limit)?;
    let first = query.cursor.as_deref().map_or(Ok(0), str::parse::<u32>);
    let first = first.map_err(|_| bad_cursor())?;
    let mut found = if let Some(name) = &query.sale {
        let sale = in_sale::known_sale(app, name, "query/sale").await?;
        let under = app.port.inventory().skus_under(sale);
        find(app, under.into_iter().filter(|id| id.0 >= first), query, limit + 1)
    } else {
        let end = app.port.inventory().sku_numbers();
        find(app, (first..end).map(SkuId), query, limit + 1)
    };
    let (now, mut page) = (app.port.time().now, SkuPage::default());
    page.next = found.get(limit).map(|id| id.0.to_string());
    found.truncate(limit);
    let stamp = {
        let inventory = app.port.inventory();
        page.skus = found.into_iter().filter_map(|id| inventory.sku(id)).map(|sku| reply::to_api(sku, &inventory, now)).collect();
        inventory.clock()
    };
    Ok((page, stamp))
}

/// Returns up to `most` of the `ids` whose SKUs exist and match `query.kind`. Releases the state's lock regularly, so as not to delay
/// apply.
fn find<P: Port>(app: &App<P>, ids: impl Iterator<Item = SkuId>, query: &SkuQuery, most: usize) -> Vec<SkuId> {
    let (mut ids, mut found) = (ids.peekable(), Vec::new());
    while found.len() < most && ids.peek().is_some() {
        let inventory = app.port.inventory();
        let group = ids.by_ref().take(SKUS_PER_LOCK as usize).filter_map(|id| inventory.sku(id));
        let wanted = group.filter(|sku| query.kind.is_none_or(|kind| kind == reply::kind(sku)));
        found.extend(wanted.map(|sku| sku.id).take(most - found.len()));
    }
    found
}

/// The `Link` header of the next page: the same query with the next cursor.
fn next_link(query: &SkuQuery, limit: usize, cursor: &str) -> String {
    let sale = query.sale.as_deref().map_or_default(|sale| format!("sale={}&", paths::encode(sale)));
    let kind = query.kind.map_or_default(|kind| format!("kind={kind}&"));
    format!("<{}?{sale}{kind}limit={limit}&cursor={cursor}>; rel=\"next\"", paths::SKUS)
}
