//! Refuses to start a sender where only its operator knows what the receiver needs.
//!
//! A receiver that misses earlier orders never ships them. One that gets them again, or that begins to get refunds, may repeat what the shop
//! has done in another way.

use holdfast_api::{OrderSearch, OrderStatus};
use holdfast_client::Client;

use crate::failure::Failure;

/// Why a sender whose cursor has sent no `refund-due` does not begin to send it by default.
pub(super) const REFUNDS_ARE_NEW: &str = "this cursor does not show that refund-due was sent, so your shop may refund in another way. If \
    its receiver pays refund-due, stop that other way. Then start once with --refunds. To send no refunds, name the types with --only";

/// The log index at which a new cursor begins by default, which skips nothing. Fails if an order has been paid, because the shop may have
/// shipped it. The message names `option`, which says where to begin.
pub async fn first_index(client: &Client, option: &str) -> Result<u64, Failure> {
    for status in [OrderStatus::Confirmed, OrderStatus::Cancelled] {
        if may_have_orders(client, status).await? {
            let next = client.cluster().await?.applied + 1;
            return Err(Failure::Usage(format!(
                "the sender has no cursor, and the cluster has paid orders. Add {option} 0 to send all their events, so that your shop \
                 ships and refunds them. If it has done that, add {option} {next} to send only new events"
            )));
        }
    }
    Ok(0)
}

/// Lost or dropped history may have had such orders too.
async fn may_have_orders(client: &Client, status: OrderStatus) -> Result<bool, Failure> {
    let mut query = OrderSearch::default();
    (query.status, query.limit) = (Some(status), Some(1));
    loop {
        let page = client.search_orders(&query).await?;
        let is_found = !page.orders.is_empty() || !page.gaps.is_empty() || page.history_begin.is_some();
        if is_found || page.next.is_none() {
            return Ok(is_found);
        }
        query.cursor = page.next;
    }
}
