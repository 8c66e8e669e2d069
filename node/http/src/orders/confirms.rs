//! `POST /v1/orders/confirms`: many independent confirms in one request.
//!
//! Nearly all confirms are for orders that are still held, and those go to the Desk together. The others are handled concurrently as single
//! confirms. If a held order changes before its confirm is applied, that confirm is also repeated singly.

use axum::extract::Request;
use axum::response::Response;
use futures_util::future::{join, join_all};
use holdfast_api::KeyedConfirm;
use holdfast_inventory::{Answer, BuyerRequest, OrderRef};

use super::confirm::{Confirm, Proposal, Tried};
use super::results::Results;
use super::step::{StepBody, Stepped};
use super::{confirms_body, find, reply, step_body, transition};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::reply::reroute::NotSelling;
use crate::request::body;

/// One confirm of the batch, with a well-formed order id and payment id.
struct Listed {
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
    for (index, KeyedConfirm { id, payment, if_units, paid, reseat, .. }) in listed.into_iter().enumerate() {
        match step_body::of_confirm(payment.as_deref(), if_units, paid, reseat).and_then(|body| Ok((body, id_codec.parse_order_id(&id)?))) {
            Ok((body, order)) => confirms.push(Listed { index, order, body }),
            Err(reply) => faulty.push((index, Err(reply))),
        }
    }
    let orders: Vec<OrderRef> = confirms.iter().map(|confirm| confirm.order).collect();
    let keeps_books = caller.port.inventory().keeps_books();
    let (mut holds, mut requests, mut others) = (Vec::with_capacity(orders.len()), Vec::with_capacity(orders.len()), Vec::new());
    for (Listed { index, order, body }, hold) in confirms.iter().zip(find::find_holds(caller, &orders).await) {
        let confirm = Confirm { order: *order, deadline, body };
        let proposal = hold
            .filter(|_| keeps_books || body.paid.is_none())
            .and_then(|hold| confirm.plain(caller, find::if_visible(caller, hold).ok()?));
        match proposal.and_then(|proposal| Some((proposal.request(caller, deadline).ok()?, proposal))) {
            Some((request, proposal)) => {
                requests.push(request);
                holds.push((*index, confirm, proposal));
            }
            None => others.push((*index, confirm)),
        }
    }
    let (mut outcomes, others) = join(together(caller, holds, requests), singly(caller, others)).await;
    outcomes.extend(others);
    let is_not_selling =
        !outcomes.is_empty() && outcomes.iter().all(|(_, outcome)| outcome.as_ref().is_err_and(|reply| reply.is_not_selling));
    outcomes.extend(faulty);
    outcomes.sort_unstable_by_key(|(index, _)| *index);
    count(caller, &outcomes);

    let mut results = Results::new(outcomes.len());
    for (_, outcome) in outcomes {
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

/// Counts the outcomes in the metrics, with one look-up for each run of equal ones.
fn count<P: Port>(caller: &Caller<P>, outcomes: &[Outcome]) {
    let label = |outcome: &Outcome| transition::counted_as(outcome.1.as_ref());
    for run in outcomes.chunk_by(|one, next| label(one) == label(next)) {
        caller.metrics.transitions.add(label(&run[0]), run.len() as u64);
    }
}

async fn together<P: Port>(caller: &Caller<P>, holds: Vec<(usize, Confirm<'_>, Proposal)>, requests: Vec<BuyerRequest>) -> Vec<Outcome> {
    let (mut answers, mut outcomes) = (caller.port.submit_many(requests).await.into_iter(), Vec::with_capacity(holds.len()));
    let (mut unchanged, mut left) = (Vec::new(), Vec::new());
    for (index, confirm, proposal) in holds {
        let answer = answers.next().map_or(Answer::OutcomeUnknown, |answered| answered.answer);
        match confirm.hear(caller, proposal, answer).await {
            Ok(Some(Tried::Accepted(stepped))) if stepped.changed => outcomes.push((index, Ok(stepped))),
            Ok(Some(tried)) => unchanged.push(Box::pin(async move { (index, confirm.conclude(caller, tried).await) })),
            Ok(None) => left.push((index, confirm)),
            Err(reply) => outcomes.push((index, Err(reply))),
        }
    }
    let (unchanged, left) = join(join_all(unchanged), singly(caller, left)).await;
    outcomes.extend(unchanged.into_iter().chain(left));
    outcomes
}

async fn singly<P: Port>(caller: &Caller<P>, confirms: Vec<(usize, Confirm<'_>)>) -> Vec<Outcome> {
    let mut taken = Vec::with_capacity(confirms.len());
    for (index, confirm) in confirms {
        taken.push(Box::pin(async move { (index, confirm.take(caller).await) }));
    }
    join_all(taken).await
}
