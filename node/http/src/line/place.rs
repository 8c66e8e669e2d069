//! `GET /v1/places/{place}`: reads or long-polls a place in a waiting line. Also builds the response of every other call that returns a
//! place.

use std::time::Duration;

use axum::response::Response;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_api::limits::MAX_WAIT_MS;
use holdfast_api::{LinePlace, OrderInfo, Place, PlaceQuery, ProblemType, TicketFate, hex, paths};
use holdfast_inventory::{self as core, Inventory, LogIndex, OrderRef, PlaceRef, Shuffle, Stamp};
use http::header::{AUTHORIZATION, LOCATION};
use http::{HeaderMap, HeaderValue, StatusCode};
use tokio::time::sleep;

use super::{READ_PLACE, record};
use crate::app::{App, OpenStream};
use crate::gate::{Caller, Share};
use crate::limits::{EVENT_PACE, MAX_PLACE_POLLS, POLL_PAUSE_EACH};
use crate::orders;
use crate::port::{Port, Unavailable};
use crate::reply::line_problems::unknown_place;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::params::{PathParam, QueryOf};
use crate::skus::name_of;

/// A place in a waiting line, as it was at the log index `index`.
pub(crate) struct PlaceView {
    pub(super) place: core::Place,
    sku: String,
    presale: Option<String>,
    choices: Vec<String>,
    goods: Option<String>,
    /// The shuffle that maps the place's ticket to its rank. That is slow, so the rank is computed after the state's lock is released.
    turns: Option<Shuffle>,
    is_late: bool,
    index: LogIndex,
    stamp: Stamp,
}

/// Reads a place.
pub(crate) async fn read<P: Port>(caller: Caller<P>, id: PathParam, query: QueryOf<PlaceQuery>, headers: HeaderMap) -> Response {
    let outcome = async {
        let wait_ms = query.get()?.wait_ms.unwrap_or(0);
        if wait_ms > MAX_WAIT_MS {
            return Err(Reply::malformed_at("query/wait_ms", format!("wait_ms may be at most {MAX_WAIT_MS}. Ask again after that time.")));
        }
        let place = PlaceView::named(&caller, id.text()?).await?.place;
        if wait_ms > 0 && place.status.is_waiting() {
            Box::pin(poll(&caller, &place, Duration::from_millis(wait_ms), headers.get(AUTHORIZATION).cloned())).await?;
        }
        caller.require_fresh().await?;
        PlaceView::read(&caller, place.at)?.answer(&caller, StatusCode::OK).await
    };
    caller.respond(outcome.await)
}

/// Long-polls a place: returns when it stops waiting or becomes final, or after `wait`. A place that was already final in `before` does not
/// end the poll. Its status is still "waiting", so a client that checks only the status would poll again in a tight loop.
async fn poll<P: Port>(caller: &Caller<P>, before: &core::Place, wait: Duration, authorization: Option<HeaderValue>) -> Result<(), Reply> {
    let full =
        |_| Reply::new(ProblemType::Overloaded, "Too many requests wait at this node. Read the board, or the place without wait_ms.");
    let _share = caller.take_share(Share::Poll)?;
    let _open = OpenStream::new(caller.metrics.place_polls.clone(), caller.polls.clone().try_acquire_owned().map_err(full)?);
    let (stopping, mut applied) = (caller.port.stopping(), caller.port.applied());
    let mut was_final = before.is_final;
    let mut is_waiting = || {
        let now = caller.port.inventory().place(before.at).filter(|place| place.status.is_waiting());
        now.is_some_and(|place| std::mem::replace(&mut was_final, place.is_final) || !place.is_final)
    };
    let served = async {
        while is_waiting() && applied.changed().await.is_ok() {
            // Sleep longer when more polls are open, so that together they lock the state at a bounded rate.
            let open = u32::try_from(MAX_PLACE_POLLS - caller.polls.available_permits()).unwrap_or(u32::MAX);
            sleep(EVENT_PACE.max(POLL_PAUSE_EACH * open)).await;
        }
    };
    tokio::select! {
        biased;
        () = stopping.cancelled() => Err(of_unavailable(Unavailable::Draining)),
        // The credential is no longer valid. `stale` makes the client retry, and the gate then gives the real reason.
        () = caller.clone().until_refused(&READ_PLACE, authorization) => Err(of_unavailable(Unavailable::Stale)),
        () = served => Ok(()),
        () = sleep(wait) => Ok(()),
    }
}

impl PlaceView {
    /// Finds the place with this id. Another buyer's place is reported as unknown.
    pub(super) async fn named<P: Port>(caller: &Caller<P>, id: &str) -> Result<Self, Reply> {
        let id_codec = caller.id_codec()?;
        let at = id_codec
            .parse_place_id(id)
            .ok_or_else(|| Reply::malformed_at("path", "This is not a place of this cluster. Copy its whole id."))?;
        let seen = if let Ok(seen) = Self::read(caller, at) {
            seen
        } else {
            caller.wait_for_read_index().await?;
            Self::read(caller, at)?
        };
        let is_shown = id_codec.place_id(at, &seen.place.buyer) == id && caller.may_see(&seen.place.buyer).is_ok();
        if is_shown { Ok(seen) } else { Err(unknown_place().at(seen.index, seen.stamp)) }
    }

    pub(super) fn read<P: Port>(app: &App<P>, at: PlaceRef) -> Result<Self, Reply> {
        let inventory = app.port.inventory();
        let place = inventory.place(at).ok_or_else(|| unknown_place().at(inventory.last_index(), inventory.clock()))?;
        Ok(Self::of(&inventory, place))
    }

    pub(crate) fn of(inventory: &Inventory, place: core::Place) -> Self {
        let (index, stamp, line) = (inventory.last_index(), inventory.clock(), place.at.line());
        let (turns, presale) = (inventory.turns(line), inventory.presale_of_line(line).map(str::to_owned));
        let is_late = turns.is_none() && inventory.frozen_tickets(line).is_some_and(|drawn| place.at.in_line().0 >= drawn);
        let name = |sku| name_of(inventory, sku);
        let (choices, goods) = (place.choices.iter().copied().map(name).collect(), place.goods.map(name));
        Self { place, sku: name(line.sku), presale, choices, goods, turns, is_late, index, stamp }
    }

    /// Converts the place to its API type, without the order that it was offered.
    pub(super) fn to_api<P: Port>(&self, app: &App<P>) -> Result<LinePlace, Reply> {
        let (place, ticket) = (&self.place, self.place.at.in_line());
        let mut shown = LinePlace::from(Place {
            id: app.id_codec()?.place_id(place.at, &place.buyer),
            status: record::status(place.status),
            sku: self.sku.clone(),
            buyer: place.buyer.to_string(),
            quantity: place.quantity,
            confirm: place.confirm,
            ticket: ticket.0,
            receipt: hex::encode(&place.receipt.0),
            rank: self.turns.as_ref().map(|turns| turns.rank(ticket).0).or(self.is_late.then_some(ticket.0)),
            order: None,
            index: self.index.0,
        });
        (shown.choices, shown.goods, shown.is_final) = (self.choices.clone(), self.goods.clone(), place.is_final);
        (shown.presale, shown.line_number) = (self.presale.clone(), place.at.line().number.into());
        (shown.erased, shown.stays, shown.finished) = (place.buyer.is_empty(), place.flags.stays, place.flags.is_finished);
        if let Some(record) = record::of(place).filter(|record| record.fate != TicketFate::Waiting) {
            (shown.fate, shown.by) = (Some(record.fate), record.by);
        }
        Ok(shown)
    }

    /// Converts the place to its API type, including the order that it was offered, if any.
    pub(crate) async fn with_order<P: Port>(&self, caller: &Caller<P>) -> Result<LinePlace, Reply> {
        let mut body = self.to_api(caller)?;
        if let Some(at) = self.place.order {
            match order_of(caller, at).await {
                Ok(order) => body.place.order = Some(order),
                // Show the place without its order if that history was dropped.
                Err(_) if caller.is_dropped(at.index) => {}
                Err(reply) => return Err(reply),
            }
        }
        Ok(body)
    }

    pub(super) async fn answer<P: Port>(self, caller: &Caller<P>, status: StatusCode) -> Result<Response, Reply> {
        let body = self.with_order(caller).await?;
        let mut response = stamped(json_answer(status, &body), self.stamp);
        if status == StatusCode::ACCEPTED
            && let Ok(location) = HeaderValue::try_from(paths::fill(paths::PLACE, &body.place.id))
        {
            response.headers_mut().insert(LOCATION, location);
        }
        Ok(response)
    }
}

/// The order of a place, with its seats. An order that is no longer held is read from the order log, and so includes its links to
/// replacements.
pub(super) async fn order_of<P: Port>(caller: &Caller<P>, at: OrderRef) -> Result<OrderInfo, Reply> {
    let found = Box::pin(orders::find_order(caller, at)).await?;
    let mut options: core::OrderOptions = found.notes().collect();
    options.set_seats(&found.seats);
    orders::to_api(caller, (&found.order, &found.retired), &options, found.status, found.index)
}

pub(super) fn stamped(mut response: Response, stamp: Stamp) -> Response {
    response.headers_mut().insert(HOLDFAST_STAMP, HeaderValue::from(stamp.0));
    response
}
