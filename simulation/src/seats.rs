//! A hall, a train and a sale with a plan, beside the others. Visitors order seats in every way and return them, and an usher blocks some.
//! They are so small that they are often sold out. The oracle's [`SeatBook`] judges them, and their events bypass its ledger.

use std::cell::RefCell;
use std::ops::Range;
use std::time::Duration;

use futures_util::future::join_all;
use holdfast_client::api::{
    ChangeEvent, NewAdjustment, NewLine, NewPlan, OrderInfo, OrderStatus, PlanRow, PlanSummary, Problem, ProblemType, ReturnLine, SeatMap,
    paths,
};
use holdfast_client::oracle::{self, SeatBook};
use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::call::{Answer, Call};
use crate::cluster::host;
use crate::limits::{ASKED_WITHIN, ATTEMPT_WITHIN, BLOCK_PAUSE_MS, LARGEST_PARTY, QUIET_WITHIN, RETRY_PAUSE_MS, TICKET_HOLD_MS, VISITORS};
use crate::shopkeeper::Shopkeeper;
use crate::trace;

/// A SKU with a plan.
struct Venue {
    sku: &'static str,
    /// The goods under it. Without any it is no sale.
    goods: &'static [&'static str],
    stops: &'static [&'static str],
}

static VENUES: [Venue; 3] = [
    Venue { sku: "seated-hall", goods: &[], stops: &[] },
    Venue { sku: "seated-train", goods: &[], stops: &["Ash", "Birch", "Cedar", "Elm"] },
    Venue { sku: "seated-arena", goods: &["seated-adult", "seated-child"], stops: &[] },
];

/// The plan of all venues: the name and the seats of each row. An aisle cuts the second one.
const ROWS: [(&str, Range<u32>); 3] = [("A", 1..6), ("B", 1..3), ("B", 3..6)];

/// Makes the numbers drawn here independent of those for the rest of the plan.
const STREAM: u64 = 0x7365_6174_7300_0000;

pub(crate) struct Theatre<'a> {
    shop: &'a Shopkeeper,
    random: RefCell<SmallRng>,
    book: RefCell<SeatBook>,
}

/// Whether a line of the feed is about these venues.
pub(crate) fn is_of_the_theatre(event: &str) -> bool {
    event.contains("\"seated-")
}

fn rows() -> Vec<PlanRow> {
    ROWS.into_iter().map(|(name, seats)| PlanRow::new(name, seats.map(|seat| seat.to_string()).collect())).collect()
}

impl Venue {
    /// The request bodies that create it and its goods.
    fn creations(&self, plan: &str) -> Vec<Value> {
        let goods = |sku: &str| json!({ "sku": sku, "hold_ttl_ms": TICKET_HOLD_MS, "late_confirm": "reacquire" });
        let mut bodies = vec![if self.goods.is_empty() { goods(self.sku) } else { json!({ "sku": self.sku, "kind": "sale" }) }];
        bodies[0]["plan"] = plan.into();
        if !self.stops.is_empty() {
            bodies[0]["stops"] = json!(self.stops);
        }
        for sku in self.goods {
            let mut body = goods(sku);
            body["sale"] = self.sku.into();
            bodies.push(body);
        }
        bodies
    }
}

impl<'a> Theatre<'a> {
    /// Adds the plan, which raises the cluster's level, and creates the venues.
    pub(crate) async fn open(shop: &'a Shopkeeper) -> Result<Self, String> {
        let theatre = Self { shop, random: SmallRng::seed_from_u64(shop.seed ^ STREAM).into(), book: RefCell::default() };
        let add = Call::post(paths::PLANS, &json!(NewPlan::new(rows()))).admin();
        let plan: PlanSummary = shop.until("the plan", QUIET_WITHIN, async || theatre.get(&add).await).await?;
        for venue in &VENUES {
            for body in venue.creations(&plan.id) {
                shop.until("a SKU with seats", QUIET_WITHIN, async || shop.create(&body).await).await?;
            }
            let mut book = theatre.book.borrow_mut();
            book.map(venue.sku, &rows(), venue.stops);
            for goods in venue.goods {
                book.goods(goods, venue.sku);
            }
        }
        Ok(theatre)
    }

    /// Lets visitors and usher work while buyers come.
    pub(crate) async fn run(&self) {
        let until = Instant::now() + self.shop.plan.load;
        tokio::join!(join_all((0..VISITORS).map(|number| self.come(number, until))), self.block(until));
    }

    /// Judges a node's feed, which ends after the last answer.
    pub(crate) fn check_feed<'f>(&self, events: impl Iterator<Item = &'f str>) -> Result<(), String> {
        let events: Result<Vec<ChangeEvent>, _> = events.filter(|data| is_of_the_theatre(data)).map(serde_json::from_str).collect();
        let judgement = self.book.borrow().judge(&events.map_err(|error| format!("an invalid event of seats: {error}"))?);
        judgement.violations.first().map_or(Ok(()), |violation| Err(format!("{:?}: seats: {}", violation.invariant, violation.told)))
    }

    /// Each order has a new buyer. A visitor keeps one confirmed order, and cancels it for the next.
    async fn come(&self, number: u32, until: Instant) {
        let mut kept = None;
        for turn in (0..u32::MAX).take_while(|_| Instant::now() < until) {
            if let Some(sold) = self.visit(&format!("visitor-{number}-{turn}")).await
                && let Some(old) = kept.replace(sold)
            {
                self.return_one(&old, "cancel").await;
                self.step(&old, "cancel", "seats-cancelled").await;
            }
            sleep(Duration::from_millis(self.number(0..self.shop.plan.pace_ms))).await;
        }
    }

    /// Returns the order if it is confirmed, and no part of it was returned.
    async fn visit(&self, key: &str) -> Option<OrderInfo> {
        let (lines, way) = self.wish(&VENUES[self.below(VENUES.len())]).await;
        self.book.borrow_mut().ask(key, key, &lines);
        let body = json!({ "buyer": key, "lines": lines, "confirm": self.below(3) == 0 });
        let call = Call::post(paths::ORDERS, &body).header("idempotency-key", key);
        let note = |answer: &Answer| {
            self.book.borrow_mut().answered(key, oracle::Answer { status: answer.status, replayed: false, body: answer.body.as_bytes() });
        };
        let answer = self.insist(&call, &note).await?;
        let order: Option<OrderInfo> = serde_json::from_str(&answer.body).ok().filter(|_| answer.status < 300);
        self.shop.progress.count(if order.is_some() { way } else { "seats-refused" });
        let order = order?;
        if self.below(4) == 0 {
            self.insist(&call, &note).await;
        }
        match (order.status, self.below(5)) {
            (OrderStatus::Held, 0) => {
                self.return_one(&order, "release").await;
                self.step(&order, "release", "seats-released").await;
                None
            }
            (OrderStatus::Held, 1 | 2) => {
                sleep(Duration::from_millis(TICKET_HOLD_MS + self.number(0..TICKET_HOLD_MS))).await;
                self.step(&order, "confirm", "seats-confirmed-late").await
            }
            (OrderStatus::Held, _) => self.step(&order, "confirm", "seats-confirmed").await,
            (status, _) => (status == OrderStatus::Confirmed).then_some(order),
        }
    }

    /// The lines of one party, and the name of this way to order.
    async fn wish(&self, venue: &Venue) -> (Vec<NewLine<'static>>, &'static str) {
        let size = self.random.borrow_mut().random_range(1..=LARGEST_PARTY);
        let mut lines: Vec<NewLine<'static>> = match *venue.goods {
            [adult, child] if size > 1 => vec![NewLine::new(adult, 1), NewLine::new(child, size - 1)],
            _ => vec![NewLine::new(venue.goods.first().copied().unwrap_or(venue.sku), size)],
        };
        let mut journey = String::new();
        if !venue.stops.is_empty() {
            let from = self.below(venue.stops.len() - 1);
            let [from, to] = [from, from + 1 + self.below(venue.stops.len() - 1 - from)].map(|stop| venue.stops[stop]);
            (lines[0].from, lines[0].to, journey) = (Some(from.into()), Some(to.into()), format!("&from={from}&to={to}"));
            let call = Call::get(format!("/v1/skus/{}/availability?consistency=linearizable{journey}", venue.sku));
            if let Some(availability) = self.get(&call).await {
                self.book.borrow_mut().counted(availability);
            }
        }
        let way = match self.below(5) {
            0 => {
                for line in &mut lines {
                    line.apart = true;
                }
                "seats-apart"
            }
            1 | 2 => {
                let map = self.look(venue, &journey).await.unwrap_or_default();
                let mut seats = self.shuffled_seats(|seat| map.free.contains(seat)).into_iter().map(|(_, name)| name.into());
                for line in &mut lines {
                    line.seats = seats.by_ref().take(line.quantity as usize).collect();
                }
                "seats-chosen"
            }
            _ => "seats-best",
        };
        (lines, way)
    }

    /// The numbers and full names of all seats in any order, but the `wanted` ones first.
    fn shuffled_seats(&self, wanted: impl Fn(usize) -> bool) -> Vec<(usize, String)> {
        let rows = rows();
        let mut seats: Vec<_> = rows.iter().flat_map(|row| row.seats.iter().map(move |seat| row.full_name(seat))).enumerate().collect();
        seats.shuffle(&mut *self.random.borrow_mut());
        seats.sort_by_key(|(number, _)| !wanted(*number));
        seats
    }

    /// The order after a step that succeeded. That counts as `act`.
    async fn step(&self, order: &OrderInfo, word: &str, act: &'static str) -> Option<OrderInfo> {
        let body = if word == "cancel" && self.below(2) == 0 { json!({ "any_age": true }) } else { json!({}) };
        self.change(&Call::post(format!("{}/{}/{word}", paths::ORDERS, order.id), &body), act).await
    }

    /// Returns one seat of a party, by name or the last of its line.
    async fn return_one(&self, order: &OrderInfo, word: &str) {
        if order.lines.iter().map(|line| line.quantity).sum::<u32>() < 2 {
            return;
        }
        let line = &order.lines[self.below(order.lines.len())];
        let mut returned = ReturnLine::new(line.sku.as_str(), 1);
        returned.seats = line.seats.get(self.below(line.seats.len() + 1)).map(|seat| seat.as_str().into()).into_iter().collect();
        let call = Call::post(format!("{}/{}/{word}", paths::ORDERS, order.id), &json!({ "lines": [returned] }));
        self.book.borrow_mut().ask_return(&order.id, &[returned]);
        self.change(&call.header("idempotency-key", order.id.as_str()), "seat-returned").await;
    }

    async fn change(&self, call: &Call, act: &'static str) -> Option<OrderInfo> {
        let order: OrderInfo = self.get(call).await?;
        self.book.borrow_mut().shown(order.clone());
        self.shop.progress.count(act);
        Some(order)
    }

    /// Blocks a seat that a map has shown as free, and unblocks it at the next visit. Visitors may be faster.
    async fn block(&self, until: Instant) {
        for turn in (0..usize::MAX).take_while(|_| Instant::now() < until) {
            sleep(Duration::from_millis(self.number(BLOCK_PAUSE_MS))).await;
            let venue = &VENUES[turn % VENUES.len()];
            let Some(SeatMap { free, blocked: Some(blocked), .. }) = self.look(venue, "").await else { continue };
            let blocks = blocked.count() == 0;
            let among = if blocks { free } else { blocked };
            let seats = vec![self.shuffled_seats(|seat| among.contains(seat)).swap_remove(0).1];
            let body = if blocks { NewAdjustment::block(seats, "camera") } else { NewAdjustment::unblock(seats, "no camera") };
            let call = Call::post(format!("/v1/skus/{}/adjustments", venue.sku), &json!(body)).admin();
            if self.get::<Value>(&call.header("idempotency-key", format!("usher-{turn}"))).await.is_some() {
                self.shop.progress.count(if blocks { "seat-blocked" } else { "seat-unblocked" });
            }
        }
    }

    /// Reads a map with its blocked seats. `query` goes on with `&`.
    async fn look(&self, venue: &Venue, query: &str) -> Option<SeatMap> {
        let map: SeatMap = self.get(&Call::get(format!("/v1/skus/{}/map?blocked=true{query}", venue.sku))).await?;
        self.book.borrow_mut().looked(map.clone());
        Some(map)
    }

    /// The body of a success.
    async fn get<T: DeserializeOwned>(&self, call: &Call) -> Option<T> {
        let answer = self.insist(call, &|_: &Answer| {}).await.filter(|answer| answer.status < 300)?;
        let invalid = |error: &serde_json::Error| self.shop.progress.violation(format!("invalid answer to {call:?}: {error}"));
        serde_json::from_str(&answer.body).inspect_err(invalid).ok()
    }

    /// A definite answer of any node, if one comes in time. `note` gets the answer to each attempt. No call here is wrong in itself.
    async fn insist(&self, call: &Call, note: &dyn Fn(&Answer)) -> Option<Answer> {
        let until = Instant::now() + ASKED_WITHIN;
        while Instant::now() < until {
            let asked = self.shop.directory.draw(&mut self.random.borrow_mut());
            if let Ok(answer) = call.ask(&host(asked), ATTEMPT_WITHIN).await {
                trace::log(format_args!("node {asked} answers the theatre with {}", answer.status));
                note(&answer);
                if matches!(answer.status, 400 | 422 | 500) {
                    self.shop.progress.violation(format!("{call:?} comes to {answer:?}"));
                }
                let problem: Problem = serde_json::from_str(&answer.body).unwrap_or_default();
                let is_final =
                    !problem.retry_may_help() && problem.certainly_no_effect() && problem.kind() != Some(ProblemType::OlderMember);
                if answer.status < 300 || is_final {
                    return Some(answer);
                }
            }
            sleep(Duration::from_millis(self.number(RETRY_PAUSE_MS))).await;
        }
        None
    }

    fn number(&self, range: Range<u64>) -> u64 {
        self.random.borrow_mut().random_range(range)
    }

    fn below(&self, bound: usize) -> usize {
        self.random.borrow_mut().random_range(0..bound)
    }
}
