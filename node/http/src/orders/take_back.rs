//! `POST /v1/orders/{id}/take-back`: undoes the import of one order.
//!
//! Only history knows what the import has added to the stock. This node reads that, and proposes it like [a cancel at any age](any_age).

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use axum::extract::Request as HttpRequest;
use axum::response::Response;
use holdfast_api::{self as api, ProblemType, TakenBack};
use holdfast_inventory::history::{Beginning, Ending, Origin, StockMove};
use holdfast_inventory::{
    Answer, BuyerRequest, EventKind, Journey, KeyHash, OrderLine, OrderOption, OrderOptions, OrderRef, Refusal, Request, SeatList, Seated,
    SkuId, Status, TakeBack,
};
use http::StatusCode;

use super::find::{self, Found};
use super::history::write_off_of;
use super::order_json::lines_to_api;
use super::{any_age, refusal, replace, reply};
use crate::app::{App, MissingHistory};
use crate::gate::Caller;
use crate::limits::MAX_ANY_AGE_TRIES;
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer, status_word};
use crate::request::deadline::Deadline;
use crate::request::params::PathParam;
use crate::request::{body, json};

/// Takes an imported order back, or says what that would do.
pub(crate) async fn take_back<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let outcome = Box::pin(run(&caller, &id, request)).await;
    caller.respond(outcome.map(|taken| json_answer(StatusCode::OK, &taken)))
}

async fn run<P: Port>(caller: &Caller<P>, id: &PathParam, request: HttpRequest) -> Result<TakenBack, Reply> {
    let deadline = caller.deadline(body::apply_before(request.headers()))?;
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let api::TakeBack { dry_run, cancelled_too, .. } = json::parse(&bytes)?;
    let order = reply::named(caller, id.text()?)?;
    caller.port.linearize().await.map_err(of_unavailable)?;
    let author: OrderOptions = caller.author().map(OrderOption::Audited).into_iter().collect();
    undo(caller, order, deadline, (dry_run, cancelled_too), &author).await
}

/// The request gets the options in `more` too.
pub(super) async fn undo<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    deadline: Deadline,
    (dry_run, cancelled_too): (bool, bool),
    more: &OrderOptions,
) -> Result<TakenBack, Reply> {
    for _ in 0..MAX_ANY_AGE_TRIES {
        let (found, forgotten) = any_age::read(caller, order).await?;
        let (import, is_done) = import_of(caller, &found, cancelled_too)?;
        if is_done {
            return answer(caller, &found, true, (Vec::new(), Vec::new()));
        }
        let (reader, id) = (Arc::clone(caller), caller.id_codec()?.order_id(order));
        let back = find::blocking(move || brought(&reader, (order, &id), import)).await?.ok_or_else(find::behind)?;
        let own = (found.status == Status::Confirmed).then_some((&found.order.lines[..], &found.seats[..]));
        let removed = caller.port.inventory().stock_to_take_back(&back, own);
        if dry_run {
            return answer(caller, &found, false, removed.map_err(|_| sold_again(&found))?);
        }
        let mut options: OrderOptions = [forgotten, OrderOption::TakeBack(back.into())].into_iter().collect();
        options.set_seats(&found.seats);
        options.extend(more.iter().cloned());
        let step = found.transition(deadline);
        let submitted = BuyerRequest::new(caller.signed(Request::Cancel(step).with(options)), &caller.id_codec()?.hashes);
        match caller.port.submit(submitted).await.answer {
            Answer::Refused { refusal: Refusal::OrderChanged | Refusal::Replaced, .. } => {}
            Answer::Refused { refusal: Refusal::MoreThanLeft { .. } | Refusal::Seats { .. }, .. } => return Err(sold_again(&found)),
            Answer::Transitioned { step, index, .. } => {
                let mut taken = answer(caller, &found, true, removed.ok().filter(|_| step.changed).unwrap_or_default())?;
                taken.order.index = index.0;
                return Ok(taken);
            }
            other => return Err(deadline.explain(refusal::refused(caller, &other))),
        }
    }
    Err(find::behind())
}

/// The id under which the order was imported, and whether it is taken back already. Fails if the order must stay.
fn import_of<P: Port>(caller: &Caller<P>, found: &Found, cancelled_too: bool) -> Result<(KeyHash, bool), Reply> {
    let (origin, is_replacement) = match Beginning::of(found.order.node, found.options()) {
        Beginning::New(origin) => (origin, false),
        Beginning::Replacement(_, origin) => (origin, true),
    };
    let import = match origin {
        Origin::Import(import) => import,
        Origin::Shop | Origin::WaitingLine | Origin::BoxOffice => {
            return Err(stays(found, "This order was not imported. Cancel it instead."));
        }
    };
    replace::of_replaced(caller, found).map_or(Ok(()), Err)?;
    let has_returned = match Ending::of(found.status, found.options()) {
        Some(Ending::TakenBack) => return Ok((import, true)),
        Some(Ending::Cancelled | Ending::Replaced(_) | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) => true,
        None => found.accepted_lines() != &found.order.lines[..],
    };
    let is_known = caller.port.inventory().imported(import) == Some(found.order.at);
    let is_retired = found.retired.len() == found.order.lines.len();
    // The state may be ahead of the order log. It forgets an id only by a take-back, or with the order's last SKU.
    if !is_known && !is_retired {
        return Ok((import, true));
    }
    let is_called_off = found.order.lines.iter().any(|line| caller.port.inventory().is_called_off(line.sku));
    if !is_known {
        Err(stays(found, "The SKUs of this order are retired."))
    } else if is_replacement {
        Err(stays(found, "This order has replaced another, which cannot come back. Replace it instead."))
    } else if is_called_off {
        Err(stays(found, "Goods of this order are called off. Its buyer is due a refund, and no corrected order could enter."))
    } else if has_returned && !cancelled_too {
        let detail = "Units of this order were cancelled, and another import would enter them again. Send cancelled_too if that is meant.";
        Err(stays(found, detail).with(|problem| problem.pointer = Some("/cancelled_too".to_owned())))
    } else {
        Ok((import, false))
    }
}

fn stays(found: &Found, detail: &'static str) -> Reply {
    Reply::new(ProblemType::OrderState, detail).with(|problem| problem.order_status = Some(status_word(found.status)))
}

fn sold_again(found: &Found) -> Reply {
    stays(found, "Units or seats that this order has brought were returned, and are no longer free. Add stock, or free the seats.")
}

/// Reads what the order has added to the stock, less what its cancels have written off. `None` if this node lacks some of that history.
fn brought<P: Port>(app: &App<P>, (order, id): (OrderRef, &str), import: KeyHash) -> io::Result<Option<TakeBack>> {
    let (log, is_complete) = (app.port.orders(), find::is_complete(&MissingHistory::of(app).missing, order, None));
    let (true, Some(entry), Some(history)) = (is_complete, log.events_of(order.index)?, log.order_history(order)?) else { return Ok(None) };
    let (mut units, mut seats) = (BTreeMap::<SkuId, i64>::new(), BTreeMap::<SkuId, SeatList>::new());
    let before = entry.iter().rev().filter(|event| event.position < order.position);
    for event in before.take_while(|event| !matches!(event.kind, EventKind::Accepted { .. })) {
        match &event.kind {
            EventKind::Adjusted { sku, delta, reason, reference, .. } => match StockMove::of(*delta, reason, reference.as_deref()) {
                StockMove::Import => *units.entry(*sku).or_default() += delta,
                StockMove::TakeBack
                | StockMove::WriteOff
                | StockMove::HouseSale
                | StockMove::Removal
                | StockMove::Adjustment
                | StockMove::AdjustmentLikeImport => {}
            },
            EventKind::Blocked { sku, seats: named, blocked: false } => seats.entry(*sku).or_default().extend(named.iter().copied()),
            _ => {}
        }
    }
    let mut later: Vec<_> = history.events.iter().skip(1).map(|event| event.log_position.0).collect();
    later.dedup();
    for index in later {
        let Some(entry) = log.events_of(index)? else { return Ok(None) };
        for (sku, off) in entry.iter().filter_map(|event| write_off_of(event, id)) {
            *units.entry(sku).or_default() -= off.cast_signed();
        }
    }
    units.retain(|sku, units| *units > 0 && !seats.contains_key(sku));
    let units = units.into_iter().filter_map(|(sku, units)| Some(OrderLine { sku, units: units.try_into().ok()? })).collect();
    let seated = |(sku, mut seats): (SkuId, SeatList)| {
        seats.sort_unstable();
        Seated { sku, map: sku, journey: Journey::HALL, seats }
    };
    Ok(Some(TakeBack { import, units, seats: seats.into_iter().map(seated).collect() }))
}

fn answer<P: Port>(
    app: &App<P>,
    found: &Found,
    is_done: bool,
    (mut units, seats): (Vec<OrderLine>, Vec<Seated>),
) -> Result<TakenBack, Reply> {
    let (mut options, status) = (found.options().clone(), if is_done { Status::Cancelled } else { found.status });
    options.extend(is_done.then_some(OrderOption::TakenBack));
    let order = reply::to_api(app, (&found.order, &found.retired), &options, status, found.index)?;
    units.extend(seats.iter().map(|seated| OrderLine { sku: seated.sku, units: u32::try_from(seated.seats.len()).unwrap_or(u32::MAX) }));
    Ok(TakenBack::new(order, lines_to_api(&units, &seats, &app.names.covering(&units, &seats, || app.port.inventory()))))
}
