//! Brings back the exchange of a paid order from the shop's payments.
//!
//! Its item names the surcharge, or else a payment that the chain has already. The amounts of its lines are their value, and its fee is the
//! surcharge. A return without a SKU is the difference that the shop has refunded, so the exchange's record is settled.

use std::sync::Arc;

use holdfast_api::{Paid, ShopPayment, ShopReturn};
use holdfast_inventory::{OrderLine, OrderOption, OrderOptions, OrderRef, Settled, Status, Sums};

use super::payments::{contradicts, is_lost, lost_order, prices, replaced, take_payment, unfit};
use super::{Brought, acts};
use crate::gate::Caller;
use crate::orders::find::{self, Found};
use crate::orders::refunds::Reading;
use crate::orders::{exchange, payment};
use crate::port::Port;
use crate::reply::Reply;

const NO_DIFFERENCE: &str = "The books have no difference to refund for this exchange. Check the amounts of its lines.";

/// The books of the paid order that the item's `order` was exchanged for, if there is one.
pub(super) async fn old_books<P: Port>(caller: &Caller<P>, item: &ShopPayment, order: OrderRef) -> Result<Option<Reading>, Reply> {
    let old = match replaced(caller, item).await? {
        Some(old) => is_sold(&old).then_some(old.order.at),
        None if is_lost(caller, order) => None,
        None => acts::read(caller, caller.port.restores().current(order)).await?.pending().filter(|old| !find::is_lost(caller, *old)),
    };
    let Some(old) = old else { return Ok(None) };
    Reading::of(caller, old).await.map(Some)
}

/// Whether the payment has bought the `old` order, or one before it.
pub(super) fn has_bought(old: &Reading, payment: &str) -> bool {
    old.chain.earlier.orders.iter().chain([&old.chain.own]).any(|found| found.options().payment() == Some(payment))
}

pub(super) fn is_difference(returned: &ShopReturn) -> bool {
    matches!(&returned.lines[..], [line] if line.sku.is_empty())
}

/// Lets `order` replace the `old` one. Its amounts are checked before anything changes. `paid_by` names the item's payment.
pub(super) async fn take<P: Port>(
    caller: &Caller<P>,
    item: &ShopPayment,
    order: OrderRef,
    old: &Reading,
    paid_by: OrderOptions,
) -> Brought {
    let (is_surcharge, priced) = (!has_bought(old, &item.payment), Paid::new(item.fee.unwrap_or(0), prices(&item.lines)?));
    payment::check_bounds("", &priced)?;
    let mut options = if is_surcharge { paid_by } else { OrderOptions::NONE };
    match item.fee {
        Some(_) if !is_surcharge => return Err(unfit("This payment has bought the old order, so it is no surcharge.")),
        Some(fee) => options.set(OrderOption::Paid(payment::amounts(caller, &Paid::new(fee, Vec::new()), &[]).into())),
        None if is_surcharge && !priced.lines.is_empty() => {
            return Err(unfit(
                "The amounts of an exchange's lines are their full prices. Put its surcharge into a row without sku, or name the old \
                 order's payment if it had none.",
            ));
        }
        None => {}
    }
    let mut changed = false;
    if is_lost(caller, order) {
        let mut begun = lost_order(caller, item, order).await?;
        let value = payment::amounts(caller, &priced, &begun.lines).lines;
        begun.options.extend((!value.is_empty()).then(|| OrderOption::Value(value.as_slice().into())));
        let settled = settle(caller, item, old, &begun.lines, &begun.options).await?;
        if is_surcharge {
            // An earlier hold for the same order must have ended in the lost time.
            let earlier = caller.port.inventory().pending_exchange_of(old.chain.own.order.at);
            if let Some(hold) = earlier {
                acts::expire(caller, hold, None).await?;
            }
        } else {
            begun.options = begun.options.only(|option| !matches!(option, OrderOption::HoldTtl(_)));
            begun.options.extend(settled);
            begun.waits = false;
        }
        changed = Box::pin(acts::begin(caller, &begun, None)).await?;
    }
    let order = caller.port.restores().current(order);
    let new = acts::read(caller, order).await?;
    let (value, stated) = (new.options().value(), payment::amounts(caller, &priced, new.accepted_lines()).lines);
    if !value.is_empty() && stated.iter().any(|line| !value.contains(line)) {
        return Err(unfit("The amounts of these lines differ from the value that the exchange has."));
    }
    let is_waiting = matches!(new.status, Status::Held { .. }) && new.pending() == Some(old.chain.own.order.at);
    if is_waiting {
        options.extend(settle(caller, item, old, &new.order.lines, new.options()).await?);
    } else if new.replaces().or(new.pending()) != Some(old.chain.own.order.at) {
        return Err(unfit("The cluster has this order, but not as an exchange for the one in replaces."));
    }
    if is_surcharge {
        changed |= Box::pin(take_payment(caller, &new, item, options)).await?;
    } else if is_waiting {
        changed |= Box::pin(acts::pay(caller, order, options, None)).await?;
    } else if !is_sold(&new) {
        return Err(unfit("The hold of this exchange has ended, so the buyer keeps the old order."));
    }
    check_record(caller, item, old.chain.own.order.at).await.map(|()| changed)
}

fn is_sold(found: &Found) -> bool {
    matches!(found.status, Status::Confirmed | Status::Cancelled)
}

fn differences(item: &ShopPayment) -> impl Iterator<Item = &ShopReturn> {
    item.returns.iter().filter(|returned| is_difference(returned))
}

/// The option that settles the record of an exchange for these `lines` and `options`, if the shop has refunded it.
async fn settle<P: Port>(
    caller: &Caller<P>,
    item: &ShopPayment,
    old: &Reading,
    lines: &[OrderLine],
    options: &OrderOptions,
) -> Result<Option<OrderOption>, Reply> {
    // Apply refuses the exchange of an order that has ended.
    if differences(item).next().is_none() || old.chain.own.status != Status::Confirmed {
        return Ok(None);
    }
    let money = exchange::money(caller, &old.chain.own, &old.chain.earlier, lines, options).await?;
    if money.exchange().is_none_or(|books| books.refund.is_none()) {
        return Err(unfit(NO_DIFFERENCE));
    }
    check_difference(item, money.sums()).map(|()| Some(OrderOption::Sums(Sums::settled(Settled::All).into())))
}

/// Fails if the shop has refunded a difference that the books lack, or that they would ask for under another id.
async fn check_record<P: Port>(caller: &Caller<P>, item: &ShopPayment, old: OrderRef) -> Result<(), Reply> {
    if differences(item).next().is_none() {
        return Ok(());
    }
    let books = Reading::of(caller, old).await?.books;
    let id = books.hashes.refund_of_exchange(books.own().public);
    let record = books.records.iter().find(|record| record.id == id).ok_or_else(|| unfit(NO_DIFFERENCE))?;
    if !record.is_settled(old) && differences(item).any(|returned| !returned.refund.starts_with(&id.to_string())) {
        return Err(unfit(
            "The difference of this exchange is due by a record with another id. See that the shop does not refund it again.",
        ));
    }
    check_difference(item, record.sums.as_ref())
}

fn check_difference(item: &ShopPayment, sums: Option<&Arc<Sums>>) -> Result<(), Reply> {
    let stated = differences(item).flat_map(|returned| &returned.lines).filter_map(|line| line.amount).fold(0, u64::saturating_add);
    let due = sums.and_then(|sums| sums.parts.as_ref()).map(|parts| parts.iter().map(|part| part.amount).sum::<u64>());
    due.filter(|due| *due != stated).map_or(Ok(()), |due| Err(contradicts(stated, due)))
}
