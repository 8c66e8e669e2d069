//! `GET /v1/orders`: lists orders, newest first.
//!
//! The node answers `stale` rather than return an incomplete page. So the order log must have caught up with the state, and no relevant
//! history may be missing. The exception is a gap that an operator has accepted as lost. The response names such gaps, and lists separately
//! the orders whose status may have changed in them.

mod answer;
pub(crate) mod refunds;

use std::sync::Arc;

use axum::body::to_bytes;
use axum::response::Response;
use bytes::Bytes;
use holdfast_api::headers::HOLDFAST_STAMP;
use holdfast_api::{HistoryGap, OrderInfo, OrderSearch, OrderStatus, ProblemKind, ProblemType, check_key};
use holdfast_inventory::{LogIndex, Order, OrderOptions, OrderRef, SkuId, Stamp, Status, StatusAt, check_visible};
use holdfast_storage::{BuyerChain, ListPage, Query};
use http::HeaderValue;

use self::answer::answer;
use super::buyer_request::ANONYMOUS;
use super::search::{Needle, Searched};
use super::terms::read_reference;
use super::{facts, find, reply};
use crate::app::lane::Turn;
use crate::app::{App, MissingHistory};
use crate::gate::Caller;
use crate::limits::{MAX_INLINE_ORDERS, MAX_LOG_READS};
use crate::port::Port;
use crate::reply::Reply;
use crate::request::paging::{bad_cursor, page_limit};
use crate::request::params::QueryOf;
use crate::skus::known_sku;

const NEEDS_GAP: &str = "This list needs history that this node lacks. Repeat the request, or ask another node. If no node has that history, \
                         an operator must fill the gap from a backup, or else accept it.";

/// Lists the orders of all buyers: for operators.
pub(crate) async fn list_all<P: Port>(caller: Caller<P>, query: QueryOf<OrderSearch>) -> Response {
    let outcome = async {
        let mut query = query.get()?;
        query.buyer = caller.shown_buyer(query.buyer)?;
        run(&caller, query).await
    };
    let outcome = outcome.await;
    caller.respond(outcome)
}

/// Lists one buyer's orders.
pub(crate) async fn list_own<P: Port>(caller: Caller<P>, query: QueryOf<OrderSearch>) -> Response {
    let outcome = async {
        let mut query = query.get()?;
        query.buyer = caller.shown_buyer(query.buyer)?;
        if query.buyer.is_none() {
            return Err(Reply::malformed_at("query/buyer", "The buyer is missing. Add ?buyer=… to the URL."));
        }
        run(&caller, query).await
    };
    let outcome = outcome.await;
    caller.respond(outcome)
}

/// A page of all buyers' orders, as the JSON of an [`OrderPage`](holdfast_api::OrderPage).
pub(crate) async fn json<P: Port>(caller: &Caller<P>, asked: OrderSearch) -> Result<Bytes, Reply> {
    to_bytes(run(caller, asked).await?.into_body(), usize::MAX).await.map_err(|_| Reply::internal())
}

async fn run<P: Port>(caller: &Caller<P>, mut asked: OrderSearch) -> Result<Response, Reply> {
    caller.may_search(&asked)?;
    if let Some(reference) = &mut asked.reference {
        *reference = read_reference(("query", "/reference"), reference)?.into_owned();
    }
    if let Some(key) = &asked.key {
        return by_key(caller, &asked, key).await;
    }
    let needle = asked.q.as_deref().map(Needle::new).transpose()?;
    caller.admit_list()?;
    caller.port.await_notice().await;
    let query = query(caller, &asked).await?;
    let turn = match &asked.buyer {
        Some(buyer) => caller.list_turn(buyer).await?,
        None => None,
    };
    let (page, stamp) =
        current_page(caller, turn.as_ref(), (query, needle), asked.buyer.as_deref(), asked.status.map(OrderStatus::word)).await?;
    caller.may_find(page.orders.len() + page.unknown.len())?;
    respond(caller, turn.as_ref(), asked, (page, stamp)).await
}

async fn respond<P: Port>(
    caller: &Caller<P>,
    turn: Option<&Turn<'_>>,
    asked: OrderSearch,
    (page, stamp): (CurrentPage, Stamp),
) -> Result<Response, Reply> {
    let mut response = if page.orders.len() + page.unknown.len() <= MAX_INLINE_ORDERS && !asked.facts {
        answer(caller, &asked, &page, &[])?
    } else {
        let (app, id_codec) = (Arc::clone(caller), caller.id_codec()?.clone());
        blocking(turn, move || {
            let of = |row: &Row| {
                facts::of(
                    &app,
                    id_codec.order_id(row.order.at),
                    (&row.order, row.options.presale()),
                    (row.status, row.index),
                    row.sufficient,
                )
            };
            let facts = page.orders.iter().filter(|_| asked.facts).map(of).collect::<Result<Vec<_>, _>>()?;
            Ok(answer(&app, &asked, &page, &facts))
        })
        .await??
    };
    response.headers_mut().insert(HOLDFAST_STAMP, HeaderValue::from(stamp.0));
    Ok(response)
}

/// Returns up to `limit` held or confirmed orders of `buyer` for `sku` or its goods, newest first, and whether there may be more.
pub(crate) async fn live_orders<P: Port>(
    caller: &Caller<P>,
    buyer: &str,
    sku: SkuId,
    limit: usize,
) -> Result<(Vec<OrderInfo>, bool), Reply> {
    let statuses = vec![OrderStatus::Held.word(), OrderStatus::Confirmed.word()];
    let turn = caller.list_turn(buyer).await?;
    let query = Query { skus: with_goods(caller, sku), statuses, limit, ..Query::default() };
    let (page, _) = current_page(caller, turn.as_ref(), (query, None), Some(buyer), None).await?;
    let live = page.orders.iter().filter(|row| row.status.is_live());
    let retired = |row: &Row| find::retired_skus(&caller.port.inventory(), &row.order.lines);
    let orders = live.map(|row| reply::to_api(caller, (&row.order, &retired(row)), &row.options, row.status, row.index));
    Ok((orders.collect::<Result<_, _>>()?, page.next.is_some() || !page.gaps.is_empty()))
}

/// Returns up to `limit` orders of `buyer` with any status, newest first, with their options.
pub(super) async fn newest_of<P: Port>(caller: &Caller<P>, buyer: &str, limit: usize) -> Result<Vec<(OrderRef, OrderOptions)>, Reply> {
    let (page, _) = current_page(caller, None, (Query { limit, ..Query::default() }, None), Some(buyer), None).await?;
    Ok(page.orders.into_iter().chain(page.unknown).map(|row| (row.order.at, row.options)).collect())
}

/// The ids by which to filter the orders of `sku`, sorted: `sku` itself and, for a sale, all SKUs under it, including retired SKUs. A
/// sale's own id would not be enough, because stored order lines name only goods.
fn with_goods<P: Port>(app: &App<P>, sku: SkuId) -> Vec<SkuId> {
    let inventory = app.port.inventory();
    let mut skus = [inventory.skus_under(sku), inventory.retired_under(sku), vec![sku]].concat();
    skus.sort_unstable();
    skus
}

/// Reads a page of orders from the order log, with their current statuses from the state. Also returns the state's time. `wanted` filters
/// by current status.
async fn current_page<P: Port>(
    caller: &Caller<P>,
    turn: Option<&Turn<'_>>,
    (query, needle): (Query, Option<Needle>),
    buyer: Option<&str>,
    wanted: Option<&'static str>,
) -> Result<(CurrentPage, Stamp), Reply> {
    // The search of a buyer's orders starts at the newest order that the state knows. Wait until the order log has that order too.
    let (query, index, stamp) = with_head(caller, query, buyer);
    if !caller.port.await_applied(index).await {
        return Err(find::behind());
    }
    let reader = Arc::clone(caller);
    let read = Arc::new(move |is_last| {
        let logged = find::logged(&reader);
        let lacks = MissingHistory::of(&reader);
        let query = Query { lost: lacks.lost(), ..query.clone() };
        let page = match &needle {
            Some(needle) => needle.list(&reader, &query)?.map(|(page, searched)| (page, Some(searched))),
            None => reader.port.orders().list(&query)?.map(|page| (page, None)),
        };
        Ok(page
            .and_then(|(page, searched)| Some(CurrentPage { searched, ..with_current_status(&reader, page, (logged, &lacks), is_last)? })))
    });
    for attempt in 1..=MAX_LOG_READS {
        let read = Arc::clone(&read);
        let mut current =
            blocking(turn, move || read(attempt == MAX_LOG_READS)).await?.ok_or_else(|| Reply::new(ProblemType::Stale, NEEDS_GAP))?;
        if !current.is_old {
            read_doubtful(caller, &mut current).await?;
            current.orders.retain(|row| wanted.is_none_or(|word| word == row.status.word()));
            return Ok((current, stamp));
        }
        caller.port.await_applied(current.index).await;
    }
    Err(find::behind())
}

/// Runs `work` on a blocking thread. If there is a `turn`, the time taken counts against the time budget that limits costly reads.
async fn blocking<T: Send + 'static>(
    turn: Option<&Turn<'_>>,
    work: impl FnOnce() -> std::io::Result<T> + Send + 'static,
) -> Result<T, Reply> {
    match turn {
        Some(turn) => find::blocking(turn.charged(work)).await,
        None => find::blocking(work).await,
    }
}

/// Rereads each order that may have been cancelled while the page was read. Retrying the whole page would rarely succeed during a mass
/// cancel of old orders.
async fn read_doubtful<P: Port>(caller: &Caller<P>, page: &mut CurrentPage) -> Result<(), Reply> {
    for &place in &page.doubtful {
        let found = find::in_log(caller, page.orders[place].order.at, None).await;
        // If the order was dropped meanwhile, answer `stale`. The retry then lists the remaining orders.
        let found = found.map_err(|reply| if reply.kind == ProblemKind::OrderDropped { find::behind() } else { reply })?;
        page.orders[place] = Row::of(&found.ok_or_else(find::behind)?);
    }
    Ok(())
}

/// Lists the one order with this idempotency key. The list is empty if the key was never used, or has been forgotten.
async fn by_key<P: Port>(caller: &Caller<P>, asked: &OrderSearch, key: &str) -> Result<Response, Reply> {
    let Some(buyer) = &asked.buyer else {
        return Err(Reply::malformed_at("query/buyer", "The buyer is missing: each buyer has keys of its own. Add &buyer=… to the URL."));
    };
    check_key(key).map_err(|error| Reply::malformed_at("query/key", format!("The key {error}.")))?;
    if asked.cursor.is_some() {
        return Err(Reply::malformed_at("query/cursor", "A key has one order at most, so there is no next page. Leave out the cursor."));
    }
    if asked.q.is_some() {
        return Err(Reply::malformed_at("query/q", "A key has one order at most, so there is nothing to search. Leave out q."));
    }
    let filter = query(caller, asked).await?;
    let hash = caller.id_codec()?.hashes.key(ANONYMOUS, buyer, key);
    let find = || caller.port.inventory().order_of_key(hash);
    let mut owned = find();
    if owned.is_none() {
        caller.wait_for_read_index().await?;
        owned = find();
    }
    let mut page = CurrentPage::default();
    let mut stamp = caller.port.inventory().clock();
    if let Some(order) = owned {
        let found = find::find_whole(caller, order).await?;
        let is_asked = asked.status.is_none_or(|status| status.word() == found.status.word())
            && filter.takes_lines(found.accepted_lines())
            && asked.reference.as_deref().is_none_or(|reference| found.options().reference() == Some(reference));
        stamp = found.stamp;
        if is_asked {
            page.orders.push(Row::of(&found));
        }
    }
    let turn = if asked.facts { caller.list_turn(buyer).await? } else { None };
    respond(caller, turn.as_ref(), asked.clone(), (page, stamp)).await
}

/// An order as it was at `index`.
struct Row {
    order: Order,
    options: OrderOptions,
    status: Status,
    index: LogIndex,
    /// The stored status and its time, if the order's events need not be read to tell when it was paid or ended. See
    /// [`facts::sufficient_status`].
    sufficient: Option<StatusAt>,
}

impl Row {
    fn of(found: &find::Found) -> Self {
        Self {
            order: Order::clone(&found.order),
            options: found.options().clone(),
            status: found.status,
            index: found.index,
            sufficient: None,
        }
    }
}

/// A page of orders with their options and current statuses.
#[derive(Default)]
struct CurrentPage {
    orders: Vec<Row>,
    /// Indexes into `orders` of the forgotten orders that must be read again. Their cancel slot shows a cancel that the order log had not
    /// stored yet when the page was read.
    doubtful: Vec<usize>,
    /// Orders that may have changed in one of `gaps`, with the last status that the order log has.
    unknown: Vec<Row>,
    gaps: Vec<HistoryGap>,
    next: Option<OrderRef>,
    /// The applied log index at which the statuses were taken from the state.
    index: LogIndex,
    /// Whether the order log was still behind a partial return or a payment that the state has applied.
    is_old: bool,
    searched: Option<Searched>,
}

/// Updates a page from the order log with the newer statuses of the state. `None` if a status may depend on history that is still to be
/// fetched. `logged` is the order log's last index and `lacks` its gaps, both taken before the page was read.
///
/// `is_last` marks the last attempt to read the page. If an order's lines then still differ from the state, and an accepted gap may hide a
/// partial return, the order is listed as unknown.
fn with_current_status<P: Port>(
    app: &App<P>,
    page: ListPage,
    (logged, lacks): (LogIndex, &MissingHistory),
    is_last: bool,
) -> Option<CurrentPage> {
    let inventory = app.port.inventory();
    let (awaited, gaps) = (lacks.awaited(), page.lost.iter().map(|range| lacks.name(range)).collect());
    let mut current = CurrentPage { gaps, next: page.next, index: inventory.last_index(), ..CurrentPage::default() };
    for stored in page.orders {
        let known = inventory.order(stored.order.at).map(|order| order.status.status);
        if !find::is_complete(&awaited, stored.order.at, known) {
            return None;
        }
        let is_old = inventory.is_current(&stored.order, stored.options.seats()) == Some(false);
        if !find::is_complete(&page.lost, stored.order.at, known.filter(|_| !(is_old && is_last))) {
            current.unknown.push(Row {
                order: stored.order,
                options: stored.options,
                status: stored.status.status,
                index: current.index,
                sufficient: None,
            });
            continue;
        }
        current.is_old |= is_old || find::awaits_options(&inventory, stored.order.at, &stored.options, lacks);
        let status = known.unwrap_or(stored.status.status);
        if known.is_none() && inventory.last_cancel_in_slot(stored.order.at) > logged {
            current.doubtful.push(current.orders.len());
        }
        let sufficient = facts::sufficient_status(&stored, status);
        current.orders.push(Row { order: stored.order, options: stored.options, status, index: current.index, sufficient });
    }
    Some(current)
}

async fn query<P: Port>(app: &App<P>, asked: &OrderSearch) -> Result<Query, Reply> {
    if let Some(buyer) = &asked.buyer {
        check_visible(buyer).map_err(|error| Reply::malformed_at("query/buyer", format!("The buyer {error}.")))?;
    }
    let before = asked.cursor.as_deref().map(|cursor| app.id_codec()?.parse_order_id(cursor).map_err(|_| bad_cursor())).transpose()?;
    let limit = page_limit(asked.limit)?;
    let skus = match &asked.sku {
        Some(name) => with_goods(app, known_sku(app, name, "query/sku").await?),
        None => Vec::new(),
    };
    let statuses = match asked.status {
        None => Vec::new(),
        // Also search for `held`: the order log still shows an expired hold as held until the periodic sweep has recorded the expiry.
        Some(OrderStatus::Expired) => vec![OrderStatus::Expired.word(), OrderStatus::Held.word()],
        Some(status) => vec![status.word()],
    };
    Ok(Query { skus, buyer: None, reference: asked.reference.clone(), statuses, before, limit, lost: Vec::new() })
}

/// Adds the buyer's newest order to the query, as the start of the search. Also returns the state's log index and cluster time.
fn with_head<P: Port>(app: &App<P>, query: Query, buyer: Option<&str>) -> (Query, LogIndex, Stamp) {
    let inventory = app.port.inventory();
    let chain = |name: &str| BuyerChain { hash: inventory.buyer_hash(name), name: name.to_owned(), head: inventory.buyer_latest(name) };
    (Query { buyer: buyer.map(chain), ..query }, inventory.last_index(), inventory.clock())
}
