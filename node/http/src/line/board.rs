//! `GET /v1/skus/{sku}/line` and `/line/roll`: the public state of a waiting line.
//!
//! Both need fresh state. A partitioned node would show a frozen board, and buyers would miss their offers.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::limits::MAX_PAGE;
use holdfast_api::{
    BeaconFormat, Board, Draw, LineBoard, LineNotice, LineOrder, LineQuery, Roll, RollPage, RollQuery, SaleState, Time, WaitingList, hex,
    is_presale_name,
};
use holdfast_inventory::{self as core, Inventory, LineId, Presale, Sku, SkuId, Stamp, Ticket};
use http::StatusCode;

use crate::app::App;
use crate::app::builds::{BuildKind, SharedResponse};
use crate::app::forecasts::{self, Cutoffs};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::line_problems::{no_line_at, no_line_in};
use crate::reply::{Reply, json_answer, sale_problems};
use crate::request::params::{PathParam, QueryOf};
use crate::skus::{halt, is_large_sale, known_sku, name_of, sale_state};

/// The `Cache-Control` of boards and rolls. `public` lets shared caches store the response even if the request has a token.
const CACHED_FOR: &str = "public, max-age=1";

const NO_BEACON: &str = "This draw uses no public number: anyone who can read a node's disk or a backup could steer it.";

/// Reads the board of a waiting line. It is served even under overload, or buyers would miss their offers.
pub(crate) async fn board<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<LineQuery>) -> Response {
    let board = async {
        let query = query.get()?;
        caller.require_fresh().await?;
        let app: Arc<App<P>> = Arc::clone(&caller);
        let line = with_line(&caller, name.text()?, query.presale.as_deref()).await?;
        let cutoffs = forecasts::cutoffs(&app, line).await;
        let build = move |_| {
            read_with(&app, line, &cutoffs).map(|board| SharedResponse::new(&board, Some(Stamp(board.board.as_of_ms)), CACHED_FOR))
        };
        if !is_large_sale(&caller.port.inventory(), line.sku) {
            return build(Stamp::default());
        }
        caller.builds.next((line.sku, BuildKind::Board { line: line.number }), Stamp::default(), build).await
    };
    caller.respond(board.await.map(SharedResponse::into_response))
}

/// Reads a page of the roll.
pub(crate) async fn roll<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<RollQuery>) -> Response {
    let roll = async {
        let query = query.get()?;
        let from = query.from.unwrap_or(0);
        caller.admit_list()?;
        caller.admit_costly_read()?;
        caller.require_fresh().await?;
        let (app, line) = (Arc::clone(&caller), with_line(&caller, name.text()?, query.presale.as_deref()).await?);
        let build = move |_| page(&app, line, from).map(|page| SharedResponse::new(&page, None, CACHED_FOR));
        caller.builds.next((line.sku, BuildKind::Roll { line: line.number, from }), Stamp::default(), build).await
    };
    caller.respond(roll.await.map(SharedResponse::into_response))
}

/// Finds the line of the SKU called `name`, or of one of its presales. It may have ended. Every call about an existing line does this first.
pub(super) async fn with_line<P: Port>(app: &App<P>, name: &str, presale: Option<&str>) -> Result<LineId, Reply> {
    check_presale(presale, "query/presale")?;
    let sku = known_sku(app, name, "path").await?;
    let find = || {
        let inventory = app.port.inventory();
        inventory.line_id(sku, presale).ok_or_else(|| no_line_in(&inventory, sku, presale))
    };
    // A line that has ended here may have been followed by another.
    if let Some(line) = find().ok().filter(|line| app.port.is_fresh() || app.port.inventory().has_open_line(*line)) {
        return Ok(line);
    }
    app.wait_for_read_index().await?;
    find()
}

/// Validates the name of a presale at `pointer` of a request.
pub(super) fn check_presale(presale: Option<&str>, pointer: &str) -> Result<(), Reply> {
    if presale.is_none_or(is_presale_name) { Ok(()) } else { Err(sale_problems::bad_presale_name(pointer.to_owned())) }
}

/// The number of places that wait in the lines of all phases of a SKU. `None` if it has no open line.
pub(crate) fn waiting(inventory: &Inventory, sku: &Sku) -> Option<u32> {
    sku.waiting?;
    inventory.lines_of(sku.id).any(|line| inventory.has_open_line(line)).then(|| inventory.waiting_in_all_phases(sku.id))
}

/// Whether any draw of the SKU waits for an operator to enter its public number.
pub(crate) fn awaits_number(inventory: &Inventory, sku: &Sku) -> bool {
    inventory.lines_of(sku.id).any(|line| inventory.awaits_number(line))
}

/// When the line of `presale`, or else the SKU's own, begins and ceases to serve. A presale that was removed has no hours left.
pub(super) fn hours(sku: &Sku, presale: Option<&str>) -> (Option<Stamp>, Option<Stamp>) {
    let settings = &sku.settings;
    let Some(name) = presale else { return (settings.opens_at, settings.closes_at) };
    let presale = settings.options.presales().iter().find(|presale| *presale.name == *name);
    let end = presale.map_or(Stamp(0), |presale| presale.ends_at(settings.opens_at));
    (presale.map(|presale| presale.opens_at), Some(settings.closes_at.map_or(end, |closes_at| closes_at.min(end))))
}

pub(super) fn read<P: Port>(app: &App<P>, line: LineId) -> Result<LineBoard, Reply> {
    read_with(app, line, &Cutoffs::default())
}

fn read_with<P: Port>(app: &App<P>, line: LineId, cutoffs: &Cutoffs) -> Result<LineBoard, Reply> {
    // Call `fresh_as_of` before reading the state. Called afterwards, it could return a newer time, and the board would seem
    // fresher than it is.
    let (now, complete_until) = (app.port.time().now, app.port.fresh_as_of());
    let inventory = app.port.inventory();
    let (sku, board) = inventory.sku(line.sku).zip(inventory.board(line)).ok_or_else(|| no_line_at(&inventory, line))?;
    let id = sku.id;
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
    shown.unlimited = super::choices::has_no_limit(&inventory, id, board.available);
    shown.changes = board.changes.as_ref().map(|all| all.iter().map(|(change, count)| (change.word().to_owned(), *count)).collect());
    shown.notice = inventory.notice(line).map(|notice| LineNotice::new(&*notice.text, Time(notice.posted_at.0)));
    shown.together = inventory.side_by_side(id);
    let cutoff = |sku: SkuId| cutoffs.get(&sku).filter(|_| board.drawn.is_some() && board.waiting > 0).map(|rank| rank.0);
    let to_api = |choice: &core::ChoiceBoard| super::choices::to_api(choice, &board, cutoff(choice.sku), &inventory);
    (shown.choices, shown.best) = (board.choices.iter().filter_map(to_api).collect(), board.best.iter().filter_map(to_api).collect());
    (shown.number, shown.cutoff) = (line.number.into(), cutoff(id).filter(|_| !sku.is_sale()));
    show_phase(&mut shown, &board, sku, &inventory, now);
    Ok(shown)
}

fn show_phase(shown: &mut LineBoard, board: &core::Board, sku: &Sku, inventory: &Inventory, now: Stamp) {
    let time = |stamp: Option<Stamp>| stamp.map(|stamp| Time(stamp.0));
    shown.joins_at = time(board.more.joins_at);
    shown.ranking = board.more.ranking.iter().filter(|_| !board.ended).map(|sku| name_of(inventory, *sku)).collect();
    shown.waiting_list = board.more.waiting_list.map(|terms| {
        let mut list = WaitingList::default();
        (list.opens_at, list.offer_ttl_ms, list.began_at) =
            (time(terms.opens_at), terms.offer_ttl.map(|ttl| ttl.0), time(board.list_began));
        list
    });
    if let Some(presale) = board.presale.as_deref() {
        let (opens_at, closes_at) = hours(sku, Some(presale));
        (shown.presale, shown.board.opens_at) = (Some(presale.to_owned()), time(opens_at));
        shown.closes_at = time(closes_at.filter(|_| opens_at.is_some()));
        shown.board.state = match Some(now) {
            now if sku.is_stopped() || closes_at <= now => SaleState::Closed,
            now if now < opens_at => SaleState::NotOpen,
            _ => SaleState::Open,
        };
    } else {
        let has_line =
            |presale: &Presale| inventory.line_id(sku.id, Some(&*presale.name)).is_some_and(|line| inventory.has_open_line(line));
        let to_come = sku.settings.options.presales().iter().filter(|presale| now < presale.ends_at(sku.settings.opens_at));
        shown.presales_without_line = to_come.filter(|presale| !has_line(presale)).map(|presale| presale.name.to_string()).collect();
    }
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

fn page<P: Port>(app: &App<P>, line: LineId, from: u32) -> Result<RollPage, Reply> {
    let inventory = app.port.inventory();
    let board = inventory.board(line).filter(|board| !board.ended).ok_or_else(|| no_line_at(&inventory, line))?;
    let end = from.saturating_add(MAX_PAGE).min(board.joined);
    let places = inventory.places(line, (from..end).map(Ticket));
    let turns = inventory.turns(line);
    drop(inventory);
    // An entered order may settle a place before its turn. Until then only the board's `passed` tells of it: the line has not served it.
    let is_early = |place: &core::Place| {
        place.exchanged_by.is_some() && turns.as_ref().is_none_or(|turns| turns.rank(place.at.in_line()) >= board.front)
    };
    let told = || places.iter().filter(|place| !is_early(place));
    let roll = Roll {
        from,
        receipts: places.iter().map(|place| hex::encode(&place.receipt.0)).collect(),
        served: told().filter(|place| place.status == core::PlaceStatus::Served).map(|place| place.at.in_line().0).collect(),
        front: board.front.0,
        next: (end < board.joined).then_some(end),
    };
    Ok(RollPage::new(roll, told().filter_map(super::record::of).collect()))
}

pub(super) fn answer(board: &LineBoard) -> Response {
    super::place::stamped(json_answer(StatusCode::OK, board), Stamp(board.board.as_of_ms))
}
