//! `POST /v1/skus/{sku}/close` and `/open`: stop and resume a sale immediately.

use axum::response::Response;
use holdfast_inventory::Command;
use http::StatusCode;

use super::{command, reply};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::params::PathParam;

/// Stops the sale.
pub(crate) async fn close<P: Port>(caller: Caller<P>, name: PathParam) -> Response {
    let outcome = set(&caller, &name, false).await;
    caller.respond(outcome)
}

/// Resumes the sale.
pub(crate) async fn open<P: Port>(caller: Caller<P>, name: PathParam) -> Response {
    let outcome = set(&caller, &name, true).await;
    caller.respond(outcome)
}

async fn set<P: Port>(app: &Caller<P>, name: &PathParam, open: bool) -> Result<Response, Reply> {
    let name = name.text()?;
    let sku = command::named(app, name).await?;
    let done = command::run(app, name, Command::SetSale { sku, open }).await?;
    reply::current(app, done.sku, StatusCode::OK)
}
