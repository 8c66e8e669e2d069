//! Writes the response that contains one page of an order list.

use axum::response::Response;
use bytes::{BufMut, BytesMut};
use holdfast_api::{OrderFacts, OrderSearch, Time, paths};
use holdfast_inventory::SkuId;
use http::header::LINK;
use http::{HeaderValue, StatusCode};

use super::{CurrentPage, Row};
use crate::app::App;
use crate::orders::order_json::OrderView;
use crate::orders::search::Searched;
use crate::orders::{find, reply};
use crate::port::Port;
use crate::reply::{Reply, json_bytes};

/// Writes an [`OrderPage`](holdfast_api::OrderPage) without serde, so that stored metadata can be copied into it unparsed.
pub(super) fn answer<P: Port>(app: &App<P>, asked: &OrderSearch, page: &CurrentPage, facts: &[OrderFacts]) -> Result<Response, Reply> {
    let id_codec = app.id_codec()?;
    let mut body = BytesMut::with_capacity(page.orders.len() * OrderView::USUAL_BYTES);
    body.put_slice(b"{\"orders\":[");
    let retired: Vec<Vec<SkuId>> = {
        let inventory = app.port.inventory();
        page.orders.iter().map(|row| find::retired_skus(&inventory, &row.order.lines)).collect()
    };
    for (place, (Row { order, options, status, index, .. }, retired)) in page.orders.iter().zip(&retired).enumerate() {
        body.put_slice(if place == 0 { b"" } else { b"," });
        let id = id_codec.order_id(order.at);
        let view = OrderView { options, retired, ..reply::view(app, &id, order, options.seats(), *status, *index) };
        view.write(&mut body, &view.names(app));
    }
    for (place, Row { order, options, status, index, .. }) in page.unknown.iter().enumerate() {
        body.put_slice(if place == 0 { b"],\"unknown\":[" } else { b"," });
        let id = id_codec.order_id(order.at);
        let view = OrderView { options, ..reply::view(app, &id, order, options.seats(), *status, *index) };
        view.write_unknown(&mut body, &view.names(app));
    }
    body.put_u8(b']');
    if !page.gaps.is_empty() {
        body.put_slice(b",\"gaps\":");
        body.put_slice(&serde_json::to_vec(&page.gaps).map_err(|_| Reply::internal())?);
    }
    if let Some(begin) = app.history_begin().filter(|_| page.next.is_none()) {
        body.put_slice(b",\"history_begin\":");
        body.put_slice(&serde_json::to_vec(&begin).map_err(|_| Reply::internal())?);
    }
    if let Some(Searched { orders, back_to }) = page.searched {
        body.put_slice(format!(r#","searched":{orders}"#).as_bytes());
        body.put_slice(back_to.map_or_default(|stamp| format!(r#","searched_back_to":"{}""#, Time(stamp.0))).as_bytes());
    }
    if !facts.is_empty() {
        body.put_slice(b",\"facts\":");
        body.put_slice(&serde_json::to_vec(facts).map_err(|_| Reply::internal())?);
    }
    let next = page.next.map(|before| id_codec.order_id(before));
    body.put_slice(next.as_ref().map_or_else(|| "}".to_owned(), |cursor| format!(r#","next":"{cursor}"}}"#)).as_bytes());
    let link = next.as_deref().map(|cursor| next_link(asked, cursor));
    let mut response = json_bytes(StatusCode::OK, body);
    if let Some(link) = link.and_then(|link| HeaderValue::try_from(link).ok()) {
        response.headers_mut().insert(LINK, link);
    }
    Ok(response)
}

/// The `Link` header of the next page: the same query with the next cursor.
fn next_link(asked: &OrderSearch, cursor: &str) -> String {
    let named = [
        ("sku", asked.sku.clone()),
        ("buyer", asked.buyer.clone()),
        ("reference", asked.reference.clone()),
        ("status", asked.status.map(|status| status.word().to_owned())),
        ("limit", asked.limit.map(|limit| limit.to_string())),
        ("q", asked.q.clone()),
        ("facts", asked.facts.then(|| "true".to_owned())),
        ("cursor", Some(cursor.to_owned())),
    ];
    let pairs = named.iter().filter_map(|(name, value)| Some(format!("{name}={}", paths::encode(value.as_deref()?))));
    format!("<{}?{}>; rel=\"next\"", paths::ORDERS, pairs.collect::<Vec<_>>().join("&"))
}
