//! `/livez`, `/readyz` and `/v1/time`. The node answers them by itself.

use axum::response::Response;
use holdfast_api::{Health, ServerTime};
use http::StatusCode;

use crate::gate::Caller;
use crate::port::Port;
use crate::reply::json_answer;

/// Answers 200 while the process runs.
pub(crate) async fn livez<P: Port>(caller: Caller<P>) -> Response {
    json_answer(StatusCode::OK, &health(&caller))
}

/// Answers 200 if the node can accept orders now, otherwise 503 with the reason.
pub(crate) async fn readyz<P: Port>(caller: Caller<P>) -> Response {
    let health = health(&caller);
    json_answer(if health.ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }, &health)
}

/// Cluster time as this node estimates it.
pub(crate) async fn time<P: Port>(caller: Caller<P>) -> Response {
    let time = caller.port.time();
    json_answer(StatusCode::OK, &ServerTime { now_ms: time.now.0, error_bound_ms: time.error.0 })
}

fn health<P: Port>(caller: &Caller<P>) -> Health {
    match caller.readiness() {
        Ok(()) => Health { ready: true, reason: None },
        Err(reason) => Health { ready: false, reason: Some(reason) },
    }
}
