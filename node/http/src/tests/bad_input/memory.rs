//! No request uses more memory than four times its size plus 1 MiB. The upload of a seating plan is the exception: it is parsed on another
//! thread, and `MAX_PLAN_ENTRIES` bounds its memory.
//!
//! The allocator measures the peak memory of the test's thread, which includes the request, its handler and its response. While a `Vec`
//! grows, both its old and its new buffer count.

use axum::body::Body;
use bytes::Bytes;
use holdfast_api::limits::MAX_BATCH_ORDERS;
use holdfast_node_access::Mode;
use http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use tokio::runtime::Runtime;
use tower::ServiceExt as _;

use crate::app::HttpLimits;
use crate::limits::{MAX_BODY_BYTES, MAX_BODY_ENTRIES, MAX_BODY_TEXT_BYTES, MAX_POSTPONED_BYTES};
use crate::router::calls;
use crate::spec::{Call, Listener};
use crate::tests::guarded::Guarded;
use crate::tests::{Shop, one, with_host};

/// A body size so large that a fifth copy of the body breaks the memory bound (four times its size plus 1 MiB). It is just above a power of
/// two, where a growing `Vec` wastes most.
const LARGE_BYTES: usize = (1 << 20) + (64 << 10);
const ORDER: &str = r#""buyer":"ann","lines":[{"sku":"tee","quantity":1}]"#;

struct Scale {
    runtime: Runtime,
    shop: Shop,
    order_id: String,
}

impl Scale {
    /// Sets up a node with a high `max_body_bytes`. A batch above that size would be parsed on another thread, and allocations are measured
    /// only on the test's thread.
    fn new() -> Self {
        Self::of(Shop::with_limits(9, HttpLimits { max_body_bytes: 16 << 20, ..HttpLimits::default() }))
    }

    fn of(shop: Shop) -> Self {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build().unwrap();
        let order_id = runtime.block_on(shop.buy("first", &one("bob"))).body["id"].as_str().unwrap_or("none").to_owned();
        Self { runtime, shop, order_id }
    }

    /// Sends a request in pieces, as the network would. Asserts that it uses no more memory than four times its size plus 1 MiB.
    fn weigh(&self, call: &Call, query: &str, headers: &[(&str, &str)], body: &str) -> StatusCode {
        let word = |word: &'static str| match word {
            "{sku}" => "tee",
            "{id}" if call.path.starts_with("/v1/orders") => &self.order_id,
            _ if word.starts_with('{') => "1",
            _ => word,
        };
        let target = call.path.split('/').map(word).collect::<Vec<_>>().join("/") + query;
        let size = target.len() + headers.iter().map(|(_, value)| value.len()).sum::<usize>() + body.len();
        let (sent, mut status) = (Bytes::from(body.to_owned()), StatusCode::OK);
        let peak = allocation_counter::measure(|| {
            let pieces = (0..sent.len()).step_by(16 << 10).map(move |at| sent.slice(at..sent.len().min(at + (16 << 10))));
            let content = Body::from_stream(futures_util::stream::iter(pieces.map(Ok::<_, String>)));
            let usual = [("content-type", "application/json"), ("idempotency-key", "k"), ("if-match", "*")];
            let all = usual.iter().filter(|(name, _)| headers.iter().all(|(own, _)| own != name)).chain(headers);
            let request =
                all.fold(Request::builder().method(call.method).uri(&target), |request, (name, value)| request.header(*name, *value));
            let front = if call.listener == Listener::Both { &self.shop.api } else { &self.shop.admin };
            self.runtime.block_on(async {
                let mut answer = front.clone().oneshot(with_host(request.body(content).unwrap())).await.unwrap();
                status = answer.status();
                let is_endless = answer.headers().get("content-type").is_some_and(|kind| kind == "text/event-stream");
                while !is_endless && answer.frame().await.is_some() {}
            });
        });
        let said = format!("{} {target:.60} {:.60} {body:.120}", call.id, format!("{headers:?}"));
        assert!(peak.bytes_max <= 4 * size as u64 + (1 << 20), "{size} bytes took {}: {said}", peak.bytes_max);
        assert_ne!(status, StatusCode::INTERNAL_SERVER_ERROR, "{said}");
        status
    }
}

fn call(id: &str) -> &'static Call {
    calls().find(|call| call.id == id).unwrap()
}

/// Repeats `item`, separated by commas, to a length of about `bytes`.
fn many(item: &str, bytes: usize) -> String {
    vec![item; bytes / (item.len() + 1)].join(",")
}

fn keys(count: usize, value: &str) -> String {
    (0..count).map(|number| format!(r#""{number:x}":{value}"#)).collect::<Vec<_>>().join(",")
}

/// JSON values that take much more memory than their text when they are parsed, or quoted in an error message. The last three do not depend
/// on `size`: they are just within `MAX_BODY_ENTRIES` or `MAX_BODY_TEXT_BYTES`.
fn hostile_values(size: usize) -> Vec<String> {
    let entries = MAX_BODY_ENTRIES - 8;
    vec![
        format!("[{}]", many(r#"{"":0}"#, size)),
        format!("[{}]", many(r#""""#, size)),
        format!("[{}]", many(r#"["",0]"#, size)),
        format!("{{{}}}", keys(size / 12, "null")),
        "[".repeat(size / 2) + &"]".repeat(size / 2),
        "[".repeat(size),
        format!(r#""{}\n""#, "\x7f".repeat(size)),
        format!(r#"{{"{}\n":0}}"#, "~".repeat(size)),
        format!("[{}]", vec![r#""""#; entries].join(",")),
        format!("{{{}}}", keys(entries, "null")),
        format!(r#""{}""#, "\x7f".repeat(MAX_BODY_TEXT_BYTES)),
    ]
}

/// The fields of a call's body, from its published schema.
fn fields(schemas: &serde_json::Value, call: &Call) -> Vec<String> {
    let Some(fields) = schemas[&*call.request().map_or_default(|schema| (schema.name)())]["properties"].as_object() else {
        assert!(!call.has_body(), "{} has no schema", call.id);
        return Vec::new();
    };
    fields.keys().cloned().collect()
}

#[test]
fn no_body_of_any_call_exceeds_the_bound() {
    let (scale, values) = (Scale::new(), hostile_values(MAX_BODY_BYTES));
    let schemas = scale.runtime.block_on(scale.shop.get("/openapi.json")).body["components"]["schemas"].take();
    // All endpoints that take no body share the code that refuses a body, so two of them are enough to test.
    for call in calls().filter(|call| call.has_body() || ["extendOrder", "readSku"].contains(&call.id)) {
        let fields = fields(&schemas, call);
        for value in &values {
            assert!(scale.weigh(call, "", &[], value).is_client_error());
            for field in fields.iter().map(String::as_str).chain(["unknown"]) {
                scale.weigh(call, "", &[], &format!(r#"{{"{field}":{value}}}"#));
            }
        }
    }
}

/// Tests only four endpoints, because all others read their bodies with the same code as these.
#[test]
fn no_large_body_exceeds_the_bound() {
    let scale = Scale::new();
    for value in hostile_values(LARGE_BYTES) {
        for (id, field) in
            [("patchAccess", "accept_buyers"), ("createOrders", "orders"), ("confirmOrder", "payment"), ("extendOrder", "unknown")]
        {
            for body in [&value, &format!(r#"{{"{field}":{value}}}"#)] {
                scale.weigh(call(id), "", &[], body);
            }
        }
    }
}

#[test]
fn no_metadata_exceeds_the_bound() {
    let scale = Scale::new();
    let full = format!("[{}]", many(r#"{"":{"":0}}"#, 400));
    let replaced = format!("{{{}}}", many(&format!(r#""a":{{{}}}"#, keys(80, &full)), LARGE_BYTES));
    for value in hostile_values(LARGE_BYTES).into_iter().chain([replaced]) {
        let order = format!(r#"{ORDER},"metadata":{{"a":{value}}}"#);
        assert_eq!(scale.weigh(call("createOrder"), "", &[], &format!("{{{order}}}")), 400);
        scale.weigh(call("createOrders"), "", &[], &format!(r#"{{"orders":[{{"idempotency_key":"k",{order}}}]}}"#));
    }
    assert_eq!(scale.shop.reached(), 1, "only the order of the set-up");
}

#[test]
fn no_batch_of_refused_orders_exceeds_the_bound() {
    let scale = Scale::new();
    let keyed = |rest: &str| format!(r#"{{"idempotency_key":"k",{rest}}}"#);
    for (order, count) in [
        ("0".to_owned(), MAX_BATCH_ORDERS),
        (keyed(r#""buyer":"","lines":[]"#), MAX_BATCH_ORDERS),
        (keyed(&ORDER.replace("tee", "hat")), MAX_BATCH_ORDERS),
        (keyed(&format!(r#"{ORDER},"reference":"""#)), MAX_BATCH_ORDERS),
        (format!(r#""{}""#, "\x7f".repeat(200)), MAX_BATCH_ORDERS),
        (format!(r#"{{"{}":0}}"#, "\\u0001~".repeat(MAX_POSTPONED_BYTES / 7)), 1_000),
    ] {
        let body = format!(r#"{{"orders":[{}]}}"#, vec![&*order; count].join(","));
        assert_eq!(scale.weigh(call("createOrders"), "", &[], &body), 200, "{order:.80}");
    }
    assert_eq!(scale.shop.reached(), 1, "only the order of the set-up");
}

#[test]
fn no_query_and_no_header_exceeds_the_bound() {
    // Each query has about 65,000 bytes, because the HTTP library refuses a URL above 64 KiB.
    let queries = ["+&", "_&", "&", "limit=%7f", "buyer=+"].map(|part| format!("?{}+", part.repeat(65_000 / part.len())));
    let scale = Scale::new();
    for call in calls().filter(|call| call.query.is_some()) {
        for query in &queries {
            assert!(scale.weigh(call, query, &[], "").is_client_error(), "{} {query:.20}", call.id);
        }
    }
    // 1 MiB is the highest limit that can be configured for the headers of a request.
    let long = |part: &str| part.repeat((1 << 20) / part.len());
    assert_eq!(scale.weigh(call("patchSku"), "", &[("if-match", &long(r#""1","#))], "{}"), 400);
    for name in ["idempotency-key", "apply-before", "x-forwarded-for", "origin", "content-type", "holdfast-solution"] {
        scale.weigh(call("createOrder"), "", &[(name, &long("1,"))], &one("ann"));
    }
    let scale = Scale::of(Guarded::new(Mode::Keys).shop);
    let signature = format!("s=:{}=:", "A".repeat(43));
    for input in [format!(r#"s=({}"");created=1"#, long(r#""" "#)), format!(r#"s=("@path"){}"#, long(";="))] {
        assert_eq!(scale.weigh(call("createOrder"), "", &[("signature-input", &input), ("signature", &signature)], &one("ann")), 401);
    }
    assert_eq!(scale.weigh(call("createOrder"), "", &[("authorization", &format!("Bearer {}", long("e30.")))], &one("ann")), 401);
}
