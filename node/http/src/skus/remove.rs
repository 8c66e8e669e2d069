//! `DELETE /v1/skus/{sku}`: removes a SKU of which no order has units, and for which nobody waits in line.

use axum::response::{IntoResponse, Response};
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_inventory::Command;
use http::header::{CACHE_CONTROL, IF_MATCH};
use http::{HeaderMap, HeaderValue, StatusCode};

use super::if_match::IfMatch;
use super::{command, patch};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{NO_STORE, Reply};
use crate::request::params::PathParam;
use crate::request::text::normalized;

/// Removes a SKU. `If-Match` is optional: a caller with an outdated view can do little harm, because a SKU with held or sold units is never
/// removed.
pub(crate) async fn remove<P: Port>(caller: Caller<P>, name: PathParam, headers: HeaderMap) -> Response {
    let outcome = run(&caller, &name, &headers).await;
    caller.respond(outcome)
}

async fn run<P: Port>(app: &Caller<P>, name: &PathParam, headers: &HeaderMap) -> Result<Response, Reply> {
    let name = name.text()?;
    let if_match = |sku| headers.contains_key(IF_MATCH).then(|| IfMatch::read(headers, sku)).transpose();
    if_match(None)?;
    let sku = command::named(app, name).await?;
    match if_match(Some(sku))? {
        None | Some(IfMatch::Any) => command::run(app, name, Command::RemoveSku { sku, if_version: None }).await?,
        Some(versions) => {
            let remove = |version| Command::RemoveSku { sku, if_version: Some(version) };
            patch::send(app, name, sku, &versions, remove).await?
        }
    };
    let _made_up_for_later = app.drop_standing(&normalized(name)).await;
    let stamp = app.port.inventory().clock();
    let mut response = (StatusCode::NO_CONTENT, [(CACHE_CONTROL, NO_STORE)]).into_response();
    response.headers_mut().insert(HOLDFAST_STAMP, HeaderValue::from(stamp.0));
    Ok(response)
}
