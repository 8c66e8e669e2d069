//! The refund of a cancel or an exchange. Apply writes its record, from the [account](Account) that this node has read.

use std::io;
use std::sync::Arc;

use holdfast_api::{ProblemType, RefundRecord};
use holdfast_inventory::books::Account;
use holdfast_inventory::{KeyHash, OrderLine, OrderOption, OrderOptions, OrderRef, RefundDue, Settled, Status};
use holdfast_storage::{OrderChange, OrderLog, StoredOrderHistory, StoredRefund};

use super::shown;
use crate::app::MissingHistory;
use crate::gate::Caller;
use crate::orders::chain::{self, Side};
use crate::orders::find::{self, Found};
use crate::orders::step::{Money, StepBody, Stepped};
use crate::planted::{self, Planted};
use crate::port::{Port, Unavailable};
use crate::reply::{Reply, problem, status_word};

/// The options with the money of a cancel of the `returned` units, or of all. If the order is confirmed only after this read, apply refuses
/// the cancel as outdated.
pub(in crate::orders) async fn for_cancel<P: Port>(
    caller: &Caller<P>,
    found: &Found,
    returned: Option<&[OrderLine]>,
    money: &Money,
) -> Result<OrderOptions, Reply> {
    if found.status != Status::Confirmed {
        return Ok(OrderOptions::NONE);
    }
    let earlier = Side::before(caller, found).await?;
    let (account, read) = account(caller, found, &earlier).await?;
    let settled = match money {
        Money::Due => None,
        Money::Settled(payment) => Some(account.settled(payment.as_deref()).ok_or_else(|| other_payment(found))?),
        Money::SettledFor(order) => Some(Settled::Payment(*order)),
    };
    let mut options = account.for_cancel(returned, settled);
    options.extend(read);
    Ok(options)
}

/// The refusal to cancel an order because of a payment that has not bought it.
pub(in crate::orders) fn other_payment(found: &Found) -> Reply {
    Reply::new(ProblemType::OrderState, "Another payment has bought this order, so the buyer keeps it.")
        .at(found.index, found.stamp)
        .with(|problem| (problem.pointer, problem.order_status) = (Some("/payment".to_owned()), Some(status_word(found.status))))
}

/// Reads the account of a confirmed order that has replaced the `earlier` ones. A return changes the order's lines, which apply checks. The
/// option is for the one record that changes nothing: that of a late surcharge.
pub(in crate::orders) async fn account<P: Port>(
    caller: &Caller<P>,
    found: &Found,
    earlier: &Side,
) -> Result<(Account, Option<OrderOption>), Reply> {
    let links = earlier.orders.iter().rev().filter(|_| !planted::is(Planted::RefundIgnoresChain));
    let (links, own) = (links.map(|found| chain::link(caller, found)).collect(), chain::link(caller, found));
    let (level, read_at) = {
        let inventory = caller.port.inventory();
        (inventory.level(), inventory.last_index())
    };
    let mut account = Account::new(links, own, earlier.is_whole, level, caller.id_codec()?.hashes);
    if !account.needs_last_record() {
        return Ok((account, None));
    }
    let orders: Vec<OrderRef> = account.orders().iter().map(|order| order.at).collect();
    if !caller.port.await_applied(read_at).await || is_fetching_after(caller, orders[0]) {
        return Err(find::behind());
    }
    let (log, is_chain) = (caller.port.orders().clone(), orders.len() > 1);
    let read = move || orders.into_iter().map(|order| log.last_refund_of(order, |refund| !refund.is_whole)).collect::<io::Result<Vec<_>>>();
    let last = find::blocking(read).await?.into_iter().flatten().max_by_key(|stored| stored.log_position);
    account.last = last.map(|stored| stored.refund);
    Ok((account, is_chain.then_some(OrderOption::BooksRead(read_at))))
}

/// Adds its record to the response to a cancel, also to a repeated one.
pub(in crate::orders) async fn of_cancel<P: Port>(caller: &Caller<P>, stepped: Stepped, body: &StepBody) -> Result<Stepped, Reply> {
    // The cancel has been applied, so a failed read must not claim that the request had no effect.
    let refund = read(caller, &stepped, body).await.map_err(|_| problem::of_unavailable(Unavailable::Unknown))?;
    Ok(Stepped { refund: refund.map(Box::new), ..stepped })
}

/// The record of the exchange that has ended the order `old`, if it has made one and this node can read it. The feed has it in any case.
pub(in crate::orders) async fn of_exchange<P: Port>(caller: &Caller<P>, old: OrderRef) -> Option<Box<RefundRecord>> {
    let (keeps_books, applied) = {
        let inventory = caller.port.inventory();
        (inventory.keeps_books(), inventory.last_index())
    };
    if !keeps_books || !caller.port.await_applied(applied).await {
        return None;
    }
    let (app, id) = (Arc::clone(caller), caller.id_codec().ok()?.hashes.refund_of_exchange(caller.port.restores().public(old)));
    let read = move || {
        let last = app.port.orders().last_refund_of(old, |refund| !refund.is_whole)?;
        last.filter(|stored| stored.refund.id == id).map(|stored| shown::read(&app, stored)).transpose()
    };
    find::blocking(read).await.ok()??.ok().map(Box::new)
}

async fn read<P: Port>(caller: &Caller<P>, stepped: &Stepped, body: &StepBody) -> Result<Option<RefundRecord>, Reply> {
    if !caller.port.await_applied(stepped.index).await {
        return Err(find::behind());
    }
    let hashes = &caller.id_codec()?.hashes;
    let key = body.part.as_ref().map(|part| part.key_hash(hashes, &stepped.order.buyer));
    let (app, order, is_fetching) = (Arc::clone(caller), stepped.order.at, is_fetching_after(caller, stepped.order.at));
    let read = move || record_of(app.port.orders(), order, key)?.map(|stored| shown::read(&app, stored)).transpose();
    match find::blocking(read).await? {
        None if is_fetching => Err(find::behind()),
        shown => shown.transpose(),
    }
}

/// The record of the partial return that has this `key`, or else that of the order's cancel.
fn record_of(log: &OrderLog, order: OrderRef, key: Option<KeyHash>) -> io::Result<Option<StoredRefund>> {
    let is_of_goods = |refund: &RefundDue| !refund.is_whole && refund.earlier.is_empty();
    if key.is_some() {
        return log.last_refund_of(order, |refund| is_of_goods(refund) && refund.key == key);
    }
    let Some(StoredOrderHistory { events, refunds, .. }) = log.order_history(order)? else { return Ok(None) };
    let end = events.iter().find(|event| event.change == OrderChange::Status(Status::Cancelled));
    Ok(refunds.into_iter().find(|stored| is_of_goods(&stored.refund) && end.is_some_and(|end| stored.log_position > end.log_position)))
}

/// Whether this node is still fetching history that may have a record of the order.
fn is_fetching_after<P: Port>(caller: &Caller<P>, order: OrderRef) -> bool {
    MissingHistory::of(caller).awaited().iter().any(|range| range.through >= order.index)
}
