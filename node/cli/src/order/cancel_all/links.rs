//! Follows replaced orders. A payment stays with its order, so a refund looks back. The goods go to the successor, so a cancel looks forward.

use std::collections::HashSet;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use holdfast_client::api::{OrderInfo, OrderStatus};
use holdfast_client::{Client, ClientError};

use super::report::{Action, Earlier, Entry};
use crate::limits::{CANCELS_AT_ONCE, MAX_FOLLOWED_ORDERS};

/// Adds the earlier orders, with their payments, to each entry of a confirmed order.
pub(super) async fn find_payments(client: &Client, entries: &mut [Entry]) -> Result<(), ClientError> {
    let paid = entries.iter_mut().filter(|entry| entry.replaces.is_some() && entry.action != Action::Release);
    stream::iter(paid).map(Ok).try_for_each_concurrent(CANCELS_AT_ONCE, |entry| look_back(client, entry)).await
}

async fn look_back(client: &Client, entry: &mut Entry) -> Result<(), ClientError> {
    let mut next = entry.replaces.clone();
    while let Some(id) = next.take() {
        let read = if entry.earlier.len() < MAX_FOLLOWED_ORDERS { read(client, &id).await? } else { None };
        match read {
            // A hold, as were all orders before it.
            Some(order) if order.status == OrderStatus::Released => {}
            Some(OrderInfo { reference, payment, replaces, erased, .. }) => {
                entry.earlier.push(Earlier { order: id, reference, payment, is_unread: erased });
                next = replaces;
            }
            None => entry.earlier.push(Earlier { order: id, reference: None, payment: None, is_unread: true }),
        }
    }
    let own = entry.payment.take();
    entry.set_payment(own);
    Ok(())
}

/// The newest successors of the entries from `first` on, unless they have entries already.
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

/// None if its history is lost, which must not keep other orders from being cancelled.
async fn read(client: &Client, id: &str) -> Result<Option<OrderInfo>, ClientError> {
    match client.order_info(id).await {
        Err(ClientError::Refused(_)) => Ok(None),
        read => read.map(Some),
    }
}
