//! Handshakes between builds that know different levels.

use holdfast_inventory::Level;

use super::handshake::HandshakeError;
use super::hello::{FIRST_PROTOCOL, PROTOCOL, Refusal};
use super::pair::{Pair, encrypted, plain};

const PREVIOUS_PROTOCOL: u16 = FIRST_PROTOCOL + Level::PREVIOUS.0;

#[tokio::test]
async fn the_previous_release_is_a_peer_until_the_level_is_raised() {
    let pair = Pair::new();
    let [near, far] = pair.hello(&mut encrypted().await, PREVIOUS_PROTOCOL).await;
    assert!(near.is_ok() && far.is_ok(), "{near:?} {far:?}");
    assert_eq!(pair.gates[1].levels().known(1), Some(Level::PREVIOUS));
    let [near, far] = pair.hello(&mut encrypted().await, PROTOCOL).await;
    assert!(near.is_ok() && far.is_ok(), "{near:?} {far:?}");
    assert_eq!([pair.gates[0].levels().known(2), pair.gates[1].levels().known(1)], [Some(Level::NEWEST); 2]);

    pair.gates[1].levels().raise(Level::NEWEST);
    let [near, far] = pair.hello(&mut encrypted().await, PREVIOUS_PROTOCOL).await;
    assert!(matches!(near, Err(HandshakeError::Refused(Refusal::Protocol))), "{near:?}");
    assert!(matches!(far, Err(HandshakeError::Rejected(Refusal::Protocol))), "{far:?}");
    let [near, far] = pair.hello(&mut encrypted().await, PROTOCOL).await;
    assert!(near.is_ok() && far.is_ok(), "a member that has not applied the new level yet still gets the log: {near:?} {far:?}");
}

#[tokio::test]
async fn an_earlier_release_is_refused_at_any_level_with_the_way_out() {
    for protocol in FIRST_PROTOCOL..PREVIOUS_PROTOCOL {
        let [near, far] = Pair::with([("", None); 2]).hello(&mut plain().await, protocol).await;
        let refused = near.expect_err("an earlier release was admitted").to_string();
        assert!(far.is_err() && refused.contains("stop all nodes and start this build on each"), "{refused}");
    }
}
