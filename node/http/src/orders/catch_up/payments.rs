//! Brings back what only the shop knows: each payment gets its goods, and each refund gives its goods back as *settled*, so that the shop
//! is not asked for that money again.
//!
//! The shop does not know which unpaid holds of the backup had ended in the lost time. One that is in the way of a paid order must have.
//!
//! A payment that can get no goods is refunded by a record if the lost time cannot have sold them for it either. Otherwise its item fails.

use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::join_all;
use holdfast_api::limits::MAX_TEXT_CHARS;
use holdfast_api::{CatchUpOutcome, CatchUpResult, NewLine, Paid, PaidLine, ProblemKind, ShopLine, ShopPayment, ShopReturn};
use holdfast_inventory::catch_up::Begun;
use holdfast_inventory::{
    Doubt, Millis, OrderLine, OrderLines, OrderOption, OrderOptions, OrderRef, RefundDue, RefundReason, SeatList, Seated, SkuId, Status,
    Sums,
};

use super::{Brought, acts, exchanges, lacks_room, result, waves};
use crate::app::App;
use crate::gate::Caller;
use crate::orders::find::Found;
use crate::orders::part::Returned;
use crate::orders::refunds::{self, Reading};
use crate::orders::step::{Money, Step, StepBody};
use crate::orders::terms::read_reference;
use crate::orders::{payment, seat_preferences};
use crate::port::Port;
use crate::reply::Reply;
use crate::request::order_body::{self, Unchecked};

/// The lines of a payment, and the options that name their seats.
struct Goods {
    lines: OrderLines,
    options: OrderOptions,
}

pub(super) async fn take<P: Port>(caller: &Caller<P>, payments: &[ShopPayment]) -> Result<Vec<CatchUpResult>, Reply> {
    let mut results = Vec::with_capacity(payments.len());
    for wave in waves(payments, may_join) {
        let taken: Vec<_> = wave.iter().map(|item| Box::pin(take_one(caller, item))).collect();
        for (item, mut brought) in wave.iter().zip(join_all(taken).await) {
            // Only now, when no other item has a hold that it is about to pay.
            if brought.as_ref().is_err_and(lacks_room) {
                brought = Box::pin(with_room(caller, item)).await;
            }
            let mut taken = result(caller, order_of(caller, item).ok(), brought)?;
            taken.order = (taken.result == CatchUpOutcome::Failed).then(|| item.order.clone());
            results.push(taken);
        }
    }
    Ok(results)
}

/// Of two payments for one seat, the one that comes first gets it.
fn may_join(earlier: &ShopPayment, later: &ShopPayment) -> bool {
    let has_seat = |seat: &String| earlier.lines.iter().any(|line| line.seats.contains(seat));
    earlier.order != later.order
        && earlier.replaces.is_none()
        && later.replaces.is_none()
        && earlier.payment != later.payment
        && !later.lines.iter().flat_map(|line| &line.seats).any(has_seat)
}

fn order_of<P: Port>(app: &App<P>, item: &ShopPayment) -> Result<OrderRef, Reply> {
    app.id_codec()?.parse_order_id(&item.order)
}

pub(super) fn is_lost<P: Port>(app: &App<P>, order: OrderRef) -> bool {
    app.port.inventory().restores().is_lost(order)
}

pub(super) fn unfit(detail: &'static str) -> Reply {
    Reply::new(ProblemKind::CatchUpState, detail)
}

/// The refusal of a refund whose `stated` amount is not the one that is `due`.
pub(super) fn contradicts(stated: u64, due: u64) -> Reply {
    let detail = format!(
        "The refund has the amount {stated}, but by the books it is {due}. Correct the amounts. The refund of an exchange has no sku, and \
         needs the row of the new order."
    );
    Reply::new(ProblemKind::CatchUpState, detail)
}

async fn take_one<P: Port>(caller: &Caller<P>, item: &ShopPayment) -> Brought {
    let (order, paid_by) = (order_of(caller, item)?, payment::options(Some(&item.payment))?);
    let old = Box::pin(exchanges::old_books(caller, item, order)).await?;
    if item.refunded {
        let paid_for = match old {
            Some(old) if exchanges::has_bought(&old, &item.payment) => old.chain.own.order.at,
            _ if is_lost(caller, order) => return Ok(false),
            _ => caller.port.restores().current(order),
        };
        acts::read(caller, paid_for).await?;
        return Box::pin(refund_all(caller, paid_for, &item.payment)).await;
    }
    let mut changed = match &old {
        Some(old) => exchanges::take(caller, item, order, old, paid_by).boxed().await?,
        None => take_purchase(caller, item, order, paid_by).boxed().await?,
    };
    let order = caller.port.restores().current(order);
    for returned in &item.returns {
        if !exchanges::is_difference(returned) {
            changed |= Box::pin(refund_part(caller, order, returned)).await?;
        }
    }
    Ok(changed)
}

/// Takes a payment that is not for the exchange of a paid order.
async fn take_purchase<P: Port>(caller: &Caller<P>, item: &ShopPayment, order: OrderRef, paid_by: OrderOptions) -> Brought {
    if item.returns.iter().any(exchanges::is_difference) {
        return Err(unfit("A refund without sku is the difference of an exchange, but the order in replaces is not paid."));
    }
    // Wrong amounts must not leave a hold behind.
    amounts(item)?;
    let is_begun = is_lost(caller, order) && Box::pin(acts::begin(caller, &lost_order(caller, item, order).await?, None)).await?;
    let order = caller.port.restores().current(order);
    let found = acts::read(caller, order).await?;
    Ok(Box::pin(take_payment(caller, &found, item, paid_by)).await? || is_begun)
}

/// Buys the order, unless the books have the payment. One that an earlier run has left to a person fails again.
pub(super) async fn take_payment<P: Port>(caller: &Caller<P>, found: &Found, item: &ShopPayment, options: OrderOptions) -> Brought {
    let books = Reading::for_payment(caller, found.order.at).await?.books;
    if books.is_new(&item.payment) {
        return Box::pin(buy(caller, found, item, options)).await;
    }
    if books.records.iter().any(|record| record.doubt == Some(Doubt::Restored) && record.names(&item.payment)) {
        return Err(unfit("The payment has no goods, and the record of its refund needs a person."));
    }
    Ok(false)
}

/// Lets the holds expire that are in the way of the payment, and takes it again.
async fn with_room<P: Port>(caller: &Caller<P>, item: &ShopPayment) -> Brought {
    let order = order_of(caller, item)?;
    let Goods { mut lines, mut options } = goods(caller, item)?;
    let old = replaced(caller, item).await?;
    if !is_lost(caller, order) && options.seat_preferences().is_empty() {
        let found = acts::read(caller, order).await?;
        lines.clone_from(&found.order.lines);
        options.set_seat_preferences(found.seats.iter().map(Seated::as_preference));
    }
    for line in &mut lines {
        line.units = line.units.saturating_sub(old.as_ref().map_or(0, |old| units_in(&old.order.lines, line.sku)));
    }
    acts::make_room(caller, &lines, options.seat_preferences(), old.map(|old| old.order.at)).await?;
    Box::pin(take_one(caller, item)).await
}

/// Offers the payment to an order that is no longer open. Its refusal needs a person if the shop has used the payment for a return, or if
/// the shop's other rows may have ended the order: they take a paid order that the backup has as a hold for a cart.
async fn offer<P: Port>(caller: &Caller<P>, found: &Found, item: &ShopPayment, mut options: OrderOptions) -> Brought {
    options.set(OrderOption::Repeats(None));
    let is_ended_by_shop = match found.status {
        Status::Confirmed => false,
        Status::Released if found.options().replaced_by().is_some() => true,
        _ => found.options().repeats() == Some(None),
    };
    let has_not_bought = item.returns.is_empty() && !is_ended_by_shop;
    // The amounts are for its record. An order that was sold without a payment takes this one, whatever its lines.
    let may_take_it = matches!(found.status, Status::Confirmed | Status::Cancelled) && found.options().payment().is_none();
    let paid = if may_take_it || found.pending().is_some() || found.replaces().is_some() { None } else { amounts(item)? };
    acts::confirm(caller, found, StepBody { options, paid, has_not_bought, ..StepBody::default() }).await
}

/// The lines with their amounts. Empty if none has one.
pub(super) fn prices(lines: &[ShopLine]) -> Result<Vec<PaidLine>, Reply> {
    let priced: Vec<_> = lines.iter().filter_map(|line| Some(PaidLine::new(&line.sku, line.quantity, line.amount?))).collect();
    if priced.is_empty() || priced.len() == lines.len() { Ok(priced) } else { Err(unfit("Give each line an amount, or none.")) }
}

/// The amounts of a payment that is no surcharge, if it has any.
fn amounts(item: &ShopPayment) -> Result<Option<Paid>, Reply> {
    let priced = prices(&item.lines)?;
    if priced.is_empty() {
        return if item.fee.is_some() {
            Err(unfit("A fee needs the amounts of the lines, and a surcharge needs replaces."))
        } else {
            Ok(None)
        };
    }
    let paid = Paid::new(priced.iter().fold(item.fee.unwrap_or(0), |sum, line| sum.saturating_add(line.amount)), priced);
    payment::check_bounds("", &paid).map(|()| Some(paid))
}

/// The order that this one has replaced, unless that was a cart which has ended anyway.
pub(super) async fn replaced<P: Port>(caller: &Caller<P>, item: &ShopPayment) -> Result<Option<Found>, Reply> {
    let old = item.replaces.as_deref().map(|id| caller.id_codec()?.parse_order_id(id)).transpose()?;
    let Some(old) = old.filter(|old| !is_lost(caller, *old)) else { return Ok(None) };
    Ok(Some(acts::read(caller, old).await?).filter(|old| !matches!(old.status, Status::Expired | Status::Released)))
}

/// The hold that the payment was made for.
pub(super) async fn lost_order<P: Port>(caller: &Caller<P>, item: &ShopPayment, order: OrderRef) -> Result<Begun, Reply> {
    let buyer = item.buyer.as_deref().filter(|_| !item.lines.is_empty());
    let buyer = buyer.ok_or_else(|| unfit("The backup lacks this order, so its payment needs buyer, sku and quantity."))?;
    let Goods { lines, mut options } = goods(caller, item)?;
    let lacks_seats = |line: &OrderLine| {
        caller.names.seating(line.sku, || caller.port.inventory()).is_some()
            && options.seat_preferences().iter().all(|named| named.sku != line.sku || named.seats.is_empty())
    };
    if lines.iter().any(lacks_seats) {
        return Err(unfit("The backup lacks this order, so its payment must name the seats that the buyer has."));
    }
    let reference = item.reference.as_deref().map(|reference| read_reference(("", "/reference"), reference)).transpose()?;
    options.extend(reference.map(|reference| OrderOption::Reference(reference.into())));
    options.set(OrderOption::HoldTtl(caller.port.inventory().params().default_hold_ttl.max(Millis(1))));
    let old = replaced(caller, item).await?;
    options.extend(old.is_none().then_some(OrderOption::SettlesPlace));
    let waits = old.as_ref().is_some_and(|old| !matches!(old.status, Status::Held { .. }));
    Ok(Begun { order, buyer: buyer.into(), lines, replaces: old.map(|old| caller.port.restores().public(old.order.at)), waits, options })
}

/// Validates the lines of a payment, of which there may be none.
fn goods<P: Port>(app: &App<P>, item: &ShopPayment) -> Result<Goods, Reply> {
    let (asked, mut goods) = (asked(&item.lines), Goods { lines: OrderLines::new(), options: OrderOptions::NONE });
    if !asked.is_empty() {
        let unchecked = Unchecked { at: "", buyer: item.buyer.as_deref().unwrap_or("-"), lines: &asked };
        goods.lines = order_body::check(&unchecked, app.order_bounds(), |name| app.names.id(name, &app.port))?;
        seat_preferences::read(app, &asked, &goods.lines, &mut goods.options)?;
    }
    Ok(goods)
}

fn asked(lines: &[ShopLine]) -> Vec<NewLine<'static>> {
    let line = |named: &ShopLine| {
        let mut line = NewLine::new(named.sku.clone(), named.quantity);
        line.seats = named.seats.iter().cloned().map(Into::into).collect();
        (line.from, line.to) = (named.from.clone().map(Into::into), named.to.clone().map(Into::into));
        line
    };
    lines.iter().map(line).collect()
}

/// Confirms the order. In the lost time its hold may have given units back, or it may have expired and got other seats.
async fn buy<P: Port>(caller: &Caller<P>, found: &Found, item: &ShopPayment, mut options: OrderOptions) -> Brought {
    let (order, is_held) = (found.order.at, matches!(found.status, Status::Held { .. }));
    if !is_held && found.status != Status::Expired {
        // An erased order cannot tell its own payment from another.
        return if found.order.is_erased() && found.status != Status::Released {
            Ok(false)
        } else {
            offer(caller, found, item, options).await
        };
    }
    if item.lines.is_empty() {
        return acts::pay(caller, order, options, None).await;
    }
    let paid_for = goods(caller, item)?;
    let rest = |own: &OrderLine| OrderLine { units: own.units.saturating_sub(units_in(&paid_for.lines, own.sku)), ..*own };
    let unpaid: OrderLines = found.order.lines.iter().map(rest).filter(|line| line.units > 0).collect();
    if paid_for.lines.iter().any(|line| line.units > units_in(&found.order.lines, line.sku)) || !is_held && !unpaid.is_empty() {
        return Err(unfit("The payment was made for other goods than the order has."));
    }
    let named = |sku: SkuId| paid_for.options.seat_preferences().iter().find(|named| named.sku == sku && !named.seats.is_empty());
    let unnamed = |own: &Seated| {
        let seats: SeatList =
            own.seats.iter().copied().filter(|seat| named(own.sku).is_some_and(|named| !named.seats.contains(seat))).collect();
        (!seats.is_empty()).then_some(Seated { seats, ..*own })
    };
    let given_up: Vec<Seated> = found.seats.iter().filter_map(unnamed).collect();
    if !unpaid.is_empty() {
        let part = acts::part(caller, format!("catch-up-{}", item.order), &unpaid, &given_up);
        acts::give_back(caller, order, Step::Release, StepBody { part: Some(part), ..StepBody::default() }, None).await?;
    } else if !given_up.is_empty() {
        acts::expire(caller, order, None).await?;
        options.extend(paid_for.options.iter().cloned());
    }
    if found.pending().is_none()
        && let Some(paid) = amounts(item)?
    {
        options.set(OrderOption::Paid(payment::amounts(caller, &paid, &paid_for.lines).into()));
    }
    acts::pay(caller, order, options, None).await
}

async fn refund_all<P: Port>(caller: &Caller<P>, order: OrderRef, payment: &str) -> Brought {
    let reading = Reading::of(caller, order).await?;
    // An exchange for less may take all of a surcharge, and leaves the buyer her goods.
    let is_surcharge = reading.chain.orders().find_map(|found| found.options().payment()) != Some(payment);
    let is_due = |record: &RefundDue| match record.reason {
        RefundReason::Exchange => is_surcharge,
        _ => record.is_whole && !record.is_settled(record.order),
    };
    if reading.books.records.iter().any(|record| record.names(payment) && is_due(record)) {
        return Ok(false);
    }
    let is_new = reading.books.is_new(payment);
    match refunds::settle(caller, order, caller.deadline(None)?, payment).await? {
        Some((Found { status: Status::Held { .. }, .. }, _)) => {
            acts::give_back(caller, order, Step::Release, StepBody::default(), None).await
        }
        Some(_) => Ok(is_new),
        None => {
            let body = StepBody { money: Money::Settled(Some(payment.into())), ..StepBody::default() };
            acts::give_back(caller, newest(&reading)?, Step::Cancel, body, None).await
        }
    }
}

async fn refund_part<P: Port>(caller: &Caller<P>, order: OrderRef, returned: &ShopReturn) -> Brought {
    if !(1..=MAX_TEXT_CHARS).contains(&returned.refund.chars().count()) {
        return Err(unfit("The id of a refund is empty or too long."));
    }
    let (reading, part) = (Reading::of(caller, order).await?, Returned { key: returned.refund.clone(), lines: asked(&returned.lines) });
    let key = part.key_hash(&caller.id_codec()?.hashes, &reading.chain.own.order.buyer);
    let stated = prices(&returned.lines)?.iter().map(|line| line.amount).reduce(u64::saturating_add);
    let known = reading.books.records.iter().find(|record| record.key == Some(key) || returned.refund.starts_with(&record.id.to_string()));
    if let Some(record) = known {
        return check_amount(stated, record.sums.as_ref()).map(|()| false);
    }
    if reading.chain.newest().is_some_and(|newest| newest.status == Status::Cancelled) {
        return Ok(false);
    }
    if let Some(found) = reading.chain.newest().filter(|_| stated.is_some()) {
        let lines = part.of(caller, found)?.lines;
        let money = refunds::for_cancel(caller, found, Some(lines.as_slice()), &Money::Due).await?;
        check_amount(stated, money.sums())?;
    }
    let body = StepBody { part: Some(part), money: Money::Settled(None), ..StepBody::default() };
    acts::give_back(caller, newest(&reading)?, Step::Cancel, body, None).await
}

/// A refund's amount must be that of its record, or of one of its parts, if the books have amounts.
fn check_amount(stated: Option<u64>, sums: Option<&Arc<Sums>>) -> Result<(), Reply> {
    let Some((stated, parts)) = stated.zip(sums.and_then(|sums| sums.parts.as_ref())) else { return Ok(()) };
    let due: u64 = parts.iter().map(|part| part.amount).sum();
    if due == stated || parts.iter().any(|part| part.amount == stated) { Ok(()) } else { Err(contradicts(stated, due)) }
}

/// The order of the chain that has the goods.
fn newest(reading: &Reading) -> Result<OrderRef, Reply> {
    reading.chain.newest().map(|found| found.order.at).ok_or_else(|| unfit("The order was replaced, and its history is lost."))
}

fn units_in(lines: &[OrderLine], sku: SkuId) -> u32 {
    lines.iter().find(|line| line.sku == sku).map_or(0, |line| line.units)
}
