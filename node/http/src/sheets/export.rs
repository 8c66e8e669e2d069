//! `GET /v1/exports/…`: returns one page of a list as CSV. A page costs as much as the same page in JSON, and can be requested again.

use axum::response::Response;
use holdfast_api::limits::MAX_PAGE;
use holdfast_api::{
    ExportPage, OrderExportQuery, OrderPage, OrderSearch, PaymentExportQuery, PlaceExportQuery, PlacesQuery, RefundExportQuery,
    RefundRecordExportQuery, RefundSearch, ReportExportQuery, Separator, SkuQuery, StockExportQuery,
};
use holdfast_node_export::orders::{Export, Zone};
use holdfast_node_export::{Cell, csv, payments, places, refunds, report, stock};
use http::StatusCode;
use serde::Deserialize as _;

use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::paging::bad_cursor;
use crate::request::params::QueryOf;
use crate::{line, orders, skus};

/// Exports orders.
pub(crate) async fn orders<P: Port>(caller: Caller<P>, query: QueryOf<OrderExportQuery>) -> Response {
    caller.respond(async { of_orders(&caller, query.get()?).await }.await)
}

/// Exports stock.
pub(crate) async fn stock<P: Port>(caller: Caller<P>, query: QueryOf<StockExportQuery>) -> Response {
    caller.respond(async { of_stock(&caller, query.get()?).await }.await)
}

/// Exports the places of a line.
pub(crate) async fn places<P: Port>(caller: Caller<P>, query: QueryOf<PlaceExportQuery>) -> Response {
    caller.respond(async { of_places(&caller, query.get()?).await }.await)
}

/// Exports the records of refunds.
pub(crate) async fn refund_records<P: Port>(caller: Caller<P>, query: QueryOf<RefundRecordExportQuery>) -> Response {
    caller.respond(async { of_refund_records(&caller, query.get()?).await }.await)
}

/// Exports payments and refunds.
pub(crate) async fn payments<P: Port>(caller: Caller<P>, query: QueryOf<PaymentExportQuery>) -> Response {
    caller.respond(async { of_payments(&caller, query.get()?).await }.await)
}

/// Exports the refunds of a sale.
pub(crate) async fn refunds<P: Port>(caller: Caller<P>, query: QueryOf<RefundExportQuery>) -> Response {
    caller.respond(async { of_refunds(&caller, query.get()?).await }.await)
}

/// Exports the report of a sale.
pub(crate) async fn report<P: Port>(caller: Caller<P>, query: QueryOf<ReportExportQuery>) -> Response {
    caller.respond(async { of_report(&caller, query.get()?).await }.await)
}

async fn of_report<P: Port>(caller: &Caller<P>, query: ReportExportQuery) -> Result<Response, Reply> {
    let ReportExportQuery { sku, separator, cursor, .. } = query;
    let sku = sku.ok_or_else(|| Reply::malformed_at("query/sku", "The sale is missing. Add ?sku=… to the URL."))?;
    // The cursor only shows the report's progress in percent. It is validated but not used, because the node remembers where to continue.
    cursor.as_deref().map(str::parse::<u16>).transpose().map_err(|_| bad_cursor())?;
    let progress = crate::report::advance(caller, &sku, "query/sku").await?;
    written(move || {
        let Some(done) = &progress.report else {
            let mut page = ExportPage::default();
            page.next = Some(progress.percent.to_string());
            return Ok(page);
        };
        let mut page = page(Some(&report::HEADINGS), report::rows(done).into_iter(), separator);
        page.gaps.clone_from(&done.gaps);
        page.history_begin = done.history_begin;
        Ok(page)
    })
    .await
}

async fn of_orders<P: Port>(caller: &Caller<P>, query: OrderExportQuery) -> Result<Response, Reply> {
    let OrderExportQuery { sku, status, since, until, time_zone, separator, cursor, .. } = query;
    if since.zip(until).is_some_and(|(since, until)| since >= until) {
        return Err(Reply::malformed_at("query/until", "The period must end after it begins. Correct one of the two times."));
    }
    let (is_first, export, mut query) = (cursor.is_none(), Export { since, until, zone: None, status }, OrderSearch::default());
    (query.sku, query.status, query.cursor, query.limit, query.facts) = (sku, export.listed_status(), cursor, Some(MAX_PAGE), true);
    let listed = orders::list::json(caller, query).await?;
    written(move || {
        let zone = time_zone.as_deref().map(Zone::named).transpose();
        let zone = zone.map_err(|way_out| Reply::malformed_at("query/time_zone", format!("This time zone is unknown: {way_out}.")))?;
        let export = Export { zone, ..export };
        // Release 0.2.0 stored metadata that is nested deeper than `serde_json` reads by default. Its size bounds its depth.
        let mut reader = serde_json::Deserializer::from_slice(&listed);
        reader.disable_recursion_limit();
        let listed = OrderPage::deserialize(&mut reader).map_err(|_| Reply::internal())?;
        let mut page = page(is_first.then_some(&export.headings()), export.records(&listed).flat_map(|(_, rows)| rows), separator);
        page.next = listed.next.clone().filter(|_| !export.ends_with(&listed));
        (page.gaps, page.history_begin) = (listed.gaps, listed.history_begin.filter(|begin| since.is_none_or(|since| since < begin.at)));
        Ok(page)
    })
    .await
}

async fn of_refund_records<P: Port>(caller: &Caller<P>, query: RefundRecordExportQuery) -> Result<Response, Reply> {
    let (is_first, separator, mut search) = (query.cursor.is_none(), query.separator, RefundSearch::default());
    (search.since, search.until, search.sku, search.cursor) = (query.since, query.until, query.sku, query.cursor);
    let listed = orders::refunds::list::page(caller, search).await?;
    written(move || {
        let mut page = page(is_first.then_some(&refunds::RECORD_HEADINGS), listed.refunds.iter().map(refunds::record_row), separator);
        (page.next, page.gaps, page.history_begin) = (listed.next, listed.gaps, listed.history_begin);
        Ok(page)
    })
    .await
}

async fn of_payments<P: Port>(caller: &Caller<P>, query: PaymentExportQuery) -> Result<Response, Reply> {
    let (rows, read) = super::payments::page(caller, &query).await?;
    written(move || {
        let mut page = page(query.cursor.is_none().then_some(&payments::HEADINGS), rows.into_iter(), query.separator);
        (page.next, page.gaps, page.history_begin) = (read.next, read.gaps, read.history_begin);
        Ok(page)
    })
    .await
}

async fn of_refunds<P: Port>(caller: &Caller<P>, query: RefundExportQuery) -> Result<Response, Reply> {
    let RefundExportQuery { sku, separator, cursor, .. } = query;
    let sku = sku.ok_or_else(|| Reply::malformed_at("query/sku", "The sale is missing. Add ?sku=… to the URL."))?;
    let (is_first, listed) = (cursor.is_none(), orders::list::refunds::page(caller, (&sku, "query/sku"), cursor).await?);
    written(move || {
        let mut page = page(is_first.then_some(&refunds::HEADINGS), listed.refunds.iter().flat_map(refunds::rows), separator);
        (page.next, page.gaps, page.history_begin) = (listed.next, listed.gaps, listed.history_begin);
        page.units_left = (listed.call_off.is_some() && listed.units_left > 0).then_some(listed.units_left);
        Ok(page)
    })
    .await
}

async fn of_stock<P: Port>(caller: &Caller<P>, query: StockExportQuery) -> Result<Response, Reply> {
    let StockExportQuery { sku, separator, cursor, .. } = query;
    caller.port.await_notice().await;
    let (is_first, mut query) = (cursor.is_none(), SkuQuery::default());
    let named = match &sku {
        Some(name) => Some(skus::known_sku(caller, name, "query/sku").await?),
        None => None,
    };
    let goods = {
        let inventory = caller.port.inventory();
        let goods = named.and_then(|sku| inventory.sku(sku)).filter(|sku| !sku.is_sale());
        goods.map(|sku| skus::reply::to_api(sku, &inventory, inventory.clock()))
    };
    (query.sale, query.cursor, query.limit) = (sku, cursor, Some(MAX_PAGE));
    let (listed, next) = match goods {
        Some(goods) => (vec![goods], None),
        None => skus::read::page(caller, &query).await.map(|(page, _)| (page.skus, page.next))?,
    };
    written(move || {
        let mut page = page(is_first.then_some(&stock::HEADINGS), listed.iter().filter_map(stock::row), separator);
        page.next = next;
        Ok(page)
    })
    .await
}

async fn of_places<P: Port>(caller: &Caller<P>, query: PlaceExportQuery) -> Result<Response, Reply> {
    let PlaceExportQuery { sku, presale, separator, cursor, .. } = query;
    let sku = sku.ok_or_else(|| Reply::malformed_at("query/sku", "The SKU that has the queue is missing. Add ?sku=… to the URL."))?;
    // Look the SKU up here, so that a problem points at the query parameter instead of the path.
    skus::known_sku(caller, &sku, "query/sku").await?;
    let mut query = PlacesQuery::default();
    (query.from, query.limit) = (cursor.as_deref().map(str::parse).transpose().map_err(|_| bad_cursor())?, Some(MAX_PAGE));
    query.presale = presale;
    let (listed, _) = line::list::page(caller, &sku, query).await?;
    written(move || {
        let mut page = page(cursor.is_none().then_some(&places::HEADINGS), listed.places.iter().map(places::row), separator);
        page.next = listed.next.map(|ticket| ticket.to_string());
        Ok(page)
    })
    .await
}

/// Runs `write` on a blocking thread: a thousand rows take milliseconds, which would delay other requests.
async fn written(write: impl FnOnce() -> Result<ExportPage, Reply> + Send + 'static) -> Result<Response, Reply> {
    holdfast_raft::blocking_for_request(move || Ok(json_answer(StatusCode::OK, &write()?))).await.map_err(|_| Reply::internal())?
}

fn page<'a>(headings: Option<&[impl AsRef<str>]>, rows: impl Iterator<Item = Vec<Cell<'a>>>, separator: Option<Separator>) -> ExportPage {
    let (mut page, separator) = (ExportPage::default(), separator.unwrap_or_default().byte());
    if let Some(headings) = headings {
        page.csv.push(csv::BYTE_ORDER_MARK);
        csv::headings(&mut page.csv, headings, separator);
    }
    for row in rows {
        csv::row(&mut page.csv, &row, separator);
        page.rows += 1;
    }
    page
}
