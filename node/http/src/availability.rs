//! `GET /v1/skus/{sku}/availability`: how many units are left.
//!
//! Like an order, this call reports "sold out" only from fresh state. That also applies to presales and to the SKUs under a sale. If the
//! state is not fresh, the node requests a read index, and answers `stale` if none comes. A SKU that does not sell is reported from
//! state that is at most two seconds old: a node that is cut off would otherwise keep a sale closed that has opened.
//!
//! A response with units to buy may be cached for a second: if they are gone by then, the order is refused. A response with nothing to buy
//! is never cached, because a buyer who reads it gives up.
//!
//! The response for a sale with many SKUs or with trains can take milliseconds to build. So it is built outside the lock, from a partial
//! copy of the state, and concurrent requests share it.

use std::future::ready;
use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{AvailabilityInfo, Consistency, JourneyQuery, PresaleAvailability, ProblemKind, ProblemType, SaleState, Time};
use holdfast_inventory::{Inventory, Journey, Presale, Sku, SkuId, Stamp, StoppedGoods};

use crate::app::App;
use crate::app::builds::{BuildKind, News, SharedResponse};
use crate::gate::Caller;
use crate::gate::endpoints;
use crate::limits::UNCACHED_BEFORE_OPENING;
use crate::port::{Port, Unavailable};
use crate::reply::{NO_STORE, Reply, problem, seat_problems};
use crate::request::params::{PathParam, QueryOf};
use crate::request::seats::Ends;
use crate::skus::{command, halt, is_large_sale, is_on_train, is_unlimited, kind, name_of, presales, sale_above, sale_state, seating};
use crate::spec::response_headers::STAMP;
use crate::spec::{Listener, Permission, json, query};

/// The `Cache-Control` of a response that shows units on sale.
pub(crate) const BRIEFLY: &str = "max-age=1";

endpoints! {
    /// Reads how many units of a SKU are left, and of all SKUs under it if it is a sale. For a train it counts the seats of a journey.
    READ_AVAILABILITY = "readAvailability" GET AVAILABILITY => availability {
        listener: Listener::Both, may: Permission::Anyone, query: query::<JourneyQuery>(), answer: json::<AvailabilityInfo>(),
        sends: &[STAMP], problems: &[ProblemType::UnknownSku, ProblemType::NoLeader, ProblemType::Overloaded, ProblemType::Stale],
        newer_problems: &[ProblemKind::UnknownStop, ProblemKind::NoPlan],
    }
}

/// Reads how many units of a SKU are left.
pub(crate) async fn availability<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<JourneyQuery>) -> Response {
    let outcome = async { run(&caller, name.text()?, &query.get()?).await }.await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, name: &str, query: &JourneyQuery) -> Result<Response, Reply> {
    let read = |sku, complete_until| built(caller, sku, query, complete_until);
    let (now, is_local) = read_as_asked(caller, name, query.consistency, read, |now| now.news).await?;
    Ok(SharedResponse { cached_for: if is_local { now.cached_for } else { NO_STORE }, ..now }.into_response())
}

/// Whether reading the SKU's availability costs no more than an order does. True unless the SKU is a sale or is on a train.
pub(crate) fn is_cheap(inventory: &Inventory, sku: SkuId) -> bool {
    inventory.sku(sku).is_some_and(|sku| !sku.is_sale()) && !is_on_train(inventory, sku)
}

/// Reads the availability of a SKU from this node's state. For a train, counts the seats that are free for the whole route.
pub(crate) async fn local<P: Port>(app: &App<P>, sku: SkuId) -> Result<AvailabilityInfo, Reply> {
    read_locally(app, |complete_until| ready(read(app, sku, Ends::default(), complete_until)), news).await
}

/// Runs `read` on the SKU called `name`. Returns the result and a flag, which is false if `consistency` asked for a linearizable read and
/// true otherwise. `read` also gets a cluster time: the state includes everything that was acknowledged up to then.
pub(crate) async fn read_as_asked<P: Port, T, F: Future<Output = Result<T, Reply>>>(
    app: &App<P>,
    name: &str,
    consistency: Consistency,
    read: impl Fn(SkuId, Stamp) -> F,
    news: fn(&T) -> News,
) -> Result<(T, bool), Reply> {
    if consistency == Consistency::Linearizable {
        let asked_at = app.port.time().earliest();
        app.port.linearize().await.map_err(problem::of_unavailable)?;
        let sku = command::named(app, name).await?;
        return Ok((read(sku, asked_at).await?, false));
    }
    let sku = command::named(app, name).await?;
    Ok((read_locally(app, |complete_until| read(sku, complete_until), news).await?, true))
}

/// Runs `read` on this node's state, which may be slightly behind. If that is too old for its news, waits for a read index and reads again.
async fn read_locally<P: Port, T, F: Future<Output = Result<T, Reply>>>(
    app: &App<P>,
    read: impl Fn(Stamp) -> F,
    news: fn(&T) -> News,
) -> Result<T, Reply> {
    app.port.await_notice().await;
    // Check freshness before reading. Checked afterwards, a read index that arrived in between would make a stale result seem fresh.
    let is_fresh = app.port.is_fresh();
    let now = read(app.port.fresh_as_of().unwrap_or_default()).await?;
    let is_new_enough = match news(&now) {
        News::OnSale => true,
        News::NotSelling => is_fresh || app.port.has_recent_read_index(),
        News::SoldOut => is_fresh,
    };
    if is_new_enough {
        return Ok(now);
    }
    if !app.port.request_read_index().await {
        return Err(problem::of_unavailable(Unavailable::Stale));
    }
    read(app.port.fresh_as_of().unwrap_or_default()).await
}

async fn built<P: Port>(caller: &Caller<P>, sku: SkuId, query: &JourneyQuery, complete_until: Stamp) -> Result<SharedResponse, Reply> {
    let (app, from, to) = (Arc::clone(caller), query.from.clone(), query.to.clone());
    let build = move |complete_until| {
        let now = read(&app, sku, Ends { from: from.as_deref(), to: to.as_deref() }, complete_until)?;
        Ok(SharedResponse { news: news(&now), ..SharedResponse::new(&now, Some(Stamp(now.as_of_ms)), cached_for(&now)) })
    };
    if !is_large_sale(&caller.port.inventory(), sku) {
        return build(complete_until);
    }
    caller.admit_costly_read()?;
    // Boxed, because this large future would otherwise also enlarge the future of each cheap read, which returns above.
    Box::pin(caller.builds.next((sku, BuildKind::Availability { from: query.from.clone(), to: query.to.clone() }), complete_until, build))
        .await
}

/// Reads the availability of `sku`. The caller vouches that the state includes everything acknowledged up to `complete_until`. The result's
/// `as_of_ms` is that time, or the time of the last applied entry if that is later.
fn read<P: Port>(app: &App<P>, sku: SkuId, ends: Ends<'_>, complete_until: Stamp) -> Result<AvailabilityInfo, Reply> {
    let now = app.port.time().now;
    let inventory = app.port.inventory();
    // If the SKU was removed, use the SKU that has its name now.
    let of_that_name = || inventory.sku(inventory.sku_id(inventory.sku_or_removed(sku)?.name.as_str())?);
    let sku = inventory.sku(sku).or_else(of_that_name).ok_or_else(|| command::removed(&inventory, sku))?;
    let journey = asked_journey(&inventory, sku, ends)?;
    let top = sales_above(&inventory, sku).last().unwrap_or(sku);
    let waiting = top.waiting.and_then(|_| inventory.waiting_in(top.id));
    let of_presales = top.waiting.into_iter().flat_map(|_| inventory.lines_of(top.id));
    let of_presales: Vec<_> =
        of_presales.filter_map(|line| Some((inventory.presale_of_line(line)?.to_owned(), inventory.waiting_in(line)?))).collect();
    let as_of_ms = complete_until.max(inventory.clock()).0;
    let mut shown = if sku.is_sale() && is_large_sale(&inventory, sku.id) {
        let (excerpt, sku) = (inventory.excerpt(sku.id), sku.clone());
        drop(inventory);
        with_related(&excerpt, &sku, journey, now)
    } else {
        with_related(&inventory, sku, journey, now)
    };
    (shown.waiting, shown.as_of_ms) = (waiting, as_of_ms);
    for presale in &mut shown.presales {
        presale.waiting = of_presales.iter().find(|(name, _)| *name == presale.name).map(|(_, waiting)| *waiting);
    }
    Ok(shown)
}

/// The availability of a SKU, with its presales and the SKUs under it.
fn with_related(inventory: &Inventory, sku: &Sku, journey: Option<Journey>, now: Stamp) -> AvailabilityInfo {
    let mut shown = offered(inventory, sku, journey, now);
    let path: Vec<&Sku> = sales_above(inventory, sku).collect();
    let top = path.last().copied().unwrap_or(sku);
    shown.top_sale = path.last().map(|top| name_of(inventory, top.id));
    // A presale overrides only the top sale's opening time. The opening times of the other SKUs on the path still apply.
    let others_open =
        [sku].into_iter().chain(path.iter().copied()).filter(|sku| sku.id != top.id).filter_map(|sku| sku.settings.opens_at).max();
    let in_presale = |one: &Presale| limited(presale(one, top, others_open, &shown, now), one, (sku, top), inventory);
    shown.presales = top.settings.options.presales().iter().filter_map(in_presale).collect();
    if sku.is_sale() {
        let under = inventory.skus_under(sku.id).into_iter().filter_map(|id| inventory.sku(id));
        shown.skus = under.map(|sku| offered(inventory, sku, journey, now).into()).collect();
    } else {
        shown.call_off_index = inventory.last_call_off_entry(sku.id).map(|index| index.0);
    }
    shown
}

/// The journey that the query asks for; `None` if it names no stop. It applies to all SKUs under `sku` too, because they share the route.
fn asked_journey(inventory: &Inventory, sku: &Sku, ends: Ends<'_>) -> Result<Option<Journey>, Reply> {
    let (Some(field), name) = (ends.first_field(), sku.name.as_str()) else { return Ok(None) };
    let seating = inventory.seating(sku.id).ok_or_else(|| seat_problems::no_plan(name, &format!("query/{field}")))?;
    ends.journey("query", name, &seating).map(Some)
}

fn sales_above<'a>(inventory: &'a Inventory, sku: &Sku) -> impl Iterator<Item = &'a Sku> {
    inventory.path(sku.id).into_iter().skip(1).filter_map(|id| inventory.sku(id))
}

/// The availability of one SKU. For a train it counts the seats for `journey`, by default the whole route.
fn offered(inventory: &Inventory, sku: &Sku, journey: Option<Journey>, now: Stamp) -> AvailabilityInfo {
    let seats = inventory.seating(sku.id).map(|seating| (journey.unwrap_or_else(|| seating.route()), seating));
    let offer = seats.as_ref().and_then(|(journey, _)| inventory.journey_offer(sku.id, *journey));
    let offer = offer.or_else(|| inventory.offer(sku.id)).unwrap_or_else(|| sku.view(None));
    let available = offer.available();
    let mut shown = AvailabilityInfo {
        sku: sku.name.as_str().to_owned(),
        available,
        held: offer.held,
        sold_out: available == 0,
        is_final: available == 0 && offer.held == 0,
        state: sale_state(&offer, now),
        opens_at: offer.opens_at.map(|stamp| Time(stamp.0)),
        index: inventory.last_index().0,
        as_of_ms: inventory.clock().0,
        title: sku.settings.title.as_deref().map(str::to_owned),
        per_buyer_limit: offer.per_buyer_limit,
        hold_ttl_ms: (!offer.is_sale).then_some(offer.hold_ttl.0),
        waiting: None,
        kind: kind(sku),
        sale: sale_above(sku, inventory),
        top_sale: None,
        unlimited: is_unlimited(&offer, inventory),
        closes_at: offer.closes_at.map(|stamp| Time(stamp.0)),
        stopped: offer.stopped,
        halt: halt::to_api(inventory, sku.id),
        call_off_index: None,
        presales: Vec::new(),
        seating: None,
        picture: inventory.picture(sku.id).map(|id| id.to_string()),
        from: None,
        to: None,
        skus: Vec::new(),
    };
    if sku.is_sale() {
        show_stops(&mut shown, inventory.stopped_goods(sku));
    }
    if let Some((journey, seats)) = seats {
        (shown.seating, shown.unlimited) = (Some(seating::to_api(&seats, inventory)), false);
        (shown.from, shown.to) = seats.ends(journey).map(|(from, to)| (from.to_owned(), to.to_owned())).unzip();
    }
    shown
}

/// Adjusts a sale's availability for the goods under it that an operator has closed. If they have units, "sold out" is not final, because
/// they may be opened again. If all goods are closed, the sale is shown as closed.
fn show_stops(sale: &mut AvailabilityInfo, goods: StoppedGoods) {
    sale.is_final &= !goods.has_units;
    sale.stopped |= goods.is_whole;
    if goods.is_whole && sale.state == SaleState::Open {
        sale.state = SaleState::Closed;
    }
}

/// Computes a SKU's availability in one presale of its top sale `top`. `offer` is the SKU's general availability. `others_open` is the
/// latest opening time on the SKU's path, not counting `top`: the presale cannot sell the SKU before then.
fn presale(presale: &Presale, top: &Sku, others_open: Option<Stamp>, offer: &AvailabilityInfo, now: Stamp) -> PresaleAvailability {
    let opens_at = Time(presale.opens_at.max(others_open.unwrap_or_default()).0);
    let ends_at = Time(presale.ends_at(top.settings.opens_at).0);
    let closes_at = offer.closes_at.map_or(ends_at, |closes_at| closes_at.min(ends_at));
    let state = match Time(now.0) {
        now if offer.stopped || closes_at <= now.max(opens_at) => SaleState::Closed,
        now if now < opens_at => SaleState::NotOpen,
        _ => SaleState::Open,
    };
    let room = presale.up_to.map_or(u64::MAX, |up_to| up_to.saturating_sub(top.held + top.confirmed));
    let mut shown = PresaleAvailability::new(presale.name.to_string(), state, opens_at, closes_at, offer.available.min(room));
    shown.per_buyer_limit = presale.per_buyer_limit;
    shown
}

/// Limits the availability of `sku` in a presale to the goods that this sells. None if it sells nothing of that SKU.
fn limited(
    mut shown: PresaleAvailability,
    presale: &Presale,
    (sku, top): (&Sku, &Sku),
    inventory: &Inventory,
) -> Option<PresaleAvailability> {
    shown.goods = presales::names_of_goods(presale, &top.settings.options, inventory);
    if shown.goods.is_empty() {
        return Some(shown);
    }
    let is_sold = |goods: SkuId| inventory.presale_sells(&presale.name, goods);
    shown.available = shown.available.min(inventory.units_among(sku, &is_sold).0);
    (sku.id == top.id || inventory.skus_under(sku.id).into_iter().chain([sku.id]).any(is_sold)).then_some(shown)
}

fn news(now: &AvailabilityInfo) -> News {
    let is_full = |presale: &PresaleAvailability| presale.state == SaleState::Open && presale.available == 0;
    if now.sold_out || now.skus.iter().any(|sku| sku.sold_out) || now.presales.iter().any(is_full) {
        return News::SoldOut;
    }
    let in_presale = now.presales.iter().any(|presale| presale.state == SaleState::Open);
    let sells = |state| state == SaleState::Open || in_presale && state == SaleState::NotOpen;
    if sells(now.state) && now.skus.iter().all(|sku| sells(sku.state)) { News::OnSale } else { News::NotSelling }
}

/// Chooses the `Cache-Control` for the availability `now`, if the request did not ask for a linearizable read.
pub(crate) fn cached_for(now: &AvailabilityInfo) -> &'static str {
    let in_presale = now.presales.iter().any(|presale| presale.state == SaleState::Open && presale.available > 0);
    let sells = |state, sold_out: bool| !sold_out && (state == SaleState::Open || (in_presale && state == SaleState::NotOpen));
    let has_goods = now.kind.is_goods() || now.skus.iter().any(|sku| sku.kind.is_goods() && sells(sku.state, sku.sold_out));
    let is_soon = |state, opens_at: Time| state == SaleState::NotOpen && Stamp(opens_at.0) <= Stamp(now.as_of_ms) + UNCACHED_BEFORE_OPENING;
    let opens_soon =
        now.opens_at.is_some_and(|at| is_soon(now.state, at)) || now.presales.iter().any(|one| is_soon(one.state, one.opens_at));
    if sells(now.state, now.sold_out) && has_goods && !opens_soon { BRIEFLY } else { NO_STORE }
}
