//! `POST /v1/cluster/level`: raises the level of the cluster.

use axum::response::Response;
use holdfast_api::ClusterLevel;
use holdfast_inventory::Level;
use http::StatusCode;

use crate::app::level::refused;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::json_answer;

/// Raises the cluster to the newest level that this build knows. Refuses while a member runs an older build: it would stop at the first
/// entry that it cannot read.
pub(crate) async fn raise<P: Port>(caller: Caller<P>) -> Response {
    let raised = caller.port.raise_level(Level::NEWEST, caller.author()).await.map_err(|error| refused(error, "The level was not raised."));
    caller.respond(raised.map(|level| json_answer(StatusCode::OK, &ClusterLevel { level: level.0 })))
}
