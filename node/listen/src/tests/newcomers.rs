//! Tests of new connections while begun work waits.

use std::io::Write as _;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::task::yield_now;
use tokio::time::{Instant, timeout};

use super::badly::{Server, answer, connect, start};
use super::{SOON, bounds, rest, tls};
use crate::limits::{
    ACCEPTING_BURST, ACCEPTING_FLOOR_PART, ACCEPTING_PART, ACCEPTS_A_ROUND, LONG_NEWCOMER_QUEUE, MAX_BACKLOG, NEWCOMER_WAIT, RETRY_COST,
};
use crate::newcomers::processor_time;
use crate::software::HANDSHAKE;
use crate::{ListenConfig, NewcomerCounts, Queued, join_backlog, note_shop, refusal};

const CROWD: usize = 100;
const BROWSER: &str = "User-Agent: Mozilla/5.0";

/// A listener that is behind with its work until `backlog` is emptied.
struct Busy {
    server: Server,
    counts: Arc<NewcomerCounts>,
    backlog: Arc<Mutex<Vec<Queued>>>,
    /// The paths of the requests, in the order in which they were served.
    paths: Arc<Mutex<Vec<String>>>,
    _first: TcpStream,
}

impl Busy {
    /// `first` is a header of the request that leaves the backlog.
    async fn start(config: ListenConfig, first: &str) -> Self {
        let (backlog, paths) = (Arc::<Mutex<Vec<Queued>>>::default(), Arc::<Mutex<Vec<String>>>::default());
        let (queued, log) = (Arc::clone(&backlog), Arc::clone(&paths));
        let handler = async move |Path(name): Path<String>| {
            match name.as_str() {
                "first" => queued.lock().unwrap().extend((0..=MAX_BACKLOG).filter_map(|_| join_backlog())),
                "confirm" => note_shop(),
                _ => log.lock().unwrap().push(name),
            }
            "done"
        };
        let counts = config.newcomers.clone().unwrap_or_default();
        let server = start(Router::new().route("/{name}", get(handler)), config).await;
        let mut client = send(&server, "first", first);
        answer(&mut client, "done").await;
        Self { server, counts, backlog, paths, _first: client }
    }

    fn crowd(&self, header: &str) -> Vec<TcpStream> {
        (0..CROWD).map(|_| send(&self.server, "crowd", header)).collect()
    }

    /// How many requests of the crowd were served before that of a later client with this header.
    async fn served_before(&self, header: &str) -> usize {
        answer(&mut send(&self.server, "later", header), "done").await;
        self.paths.lock().unwrap().iter().position(|name| name == "later").unwrap()
    }

    async fn until(&self, holds: impl Fn(&NewcomerCounts) -> bool) {
        let waiting = async {
            while !holds(&self.counts) {
                yield_now().await;
            }
        };
        timeout(SOON, waiting).await.unwrap();
    }
}

/// Blocks, so that a listener on the test's only thread sees a whole crowd at once.
fn send(server: &Server, path: &str, header: &str) -> TcpStream {
    let mut client = std::net::TcpStream::connect(server.address).unwrap();
    client.write_all(format!("GET /{path} HTTP/1.1\r\nHost: x\r\n{header}\r\n\r\n").as_bytes()).unwrap();
    client.set_nonblocking(true).unwrap();
    TcpStream::from_std(client).unwrap()
}

#[tokio::test]
async fn another_program_passes_a_waiting_crowd_which_is_served_when_the_work_is_done() {
    let busy = Busy::start(bounds(), BROWSER).await;
    let crowd = busy.crowd(BROWSER);
    assert!(busy.served_before("User-Agent: kube-probe/1.33").await < CROWD / 4);
    assert!(busy.counts.waiting() > 0);
    busy.backlog.lock().unwrap().clear();
    for mut client in crowd {
        answer(&mut client, "done").await;
    }
    assert_eq!((busy.counts.waiting(), busy.counts.shed()), (0, 0));
}

#[tokio::test]
async fn a_shop_that_has_confirmed_passes_a_crowd_of_its_own_program() {
    let busy = Busy::start(bounds(), BROWSER).await;
    let mut shop = send(&busy.server, "time", "User-Agent: node");
    answer(&mut shop, "done").await;
    let _crowd = busy.crowd("User-Agent: node");
    // All come from one address here, so the crowd must be in its queue before that address is known as a shop's.
    answer(&mut send(&busy.server, "passes", "User-Agent: other"), "done").await;
    shop.write_all(b"GET /confirm HTTP/1.1\r\nHost: x\r\n\r\n").await.unwrap();
    answer(&mut shop, "done").await;
    assert!(busy.served_before("User-Agent: node").await < CROWD / 2);
}

#[tokio::test]
async fn the_connections_of_a_proxy_start_in_spite_of_the_backlog() {
    let busy = Busy::start(bounds(), "User-Agent: nginx\r\nX-Forwarded-For: 192.0.2.1").await;
    let _crowd = busy.crowd(BROWSER);
    for mut upstream in (0..CROWD).map(|_| send(&busy.server, "proxied", "User-Agent: nginx")).collect::<Vec<_>>() {
        answer(&mut upstream, "done").await;
    }
    assert!(busy.paths.lock().unwrap().iter().filter(|name| *name == "crowd").count() < CROWD / 2);
}

#[tokio::test]
async fn silent_and_slow_clients_keep_nobody_out() {
    let busy = Busy::start(bounds(), BROWSER).await;
    let mut idle = Vec::new();
    for number in 0..CROWD {
        idle.push(connect(&busy.server).await);
        idle[number].try_write(&b"GET /hel"[..number % 8]).unwrap();
    }
    assert_eq!(busy.served_before(BROWSER).await, 0);
    assert!(busy.counts.waiting() > 0, "it has passed them");
}

#[tokio::test]
async fn a_full_listener_refuses_the_longest_waiting_of_a_crowd_to_look_at_a_new_client() {
    let busy = Busy::start(ListenConfig { max_connections: 2 * LONG_NEWCOMER_QUEUE, grace: 6 * SOON, ..bounds() }, BROWSER).await;
    let mut crowd = busy.crowd(BROWSER);
    assert!(busy.served_before("User-Agent: node").await < CROWD / 4);
    let refused = rest(&mut crowd[LONG_NEWCOMER_QUEUE / 2]).await;
    assert!(refused.starts_with("HTTP/1.1 503 ") && refused.contains("problem:overloaded"), "{refused}");
    assert!(busy.counts.shed() > 0);
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "the crowd does not fit into the kernel's backlog")]
async fn a_full_listener_refuses_only_as_many_of_a_plain_crowd_as_its_budget_has_retries() {
    const REFUSED: u32 = 400;
    for tls in [None, tls::optional()] {
        let busy = Busy::start(ListenConfig { max_connections: CROWD, grace: 6 * SOON, tls, ..bounds() }, BROWSER).await;
        // Closed at once, to spare open files. Their requests can still be read.
        (0..2 * REFUSED).for_each(|_| drop(send(&busy.server, "crowd", BROWSER)));
        let (began, worked) = (Instant::now(), processor_time());
        busy.until(|counts| counts.shed() >= REFUSED.into()).await;
        let earned = processor_time().saturating_sub(worked) / ACCEPTING_PART + began.elapsed() / ACCEPTING_FLOOR_PART;
        let last_round = RETRY_COST * u32::try_from(ACCEPTS_A_ROUND).unwrap();
        assert!(RETRY_COST * REFUSED <= ACCEPTING_BURST + earned + last_round, "{earned:?}");
        busy.server.shutdown.cancel();
    }
}

#[test]
fn only_a_request_without_tls_counts_as_plain() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let is_plain = |first_bytes: &[u8]| {
        std::net::TcpStream::connect(listener.local_addr().unwrap()).unwrap().write_all(first_bytes).unwrap();
        refusal::shed(&listener.accept().unwrap().0)
    };
    assert_eq!([is_plain(b"GET /"), is_plain(&[HANDSHAKE, 3, 1]), is_plain(&[])], [true, false, false]);
}

#[tokio::test]
async fn a_wait_ends_with_a_refusal() {
    let busy = Busy::start(bounds(), BROWSER).await;
    let mut crowd = busy.crowd(BROWSER);
    busy.until(|counts| counts.waiting() >= CROWD / 2).await;
    tokio::time::pause();
    tokio::time::advance(NEWCOMER_WAIT).await;
    tokio::time::resume();
    assert!(rest(&mut crowd[CROWD / 2]).await.starts_with("HTTP/1.1 503 "));
}

#[tokio::test]
async fn a_listener_that_leaves_serves_those_that_wait() {
    let config = bounds();
    let busy = Busy::start(config.clone(), BROWSER).await;
    let mut crowd = busy.crowd(BROWSER);
    busy.until(|counts| counts.waiting() >= CROWD / 2).await;
    config.leaving.cancel();
    let response = rest(&mut crowd[CROWD / 2 - 1]).await;
    assert!(response.contains("connection: close") && response.ends_with("done"), "{response}");
}

#[tokio::test]
async fn a_listener_for_operators_lets_nobody_wait() {
    let busy = Busy::start(ListenConfig { newcomers: None, ..bounds() }, BROWSER).await;
    let _crowd = busy.crowd(BROWSER);
    assert!(busy.served_before("User-Agent: node").await > CROWD / 2);
}
