//! The fast path, which serves frequent requests without the router, gives the same answers as the ordinary handlers.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_inventory::{LogIndex, OrderRef};
use holdfast_node_listen::{FastPath, ListenConfig, NoFastPath, Parsed, bind, serve};
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;

use super::fake::Fake;
use super::one;
use super::wire::ask;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::{Metrics, Scrape};
use crate::{FastOrders, Front};

struct Listener {
    gate: Arc<Gate<Arc<Fake>>>,
    address: SocketAddr,
    stop: CancellationToken,
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

async fn listen<F: FastPath>(stock: u64, fast: impl FnOnce(&Arc<Gate<Arc<Fake>>>) -> F) -> Listener {
    let gate = Gate::new(Arc::new(Fake::selling(stock)), Metrics::new(), HttpLimits::default(), None);
    let listener = bind("api", "127.0.0.1:0", None).await.unwrap();
    let address = listener.local_addr().unwrap();
    let stop = CancellationToken::new();
    let config = ListenConfig::default();
    tokio::spawn(serve(listener, Front::api(&gate), fast(&gate), config, stop.clone()));
    Listener { gate, address, stop }
}

pub(super) fn post(key: &str, extra: &str, body: &str) -> String {
    let length = body.len();
    format!(
        "POST /v1/orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nIdempotency-Key: {key}\r\n{extra}\
         Content-Length: {length}\r\n\r\n{body}"
    )
}

/// Returns valid and invalid order requests of several buyers. Sent in sequence, they sell the SKU out.
fn requests() -> Vec<String> {
    let escaped = r#"{"buyer":"\"q\\","lines":[{"sku":"tee","quantity":1},{"sku":"tee","quantity":1}],"confirm":true}"#;
    let many = one("max").replace(":1}", ":3}");
    vec![
        post("k1", "", &one("ann")),
        post("k1", "", &one("ann")),
        post("\"k1\"", "", &one("ann")),
        post("k1", "", &one("ann").replace(":1}", ":2}")),
        post("k2", "", escaped),
        post("k3", "", &many),
        post("k4", "Apply-Before: 1\r\n", &one("bob")),
        post("k5", "Apply-Before: 99999999999999999999\r\n", &one("bob")),
        post("k6", "Apply-Before: soon\r\n", &one("bob")),
        post("k7", "", "{\"buyer\":"),
        post("k8", "", &one("bob").replace(":1}", ":0}")),
        post("k9", "", &one("bob").replace("tee", "cap")),
        post("", "", &one("bob")),
        post("k10", "Idempotency-Key: k11\r\n", &one("bob")),
        post("k12", "", &one("carl").replace(":1}", ":2}")),
        post("k13", "", &one("dora")),
        post("k14", "", &one("eric")),
        post("k15", "", &one("fred").replace(":1}", ":1.0}")),
        post("k16", "", &format!("\u{feff}{}", one("gina"))),
        post(&"k".repeat(255), "", &one("hans")),
    ]
}

#[tokio::test]
async fn both_ways_say_the_same() {
    let (fast, slow) = (listen(5, FastOrders::new).await, listen(5, |_| NoFastPath).await);
    let mut statuses = Vec::new();
    for request in requests() {
        // A new connection for each request, so that none depends on the one before it.
        let mut streams = (TcpStream::connect(fast.address).await.unwrap(), TcpStream::connect(slow.address).await.unwrap());
        let replies = (ask(&mut streams.0, &request).await, ask(&mut streams.1, &request).await);
        assert_eq!(replies.0, replies.1, "{request}");
        statuses.push(replies.0.status[9..12].to_owned());
    }
    let expected = "201 201 201 422 201 409 503 201 400 400 400 404 400 400 409 201 409 409 409 409";
    assert_eq!(statuses.join(" "), expected);
    let counts = [&fast, &slow].map(|listener| listener.gate.app().metrics.render(&Scrape::default()));
    let orders = |text: &str| text.lines().filter(|line| line.starts_with("holdfast_orders")).map(str::to_owned).collect::<BTreeSet<_>>();
    assert_eq!(orders(&counts[0]), orders(&counts[1]));
    assert!(orders(&counts[0]).len() > 3, "{:?}", orders(&counts[0]));
}

fn step(id: &str, step: &str, extra: &str) -> String {
    format!("POST /v1/orders/{id}/{step} HTTP/1.1\r\nHost: localhost\r\n{extra}\r\n")
}

#[tokio::test]
async fn both_ways_say_the_same_of_every_step_and_a_connection_that_takes_steps_stays() {
    let (fast, slow) = (listen(5, FastOrders::new).await, listen(5, |_| NoFastPath).await);
    let mut streams = (TcpStream::connect(fast.address).await.unwrap(), TcpStream::connect(slow.address).await.unwrap());
    let mut statuses = Vec::new();
    let mut ids = Vec::new();
    for key in ["k1", "k2"] {
        let replies = (ask(&mut streams.0, &post(key, "", &one("ann"))).await, ask(&mut streams.1, &post(key, "", &one("ann"))).await);
        assert_eq!(replies.0, replies.1);
        ids.push(replies.0.body["id"].as_str().unwrap().to_owned());
    }
    let unknown = fast.gate.app().id_codec().unwrap().order_id(OrderRef { index: LogIndex(1), position: 9 });
    let with = |name: &str, body: &str| {
        step(&ids[0], name, &format!("Content-Type: application/json\r\nContent-Length: {}\r\n", body.len())) + body
    };
    let paid = with("confirm", r#"{"payment":"pi_1"}"#);
    let steps = [
        step(&ids[0], "extend", ""),
        paid.clone(),
        paid.clone(),
        paid.replace("pi_1", "pi_2"),
        with("confirm", "{}"),
        step(&ids[0], "confirm", "Content-Length: 0\r\n"),
        step(&ids[0], "confirm", ""),
        step(&ids[0], "release", ""),
        step(&ids[0], "cancel", "Apply-Before: 99999999999999999\r\n"),
        step(&ids[0], "confirm", ""),
        step(&ids[1], "release", ""),
        step(&unknown, "confirm", ""),
        step(&ids[1], "cancel", "Apply-Before: 1\r\n"),
    ];
    let reader = FastOrders::new(&fast.gate);
    for request in steps {
        assert!(matches!(reader.parse(request.as_bytes()), Parsed::Complete(_, end) if end == request.len()), "{request}");
        let replies = (ask(&mut streams.0, &request).await, ask(&mut streams.1, &request).await);
        assert_eq!(replies.0, replies.1, "{request}");
        statuses.push(replies.0.status[9..12].to_owned());
    }
    assert_eq!(statuses.join(" "), "200 200 200 409 200 200 200 409 200 409 200 404 503");
    assert!((0..paid.len()).all(|end| matches!(reader.parse(&paid.as_bytes()[..end]), Parsed::Incomplete)));
    // Unusual requests are left to the ordinary handlers.
    for request in [
        step("nonsense", "confirm", ""),
        step(&ids[0], "praise", ""),
        step(&ids[0], "confirm", "Apply-Before: soon\r\n"),
        step(&ids[0], "confirm", "Content-Length: 2\r\n") + "{}",
        paid.replace("pi_1", "p  1"),
        paid.replace("payment", "paymint"),
        with("cancel", r#"{"payment":"pi_1"}"#),
    ] {
        assert!(matches!(reader.parse(request.as_bytes()), Parsed::NotFast), "{request}");
        let mut streams = (TcpStream::connect(fast.address).await.unwrap(), TcpStream::connect(slow.address).await.unwrap());
        assert_eq!(ask(&mut streams.0, &request).await, ask(&mut streams.1, &request).await, "{request}");
    }
    let counts = [&fast, &slow].map(|listener| listener.gate.app().metrics.render(&Scrape::default()));
    let taken = |text: &str| text.lines().filter(|line| line.contains("transition")).map(str::to_owned).collect::<BTreeSet<_>>();
    assert_eq!(taken(&counts[0]), taken(&counts[1]));
    assert!(taken(&counts[0]).len() > 3, "{:?}", taken(&counts[0]));
}

fn look(path: &str, extra: &str) -> String {
    format!("GET /v1/skus/{path} HTTP/1.1\r\nHost: localhost\r\n{extra}\r\n")
}

#[tokio::test]
async fn both_ways_say_the_same_of_what_is_left_and_a_connection_that_looks_stays() {
    let (fast, slow) = (listen(2, FastOrders::new).await, listen(2, |_| NoFastPath).await);
    let reader = FastOrders::new(&fast.gate);
    let mut streams = (TcpStream::connect(fast.address).await.unwrap(), TcpStream::connect(slow.address).await.unwrap());
    let mut left = Vec::new();
    for buyer in ["ann", "bob", "carl"] {
        let plain = look("tee/availability", "Accept: */*\r\nContent-Length: 0\r\n");
        for end in 0..plain.len() {
            assert!(matches!(reader.parse(&plain.as_bytes()[..end]), Parsed::Incomplete), "{end}");
        }
        assert!(matches!(reader.parse(plain.as_bytes()), Parsed::Complete(_, end) if end == plain.len()));
        let replies = (ask(&mut streams.0, &plain).await, ask(&mut streams.1, &plain).await);
        assert_eq!(replies.0, replies.1);
        assert_eq!((replies.0.status.as_str(), &replies.0.body["sold_out"]), ("HTTP/1.1 200 OK", &(left.len() == 2).into()));
        left.push(replies.0.body["available"].as_u64().unwrap());
        let order = post(buyer, "", &one(buyer));
        assert_eq!(ask(&mut streams.0, &order).await, ask(&mut streams.1, &order).await);
    }
    assert_eq!(left, [2, 1, 0]);
    for (read_index_comes, status) in [(false, "HTTP/1.1 503 Service Unavailable"), (true, "HTTP/1.1 200 OK")] {
        for listener in [&fast, &slow] {
            listener.gate.app().port.is_fresh.store(false, Ordering::Relaxed);
            listener.gate.app().port.read_index_comes.store(read_index_comes, Ordering::Relaxed);
        }
        let plain = look("tee/availability", "");
        let replies = (ask(&mut streams.0, &plain).await, ask(&mut streams.1, &plain).await);
        assert_eq!((&replies.0, replies.0.status.as_str()), (&replies.1, status), "sold out as a stale node tells it");
    }
    assert!(matches!(reader.parse(look("t%65e/availability", "").as_bytes()), Parsed::Complete(..)), "names are decoded");
    // Unusual requests are left to the ordinary handlers.
    for request in [
        look("cap/availability", ""),
        look("t%2565e/availability", ""),
        look("tee?x/availability", ""),
        look("tee/availability?consistency=local", ""),
        look("tee/availability?consistency=linearizable", ""),
        look("tee/availability/", ""),
        look("tee/audit", ""),
        look("tee/availability", "Content-Length: 2\r\n") + "{}",
        look("tee/availability", "Content-Type: application/json\r\nContent-Length: 2\r\n") + "{}",
    ] {
        assert!(matches!(reader.parse(request.as_bytes()), Parsed::NotFast), "{request}");
        let mut streams = (TcpStream::connect(fast.address).await.unwrap(), TcpStream::connect(slow.address).await.unwrap());
        assert_eq!(ask(&mut streams.0, &request).await, ask(&mut streams.1, &request).await, "{request}");
    }
}

#[tokio::test]
async fn plain_requests_in_order_are_taken_and_no_others() {
    let listener = listen(5, FastOrders::new).await;
    let fast = FastOrders::new(&listener.gate);
    let all = requests();
    let is_taken = all.iter().map(|request| match fast.parse(request.as_bytes()) {
        Parsed::Complete(_, end) if end == request.len() => '+',
        Parsed::NotFast => '-',
        _ => '?',
    });
    assert_eq!(is_taken.collect::<String>(), "++++++++------++++-+");
    for end in 0..all[0].len() {
        assert!(matches!(fast.parse(&all[0].as_bytes()[..end]), Parsed::Incomplete), "{end}");
    }
    assert_eq!(listener.gate.app().port.reached.load(Ordering::Relaxed), 0, "taking has no effect");
    let long = post("k", "", &format!("{}{}", one("ann"), " ".repeat(HttpLimits::default().max_body_bytes)));
    assert!(matches!(fast.parse(long.as_bytes()), Parsed::NotFast), "too long a body");
}

#[tokio::test]
async fn a_panic_is_answered_and_the_connection_continues() {
    let listener = listen(5, FastOrders::new).await;
    let mut stream = TcpStream::connect(listener.address).await.unwrap();
    listener.gate.app().port.is_broken.store(true, Ordering::Relaxed);
    let reply = ask(&mut stream, &post("k", "", &one("ann"))).await;
    assert_eq!(
        (reply.status.as_str(), &reply.body["type"]),
        ("HTTP/1.1 500 Internal Server Error", &"urn:holdfast:problem:internal".into())
    );
    listener.gate.app().port.is_broken.store(false, Ordering::Relaxed);
    assert_eq!(ask(&mut stream, &post("k", "", &one("ann"))).await.status, "HTTP/1.1 201 Created");
}

/// The future that `FastOrders::answer` returns must be small, because every connection reserves memory for it, even while idle.
#[tokio::test]
async fn a_waiting_order_takes_little_memory() {
    let path = FastOrders::new(&Gate::new(Arc::new(Fake::selling(1)), Metrics::new(), HttpLimits::default(), None));
    let Parsed::Complete(request, _) = path.parse(post("k", "", &one("ann")).as_bytes()) else { panic!("not fast") };
    let answer = path.answer(request);
    assert!(size_of_val(&answer) <= 4 << 10, "{} bytes", size_of_val(&answer));
}
