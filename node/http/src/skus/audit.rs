//! `GET /v1/skus/{sku}/audit` and `GET /v1/audits`: show where every unit is (linearizable).

use axum::response::Response;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_api::{AuditInfo, AuditPage, PageQuery, SkuUnits, SliceUnits};
use holdfast_inventory::{Inventory, Sku, SkuId};
use http::{HeaderValue, StatusCode};

use super::reply::{is_unlimited, kind, sale_above};
use super::{command, seating};
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, json_answer, problem};
use crate::request::paging::{bad_cursor, page_limit};
use crate::request::params::{PathParam, QueryOf};

/// Audits a SKU.
pub(crate) async fn audit<P: Port>(caller: Caller<P>, name: PathParam) -> Response {
    let outcome = run(&caller, &name).await;
    caller.respond(outcome)
}

async fn run<P: Port>(app: &App<P>, name: &PathParam) -> Result<Response, Reply> {
    let name = name.text()?;
    // Catch up before the look-up, so that this node knows a SKU that was just created elsewhere.
    app.port.linearize().await.map_err(problem::of_unavailable)?;
    let sku = command::named(app, name).await?;
    let (body, stamp) = {
        let inventory = app.port.inventory();
        let found = inventory.sku(sku).ok_or_else(|| command::removed(&inventory, sku))?;
        (to_api(found, &inventory), inventory.clock())
    };
    let mut response = json_answer(StatusCode::OK, &body);
    response.headers_mut().insert(HOLDFAST_STAMP, HeaderValue::from(stamp.0));
    Ok(response)
}

/// Audits all SKUs, in the order of their creation.
pub(crate) async fn list<P: Port>(caller: Caller<P>, query: QueryOf<PageQuery>) -> Response {
    let outcome = async { page(&caller, &query.get()?).await }.await;
    caller.respond(outcome.map(|page| json_answer(StatusCode::OK, &page)))
}

async fn page<P: Port>(app: &App<P>, query: &PageQuery) -> Result<AuditPage, Reply> {
    let mut room = page_limit(query.limit)?;
    let first = query.cursor.as_deref().map_or(Ok(0), str::parse::<u32>).map_err(|_| bad_cursor())?;
    app.port.linearize().await.map_err(problem::of_unavailable)?;
    let (end, mut page) = (app.port.inventory().sku_numbers(), AuditPage::default());
    for number in first..end {
        // Lock the state for each SKU separately, so that no apply waits for the whole page.
        let inventory = app.port.inventory();
        let Some(sku) = inventory.sku(SkuId(number)) else { continue };
        if room == 0 {
            page.next = Some(number.to_string());
            break;
        }
        let audit = to_api(sku, &inventory);
        room = room.saturating_sub(1 + audit.skus.len());
        page.audits.push(audit);
    }
    Ok(page)
}

fn to_api(sku: &Sku, inventory: &Inventory) -> AuditInfo {
    let under = inventory.skus_under(sku.id).into_iter().chain(inventory.retired_under(sku.id));
    let mut audit = AuditInfo {
        sku: sku.name.as_str().to_owned(),
        stock: sku.stock,
        pool: sku.pool,
        slices: slices(sku, inventory),
        held: sku.held,
        confirmed: sku.confirmed,
        conserved: sku.is_conserved(),
        index: inventory.last_index().0,
        digest: format!("{:032x}", inventory.digest()),
        kind: kind(sku),
        sale: sale_above(sku, inventory),
        unlimited: is_unlimited(&sku.view(None), inventory),
        seating: seating::own(sku, inventory),
        skus: under.filter_map(|id| inventory.sku_or_removed(id)).map(|sku| units(sku, inventory)).collect(),
    };
    audit.conserved &= audit.adds_up();
    audit
}

fn units(sku: &Sku, inventory: &Inventory) -> SkuUnits {
    let mut units = SkuUnits::default();
    (units.sku, units.kind, units.sale) = (sku.name.as_str().to_owned(), kind(sku), sale_above(sku, inventory).unwrap_or_default());
    (units.stock, units.available, units.held, units.confirmed) = (sku.stock, sku.available(), sku.held, sku.confirmed);
    units.unlimited = is_unlimited(&sku.view(None), inventory);
    units.retired = sku.retired;
    units
}

/// The slices of a SKU with their nodes.
pub(crate) fn slices(sku: &Sku, inventory: &Inventory) -> Vec<SliceUnits> {
    let node = |session| inventory.session(session).map_or(0, |session| session.node.0);
    sku.slices.iter().map(|slice| SliceUnits { node: node(slice.session), session: slice.session.0, units: slice.units }).collect()
}
