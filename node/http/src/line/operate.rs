//! `PUT` and `DELETE /v1/skus/{sku}/line`, and `POST /line/draw`: what operators do with a line.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::limits::{
    DEFAULT_PLACES, MAX_BEACON_BYTES, MAX_BUYER_BYTES, MAX_FORMAT_NUMBERS, MAX_PLACE_QUANTITY, MAX_PLACES, RECEIPT_BYTES,
};
use holdfast_api::{BeaconFormat, DrawLine, LineOrder, LineQuery, LineSettings};
use holdfast_inventory::{
    self as core, Command, Inventory, LineCommand, LineTerms, ListTerms, Millis, MoreTerms, OperatorCommand, PhaseChange, SkuId, Stamp,
};
use holdfast_node_access::Mode;
use http::HeaderMap;

use super::board::{self, with_line};
use super::drand;
use crate::app::App;
use crate::capacities;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::line_problems::no_line_in;
use crate::reply::{Reply, sale_problems};
use crate::request::params::{PathParam, QueryOf};
use crate::request::{body, json};
use crate::skus::{if_match, known_sku, known_skus, run_adding};

const _: () = assert!(MAX_PLACES == core::MAX_PLACES && MAX_PLACE_QUANTITY == core::MAX_PLACE_UNITS);
const _: () = assert!(MAX_BEACON_BYTES == core::MAX_BEACON_BYTES && RECEIPT_BYTES == size_of::<core::Receipt>());
const _: () = assert!(MAX_BUYER_BYTES == core::MAX_BUYER_BYTES && MAX_FORMAT_NUMBERS == core::MAX_FORMAT_NUMBERS);

/// Creates a line or replaces its settings.
pub(crate) async fn set<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<LineQuery>, request: Request) -> Response {
    let outcome = async {
        let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        let (query, asked) = (query.get()?, json::parse::<LineSettings>(&bytes)?);
        let presale = query.presale.as_deref();
        board::check_presale(presale, "query/presale")?;
        let sku = known_sku(&caller, name.text()?, "path").await?;
        if asked.draw_at.is_some() {
            caller.wait_for_read_index().await?;
        }
        let terms = terms(&asked, &caller.port.inventory(), sku, presale)?;
        let more = Box::new(more_terms(&caller, &asked, presale).await?);
        drand::check_round(&terms.order, &caller.port.inventory(), sku, presale)?;
        if let Some(at) = asked.draw_at {
            check_new_draw(&caller, (sku, presale), Stamp(at.0), asked.any_name)?;
        }
        run(&caller, &name, &headers, (sku, presale), PhaseChange::Set { terms, more, secret: holdfast_raft::draw_secret() }).await
    };
    caller.respond(outcome.await)
}

/// Runs the draw of a waiting line with the public number in the request.
pub(crate) async fn draw<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<LineQuery>, request: Request) -> Response {
    let outcome = async {
        let (headers, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        let (query, asked) = (query.get()?, json::parse::<DrawLine>(&bytes)?);
        let (presale, number) = (query.presale.as_deref(), number(&asked.beacon)?);
        // A node that lags might still have an earlier beacon.
        caller.wait_for_read_index().await?;
        let line = with_line(&caller, name.text()?, presale).await?;
        drand::check_number(&board::read(&caller, line)?, &number)?;
        run(&caller, &name, &headers, (line.sku, presale), PhaseChange::Draw(number)).await
    };
    caller.respond(outcome.await)
}

/// Ends a line.
pub(crate) async fn end<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<LineQuery>, headers: HeaderMap) -> Response {
    let outcome = async {
        let query = query.get()?;
        let presale = query.presale.as_deref();
        let line = with_line(&caller, name.text()?, presale).await?;
        run(&caller, &name, &headers, (line.sku, presale), PhaseChange::End).await
    };
    caller.respond(outcome.await)
}

async fn run<P: Port>(
    caller: &Caller<P>,
    name: &PathParam,
    headers: &HeaderMap,
    (sku, presale): (SkuId, Option<&str>),
    change: PhaseChange,
) -> Result<Response, Reply> {
    if_match::require(caller, name.text()?, headers, None).await?;
    let command = command_for(caller, name.text()?, (sku, presale), change).await?;
    run_adding(caller, name.text()?, Command::Operate(Box::new(command)), &capacities::LINES).await?;
    let line = {
        let inventory = caller.port.inventory();
        inventory.line_id(sku, presale).ok_or_else(|| no_line_in(&inventory, sku, presale))?
    };
    Ok(board::answer(&board::read(caller, line)?))
}

/// The command that changes a line of the SKU called `name`, in a form that the cluster's level allows.
pub(super) async fn command_for<P: Port>(
    app: &App<P>,
    name: &str,
    (sku, presale): (SkuId, Option<&str>),
    change: PhaseChange,
) -> Result<OperatorCommand, Reply> {
    let command = LineCommand::Phase { sku, presale: presale.map(Box::from), change };
    if app.has_level(command.level()).await? {
        return Ok(OperatorCommand::Line(command));
    }
    command.older_form().ok_or_else(|| sale_problems::needs_level(name, "A presale's queue, joins_at, a ranking or a waiting list"))
}

/// The board of the line of `presale`, or else of the SKU's own, unless it has ended.
pub(super) fn running(inventory: &Inventory, sku: SkuId, presale: Option<&str>) -> Option<core::Board> {
    inventory.board(inventory.line_id(sku, presale)?).filter(|board| !board.ended)
}

/// Checks that a new draw is in the future, and that buyers are authenticated unless `any_name` waives that. The state machine checks the
/// time again, but a refusal here can say which field is invalid.
fn check_new_draw<P: Port>(caller: &Caller<P>, (sku, presale): (SkuId, Option<&str>), at: Stamp, any_name: bool) -> Result<(), Reply> {
    if running(&caller.port.inventory(), sku, presale).is_some_and(|board| board.commitment.is_some()) {
        return Ok(());
    }
    if at <= caller.port.time().now {
        return Err(crate::reply::line_problems::draw_past());
    }
    if any_name || caller.access()?.mode == Mode::Keys {
        return Ok(());
    }
    let detail =
        "Outside mode keys, one person can join a raffle under many names. Change the mode, or accept that with any_name (--any-name).";
    Err(Reply::malformed_at("/any_name", detail))
}

fn terms(asked: &LineSettings, inventory: &Inventory, sku: SkuId, presale: Option<&str>) -> Result<LineTerms, Reply> {
    if asked.beacon_format.is_some() && asked.beacon.is_none() {
        return Err(Reply::malformed_at("/beacon_format", "Only a raffle with a beacon has a beacon_format."));
    }
    // Keep the beacon's current format if the request has none: older clients omit it when they write the settings back.
    let kept = running(inventory, sku, presale).map(|board| board.terms.order).filter(|order| order.beacon() == asked.beacon.as_deref());
    let format = asked.beacon_format.map(format).transpose()?.or(kept.and_then(|order| order.format()));
    let params = inventory.params();
    let order = match (asked.order, asked.draw_at, asked.beacon.as_deref()) {
        (LineOrder::Arrival, None, None) => core::LineOrder::Arrival,
        (LineOrder::Arrival, ..) => {
            return Err(Reply::malformed_at("/order", "Only a raffle has draw_at and a beacon, and it needs draw_at."));
        }
        (LineOrder::Draw, None, _) => {
            return Err(Reply::malformed_at("/draw_at", "A raffle needs draw_at: until when buyers can join it."));
        }
        (LineOrder::Draw, Some(at), text) => match (text.map(beacon).transpose()?, format) {
            (Some(beacon), Some(format)) => core::LineOrder::DrawWithFormat { at: Stamp(at.0), beacon, format },
            (beacon, _) => core::LineOrder::Draw { at: Stamp(at.0), beacon },
        },
    };
    Ok(LineTerms {
        order,
        offer_ttl: within("offer_ttl_ms", asked.offer_ttl_ms, params.max_hold_ttl.0)?.map(Millis),
        per_second: within("per_second", asked.per_second, core::MAX_PER_SECOND)?,
        max_quantity: within("max_quantity", asked.max_quantity, MAX_PLACE_QUANTITY.min(params.max_line_units))?.unwrap_or(1),
        max_places: within("max_places", asked.max_places, MAX_PLACES)?.unwrap_or(DEFAULT_PLACES),
    })
}

async fn more_terms<P: Port>(app: &App<P>, asked: &LineSettings, presale: Option<&str>) -> Result<MoreTerms, Reply> {
    if asked.joins_at.zip(asked.draw_at).is_some_and(|(joins_at, draw_at)| draw_at <= joins_at) {
        return Err(Reply::malformed_at("/joins_at", "joins_at must be before draw_at, or nobody could join the raffle."));
    }
    if presale.is_some() && asked.waiting_list.is_some() {
        return Err(Reply::malformed_at(
            "/waiting_list",
            "The queue of a presale ends with it. Give the waiting list to the SKU's own queue.",
        ));
    }
    let longest = app.port.inventory().params().max_hold_ttl.0;
    let offer_ttl = within("offer_ttl_ms", asked.waiting_list.and_then(|list| list.offer_ttl_ms), longest);
    let offer_ttl = offer_ttl.map_err(|reply| reply.within("/waiting_list"))?.map(Millis);
    Ok(MoreTerms {
        joins_at: asked.joins_at.map(|at| Stamp(at.0)),
        ranking: known_skus(app, &asked.ranking, "/ranking").await?,
        waiting_list: asked.waiting_list.map(|list| ListTerms { opens_at: list.opens_at.map(|at| Stamp(at.0)), offer_ttl }),
    })
}

fn format(format: BeaconFormat) -> Result<core::BeaconFormat, Reply> {
    Ok(match format {
        BeaconFormat::Ascending(count) => core::BeaconFormat::Ascending(count),
        BeaconFormat::Decimal(places) => core::BeaconFormat::Decimal(places),
        BeaconFormat::Digits(count) => core::BeaconFormat::Digits(count),
        BeaconFormat::Hex(count) => core::BeaconFormat::Hex(count),
        _ => return Err(Reply::malformed_at("/beacon_format", "This node does not know that format.")),
    })
}

fn within<T: Copy + Into<u64>>(field: &str, value: Option<T>, most: T) -> Result<Option<T>, Reply> {
    let most: u64 = most.into();
    if value.is_none_or(|value| (1..=most).contains(&value.into())) {
        return Ok(value);
    }
    Err(Reply::malformed_at(format!("/{field}"), format!("{field} must be from 1 to {most}.")).with(|problem| problem.limit = Some(most)))
}

/// Validates the beacon's text. It is hashed byte for byte, so stray whitespace is refused instead of trimmed.
fn beacon(text: &str) -> Result<Box<str>, Reply> {
    if (1..=MAX_BEACON_BYTES).contains(&text.len()) && text == text.trim() && !text.contains(char::is_control) {
        return Ok(text.into());
    }
    let detail = format!("The beacon must have 1 to {MAX_BEACON_BYTES} bytes, without control characters and without spaces at its ends.");
    Err(Reply::malformed_at("/beacon", detail))
}

/// Validates the public number of a draw. Invisible characters are refused: with them, an operator could choose among many texts that look
/// like the same number but give different results.
fn number(text: &str) -> Result<Box<str>, Reply> {
    if text.is_ascii() && !text.contains("  ") {
        return beacon(text);
    }
    Err(Reply::malformed_at("/beacon", "The number may have only visible ASCII characters, with single spaces between them."))
}
