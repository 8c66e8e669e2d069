//! `POST /v1/skus/{sku}/line/removals`: removes many buyers from a waiting line and bars them from joining again, or undoes that.
//!
//! The command identifies buyers by their tickets. So it adds no names to the Raft log or the audit log that might have to be erased later.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{LineQuery, RemovalResult, Removals, RemoveBuyers};
use holdfast_inventory::{Barring, Inventory, LineId, OperatorCommand, PlaceRef, check_visible};
use http::StatusCode;

use super::board::with_line;
use crate::gate::Caller;
use crate::limits::MAX_NAMES_BODY_BYTES;
use crate::port::Port;
use crate::reply::line_problems::no_line_at;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::params::{PathParam, QueryOf};
use crate::request::{body, json};
use crate::skus::command;

/// Removes the listed buyers from the waiting line. With `dry_run`, only reports what would happen.
pub(crate) async fn remove<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<LineQuery>, request: Request) -> Response {
    let outcome = run(&caller, &name, query, request).await;
    caller.respond(outcome.map(|removals| json_answer(StatusCode::OK, &removals)))
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam, query: QueryOf<LineQuery>, request: Request) -> Result<Removals, Reply> {
    let (_, bytes) = body::receive(request, MAX_NAMES_BODY_BYTES).await?;
    let query = query.get()?;
    let RemoveBuyers { buyers, undo, dry_run, .. } = checked(&bytes)?;
    let line = with_line(caller, name.text()?, query.presale.as_deref()).await?;
    // Catch up first: a buyer may just have joined at another node.
    caller.port.linearize().await.map_err(of_unavailable)?;
    let mut planned = plan(&caller.port.inventory(), line, &buyers, undo)?;
    let changes = |(_, barring): &(PlaceRef, Barring)| !matches!(barring, Barring::Unchanged | Barring::Served);
    let tickets: Vec<_> = planned.iter().flatten().filter(|it| changes(it)).map(|(place, _)| place.ticket).collect();
    if !dry_run && !tickets.is_empty() {
        command::run(caller, name.text()?, caller.audited(OperatorCommand::Bar { sku: line.sku, tickets, undo })).await?;
        let inventory = caller.port.inventory();
        planned.iter_mut().flatten().for_each(|(place, barring)| *barring = as_applied(&inventory, *place, *barring));
    }
    let mut removals = Removals::default();
    (removals.applied, removals.results) = (!dry_run, planned.into_iter().map(|it| to_api(it.map(|(_, barring)| barring))).collect());
    removals.keeps_served_out = true;
    Ok(removals)
}

fn checked(body: &[u8]) -> Result<RemoveBuyers, Reply> {
    let asked: RemoveBuyers = json::parse(body)?;
    for (number, buyer) in asked.buyers.iter().enumerate() {
        check_visible(buyer).map_err(|error| Reply::malformed_at(format!("/buyers/{number}"), format!("The buyer {error}.")))?;
    }
    if asked.buyers.is_empty() { Err(Reply::malformed_at("/buyers", "Name at least one buyer.")) } else { Ok(asked) }
}

/// For each of `buyers`, finds the latest place and predicts the effect of the removal or its `undo`. `None` for a buyer without a place.
fn plan(inventory: &Inventory, line: LineId, buyers: &[String], undo: bool) -> Result<Vec<Option<(PlaceRef, Barring)>>, Reply> {
    if !inventory.has_open_line(line) {
        return Err(no_line_at(inventory, line));
    }
    Ok(buyers.iter().map(|buyer| inventory.place_of(line, buyer).map(|place| (place, inventory.barring(place, undo)))).collect())
}

/// The actual outcome of a removal or its undo, once the command is applied. It differs from the prediction `planned` if the place was
/// served, or its draw was closed, between the prediction and the command.
fn as_applied(inventory: &Inventory, place: PlaceRef, planned: Barring) -> Barring {
    let is_removed = || inventory.place(place).is_some_and(|place| place.mark.fate == Some(holdfast_inventory::Fate::Removed));
    match planned {
        Barring::Barred if inventory.barring(place, false) == Barring::Served => Barring::Served,
        Barring::Restored if is_removed() => Barring::Lifted,
        planned => planned,
    }
}

fn to_api(barring: Option<Barring>) -> RemovalResult {
    match barring {
        None => RemovalResult::NotInLine,
        Some(Barring::Barred) => RemovalResult::Removed,
        Some(Barring::Restored) => RemovalResult::Restored,
        Some(Barring::Lifted) => RemovalResult::MayJoin,
        Some(Barring::Unchanged) => RemovalResult::Unchanged,
        Some(Barring::Served | Barring::BarredWithOrder) => RemovalResult::Served,
    }
}
