//! `POST /v1/orders/{id}/confirm`, `/release`, `/cancel` and `/extend`: the steps of an order.

use axum::body::Body;
use axum::extract::Request as HttpRequest;
use axum::response::Response;
use holdfast_inventory::{Answer, OrderOptions, OrderRef, Refusal, Status};
use http::HeaderMap;

use super::attempt::{self, Asked};
use super::confirm::Confirm;
use super::find::{self, Found};
use super::step::{Money, Step, StepBody, Stepped};
use super::{any_age, extension, house, refunds, refusal, reply, seat_preferences, step_body};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::{MAX_ANY_AGE_TRIES, MAX_STEP_TRIES};
use crate::port::Port;
use crate::reply::Reply;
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

/// Counts the outcome in the metrics.
pub(crate) fn count<P: Port>(app: &App<P>, outcome: Result<&Stepped, &Reply>) {
    app.metrics.transitions.add(counted_as(outcome), 1);
}

/// The outcome's label in the metrics.
pub(super) fn counted_as(outcome: Result<&Stepped, &Reply>) -> &'static str {
    match outcome {
        Ok(stepped) if stepped.changed => "changed",
        Ok(_) => "unchanged",
        Err(reply) => reply.counted_as(),
    }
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
        Step::Confirm => step_body::read_confirm(caller, headers, content).await?,
        Step::Extend => extension::read(caller, headers, content).await?,
        Step::Release | Step::Cancel => step_body::read_return(caller, step, headers, content).await?,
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
        Step::Confirm => Confirm { order, deadline, body }.take(caller).await,
        Step::Release => Box::pin(submit(caller, order, deadline, step, body)).await,
        Step::Extend => Box::pin(submit(caller, order, deadline, step, body)).await.map_err(|refusal| extension::explain(refusal, body)),
        Step::Cancel => Box::pin(cancel_order(caller, order, deadline, body)).await,
    }
}

/// The money of a payment may leave before its notice has bought the order. Its record is then written first, so that the notice cannot
/// come between that and the end of the hold.
async fn cancel_order<P: Port>(caller: &Caller<P>, order: OrderRef, deadline: Deadline, body: &StepBody) -> Result<Stepped, Reply> {
    let settled = match &body.money {
        Money::Settled(Some(payment)) if body.part.is_none() => refunds::settle(caller, order, deadline, payment).await?,
        Money::Settled(_) | Money::SettledFor(_) | Money::Due => None,
    };
    let Some((found, record)) = settled else {
        return refunds::of_cancel(caller, submit(caller, order, deadline, Step::Cancel, body).await?, body).await;
    };
    let ended = match found.status {
        Status::Held { .. } => submit(caller, order, deadline, Step::Release, &StepBody::default()).await,
        Status::Confirmed => Err(refunds::other_payment(&found)),
        Status::Cancelled if found.options().replaced_by().is_some() => Err(refunds::other_payment(&found)),
        Status::Released | Status::Expired | Status::Cancelled => {
            let options = found.notes().collect();
            Ok(attempt::unchanged(found, options))
        }
    };
    let refund = Some(Box::new(record));
    match ended {
        Ok(stepped) => Ok(Stepped { refund, ..stepped }),
        Err(refusal) => Err(Reply { refund, ..refusal }),
    }
}

/// Proposes a release, a cancel or an extension, again if the order changes between its read and its apply.
async fn submit<P: Port>(caller: &Caller<P>, order: OrderRef, deadline: Deadline, step: Step, body: &StepBody) -> Result<Stepped, Reply> {
    for _ in 0..if body.any_age { MAX_ANY_AGE_TRIES } else { MAX_STEP_TRIES } {
        let (found, mut options) = read(caller, order, step, body).await?;
        let returned = body.part.as_ref().map(|part| part.of(caller, &found)).transpose()?;
        if step == Step::Cancel {
            let lines = returned.as_ref().map(|back| &back.lines[..]);
            options.extend(Box::pin(refunds::for_cancel(caller, &found, lines, &body.money)).await?.iter().cloned());
        }
        let request = attempt::request(caller, &found, options, deadline, step, body.part.as_ref().zip(returned.as_ref()))?;
        let answer = caller.port.submit(request).await.answer;
        // A partial return or an erasure changed the order after the read. Retry, within the deadline.
        if matches!(answer, Answer::Refused { refusal: Refusal::OrderChanged, .. }) {
            continue;
        }
        let asked = Asked { step, options: &body.options, any_age: body.any_age, hides_payment: false, returned: returned.as_ref() };
        let settled = attempt::settled(caller, found, answer, asked).await?;
        let named = returned.map_or_default(|back| back.named);
        return settled.map_err(|answer| deadline.explain(seat_preferences::explain(&named, &answer, refusal::refused(caller, &answer))));
    }
    Err(find::behind())
}

/// Reads the order that a step acts on, and makes the options for the Desk's request.
async fn read<P: Port>(caller: &Caller<P>, order: OrderRef, step: Step, body: &StepBody) -> Result<(Found, OrderOptions), Reply> {
    let mut options = body.options.clone();
    options.extend(caller.audit_option(&body.options));
    let found = if body.any_age {
        let (found, option) = Box::pin(any_age::read(caller, order)).await?;
        options.set(option);
        found
    } else if body.part.is_some() {
        Box::pin(find::find_whole(caller, order)).await?
    } else {
        find::find_noted(caller, order).await?
    };
    if let Some(until) = body.until {
        options.set(Box::pin(extension::option(caller, &found, until)).await?);
    }
    if step == Step::Cancel && !body.names_restock {
        options.extend(Box::pin(house::to_block(caller, &found)).await?);
    }
    Ok((found, options))
}
