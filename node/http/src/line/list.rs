//! `GET /v1/skus/{sku}/line/places`: lists the places of a waiting line by ticket, or finds one buyer's place.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{PlacePage, PlacesQuery, TicketFate, Time};
use holdfast_inventory::{Inventory, LineId, OrderRef, Place, Stamp, Ticket, check_visible};
use http::StatusCode;

use super::board::with_line;
use super::place::{PlaceView, order_of, stamped};
use super::{record, tags};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::TICKETS_PER_LOCK;
use crate::orders;
use crate::port::Port;
use crate::reply::line_problems::no_line_at;
use crate::reply::{Reply, json_answer};
use crate::request::paging::page_limit;
use crate::request::params::{PathParam, QueryOf};

/// A page of places from the state, before their orders are added.
struct Listed {
    page: PlacePage,
    /// The orders that must still be read to show their seats, each with the position in `page.places` of the place that it belongs to.
    seated: Vec<(usize, OrderRef)>,
    stamp: Stamp,
}

/// Lists the places of all buyers: on the admin listener.
pub(crate) async fn all<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<PlacesQuery>) -> Response {
    caller.respond(run(&caller, &name, query, true).await)
}

/// Finds one buyer's place.
pub(crate) async fn own<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<PlacesQuery>) -> Response {
    caller.respond(run(&caller, &name, query, false).await)
}

/// Validates the required query parameter `buyer`.
pub(super) fn named_buyer(buyer: Option<&str>) -> Result<&str, Reply> {
    let buyer = buyer.ok_or_else(|| Reply::malformed_at("query/buyer", "The buyer is missing. Add ?buyer=… to the URL."))?;
    check_visible(buyer).map(|()| buyer).map_err(|error| Reply::malformed_at("query/buyer", format!("The buyer {error}.")))
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam, query: QueryOf<PlacesQuery>, lists_all: bool) -> Result<Response, Reply> {
    let mut query = query.get()?;
    query.buyer = caller.shown_buyer(query.buyer.take())?;
    if query.buyer.is_some() || !lists_all {
        named_buyer(query.buyer.as_deref())?;
    }
    tags::check(query.tag.as_deref(), "query/tag")?;
    let sees_tags = caller.sees_tags(lists_all);
    if query.tag.is_some() && !sees_tags {
        return Err(Reply::malformed_at("query/tag", "Tags are not public. Ask the admin listener, without a buyer's token."));
    }
    let (mut page, stamp) = page(caller, name.text()?, query).await?;
    for place in &mut page.places {
        place.tag.take_if(|_| !sees_tags);
    }
    Ok(stamped(json_answer(StatusCode::OK, &page), stamp))
}

/// A page of the list, and the cluster time at which it was read.
pub(crate) async fn page<P: Port>(caller: &Caller<P>, name: &str, query: PlacesQuery) -> Result<(PlacePage, Stamp), Reply> {
    let limit = page_limit(query.limit)?;
    caller.admit_list()?;
    caller.require_fresh().await?;
    let line = with_line(caller, name, query.presale.as_deref()).await?;
    // Use a blocking thread: computing the ranks for one page takes up to 90,000 hashes.
    let app: Arc<App<P>> = Arc::clone(caller);
    let Listed { mut page, seated, stamp } =
        holdfast_raft::blocking_for_request(move || read(&app, line, &query, limit)).await.map_err(|_| Reply::internal())??;
    for (position, at) in seated {
        match order_of(caller, at).await {
            Ok(order) if order.lines.iter().all(|line| line.seats.is_empty()) => {}
            Ok(order) => page.places[position].place.order = Some(order),
            // Skip an order that is lost in an accepted gap. Otherwise this page could never be listed.
            Err(_) if orders::is_lost(caller, at) => {}
            Err(reply) => return Err(reply),
        }
    }
    Ok((page, stamp))
}

fn read<P: Port>(app: &App<P>, line: LineId, query: &PlacesQuery, limit: usize) -> Result<Listed, Reply> {
    let inventory = app.port.inventory();
    if !inventory.has_open_line(line) {
        return Err(no_line_at(&inventory, line));
    }
    let (tickets, next) = choose(&inventory, line, query, limit);
    let seen: Vec<_> = inventory.places(line, tickets).into_iter().map(|place| PlaceView::of(&inventory, place)).collect();
    // Check whether any SKU of the sale has seats, and not only the offered SKU, because a buyer may have exchanged it for another.
    let has_seats = inventory.skus_under(line.sku).into_iter().chain([line.sku]).any(|sku| inventory.seating(sku).is_some());
    let seated = seen.iter().enumerate().filter_map(|(position, seen)| Some((position, live_order(&seen.place).filter(|_| has_seats)?)));
    let seated: Vec<_> = seated.collect();
    let joins: Vec<_> =
        seen.iter().map(|seen| (inventory.tag(seen.place.at).map(str::to_owned), inventory.joined_at(seen.place.at))).collect();
    let stamp = inventory.clock();
    drop(inventory);
    let mut page = PlacePage::default();
    page.next = next.map(|ticket| ticket.0);
    for (seen, (tag, joined_at)) in seen.into_iter().zip(joins) {
        let order_id = seen.place.order.map(|order| app.id_codec().map(|id_codec| id_codec.order_id(order))).transpose()?;
        let mut place = seen.to_api(app)?;
        (place.order_id, place.tag, place.joined_at) = (order_id, tag, joined_at.map(|at| Time(at.0)));
        page.places.push(place);
    }
    Ok(Listed { page, seated, stamp })
}

/// The order that was offered to the place, if it is held or confirmed. Other orders have no seats to show, which saves
/// reading them from disk.
fn live_order(place: &Place) -> Option<OrderRef> {
    let is_live = record::of(place).is_some_and(|record| matches!(record.fate, TicketFate::Held | TicketFate::Paid));
    place.order.filter(|_| is_live)
}

/// Selects the tickets of a page. Also returns the ticket at which the next page starts.
fn choose(inventory: &Inventory, line: LineId, query: &PlacesQuery, limit: usize) -> (Vec<Ticket>, Option<Ticket>) {
    let from = Ticket(query.from.unwrap_or(0));
    let is_wanted = |ticket, status| {
        query.status.is_none_or(|wanted| wanted == record::status(status))
            && query.tag.as_deref().is_none_or(|tag| inventory.tag(line.place(ticket)) == Some(tag))
    };
    if let Some(buyer) = &query.buyer {
        let place = inventory.place_of(line, buyer).and_then(|at| inventory.place(at));
        return (
            place
                .filter(|place| place.at.in_line() >= from && is_wanted(place.at.in_line(), place.status))
                .map(|place| place.at.in_line())
                .into_iter()
                .collect(),
            None,
        );
    }
    let mut places = inventory.place_statuses(line, from);
    let wanted = places.by_ref().take(TICKETS_PER_LOCK).filter(|(ticket, status)| is_wanted(*ticket, *status));
    let tickets = wanted.take(limit).map(|(ticket, _)| ticket).collect();
    (tickets, places.next().map(|(ticket, _)| ticket))
}
