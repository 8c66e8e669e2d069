//! The refund of a cancel. Apply writes its record, from the payments that this node has read.

use std::sync::Arc;

use holdfast_inventory::{ChainPayments, Doubt, OrderOption, Paid, Status};
use holdfast_storage::{OrderChange, StoredOrderHistory, StoredRefund};

use super::to_api;
use crate::app::MissingHistory;
use crate::gate::Caller;
use crate::orders::chain::Side;
use crate::orders::find::{self, Found};
use crate::orders::step::{StepBody, Stepped};
use crate::planted::{self, Planted};
use crate::port::{Port, Unavailable};
use crate::reply::{Reply, problem};

/// The option with the payments of a confirmed order, and of the paid orders that it has replaced. If the order is confirmed only
/// after this read, apply refuses the cancel as outdated.
pub(in crate::orders) async fn payments_for_cancel<P: Port>(
    caller: &Caller<P>,
    found: &Found,
    is_part: bool,
) -> Result<Option<OrderOption>, Reply> {
    if found.status != Status::Confirmed {
        return Ok(None);
    }
    let earlier = Side::before(caller, found).await?;
    // A released order was replaced while it was only held, so neither it nor its predecessors were paid.
    let paid = earlier.orders.iter().take_while(|found| found.status != Status::Released && !planted::is(Planted::RefundIgnoresChain));
    let mut payments = ChainPayments::default();
    if !earlier.is_whole && paid.clone().count() == earlier.orders.len() {
        payments.doubt = Some(Doubt::Lost);
    }
    let first = paid.clone().last().unwrap_or(found);
    for found in [found].into_iter().chain(paid) {
        let order = found.order.at;
        let is_known_unpaid = {
            let inventory = caller.port.inventory();
            inventory.order(order).is_some() && !inventory.has_payment(order)
        };
        match found.options().payment() {
            Some(payment) if payments.paid.iter().any(|known| *known.payment == *payment) => {}
            Some(payment) => payments.paid.push(Paid { order, payment: payment.into() }),
            None if !is_known_unpaid && found.order.is_erased() => payments.doubt = Some(Doubt::Erased),
            None if !is_known_unpaid && find::is_lost(caller, order) => payments.doubt = payments.doubt.or(Some(Doubt::Lost)),
            None => payments.unpaid.push(order),
        }
    }
    // A later notice of the first payment settles a whole cancel, and a return that has no payment yet. It settles nothing else.
    let is_payable_part = is_part && !payments.paid.is_empty();
    if first.options().payment().is_none() && (is_payable_part || caller.port.inventory().order(first.order.at).is_none()) {
        payments.doubt = payments.doubt.or(Some(Doubt::FirstUnpaid));
    }
    Ok(Some(OrderOption::Payments(Arc::new(payments))))
}

/// Adds its record to the response to a cancel, also to a repeated one.
pub(in crate::orders) async fn of_cancel<P: Port>(caller: &Caller<P>, stepped: Stepped, body: &StepBody) -> Result<Stepped, Reply> {
    // The cancel has been applied, so a failed read must not claim that the request had no effect.
    let stored = read(caller, &stepped, body).await.map_err(|_| problem::of_unavailable(Unavailable::Unknown))?;
    Ok(Stepped { refund: stored.map(|stored| to_api(caller, &stored).map(Box::new)).transpose()?, ..stepped })
}

async fn read<P: Port>(caller: &Caller<P>, stepped: &Stepped, body: &StepBody) -> Result<Option<StoredRefund>, Reply> {
    if !caller.port.await_applied(stepped.index).await {
        return Err(find::behind());
    }
    let (log, order, awaited) = (caller.port.orders().clone(), stepped.order.at, MissingHistory::of(caller).awaited());
    let Some(StoredOrderHistory { events, mut refunds, .. }) = find::blocking(move || log.order_history(order)).await? else {
        return Ok(None);
    };
    refunds.retain(|stored| !stored.refund.is_whole && stored.refund.earlier.is_empty());
    let found = if let Some(part) = &body.part {
        let key = part.key_hash(&caller.id_codec()?.hashes, &stepped.order.buyer);
        refunds.into_iter().rfind(|stored| stored.refund.key == Some(key))
    } else {
        let end = events.iter().find(|event| event.change == OrderChange::Status(Status::Cancelled));
        refunds.into_iter().find(|stored| end.is_some_and(|end| stored.log_position > end.log_position))
    };
    if found.is_none() && awaited.iter().any(|range| range.through >= order.index) { Err(find::behind()) } else { Ok(found) }
}
