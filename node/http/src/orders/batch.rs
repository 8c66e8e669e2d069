//! `POST /v1/orders/batch`: many independent orders in one request.
//!
//! The whole batch is refused only if the body itself is malformed. A faulty order gets a problem in its place, and the others proceed.

use axum::extract::Request;
use axum::response::Response;
use holdfast_inventory::{Answer, BuyerRequest, Level, Refusal, Seated, Seats};
use std::sync::Arc;

use super::batch_body::{self, Draft, Drafts};
use super::batch_pieces::Form;
use super::find::{Found, find_whole};
use super::order_json::OrderView;
use super::postponed::Postponed;
use super::results::Results;
use super::{create, given, reply};
use crate::app::App;
use crate::gate::{Admitted, Caller, Limited};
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
    let (mut drafts, postponed) = batch_body::read(caller, bytes, deadline.apply_before).await?;
    reach(caller, &mut drafts).await;
    let limited =
        caller.limited_by(&headers).map(|limited| if postponed.form == Form::Joined { *limited } else { limited.without_puzzle() });
    let admitted = admit(caller, limited.as_ref(), deadline, &mut drafts);
    let (requests, drafts) = split(drafts);
    let (answers, charged) = submit(caller, requests, admitted).await;
    let allowance = Allowance::tightest(charged.into_iter().chain(drafts.iter().filter_map(|draft| draft.as_ref().err()?.allowance)));
    let is_not_selling = !answers.is_empty() && answers.iter().all(|answered| matches!(answered.answer, Answer::Draining));
    let settled = settle(caller, &drafts, answers).await;
    let mut response = render(caller, drafts, postponed, settled, deadline);
    if let Some(allowance) = allowance {
        allowance.set_headers(response.headers_mut());
    }
    if is_not_selling {
        response.extensions_mut().insert(NotSelling);
    }
    Ok(response)
}

/// Refuses the orders that are shed or over a limit. Returns one entry for each order that remains.
fn admit<'a, P: Port>(caller: &'a Caller<P>, limited: Option<&Limited>, deadline: Deadline, drafts: &mut Drafts) -> Vec<Admitted<'a>> {
    let mut admitted = Vec::with_capacity(drafts.len());
    for place in drafts {
        let Ok((draft, submitted)) = place else { continue };
        match draft.purchase.admit(caller, limited, deadline, submitted, &draft.lines) {
            Ok(way) => admitted.push(way),
            Err(reply) => *place = Err(reply),
        }
    }
    admitted
}

/// The answers to the admitted orders, and what the limits leave after each that was charged.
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

/// Raises the cluster's level if an order needs it. If that fails, only such orders are refused.
async fn reach<P: Port>(app: &App<P>, drafts: &mut Drafts) {
    let level = |draft: &Result<(Draft, BuyerRequest), Reply>| {
        draft.as_ref().map_or(Level::L0_FIRST_RELEASE, |(_, submitted)| submitted.request.level())
    };
    if let Err(reply) = app.reach(drafts.iter().map(level).max().unwrap_or_default()).await {
        let reached = app.port.inventory().level();
        drafts.iter_mut().filter(|draft| level(draft) > reached).for_each(|draft| *draft = Err(reply.clone()));
    }
}

fn split(drafts: Drafts) -> (Vec<BuyerRequest>, Vec<Result<Draft, Reply>>) {
    let mut requests = Vec::with_capacity(drafts.len());
    let kept = drafts.into_iter().map(|draft| draft.map(|(draft, submitted)| (requests.push(submitted), draft).1)).collect();
    (requests, kept)
}

/// What became of an order that was submitted.
enum Settled {
    /// The Desk's answer, and the seats of the order that it accepts.
    Answer(Answer, Option<Seats>),
    /// The order that an earlier request with the same key made.
    Replayed(Box<Found>),
    /// The order could not be read.
    Failed(Reply),
}

/// Reads what the answers lack to show their orders.
async fn settle<P: Port>(caller: &Caller<P>, drafts: &[Result<Draft, Reply>], answers: Vec<Answered>) -> Vec<Settled> {
    let mut settled = Vec::with_capacity(answers.len());
    for (draft, Answered { answer, given }) in drafts.iter().flatten().zip(answers) {
        let replayed = |found: Option<Found>| found.map_or(Settled::Answer(answer, None), |found| Settled::Replayed(Box::new(found)));
        let one = match answer {
            Answer::Accepted { order, .. } => {
                given::seats(caller, order, given, &draft.purchase.terms.options).await.map(|seats| Settled::Answer(answer, seats))
            }
            Answer::Replayed { order } => find_whole(caller, order).await.map(Some).map(replayed),
            Answer::Refused { refusal: Refusal::KeyReused, .. } => {
                draft.purchase.find(caller, draft.buyer(), &draft.lines).await.map(replayed)
            }
            _ => Ok(Settled::Answer(answer, None)),
        };
        settled.push(one.unwrap_or_else(Settled::Failed));
    }
    settled
}

fn render<P: Port>(
    app: &Arc<App<P>>,
    drafts: Vec<Result<Draft, Reply>>,
    postponed: Postponed,
    settled: Vec<Settled>,
    deadline: Deadline,
) -> Response {
    let mut page = Page { results: Results::new(drafts.len()), form: postponed.form, deadline };
    let (mut drafts, mut outlines, mut settled) = (drafts.into_iter(), postponed.outlines().peekable(), settled.into_iter());
    for number in 0.. {
        if let Some((_, outline)) = outlines.next_if(|(place, _)| *place == number) {
            create::count(app, Err(&outline));
            page.results.hole(&outline);
            continue;
        }
        match drafts.next() {
            None => break,
            Some(Err(reply)) => page.problem(app, reply),
            Some(Ok(draft)) => match settled.next() {
                Some(Settled::Answer(answer, seats)) => page.answer(app, number, &draft, &answer, seats.as_deref().unwrap_or_default()),
                Some(Settled::Replayed(found)) => page.replay(app, &found),
                Some(Settled::Failed(reply)) => page.problem(app, reply),
                None => page.problem(app, Reply::internal()),
            },
        }
    }
    drop(outlines);
    page.results.finish(app, Some(postponed))
}

/// Builds the answer, and counts each order.
struct Page {
    results: Results,
    form: Form,
    deadline: Deadline,
}

impl Page {
    fn answer<P: Port>(&mut self, app: &App<P>, number: usize, draft: &Draft, answer: &Answer, seats: &[Seated]) {
        let Answer::Accepted { order, status, index, stamp } = *answer else {
            app.refusals.count(&draft.lines, answer);
            let reply = self.deadline.explain(create::refused_purchase(app, &draft.purchase, answer));
            return self.problem(app, self.form.placed(number, reply));
        };
        match app.seal() {
            Err(reply) => self.problem(app, reply),
            Ok(seal) => {
                let (id, buyer) = (seal.token(order), draft.buyer());
                let view = OrderView {
                    retired: &[],
                    seal: Some(seal),
                    id: &id,
                    status,
                    buyer,
                    lines: &draft.lines,
                    seats,
                    created: stamp,
                    node: app.port.node(),
                    index,
                    options: &draft.purchase.terms.options,
                };
                app.metrics.orders_accepted.increment(1);
                drop(app.names.sold(&draft.lines, seats, || app.port.inventory()));
                self.results.order(app, &view, stamp, false);
            }
        }
    }

    fn replay<P: Port>(&mut self, app: &App<P>, found: &Found) {
        match app.seal().map(|seal| seal.token(found.order.at)) {
            Err(reply) => self.problem(app, reply),
            Ok(id) => {
                app.metrics.orders.add("replayed", 1);
                self.results.order(app, &reply::view_whole(app, &id, found, found.order.at.index), found.stamp, self.form == Form::Joined);
            }
        }
    }

    fn problem<P: Port>(&mut self, app: &App<P>, reply: Reply) {
        create::count(app, Err(&reply));
        self.results.problem(app, reply);
    }
}
