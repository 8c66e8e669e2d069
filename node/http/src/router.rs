//! All endpoints together: the routers, and the documents that describe them.
//!
//! The axum state of each router is the `Gate`, which keeps its reference to the node private. So a handler can reach the node only through
//! the `Caller` that the gate gives it.

use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use holdfast_api::{CallerInfo, ProblemType};
use http::header::CACHE_CONTROL;
use http::request::Parts;
use http::{HeaderValue, Method, StatusCode};

use crate::gate::{Caller, Gate, endpoints};
use crate::port::Port;
use crate::reply::{Reply, json_answer, json_bytes};
use crate::spec::{Answer, Call, Guard, Listener, Permission, json, openapi, table};
use crate::{access, availability, cluster, feed, holdings, line, orders, pages, report, seats, sheets, skus};

/// Defines [`TOPICS`] and `all_routes` from one list, so that no endpoint is served without being described.
macro_rules! topics {
    ($($topic:literal: $module:ident),* $(,)?) => {
        /// The definitions of all endpoints, under their headings in the manual.
        const TOPICS: &[(&str, &[&Call])] = &[$(($topic, $module::CALLS)),*];

        fn all_routes<P: Port>(listener: Listener) -> Router<Arc<Gate<P>>> {
            [$($module::routes::<P>),*].into_iter().fold(Router::new(), |router, routes: fn(_, _) -> _| routes(router, listener))
        }
    };
}

topics! {
    "SKUs": skus,
    "Availability": availability,
    "Seats": seats,
    "Orders": orders,
    "Queues": line,
    "What a buyer has": holdings,
    "Events": feed,
    "Reports": report,
    "Files of the console": sheets,
    "Access and rate limits": access,
    "The cluster": cluster,
    "The interface": self,
}

endpoints! {
    /// Returns this document.
    OPENAPI = "openapi" GET OPENAPI => serve_openapi {
        listener: Listener::Both, may: Permission::Anyone, answer: Answer::Object, problems: &[ProblemType::Overloaded],
    }
    /// Tells the caller who it is, and which operations it may use on this listener.
    READ_CALLER = "readCaller" GET ME => me_on_admin | on api me_on_api {
        listener: Listener::Both, may: Permission::Anyone, guard: Guard::NamesCaller, answer: json::<CallerInfo>(),
        problems: &[ProblemType::Unauthorized, ProblemType::SignatureInvalid, ProblemType::Overloaded],
    }
}

/// The definitions of all endpoints.
pub(crate) fn calls() -> impl Iterator<Item = &'static Call> {
    TOPICS.iter().flat_map(|(_, calls)| calls.iter().copied())
}

/// Finds the endpoint of `listener` that matches a method and a path.
pub(crate) fn find(listener: Listener, method: &Method, path: &str) -> Option<&'static Call> {
    // A HEAD request is a GET request whose answer has no body.
    let method = if method == Method::HEAD { "GET" } else { method.as_str() };
    calls().find(|call| call.is_served_by(listener) && call.method == method && fits(call.path, path))
}

/// Whether a path fits a pattern with `{…}` for parameters.
fn fits(pattern: &str, path: &str) -> bool {
    let is_same = |(segment, asked): (&str, &str)| segment == asked || (segment.starts_with('{') && !asked.is_empty());
    pattern.split('/').count() == path.split('/').count() && pattern.split('/').zip(path.split('/')).all(is_same)
}

/// The `OpenAPI` document as it is served, and as `docs/reference/openapi.json` has it.
pub fn openapi_document() -> String {
    openapi::document(&calls().collect::<Vec<_>>())
}

/// The page `docs/reference/endpoints.md`.
pub fn endpoint_table() -> String {
    table::page(TOPICS)
}

async fn serve_openapi<P: Port>(_: Caller<P>) -> Response {
    static DOCUMENT: OnceLock<Bytes> = OnceLock::new();
    let mut response = json_bytes(StatusCode::OK, DOCUMENT.get_or_init(|| openapi_document().into()).clone());
    // The document changes only with an upgrade, so caches may keep it.
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("max-age=3600"));
    response
}

async fn me_on_admin<P: Port>(caller: Caller<P>) -> Response {
    json_answer(StatusCode::OK, &caller.introduction(calls()))
}

async fn me_on_api<P: Port>(caller: Caller<P>) -> Response {
    json_answer(StatusCode::OK, &caller.introduction(calls().filter(|call| call.is_served_by(Listener::Both))))
}

/// The router of `listener`.
pub(crate) fn of<P: Port>(listener: Listener, gate: &Arc<Gate<P>>) -> Router {
    let no_call = move |State(gate): State<Arc<Gate<P>>>, head: Parts| async move {
        pages::find(listener, &head).unwrap_or_else(|| not_found(&gate))
    };
    all_routes(listener).fallback(no_call).method_not_allowed_fallback(method_not_allowed::<P>).with_state(Arc::clone(gate))
}

fn not_found<P: Port>(gate: &Gate<P>) -> Response {
    gate.respond(Err(Reply::new(ProblemType::NotFound, "This path does not exist on this listener. See /openapi.json for those that do.")))
}

async fn method_not_allowed<P: Port>(State(gate): State<Arc<Gate<P>>>) -> Response {
    gate.respond(Err(Reply::new(
        ProblemType::MethodNotAllowed,
        "This path does not support this method. The Allow header lists the supported ones.",
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_finds_its_call() {
        let id = |listener, method: &Method, path| find(listener, method, path).map(|call| call.id);
        assert_eq!(id(Listener::Both, &Method::POST, "/v1/orders/x/cancel"), Some("cancelOrder"));
        assert_eq!(id(Listener::Both, &Method::HEAD, "/v1/orders/a%2Fb"), Some("readOrder"));
        assert_eq!(id(Listener::Both, &Method::POST, "/v1/orders/batch"), Some("createOrders"));
        assert_eq!(
            (id(Listener::Both, &Method::GET, "/v1/skus/a"), id(Listener::Admin, &Method::GET, "/v1/skus/a")),
            (None, Some("readSku"))
        );
        for (method, path) in
            [(Method::PUT, "/v1/orders"), (Method::GET, "/v1/orders/"), (Method::GET, "/v1/orders/a/b"), (Method::GET, "")]
        {
            assert_eq!(id(Listener::Admin, &method, path), None, "{method} {path}");
        }
    }
}
