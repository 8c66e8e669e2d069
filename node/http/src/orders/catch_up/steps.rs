//! Repeats the steps of a backup in sequence. Neighbours that only take units, or only give units back, do not depend on each other, unless
//! they are about the same order.

use std::sync::Arc;

use futures_util::future::join_all;
use holdfast_api::CatchUpResult;
use holdfast_inventory::catch_up::{CatchUpCommand, Change, Returned, Step};
use holdfast_inventory::{OrderOption, OrderOptions, OrderRef, RefundDue, Seated, Settled};

use super::{Brought, acts, lacks_room, result, waves};
use crate::gate::Caller;
use crate::limits::MAX_ANY_AGE_TRIES;
use crate::orders::refunds::Reading;
use crate::orders::step::{self, Money, StepBody};
use crate::orders::{buyer_orders, find, take_back};
use crate::port::Port;
use crate::reply::Reply;

pub(super) async fn take<P: Port>(caller: &Caller<P>, steps: &[Step]) -> Result<Vec<CatchUpResult>, Reply> {
    let mut results = Vec::with_capacity(steps.len());
    for wave in waves(steps, may_join) {
        let repeated: Vec<_> = wave.iter().map(|step| Box::pin(repeat(caller, step))).collect();
        for (step, mut brought) in wave.iter().zip(join_all(repeated).await) {
            if brought.as_ref().is_err_and(lacks_room) {
                brought = Box::pin(with_room(caller, step)).await;
            }
            results.push(result(caller, order_of(step).map(|order| caller.port.restores().current(order)), brought)?);
        }
    }
    Ok(results)
}

fn may_join(earlier: &Step, later: &Step) -> bool {
    let takes_units = |step: &Step| match &step.change {
        Change::Begin(begun) => begun.replaces.is_none().then_some(true),
        Change::Pay { is_of_chain, .. } => (!is_of_chain).then_some(true),
        Change::Extend { .. } | Change::Expire(_) | Change::Return(_) | Change::Record(_) => Some(false),
        Change::TakeBack(_) | Change::Operate(_) => None,
    };
    takes_units(earlier).is_some() && takes_units(earlier) == takes_units(later) && order_of(earlier) != order_of(later)
}

fn order_of(step: &Step) -> Option<OrderRef> {
    match &step.change {
        Change::Begin(begun) => Some(begun.order),
        Change::Pay { order, .. } | Change::Extend { order, .. } | Change::Expire(order) | Change::TakeBack(order) => Some(*order),
        Change::Return(returned) => Some(returned.order),
        Change::Record(refund) => Some(refund.order),
        Change::Operate(_) => None,
    }
}

async fn repeat<P: Port>(caller: &Caller<P>, step: &Step) -> Brought {
    let (event, restores) = (step.event, caller.port.restores());
    match &step.change {
        Change::Begin(begun) => Box::pin(acts::begin(caller, begun, Some(event))).await,
        Change::Pay { order, options, .. } => Box::pin(acts::pay(caller, restores.current(*order), options.clone(), Some(event))).await,
        Change::Extend { order, left } => match restores.current(*order) {
            order if acts::is_held(caller, order) => acts::command(caller, CatchUpCommand::Extend { order, event, left: *left }).await,
            _ => Ok(false),
        },
        Change::Expire(order) => acts::expire(caller, restores.current(*order), Some(event)).await,
        Change::Return(returned) => Box::pin(give_back(caller, returned, event)).await,
        Change::TakeBack(order) => Box::pin(undo_import(caller, restores.current(*order), event)).await,
        Change::Record(refund) => {
            let refund = refund.with_orders(|order| restores.current(order));
            Box::pin(record(caller, refund.into(), step.call_off.is_some())).await
        }
        Change::Operate(change) => {
            if caller.port.inventory().restores().has(event) {
                return Ok(false);
            }
            let repeated = acts::command(caller, CatchUpCommand::Repeat { event, change: change.clone() }).await;
            repeated.map_err(|reply| reply.with(|problem| problem.detail = format!("index {}: {}", step.entry, problem.detail).into()))
        }
    }
}

/// Lets the holds expire that are in the way of the step, such as those that a left-out call-off had released, and repeats it.
async fn with_room<P: Port>(caller: &Caller<P>, step: &Step) -> Brought {
    match &step.change {
        Change::Begin(begun) if begun.replaces.is_none() => {
            acts::make_room(caller, &begun.lines, begun.options.seat_preferences(), None).await?;
        }
        Change::Pay { order, options, is_of_chain: false } => {
            let order = caller.port.restores().current(*order);
            let found = acts::read(caller, order).await?;
            let own: Vec<_> = found.seats.iter().map(Seated::as_preference).collect();
            let named = if options.seat_preferences().is_empty() { &own[..] } else { options.seat_preferences() };
            acts::make_room(caller, &found.order.lines, named, None).await?;
        }
        _ => {}
    }
    Box::pin(repeat(caller, step)).await
}

async fn give_back<P: Port>(caller: &Caller<P>, returned: &Returned, event: OrderRef) -> Brought {
    let key = format!("catch-up-{}-{}", event.index, event.position);
    let body = StepBody {
        part: returned.part.as_ref().map(|(lines, seats)| acts::part(caller, key, lines, seats)),
        names_restock: true,
        options: returned.options.clone(),
        money: match returned.settled {
            None => Money::Due,
            Some(Settled::All) => Money::Settled(None),
            Some(Settled::Payment(order)) => Money::SettledFor(caller.port.restores().current(order)),
        },
        ..StepBody::default()
    };
    let step = if returned.is_cancel { step::Step::Cancel } else { step::Step::Release };
    acts::give_back(caller, caller.port.restores().current(returned.order), step, body, Some(event)).await
}

async fn undo_import<P: Port>(caller: &Caller<P>, order: OrderRef, event: OrderRef) -> Brought {
    if buyer_orders::is_take_back(acts::read(caller, order).await?.options()) {
        return Ok(false);
    }
    let options: OrderOptions = [acts::audited(), OrderOption::Repeats(Some(event))].into_iter().collect();
    take_back::undo(caller, order, caller.deadline(None)?, (false, true), &options).await.map(|_| true)
}

/// A payment that a call-off has refused may have bought its order by now, if that call-off is left out.
async fn record<P: Port>(caller: &Caller<P>, refund: Arc<RefundDue>, is_of_call_off: bool) -> Brought {
    for _ in 0..MAX_ANY_AGE_TRIES {
        let reading = Reading::of(caller, refund.order).await?;
        let has_bought = is_of_call_off && refund.payments.iter().any(|paid| !reading.books.is_new(&paid.payment));
        if has_bought || reading.books.records.iter().any(|known| known.id == refund.id) {
            return Ok(false);
        }
        if reading.write(caller, caller.deadline(None)?, Arc::clone(&refund), None).await?.is_some() {
            return Ok(true);
        }
    }
    Err(find::behind())
}
