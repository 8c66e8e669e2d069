//! The calls that change a place: leaving a waiting line, lowering its quantity, changing its choices, and removing a buyer's place.
//!
//! Each request goes through the Desk and the log like an order, and the line's public record shows who made it. All are idempotent, so
//! they need no idempotency key.

use axum::extract::Request as HttpRequest;
use axum::response::Response;
use holdfast_api::limits::MAX_PLACE_QUANTITY;
use holdfast_api::{ChangeChoices, LowerPlace, RemovePlaceQuery};
use holdfast_inventory::{self as core, Answer, BuyerRequest, ChangePlace, OrderOption, PlaceChange, Request, Stamp};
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
pub(crate) async fn leave<P: Port>(caller: Caller<P>, id: PathParam, headers: HeaderMap) -> Response {
    let outcome = async {
        let deadline = caller.deadline(body::apply_before(&headers))?;
        let place = PlaceView::named(&caller, id.text()?).await?.place;
        submit(&caller, &place, deadline, Request::Leave { place: place.at, apply_before: deadline.apply_before }).await
    };
    caller.respond(outcome.await.map_err(problems::without_key))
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
            return Err(Reply::malformed_at("/choices", "A place needs at least one choice. To give it up, leave the line."));
        }
        let place = PlaceView::named(&caller, id.text()?).await?.place;
        let goods = choices::find(&caller, &names).await?;
        caller.admit_choices(caller.limited_by(&headers).as_deref(), &goods)?;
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
        let sku = with_line(&caller, name.text()?).await?;
        // Catch up first: the buyer may just have joined at another node.
        caller.port.linearize().await.map_err(of_unavailable)?;
        let place = {
            let inventory = caller.port.inventory();
            inventory.board(sku).filter(|board| !board.ended).ok_or_else(|| problems::no_line_in(&inventory, sku))?;
            let place = inventory.place_of(sku, buyer).and_then(|at| inventory.place(at));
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
    match caller.port.submit(BuyerRequest::new(caller.signed(request), &caller.id_codec()?.hashes)).await.answer {
        Answer::Placed { place, .. } => PlaceView::read(caller, place)?.answer(caller, StatusCode::OK).await,
        answer => Err(deadline.explain(refused(caller, &answer, &place.buyer))),
    }
}
