//! The calls that change a place: leaving a waiting line, lowering its quantity, changing its choices, and removing a buyer's place.
//!
//! Each request goes through the Desk and the log like an order, and the line's public record shows who made it. All are idempotent, so
//! they need no idempotency key.

use axum::extract::Request as HttpRequest;
use axum::response::Response;
use holdfast_api::limits::MAX_PLACE_QUANTITY;
use holdfast_api::{ChangeChoices, LeaveQuery, LowerPlace, RemovePlaceQuery};
use holdfast_inventory::{
    self as core, Answer, BuyerRequest, ChangePlace, Fate, Inventory, OrderOption, PlaceChange, PlaceRef, Refusal, Request, Stamp,
};
use http::{HeaderMap, StatusCode};

use super::board::with_line;
use super::choices;
use super::join::refused;
use super::list::named_buyer;
use super::place::PlaceView;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, line_problems as problems};
use crate::request::deadline::Deadline;
use crate::request::params::{PathParam, QueryOf};
use crate::request::{body, json};

/// Leaves a line.
pub(crate) async fn leave<P: Port>(caller: Caller<P>, id: PathParam, query: QueryOf<LeaveQuery>, headers: HeaderMap) -> Response {
    let outcome = async {
        let (query, deadline) = (query.get()?, caller.deadline(body::apply_before(&headers))?);
        let place = PlaceView::named(&caller, id.text()?).await?.place;
        let answer = send(&caller, Request::Leave { place: place.at, apply_before: deadline.apply_before }).await?;
        // Only now is this node sure to know of a payment at another.
        let is_served = matches!(answer, Answer::Refused { refusal: Refusal::PlaceServed { .. }, .. });
        let is_paid = is_served && caller.port.inventory().place(place.at).is_some_and(|now| now.mark.fate == Some(Fate::Paid));
        let finish = change(&place, PlaceChange::Finish, deadline.apply_before);
        if !is_paid || !caller.has_level(finish.level()).await? {
            return respond(&caller, &place, deadline, answer).await;
        }
        // Its buyer may not know of the order that she would leave behind.
        if !query.keep_order && buys_at_its_turn(&caller.port.inventory(), place.at) {
            return Err(refused(&caller, &answer, &place.buyer).with(|problem| problem.detail = problems::BOUGHT_AT_ITS_TURN.into()));
        }
        submit(&caller, &place, deadline, finish).await
    };
    caller.respond(Box::pin(outcome).await.map_err(problems::without_key))
}

/// Whether a place's order is confirmed at once, because the place asks for that or its goods have no holds.
fn buys_at_its_turn(inventory: &Inventory, at: PlaceRef) -> bool {
    inventory.place(at).zip(inventory.board(at.line())).is_some_and(|(place, board)| {
        place.confirm || inventory.sku(place.goods.unwrap_or(at.sku)).is_some_and(|goods| board.terms.offer_time(&goods.settings).is_none())
    })
}

/// Lowers the quantity of a place.
pub(crate) async fn lower<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let outcome = async {
        let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        let deadline = caller.deadline(body::apply_before(&headers))?;
        let quantity = json::parse::<LowerPlace>(&bytes)?.quantity;
        if !(1..=MAX_PLACE_QUANTITY).contains(&quantity) {
            return Err(problems::too_many_units(MAX_PLACE_QUANTITY));
        }
        let place = PlaceView::named(&caller, id.text()?).await?.place;
        submit(&caller, &place, deadline, change(&place, PlaceChange::Lower(quantity), deadline.apply_before)).await
    };
    caller.respond(outcome.await.map_err(problems::without_key))
}

/// Changes the choices of a place.
pub(crate) async fn choose<P: Port>(caller: Caller<P>, id: PathParam, request: HttpRequest) -> Response {
    let outcome = async {
        let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        let deadline = caller.deadline(body::apply_before(&headers))?;
        let names = json::parse::<ChangeChoices>(&bytes)?.choices;
        choices::check_count(&names)?;
        if names.is_empty() {
            return Err(Reply::malformed_at("/choices", "A place needs at least one choice. To give it up, leave the queue."));
        }
        let place = PlaceView::named(&caller, id.text()?).await?.place;
        let goods = choices::find(&caller, &names).await?;
        caller.admit_choices(caller.limited_by(&headers).as_deref(), place.at.line(), &goods)?;
        let request = change(&place, PlaceChange::Choose, deadline.apply_before).with(OrderOption::Choices(goods).into());
        submit(&caller, &place, deadline, request).await
    };
    caller.respond(outcome.await.map_err(problems::without_key))
}

/// Removes the latest place of a buyer.
pub(crate) async fn remove<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<RemovePlaceQuery>, headers: HeaderMap) -> Response {
    let outcome = async {
        let (query, deadline) = (query.get()?, caller.deadline(body::apply_before(&headers))?);
        let buyer = named_buyer(query.buyer.as_deref())?;
        let line = with_line(&caller, name.text()?, query.presale.as_deref()).await?;
        // Catch up first: the buyer may just have joined at another node.
        caller.port.linearize().await.map_err(of_unavailable)?;
        let place = {
            let inventory = caller.port.inventory();
            inventory.waiting_in(line).ok_or_else(|| problems::no_line_at(&inventory, line))?;
            let place = inventory.place_of(line, buyer).and_then(|at| inventory.place(at));
            place.ok_or_else(|| problems::never_joined().at(inventory.last_index(), inventory.clock()))?
        };
        submit(&caller, &place, deadline, change(&place, PlaceChange::Remove, deadline.apply_before)).await
    };
    caller.respond(outcome.await.map_err(problems::without_key))
}

fn change(place: &core::Place, change: PlaceChange, apply_before: Stamp) -> Request<'static> {
    Request::ChangePlace(ChangePlace { place: place.at, change, apply_before })
}

async fn submit<P: Port>(
    caller: &Caller<P>,
    place: &core::Place,
    deadline: Deadline,
    request: Request<'static>,
) -> Result<Response, Reply> {
    let answer = send(caller, request).await?;
    respond(caller, place, deadline, answer).await
}

async fn send<P: Port>(caller: &Caller<P>, request: Request<'static>) -> Result<Answer, Reply> {
    Ok(caller.port.submit(BuyerRequest::new(caller.signed(request), &caller.id_codec()?.hashes)).await.answer)
}

async fn respond<P: Port>(caller: &Caller<P>, place: &core::Place, deadline: Deadline, answer: Answer) -> Result<Response, Reply> {
    match answer {
        Answer::Placed { place, .. } => PlaceView::read(caller, place)?.answer(caller, StatusCode::OK).await,
        answer => Err(deadline.explain(refused(caller, &answer, &place.buyer))),
    }
}
