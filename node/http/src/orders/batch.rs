//! `POST /v1/orders/batch`: many independent orders in one request.
//!
//! The whole batch is refused only if the body itself is malformed, or if the node is [overloaded](crate::overload). A faulty order gets a
//! problem in its place, and the others proceed. The rules for each order are those of `placing.rs`.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::limits::MAX_BATCH_ORDERS;
use holdfast_inventory::{Answer, BuyerRequest};
use std::sync::Arc;

use super::batch_body::{self, Drafts};
use super::batch_pieces::Form;
use super::create::{self, Origin};
use super::placing::{Content, Prepared, Settled};
use super::postponed::Postponed;
use super::reply;
use super::results::Results;
use crate::app::App;
use crate::gate::{Admitted, Arrival, Caller, Limited};
use crate::overload::Permit;
use crate::port::{Answered, Port};
use crate::reply::Reply;
use crate::reply::reroute::NotSelling;
use crate::request::body;
use crate::request::deadline::Deadline;
use crate::throttle::Allowance;

/// Creates many independent orders.
pub(crate) async fn create_many<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = run(&caller, request).await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, request: Request) -> Result<Response, Reply> {
    let (headers, bytes) = body::receive(request, caller.limits.max_batch_body_bytes).await?;
    let deadline = caller.deadline(body::apply_before(&headers))?;
    let mut permit = wait_unparsed(caller, &bytes, deadline).await?;
    let (mut drafts, postponed) = batch_body::read(caller, bytes, deadline).await?;
    permit.correct(drafts.len());
    authorize(caller, &mut drafts);
    let limited =
        caller.limited_by(&headers).map(|limited| if postponed.form == Form::Joined { *limited } else { limited.without_puzzle() });
    let admitted = admit(caller, limited.as_ref(), &mut drafts);
    let (requests, drafts) = split(drafts);
    let (answers, charged) = submit(caller, requests, admitted).await;
    let allowance = Allowance::tightest(charged.into_iter().chain(drafts.iter().filter_map(|draft| draft.as_ref().err()?.allowance)));
    let is_not_selling = !answers.is_empty() && answers.iter().all(|answered| matches!(answered.answer, Answer::Draining));
    let settled = settle(caller, &drafts, answers).await;
    let mut response = render(caller, drafts, postponed, settled);
    if let Some(allowance) = allowance {
        allowance.set_headers(response.headers_mut());
    }
    if is_not_selling {
        response.extensions_mut().insert(NotSelling);
    }
    Ok(response)
}

/// Waits for admission, with an estimate of the number of orders. The metrics count a refusal once for each of them.
async fn wait_unparsed<'a, P: Port>(caller: &'a Caller<P>, body: &[u8], deadline: Deadline) -> Result<Permit<'a>, Reply> {
    let orders = memchr::memmem::find_iter(body, br#""idempotency_key""#).take(MAX_BATCH_ORDERS).count().max(1);
    caller.wait_for_permit(Arrival::Batch { orders, bytes: body.len() }, deadline).await.map_err(|(rule, reply)| {
        caller.metrics.orders.add(reply.counted_as(), orders as u64);
        // The response itself counts as one problem.
        caller.metrics.problems.add(reply.counted_as(), orders as u64 - 1);
        caller.counted_times((rule, reply), orders as u64)
    })
}

/// Refuses the orders that the caller may not place.
fn authorize<P: Port>(caller: &Caller<P>, drafts: &mut Drafts) {
    for place in drafts {
        if let Ok(Err(reply)) = place.as_mut().map(|prepared| prepared.authorize(caller)) {
            *place = Err(reply);
        }
    }
}

/// Refuses the orders that exceed a rate limit. Returns one `Admitted` for each order that remains.
fn admit<'a, P: Port>(caller: &'a Caller<P>, limited: Option<&Limited>, drafts: &mut Drafts) -> Vec<Admitted<'a>> {
    let mut admitted = Vec::with_capacity(drafts.len());
    for place in drafts {
        let Ok(Prepared { submitted, content }) = place else { continue };
        match content.admit(caller, limited, submitted) {
            Ok(way) => admitted.push(way),
            Err(reply) => *place = Err(reply),
        }
    }
    admitted
}

/// Submits the admitted orders, and returns their answers. For each order that counted against a rate limit, also returns how much of that
/// limit is left.
async fn submit<P: Port>(app: &App<P>, mut requests: Vec<BuyerRequest>, admitted: Vec<Admitted<'_>>) -> (Vec<Answered>, Vec<Allowance>) {
    let mut ways = admitted.iter();
    requests.retain(|_| matches!(ways.next(), Some(Admitted::ToDesk(_))));
    let (mut of_desk, mut charged) = (app.port.submit_many(requests).await.into_iter(), Vec::new());
    let answers = admitted.into_iter().map(|way| match way {
        Admitted::Answered(answer) => (*answer).into(),
        Admitted::ToDesk(pass) => {
            let answered = of_desk.next().unwrap_or_else(|| Answer::OutcomeUnknown.into());
            charged.extend(pass.and_then(|pass| pass.settle(&answered.answer)));
            answered
        }
    });
    (answers.collect(), charged)
}

fn split(drafts: Drafts) -> (Vec<BuyerRequest>, Vec<Result<Content, Reply>>) {
    let mut requests = Vec::with_capacity(drafts.len());
    let kept = drafts.into_iter().map(|draft| draft.map(|Prepared { submitted, content }| (requests.push(submitted), content).1)).collect();
    (requests, kept)
}

/// Converts each of the Desk's answers to an order or a problem.
async fn settle<P: Port>(caller: &Caller<P>, drafts: &[Result<Content, Reply>], answers: Vec<Answered>) -> Vec<Result<Settled, Reply>> {
    let mut settled = Vec::with_capacity(answers.len());
    for (content, answered) in drafts.iter().flatten().zip(answers) {
        settled.push(content.settle(caller, answered).await);
    }
    settled
}

/// Builds the response, and counts each order's outcome in the metrics.
fn render<P: Port>(
    app: &Arc<App<P>>,
    drafts: Vec<Result<Content, Reply>>,
    postponed: Postponed,
    settled: Vec<Result<Settled, Reply>>,
) -> Response {
    let (mut results, form) = (Results::new(drafts.len()), postponed.form);
    let (mut drafts, mut outlines, mut settled) = (drafts.into_iter(), postponed.outlines().peekable(), settled.into_iter());
    for number in 0.. {
        if let Some((_, outline)) = outlines.next_if(|(place, _)| *place == number) {
            create::count(app, Err(&outline));
            results.hole(&outline);
            continue;
        }
        let Some(draft) = drafts.next() else { break };
        let outcome = draft.and_then(|content| {
            let settled = settled.next().unwrap_or_else(|| Err(Reply::internal())).map_err(|reply| form.placed(number, reply))?;
            put_order(app, &content, &settled, form, &mut results)
        });
        create::count(app, outcome.as_ref().copied());
        if let Err(reply) = outcome {
            results.problem(app, reply);
        }
    }
    drop(outlines);
    results.finish(app, Some(postponed))
}

fn put_order<P: Port>(app: &App<P>, content: &Content, settled: &Settled, form: Form, results: &mut Results) -> Result<Origin, Reply> {
    match settled {
        Settled::New(created) => {
            let id = app.id_codec()?.order_id(created.at);
            let view = content.view(app, created, &id);
            app.names.cache_sold(view.lines, view.seats, || app.port.inventory());
            results.order(app, &view, created.stamp, false);
            Ok(Origin::New)
        }
        Settled::Replayed(found) => {
            let id = app.id_codec()?.order_id(found.order.at);
            results.order(app, &reply::view_whole(app, &id, found, found.order.at.index), found.stamp, form == Form::Joined);
            Ok(Origin::Replayed)
        }
    }
}
