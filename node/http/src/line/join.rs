//! `POST /v1/skus/{sku}/line`: joins a line.
//!
//! A join goes through the Desk and the log like an order, and is as durable. It is idempotent, so it needs no idempotency key.

use axum::extract::Request as HttpRequest;
use axum::response::Response;
use holdfast_api::limits::MAX_PLACE_QUANTITY;
use holdfast_api::{NewPlace, Time};
use holdfast_inventory::{Answer, BuyerRequest, Join, LineId, OrderOption, OrderOptions, PlaceRef, Refusal, Request, SkuId, check_visible};
use http::StatusCode;

use super::board::{check_presale, hours, with_line};
use super::place::PlaceView;
use super::{choices, tags};
use crate::app::App;
use crate::gate::{Arrival, Caller};
use crate::orders::refusal;
use crate::port::Port;
use crate::reply::{Reply, line_problems as problems, sale_problems};
use crate::request::params::PathParam;
use crate::request::{body, json};
use crate::skus::{known_sku, name_of};

/// Joins a line.
pub(crate) async fn join<P: Port>(caller: Caller<P>, name: PathParam, request: HttpRequest) -> Response {
    let outcome = try_join(&caller, &name, request).await;
    let counted_as = outcome.as_ref().map_or_else(Reply::counted_as, |(_, is_new)| if *is_new { "joined" } else { "repeated" });
    caller.metrics.joins.add(counted_as, 1);
    caller.respond(outcome.map(|(response, _)| response).map_err(problems::without_key))
}

/// Joins the waiting line. Returns the response, and whether the request changed the line.
async fn try_join<P: Port>(caller: &Caller<P>, name: &PathParam, request: HttpRequest) -> Result<(Response, bool), Reply> {
    let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let deadline = caller.deadline(body::apply_before(&headers))?;
    let (asked, limited) = (checked(&bytes)?, caller.limited_by(&headers));
    // Free the headers and the body now, so that they take no memory while the join waits to be committed.
    drop((headers, bytes));
    let (line, presale) = Box::pin(line_of(caller, name.text()?, &asked)).await?;
    let NewPlace { ref buyer, quantity, confirm, .. } = asked;
    caller.may_place(buyer, confirm, false)?;
    let tag = caller.vouched_tag(asked.tag.as_deref())?;
    let choices = Box::pin(choices::find(caller, &asked.choices)).await?;
    let join = Request::Join(Join { sku: line.sku, buyer: buyer.clone().into(), quantity, confirm, apply_before: deadline.apply_before });
    let mut options: OrderOptions = (!choices.is_empty()).then(|| OrderOption::Choices(choices.clone())).into_iter().collect();
    options.extend(tag.map(OrderOption::Tag));
    options.extend(presale.map(|presale| OrderOption::InPresale(presale.into())));
    options.extend(asked.stay.then_some(OrderOption::Stay));
    let join = join.with(options);
    if asked.stay && !Box::pin(caller.has_level(join.level())).await? {
        return Err(sale_problems::needs_level(name.text()?, "Staying for a waiting list"));
    }
    let admitted = async {
        let mut pass = caller.admit_join(limited.as_deref(), deadline, buyer, line, &choices)?;
        let permit = caller.wait_for_permit(Arrival::Single, deadline).await;
        pass.take_if(|_| permit.is_err()).and_then(|pass| pass.settle(&Answer::Overloaded));
        Ok((pass, permit?))
    };
    let (pass, _permit) = match admitted.await {
        Ok(admitted) => admitted,
        Err(refused) => {
            let place = Box::pin(earlier(caller, line, &choices, &asked)).await?.ok_or_else(|| caller.counted(refused))?;
            return Ok((PlaceView::read(caller, place)?.answer(caller, StatusCode::ACCEPTED).await?, false));
        }
    };
    let answer = match caller.too_late(deadline) {
        Some(too_late) => too_late,
        None => caller.port.submit(BuyerRequest::new(join, &caller.id_codec()?.hashes)).await.answer,
    };
    let allowance = pass.and_then(|pass| pass.settle(&answer));
    let placed = match answer {
        Answer::Placed { place, changed, .. } => Some((place, changed)),
        // These two refusals come before the check whether the buyer already has a place. This may be a retry, so look for that place.
        Answer::Refused { refusal: Refusal::Capacity { .. } | Refusal::TooLate, .. } => {
            Box::pin(earlier(caller, line, &choices, &asked)).await?.zip(Some(false))
        }
        _ => None,
    };
    let (place, changed) = placed.ok_or_else(|| deadline.explain(explain(caller, line, &answer, refused(caller, &answer, buyer))))?;
    // The join has taken effect. If building the response fails now, report an unknown outcome, because other errors imply no effect.
    let unknown = |_| refused(caller, &Answer::OutcomeUnknown, buyer);
    let mut response = PlaceView::read(caller, place).map_err(unknown)?.answer(caller, StatusCode::ACCEPTED).await.map_err(unknown)?;
    if let Some(allowance) = allowance {
        allowance.set_headers(response.headers_mut());
    }
    Ok((response, changed))
}

/// The line that a join means, and its presale. The join names the presale, because the line may be ended and set again meanwhile.
async fn line_of<P: Port>(caller: &Caller<P>, name: &str, asked: &NewPlace) -> Result<(LineId, Option<String>), Reply> {
    let sku = known_sku(caller, name, "path").await?;
    let has_presales = caller.port.inventory().sku(sku).is_some_and(|sku| !sku.settings.options.presales().is_empty());
    if let Some(presale) = &asked.presale {
        caller.may_join_presale(sku, presale)?;
    } else if has_presales && !asked.public {
        if let Some(presale) = caller.presale_of_token([sku].into_iter()) {
            // A node that lags might not know the presale's line, and put her into the public one.
            caller.require_fresh().await?;
            let now = caller.port.time().now;
            if let Some(line) = caller.port.inventory().presale_line_for(sku, presale, &asked.buyer, now) {
                return Ok((line, Some(presale.to_string())));
            }
        } else if has_line_of_presale(caller, sku) {
            caller.check_presale_of([sku].into_iter())?;
        }
    }
    Ok((with_line(caller, name, asked.presale.as_deref()).await?, asked.presale.clone()))
}

fn has_line_of_presale<P: Port>(app: &App<P>, sku: SkuId) -> bool {
    let inventory = app.port.inventory();
    inventory.lines_of(sku).any(|line| inventory.presale_of_line(line).is_some() && inventory.has_open_line(line))
}

/// Rewords the refusals whose usual text is about an order.
fn explain<P: Port>(app: &App<P>, line: LineId, answer: &Answer, reply: Reply) -> Reply {
    let Answer::Refused { refusal, stamp, .. } = *answer else { return reply };
    let inventory = app.port.inventory();
    let is_past = |presale: &&str| inventory.sku(line.sku).is_some_and(|sku| hours(sku, Some(*presale)).1 <= Some(stamp));
    let detail = match (refusal, inventory.presale_of_line(line).filter(is_past)) {
        (Refusal::NotOpen { sku, opens_at }, _) if sku == line.sku => {
            format!("The queue of {} can be joined from {}. Join it then.", name_of(&inventory, sku), Time(opens_at.0))
        }
        (Refusal::NotOpen { sku, opens_at }, _) => {
            format!("The presale does not sell {}, which opens for everybody at {}.", name_of(&inventory, sku), Time(opens_at.0))
        }
        (Refusal::Closed { .. }, Some(presale)) => format!("The presale {presale} has ended."),
        _ => return reply,
    };
    reply.with(|problem| problem.detail = detail.into())
}

fn checked(body: &[u8]) -> Result<NewPlace, Reply> {
    let asked: NewPlace = json::parse(body)?;
    check_visible(&asked.buyer).map_err(|error| Reply::malformed_at("/buyer", format!("The buyer {error}.")))?;
    choices::check_count(&asked.choices)?;
    tags::check(asked.tag.as_deref(), "/tag")?;
    check_presale(asked.presale.as_deref(), "/presale")?;
    if asked.public && asked.presale.is_some() {
        return Err(Reply::malformed_at("/public", "A join is for one queue. Send either public or presale."));
    }
    if (1..=MAX_PLACE_QUANTITY).contains(&asked.quantity) { Ok(asked) } else { Err(problems::too_many_units(MAX_PLACE_QUANTITY)) }
}

/// Finds the place that an earlier attempt of this request got. This only reads, so a retry gets its place even if a limit refuses the
/// join.
async fn earlier<P: Port>(app: &App<P>, line: LineId, choices: &[SkuId], asked: &NewPlace) -> Result<Option<PlaceRef>, Reply> {
    let find = || {
        let inventory = app.port.inventory();
        let place = inventory.place(inventory.place_of(line, &asked.buyer)?)?;
        let has_units = place.order.and_then(|order| inventory.order(order)).is_some_and(|order| order.status.status.is_live());
        let is_same = (place.quantity, place.confirm, &place.choices[..]) == (asked.quantity, asked.confirm, choices);
        (is_same && if place.status.is_waiting() { place.flags.stays || !asked.stay } else { has_units && !place.flags.is_finished })
            .then_some(place.at)
    };
    if find().is_none() {
        return Ok(None);
    }
    // Check again after a read index: the buyer may just have left at another node.
    app.wait_for_read_index().await?;
    Ok(find())
}

pub(super) fn refused<P: Port>(app: &App<P>, answer: &Answer, buyer: &str) -> Reply {
    refusal::refused(app, answer).with(|problem| {
        if let Answer::Refused {
            refusal: Refusal::OtherPlace { place } | Refusal::PlaceServed { place } | Refusal::PlaceOver { place } | Refusal::Removed { place, .. },
            ..
        } = *answer
        {
            problem.place = app.id_codec().ok().map(|id_codec| id_codec.place_id(place, buyer));
        }
    })
}
