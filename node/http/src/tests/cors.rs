//! CORS: the api listener serves web pages of the configured origins, both through the router and on the fast path.

use std::sync::Arc;

use holdfast_node_listen::in_memory as connect;
use serde_json::Value;
use tower::ServiceExt as _;

use super::fake::Fake;
use super::fast::post;
use super::wire::ask;
use super::{Reply, Shop, call, get, json, one, with_host};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;
use crate::router::openapi_document;
use crate::{Cors, Entrance, FastOrders, Front, Origin};

const PAGE: &str = "https://page.example";
const ALLOWED: &str = "access-control-allow-origin";

fn listed() -> Vec<Origin> {
    ["https://first.example", PAGE].map(|origin| origin.to_owned().try_into().unwrap()).into()
}

async fn from(shop: &Shop, origins: &[&str], method: &str, path: &str, body: &str) -> Reply {
    let mut headers = vec![("sec-fetch-site", "cross-site"), ("idempotency-key", "k"), ("access-control-request-method", "POST")];
    headers.extend(origins.iter().map(|origin| ("origin", *origin)));
    call(Cors::new(&listed(), shop.api.clone()), with_host(json(method, path, &headers, body))).await
}

fn has(list: &str, name: &str) -> bool {
    list.split(", ").any(|listed| listed.eq_ignore_ascii_case(name))
}

#[tokio::test]
async fn a_listed_page_may_send_and_read_all_that_the_api_describes() {
    let shop = Shop::selling(1);
    let (asked, bought) =
        (from(&shop, &[PAGE], "OPTIONS", "/v1/orders", "").await, from(&shop, &[PAGE], "POST", "/v1/orders", &one("ann")).await);
    assert_eq!((asked.status.as_u16(), asked.header(ALLOWED), bought.status.as_u16(), bought.header(ALLOWED)), (204, PAGE, 201, PAGE));
    assert!(!bought.headers.contains_key("access-control-allow-credentials"));
    let document: Value = serde_json::from_str(&openapi_document()).unwrap();
    let operations = document["paths"].as_object().unwrap().values().flat_map(|path| path.as_object().unwrap());
    for (method, operation) in operations.filter(|(_, operation)| operation["tags"][0] == "api") {
        assert!(has(asked.header("access-control-allow-methods"), method), "{method}");
        for header in operation["parameters"].as_array().into_iter().flatten().filter(|parameter| parameter["in"] == "header") {
            assert!(has(asked.header("access-control-allow-headers"), header["name"].as_str().unwrap()), "{header}");
        }
    }
    for name in document["components"]["headers"].as_object().unwrap().keys() {
        assert!(has(bought.header("access-control-expose-headers"), name), "{name}");
    }
}

#[tokio::test]
async fn a_listed_page_reads_problems_streams_and_the_answers_of_a_starting_node() {
    let shop = Shop::selling(0);
    for (path, body, problem) in
        [("/v1/orders", one("ann"), "sold-out"), ("/v1/orders", "{".into(), "malformed"), ("/x", one("a"), "not-found")]
    {
        let refused = from(&shop, &[PAGE], "POST", path, &body).await;
        assert_eq!((refused.problem(), refused.header(ALLOWED)), (problem, PAGE));
    }
    let request = |path| with_host(json("GET", path, &[("origin", PAGE)], ""));
    let stream = Cors::new(&listed(), shop.api.clone()).oneshot(request("/v1/events?buyer=ann")).await.unwrap();
    assert_eq!([&stream.headers()["content-type"], &stream.headers()[ALLOWED]], ["text/event-stream", PAGE]);
    let starting = call(Cors::new(&listed(), Entrance::<Front<Arc<Fake>>>::default()), request("/v1/time")).await;
    assert_eq!((starting.problem(), starting.header(ALLOWED)), ("stale", PAGE));
}

#[tokio::test]
async fn other_pages_are_refused_as_before() {
    let shop = Shop::selling(1);
    let others: [&[&str]; 6] =
        [&[], &["null"], &["http://page.example"], &["https://page.example:8443"], &["https://page.example.other.example"], &[PAGE, PAGE]];
    for origins in others {
        let (asked, sent) =
            (from(&shop, origins, "OPTIONS", "/v1/orders", "").await, from(&shop, origins, "POST", "/v1/orders", &one("a")).await);
        assert_eq!(
            (asked.problem(), sent.problem(), sent.header("vary")),
            ("method-not-allowed", "foreign-origin", "Origin"),
            "{origins:?}"
        );
        assert!(!asked.headers.contains_key(ALLOWED) && !sent.headers.contains_key(ALLOWED), "{origins:?}");
    }
    assert_eq!(shop.reached(), 0);
    let unlisted = call(Cors::new(&[], shop.api.clone()), with_host(json("GET", "/v1/time", &[("origin", PAGE)], ""))).await;
    assert_eq!(unlisted.headers.keys().collect::<Vec<_>>(), shop.api(get("/v1/time")).await.headers.keys().collect::<Vec<_>>());
}

#[tokio::test]
async fn the_fast_path_tells_caches_and_serves_listed_pages() {
    let gate = Gate::new(Arc::new(Fake::selling(5)), Metrics::new(), HttpLimits::default(), None);
    let mut client = connect(Cors::new(&listed(), Front::api(&gate)), Cors::new(&listed(), FastOrders::new(&gate)));
    for (number, (origin, allowed)) in
        [("", None), ("Origin: https://page.example\r\n", Some(PAGE)), ("Origin: https://a\r\n", None)].iter().enumerate()
    {
        let look = format!("GET /v1/skus/tee/availability HTTP/1.1\r\nHost: localhost\r\n{origin}\r\n");
        for (request, status) in [(look, "HTTP/1.1 200 OK"), (post("k", origin, &one(&number.to_string())), "HTTP/1.1 201 Created")] {
            let reply = ask(&mut client, &request).await;
            assert_eq!(
                (reply.status.as_str(), reply.header("vary"), reply.header(ALLOWED)),
                (status, Some("Origin"), *allowed),
                "{request}"
            );
        }
    }
}
