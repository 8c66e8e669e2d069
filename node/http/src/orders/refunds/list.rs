//! `GET /v1/refunds`: the records of refunds, newest first. The list is linearizable, so every node returns the same one.

use std::io;
use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{EventId, ProblemType, RefundRecords, RefundSearch, Time};
use holdfast_inventory::{LogIndex, SkuId};
use holdfast_storage::{LogPosition, StoredRefund};
use http::StatusCode;

use super::{Reading, shown};
use crate::app::{App, MissingHistory};
use crate::gate::Caller;
use crate::limits::REFUNDS_PAGE;
use crate::orders::{find, reply};
use crate::port::Port;
use crate::reply::{Reply, json_answer, problem};
use crate::request::params::QueryOf;
use crate::skus::command;

/// What a page looks for.
#[derive(Clone, Copy)]
struct Filter {
    range: (LogPosition, LogPosition),
    since: Option<Time>,
    until: Option<Time>,
    sku: Option<SkuId>,
}

/// The records of a page.
struct Scan {
    found: Vec<StoredRefund>,
    /// The page has looked at everything from here on.
    back_to: LogPosition,
    is_last: bool,
}

/// Lists refunds, at the admin listener.
pub(crate) async fn at_admin<P: Port>(caller: Caller<P>, query: QueryOf<RefundSearch>) -> Response {
    let outcome = async { page(&caller, query.get()?).await }.await;
    caller.respond(outcome.map(|page| json_answer(StatusCode::OK, &page)))
}

/// Lists refunds, at the api listener.
pub(crate) async fn at_api<P: Port>(caller: Caller<P>, query: QueryOf<RefundSearch>) -> Response {
    let outcome = async {
        let asked = query.get()?;
        caller.may_read_refunds()?;
        page(&caller, asked).await
    };
    caller.respond(outcome.await.map(|page| json_answer(StatusCode::OK, &page)))
}

/// One page of refunds.
pub(crate) async fn page<P: Port>(caller: &Caller<P>, asked: RefundSearch) -> Result<RefundRecords, Reply> {
    caller.admit_list()?;
    let cursor = asked.cursor.as_deref().map(str::parse::<EventId>).transpose();
    let cursor = cursor.map_err(|_| Reply::malformed_at("query/cursor", "The cursor is not `next` of a page of refunds."))?;
    let order = asked.order.as_deref().map(|id| reply::named(caller, id)).transpose()?;
    let sku = if let Some(name) = &asked.sku { Some(any_sku(caller, name).await?) } else { None };
    caller.port.linearize().await.map_err(problem::of_unavailable)?;

    let mut page = RefundRecords::default();
    (page.first_index, page.next_index) = {
        let inventory = caller.port.inventory();
        (inventory.refunds_begin().map_or(0, |begin| begin.0 + 1), inventory.last_index().0 + 1)
    };
    if !caller.port.await_applied(LogIndex(page.next_index - 1)).await {
        return Err(find::behind());
    }
    let from = (LogIndex(page.first_index.max(asked.from.unwrap_or(0))), 0);
    let to = cursor.map_or((LogIndex(page.next_index), 0), |cursor| (LogIndex(cursor.index), cursor.position));
    let (filter, lacks) = (Filter { range: (from, to), since: asked.since, until: asked.until, sku }, MissingHistory::of(caller));
    let app = Arc::clone(caller);
    let scan = if let Some(order) = order {
        let records = Reading::of(caller, order).await?.records;
        let found = find::blocking(move || Ok(records.into_iter().rev().filter(|stored| filter.has(&app, stored)).collect())).await?;
        Scan { found, back_to: from.max((order.index, 0)), is_last: true }
    } else {
        find::blocking(move || scan(&app, filter)).await?
    };
    if lacks.awaited().iter().any(|range| range.meets(scan.back_to, to)) {
        return Err(find::behind());
    }
    let (app, found) = (Arc::clone(caller), scan.found);
    let read = move || found.into_iter().map(|stored| shown::read(&app, stored)).collect::<io::Result<Vec<_>>>();
    page.refunds = find::blocking(read).await?.into_iter().collect::<Result<_, _>>()?;
    page.gaps = lacks.lost().iter().filter(|range| range.meets(scan.back_to, to)).map(|range| lacks.name(range)).collect();
    page.next = (!scan.is_last).then(|| EventId { index: scan.back_to.0.0, position: scan.back_to.1 }.to_string());
    page.history_begin = caller.history_begin().filter(|_| scan.is_last && caller.is_dropped(scan.back_to.0));
    Ok(page)
}

/// The SKU of this name. Refunds outlive their SKUs, so it may be retired or removed.
async fn any_sku<P: Port>(caller: &Caller<P>, name: &str) -> Result<SkuId, Reply> {
    command::known(caller, name, "query/sku").await.or_else(|refusal| {
        let inventory = caller.port.inventory();
        let gone = inventory.retired_sku_id(name).or_else(|| inventory.once_called_off(name));
        gone.filter(|_| refusal.kind == ProblemType::UnknownSku).ok_or(refusal)
    })
}

fn scan<P: Port>(app: &App<P>, filter: Filter) -> io::Result<Scan> {
    let ((from, to), (most, looks)) = (filter.range, REFUNDS_PAGE);
    let mut scan = Scan { found: Vec::new(), back_to: to, is_last: false };
    for _ in 0..looks {
        let Some(stored) = app.port.orders().last_refund_in(from, scan.back_to)? else {
            return Ok(Scan { back_to: from, is_last: true, ..scan });
        };
        scan.is_last = filter.since.is_some_and(|since| stored.stamp.0 < since.0);
        if scan.found.len() == most && !scan.is_last {
            break;
        }
        scan.back_to = stored.log_position;
        scan.found.extend(Some(stored).filter(|stored| filter.has(app, stored)));
        if scan.is_last {
            break;
        }
    }
    Ok(scan)
}

impl Filter {
    /// Blocks. The record of an exchange may name no units, and then belongs to the goods of its order.
    fn has<P: Port>(self, app: &App<P>, StoredRefund { log_position, stamp, refund }: &StoredRefund) -> bool {
        let is_under = |sale| {
            let order = refund.lines.is_empty().then(|| app.port.orders().order(refund.order).ok().flatten()).flatten();
            let lines = order.as_ref().map_or(&refund.lines, |stored| &stored.order.lines);
            lines.iter().any(|line| app.port.inventory().path_at(line.sku, log_position.0).any(|sku| sku == sale))
        };
        (self.range.0..self.range.1).contains(log_position)
            && self.since.is_none_or(|since| since.0 <= stamp.0)
            && self.until.is_none_or(|until| stamp.0 < until.0)
            && self.sku.is_none_or(is_under)
    }
}
