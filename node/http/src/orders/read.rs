//! `GET /v1/orders/{id}`: reads an order, on any node.

use axum::response::Response;

use super::{find, reply};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::params::PathParam;

/// Reads an order. Waits for a bounded time if this node has not applied the order's entry yet.
pub(crate) async fn read<P: Port>(caller: Caller<P>, id: PathParam) -> Response {
    let outcome = run(&caller, &id).await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, id: &PathParam) -> Result<Response, Reply> {
    let order = reply::named(caller, id.text()?)?;
    caller.port.await_notice().await;
    reply::found(caller, &find::find_whole(caller, order).await?)
}
