//! Refuses to start a sender where only its operator knows what the receiver needs.
//!
//! A receiver that misses earlier orders never ships them. One that gets them again, or that begins to get refunds, may repeat what the shop
//! has done in another way.

use holdfast_api::OrderSearch;
use holdfast_client::Client;

use crate::failure::Failure;

/// Why a sender whose cursor has sent no `refund-due` does not begin to send it by default.
pub(super) const REFUNDS_ARE_NEW: &str = "the sender of this cursor has sent no refund-due so far, so your shop may refund in another way. \
    If its receiver pays refund-due, stop that other way. Then start once with --refunds. To send no refunds, name the types with --only";

/// The log index at which a new cursor begins by default: after all events so far. Fails if that would skip an order. The message names
/// `option`, which says where to begin.
pub async fn first_index(client: &Client, option: &str) -> Result<u64, Failure> {
    // Read before the list, so that an order in between is sent.
    let next = client.cluster().await?.applied + 1;
    let mut query = OrderSearch::default();
    query.limit = Some(1);
    loop {
        let page = client.search_orders(&query).await?;
        if !page.orders.is_empty() || !page.unknown.is_empty() || !page.gaps.is_empty() || page.history_begin.is_some() {
            return Err(Failure::Usage(format!(
                "the sender has no cursor, and the cluster has orders. Add {option} 0 to send all their events, so that your shop ships and \
                 refunds them. If it has done that, add {option} {next} to send only new events"
            )));
        }
        query.cursor = page.next;
        if query.cursor.is_none() {
            return Ok(next);
        }
    }
}
