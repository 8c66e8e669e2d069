//! `GET /v1/skus/{sku}/line` and `/line/roll`: the public state of a waiting line.
//!
//! Both need fresh state. A partitioned node would show a frozen board, and buyers would miss their offers.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::limits::MAX_PAGE;
use holdfast_api::{BeaconFormat, Board, Draw, LineBoard, LineNotice, LineOrder, Roll, RollPage, RollQuery, Time, hex};
use holdfast_inventory::{self as core, Inventory, PlaceRef, Sku, SkuId, Stamp, Ticket};
use http::StatusCode;

use crate::app::App;
use crate::app::builds::{BuildKind, SharedResponse};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::line_problems::no_line_in;
use crate::reply::{Reply, json_answer};
use crate::request::params::{PathParam, QueryOf};
use crate::skus::{halt, is_large_sale, is_unlimited, known_sku, sale_state};

/// The `Cache-Control` of boards and rolls. `public` lets shared caches store the response even if the request has a token.
const CACHED_FOR: &str = "public, max-age=1";

const NO_BEACON: &str = "This draw uses no public number: anyone who can read a node's disk or a backup could steer it.";

/// Reads the board of a waiting line. It is served even under overload, or buyers would miss their offers.
pub(crate) async fn board<P: Port>(caller: Caller<P>, name: PathParam) -> Response {
    let board = async {
        caller.require_fresh().await?;
        let (app, sku) = (Arc::clone(&caller), with_line(&caller, name.text()?).await?);
        let build = move |_| read(&app, sku).map(|board| SharedResponse::new(&board, Some(Stamp(board.board.as_of_ms)), CACHED_FOR));
        if !is_large_sale(&caller.port.inventory(), sku) {
            return build(Stamp::default());
        }
        caller.builds.next((sku, BuildKind::Board), Stamp::default(), build).await
    };
    caller.respond(board.await.map(SharedResponse::into_response))
}

/// Reads a page of the roll.
pub(crate) async fn roll<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<RollQuery>) -> Response {
    let roll = async {
        let from = query.get()?.from.unwrap_or(0);
        caller.admit_list()?;
        caller.admit_costly_read()?;
        caller.require_fresh().await?;
        let (app, sku) = (Arc::clone(&caller), with_line(&caller, name.text()?).await?);
        let build = move |_| page(&app, sku, from).map(|page| SharedResponse::new(&page, None, CACHED_FOR));
        caller.builds.next((sku, BuildKind::Roll { from }), Stamp::default(), build).await
    };
    caller.respond(roll.await.map(SharedResponse::into_response))
}

/// Finds the SKU called `name`, and fails if it never had a waiting line. Every call about an existing line checks this first.
pub(super) async fn with_line<P: Port>(app: &App<P>, name: &str) -> Result<SkuId, Reply> {
    let sku = known_sku(app, name, "path").await?;
    let find = || {
        let inventory = app.port.inventory();
        inventory.sku(sku).and_then(|sku| sku.waiting).map(|_| sku).ok_or_else(|| no_line_in(&inventory, sku))
    };
    if find().is_ok() {
        return Ok(sku);
    }
    app.wait_for_read_index().await?;
    find()
}

/// The number of places that wait in the SKU's line. `None` if the SKU has no open line and no place waits.
pub(crate) fn waiting(inventory: &Inventory, sku: &Sku) -> Option<u32> {
    sku.waiting.filter(|waiting| *waiting > 0 || inventory.has_open_line(sku.id))
}

/// Whether a draw waits for an operator to enter its public number.
pub(crate) fn awaits_number(inventory: &Inventory, sku: &Sku) -> bool {
    inventory.board(sku.id).is_some_and(|board| board.frozen.is_some() && board.drawn.is_none() && !board.ended)
}

pub(super) fn read<P: Port>(app: &App<P>, id: SkuId) -> Result<LineBoard, Reply> {
    // Call `fresh_as_of` before reading the state. Called afterwards, it could return a newer time, and the board would seem
    // fresher than it is.
    let (now, complete_until) = (app.port.time().now, app.port.fresh_as_of());
    let inventory = app.port.inventory();
    let (sku, board) = inventory.sku(id).zip(inventory.board(id)).ok_or_else(|| no_line_in(&inventory, id))?;
    let draw = draw(&board);
    let mut shown = LineBoard::from(Board {
        sku: sku.name.as_str().to_owned(),
        order: if draw.is_some() { LineOrder::Draw } else { LineOrder::Arrival },
        state: sale_state(&sku.view(None), now),
        opens_at: sku.settings.opens_at.map(|stamp| Time(stamp.0)),
        joined: board.joined,
        waiting: board.waiting,
        served: board.served,
        front: board.front.0,
        aside: board.aside,
        available: board.available,
        held: board.held,
        is_final: board.is_final,
        ended: board.ended,
        offer_ttl_ms: board.terms.offer_ttl.map(|ttl| ttl.0),
        per_second: board.terms.per_second,
        max_quantity: board.terms.max_quantity,
        max_places: board.terms.max_places,
        draw,
        index: inventory.last_index().0,
        as_of_ms: complete_until.unwrap_or_default().max(inventory.clock()).0,
    });
    shown.beacon_format = board.terms.order.format().map(|format| match format {
        core::BeaconFormat::Ascending(count) => BeaconFormat::Ascending(count),
        core::BeaconFormat::Decimal(places) => BeaconFormat::Decimal(places),
        core::BeaconFormat::Digits(count) => BeaconFormat::Digits(count),
        core::BeaconFormat::Hex(count) => BeaconFormat::Hex(count),
    });
    shown.shortest_offer_ms = board.shortest_offer.map(|time| time.0);
    shown.removed = Some(board.removed).filter(|removed| *removed > 0);
    (shown.passed, shown.halt) = (Some(board.passed).filter(|passed| *passed > 0), halt::to_api(&inventory, id));
    shown.choices_changed = Some(board.choices_changed).filter(|changes| *changes > 0);
    shown.unlimited = inventory.offer(id).is_some_and(|offer| is_unlimited(&offer, &inventory));
    shown.changes = board.changes.as_ref().map(|all| all.iter().map(|(change, count)| (change.word().to_owned(), *count)).collect());
    shown.notice = inventory.notice(id).map(|notice| LineNotice::new(&*notice.text, Time(notice.posted_at.0)));
    shown.together = inventory.side_by_side(id);
    shown.choices = board.choices.iter().filter_map(|choice| super::choices::to_api(choice, &inventory)).collect();
    Ok(shown)
}

fn draw(board: &core::Board) -> Option<Draw> {
    let (at, beacon) = (board.terms.order.draw_at()?, board.terms.order.beacon());
    let drawn = board.drawn.as_ref();
    Some(Draw {
        draw_at: Time(at.0),
        beacon: beacon.map(str::to_owned),
        commitment: hex::encode(&board.commitment?),
        drawn: board.frozen,
        roll: board.frozen.map(|_| hex::encode(&board.roll)),
        number: drawn.and_then(|drawn| drawn.number.as_deref()).map(str::to_owned),
        secret: drawn.map(|drawn| hex::encode(&drawn.secret)),
        seed: drawn.map(|drawn| hex::encode(&drawn.seed)),
        caveat: beacon.is_none().then(|| NO_BEACON.to_owned()),
    })
}

fn page<P: Port>(app: &App<P>, sku: SkuId, from: u32) -> Result<RollPage, Reply> {
    let inventory = app.port.inventory();
    let board = inventory.board(sku).filter(|board| !board.ended).ok_or_else(|| no_line_in(&inventory, sku))?;
    let end = from.saturating_add(MAX_PAGE).min(board.joined);
    let places: Vec<_> = (from..end).filter_map(|ticket| inventory.place(PlaceRef { sku, ticket: Ticket(ticket) })).collect();
    let turns = inventory.turns(sku);
    drop(inventory);
    // An entered order may settle a place before its turn. Until then only the board's `passed` tells of it: the line has not served it.
    let is_early =
        |place: &core::Place| place.exchanged_by.is_some() && turns.as_ref().is_none_or(|turns| turns.rank(place.at.ticket) >= board.front);
    let told = || places.iter().filter(|place| !is_early(place));
    let roll = Roll {
        from,
        receipts: places.iter().map(|place| hex::encode(&place.receipt.0)).collect(),
        served: told().filter(|place| place.status == core::PlaceStatus::Served).map(|place| place.at.ticket.0).collect(),
        front: board.front.0,
        next: (end < board.joined).then_some(end),
    };
    Ok(RollPage::new(roll, told().filter_map(super::record::of).collect()))
}

pub(super) fn answer(board: &LineBoard) -> Response {
    super::place::stamped(json_answer(StatusCode::OK, board), Stamp(board.board.as_of_ms))
}
