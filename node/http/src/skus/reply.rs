//! Builds the responses that contain one SKU.

use std::hash::Hasher;

use axum::response::Response;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_api::{CallOffInfo, LateConfirm, Mode, MovedTime, SaleState, SkuInfo, SkuKind, Time, paths};
use holdfast_inventory::{self as core, Inventory, SkuDone, SkuId, Stamp};
use http::header::{ETAG, LOCATION};
use http::{HeaderName, HeaderValue, StatusCode};
use siphasher::sip::SipHasher13;

use super::{command, halt, moved, presales, seating};
use crate::app::App;
use crate::limits::MAX_INLINE_SKUS;
use crate::port::Port;
use crate::reply::{Reply, json_bytes};

const STAMP: HeaderName = HeaderName::from_static(HOLDFAST_STAMP);

/// The current SKU with its `ETag`.
pub(crate) fn current<P: Port>(app: &App<P>, sku: SkuId, status: StatusCode) -> Result<Response, Reply> {
    answer(app, sku, status, |_| ())
}

/// Builds the 200 response to a retried adjustment: the current SKU, with the log index of the original adjustment.
pub(crate) fn replayed<P: Port>(app: &App<P>, done: &SkuDone) -> Result<Response, Reply> {
    answer(app, done.sku, StatusCode::OK, |body| body.index = done.index.0)
}

/// Builds the response to a postponement.
pub(super) fn postponed<P: Port>(app: &App<P>, sku: SkuId, moved: Vec<MovedTime>) -> Result<Response, Reply> {
    answer(app, sku, StatusCode::OK, |body| body.moved = moved)
}

/// Builds the response to a call-off.
pub(super) fn called_off<P: Port>(app: &App<P>, sku: SkuId, info: CallOffInfo) -> Result<Response, Reply> {
    answer(app, sku, StatusCode::OK, |body| body.call_off = Some(info))
}

fn answer<P: Port>(app: &App<P>, sku: SkuId, status: StatusCode, complete: impl FnOnce(&mut SkuInfo)) -> Result<Response, Reply> {
    let now = app.port.time().now;
    let (mut body, stamp) = {
        let inventory = app.port.inventory();
        let found = inventory.sku(sku).ok_or_else(|| command::removed(&inventory, sku))?;
        (to_api(found, &inventory, now), inventory.clock())
    };
    complete(&mut body);
    // Serializing the API's structs into memory does not fail.
    let bytes = serde_json::to_vec(&body).unwrap_or_default();
    let tag = tag(body.version, sku, &bytes);
    let mut response = json_bytes(status, bytes);
    let headers = response.headers_mut();
    headers.insert(STAMP, HeaderValue::from(stamp.0));
    if let Ok(tag) = HeaderValue::try_from(tag) {
        headers.insert(ETAG, tag);
    }
    if status == StatusCode::CREATED
        && let Ok(location) = HeaderValue::try_from(paths::fill(paths::SKU, &body.sku))
    {
        headers.insert(LOCATION, location);
    }
    Ok(response)
}

/// The `ETag` of a SKU: the version of its settings and its id, which `If-Match` compares, and a hash of the whole body.
fn tag(version: u64, sku: SkuId, body: &[u8]) -> String {
    let mut hash = SipHasher13::new();
    hash.write(body);
    format!("\"{version}-n{}-{:016x}\"", sku.0, hash.finish())
}

/// Converts a SKU to its API type. `now` decides whether it is shown as open.
pub(crate) fn to_api(sku: &core::Sku, inventory: &Inventory, now: Stamp) -> SkuInfo {
    let (settings, own) = (&sku.settings, sku.view(None));
    let state = sale_state(&inventory.terms(sku.id).unwrap_or(own), now);
    SkuInfo {
        sku: sku.name.as_str().to_owned(),
        title: settings.title.as_deref().map(str::to_owned),
        stock: sku.stock,
        available: sku.available(),
        held: sku.held,
        confirmed: sku.confirmed,
        mode: match sku.mode {
            core::Mode::Sliced => Mode::Sliced,
            core::Mode::Pooled => Mode::Pooled,
        },
        state,
        per_buyer_limit: settings.per_buyer_limit,
        hold_ttl_ms: settings.hold_ttl.0,
        max_hold_ttl_ms: settings.options.max_hold_ttl().map(|ttl| ttl.0),
        opens_at: settings.opens_at.map(|stamp| Time(stamp.0)),
        closes_at: settings.closes_at.map(|stamp| Time(stamp.0)),
        late_confirm: match settings.late_confirm {
            core::LateConfirm::Refuse => LateConfirm::Refuse,
            core::LateConfirm::Reacquire => LateConfirm::Reacquire,
        },
        version: sku.version.0,
        index: inventory.last_index().0,
        kind: kind(sku),
        sale: sale_above(sku, inventory),
        unlimited: is_unlimited(&own, inventory),
        stopped: own.stopped,
        halt: halt::to_api(inventory, sku.id),
        moved: Vec::new(),
        call_off: None,
        overrun: moved::planned(inventory, &inventory.overrun(sku, now)),
        counts_forgotten: state != SaleState::Open
            && inventory.skus_under(sku.id).into_iter().chain([sku.id]).any(|sku| inventory.forgets_counts(sku)),
        presales: settings.options.presales().iter().map(|presale| presales::to_api(presale, &settings.options, inventory)).collect(),
        seating: seating::own(sku, inventory),
        picture: settings.options.picture().map(|id| id.to_string()),
    }
}

/// The SKU's kind in the API: a sale or goods.
pub(crate) fn kind(sku: &core::Sku) -> SkuKind {
    if sku.is_sale() { SkuKind::Sale } else { SkuKind::Goods }
}

/// The name of the sale directly above the SKU.
pub(crate) fn sale_above(sku: &core::Sku, inventory: &Inventory) -> Option<String> {
    sku.sale().map(|sale| name_of(inventory, sale))
}

/// The name of a SKU, also of a removed one.
pub(crate) fn name_of(inventory: &Inventory, sku: SkuId) -> String {
    inventory.sku_or_removed(sku).map_or("?", |sku| sku.name.as_str()).to_owned()
}

/// Whether reading the availability of all SKUs under `sku` is too slow for an async worker. That is the case if there are many, or if any
/// is a train, whose seat map must be scanned.
pub(crate) fn is_large_sale(inventory: &Inventory, sku: SkuId) -> bool {
    let under = inventory.skus_under(sku);
    under.len() > MAX_INLINE_SKUS || under.iter().any(|sku| is_on_train(inventory, *sku))
}

/// Whether the SKU, or a sale above it, is a train: a SKU with seats and stops.
pub(crate) fn is_on_train(inventory: &Inventory, sku: SkuId) -> bool {
    inventory.path(sku).into_iter().filter_map(|id| inventory.sku(id)).any(core::Sku::is_train)
}

/// Whether the SKU's stock is unlimited. Such a stock equals the cluster's `max_stock`. Only a sale, a SKU in a sale and a SKU with a
/// seat plan can have it.
pub(crate) fn is_unlimited(view: &core::SkuView, inventory: &Inventory) -> bool {
    (view.is_sale || view.sale.is_some() || view.has_plan) && view.stock == inventory.params().max_stock
}

/// The SKU's state at `now`, as the API shows it: open, not open yet, or closed.
pub(crate) fn sale_state(view: &core::SkuView, now: Stamp) -> SaleState {
    state_word(view.sale_state(now))
}

/// Converts the state of a sale to its API type.
pub(crate) fn state_word(state: core::SaleState) -> SaleState {
    match state {
        core::SaleState::Open => SaleState::Open,
        core::SaleState::NotOpen { .. } => SaleState::NotOpen,
        core::SaleState::Closed => SaleState::Closed,
    }
}

/// A SKU and the sales above it, retired or not.
pub(crate) fn upwards(inventory: &Inventory, sku: SkuId) -> impl Iterator<Item = &core::Sku> {
    std::iter::successors(inventory.sku_or_removed(sku), |sku| inventory.sku_or_removed(sku.sale()?))
}
