//! Follows chains of replacements: backwards to find the payments to refund, and forwards to find the order that has the units now.

use std::collections::HashSet;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use holdfast_client::api::{OrderInfo, OrderStatus};
use holdfast_client::{Client, ClientError};

use super::report::{Action, Earlier, Entry};
use crate::limits::{CANCELS_AT_ONCE, LAG_PAUSE, LAGGING_READS, MAX_FOLLOWED_ORDERS};

/// For each confirmed order in `entries`, looks up the orders that it has replaced, and their payments.
pub(super) async fn find_payments(client: &Client, entries: &mut [Entry]) -> Result<(), ClientError> {
    let paid = entries.iter_mut().filter(|entry| entry.replaces.is_some() && entry.action != Action::Release);
    stream::iter(paid).map(Ok).try_for_each_concurrent(CANCELS_AT_ONCE, |entry| look_back(client, entry, 0)).await
}

/// Updates the payments to refund in `entry` after its order was cancelled, because a confirm may have added one since the order was
/// listed. `payment` is the newest one known after the cancel at `index`. Payments after a full cancel need no listing:
/// their confirm tells the shop to refund them.
pub(super) async fn complete_payments(client: &Client, entry: &mut Entry, payment: Option<String>, index: u64) -> Result<(), ClientError> {
    if payment.is_some() {
        entry.set_payment(payment);
    }
    // The orders that this one replaced may have got a payment too. Mark those without one as unread before rereading them, so that the
    // report warns of them if the read fails. This is the last chance to warn, because a later run skips cancelled orders.
    entry.earlier.iter_mut().for_each(|earlier| earlier.is_unread |= earlier.payment.is_none());
    let is_unread = entry.replaces.is_some() && entry.earlier.is_empty() || entry.earlier.iter().any(|earlier| earlier.is_unread);
    if is_unread { look_back(client, entry, index).await } else { Ok(()) }
}

/// Fills `entry.earlier` with the chain of orders that this order has replaced, as they were at log index `index` or later.
async fn look_back(client: &Client, entry: &mut Entry, index: u64) -> Result<(), ClientError> {
    let (mut next, mut earlier) = (entry.replaces.clone(), Vec::new());
    while let Some(id) = next.take() {
        let read = if earlier.len() < MAX_FOLLOWED_ORDERS { read(client, &id, index).await? } else { None };
        match read {
            // Stop at a released order: neither it nor its predecessors were paid.
            Some(order) if order.status == OrderStatus::Released => {}
            Some(OrderInfo { reference, payment, replaces, erased, index: read_at, .. }) => {
                let is_unread = erased || payment.is_none() && read_at < index;
                earlier.push(Earlier { order: id, reference, payment, is_unread });
                next = replaces;
            }
            None => earlier.push(Earlier { order: id, reference: None, payment: None, is_unread: true }),
        }
    }
    entry.earlier = earlier;
    let own = entry.payment.take();
    entry.set_payment(own);
    Ok(())
}

/// For each replaced order in `entries[first..]`, finds the last order of its chain, unless that is already listed.
pub(super) async fn successors(client: &Client, entries: &[Entry], first: usize) -> Result<Vec<OrderInfo>, ClientError> {
    let mut found = Vec::new();
    for id in entries[first..].iter().filter_map(|entry| entry.replaced_by.as_ref()) {
        let mut order = client.order_info(id).await?;
        for _ in 0..MAX_FOLLOWED_ORDERS {
            let Some(next) = &order.replaced_by else { break };
            order = client.order_info(next).await?;
        }
        found.push(order);
    }
    if !found.is_empty() {
        let mut listed: HashSet<String> = entries.iter().map(|entry| entry.order.clone()).collect();
        found.retain(|order| listed.insert(order.id.clone()));
    }
    Ok(found)
}

/// Reads an order. If it shows no payment and the node has not applied log index `index` yet, retries briefly. A refused read, as when the
/// order's history is lost, gives `None` instead of an error, so that the command goes on with the other orders.
async fn read(client: &Client, id: &str, index: u64) -> Result<Option<OrderInfo>, ClientError> {
    let mut pauses = 0..LAGGING_READS;
    loop {
        match client.order_info(id).await {
            Ok(order) if order.payment.is_none() && order.index < index && pauses.next().is_some() => tokio::time::sleep(LAG_PAUSE).await,
            Err(ClientError::Refused(_)) => return Ok(None),
            read => return read.map(Some),
        }
    }
}
