//! Handshakes between builds that know different levels.

use holdfast_inventory::Level;

use super::handshake::HandshakeError;
use super::hello::{FIRST_PROTOCOL, PROTOCOL, Refusal};
use super::pair::{Pair, encrypted, plain};

#[tokio::test]
async fn an_older_build_is_a_peer_until_the_level_is_raised() {
    let pair = Pair::new();
    let [near, far] = pair.hello(&mut plain().await, FIRST_PROTOCOL).await;
    assert!(near.is_ok() && far.is_ok(), "{near:?} {far:?}");
    assert_eq!(pair.gates[1].levels().known(1), Some(Level::L0_FIRST_RELEASE));
    let [near, far] = pair.hello(&mut encrypted().await, PROTOCOL).await;
    assert!(near.is_ok() && far.is_ok(), "{near:?} {far:?}");
    assert_eq!([pair.gates[0].levels().known(2), pair.gates[1].levels().known(1)], [Some(Level::NEWEST); 2]);

    pair.gates[1].levels().raise(Level::NEWEST);
    let [near, far] = pair.hello(&mut plain().await, FIRST_PROTOCOL).await;
    assert!(matches!(near, Err(HandshakeError::Refused(Refusal::Protocol))), "{near:?}");
    assert!(matches!(far, Err(HandshakeError::Rejected(Refusal::Protocol))), "{far:?}");
    let [near, far] = pair.hello(&mut encrypted().await, PROTOCOL).await;
    assert!(near.is_ok() && far.is_ok(), "a member that has not applied the new level yet still gets the log: {near:?} {far:?}");
}
