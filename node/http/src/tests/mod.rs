//! Tests of all endpoints. They send HTTP requests to `Front`, a listener's entry point, whose handlers call a fake node.

mod access;
pub(crate) mod any_age;
mod asked;
mod audits;
mod backup;
mod bad_input;
mod batch;
mod books;
mod box_office;
mod buying;
mod call_offs;
mod capacities;
mod catch_up;
mod chains;
mod commands;
mod cors;
mod crowds;
mod description;
mod door;
mod entered;
mod erasing;
mod fake;
mod fast;
mod front;
mod gaps;
mod guarded;
mod headers;
mod holdings;
mod hosts;
mod if_match;
mod joined;
mod limited;
mod line;
mod line_draw;
mod line_record;
mod line_tags;
mod listing;
mod members;
mod merchants;
mod mishaps;
mod money;
mod monitors;
mod names;
mod omissions;
mod order_history;
mod overview;
mod pages;
mod paying;
mod payments;
mod pending;
mod phases;
#[cfg(feature = "planted-bugs")]
mod planted_bugs;
mod policy_change;
mod presales;
mod refund_records;
mod refunds;
mod remedies;
mod replacing;
mod report;
mod request_ids;
mod required_keys;
mod rerouting;
mod retention;
mod retiring;
mod roles;
mod sale_line;
mod sale_settings;
mod sales;
mod searching;
mod seats;
mod set_stock;
mod settings;
mod shares;
mod shop_page;
mod signatures;
mod sku_table;
mod standings;
mod starting;
mod stock;
mod watching;
mod ways;
mod wire;

use std::convert::Infallible;
use std::sync::Arc;

use axum::body::Body;
use holdfast_inventory::Level;
use holdfast_node_access::Root;
use http::{HeaderMap, HeaderValue, Request, StatusCode};
use http_body_util::BodyExt as _;
use serde_json::Value;
use tower::ServiceExt as _;

use crate::Front;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use fake::Fake;

/// A fake node with the routers of its api and admin listeners.
pub(crate) struct Shop {
    pub(crate) node: Arc<Fake>,
    api: Front<Arc<Fake>>,
    admin: Front<Arc<Fake>>,
}

/// An HTTP response whose body has been read to its end.
#[derive(Debug)]
pub(crate) struct Reply {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Value,
}

impl Reply {
    /// Asserts that the body is a well-formed problem, and returns its type without the URN prefix.
    pub(crate) fn problem(&self) -> &str {
        assert_eq!(self.headers["content-type"], "application/problem+json", "{self:?}");
        assert_eq!(self.body["status"], self.status.as_u16(), "{self:?}");
        let detail = self.body["detail"].as_str().unwrap();
        assert!(detail.ends_with(['.', '…']) && !detail.contains('\n') && detail.len() < 300, "a short text: {detail}");
        assert!(self.body["request_id"].is_string(), "{self:?}");
        self.body["type"].as_str().unwrap().strip_prefix("urn:holdfast:problem:").unwrap()
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).unwrap_or_else(|| panic!("{name} in {self:?}")).to_str().unwrap()
    }
}

impl Shop {
    pub(crate) fn selling(stock: u64) -> Self {
        Self::with_limits(stock, HttpLimits::default())
    }

    pub(crate) fn with_limits(stock: u64, limits: HttpLimits) -> Self {
        Self::with_secret(stock, limits, None)
    }

    /// A node with an access secret.
    pub(crate) fn with_secret(stock: u64, limits: HttpLimits, secret: Option<Root>) -> Self {
        Self::of(Fake::selling(stock), limits, secret)
    }

    /// A node with the data of an older release. The test adds to that history, and then calls [`Fake::upgrade`].
    pub(crate) fn of_old_data(level: Level) -> Self {
        Self::of(Fake::at(level, 9), HttpLimits::default(), None)
    }

    fn of(node: Fake, limits: HttpLimits, secret: Option<Root>) -> Self {
        let node = Arc::new(node);
        let gate = Gate::new(Arc::clone(&node), Metrics::new(), limits, secret);
        Self { node, api: Front::api(&gate), admin: Front::admin(&gate) }
    }

    /// Simulates another node of the same cluster. It shares the state with `self`, but its HTTP layer starts with empty caches.
    pub(crate) fn neighbour(&self) -> Self {
        let gate = Gate::new(Arc::clone(&self.node), Metrics::new(), HttpLimits::default(), None);
        Self { node: Arc::clone(&self.node), api: Front::api(&gate), admin: Front::admin(&gate) }
    }

    pub(crate) async fn api(&self, request: Request<Body>) -> Reply {
        call(self.api.clone(), with_host(request)).await
    }

    pub(crate) async fn admin(&self, request: Request<Body>) -> Reply {
        call(self.admin.clone(), with_host(request)).await
    }

    /// Sends `request` to the admin listener, and returns the response with its body unread. For streams and other bodies that are not
    /// JSON.
    pub(crate) async fn raw(&self, request: Request<Body>) -> axum::response::Response {
        self.admin.clone().oneshot(with_host(request)).await.unwrap()
    }

    pub(crate) async fn get(&self, path: &str) -> Reply {
        self.admin(get(path)).await
    }

    /// Buys through the api listener.
    pub(crate) async fn buy(&self, key: &str, body: &str) -> Reply {
        self.api(order(key, body)).await
    }

    pub(crate) fn reached(&self) -> usize {
        self.node.reached.load(std::sync::atomic::Ordering::Relaxed)
    }
}

async fn call<S>(service: S, request: Request<Body>) -> Reply
where
    S: tower_service::Service<Request<Body>, Response = axum::response::Response, Error = Infallible>,
{
    let (head, body) = service.oneshot(request).await.unwrap().into_parts();
    let bytes = body.collect().await.unwrap().to_bytes();
    let body = serde_json::from_slice(&bytes).unwrap_or_else(|_| Value::String(String::from_utf8_lossy(&bytes).into_owned()));
    Reply { status: head.status, headers: head.headers, body }
}

/// Adds the `Host` header, which HTTP/1.1 requires.
pub(crate) fn with_host(mut request: Request<Body>) -> Request<Body> {
    request.headers_mut().insert("host", HeaderValue::from_static("localhost"));
    request
}

pub(crate) fn get(path: &str) -> Request<Body> {
    Request::get(path).body(Body::empty()).unwrap()
}

pub(crate) fn json(method: &str, path: &str, headers: &[(&str, &str)], body: &str) -> Request<Body> {
    let request = Request::builder().method(method).uri(path).header("content-type", "application/json");
    let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    request.body(Body::from(body.to_owned())).unwrap()
}

pub(crate) fn order(key: &str, body: &str) -> Request<Body> {
    json("POST", "/v1/orders", &[("idempotency-key", key)], body)
}

/// The JSON body of an order by `buyer` for one unit of `tee`.
pub(crate) fn one(buyer: &str) -> String {
    format!(r#"{{"buyer":"{buyer}","lines":[{{"sku":"tee","quantity":1}}]}}"#)
}
