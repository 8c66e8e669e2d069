//! The notice of a payment whose order a call-off has cancelled.
//!
//! The list of refunds has that order, also if it was confirmed without a payment id. So the first payment that arrives for such a row joins
//! the row, and its confirm asks for no second refund.

use std::sync::Arc;

use holdfast_api::OrderStatus;
use holdfast_inventory::history::Ending;
use holdfast_inventory::{Inventory, LogIndex, OrderLine, OrderRef, Status};
use holdfast_storage::OrderChange;

use super::chain::Chain;
use super::find;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;

/// Whether the list of a call-off refunds the payment of this refused confirm, although the list does not name it.
pub(super) async fn is_listed<P: Port>(caller: &Caller<P>, order: OrderRef, payment: Option<&str>, refusal: &Reply) -> Result<bool, Reply> {
    let is_ruled_out = payment.is_some() && caller.port.inventory().has_payment(order);
    if is_ruled_out || refusal.problem.order_status != Some(OrderStatus::Cancelled) {
        return Ok(false);
    }
    let chain = match Chain::read(caller, order).await {
        Err(_) if find::is_lost(caller, order) => return Ok(false),
        chain => chain?,
    };
    let is_unnamed = payment.is_none() || !chain.has_any_payment(caller);
    let Some(last) = chain.newest().filter(|last| is_unnamed && last.status == Status::Cancelled) else { return Ok(false) };
    let (app, at) = (Arc::clone(caller), last.order.at);
    let events = find::blocking(move || app.port.orders().order_history(at)).await?.map_or_default(|history| history.events);
    let Some(cancel) = events.iter().find(|event| event.change == OrderChange::Status(Status::Cancelled)) else { return Ok(false) };
    Ok(match Ending::of(Status::Cancelled, &cancel.options) {
        Some(Ending::Cancelled) => covers(&caller.port.inventory(), &last.order.lines, cancel.log_position.0),
        Some(Ending::Replaced(_) | Ending::TakenBack | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) | None => false,
    })
}

/// Whether the refund of `lines`, which were cancelled at `index`, belongs to any call-off.
pub(super) fn covers(inventory: &Inventory, lines: &[OrderLine], index: LogIndex) -> bool {
    lines.iter().any(|line| inventory.is_in_call_off(line.sku, line.sku, index))
}
