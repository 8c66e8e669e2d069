//! Tests the webhook sender with a fake node and a fake receiver.

use std::sync::Mutex;

use axum::Router;
use axum::routing::{get, post};
use holdfast_client::{Client, ClientConfig};
use http::{HeaderMap, StatusCode};
use hyper_util::client::proxy::matcher::Matcher;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use super::*;

const SOON: Duration = Duration::from_secs(20);

async fn serve(router: Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, router).await });
    url
}

/// The text of a feed with a `sold-out` event for each of `skus`, at consecutive log indices that start at `from`.
fn feed(from: u64, skus: &[&str]) -> String {
    let event =
        |(index, sku)| format!(r#"data: {{"index":{index},"position":0,"at":"2026-11-20T12:00:00.000Z","type":"sold-out","sku":"{sku}"}}"#);
    (from..).zip(skus).map(|sold| event(sold) + "\n\n").collect()
}

pub(super) fn receiver(url: &str, route: Route<'_>) -> Receiver {
    Receiver::new(url.parse().unwrap(), Signer::new(&"QUJD".repeat(8)).unwrap(), route).unwrap()
}

/// A running sender. Its cursor file names the cluster id `ours`.
struct Sender {
    courier: Arc<Courier>,
    running: tokio::task::JoinHandle<Result<(), Failure>>,
    /// The event id and the arrival time of each request that the receiver got.
    attempts: mpsc::UnboundedReceiver<(String, Instant)>,
    dir: TempDir,
}

impl Sender {
    /// Starts a sender between a fake node and a fake receiver. The node answers each feed request with the next cluster id and body in
    /// `feeds`. The receiver responds with the HTTP status that `answer` returns for the event's id.
    async fn start(feeds: Vec<(&'static str, String)>, answer: fn(&str) -> u16, most_refusals: Option<u32>) -> Self {
        let feeds = Arc::new(Mutex::new(feeds.into_iter()));
        let events = async move || {
            let (cluster, feed) = feeds.lock().unwrap().next().unwrap_or(("ours", String::new()));
            ([("holdfast-cluster", cluster), ("content-type", "text/event-stream")], feed)
        };
        let node = serve(Router::new().route("/v1/events", get(events))).await;
        let (attempted, attempts) = mpsc::unbounded_channel();
        let hook = async move |head: HeaderMap| {
            assert_eq!(head["authorization"], "Bearer 123");
            let id = head["webhook-id"].to_str().unwrap().to_owned();
            let status = StatusCode::from_u16(answer(&id)).unwrap();
            attempted.send((id, Instant::now())).unwrap();
            status
        };
        let route = Route { headers: headers::read("Authorization: Bearer 123").unwrap(), ..Route::default() };
        let receiver = receiver(&serve(Router::new().route("/", post(hook))).await, route);
        let courier = Arc::new(Courier::new(receiver, vec![Duration::ZERO], 4, most_refusals, CancellationToken::new()));
        let dir = tempfile::tempdir().unwrap();
        let (cursor, aside) =
            (Cursor::open(&dir.path().join("cursor"), "ours", Some(1), true).unwrap(), Aside::open(&dir.path().join("aside")).unwrap());
        let client = Client::new(ClientConfig::with_api([node.clone()]).and_admin([node])).unwrap();
        let relay = Relay::new(Arc::clone(&courier), cursor, Wanted::default(), Some(aside));
        Self { courier, running: tokio::spawn(relay.run(client, futures_util::stream::empty())), attempts, dir }
    }

    async fn take(&mut self, count: usize) -> (Vec<String>, Vec<Instant>) {
        let mut taken = Vec::new();
        for _ in 0..count {
            taken.push(timeout(SOON, self.attempts.recv()).await.unwrap().unwrap());
        }
        taken.into_iter().unzip()
    }

    async fn stop(&mut self) {
        self.courier.stop.cancel();
        timeout(SOON, &mut self.running).await.unwrap().unwrap().unwrap();
    }

    fn file(&self, name: &str) -> String {
        std::fs::read_to_string(self.dir.path().join(name)).unwrap()
    }
}

#[tokio::test]
async fn nothing_of_a_restored_cluster_is_delivered() {
    let feeds = vec![("ours", feed(1, &["a"])), ("ours", String::new()), ("restored", feed(1_000_000_000, &["b"]))];
    let mut sender = Sender::start(feeds, |_| 204, None).await;
    let failure = timeout(SOON, &mut sender.running).await.unwrap().unwrap().unwrap_err().to_string();
    assert!(failure.contains("not of restored") && failure.ends_with("--from 1"), "{failure}");
    assert!(std::iter::from_fn(|| sender.attempts.try_recv().ok()).all(|(id, _)| id == "1-0"));
    assert!(sender.file("cursor").contains(r#""cluster":"ours","index":1,"#));
}

#[tokio::test]
async fn an_overloaded_receiver_gets_one_request_after_a_pause_and_nothing_is_set_aside() {
    for answer in [|_: &str| 429, |_: &str| 502, |_: &str| 504] as [fn(&str) -> u16; 3] {
        let skus: Vec<_> = (0..200).map(|sku| sku.to_string()).collect();
        let mut sender =
            Sender::start(vec![("ours", feed(1, &skus.iter().map(String::as_str).collect::<Vec<_>>()))], answer, Some(1)).await;
        let (_, times) = sender.take(5).await;
        assert!(times[4] - times[0] >= limits::FIRST_BRAKE, "more than those in flight were sent at once");
        sender.stop().await;
        assert_eq!(sender.file("aside"), "");
    }
}

#[tokio::test]
async fn an_event_that_is_always_refused_is_set_aside_and_frees_the_cursor() {
    let mut sender = Sender::start(vec![("ours", feed(1, &["a", "a"]))], |id| if id == "1-0" { 400 } else { 204 }, Some(3)).await;
    assert_eq!(sender.take(4).await.0, ["1-0", "1-0", "1-0", "2-0"]);
    sender.stop().await;
    let aside: serde_json::Value = serde_json::from_str(&sender.file("aside")).unwrap();
    assert!(aside["id"] == "1-0" && aside["body"]["data"]["sku"] == "a" && aside["cause"].as_str().unwrap().contains("400"), "{aside}");
    assert!(sender.file("cursor").contains(r#""index":2,"position":1"#));
}

#[tokio::test]
async fn a_proxy_is_asked_for_a_tunnel_with_its_password() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    // The URL is plain http, so that the test needs no certificate. The fake proxy refuses the tunnel, so the host need not exist.
    let url = "http://receiver.invalid:8443/secret-path";
    let proxy =
        Matcher::builder().all(format!("http://a:b@{}", listener.local_addr().unwrap())).build_lossy().intercept(&url.parse().unwrap());
    let event = holdfast_api::FeedEvent::from_json(feed(1, &["a"]).trim_start_matches("data:").as_bytes()).unwrap();
    let asked = async {
        let (mut lines, mut head) = (BufReader::new(listener.accept().await.unwrap().0).lines(), Vec::new());
        while let Some(line) = lines.next_line().await.unwrap().filter(|line| !line.is_empty()) {
            head.push(line);
        }
        head
    };
    let receiver = receiver(url, Route { proxy, ..Route::default() });
    let (head, answer) = timeout(SOON, async { tokio::join!(asked, receiver.post(&event)) }).await.unwrap();
    assert_eq!(head, ["CONNECT receiver.invalid:8443 HTTP/1.1", "Host: receiver.invalid:8443", "Proxy-Authorization: Basic YTpi"]);
    assert!(matches!(answer, receiver::Answer::Failed { fault: receiver::Fault::Down, .. }), "{answer:?}");
}

#[test]
fn a_body_has_the_links_of_a_replaced_order() {
    let event = r#"{"index":9,"position":0,"at":"2026-11-20T12:00:00.000Z","type":"order-cancelled","order":{"id":"b","status":"cancelled",
        "buyer":"ann","lines":[],"created_at":"2026-11-20T11:00:00.000Z","node":1,"index":9,"replaces":"a","replaced_by":"c"}}"#;
    let body = receiver::payload(&holdfast_api::FeedEvent::Change(serde_json::from_str(event).unwrap()));
    assert_eq!([&body["data"]["order"]["replaces"], &body["data"]["order"]["replaced_by"]], ["a", "c"]);
}

#[tokio::test]
async fn the_arrival_of_an_imported_order_is_not_sent() {
    let old = feed(1, &["a"]).replace(r#""sku""#, r#""imported":true,"sku""#);
    let mut sender = Sender::start(vec![("ours", old + &feed(2, &["b"]))], |_| 204, None).await;
    assert_eq!(sender.take(1).await.0, ["2-0"]);
    sender.stop().await;
    assert!(sender.attempts.try_recv().is_err() && sender.file("cursor").contains(r#""index":2,"#));
}
