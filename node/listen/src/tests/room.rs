//! Tests of a full listener.

use std::future::pending;
use std::io::ErrorKind;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes};
use axum::routing::{any, get};
use futures_util::{FutureExt as _, StreamExt as _, stream};
use holdfast_api::headers::EVENT_STREAM;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::{JoinHandle, yield_now};
use tokio::time::{advance, timeout};
use tokio_util::sync::CancellationToken;

use super::badly::{Server, answer, connect, router, start};
use super::{SOON, bounds, rest};
use crate::ListenConfig;
use crate::activity::{ConnectionState, note_first_request};
use crate::limits::{GRACES_IN_USE, IDLE_AFTER};
use crate::room::Room;

const HELLO: &str = "GET /hello HTTP/1.1\r\nHost: x\r\n\r\n";

/// A listener with one place. `/slow` reports its start, and answers when the gate opens. The other new paths never end.
async fn one_place() -> (Server, mpsc::Receiver<()>, CancellationToken) {
    let ((started, starts), gate) = (mpsc::channel(1), CancellationToken::new());
    let opened = gate.clone();
    let slow = async move |_: Bytes| {
        started.send(()).await.unwrap();
        opened.cancelled().await;
        "done"
    };
    let endless = || Body::from_stream(stream::iter([Ok::<_, std::io::Error>("begun")]).chain(stream::pending()));
    let routes: Router = router()
        .route("/slow", any(slow))
        .route("/events", get(async move || ([("content-type", EVENT_STREAM)], endless())))
        .route("/download", get(async move || endless()));
    (start(routes, ListenConfig { max_connections: 1, grace: Duration::ZERO, ..bounds() }).await, starts, gate)
}

async fn send(server: &Server, text: &str) -> TcpStream {
    let mut client = connect(server).await;
    client.write_all(text.as_bytes()).await.unwrap();
    client
}

async fn is_served(server: &Server) -> bool {
    rest(&mut send(server, "GET /hello HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").await).await.ends_with("hello")
}

#[tokio::test]
async fn a_connection_that_waits_or_reads_gives_its_place_to_a_new_one() {
    for (request, received) in [
        ("", ""),
        (HELLO, "hello"),
        ("GET /hel", ""),
        ("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nhalf", ""),
        ("POST /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n", "hi"),
        ("POST /echo HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n", "Continue\r\n\r\n"),
        ("GET /events HTTP/1.1\r\nHost: x\r\n\r\n", "begun\r\n"),
    ] {
        let (server, ..) = one_place().await;
        let mut first = send(&server, request).await;
        answer(&mut first, received).await;
        // A connection that has not had its first turn is safe. The new one is then refused, or gets a spare place.
        let replaced = async { while !is_served(&server).await || first.peek(&mut [0]).now_or_never().is_none() {} };
        timeout(SOON, replaced).await.unwrap_or_else(|_| panic!("{request}"));
        assert_eq!(rest(&mut first).await, "", "{request}");
    }
    let (server, mut starts, _gate) = one_place().await;
    let mut reader = send(&server, "GET /slow HTTP/1.1\r\nHost: x\r\n\r\n").await;
    starts.recv().await.unwrap();
    assert!(is_served(&server).await);
    assert_eq!(rest(&mut reader).await, "");
}

#[tokio::test]
async fn a_change_and_a_download_keep_their_places() {
    for body in ["Content-Length: 2\r\n\r\nhi", "Transfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n"] {
        let (server, mut starts, gate) = one_place().await;
        let mut first = send(&server, &format!("POST /slow HTTP/1.1\r\nHost: x\r\n{body}")).await;
        starts.recv().await.unwrap();
        assert!(rest(&mut connect(&server).await).await.starts_with("HTTP/1.1 503 "));
        gate.cancel();
        answer(&mut first, "done").await;
        assert!(is_served(&server).await, "now it is idle");
    }
    let (server, ..) = one_place().await;
    let mut first = send(&server, "GET /download HTTP/1.1\r\nHost: x\r\n\r\n").await;
    answer(&mut first, "begun\r\n").await;
    assert!(rest(&mut connect(&server).await).await.starts_with("HTTP/1.1 503 "));
}

fn permit() -> OwnedSemaphorePermit {
    Arc::new(Semaphore::new(1)).try_acquire_owned().unwrap()
}

/// Adds a connection that does one thing for ever, and lets `then` pass.
async fn add(room: &mut Room, state: ConnectionState, then: Duration) -> JoinHandle<()> {
    add_doing(room, move || state.note(), then).await
}

async fn add_doing(room: &mut Room, work: impl FnOnce() + Send + 'static, then: Duration) -> JoinHandle<()> {
    let (activity, place) = (room.activity(), Arc::new(Mutex::new(permit())));
    let place_in_room = Arc::downgrade(&place);
    let task = tokio::spawn(activity.clone().of(async move {
        work();
        pending::<()>().await;
        drop(place);
    }));
    room.add(activity, task.abort_handle(), place_in_room);
    yield_now().await;
    advance(then).await;
    task
}

/// The positions of the tasks, in the order in which the room closes them.
async fn closed(room: &mut Room, tasks: &[JoinHandle<()>]) -> Vec<usize> {
    let mut order = Vec::new();
    while room.make(&mut permit()) {
        yield_now().await;
        order.push((0..tasks.len()).find(|at| tasks[*at].is_finished() && !order.contains(at)).unwrap());
    }
    order
}

#[tokio::test(start_paused = true)]
async fn idle_connections_go_first_then_the_oldest_and_none_within_the_grace() {
    use ConnectionState::{Reading, Waiting, Working};
    let moment = Duration::from_millis(1);
    let all = [(Working, moment), (Reading, moment), (Waiting, moment), (Waiting, IDLE_AFTER), (Reading, moment), (Waiting, moment)];
    for (grace, order) in [(Duration::ZERO, &[2, 3, 1, 4, 5][..]), (IDLE_AFTER, &[2, 3, 1])] {
        let (mut room, mut tasks) = (Room::new(grace), Vec::new());
        for (state, then) in all {
            tasks.push(add(&mut room, state, then).await);
        }
        assert_eq!(closed(&mut room, &tasks).await, order);
    }
}

#[tokio::test]
async fn a_connection_that_is_being_closed_begins_no_request() {
    let mut room = Room::new(Duration::ZERO);
    let activity = room.activity();
    let place = Arc::new(Mutex::new(permit()));
    room.add(activity.clone(), tokio::spawn(pending::<()>()).abort_handle(), Arc::downgrade(&place));
    let serving = async {
        assert!(ConnectionState::Working.begin() && !room.make(&mut permit()));
        assert!(ConnectionState::Waiting.begin() && room.make(&mut permit()));
        assert!(!ConnectionState::Working.begin());
    };
    activity.of(serving).await;
}

#[tokio::test(start_paused = true)]
async fn a_connection_in_use_is_evicted_only_by_force_until_it_has_rested_for_long() {
    let mut room = Room::new(IDLE_AFTER);
    let poll = || {
        note_first_request(HELLO.as_bytes());
        ConnectionState::Waiting.note();
    };
    let pages = [add_doing(&mut room, poll, IDLE_AFTER).await, add_doing(&mut room, poll, IDLE_AFTER * (GRACES_IN_USE - 2)).await];
    assert!(!room.make(&mut permit()) && room.force(&mut permit()));
    yield_now().await;
    assert!(pages[0].is_finished());
    advance(2 * IDLE_AFTER).await;
    assert!(room.make(&mut permit()));
}

#[tokio::test]
async fn a_page_keeps_its_connection_until_shops_have_used_up_their_spare_ones() {
    let request = |name| format!("GET /hello HTTP/1.1\r\nHost: x\r\nUser-Agent: {name}\r\n\r\n");
    let server = start(router(), ListenConfig { max_connections: 1, max_refusals: 3, ..bounds() }).await;
    let mut page = send(&server, &request("Mozilla/5.0")).await;
    answer(&mut page, "hello").await;
    // After this a connection that was not in use would be evicted.
    tokio::time::sleep(IDLE_AFTER * 5 / 4).await;
    let mut shop = send(&server, &request("holdfast-sdk-python")).await;
    answer(&mut shop, "hello").await;
    assert!(rest(&mut send(&server, &request("Mozilla/5.0 (other)")).await).await.starts_with("HTTP/1.1 503 "));
    assert!(page.try_read(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock), "it is still open");
    answer(&mut send(&server, &request("node")).await, "hello").await;
    assert_eq!(rest(&mut page).await, "");
}
