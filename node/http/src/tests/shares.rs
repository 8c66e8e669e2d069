//! Limits on what one buyer can use of a node: concurrent requests, long polls, streams and puzzles.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::body::{Body, Bytes};
use futures_util::{FutureExt as _, StreamExt as _, stream};
use holdfast_inventory::SettingsPatch;
use holdfast_node_access::Mode;
use holdfast_node_listen::{FastPath as _, Parsed};
use http::Request;
use http_body_util::BodyExt as _;
use sha2::{Digest as _, Sha256};
use tokio::time::Instant;
use tower::ServiceExt as _;

use super::guarded::{Guarded, signed};
use super::line::{LINE, join};
use super::{Reply, Shop, get, json, one, order, with_host};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::limits::{MAX_POLLS_OF_BUYER, MAX_REQUESTS_OF_BUYER};
use crate::metrics::Metrics;
use crate::throttle::limits::MAX_PUZZLES_OF_KEY;
use crate::{FastOrders, Front};

/// An order whose body never arrives.
fn stalled(key: &str) -> Request<Body> {
    with_host(signed(order("k", ""), key)).map(|_| Body::from_stream(stream::pending::<Result<Bytes, std::io::Error>>()))
}

#[tokio::test]
async fn a_buyer_has_a_share_of_the_requests_on_both_paths_and_a_shop_has_none() {
    let guarded = Guarded::new(Mode::Keys);
    let gate = Gate::new(Arc::clone(&guarded.shop.node), Metrics::new(), HttpLimits::default(), Some(guarded.root.clone()));
    let (ann, second, bob) = (guarded.token("ann"), guarded.token_with("ann", r#","standing":1"#), guarded.token("bob"));
    let keys = [&ann, &guarded.seller].into_iter().flat_map(|key| std::iter::repeat_n(key, MAX_REQUESTS_OF_BUYER));
    let mut waiting: Vec<_> = keys.map(|key| Box::pin(Front::api(&gate).oneshot(stalled(key)))).collect();
    assert!(waiting.iter_mut().all(|request| request.now_or_never().is_none()));

    let list = async |key: &str, buyer: &str| {
        super::call(Front::api(&gate), with_host(signed(get(&format!("/v1/orders?buyer={buyer}")), key))).await
    };
    let refused = list(&second, "ann").await;
    assert_eq!((refused.problem(), &refused.body["rule"], &refused.body["limit"]), ("overloaded", &"buyer-share".into(), &32.into()));
    assert!(list(&bob, "bob").await.status == 200 && list(&guarded.seller, "ann").await.status == 200);

    let fast = async || {
        let (path, body, mut out) = (FastOrders::new(&gate), one("ann"), Vec::new());
        let head = format!("Host: localhost\r\nContent-Type: application/json\r\nIdempotency-Key: k\r\nAuthorization: Bearer {ann}\r\n");
        let request = format!("POST /v1/orders HTTP/1.1\r\n{head}Content-Length: {}\r\n\r\n{body}", body.len());
        let Parsed::Complete(request, _) = path.parse(request.as_bytes()) else { panic!("not fast") };
        path.write(path.answer(request).await, false, &mut out);
        String::from_utf8(out).unwrap()
    };
    assert!(fast().await.contains(r#""rule":"buyer-share""#) && guarded.shop.reached() == 0);
    drop(waiting.remove(0));
    for _ in 0..2 {
        assert!(fast().await.starts_with("HTTP/1.1 201 "), "an answered request gives its unit back");
    }
}

#[tokio::test]
async fn a_large_answer_counts_until_it_is_sent() {
    let guarded = Guarded::new(Mode::Keys);
    guarded.shop.node.create("cap", 500, SettingsPatch::default());
    let ann = guarded.token("ann");
    for key in 0..200 {
        assert_eq!(guarded.api(&ann, order(&key.to_string(), &one("ann").replace("tee", "cap"))).await.status, 201);
    }
    let mut unsent = Vec::new();
    for _ in 0..MAX_REQUESTS_OF_BUYER {
        let page = guarded.shop.raw(signed(get("/v1/orders?limit=200"), &ann)).await;
        unsent.push(page.into_body().collect().await.unwrap().to_bytes());
    }
    assert_eq!(guarded.api(&ann, get("/v1/orders")).await.body["rule"], "buyer-share");
    let page: serde_json::Value = serde_json::from_slice(&unsent.pop().unwrap()).unwrap();
    assert_eq!(page["orders"].as_array().unwrap().len(), 200);
    assert_eq!(guarded.api(&ann, get("/v1/orders")).await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn a_buyer_has_a_share_of_the_waiting_reads() {
    let guarded = Guarded::new(Mode::Keys);
    guarded.admin(&guarded.operator, json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    guarded.admin(&guarded.operator, json("POST", "/v1/skus/tee/close", &[], "")).await;
    let ann = guarded.token("ann");
    let path = format!("{}?wait_ms=1000", guarded.api(&ann, join("ann")).await.header("location"));
    let keys = std::iter::repeat_n(&ann, MAX_POLLS_OF_BUYER + 1).chain([&guarded.seller]);
    let answers = futures_util::future::join_all(keys.map(|key| guarded.api(key, get(&path)))).await;
    assert_eq!(answers.iter().map(|answer| answer.status.as_u16()).collect::<Vec<_>>(), [200, 200, 200, 200, 503, 200]);
    assert_eq!(guarded.api(&ann, get(&path)).await.status, 200);
}

#[tokio::test(start_paused = true)]
async fn a_stream_ends_when_its_token_does() {
    let guarded = Guarded::new(Mode::Keys);
    guarded.shop.node.pass(897_500);
    let mut frames = guarded.shop.raw(signed(get("/v1/events"), &guarded.token("ann"))).await.into_body().into_data_stream();
    assert!(frames.next().await.unwrap().unwrap().starts_with(b"retry: ") && frames.next().now_or_never().is_none());
    let began = Instant::now();
    guarded.shop.node.now.fetch_add(2_500, Ordering::Relaxed);
    assert!(frames.next().await.is_none());
    assert!((Duration::from_millis(2_500)..Duration::from_millis(2_510)).contains(&began.elapsed()), "{:?}", began.elapsed());
}

fn solve(refused: &Reply) -> String {
    let challenge = refused.body["puzzle"]["challenge"].as_str().unwrap();
    (0..u32::MAX).find(|number| Sha256::digest(format!("{challenge}{number}"))[..2] < [0, 16][..]).unwrap().to_string()
}

async fn puzzling() -> Shop {
    let shop = Shop::selling(50);
    shop.admin(json("PATCH", "/v1/limits", &[], r#"{"buyer":{"orders":1,"seconds":3600},"puzzle_bits":12}"#)).await;
    shop
}

#[tokio::test]
async fn one_solution_admits_one_join() {
    let shop = puzzling().await;
    shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    shop.admin(json("POST", "/v1/skus/tee/close", &[], "")).await;
    let with = async |solution: &str| shop.api(json("POST", LINE, &[("holdfast-solution", solution)], r#"{"buyer":"ann"}"#)).await;
    let mut joined = shop.api(join("ann")).await;
    let mut solution = "0".to_owned();
    for serial in 0..=MAX_PUZZLES_OF_KEY {
        assert_eq!(joined.status, 202, "{joined:?}");
        assert_eq!(shop.api(json("DELETE", joined.header("location"), &[], "")).await.body["status"], "left");
        let refused = with(&solution).await;
        assert_eq!((refused.problem(), refused.body["puzzle"].is_object()), ("rate-limited", serial < MAX_PUZZLES_OF_KEY), "{serial}");
        if serial < MAX_PUZZLES_OF_KEY {
            solution = solve(&refused);
            joined = with(&solution).await;
            assert!(!joined.headers.contains_key("ratelimit"));
        }
    }
    shop.node.pass(60_000);
    let refused = with(&solution).await;
    assert_eq!(with(&solve(&refused)).await.status, 202, "the next minute has new puzzles, and the last one stays spent");
}

#[tokio::test]
async fn a_refused_order_spends_its_solution_and_a_failed_one_does_not() {
    let shop = puzzling().await;
    shop.buy("1", &one("ann")).await;
    let too_many = one("ann").replace(":1", ":2");
    let solution = solve(&shop.buy("2", &too_many).await);
    shop.node.script.lock().unwrap().push_back(holdfast_inventory::Answer::NoLeader);
    for expected in ["no-leader", "buyer-limit", "rate-limited"] {
        let request = json("POST", "/v1/orders", &[("idempotency-key", "2"), ("holdfast-solution", &solution)], &too_many);
        assert_eq!(shop.api(request).await.problem(), expected);
    }
}

#[tokio::test]
async fn a_token_is_taken_as_providers_write_it_and_refused_for_its_true_cause() {
    let guarded = Guarded::new(Mode::Keys);
    let read = async |token: String| guarded.api(&token, get("/v1/orders/x")).await;
    for token in [
        guarded.token(&"a".repeat(255)),
        guarded.token_with("ann", r#","standing":30.0"#),
        guarded.token_with("ann", r#","standing":null"#),
    ] {
        assert_eq!(read(token).await.body["pointer"], "path", "it has passed the gate");
    }
    for (token, cause) in [
        (guarded.token(&"a".repeat(256)), "1 to 255"),
        (guarded.token_with("ann", r#","standing":4294967296"#), "`standing`"),
        (guarded.token_with("ann", &format!(r#","groups":"{}""#, "g".repeat(8_000))), "4096 bytes"),
        (guarded.token_with("ann", ",,"), "no JSON Web Token"),
    ] {
        let refused = read(token).await;
        assert!(refused.problem() == "unauthorized" && refused.body["detail"].as_str().unwrap().contains(cause), "{refused:?}");
    }
}
