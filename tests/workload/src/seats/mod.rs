//! A hall, a train and a sale with a plan are sold, returned and sold again, while an usher blocks seats. They are so small that they are
//! often sold out. The oracle judges the calls as it does all others, and its [`SeatBook`] judges the seats.
//!
//! | module | holds |
//! |---|---|
//! | `visitor` | orders and all their steps |
//! | `line` | a line over a sale with a plan |

mod line;
mod visitor;

use std::cell::RefCell;

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{NewAdjustment, NewPlan, PlanRow, SeatMap, paths};
use holdfast_client::oracle::SeatBook;
use serde_json::json;

pub(crate) use self::line::SeatLine;
pub use self::visitor::VISITOR;
use crate::closing::Feed;
use crate::{Actor, NO_LIMIT, Request, Ware, lock};

/// A part of the name of every SKU that has seats.
pub(crate) const SEATED: &str = "seated-";

/// The SKU of the hall.
pub const HALL: &str = "seated-hall";

/// The SKU of the only hall at which a late payment may get other seats.
pub const RESEATING_HALL: &str = "aside-seated-checkout";

const VISITORS: u32 = 8;

/// A SKU with a plan.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Venue<'a> {
    pub(crate) sku: &'a str,
    pub(crate) is_sale: bool,
    /// The name of each row, and the numbers of its first and last seat. An aisle cuts a row that is named twice.
    pub(crate) rows: &'a [(&'a str, u32, u32)],
    pub(crate) stops: &'a [&'a str],
}

const VENUES: [Venue<'static>; 3] = [
    Venue { sku: HALL, is_sale: false, rows: &[("A", 1, 7), ("B", 1, 4), ("B", 5, 8), ("C", 1, 7)], stops: &[] },
    Venue { sku: "seated-train", is_sale: false, rows: &[("1", 1, 4), ("2", 1, 4)], stops: &["Ash", "Birch", "Cedar", "Elm", "Fir"] },
    Venue { sku: "seated-arena", is_sale: true, rows: &[("A", 1, 8), ("B", 1, 2), ("B", 3, 5)], stops: &[] },
];

/// What the visitors of some venues asked for and heard.
#[derive(Debug)]
pub(crate) struct Theatre {
    actor: Actor,
    pub(crate) book: RefCell<SeatBook>,
}

impl Venue<'_> {
    fn plan(&self) -> Vec<PlanRow> {
        self.rows.iter().map(|(name, first, last)| PlanRow::new(*name, (*first..=*last).map(|seat| seat.to_string()).collect())).collect()
    }

    /// The full names of its seats, by their numbers.
    pub(crate) fn seats(&self) -> Vec<String> {
        self.plan().iter().flat_map(|row| row.seats.iter().map(|seat| row.full_name(seat))).collect()
    }

    /// The goods under it.
    pub(crate) fn goods(&self) -> Vec<String> {
        ["adult", "child"].iter().filter(|_| self.is_sale).map(|kind| format!("{}-{kind}", self.sku)).collect()
    }
}

impl Theatre {
    pub(crate) async fn open(actor: &Actor) -> Result<Self> {
        Self::of(actor, &VENUES, actor.scale.ticket_hold_ms).await
    }

    pub(crate) async fn of(actor: &Actor, venues: &[Venue<'_>], hold_ms: u64) -> Result<Self> {
        let theatre = Self { actor: actor.fork(), book: RefCell::default() };
        try_join_all(venues.iter().map(|venue| theatre.build(venue, hold_ms))).await?;
        Ok(theatre)
    }

    async fn build(&self, venue: &Venue<'_>, hold_ms: u64) -> Result<()> {
        let (actor, sku, seats) = (&self.actor, venue.sku, venue.seats().len() as u64);
        let plan = actor.must(&Request::post(paths::PLANS, &json!(NewPlan::new(venue.plan()))).admin()).await?;
        let (name, goods) = (actor.recorder.name(sku), |sku: &str, stock| Ware::goods(sku, stock, hold_ms).confirms_late());
        let own = if venue.stops.is_empty() {
            lock(&actor.notes).sales.put_hall(name);
            if venue.is_sale { Ware::sale(sku, seats) } else { goods(sku, seats) }
        } else {
            lock(&actor.notes).sales.put_train(name);
            goods(sku, NO_LIMIT).with("stops", venue.stops)
        };
        // Its checkouts ask for times around the longest hold, and a run cannot wait an hour for their end.
        let own = if sku == RESEATING_HALL { own.with("max_hold_ttl_ms", hold_ms) } else { own };
        let mut wares = vec![own.with("plan", plan["id"].clone())];
        self.book.borrow_mut().map(sku, &venue.plan(), venue.stops);
        for under in venue.goods() {
            self.book.borrow_mut().goods(&under, sku);
            wares.push(goods(&under, NO_LIMIT).under(sku));
        }
        actor.stock(&wares).await
    }

    pub(crate) async fn play(&self) -> Result<()> {
        tokio::try_join!(try_join_all((0..VISITORS).map(|number| self.come(number))), self.usher())?;
        for Venue { sku, .. } in VENUES {
            self.actor.holds_end(sku).await?;
            self.look(sku, "&consistency=linearizable").await?;
        }
        Ok(())
    }

    pub(crate) fn check(&self, feed: &Feed) -> Result<()> {
        let book = self.book.borrow();
        let judgement = book.judge(&feed.seats.iter().filter(|event| book.concerns(event)).cloned().collect::<Vec<_>>());
        ensure!(judgement.holds(), "{judgement}");
        Ok(())
    }

    /// Blocks seats that a map has shown as free, and unblocks them at the next visit. Visitors may be faster.
    async fn usher(&self) -> Result<()> {
        let (actor, mut turn) = (&self.actor, 0);
        while actor.turn(1..10).await {
            turn += 1;
            let (venue, key) = (&VENUES[turn % VENUES.len()], format!("usher-{turn}"));
            let Some(SeatMap { free, blocked: Some(blocked), .. }) = self.look(venue.sku, "").await? else { continue };
            let (blocks, names) = (blocked.count() == 0, venue.seats());
            let mut seats = actor.shuffled(if blocks { free } else { blocked }.iter().map(|seat| names[seat].clone()));
            seats.truncate(actor.number(1..=2));
            let units = if venue.stops.is_empty() { i64::try_from(seats.len())? } else { 0 };
            let (body, delta, act) = match blocks {
                _ if seats.is_empty() => continue,
                true => (NewAdjustment::block(seats, "camera"), -units, "seats blocked"),
                false => (NewAdjustment::unblock(seats, "no camera"), units, "seats unblocked"),
            };
            let request = actor.adjustment(venue.sku, delta, &key, json!(body));
            let Some(answer) = actor.repeat(&request, false).await? else { continue };
            ensure!(answer.is_ok() || answer.is("seat-taken"), "{request:?} gets {answer:?}");
            actor.count(if answer.is_ok() { act } else { "refused: a block" });
        }
        Ok(())
    }

    /// Reads a map with its blocked seats. `query` goes on with `&`. `None` from a node that does not have the SKU yet.
    pub(crate) async fn look(&self, sku: &str, query: &str) -> Result<Option<SeatMap>> {
        let answer = self.actor.insist(&Request::get(format!("/v1/skus/{sku}/map?blocked=true{query}"))).await?;
        if answer.is("unknown-sku") {
            return Ok(None);
        }
        let map: SeatMap = answer.expect(200)?;
        self.book.borrow_mut().looked(map.clone());
        Ok(Some(map))
    }
}
