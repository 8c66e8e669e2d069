//! `POST /v1/orders`: the hot path.
//!
//! For speed, parsing borrows from the body, no lock is held across an await, and `order_json.rs` writes the response without serde. Tests
//! check that the hand-written parser and writer agree with serde, which other endpoints use.
//!
//! The checks run in a fixed order, and the first failure decides the response: content type, body length, idempotency key, `Apply-Before`,
//! JSON syntax, field values, known SKU, known seats and stops, the caller's permission, rate limits and overload. The Desk and apply check
//! last. `placing.rs` has the rules that single orders share with batches.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::RefundRecord;
use holdfast_inventory::Answer;

use super::order_json::OrderView;
use super::placing::{self, Content, Created, Prepared, Settled};
use super::received::ReceivedOrder;
use super::terms::Terms;
use super::{entered, find, plain_order, refunds, replace, reply};
use crate::app::App;
use crate::gate::{Admitted, Arrival, Caller, Limited};
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::Reply;
use crate::request::deadline::Deadline;
use crate::request::{body, json, order_body};
use crate::spec::Listener;
use crate::throttle::Allowance;

/// Creates an order at the admin listener.
pub(crate) async fn at_admin<P: Port>(caller: Caller<P>, request: Request) -> Response {
    serve(&caller, Listener::Admin, request).await
}

/// Creates an order at the api listener.
pub(crate) async fn at_api<P: Port>(caller: Caller<P>, request: Request) -> Response {
    serve(&caller, Listener::Both, request).await
}

/// Creates an order for either listener, counts the outcome, and builds the response. It can also be called without the axum router.
pub(crate) async fn serve<P: Port>(caller: &Caller<P>, listener: Listener, request: Request) -> Response {
    let outcome = run(caller, listener, request).await;
    count(caller, outcome.as_ref().map(|(_, origin)| *origin));
    caller.respond(outcome.map(|(response, _)| response))
}

/// Whether the request created the order, or an earlier one did.
#[derive(Clone, Copy)]
pub(crate) enum Origin {
    New,
    Replayed,
}

/// Counts the outcome in the metrics.
pub(crate) fn count<P: Port>(app: &App<P>, outcome: Result<Origin, &Reply>) {
    match outcome {
        Ok(Origin::New) => app.metrics.orders_accepted.increment(1),
        Err(_) if planted::is(Planted::RefusalCountedAsAccepted) => app.metrics.orders_accepted.increment(1),
        Ok(Origin::Replayed) => app.metrics.orders.add("replayed", 1),
        Err(reply) => app.metrics.orders.add(reply.counted_as(), 1),
    }
}

async fn run<P: Port>(caller: &Caller<P>, listener: Listener, request: Request) -> Result<(Response, Origin), Reply> {
    let (head, content) = request.into_parts();
    body::require_json(&head.headers)?;
    let bytes = body::read(content, caller.limits.max_body_bytes).await?;
    let key = body::require_key(&head.headers)?;
    let deadline = caller.deadline(body::apply_before(&head.headers))?;
    let prepared = match prepare(caller, listener, &bytes, &key, deadline) {
        Err(reply) if placing::needs_read_index(&reply) => {
            let read_index = caller.wait_for_read_index().await?;
            prepare(caller, listener, &bytes, &key, deadline).map_err(|reply| read_index.confirm(reply))?
        }
        prepared => prepared?,
    };
    let limited = caller.limited_by(&head.headers);
    // Frees the request's memory while the order waits for the log.
    drop((bytes, key));
    drop(head);
    match place(caller, prepared, limited.as_deref()).await? {
        Placed::Accepted(accepted) => Ok((accepted.into_response(caller)?, Origin::New)),
        Placed::Replayed(found, refund) => Ok((reply::replayed(caller, &found, refund.as_deref())?, Origin::Replayed)),
    }
}

/// Parses and checks a request's body. Has no side effects.
pub(crate) fn prepare<P: Port>(app: &Caller<P>, listener: Listener, body: &[u8], key: &str, deadline: Deadline) -> Result<Prepared, Reply> {
    let order = plain_order::read_single(body).map_or_else(|| json::parse::<ReceivedOrder<'_>>(body), Ok)?;
    let find = |name: &str| app.names.ordered(name, &app.port);
    let lines = order_body::check(&order_body::Unchecked { at: "", buyer: &order.buyer, lines: &order.lines }, app.order_bounds(), find)?;
    let mut terms = Terms::of("", &order)?;
    replace::read(app, &order, &mut terms.options)?;
    entered::read(app, listener, &order, &mut terms.options)?;
    Prepared::new(app, (key, order.buyer.into()), (&order.lines, lines), terms, deadline)
}

/// The order of a successful request.
pub(crate) enum Placed {
    Accepted(Accepted),
    /// With the record that its exchange has made.
    Replayed(find::Found, Option<Box<RefundRecord>>),
}

impl Placed {
    pub(crate) fn origin(&self) -> Origin {
        match self {
            Self::Accepted(_) => Origin::New,
            Self::Replayed(..) => Origin::Replayed,
        }
    }
}

/// A new order.
pub(crate) struct Accepted {
    content: Content,
    created: Created,
    /// The record that an exchange has made.
    refund: Option<Box<RefundRecord>>,
    /// The caller's remaining rate limit.
    pub(crate) allowance: Option<Allowance>,
}

/// Submits a checked request if the caller may place it, and returns its order.
pub(crate) async fn place<P: Port>(caller: &Caller<P>, mut prepared: Prepared, limited: Option<&Limited>) -> Result<Placed, Reply> {
    prepared.authorize(caller)?;
    let terms = prepared.content.terms();
    let arrival = if terms.options.replaces().is_some() { Arrival::Replacement } else { Arrival::Single };
    let mut is_offer = false;
    let (answered, pass) = match prepared.content.admit(caller, limited, &prepared.submitted)? {
        Admitted::ToDesk(pass) => match caller.wait_for_permit(arrival, prepared.content.deadline).await {
            // Boxed, because this rarely needed future would otherwise enlarge the future of every order request.
            Ok(_permit) if terms.options.is_change() => {
                let changed = Box::pin(replace::submit(caller, prepared.submitted, terms)).await?;
                is_offer = changed.is_offer;
                prepared.content.add_options(changed.added);
                (changed.answered, pass)
            }
            Ok(_permit) => (caller.port.submit(prepared.submitted).await, pass),
            Err(refusal) => {
                pass.and_then(|pass| pass.settle(&Answer::Overloaded));
                (caller.recorded(&prepared.submitted).ok_or_else(|| caller.counted(refusal))?.into(), None)
            }
        },
        Admitted::Answered(answer) => ((*answer).into(), None),
    };
    let allowance = pass.and_then(|pass| pass.settle(&answered.answer));
    let settled = prepared.content.settle(caller, answered).await?;
    let terms = prepared.content.terms();
    let refund = match terms.options.replaces().filter(|_| terms.confirm) {
        Some(old) => Box::pin(refunds::of_exchange(caller, old)).await,
        None => None,
    };
    Ok(match settled {
        Settled::New(mut created) => {
            created.is_offer = is_offer;
            Placed::Accepted(Accepted { content: prepared.content, created, refund, allowance })
        }
        Settled::Replayed(found) => Placed::Replayed(*found, refund),
    })
}

impl Accepted {
    /// The order's public id.
    pub(crate) fn id<P: Port>(&self, app: &App<P>) -> Result<String, Reply> {
        Ok(app.id_codec()?.order_id(self.created.at))
    }

    /// The order as the answer shows it.
    pub(crate) fn view<'a, P: Port>(&'a self, app: &'a App<P>, id: &'a str) -> OrderView<'a> {
        OrderView { refund: self.refund.as_deref(), ..self.content.view(app, &self.created, id) }
    }

    fn into_response<P: Port>(self, app: &App<P>) -> Result<Response, Reply> {
        let id = self.id(app)?;
        let view = self.view(app, &id);
        app.names.cache_sold(view.lines, view.seats, || app.port.inventory());
        let mut response = reply::created(&id, reply::json(app, &view), self.created.stamp);
        if let Some(allowance) = self.allowance {
            allowance.set_headers(response.headers_mut());
        }
        Ok(response)
    }
}
