//! The buyers. Each holds the best seats for a party, pays and confirms, through the client that a shop would use.
//!
//! They arrive at a fixed rate, whether or not the cluster responds. So a backlog builds up during an election, as in a real sale.

use std::sync::Arc;
use std::time::Instant;

use holdfast_client::api::{ConfirmOrder, NewLine};
use holdfast_client::{ClientError, Holdfast, OrderDraft};
use tokio::task::JoinSet;
use tokio::time::{interval, sleep, timeout};

use super::Rush;
use crate::limits::{DEMO_BUYERS, DEMO_PATIENCE, DEMO_PAYMENT, DEMO_RETRY_PAUSE, DEMO_SHOP_BUYERS, DEMO_WAVE, DEMO_WAVE_EVERY};

/// The sizes of the parties, in turn.
const PARTIES: [u32; 7] = [2, 1, 2, 4, 1, 2, 1];

/// Returns when every buyer has a definite response, or has given up.
pub(super) async fn send(rush: &Arc<Rush>, sku: &str) -> Result<(), ClientError> {
    let (mut buyers, mut shops, mut waves) = (JoinSet::new(), Vec::new(), interval(DEMO_WAVE_EVERY));
    for number in 0..DEMO_BUYERS {
        if number % DEMO_WAVE == 0 {
            waves.tick().await;
        }
        // A client stays with the node to which it has failed over. Only a new one finds a node that is back.
        if number % DEMO_SHOP_BUYERS == 0 {
            shops = rush.nodes.shops()?;
        }
        let mut line = NewLine::new(sku.to_owned(), PARTIES[number % PARTIES.len()]);
        line.apart = true;
        let (rush, shop) = (Arc::clone(rush), shops[number / DEMO_WAVE % shops.len()].clone());
        buyers.spawn(async move {
            rush.progress().arrived += 1;
            match timeout(DEMO_PATIENCE, buy(&rush, &shop, &format!("fan-{number}"), line)).await {
                Ok(Ok(true)) => rush.progress().paid += 1,
                Ok(Ok(false)) => rush.progress().refused += 1,
                _ => rush.progress().failed += 1,
            }
        });
    }
    buyers.join_all().await;
    Ok(())
}

/// Repeats each call with the same idempotency key or payment, so it never buys twice. False if the hold is refused.
async fn buy(rush: &Rush, shop: &Holdfast, buyer: &str, line: NewLine<'static>) -> Result<bool, ClientError> {
    let (began, mut draft) = (Instant::now(), OrderDraft::new(buyer).with_line(line));
    let held = loop {
        match shop.orders().create(&mut draft).await {
            Err(ClientError::Unknown { .. } | ClientError::Unavailable { .. }) => sleep(DEMO_RETRY_PAUSE).await,
            Err(ClientError::Refused(_)) => return Ok(false),
            placed => break placed?.order,
        }
    };
    let (id, payment) = (held.id.clone(), format!("stand-in-{}", held.id));
    rush.progress().count_order(held.node, began.elapsed());
    rush.progress().keep(&rush.hall, buyer, held);
    sleep(DEMO_PAYMENT).await;
    let paid = loop {
        match shop.orders().confirm(&id, &ConfirmOrder::paid_by(&payment)).await {
            Err(ClientError::Unknown { .. } | ClientError::Unavailable { .. }) => sleep(DEMO_RETRY_PAUSE).await,
            confirmed => break confirmed?,
        }
    };
    rush.progress().keep(&rush.hall, buyer, paid);
    Ok(true)
}
