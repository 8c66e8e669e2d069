//! `POST /v1/orders/confirms`: many independent confirms in one request.
//!
//! Nearly all confirms are for orders that are still held, and those go to the Desk together. The others are handled concurrently as single
//! confirms. If a held order changes before its confirm is applied, that confirm is also repeated singly, by [`transition::take`].

use axum::extract::Request;
use axum::response::Response;
use futures_util::future::{join, join_all};
use holdfast_api::KeyedConfirm;
use holdfast_inventory::{Answer, OrderRef, Refusal, Status};

use super::confirm::{conclude, has_other_units};
use super::find::{self, Found};
use super::results::Results;
use super::transition::{self, Step, StepBody, Stepped};
use super::{confirms_body, payment, reply};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::reply::reroute::NotSelling;
use crate::request::body;
use crate::request::deadline::Deadline;

/// One confirm of the batch, with a well-formed order id and payment id.
struct Confirm {
    index: usize,
    order: OrderRef,
    body: StepBody,
}

/// The index of a confirm in the request, and its result.
type Outcome = (usize, Result<Stepped, Reply>);

/// Confirms many held orders.
pub(crate) async fn confirm_many<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = run(&caller, request).await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, request: Request) -> Result<Response, Reply> {
    let (headers, bytes) = body::receive(request, caller.limits.max_confirms_bytes()).await?;
    let deadline = caller.deadline(body::apply_before(&headers))?;
    let listed = confirms_body::read(&bytes)?;
    let id_codec = caller.id_codec()?;
    let (mut confirms, mut faulty) = (Vec::with_capacity(listed.len()), Vec::new());
    for (index, KeyedConfirm { id, payment, if_units, reseat, .. }) in listed.into_iter().enumerate() {
        match payment::step_body(payment.as_deref(), if_units, reseat).and_then(|body| Ok((body, id_codec.parse_order_id(&id)?))) {
            Ok((body, order)) => confirms.push(Confirm { index, order, body }),
            Err(reply) => faulty.push((index, Err(reply))),
        }
    }
    let orders: Vec<OrderRef> = confirms.iter().map(|confirm| confirm.order).collect();
    let (mut holds, mut others) = (Vec::with_capacity(confirms.len()), Vec::new());
    for (confirm, hold) in confirms.iter().zip(find::find_holds(caller, &orders).await) {
        match hold {
            Some(hold) if !has_other_units(&hold, &confirm.body) => holds.push((confirm, hold)),
            _ => others.push(confirm),
        }
    }
    let (mut outcomes, others) = join(together(caller, holds, deadline), singly(caller, others, deadline)).await;
    outcomes.extend(others);
    let is_not_selling =
        !outcomes.is_empty() && outcomes.iter().all(|(_, outcome)| outcome.as_ref().is_err_and(|reply| reply.is_not_selling));
    outcomes.extend(faulty);
    outcomes.sort_unstable_by_key(|(index, _)| *index);

    let mut results = Results::new(outcomes.len());
    for (_, outcome) in outcomes {
        transition::count(caller, outcome.as_ref());
        match outcome {
            Ok(done) => results.order(caller, &reply::view_stepped(caller, &id_codec.order_id(done.order.at), &done), done.stamp, false),
            Err(reply) => results.problem(caller, reply),
        }
    }
    let mut response = results.finish(caller, None);
    if is_not_selling {
        response.extensions_mut().insert(NotSelling);
    }
    Ok(response)
}

async fn together<P: Port>(caller: &Caller<P>, holds: Vec<(&Confirm, Found)>, deadline: Deadline) -> Vec<Outcome> {
    let count = holds.len();
    let (mut requests, mut asked, mut left) = (Vec::with_capacity(count), Vec::with_capacity(count), Vec::new());
    for (confirm, hold) in holds {
        match transition::prepare(caller, (confirm.order, Some(hold)), deadline, Step::Confirm, &confirm.body).await {
            Ok((submitted, found, _, body)) => {
                requests.push(submitted);
                asked.push((confirm, found, body));
            }
            Err(_) => left.push(confirm),
        }
    }
    let (mut answers, mut outcomes) = (caller.port.submit_many(requests).await.into_iter(), Vec::with_capacity(count));
    let mut unchanged = Vec::new();
    for (confirm, found, body) in asked {
        match answers.next().map_or(Answer::OutcomeUnknown, |answered| answered.answer) {
            Answer::Refused { refusal: Refusal::OrderChanged | Refusal::OrderState { status: Status::Cancelled }, .. } => {
                left.push(confirm);
            }
            answer => match transition::settled(caller, found, answer, deadline, Step::Confirm, None, body).await {
                Ok(stepped) if stepped.changed => outcomes.push((confirm.index, Ok(stepped))),
                outcome => unchanged.push(Box::pin(async move {
                    (confirm.index, conclude(caller, confirm.order, deadline, &confirm.body, outcome).await)
                })),
            },
        }
    }
    let (unchanged, left) = join(join_all(unchanged), singly(caller, left, deadline)).await;
    outcomes.extend(unchanged.into_iter().chain(left));
    outcomes
}

async fn singly<P: Port>(caller: &Caller<P>, confirms: Vec<&Confirm>, deadline: Deadline) -> Vec<Outcome> {
    let mut taken = Vec::with_capacity(confirms.len());
    for Confirm { index, order, body } in confirms {
        taken.push(Box::pin(async move { (*index, transition::take(caller, *order, deadline, Step::Confirm, body).await) }));
    }
    join_all(taken).await
}
