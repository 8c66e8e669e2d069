//! `GET /v1/overview/skus`: SKUs and sales, sorted and paged, with the totals of all that match.
//!
//! It reads only this node's state, so it answers without a leader. It takes the lock for a few SKUs at a time, so that no apply waits long.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{LineOrder, SkuPhase, SkuRow, SkuSort, SkuTable, SkuTableQuery, SkuTotals, Time};
use holdfast_inventory::{Inventory, Sku, SkuId, SkuView, Stamp};
use http::StatusCode;

use super::phase::{self, Timing};
use super::survey;
use crate::app::App;
use crate::gate::Caller;
use crate::limits::SKUS_PER_LOCK;
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::paging::page_limit;
use crate::request::params::QueryOf;
use crate::skus::{is_unlimited, known_sku, seating};

/// Which SKUs the table lists.
#[derive(Clone, Copy)]
enum Scope {
    /// The SKUs that belong to no sale.
    Top,
    Under(SkuId),
    One(SkuId),
}

/// The sort key of a row. The SKU's id breaks ties.
type Key = ([u64; 3], String, SkuId);

/// Reads a page of the table.
pub(crate) async fn table<P: Port>(caller: Caller<P>, query: QueryOf<SkuTableQuery>) -> Response {
    let outcome = async { read(&caller, query.get()?).await }.await;
    caller.respond(outcome.map(|table| json_answer(StatusCode::OK, &table)))
}

async fn read<P: Port>(caller: &Caller<P>, query: SkuTableQuery) -> Result<SkuTable, Reply> {
    let (limit, text) = (page_limit(query.limit)?, survey::searched(query.q.as_deref())?);
    let scope = match (&query.sale, &query.sku) {
        (None, None) => Scope::Top,
        (Some(sale), None) => Scope::Under(known_sku(caller, sale, "query/sale").await?),
        (None, Some(sku)) => Scope::One(known_sku(caller, sku, "query/sku").await?),
        (Some(_), Some(_)) => return Err(Reply::malformed_at("query/sku", "Name a sale or one SKU, not both.")),
    };
    if let Scope::Under(sale) = scope
        && caller.port.inventory().view(sale, None).is_some_and(|view| !view.is_sale)
    {
        return Err(Reply::malformed_at("query/sale", "This SKU is not a sale, so nothing lies under it. Ask for it with sku=…."));
    }
    caller.port.await_notice().await;
    let app: Arc<App<P>> = Arc::clone(caller);
    holdfast_raft::blocking_for_request(move || page(&app, scope, &text, &query, limit)).await.map_err(|_| Reply::internal())
}

fn page<P: Port>(app: &App<P>, scope: Scope, text: &str, query: &SkuTableQuery, limit: usize) -> SkuTable {
    let (now, mut table, mut keys) = (app.port.time().now, SkuTable::default(), Vec::new());
    table.totals.left = Some(0);
    let candidates = match scope {
        Scope::Top => (0..app.port.inventory().sku_numbers()).map(SkuId).collect(),
        Scope::Under(sale) => app.port.inventory().skus_under(sale),
        Scope::One(sku) => vec![sku],
    };
    let is_row = |sku: &Sku| !matches!(scope, Scope::Top) || sku.settings.options.sale().is_none();
    visit(app, candidates, is_row, |seen| {
        let timing = seen.timing(now);
        if query.phase.is_none_or(|phase| phase == timing.phase) && seen.has_text(text) {
            keys.push(seen.key(query.sort, timing));
            seen.add_to(&mut table.totals, timing.phase, matches!(scope, Scope::Under(_)));
        }
    });
    if let Scope::Under(sale) = scope {
        // The goods also draw on the sale's own stock, so cap the sum of their available units by the units that the sale has left.
        visit(app, vec![sale], |_| true, |sale| table.totals.left = table.totals.left.into_iter().chain(sale.left()).min());
    }
    (table.now_ms, table.matching) = (now.0, keys.len() as u64);
    let order = |a: &Key, b: &Key| if query.desc == Some(true) { b.cmp(a) } else { a.cmp(b) };
    let offset = query.offset.unwrap_or(0) as usize;
    if offset + limit < keys.len() {
        keys.select_nth_unstable_by(offset + limit, order);
        keys.truncate(offset + limit);
    }
    keys.sort_unstable_by(order);
    visit(app, keys.iter().skip(offset).map(|(.., sku)| *sku).collect(), |_| true, |seen| table.skus.push(seen.row(now)));
    table
}

/// Calls `see` for each of `skus` that exists and passes `is_row`.
fn visit<P: Port>(app: &App<P>, skus: Vec<SkuId>, is_row: impl Fn(&Sku) -> bool, mut see: impl FnMut(LockedSku<'_>)) {
    let mut skus = skus.into_iter().peekable();
    while skus.peek().is_some() {
        let (inventory, mut looks) = (app.port.inventory(), 0);
        while let Some(id) = skus.next_if(|_| looks < SKUS_PER_LOCK as usize) {
            looks += 1;
            if let Some(seen) = inventory.sku(id).filter(|sku| is_row(sku)).and_then(|sku| LockedSku::of(&inventory, sku)) {
                looks += seen.under.len();
                see(seen);
            }
        }
    }
}

/// A SKU, borrowed while the state is locked.
struct LockedSku<'a> {
    inventory: &'a Inventory,
    sku: &'a Sku,
    /// The SKU's availability for buyers.
    offer: SkuView,
    under: Vec<&'a Sku>,
}

impl<'a> LockedSku<'a> {
    fn of(inventory: &'a Inventory, sku: &'a Sku) -> Option<Self> {
        let under = inventory.skus_under(sku.id).into_iter().filter_map(|id| inventory.sku(id)).collect();
        Some(Self { inventory, sku, offer: inventory.offer(sku.id)?, under })
    }

    fn has_text(&self, text: &str) -> bool {
        survey::matches(&[self.sku], text) || self.under.iter().any(|inner| survey::matches(&[self.sku, *inner], text))
    }

    fn timing(&self, now: Stamp) -> Timing {
        let goods = self.under.iter().filter(|sku| !sku.settings.options.is_sale());
        goods.map(|sku| Timing::of(self.inventory, sku.id, now)).min().unwrap_or_else(|| Timing::of(self.inventory, self.sku.id, now))
    }

    fn goods(&self) -> u32 {
        self.under.iter().chain([&self.sku]).map(|sku| u32::from(!sku.settings.options.is_sale())).sum()
    }

    /// The available units; `None` if the stock is unlimited.
    fn left(&self) -> Option<u64> {
        (!is_unlimited(&self.offer, self.inventory)).then(|| self.offer.available())
    }

    /// Adds this SKU to `totals`. If it is a sale whose goods are listed too (`has_goods_beside`), skips its units, or they
    /// would count twice.
    fn add_to(&self, totals: &mut SkuTotals, phase: SkuPhase, has_goods_beside: bool) {
        totals.sales += u64::from(self.offer.is_sale);
        if !(self.offer.is_sale && has_goods_beside) {
            totals.goods += u64::from(self.goods());
            totals.held = totals.held.saturating_add(self.sku.held);
            totals.confirmed = totals.confirmed.saturating_add(self.sku.confirmed);
            if phase != SkuPhase::Ended {
                totals.left = totals.left.zip(self.left()).map(|(sum, left)| sum.saturating_add(left));
            }
        }
    }

    fn key(&self, sort: Option<SkuSort>, timing: Timing) -> Key {
        let (sku, left) = (self.sku, self.left().unwrap_or(u64::MAX));
        let number = match sort {
            None => {
                let [group, distance] = timing.rank();
                return ([group, distance, u64::from(!sku.id.0)], String::new(), sku.id);
            }
            Some(SkuSort::Name) => return ([0; 3], sku.name.as_str().to_lowercase(), sku.id),
            Some(SkuSort::Changed) => sku.changed_at.0,
            Some(SkuSort::Opens) => self.offer.opens_at.map_or(0, |at| at.0),
            Some(SkuSort::Total) => left.saturating_add(sku.held).saturating_add(sku.confirmed),
            Some(SkuSort::Confirmed) => sku.confirmed,
            Some(SkuSort::Held) => sku.held,
            Some(SkuSort::Left) => left,
            Some(_) => 0,
        };
        ([number, 0, 0], String::new(), sku.id)
    }

    fn row(&self, now: Stamp) -> SkuRow {
        let Self { inventory, sku, offer, .. } = self;
        let mut row = SkuRow::new(survey::to_api(sku, inventory, now), self.left());
        (row.is_sale, row.goods, row.closes_at) = (offer.is_sale, self.goods(), offer.closes_at.map(|at| Time(at.0)));
        row.sale = sku.settings.options.sale().and_then(|sale| Some(inventory.sku(sale)?.name.as_str().to_owned()));
        row.seating = seating::own(sku, inventory);
        row.halt = crate::skus::halt::to_api(inventory, sku.id);
        row.call_off = crate::skus::call_off::progress::state(inventory, sku.id, now);
        row.presale = self.presale(now).map(str::to_owned);
        let board = inventory.board(sku.id).filter(|board| !board.ended);
        row.line = board.map(|board| if board.terms.order.draw_at().is_some() { LineOrder::Draw } else { LineOrder::Arrival });
        row
    }

    /// The name of the first presale that is running now for this SKU.
    fn presale(&self, now: Stamp) -> Option<&'a str> {
        let top = self.inventory.sku(*self.inventory.path(self.sku.id).last()?).filter(|_| !self.offer.stopped)?;
        phase::presale(top, now).filter(|name| self.offer.is_sale || self.inventory.presale_sells(name, self.sku.id))
    }
}
