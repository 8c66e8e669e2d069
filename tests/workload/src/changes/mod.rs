//! Orders are replaced, paid and returned at several nodes at once, while two warehouse jobs set the stock and plans come and go. Its SKUs
//! bypass the oracle's ledger. The oracle's [`SeatBook`](holdfast_client::oracle::SeatBook) judges the seats, and `judge` all the rest.
//!
//! | module | holds |
//! |---|---|
//! | `customer` | an order, and the race of its replacements, its payments and its return |
//! | `wishes` | the lines of new orders and of replacements |
//! | `warehouse` | stock that is set by compare-and-set |
//! | `plans` | plans that are removed and added again |
//! | `judge` | the calls against the feed |

mod customer;
mod judge;
mod plans;
mod warehouse;
mod wishes;

use std::cell::{Cell, RefCell};

use anyhow::Result;
use futures_util::future::try_join_all;
use holdfast_client::api::OrderInfo;

use self::judge::Call;
use crate::closing::Feed;
use crate::seats::{Theatre, Venue};
use crate::{Actor, Answer, Request, Ware};

/// A part of the name of each of its SKUs.
pub(crate) const CHANGED: &str = "-changed-";

/// A sale. The name of a sale begins the names of its goods.
const SHOES: &str = "aside-changed-shoes";
const SIZES: [&str; 2] = ["aside-changed-shoes-42", "aside-changed-shoes-43"];
/// The sale's limit. No buyer has two orders, so no request may be refused for it.
const PAIRS: u32 = 3;
/// Enough units for slices.
const SOCKS: &str = "aside-changed-socks";

/// The first stock of each SKU without seats.
const STOCKS: [(&str, u64); 4] = [(SHOES, 12), (SIZES[0], 6), (SIZES[1], 6), (SOCKS, 150)];

const VENUES: [Venue<'static>; 3] = [
    Venue { sku: "aside-changed-seated-hall", is_sale: false, rows: &[("A", 1, 5), ("B", 1, 3), ("B", 4, 6)], stops: &[] },
    Venue { sku: "aside-changed-seated-arena", is_sale: true, rows: &[("A", 1, 6), ("B", 1, 4)], stops: &[] },
    Venue {
        sku: "aside-changed-seated-train",
        is_sale: false,
        rows: &[("1", 1, 3), ("2", 1, 3)],
        stops: &["Ash", "Birch", "Cedar", "Elm"],
    },
];

const CUSTOMERS: u32 = 4;

/// Most orders that are placed at the opening, to be changed at any age.
const VETERANS: usize = 12;

/// Orders that each member is asked for in the end.
const READ_AGAIN: usize = 24;

#[derive(Debug)]
pub(crate) struct Changes {
    actor: Actor,
    theatre: Theatre,
    veterans: RefCell<Vec<OrderInfo>>,
    calls: RefCell<Vec<Call>>,
    keys: Cell<u64>,
}

impl Changes {
    pub(crate) async fn open(actor: &Actor) -> Result<Self> {
        let hold_ms = actor.scale.ticket_hold_ms;
        let wares = STOCKS.map(|(sku, stock)| match sku {
            SHOES => Ware::sale(sku, stock).limit(PAIRS),
            SOCKS => Ware::goods(sku, stock, hold_ms),
            _ => Ware::goods(sku, stock, hold_ms).under(SHOES),
        });
        let (theatre, ()) = tokio::try_join!(Theatre::of(actor, &VENUES, hold_ms), actor.stock(&wares))?;
        let changes = Self { actor: actor.fork(), theatre, veterans: RefCell::default(), calls: RefCell::default(), keys: Cell::new(0) };
        let veterans = try_join_all((0..actor.scale.veterans.min(VETERANS)).map(|_| changes.buy(true))).await?;
        changes.veterans.borrow_mut().extend(veterans.into_iter().flatten());
        Ok(changes)
    }

    pub(crate) async fn play(&self) -> Result<()> {
        let customers = try_join_all((0..CUSTOMERS).map(|_| self.come()));
        tokio::try_join!(customers, self.sync_stock(), self.sync_stock(), Box::pin(plans::come_and_go(&self.actor))).map(drop)
    }

    /// Reads the counts, the maps and some replaced orders at a member.
    pub(crate) async fn settle(&self, node: u64) -> Result<()> {
        let replaced: Vec<String> = self.calls.borrow().iter().filter_map(|call| Some(call.replaces()?.to_owned())).collect();
        let orders = self.actor.shuffled(replaced).into_iter().take(READ_AGAIN).map(|id| format!("/v1/orders/{id}"));
        let reads = orders.map(Request::get).chain(stocks().map(|(sku, _)| warehouse::reading(sku)));
        try_join_all(reads.map(async |read| self.send(&read.at(node)).await)).await?;
        try_join_all(VENUES.iter().map(|venue| self.theatre.look(venue.sku, "&consistency=linearizable"))).await.map(drop)
    }

    pub(crate) fn check(&self, feed: &Feed) -> Result<()> {
        self.theatre.check(feed)?;
        judge::judge(&self.calls.borrow(), &feed.changes, &stocks().collect())
    }

    fn new_key(&self) -> String {
        format!("change-{}", self.keys.replace(self.keys.get() + 1))
    }

    /// Repeats a request until its answer is definite, and notes that for the judge. Sometimes a first attempt is given up early. `None` if
    /// the outcome stays unknown.
    async fn send(&self, request: &Request) -> Result<Option<Answer>> {
        let answer = self.actor.repeat_hastily(request).await?;
        self.calls.borrow_mut().push(Call::of(request, answer.as_ref()));
        Ok(answer)
    }
}

/// The SKUs that have a limited stock, with the first one.
fn stocks() -> impl Iterator<Item = (&'static str, u64)> {
    let halls = VENUES.iter().filter(|venue| venue.stops.is_empty());
    STOCKS.into_iter().chain(halls.map(|venue| (venue.sku, venue.seats().len() as u64)))
}
