//! `POST /v1/cluster/history/drop`: drops the history before a time.
//!
//! An old order may still matter, such as a ticket for next year's show, and only history knows its owner. So the node first searches the
//! history to be dropped for orders that block the drop. These are confirmed orders of SKUs that are not retired, and the paid orders that
//! they replaced, which hold their payments. No further order can become blocking between the search and the drop: a forgotten order cannot
//! be confirmed, and a retired SKU stays retired.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::limits::{MAX_CHAIN_ORDERS, MAX_PAGE};
use holdfast_api::{DropHistory, HistoryBegin, HistoryDrop, ProblemKind, Time};
use holdfast_inventory::{LogIndex, OperatorCommand, OrderRef, SkuId, Stamp, Status};
use holdfast_storage::{OrderLog, Query, StoredOrder};
use http::StatusCode;

use crate::app::{App, MissingHistory};
use crate::gate::Caller;
use crate::limits::MAX_BLOCKING_SKUS;
use crate::orders::{behind, blocking};
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::text::normalized;
use crate::request::{body, json};
use crate::skus::known_sku;

/// Drops old history. With `dry_run`, only reports what would be dropped.
pub(crate) async fn drop_history<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = run(&caller, request).await;
    caller.respond(outcome.map(|dropped| json_answer(StatusCode::OK, &dropped)))
}

async fn run<P: Port>(caller: &Caller<P>, request: Request) -> Result<HistoryDrop, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let asked: DropHistory = json::parse(&bytes)?;
    caller.port.linearize().await.map_err(of_unavailable)?;
    if asked.before.0 > caller.port.time().now.0 {
        return Err(Reply::malformed_at("/before", "This time is in the future. Only past history can be dropped."));
    }
    let (applied, limit) = {
        let inventory = caller.port.inventory();
        (inventory.last_index(), inventory.droppable_before())
    };
    let (agreed, protected) = protected_skus(caller, &asked).await?;
    if !caller.port.await_applied(applied).await {
        return Err(behind());
    }
    let app = Arc::clone(caller);
    let mut answer = blocking(move || preview(&app, Stamp(asked.before.0), (limit, applied), protected)).await?.ok_or_else(behind)?;
    answer.applied = !asked.dry_run;
    if let Some(HistoryBegin { index, at, .. }) = answer.history_begin.filter(|_| answer.applied) {
        refuse_if_blocked(&answer.blocking_skus)?;
        let (index, at) = (LogIndex(index), Stamp(at.0));
        let command = OperatorCommand::DropHistoryWith { index, at, agreed: (!asked.all_skus).then_some(agreed) };
        answer.changed = caller.upkeep(command).await?.changed;
        answer.history_begin = None;
    }
    answer.history_begin = answer.history_begin.or_else(|| caller.history_begin());
    Ok(answer)
}

/// Returns two lists, sorted by id. The first has the SKUs that the request names, to allow dropping their confirmed orders. The second has
/// the goods with confirmed orders that the request does not allow to be dropped.
async fn protected_skus<P: Port>(app: &App<P>, asked: &DropHistory) -> Result<(Vec<SkuId>, Vec<SkuId>), Reply> {
    let (mut agreed, mut named) = (BTreeSet::new(), Vec::new());
    for (position, name) in asked.skus.iter().enumerate() {
        let sku = match known_sku(app, name, &format!("/skus/{position}")).await {
            // Accept a retired SKU too, so that a script that names it keeps working.
            Err(unknown) => app.port.inventory().retired_sku_id(&normalized(name)).ok_or(unknown)?,
            Ok(sku) => sku,
        };
        agreed.insert(sku);
        named.extend(app.port.inventory().skus_under(sku).into_iter().chain([sku]));
    }
    named.sort_unstable();
    let inventory = app.port.inventory();
    let sold = inventory.skus().filter(|sku| !asked.all_skus && !sku.is_sale() && sku.confirmed > 0).map(|sku| sku.id);
    Ok((agreed.into_iter().collect(), sold.filter(|sku| named.binary_search(sku).is_err()).collect()))
}

/// Computes what dropping the history before `time` would do. Only entries before `limit` may be dropped, and `applied` is the order log's
/// last entry. `None` if this node is still fetching missing history.
fn preview<P: Port>(
    app: &App<P>,
    time: Stamp,
    (limit, applied): (LogIndex, LogIndex),
    protected: Vec<SkuId>,
) -> io::Result<Option<HistoryDrop>> {
    let (log, lacks, mut answer) = (app.port.orders(), MissingHistory::of(app), HistoryDrop::default());
    if !lacks.awaited().is_empty() {
        return Ok(None);
    }
    let last = log.last_entry_before(time, limit)?;
    answer.is_shortened = log.last_entry_before(time, LogIndex(applied.0 + 1))? != last;
    let Some(last) = last else { return Ok(Some(answer)) };
    let (index, at) = (LogIndex(last.index.0 + 1), if answer.is_shortened { last.stamp.0 + 1 } else { time.0 });
    (answer.changed, answer.history_begin, answer.freed_bytes) =
        (true, Some(HistoryBegin::new(index.0, Time(at))), log.bytes_before(index));
    answer.lacking_bytes = log.room_lacking_for_drop(index)?;
    let (begin, statuses) = (OrderRef { index, position: 0 }, vec![Status::Confirmed.word()]);
    let mut query = Query { skus: protected, statuses, limit: MAX_PAGE as usize, lost: lacks.lost(), ..Query::default() };
    let mut skus = Vec::new();
    for (before, oldest) in [(Some(begin), None), (None, Some(begin))] {
        query.before = before;
        if !find_blocking(log, &mut query, (oldest, begin), &mut skus)? {
            return Ok(None);
        }
    }
    skus.truncate(MAX_BLOCKING_SKUS);
    answer.blocking_skus = skus.into_iter().map(|sku| app.names.of(sku, || app.port.inventory())).collect();
    answer.blocking_skus.sort_unstable();
    Ok(Some(answer))
}

/// Finds the SKUs that have a confirmed order that needs the history before `begin`, and moves them from `query.skus` to `found`. Searches
/// the orders back to `oldest`. To be safe, an order also counts as confirmed if its confirm may have been lost in a gap. Returns false if
/// missing history prevents the search.
fn find_blocking(
    log: &OrderLog,
    query: &mut Query,
    (oldest, begin): (Option<OrderRef>, OrderRef),
    found: &mut Vec<SkuId>,
) -> io::Result<bool> {
    while !query.skus.is_empty() && found.len() < MAX_BLOCKING_SKUS {
        let Some(page) = log.list(query)? else { return Ok(false) };
        for stored in page.orders.iter().filter(|stored| !matches!(stored.status.status, Status::Cancelled | Status::Released)) {
            if stored.order.at < begin || is_paid_before(log, stored, begin)? {
                // One order is enough to block the drop, so stop searching for its SKUs.
                for line in &stored.order.lines {
                    found.extend(query.skus.binary_search(&line.sku).map(|position| query.skus.remove(position)));
                }
            }
        }
        query.before = page.next;
        if page.next <= oldest {
            break;
        }
    }
    Ok(true)
}

/// Whether the order's chain of replacements has a paid order from before `begin`.
fn is_paid_before(log: &OrderLog, order: &StoredOrder, begin: OrderRef) -> io::Result<bool> {
    let mut next = order.options.replaces();
    for _ in 0..MAX_CHAIN_ORDERS {
        let Some(earlier) = next.map(|order| log.order(order)).transpose()?.flatten() else { return Ok(false) };
        if earlier.order.at < begin && (earlier.status.status == Status::Cancelled || earlier.options.payment().is_some()) {
            return Ok(true);
        }
        next = earlier.options.replaces();
    }
    // Only a chain that was made before cluster level 12 can exceed `MAX_CHAIN_ORDERS`. To be safe, assume that its rest has a paid order.
    Ok(next.is_some())
}

fn refuse_if_blocked(skus: &[String]) -> Result<(), Reply> {
    let Some(first) = skus.first() else { return Ok(()) };
    let detail = format!(
        "That history has confirmed orders, or their payments, of SKUs that are not retired: {}. Only history knows who bought them. Retire \
         these SKUs, choose an earlier time, or agree to lose their orders.",
        skus.join(", ")
    );
    Err(Reply::new(ProblemKind::HistoryInUse, detail).with(|problem| problem.sku = Some(first.clone())))
}
