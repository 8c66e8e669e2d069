//! Measures how soon the cluster and each node sell again after a fault.

use std::sync::Arc;
use std::time::Duration;

use holdfast_client::oracle::Heard;
use tokio::time::Instant;

use super::crowd::Crowd;
use super::limits::{PROBE_PAUSE, PROBE_WITHIN, SERVES_WITHIN};
use super::recorder::Attempted;
use super::shop::HOT;
use crate::limits::READY_WITHIN;
use crate::nodes::Node;

/// Sends new orders to one node after another until one is accepted. Returns the time since `healed`, or `None` after
/// [`READY_WITHIN`].
pub async fn live_again(crowd: &Arc<Crowd>, number: u64, healed: Instant) -> Option<Duration> {
    let mut buyer = crowd.buyer(format!("p{number}"), u64::MAX - number);
    for node in crowd.nodes.all().into_iter().cycle().take_while(|_| healed.elapsed() < READY_WITHIN) {
        let wish = buyer.wish(None, &[(HOT.sku, 1)], false);
        if let Attempted::Heard(Heard::Order { .. }, _) = buyer.place_within(node, &wish, PROBE_WITHIN).await {
            return Some(healed.elapsed());
        }
        tokio::time::sleep(PROBE_PAUSE).await;
    }
    None
}

/// Sends new orders of `sku` to a node that reports ready, until it accepts one. The error has its last answer.
pub async fn serves(crowd: &Arc<Crowd>, number: u64, node: Node, (sku, within): (&str, Duration)) -> Result<(), String> {
    let mut buyer = crowd.buyer(format!("p{number}-{}-{sku}", node.id), u64::MAX / 2 - 256 * number - node.id);
    let until = Instant::now() + SERVES_WITHIN;
    loop {
        let wish = buyer.wish(None, &[(sku, 1)], false);
        let heard = buyer.place_within(node, &wish, within).await;
        if let Attempted::Heard(Heard::Order { .. }, _) = heard {
            return Ok(());
        }
        if Instant::now() >= until {
            return Err(format!("node {} is ready, but accepted no order of {sku} for {SERVES_WITHIN:?}; last answer: {heard:?}", node.id));
        }
        tokio::time::sleep(PROBE_PAUSE).await;
    }
}
