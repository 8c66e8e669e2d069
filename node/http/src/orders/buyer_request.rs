//! Builds the Desk's request for a new order.

use std::borrow::Cow;

use holdfast_inventory::{BuyerRequest, OrderLines, OrderRequest, Stamp};

use super::terms::Terms;
use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;

/// The state keeps idempotency keys separately for each caller id and buyer. Every request has this empty caller id, whoever sent it.
pub(super) const ANONYMOUS: &str = "";

/// Builds the request, with the hashes of its idempotency key, buyer and content.
pub(super) fn order<P: Port>(
    app: &App<P>,
    key: &str,
    buyer: &str,
    lines: OrderLines,
    terms: &Terms,
    apply_before: Stamp,
) -> Result<BuyerRequest, Reply> {
    let order = OrderRequest {
        caller: Cow::Borrowed(ANONYMOUS),
        key: Cow::Owned(key.to_owned()),
        buyer: Cow::Owned(buyer.to_owned()),
        lines,
        confirm: terms.confirm,
        apply_before,
    };
    Ok(BuyerRequest::new(terms.request(order), &app.id_codec()?.hashes))
}
