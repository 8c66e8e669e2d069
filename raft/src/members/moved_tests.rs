//! A member whose host name still resolves to its old address.

use std::sync::Arc;

use tokio::net::TcpListener;

use super::dial::Dialer;
use super::hello::{Purpose, SeenStart};
use super::pair::Pair;
use crate::wire::Tls;

/// The dialer of node 1, and the listener of node 2, which has connected from 127.0.0.1. The resolver reads `127.2` as 127.0.0.2.
async fn moved(pair: &Pair) -> (Dialer, TcpListener) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addresses = [(2, format!("127.2:{}", listener.local_addr().unwrap().port()))].into();
    let dialer = Dialer::new(Arc::clone(&pair.gates[0]), Tls::new().unwrap(), Arc::default(), addresses);
    assert!(dialer.dial(2, "", Purpose::Control).await.is_err());
    dialer.names.saw(2, "[::ffff:127.0.0.1]:1".parse().unwrap());
    (dialer, listener)
}

#[tokio::test]
async fn an_admitted_member_is_reached_where_it_has_connected_from() {
    let pair = Pair::new();
    let (dialer, listener) = moved(&pair).await;
    let (dialled, answered) = tokio::join!(Box::pin(dialer.dial(2, "", Purpose::Control)), Box::pin(pair.answer(&listener)));
    assert!(dialled.is_ok() && answered.is_ok());
}

#[tokio::test]
async fn another_start_at_that_address_does_not_pass_for_the_member() {
    let pair = Pair::new();
    let (dialer, listener) = moved(&pair).await;
    let running = pair.gates[1].identity().start();
    let admitted = SeenStart { start_nonce: !running.start_nonce, ..running };
    dialer.gate.vetting.pass(2, admitted);
    let (inquired, answered) = tokio::join!(Box::pin(dialer.inquire(2, "")), Box::pin(pair.answer(&listener)));
    assert!(inquired.is_err() && answered.is_err());
    assert_eq!(dialer.gate.vetting.passed(2), Some(admitted));
    assert!(!pair.gates[1].is_stopped());
    assert_eq!(dialer.names.elsewhere(2, &dialer.addresses(2, "")[0]), None);
}
