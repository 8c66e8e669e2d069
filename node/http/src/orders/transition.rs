//! `POST /v1/orders/{id}/confirm`, `/release`, `/cancel` and `/extend`: the steps of an order.
//!
//! Apply never reads the disk. The request therefore carries the order's content and seats, in case the state no longer has them.

use std::borrow::Cow;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request as HttpRequest;
use axum::response::Response;
use holdfast_api::RefundRecord;
use holdfast_inventory::{
    Answer, BuyerRequest, Content, LogIndex, Order, OrderOption, OrderOptions, OrderRef, Refusal, Seated, SkuId, Stamp, Status, Transition,
    mask_order,
};
use holdfast_node_access::Identity;
use http::HeaderMap;

use super::find::{self, Found};
use super::part::{self, PartLines, rest};
use super::payment::Notice;
use super::step::REPEATED;
pub(crate) use super::step::{Step, StepBody};
use super::{any_age, confirm, create, extension, house, payment, refunds, replace, reply, seat_preferences};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::{MAX_ANY_AGE_TRIES, MAX_STEP_TRIES};
use crate::port::{Port, Unavailable};
use crate::reply::{Reply, capacity_problems, problem};
use crate::request::body;
use crate::request::deadline::Deadline;
use crate::request::params::PathParam;

/// Confirms a held order.
pub(crate) async fn confirm<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let (head, content) = request.into_parts();
    respond(&caller, &id, &head.headers, content, Step::Confirm).await
}

/// Releases a held order, or some of its units.
pub(crate) async fn release<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let (head, content) = request.into_parts();
    respond(&caller, &id, &head.headers, content, Step::Release).await
}

/// Cancels a confirmed order, or some of its units.
pub(crate) async fn cancel<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let (head, content) = request.into_parts();
    respond(&caller, &id, &head.headers, content, Step::Cancel).await
}

/// Extends the hold of an order.
pub(crate) async fn extend<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let (head, content) = request.into_parts();
    respond(&caller, &id, &head.headers, content, Step::Extend).await
}

/// An order after a step.
pub(crate) struct Stepped {
    pub(crate) order: Arc<Order>,
    pub(crate) seats: Vec<Seated>,
    pub(super) retired: Vec<SkuId>,
    pub(crate) status: Status,
    /// Whether the step changed anything.
    pub(crate) changed: bool,
    /// Whether this is the retry of a partial return that was already applied under the same idempotency key.
    pub(super) replayed: bool,
    /// The order's options that the response repeats, such as its reference, and the request's payment.
    pub(super) options: OrderOptions,
    pub(crate) index: LogIndex,
    pub(crate) stamp: Stamp,
    /// The refund that the step has made due.
    pub(super) refund: Option<Box<RefundRecord>>,
}

/// Counts the outcome in the metrics.
pub(crate) fn count<P: Port>(app: &App<P>, outcome: Result<&Stepped, &Reply>) {
    let outcome = match outcome {
        Ok(stepped) if stepped.changed => "changed",
        Ok(_) => "unchanged",
        Err(reply) => reply.counted_as(),
    };
    app.metrics.transitions.add(outcome, 1);
}

async fn respond<P: Port>(caller: &Caller<P>, id: &PathParam, headers: &HeaderMap, content: Body, step: Step) -> Response {
    let outcome = read_and_take(caller, id, headers, content, step).await;
    count(caller, outcome.as_ref());
    caller.respond(outcome.and_then(|stepped| reply::stepped(caller, &stepped)))
}

async fn read_and_take<P: Port>(
    caller: &Caller<P>,
    id: &PathParam,
    headers: &HeaderMap,
    content: Body,
    step: Step,
) -> Result<Stepped, Reply> {
    let body = match step {
        Step::Confirm => payment::read(caller, headers, content).await?,
        Step::Extend => extension::read(caller, headers, content).await?,
        Step::Release | Step::Cancel => part::read(caller, step, headers, content).await?,
    };
    let deadline = caller.deadline(body::apply_before(headers))?;
    let order = reply::named(caller, id.text()?)?;
    take(caller, order, deadline, step, &body).await
}

/// Carries out a step on an order, or on a part of it.
pub(crate) async fn take<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    deadline: Deadline,
    step: Step,
    body: &StepBody,
) -> Result<Stepped, Reply> {
    match step {
        Step::Confirm => confirm::take(caller, order, deadline, body).await,
        Step::Release => submit(caller, order, deadline, step, body).await,
        Step::Extend => submit(caller, order, deadline, step, body).await.map_err(|refusal| extension::explain(refusal, body)),
        Step::Cancel => Box::pin(refunds::of_cancel(caller, submit(caller, order, deadline, step, body).await?, body)).await,
    }
}

/// Proposes a step, again if the order changes between its read and its apply.
pub(super) async fn submit<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    deadline: Deadline,
    step: Step,
    body: &StepBody,
) -> Result<Stepped, Reply> {
    for _ in 0..if body.any_age { MAX_ANY_AGE_TRIES } else { MAX_STEP_TRIES } {
        let (submitted, found, returned, body) = prepare(caller, (order, None), deadline, step, body).await?;
        match caller.port.submit(submitted).await.answer {
            // A partial return or an erasure changed the order after the read. Retry, within the deadline.
            Answer::Refused { refusal: Refusal::OrderChanged, .. } => {}
            // The order was replaced after this node had read it. Retry, so that the payment is checked against its chain and recorded.
            Answer::Refused { refusal: Refusal::OrderState { status: Status::Cancelled }, .. }
                if found.status != Status::Cancelled && body.options.payment().is_some() && payment::takes_late_payment(caller, order) => {}
            answer => return settled(caller, found, answer, deadline, step, returned, body).await,
        }
    }
    Err(find::behind())
}

/// Builds the Desk's request for one attempt of a step. The other returned values are arguments for [`settled`]. Pass `hold` if the held
/// order was already looked up.
pub(super) async fn prepare<'s, P: Port>(
    caller: &Caller<P>,
    (order, hold): (OrderRef, Option<Found>),
    deadline: Deadline,
    step: Step,
    body: &'s StepBody,
) -> Result<(BuyerRequest, Found, Option<PartLines>, &'s StepBody), Reply> {
    let part = body.part.as_ref();
    let (found, body, mut options) = read(caller, (order, hold), step, body).await?;
    if found.order.is_erased() {
        options = masked(caller, order, &options)?;
    }
    let transition = Transition { order, content: Some(content(&found.order)), apply_before: deadline.apply_before };
    options.set_seats(&found.seats);
    let returned = part.map(|part| part.of(caller, &found)).transpose()?;
    let request = match part.zip(returned.as_ref()) {
        None => step.request(transition),
        Some((part, back)) => {
            options.set_seat_preferences(back.preferences.iter().cloned());
            part.request(step, transition, back.lines.clone())
        }
    };
    let request = request.with(options);
    let request = if matches!(step, Step::Release | Step::Cancel) { caller.signed(request) } else { request };
    Ok((BuyerRequest::new(request, &caller.id_codec()?.hashes), found, returned, body))
}

/// Reads the order that a step acts on. Also returns the step's body, and the options for the Desk's request. The returned body is `body`,
/// or [`REPEATED`] if another order of the chain already has the payment id in `body`.
async fn read<'s, P: Port>(
    caller: &Caller<P>,
    (order, hold): (OrderRef, Option<Found>),
    step: Step,
    body: &'s StepBody,
) -> Result<(Found, &'s StepBody, OrderOptions), Reply> {
    let mut options = body.options.clone();
    options.extend(caller.audit_option(&body.options));
    let is_known_hold = hold.is_some();
    let found = if let Some(hold) = hold {
        find::if_visible(caller, hold)?
    } else if body.any_age {
        let (found, option) = Box::pin(any_age::read(caller, order)).await?;
        options.set(option);
        found
    } else if body.part.is_some() {
        Box::pin(find::find_whole(caller, order)).await?
    } else {
        find::find_noted(caller, order).await?
    };
    let found = match step {
        Step::Confirm if confirm::has_other_units(&found, body) => Box::pin(confirm::check_units(caller, order, body)).await?,
        _ => found,
    };
    match step {
        Step::Confirm if !is_known_hold => options.extend(confirm::check_refunds(caller, order, body).await?),
        Step::Cancel => options.extend(Box::pin(refunds::payments_for_cancel(caller, &found, body.part.is_some())).await?),
        Step::Extend if let Some(until) = body.until => options.set(Box::pin(extension::option(caller, &found, until)).await?),
        Step::Confirm | Step::Release | Step::Extend => {}
    }
    if step == Step::Cancel && !body.names_restock {
        options.extend(Box::pin(house::to_block(caller, &found)).await?);
    }
    if let Some(id) = body.options.payment().filter(|id| payment::needs_chain(caller, &found, id)) {
        match Box::pin(payment::in_chain(caller, order, id)).await? {
            Notice::Own => {}
            Notice::Repeated => return Ok((found, &REPEATED, OrderOptions::NONE)),
            Notice::Late(newest) => options.set(OrderOption::NewestOrder(newest)),
        }
    }
    Ok((found, body, options))
}

/// Removes the payment id from the options of a step on an erased order. Fails with `stale` if this node has not applied the erasure yet.
/// The order can look erased before that, if this node fetched its history from a peer that is further ahead.
pub(super) fn masked<P: Port>(app: &App<P>, order: OrderRef, options: &OrderOptions) -> Result<OrderOptions, Reply> {
    let inventory = app.port.inventory();
    inventory.erased().contains(order).then(|| inventory.masked_options(order, options)).ok_or_else(find::behind)
}

pub(super) async fn settled<P: Port>(
    caller: &Caller<P>,
    mut found: Found,
    answer: Answer,
    deadline: Deadline,
    step: Step,
    returned: Option<PartLines>,
    body: &StepBody,
) -> Result<Stepped, Reply> {
    // If the buyer was erased after `found` was read, remove their name from the response. Only `any_age` needs this: apply refuses an
    // outdated copy of a remembered order, but cannot check a forgotten order for that.
    if body.any_age {
        mask_order(Arc::make_mut(&mut found.order), caller.port.inventory().erased());
    }
    let (at, mut options) = (found.order.at, shown_options(&found, body));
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
                options.extend(Box::pin(late_payment(caller, &found, body)).await?);
            }
            let was_live = matches!(found.status, Status::Held { until, .. } if stamp < until);
            if done.changed && !was_live && !found.seats.is_empty() && body.options.has(&OrderOption::Reseat) {
                // The step has been applied, so a failed read must not claim that the request had no effect.
                let whole = Box::pin(find::find_whole(caller, at)).await;
                found.seats = whole.map_err(|_| problem::of_unavailable(Unavailable::Unknown))?.seats;
            }
            let (order, seats) = match returned.filter(|_| done.status.is_live()) {
                Some(back) => (Arc::new(rest(&found.order, &back.lines)), back.kept_seats(&found.seats)),
                None => (found.order, found.seats),
            };
            let retired = found.retired.into_iter().filter(|sku| order.lines.iter().any(|line| line.sku == *sku)).collect();
            return Ok(Stepped {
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
            });
        }
        Answer::Replayed { order } => {
            // This is the retry of a partial return, so show the order as it is now. This node has the order's history, because `prepare`
            // has just read it.
            let whole = Box::pin(find::find_whole(caller, order)).await?;
            options = shown_options(&whole, body);
            let Found { order, seats, retired, status, index, stamp, .. } = whole;
            return Ok(Stepped { order, seats, retired, status, changed: false, replayed: true, options, index, stamp, refund: None });
        }
        Answer::Refused { refusal: Refusal::Capacity { of_buyer }, .. } if returned.is_some() => {
            let by_token = matches!(caller.identity_or_nobody(), Identity::Buyer { .. });
            return Err(create::refused(caller, &answer).because(capacity_problems::of_return(of_buyer, by_token)));
        }
        Answer::Refused { refusal: Refusal::UnknownOrder, index, stamp } if !body.any_age => {
            // The state has forgotten the order, so its status in the order log decides. Read it again, because this node may have been
            // behind at the first read.
            let found = Box::pin(find::find_whole(caller, found.order.at)).await?;
            options = shown_options(&found, body);
            options.extend(link(&found)?);
            let (status, kept) = (found.status, found.options().payment());
            let refusal = match step.on_forgotten(status) {
                Ok(()) if returned.is_some() => Refusal::OrderState { status },
                Ok(()) if options.payment().zip(kept).is_some_and(|(named, kept)| named != kept) => Refusal::OtherPayment,
                Ok(()) => {
                    // A forgotten order cannot record a new payment, so show one only if the order already has it.
                    let options = options.only(|option| kept.is_some() || !matches!(option, OrderOption::Payment(_)));
                    let Found { order, seats, retired, .. } = found;
                    return Ok(Stepped {
                        order,
                        seats,
                        retired,
                        status,
                        changed: false,
                        replayed: false,
                        options,
                        index,
                        stamp,
                        refund: None,
                    });
                }
                Err(Refusal::UnknownOrder) if returned.is_some() && found.order.is_erased() => Refusal::Erased,
                Err(Refusal::UnknownOrder) if status == Status::Confirmed => {
                    let window = caller.port.inventory().params().cancel_window;
                    return Err(any_age::needed(create::refused(caller, &answer), window));
                }
                Err(refusal) => refusal,
            };
            Answer::Refused { refusal, index, stamp }
        }
        other => other,
    };
    let answer = match answer {
        // After an erasure, the state no longer recognizes the retry of a partial cancel. This request may itself have cancelled the last
        // units in an earlier attempt, so refuse it as "erased" rather than as "already cancelled".
        Answer::Refused { refusal: Refusal::OrderState { status: Status::Cancelled }, index, stamp }
            if step == Step::Cancel && returned.is_some() && caller.port.inventory().erased().contains(at) =>
        {
            Answer::Refused { refusal: Refusal::Erased, index, stamp }
        }
        other => other,
    };
    let named = returned.map_or_default(|back| back.named);
    Err(deadline.explain(seat_preferences::explain(&named, &answer, create::refused(caller, &answer))))
}

/// The options to show in the response to a step. An erased order shows only its links to replacements.
fn shown_options(found: &Found, body: &StepBody) -> OrderOptions {
    let notes = found.notes().filter(|note| !(body.hides_payment && matches!(note, OrderOption::Payment(_))));
    notes.chain(body.options.iter().cloned()).filter(|option| !found.order.is_erased() || option.is_link()).collect()
}

/// Returns the order's payment id if it was recorded only after `found` was read. The response to a cancel must show that payment, so that
/// the shop refunds it.
async fn late_payment<P: Port>(caller: &Caller<P>, found: &Found, body: &StepBody) -> Result<Option<OrderOption>, Reply> {
    let at = found.order.at;
    let is_shown = body.options.payment().or(found.options().payment()).is_some();
    if is_shown || body.hides_payment || found.order.is_erased() || !caller.port.inventory().has_payment(at) {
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

/// The order's content for a request. It is always sent, because the state may drop its own copy before the request is applied.
pub(super) fn content(order: &Order) -> Content<'static> {
    Content { buyer: Cow::Owned(str::to_owned(&order.buyer)), lines: order.lines.clone(), created: order.created, node: order.node }
}
