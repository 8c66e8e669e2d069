//! `POST /v1/orders/{id}/honour`: staff confirm an expired order for a payment that its shop has never passed on.
//!
//! Only history has all payments that were refused. So this node reads it, and apply checks that no refund was recorded since.
//!
//! The payment may also belong to another order, such as one that staff have entered for it: see `buyer_orders`.

use std::sync::Arc;

use axum::extract::Request as HttpRequest;
use axum::response::Response;
use holdfast_api::{HonourOrder, Paid, ProblemKind, ProblemType, Rule};
use holdfast_inventory::books::Notice;
use holdfast_inventory::{
    Answer, BuyerRequest, Entered, OrderOption, OrderOptions, OrderRef, Passes, Refusal, Request, SeatRefusal, Status,
};

use super::buyer_orders::{self, Usage};
use super::find::{self, Found};
use super::refunds::Reading;
use super::{entered, payment, refusal, reply, step_body};
use crate::gate::Caller;
use crate::limits::MAX_ANY_AGE_TRIES;
use crate::planted::{self, Planted};
use crate::port::{Port, Unavailable};
use crate::reply::{Reply, problem, status_word};
use crate::request::deadline::Deadline;
use crate::request::params::PathParam;
use crate::request::{body, json};
use crate::spec::Listener;

/// Honours an expired order, at the admin listener.
pub(crate) async fn at_admin<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let outcome = run(&caller, Listener::Admin, &id, request).await;
    caller.respond(outcome)
}

/// Honours an expired order, at the api listener.
pub(crate) async fn at_api<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let outcome = run(&caller, Listener::Both, &id, request).await;
    caller.respond(outcome)
}

/// Adds to the refusal to replace an expired order what staff can do instead.
pub(super) fn pointed_to(refusal: Reply) -> Reply {
    let detail = "The order to replace has expired. Place a new one. If it was paid, staff can honour it instead: `holdfast order honour`.";
    refusal.with(|problem| problem.detail = detail.into())
}

async fn run<P: Port>(caller: &Caller<P>, listener: Listener, id: &PathParam, request: HttpRequest) -> Result<Response, Reply> {
    caller.may_enter(listener)?;
    let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let deadline = caller.deadline(body::apply_before(&headers))?;
    let asked: HonourOrder = json::parse(&bytes)?;
    if asked.pass.len() > Rule::ALL.len() {
        return Err(Reply::malformed_at("/pass", "Name each rule at most once."));
    }
    let (order, passes) = (reply::named(caller, id.text()?)?, entered::passes(&asked.pass));
    let mut options = step_body::of_confirm(Some(&asked.payment), None, asked.paid.clone(), asked.reseat)?.options;
    if asked.paid.is_some() {
        payment::require_books(caller, "amounts")?;
    }
    options.extend(caller.port.inventory().keeps_books().then_some(OrderOption::Honoured));
    options.extend([OrderOption::Honour(passes)].into_iter().chain(caller.author().map(OrderOption::Audited)));
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    for _ in 0..MAX_ANY_AGE_TRIES {
        let reading = Reading::of(caller, order).await?;
        let found = &reading.chain.own;
        if found.status == Status::Confirmed && found.options().payment() == Some(&asked.payment) {
            return reply::found(caller, found);
        }
        check(caller, &reading, &asked, passes)?;
        let mut options = options.clone();
        options.extend(asked.paid.as_ref().map(|paid| amounts(caller, found, paid)).transpose()?);
        options.extend(Box::pin(check_other_orders(caller, found, &asked.payment)).await?);
        if submit(caller, &reading, deadline, options).await? {
            return honoured(caller, order).await;
        }
    }
    Err(find::behind())
}

fn check<P: Port>(caller: &Caller<P>, reading: &Reading, asked: &HonourOrder, passes: Passes) -> Result<(), Reply> {
    let found = &reading.chain.own;
    caller.may_sell(&OrderOption::from(Entered { passes, ..Entered::default() }).into(), &found.order.lines)?;
    if found.status != Status::Expired {
        return Err(not_honoured(found, format!("Only an expired order can be honoured, and this one is {}.", found.status.word())));
    }
    if found.pending().is_some() {
        return Err(not_honoured(found, "This order is an exchange. Exchange the buyer's paid order again instead.".to_owned()));
    }
    if let Some(sku) = found.retired.first() {
        let name = caller.names.of(*sku, || caller.port.inventory());
        let detail = "This SKU of the order was retired or removed, whatever has its name now. Enter a new order instead.";
        return Err(Reply::unknown_sku(&name).at(found.index, found.stamp).with(|problem| problem.detail = detail.into()));
    }
    if reading.books.may_have_refused(&asked.payment) && !planted::is(Planted::HonourIgnoresHistory) {
        return Err(refused_before(found));
    }
    let due = reading.records.iter().rposition(|stored| !stored.refund.is_settled(stored.refund.order));
    if let Some(place) = due.filter(|_| !asked.not_refunded && caller.port.inventory().keeps_books()) {
        let detail = "A refund is due for this order. Check that it is not for this payment, and say so with not_refunded.";
        let refusal = not_honoured(found, detail.to_owned()).with(|problem| problem.pointer = Some("/not_refunded".to_owned()));
        return Err(Reply { refund: Some(Box::new(reading.show(caller, place, None)?)), ..refusal });
    }
    if !asked.not_refunded && (reading.books.predates_records || find::is_lost(caller, found.order.at)) {
        let detail = "Holdfast has no record of the payments that it refused for this order. Check at your provider that this one was not \
                      refunded, and say so with not_refunded.";
        return Err(not_honoured(found, detail.to_owned()).with(|problem| problem.pointer = Some("/not_refunded".to_owned())));
    }
    Ok(())
}

/// Refuses a payment that has bought another order of the buyer, or that is refunded for one. Otherwise apply checks that by the option.
async fn check_other_orders<P: Port>(caller: &Caller<P>, found: &Found, payment: &str) -> Result<Option<OrderOption>, Reply> {
    if found.order.is_erased() {
        return Ok(None);
    }
    match buyer_orders::usage(caller, &found.order.buyer, payment, vec![found.order.at]).await? {
        Usage::Free(read) => Ok(read),
        Usage::Taken(detail) => Err(not_honoured(found, detail).with(|problem| problem.pointer = Some("/payment".to_owned()))),
    }
}

/// The option with the amounts, which must be those of the order's lines.
fn amounts<P: Port>(caller: &Caller<P>, found: &Found, paid: &Paid) -> Result<OrderOption, Reply> {
    let amounts = Arc::new(payment::amounts(caller, paid, &found.order.lines));
    if !amounts.is_in_full() {
        return Err(payment::not_in_full("", paid));
    }
    if !(Notice { paid: Some(&amounts), ..Notice::default() }).is_for(&found.order.lines, false) {
        return Err(Reply::malformed_at("/paid/lines", "These must be the SKUs and quantities of the order."));
    }
    Ok(OrderOption::Paid(amounts))
}

/// Returns false if the order has changed since the read.
pub(super) async fn submit<P: Port>(
    caller: &Caller<P>,
    reading: &Reading,
    deadline: Deadline,
    mut options: OrderOptions,
) -> Result<bool, Reply> {
    let found = &reading.chain.own;
    let instead = |refusal| refusal::refused(caller, &Answer::Refused { refusal, index: found.index, stamp: found.stamp });
    if found.order.is_erased() && !options.repeats_event() {
        return Err(
            instead(Refusal::Erased).with(|problem| problem.detail = "The buyer of this order was erased. Enter a new order.".into())
        );
    }
    options.set(reading.as_option());
    options.set_seats(&found.seats);
    let step = found.transition(deadline);
    match caller.port.submit(BuyerRequest::new(Request::Confirm(step).with(options), &caller.id_codec()?.hashes)).await.answer {
        Answer::Transitioned { .. } => Ok(true),
        Answer::Refused { refusal: Refusal::OrderChanged, .. } => Ok(false),
        Answer::Refused { refusal: Refusal::HoldExpired { .. }, .. } => Err(refused_before(found)),
        Answer::Refused { refusal: Refusal::Seats { why: SeatRefusal::NotOwn(_), .. }, index, stamp } => {
            let detail = "A seat of this order is taken by now. Ask for other seats with reseat.";
            Err(Reply::new(ProblemKind::SeatTaken, detail).at(index, stamp).with(|problem| problem.pointer = Some("/reseat".into())))
        }
        answer => Err(deadline.explain(refusal::refused(caller, &answer))),
    }
}

async fn honoured<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Response, Reply> {
    // It has been applied, so a failed read must not claim that the request had no effect.
    let found = find::find_whole(caller, order).await.map_err(|_| problem::of_unavailable(Unavailable::Unknown))?;
    reply::found(caller, &found)
}

fn refused_before(found: &Found) -> Reply {
    let detail = "Holdfast has refused this payment before, so the shop refunds it. The buyer must pay again for a new order.";
    not_honoured(found, detail.to_owned()).with(|problem| problem.pointer = Some("/payment".to_owned()))
}

fn not_honoured(found: &Found, detail: String) -> Reply {
    Reply::new(ProblemType::OrderState, detail)
        .at(found.index, found.stamp)
        .with(|problem| problem.order_status = Some(status_word(found.status)))
}
