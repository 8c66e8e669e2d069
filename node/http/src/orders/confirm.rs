//! What a confirm does beyond the other steps: it checks the units that were paid for, and finds the refund that its payment makes due.

use holdfast_api::ProblemKind;
use holdfast_inventory::{OrderOption, OrderRef, RefundReason, Status};

use super::find::{self, Found};
use super::refunds::{self, Books, Settled};
use super::transition::{Step, StepBody, Stepped, submit};
use super::{called_off, payment, replace};
use crate::gate::Caller;
use crate::limits::MAX_ANY_AGE_TRIES;
use crate::planted::{self, Planted};
use crate::port::{Port, Unavailable};
use crate::reply::{Reply, problem, status_word};
use crate::request::deadline::Deadline;

/// Confirms one order.
pub(super) async fn take<P: Port>(caller: &Caller<P>, order: OrderRef, deadline: Deadline, body: &StepBody) -> Result<Stepped, Reply> {
    match submit(caller, order, deadline, Step::Confirm, body).await {
        Ok(stepped) if stepped.changed => Ok(stepped),
        outcome => Box::pin(conclude(caller, order, deadline, body, outcome)).await,
    }
}

/// Completes the response to a confirm that has not changed its order's status. History has its refund before the response does.
pub(super) async fn conclude<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    deadline: Deadline,
    body: &StepBody,
    mut outcome: Result<Stepped, Reply>,
) -> Result<Stepped, Reply> {
    for _ in 0..MAX_ANY_AGE_TRIES {
        let judged = match outcome {
            Ok(stepped) if stepped.changed => return Ok(stepped),
            Ok(stepped) => Ok(stepped),
            Err(refusal) => Err(refused(caller, order, deadline, body, refusal).await),
        };
        match refunds::of_payment(caller, order, deadline, body.options.payment(), judged.as_ref()).await {
            Ok(Settled::Outdated) => outcome = submit(caller, order, deadline, Step::Confirm, body).await,
            Ok(Settled::Due(refund)) => {
                return match judged {
                    Ok(stepped) => Ok(Stepped { refund: Some(refund), ..stepped }),
                    Err(refusal) => Err(Reply { refund: Some(refund), ..refusal }),
                };
            }
            Ok(Settled::Nothing) => return judged,
            // The order may have got its payment, so the error must not claim that the request had no effect.
            Err(_) if judged.is_ok() => return Err(problem::of_unavailable(Unavailable::Unknown)),
            Err(error) => return Err(error),
        }
    }
    Err(problem::of_unavailable(Unavailable::Unknown))
}

/// Says in the refusal of a confirm whether to refund. If its payment belongs in the list of a call-off, the order records it first.
async fn refused<P: Port>(caller: &Caller<P>, order: OrderRef, deadline: Deadline, body: &StepBody, mut refusal: Reply) -> Reply {
    let id = body.options.payment();
    let mut is_listed = called_off::is_listed(caller, order, id, &refusal).await;
    if id.is_some() && matches!(is_listed, Ok(true)) {
        let mut recording = StepBody { options: body.options.clone(), ..StepBody::default() };
        recording.options.set(OrderOption::InCallOff);
        refusal = submit(caller, order, deadline, Step::Confirm, &recording).await.err().unwrap_or(refusal);
        // It stays unnamed only if the state has forgotten the order.
        is_listed = called_off::is_listed(caller, order, id, &refusal).await;
    }
    match is_listed {
        Ok(true) => refusal.with(|problem| {
            problem.refund_required = Some(false);
            problem.detail =
                "The list of a call-off has the refund of this order. If your records show a second payment, refund that too.".into();
        }),
        Ok(false) => payment::with_refund(caller, order, id, refusal).await,
        Err(error) => error,
    }
}

/// Whether the order is unpaid, and has other units than the payment was made for. Apply refuses a confirm whose lines are outdated, so a
/// result of false still holds when the confirm takes effect.
#[inline]
pub(super) fn has_other_units(found: &Found, body: &StepBody) -> bool {
    let differs = |paid: u32| u64::from(paid) != replace::units(found) && !planted::is(Planted::IgnoreIfUnits);
    body.if_units.is_some_and(differs) && matches!(found.status, Status::Held { .. } | Status::Expired)
}

/// Refuses the payment if the order has other units. This node may have been behind, so it first catches up and reads the order again.
pub(super) async fn check_units<P: Port>(caller: &Caller<P>, order: OrderRef, body: &StepBody) -> Result<Found, Reply> {
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    let found = find::find_noted(caller, order).await?;
    if has_other_units(&found, body) { Err(mismatch(&found)) } else { Ok(found) }
}

/// Refuses a payment that was once refused for its units, whatever the order has now. Otherwise returns the option that tells apply so.
pub(super) async fn check_refunds<P: Port>(caller: &Caller<P>, order: OrderRef, body: &StepBody) -> Result<Option<OrderOption>, Reply> {
    let must_read = |_: &&str| {
        let inventory = caller.port.inventory();
        inventory.had_refund_unpaid(order) && !inventory.has_payment(order)
    };
    let Some(payment) = body.options.payment().filter(must_read) else { return Ok(None) };
    let books = Box::pin(Books::read(caller, order)).await?;
    let id = caller.id_codec()?.hashes.refund_of_payment(order, Some(caller.id_codec()?.hashes.payment(payment)));
    match books.find(id) {
        Some(stored) if stored.refund.reason == RefundReason::Mismatch => Err(mismatch(&books.chain.own)),
        _ => Ok(Some(books.as_option())),
    }
}

fn mismatch(found: &Found) -> Reply {
    let units = replace::units(found);
    let detail =
        format!("The payment was made for other units than the order had. It has {units} now. Refund it, and let the buyer pay again.");
    Reply::new(ProblemKind::OrderStale, detail).at(found.index, found.stamp).with(|problem| {
        problem.pointer = Some("/if_units".to_owned());
        (problem.refund_required, problem.order_status) = (Some(true), Some(status_word(found.status)));
    })
}
