//! Answers: JSON for a success, a problem for everything else.
//!
//! | module | holds |
//! |---|---|
//! | `compressed` | pages and plans, with and without gzip |
//! | `problem_reply`, `direct`, `reroute`, `failure_log` | a problem as an HTTP answer, and in the log |
//! | `problem`, `capacity_problems`, `line_problems`, `sale_problems`, `seat_problems` | the problem for each refusal of the state machine |

pub(crate) mod capacity_problems;
mod change_problems;
pub(crate) mod compressed;
pub(crate) mod direct;
pub(crate) mod failure_log;
pub(crate) mod line_problems;
pub(crate) mod problem;
mod problem_reply;
pub(crate) mod reroute;
pub(crate) mod sale_problems;
pub(crate) mod seat_problems;

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use holdfast_api::OrderStatus;
use holdfast_inventory::Status;
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use http::{HeaderValue, StatusCode};
use serde::Serialize;

pub(crate) use problem_reply::{APPLY_BEFORE_POINTER, BUYER_SHARE, Reply};

const JSON: HeaderValue = HeaderValue::from_static(holdfast_api::headers::JSON);

/// An answer with a JSON body.
pub(crate) fn json_answer(status: StatusCode, body: &impl Serialize) -> Response {
    // Serializing the API's structs into memory does not fail.
    json_bytes(status, serde_json::to_vec(body).unwrap_or_default())
}

/// The default `Cache-Control`, because most responses change with every order. Only a few public reads can be cached.
pub(crate) const NO_STORE: &str = "no-store";

/// An answer with a body that is already JSON. No cache may store it.
pub(crate) fn json_bytes(status: StatusCode, body: impl Into<Bytes>) -> Response {
    let mut response = body.into().into_response();
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, JSON);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(NO_STORE));
    response
}

/// The API's status of an order.
pub(crate) fn status_word(status: Status) -> OrderStatus {
    match status {
        Status::Held { .. } => OrderStatus::Held,
        Status::Confirmed => OrderStatus::Confirmed,
        Status::Released => OrderStatus::Released,
        Status::Expired => OrderStatus::Expired,
        Status::Cancelled => OrderStatus::Cancelled,
    }
}
