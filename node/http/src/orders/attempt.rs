//! What all steps of an order share: the request of one attempt, and what its answer means.
//!
//! Apply never reads the disk. The request therefore carries the order's content and seats, in case the state no longer has them.

use std::sync::Arc;

use holdfast_inventory::{Answer, BuyerRequest, OrderOption, OrderOptions, Refusal, Status, mask_order};
use holdfast_node_access::Identity;

use super::find::{self, Found};
use super::part::{PartLines, Returned, rest};
use super::step::{Step, Stepped};
use super::{any_age, refusal, replace};
use crate::app::App;
use crate::gate::Caller;
use crate::port::{Port, Unavailable};
use crate::reply::{Reply, capacity_problems, problem};
use crate::request::deadline::Deadline;

/// What an attempt has asked for.
#[derive(Clone, Copy)]
pub(super) struct Asked<'a> {
    pub(super) step: Step,
    pub(super) options: &'a OrderOptions,
    pub(super) any_age: bool,
    /// Whether to omit the order's payment id from the response. It is set if a confirm names the payment of another order in the chain,
    /// because clients reject a response whose payment id differs from the id that they sent.
    pub(super) hides_payment: bool,
    pub(super) returned: Option<&'a PartLines>,
}

/// Builds the Desk's request for a step of `found`, or of a `part` of it.
pub(super) fn request<P: Port>(
    caller: &Caller<P>,
    found: &Found,
    mut options: OrderOptions,
    deadline: Deadline,
    step: Step,
    part: Option<(&Returned, &PartLines)>,
) -> Result<BuyerRequest, Reply> {
    if found.order.is_erased() {
        options = find::masked(caller, found.order.at, &options)?;
    }
    options.set_seats(&found.seats);
    let request = match part {
        None => step.request(found.transition(deadline)),
        Some((part, back)) => {
            options.set_seat_preferences(back.preferences.iter().cloned());
            part.request(step == Step::Cancel, found.transition(deadline), back.lines.clone())
        }
    };
    let request = request.with(options);
    let request = if matches!(step, Step::Release | Step::Cancel) { caller.signed(request) } else { request };
    Ok(BuyerRequest::new(request, &caller.id_codec()?.hashes))
}

/// Turns the Desk's answer into the order that the response shows, or else into the answer that it must explain.
pub(super) async fn settled<P: Port>(
    caller: &Caller<P>,
    mut found: Found,
    answer: Answer,
    asked: Asked<'_>,
) -> Result<Result<Stepped, Answer>, Reply> {
    let Asked { step, returned, .. } = asked;
    // If the buyer was erased after `found` was read, remove their name from the response. Only `any_age` needs this: apply refuses an
    // outdated copy of a remembered order, but cannot check a forgotten order for that.
    if asked.any_age {
        mask_order(Arc::make_mut(&mut found.order), caller.port.inventory().erased());
    }
    let (at, mut options) = (found.order.at, shown_options(&found, asked));
    // A full release of a replaced order succeeds, and shows `replaced_by`. A cancel or a partial return is refused.
    let link = |whole: &Found| match replace::of_replaced(caller, whole) {
        Some(replaced) if step == Step::Cancel || returned.is_some() => Err(replaced),
        _ => Ok(whole.options().replaced_by().map(OrderOption::ReplacedBy)),
    };
    if matches!(step, Step::Release | Step::Cancel) && may_be_replaced(caller, &found, &answer) {
        options.extend(link(&Box::pin(find::find_whole(caller, found.order.at)).await?)?);
    }
    let answer = match answer {
        Answer::Transitioned { step: done, index, stamp } => {
            if !done.changed || step == Step::Cancel {
                options.extend(Box::pin(late_payment(caller, &found, asked)).await?);
            }
            let was_live = matches!(found.status, Status::Held { until, .. } if stamp < until);
            if done.changed && !was_live && !found.seats.is_empty() && asked.options.has(&OrderOption::Reseat) {
                // The step has been applied, so a failed read must not claim that the request had no effect.
                let whole = Box::pin(find::find_whole(caller, at)).await;
                found.seats = whole.map_err(|_| problem::of_unavailable(Unavailable::Unknown))?.seats;
            }
            let (order, seats) = match returned.filter(|_| done.status.is_live()) {
                Some(back) => (Arc::new(rest(&found.order, &back.lines)), back.kept_seats(&found.seats)),
                None => (found.order, found.seats),
            };
            let retired = found.retired.into_iter().filter(|sku| order.lines.iter().any(|line| line.sku == *sku)).collect();
            return Ok(Ok(Stepped {
                order,
                seats,
                retired,
                status: done.status,
                changed: done.changed,
                replayed: false,
                options,
                index,
                stamp,
                refund: None,
            }));
        }
        Answer::Replayed { order } => {
            // This is the retry of a partial return, so show the order as it is now. This node has the order's history, because `prepare`
            // has just read it.
            let whole = Box::pin(find::find_whole(caller, order)).await?;
            options = shown_options(&whole, asked);
            return Ok(Ok(Stepped { replayed: true, ..unchanged(whole, options) }));
        }
        Answer::Refused { refusal: Refusal::Capacity { of_buyer }, .. } if returned.is_some() => {
            let by_token = matches!(caller.identity_or_nobody(), Identity::Buyer { .. });
            return Err(refusal::refused(caller, &answer).because(capacity_problems::of_return(of_buyer, by_token)));
        }
        Answer::Refused { refusal: Refusal::UnknownOrder, index, stamp } if !asked.any_age => {
            // The state has forgotten the order, so its status in the order log decides. Read it again, because this node may have been
            // behind at the first read.
            let found = Box::pin(find::find_whole(caller, found.order.at)).await?;
            options = shown_options(&found, asked);
            options.extend(link(&found)?);
            let (status, kept) = (found.status, found.options().payment());
            let refusal = match step.on_forgotten(status) {
                Ok(()) if returned.is_some() => Refusal::OrderState { status },
                Ok(()) if options.payment().zip(kept).is_some_and(|(named, kept)| named != kept) => Refusal::OtherPayment,
                Ok(()) => {
                    // A forgotten order cannot record a new payment, so show one only if the order already has it.
                    let options = options.only(|option| kept.is_some() || !matches!(option, OrderOption::Payment(_)));
                    return Ok(Ok(Stepped { index, stamp, ..unchanged(found, options) }));
                }
                Err(Refusal::UnknownOrder) if returned.is_some() && found.order.is_erased() => Refusal::Erased,
                Err(Refusal::UnknownOrder) if status == Status::Confirmed => {
                    let window = caller.port.inventory().params().cancel_window;
                    return Err(any_age::needed(refusal::refused(caller, &answer), window));
                }
                Err(refusal) => refusal,
            };
            Answer::Refused { refusal, index, stamp }
        }
        other => other,
    };
    Ok(Err(match answer {
        // After an erasure, the state no longer recognizes the retry of a partial cancel. This request may itself have cancelled the last
        // units in an earlier attempt, so refuse it as "erased" rather than as "already cancelled".
        Answer::Refused { refusal: Refusal::OrderState { status: Status::Cancelled }, index, stamp }
            if step == Step::Cancel && returned.is_some() && caller.port.inventory().erased().contains(at) =>
        {
            Answer::Refused { refusal: Refusal::Erased, index, stamp }
        }
        other => other,
    }))
}

/// The order after a step that has left it as it was.
pub(super) fn unchanged(found: Found, options: OrderOptions) -> Stepped {
    let Found { order, seats, retired, status, index, stamp, .. } = found;
    Stepped { order, seats, retired, status, changed: false, replayed: false, options, index, stamp, refund: None }
}

/// The options to show in the response to a step. An erased order shows only its links to replacements.
fn shown_options(found: &Found, asked: Asked<'_>) -> OrderOptions {
    let notes = found.notes().filter(|note| !(asked.hides_payment && matches!(note, OrderOption::Payment(_))));
    notes.chain(asked.options.iter().cloned()).filter(|option| !found.order.is_erased() || option.is_link()).collect()
}

/// Returns the order's payment id if it was recorded only after `found` was read. The response to a cancel must show that payment, so that
/// the shop refunds it.
async fn late_payment<P: Port>(caller: &Caller<P>, found: &Found, asked: Asked<'_>) -> Result<Option<OrderOption>, Reply> {
    let at = found.order.at;
    let is_shown = asked.options.payment().or(found.options().payment()).is_some();
    if is_shown || asked.hides_payment || found.order.is_erased() || !caller.port.inventory().has_payment(at) {
        return Ok(None);
    }
    match find::find_whole(caller, at).await {
        Ok(whole) => Ok(whole.notes().find(|note| matches!(note, OrderOption::Payment(_)))),
        // The step has been applied, so answer `outcome-unknown`. The read's own error would claim that the request had no effect.
        Err(_) => Err(problem::of_unavailable(Unavailable::Unknown)),
    }
}

/// Whether a release or cancel may have had no effect because the order was replaced. For a forgotten order the state cannot rule that out,
/// so the caller must look in the order log.
fn may_be_replaced<P: Port>(app: &App<P>, found: &Found, answer: &Answer) -> bool {
    let has_ended = match answer {
        Answer::Transitioned { step, .. } => !step.changed,
        Answer::Refused { refusal, .. } => matches!(refusal, Refusal::Replaced | Refusal::OrderState { .. }),
        _ => false,
    };
    has_ended && {
        let inventory = app.port.inventory();
        inventory.is_replaced(found.order.at) || inventory.order(found.order.at).is_none()
    }
}
