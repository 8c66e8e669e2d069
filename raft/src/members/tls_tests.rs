//! When nodes encrypt, when they fall back, and which secrets they accept.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{FutureExt, SinkExt, StreamExt};
use holdfast_inventory::Level;
use tokio::io::AsyncReadExt;
use tokio::net::TcpListener;
use tokio::time::timeout;

use super::handshake::HandshakeError;
use super::hello::{FIRST_PROTOCOL, PROTOCOL, Purpose, Refusal};
use super::pair::{Pair, Secrets, encrypted, plain};
use crate::limits;
use crate::wire::Connection;

const OLD: &str = "the secret until now";
const NEW: &str = "the secret from now on";

/// Whether a frame of `bytes` passes in each direction.
async fn frames_pass([near, far]: &mut [Connection; 2], bytes: usize) -> bool {
    let frame = Bytes::from(vec![7; bytes]);
    let passes = async |from: &mut Connection, to: &mut Connection| {
        let (sent, read) = tokio::join!(from.send(frame.clone()), to.next());
        sent.is_ok() && read.is_some_and(|read| read.is_ok_and(|read| read == frame))
    };
    passes(near, far).await && passes(far, near).await
}

/// Takes a connection and hangs up, as an older build does. Returns whether it began with TLS.
async fn hang_up(listener: &TcpListener) -> bool {
    listener.accept().await.unwrap().0.read_u16().await.unwrap() == 0x1603
}

#[tokio::test]
async fn the_longest_frame_passes_and_a_dropped_connection_ends_without_an_error() {
    let (pair, mut ends) = (Pair::new(), encrypted().await);
    assert!(pair.hello(&mut ends, PROTOCOL).await.iter().all(Result::is_ok));
    assert!(frames_pass(&mut ends, limits::MAX_FRAME_BYTES).await);
    let [near, mut far] = ends;
    drop(near);
    assert!(far.next().await.is_none());
}

#[tokio::test]
async fn a_caller_that_has_closed_its_half_still_gets_responses() {
    for (mut ends, protocol) in [(plain().await, FIRST_PROTOCOL), (encrypted().await, PROTOCOL)] {
        let pair = Pair::new();
        assert!(pair.hello(&mut ends, protocol).await.iter().all(Result::is_ok));
        let [mut near, mut far] = ends;
        near.close().await.unwrap();
        assert!(far.next().await.is_none());
        far.send(Bytes::from_static(b"a late response")).await.unwrap();
        assert_eq!(near.next().await.unwrap().unwrap(), b"a late response"[..]);
    }
}

#[tokio::test]
async fn a_plain_caller_is_refused_at_the_level() {
    let pair = Pair::new();
    pair.gates[1].levels().raise(Level::L9_YEARS);
    for protocol in FIRST_PROTOCOL..=PROTOCOL {
        let hello = pair.hello(&mut plain().await, protocol).await;
        assert!(hello.iter().all(Result::is_err), "a plain caller of protocol {protocol} was admitted");
    }
    // A caller that has a secret would refuse the plain connection itself. Use a caller without one, to test that the called node refuses
    // too.
    let open = Pair::with([("", Some(OLD)), (OLD, Some(""))]);
    open.gates[1].levels().raise(Level::L9_YEARS);
    let [_, far] = open.hello(&mut plain().await, PROTOCOL).await;
    assert!(matches!(far, Err(HandshakeError::Rejected(Refusal::Plain))), "{far:?}");
}

#[tokio::test]
async fn a_node_that_is_tls_only_neither_admits_nor_tries_a_plain_connection_at_level_0() {
    for side in [0, 1] {
        let mut pair = Pair::new();
        Arc::get_mut(&mut pair.gates[side]).unwrap().is_tls_only = true;
        assert!(pair.hello(&mut plain().await, FIRST_PROTOCOL).await.iter().all(Result::is_err), "side {side}");
        assert!(pair.hello(&mut encrypted().await, PROTOCOL).await.iter().all(Result::is_ok));
        if side == 0 {
            let (dialer, listener) = pair.dialer().await;
            let (dialled, was_tls) = tokio::join!(Box::pin(dialer.dial(2, "", Purpose::Bootstrap)), hang_up(&listener));
            assert!(was_tls && dialled.is_err());
            assert!(timeout(Duration::from_millis(20), listener.accept()).await.is_err(), "it fell back");
        }
    }
}

#[tokio::test]
async fn the_level_ends_plain_connections_unless_there_is_no_secret() {
    for (secret, ends_at_level) in [(OLD, true), ("", false)] {
        let (pair, mut ends) = (Pair::with([(secret, None); 2]), plain().await);
        assert!(pair.hello(&mut ends, FIRST_PROTOCOL).await.iter().all(Result::is_ok));
        assert!(frames_pass(&mut ends, 100).await);
        pair.gates[1].levels().raise(Level::L9_YEARS);
        assert_eq!(ends[1].next().now_or_never().is_some(), ends_at_level);
    }
}

#[tokio::test]
async fn a_relay_that_ends_tls_is_refused() {
    let (pair, [near, relay_in], [relay_out, far]) = (Pair::new(), encrypted().await, encrypted().await);
    let (mut relay_in, mut relay_out) = (relay_in.into_inner(), relay_out.into_inner());
    let relay = tokio::spawn(async move { tokio::io::copy_bidirectional(&mut relay_in, &mut relay_out).await });
    let [near, far] = pair.hello(&mut [near, far], PROTOCOL).await;
    assert!(matches!(near, Err(HandshakeError::Secret)) && far.is_err(), "the relay was admitted: {near:?} {far:?}");
    relay.abort();
}

#[tokio::test]
async fn nodes_one_step_apart_in_a_rotation_talk_and_others_do_not() {
    let steps: [Secrets; 4] = [(OLD, None), (OLD, Some(NEW)), (NEW, Some(OLD)), (NEW, None)];
    for (caller, called) in (0..steps.len()).flat_map(|caller| (0..steps.len()).map(move |called| (caller, called))) {
        let (pair, mut ends) = (Pair::with([steps[caller], steps[called]]), encrypted().await);
        let is_admitted = pair.hello(&mut ends, PROTOCOL).await.iter().all(Result::is_ok);
        assert_eq!(is_admitted, caller.abs_diff(called) <= 1, "step {caller} calls step {called}");
        assert!(!is_admitted || frames_pass(&mut ends, 100).await, "no frame passes between steps {caller} and {called}");
    }
}

#[tokio::test]
async fn a_caller_begins_with_tls_and_falls_back_as_far_as_the_first_protocol() {
    let pair = Pair::new();
    let (dialer, listener) = pair.dialer().await;
    let first_release = async { (hang_up(&listener).await, hang_up(&listener).await, pair.answer(&listener).await.is_ok()) };
    let (dialled, seen) = tokio::join!(Box::pin(dialer.dial(2, "", Purpose::Inquiry)), Box::pin(first_release));
    assert_eq!((seen, dialled.unwrap().0.get_ref().exporter()), ((true, false, true), None));
}

#[tokio::test]
async fn a_broken_handshake_does_not_make_two_new_builds_talk_plainly() {
    let pair = Pair::new();
    let (dialer, listener) = pair.dialer().await;
    let disturbed = async { (hang_up(&listener).await, pair.answer(&listener).await.is_ok()) };
    let (dialled, seen) = tokio::join!(Box::pin(dialer.dial(2, "", Purpose::Inquiry)), Box::pin(disturbed));
    assert_eq!(seen, (true, false));
    assert!(dialled.is_err_and(|error| error.to_string().contains("the TLS handshake failed")));

    pair.gates[0].levels().raise(Level::L9_YEARS);
    let (dialled, was_tls) = tokio::join!(Box::pin(dialer.dial(2, "", Purpose::Inquiry)), hang_up(&listener));
    assert!(was_tls && dialled.is_err());
    assert!(timeout(Duration::from_millis(20), listener.accept()).await.is_err(), "at the level there is no second attempt");
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs in the whole process, and runs alone"]
fn the_planted_bugs_of_tls_and_rotation_are_caught() {
    use holdfast_inventory::planted::{Catch, not_caught};

    use crate::planted::{Planted, plant};

    let tests: [Catch<Planted>; 3] = [
        (Planted::FallBackAtLevel, a_plain_caller_is_refused_at_the_level, "was admitted"),
        (Planted::ProofWithoutExporter, a_relay_that_ends_tls_is_refused, "the relay was admitted"),
        (Planted::SequenceByOwnSecret, nodes_one_step_apart_in_a_rotation_talk_and_others_do_not, "no frame passes"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
