//! Lists orders by SKU, by buyer, by reference or all, newest first, with bounded work per call.
//!
//! A buyer's orders form a linked list (a *chain*) through the order log, and the replicated state holds its head, the latest order. An
//! index by buyer would cost as much to write as the order itself. The price of having none is that a listing reads one page for each
//! order.
//!
//! A list is either complete or refused. The API responds with `stale` while a page is missing that could hold an order of the list, a
//! link of a buyer's chain, or a status. So after a snapshot skipped history, a node lists old orders only when it has fetched them.
//!
//! Ranges that the query declares lost are skipped, and the result names them. A lost range breaks the linked lists (*chains*) of buyers,
//! so a buyer's older orders are found by scanning all pages.

use std::io;

use holdfast_inventory::{BuyerHash, OrderLine, OrderRef, SkuId};

use super::hashed::Hashed;
use super::marked_pages::{Marked, MarkedPages};
use super::order_reader::{OrderReader, StoredOrder};
use crate::disk::frame::damaged;
use crate::limits::{LIST_MAX, LIST_SCAN, LIST_SCAN_MARKS};
use crate::orders::format::keys::{of_buyer, of_reference, page_key};
use crate::orders::format::log_position::{END, FIRST, LogPosition, Missing, after};
use crate::orders::format::pages::Page;
use crate::orders::shared::core::OrderCore;
use crate::orders::write::memtable::Memtable;

/// How to find a buyer's orders.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BuyerChain {
    /// Hash of the buyer. When the replicated state forgets a buyer, the log indexes the buyer's latest order under this hash.
    pub hash: BuyerHash,
    /// The buyer's name. Orders of other buyers are never listed, whatever the cursor is.
    pub name: String,
    /// The buyer's latest order, if the state knows it.
    pub head: Option<OrderRef>,
}

/// Which orders to list. All given conditions must hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    /// Only orders that were accepted with a line of one of these SKUs. Must be sorted. Empty means any SKU.
    pub skus: Vec<SkuId>,
    /// Orders of this buyer.
    pub buyer: Option<BuyerChain>,
    /// Orders with this text as [`OrderOption::Reference`](holdfast_inventory::OrderOption::Reference).
    pub reference: Option<String>,
    /// Orders with one of these words as status (see [`Status::word`](holdfast_inventory::Status::word)); all if empty.
    pub statuses: Vec<&'static str>,
    /// The cursor: only orders before this one. Pass the [`ListPage::next`] of the previous page.
    pub before: Option<OrderRef>,
    /// Most orders to return.
    pub limit: usize,
    /// Missing ranges that will never arrive. The `statuses` filter is not applied to orders older than such a range, because their last
    /// status change may have been lost in it.
    pub lost: Vec<Missing>,
}

/// One page of a list of orders.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListPage {
    /// The orders, newest first. More may follow even if this page is short or empty: check `next`.
    pub orders: Vec<StoredOrder>,
    /// Where the next page continues; none if no older orders are left.
    pub next: Option<OrderRef>,
    /// The lost ranges that may have held orders belonging on this page, or changes to its orders.
    pub lost: Vec<Missing>,
}

impl Query {
    /// Whether an order that was accepted with these lines has one of the SKUs.
    pub fn takes_lines(&self, lines: &[OrderLine]) -> bool {
        self.skus.is_empty() || lines.iter().any(|line| self.skus.binary_search(&line.sku).is_ok())
    }

    pub(crate) fn takes(&self, stored: &StoredOrder) -> bool {
        let order = &stored.order;
        self.takes_lines(&stored.accepted_lines)
            && self.buyer.as_ref().is_none_or(|buyer| *order.buyer == *buyer.name)
            && self.reference.as_ref().is_none_or(|reference| stored.options.reference() == Some(reference))
            && (self.statuses.is_empty() || self.statuses.contains(&stored.status.status.word()) || self.may_lack_change(order.at))
            && self.before.is_none_or(|before| order.at < before)
    }

    fn may_lack_change(&self, order: OrderRef) -> bool {
        self.lost.iter().any(|range| range.meets(log_position(order), END))
    }

    pub(crate) fn limit(&self) -> usize {
        self.limit.clamp(1, LIST_MAX)
    }

    pub(crate) fn end(&self) -> LogPosition {
        self.before.map_or(END, log_position)
    }
}

/// The missing ranges, captured before a listing reads its first page. Pages that arrive later cannot make the list wrong.
struct Holes {
    /// No order of the list lies before this log position.
    begin: LogPosition,
    /// The missing ranges after `begin` that may still be fetched.
    awaited: Vec<Missing>,
    /// The missing ranges after `begin` that will never arrive, oldest first.
    lost: Vec<Missing>,
    /// Whether none of the `awaited` ranges has an index key of the query's buyer or reference.
    are_ruled_out: bool,
}

impl Holes {
    fn of(memtable: &Memtable, query: &Query) -> Self {
        let begin = query.skus.first().map_or(FIRST, |oldest| memtable.begin_of(*oldest)).max((memtable.begin, 0));
        let (lost, awaited) =
            memtable.missing.iter().filter(|range| range.meets(begin, END)).partition(|range| range.is_within(&query.lost));
        Self { begin, awaited, lost, are_ruled_out: false }
    }

    /// Fails if `from..to` overlaps a missing range that may still be fetched.
    fn none_in(&self, from: LogPosition, to: LogPosition) -> Result<(), Stop> {
        if self.awaited.iter().any(|range| range.meets(from, to)) { Err(Stop::Missing) } else { Ok(()) }
    }
}

/// Why a listing failed.
enum Stop {
    /// The list needs pages that are missing.
    Missing,
    Io(io::Error),
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl OrderCore {
    pub(crate) fn list(&self, query: &Query) -> io::Result<Option<ListPage>> {
        if query.end() <= self.begin() {
            return Ok(Some(ListPage::default()));
        }
        let mut holes = Holes::of(&self.memtable(), query);
        if !holes.awaited.is_empty() && holes.lost.is_empty() {
            let reference = || query.reference.as_deref().filter(|_| query.statuses.is_empty()).map(of_reference);
            let (prefix, layers) = (query.buyer.as_ref().map(|buyer| of_buyer(buyer.hash)).or_else(reference), self.layers());
            holes.are_ruled_out = prefix.is_some_and(|prefix| holes.awaited.iter().all(|gap| layers.rules_out(&prefix, gap)));
        }
        match self.whole_list(query, &holes) {
            Ok(page) => Ok(Some(page)),
            Err(Stop::Missing) => Ok(None),
            Err(Stop::Io(error)) => Err(error),
        }
    }

    fn whole_list(&self, query: &Query, holes: &Holes) -> Result<ListPage, Stop> {
        // `list_buyer` checks for missing ranges itself, so its range to check here is empty.
        let (page, read_to) = match (&query.buyer, &query.reference) {
            (Some(chain), _) => (self.list_buyer(query, chain, holes)?, FIRST),
            (None, Some(reference)) => (self.list_references(query, reference)?, query.end()),
            (None, None) => (self.list_pages(query)?, query.end()),
        };
        let oldest = page.next.map_or(FIRST, log_position);
        // A list that filters by status needs all history up to the end, because any later page may have changed an order's status.
        if !holes.are_ruled_out {
            holes.none_in(oldest, if query.statuses.is_empty() { read_to } else { END })?;
        }
        Ok(ListPage { lost: holes.lost.iter().copied().filter(|range| range.meets(oldest, END)).collect(), ..page })
    }

    /// Lists a buyer's orders by following each order's link to the previous one, back to the newest lost range. The links are broken
    /// there, so older orders are found by scanning all pages.
    fn list_buyer(&self, query: &Query, chain: &BuyerChain, holes: &Holes) -> Result<ListPage, Stop> {
        let Some(broken) = holes.lost.last().map(Missing::end) else { return self.list_chain(query, chain, holes, holes.begin) };
        let mut list = if query.end() > broken { self.list_chain(query, chain, holes, broken)? } else { ListPage::default() };
        if list.next.is_some() {
            return Ok(list);
        }
        let rest = Query { before: Some(order_at(query.end().min(broken))), limit: query.limit() - list.orders.len(), ..query.clone() };
        if rest.limit == 0 {
            return Ok(ListPage { next: rest.before, ..list });
        }
        let older = self.list_pages(&rest)?;
        holes.none_in(older.next.map_or(FIRST, log_position), rest.end())?;
        list.orders.extend(older.orders);
        Ok(ListPage { next: older.next, ..list })
    }

    /// Scans backwards through the pages that have orders of the query's SKUs, or through all pages if the query names no SKU.
    fn list_pages(&self, query: &Query) -> io::Result<ListPage> {
        let mut list = ListPage::default();
        let (begin, mut end, mut reader) = (self.begin(), query.end(), OrderReader::default());
        let (mut marked, mut lists) = ((!query.skus.is_empty()).then(|| MarkedPages::of(self, &query.skus, end)), LIST_SCAN_MARKS);
        for _ in 0..LIST_SCAN {
            let page = match &mut marked {
                None => self.last_in(&page_key(begin), &page_key(end))?.map(|(key, value)| self.page(&key, &value)).transpose()?,
                Some(marked) => match marked.before(end, &mut lists)? {
                    Marked::Page(log_position) | Marked::NoneFrom(log_position) if log_position < begin => None,
                    Marked::Page(log_position) => Some(self.marked_page(log_position)?),
                    Marked::NoneFrom(log_position) => return Ok(ListPage { next: Some(order_at(log_position)), ..list }),
                    Marked::End => None,
                },
            };
            let Some(page) = page else { return Ok(ListPage { next: None, ..list }) };
            end = page.first;
            for event in (0..page.events.len()).rev() {
                let Some(stored) = reader.read(self, &page, event, END)?.filter(|stored| query.takes(stored)) else { continue };
                list.next = Some(stored.order.at);
                list.orders.push(stored);
                if list.orders.len() == query.limit() {
                    return Ok(list);
                }
            }
            list.next = Some(order_at(end));
        }
        Ok(list)
    }

    fn marked_page(&self, log_position: LogPosition) -> io::Result<Page> {
        let found = self.first_in(&page_key(log_position), &page_key(after(log_position)))?;
        let (key, value) = found.ok_or_else(|| damaged("a page named by a SKU's mark is missing"))?;
        self.page(&key, &value)
    }

    /// Lists a buyer's orders by following each order's link to the previous one. The links end where the replicated state had forgotten
    /// the buyer, and the walk then continues from the index of forgotten buyers. Lists no order before `begin`.
    fn list_chain(&self, query: &Query, chain: &BuyerChain, holes: &Holes, begin: LogPosition) -> Result<ListPage, Stop> {
        let (mut list, mut forgotten) = (ListPage::default(), Hashed::new(self, of_buyer(chain.hash)));
        let mut next = match (query.before, chain.head) {
            (None, Some(head)) => Some(head),
            (None, None) => forgotten_chain(&mut forgotten, END, holes)?,
            (Some(before), _) => {
                // A cursor from another list may name a log position that holds no order.
                let stored = self.order(before, END)?;
                if stored.is_none() {
                    holes.none_in(log_position(before), after(log_position(before)))?;
                }
                older(chain, (before, stored.as_ref()), &mut forgotten, holes)?
            }
        };
        for _ in 0..LIST_SCAN {
            let Some(at) = next.filter(|at| log_position(*at) >= begin) else { break };
            if !query.statuses.is_empty() {
                holes.none_in(log_position(at), END)?;
            }
            // The order was named by a link or by the index, so it exists. If it is not found, its page has not been fetched yet.
            let stored = self.order(at, END)?.ok_or(Stop::Missing)?;
            let older = older(chain, (at, Some(&stored)), &mut forgotten, holes)?.filter(|older| log_position(*older) >= begin);
            list.orders.extend(Some(stored).filter(|stored| query.takes(stored)));
            list.next = older.map(|_| at);
            if list.orders.len() == query.limit() {
                break;
            }
            next = older;
        }
        Ok(list)
    }
}

/// The buyer's order before the one at `at`. If the order at `at` belongs to another buyer, its link to a previous order is ignored.
fn older(
    chain: &BuyerChain,
    (at, stored): (OrderRef, Option<&StoredOrder>),
    forgotten: &mut Hashed<'_>,
    holes: &Holes,
) -> Result<Option<OrderRef>, Stop> {
    let own = stored.filter(|stored| *stored.order.buyer == *chain.name);
    match own.and_then(|stored| stored.order.previous).filter(|previous| *previous < at) {
        Some(previous) => Ok(Some(previous)),
        None => forgotten_chain(forgotten, log_position(at), holes),
    }
}

/// The buyer's newest order before `end` in the index of forgotten buyers. Such an order was the buyer's latest when the replicated state
/// forgot the buyer. Fails if a page between that order and `end` is missing, because that page could add a newer one.
fn forgotten_chain(forgotten: &mut Hashed<'_>, end: LogPosition, holes: &Holes) -> Result<Option<OrderRef>, Stop> {
    let found = forgotten.before(end)?;
    if !holes.are_ruled_out {
        holes.none_in(found.unwrap_or(FIRST), end)?;
    }
    Ok(found.map(order_at))
}

pub(crate) fn order_at(log_position: LogPosition) -> OrderRef {
    OrderRef { index: log_position.0, position: log_position.1 }
}

fn log_position(order: OrderRef) -> LogPosition {
    (order.index, order.position)
}
