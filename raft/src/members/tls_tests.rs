//! When nodes encrypt, and which secrets they accept.

use std::time::Duration;

use bytes::Bytes;
use futures_util::{SinkExt, StreamExt};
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

/// Takes a connection and hangs up. Returns whether it began with TLS.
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
    for (mut ends, secret) in [(plain().await, ""), (encrypted().await, OLD)] {
        let pair = Pair::with([(secret, None); 2]);
        assert!(pair.hello(&mut ends, PROTOCOL).await.iter().all(Result::is_ok));
        let [mut near, mut far] = ends;
        near.close().await.unwrap();
        assert!(far.next().await.is_none());
        far.send(Bytes::from_static(b"a late response")).await.unwrap();
        assert_eq!(near.next().await.unwrap().unwrap(), b"a late response"[..]);
    }
}

#[tokio::test]
async fn a_plain_caller_is_refused() {
    let pair = Pair::new();
    for protocol in FIRST_PROTOCOL..=PROTOCOL {
        let hello = pair.hello(&mut plain().await, protocol).await;
        assert!(hello.iter().all(Result::is_err), "a plain caller of protocol {protocol} was admitted");
    }
    // A caller that has a secret would refuse the plain connection itself. Use a caller without one, to test that the called node refuses
    // too.
    let open = Pair::with([("", Some(OLD)), (OLD, Some(""))]);
    let [_, far] = open.hello(&mut plain().await, PROTOCOL).await;
    assert!(matches!(far, Err(HandshakeError::Rejected(Refusal::Plain))), "{far:?}");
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
async fn a_broken_handshake_is_not_repeated_without_tls() {
    let pair = Pair::new();
    let (dialer, listener) = pair.dialer().await;
    let (dialled, was_tls) = tokio::join!(Box::pin(dialer.dial(2, "", Purpose::Inquiry)), hang_up(&listener));
    assert!(was_tls && dialled.is_err_and(|error| error.to_string().contains("the TLS handshake failed")));
    assert!(timeout(Duration::from_millis(20), listener.accept()).await.is_err(), "there was a second attempt");
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs in the whole process, and runs alone"]
fn the_planted_bugs_of_tls_and_rotation_are_caught() {
    use holdfast_inventory::planted::{Catch, not_caught};

    use crate::planted::{Planted, plant};

    let tests: [Catch<Planted>; 3] = [
        (Planted::AdmitPlainPeer, a_plain_caller_is_refused, "was admitted"),
        (Planted::ProofWithoutExporter, a_relay_that_ends_tls_is_refused, "the relay was admitted"),
        (Planted::SequenceByOwnSecret, nodes_one_step_apart_in_a_rotation_talk_and_others_do_not, "no frame passes"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
