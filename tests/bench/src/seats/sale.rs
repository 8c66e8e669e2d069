//! One sale of seats on a new cluster, whose leader is killed when buyers have asked for a quarter of them.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::net::SocketAddr;
use std::ops::Range;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::api::{ChangeEvent, NewLine, OrderInfo, paths};
use holdfast_client::oracle::{self, SeatBook};
use holdfast_harness::cluster::Cluster;
use holdfast_harness::http::{self, Call};
use holdfast_harness::limits::SALE_WITHIN;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;
use holdfast_harness::{checks, feed, operator, wait};
use serde_json::json;

use super::plans::Shape;
use crate::crowd::{self, Caller};

/// What one buyer wants.
pub(super) struct Party {
    pub(super) venue: u32,
    pub(super) size: u32,
    pub(super) legs: Range<u32>,
}

/// Halls or trains of one plan, and their buyers in the order in which they come.
pub(super) struct Sale {
    pub(super) shape: Shape,
    pub(super) venues: u32,
    /// Empty for halls.
    pub(super) stops: Vec<String>,
    pub(super) parties: Vec<Party>,
}

/// What came of a sale.
#[derive(Default)]
pub(super) struct Sold {
    /// In the order of the log, each with its index.
    pub(super) orders: Vec<(u64, OrderInfo)>,
    /// Legs of seats.
    pub(super) legs: u64,
    /// The lowest index at which a pair was refused.
    pub(super) first_refused_pair: Option<u64>,
    acknowledged: usize,
    /// Requests in the log that made no order. Retries after the kill are among them.
    logged_refusals: u64,
    last_order_after: Duration,
    last_answer_after: Duration,
}

impl Party {
    pub(super) fn legs_of_seats(&self) -> u64 {
        u64::from(self.size) * self.legs.len() as u64
    }
}

fn name_of(venue: u32) -> String {
    format!("venue-{venue}")
}

impl Sale {
    /// Legs of seats.
    pub(super) fn capacity(&self) -> u64 {
        u64::from(self.venues) * u64::from(self.shape.seats()) * (self.stops.len().max(2) as u64 - 1)
    }

    /// Fails unless the feed has exactly the acknowledged orders, no seat twice, and every party together.
    pub(super) async fn run(&self, turn: &Turn, program: &str) -> Result<Sold> {
        let mut cluster = Cluster::start(turn, ClusterOptions::new(program)).await?;
        let (book, sold) = (RefCell::new(self.open(&cluster).await?), RefCell::new(Sold::default()));
        let (nodes, buyers, wanted, began) = (cluster.apis(), u32::try_from(self.parties.len())?, Cell::new(0), Instant::now());
        let buying = crowd::each(&nodes, 0..buyers, async |caller, buyer| {
            wanted.set(wanted.get() + self.parties[buyer as usize].legs_of_seats());
            self.buy(caller, buyer, began, (&book, &sold)).await
        });
        let killing = async {
            let leader = cluster.leader().await?;
            while wanted.get() < self.capacity() / 4 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            cluster.kill(leader).await.map(|()| leader)
        };
        let ((), killed) = tokio::try_join!(buying, killing)?;
        let (book, mut sold) = (book.into_inner(), sold.into_inner());
        sold.last_answer_after = began.elapsed();
        let survivors: Vec<(u64, SocketAddr)> =
            cluster.ids().into_iter().filter(|id| *id != killed).map(|id| (id, cluster.admin(id))).collect();
        sold.judge(&book, &survivors).await?;
        cluster.end().await.map(|()| sold)
    }

    /// Creates the venues, and waits until every node has them.
    async fn open(&self, cluster: &Cluster) -> Result<SeatBook> {
        let (plan, rows, mut book) = (self.shape.add(cluster.admin(1)).await?, self.shape.plan(), SeatBook::default());
        let stops: Vec<&str> = self.stops.iter().map(String::as_str).collect();
        for sku in (0..self.venues).map(name_of) {
            let mut body = json!({ "sku": sku, "plan": plan });
            if !stops.is_empty() {
                body["stops"] = json!(stops);
            }
            operator::create_sku_with(cluster.admin(1), &body).await?;
            book.map(&sku, &rows, &stops);
        }
        let last = Call::get(format!("/v1/skus/{}/availability", name_of(self.venues - 1)));
        for api in cluster.apis() {
            wait::until("the venues", SALE_WITHIN, async || http::call(api, &last).await.ok().filter(|answer| answer.status == 200))
                .await?;
        }
        Ok(book)
    }

    async fn buy(
        &self,
        caller: &mut Caller<'_>,
        buyer: u32,
        began: Instant,
        (book, sold): (&RefCell<SeatBook>, &RefCell<Sold>),
    ) -> Result<()> {
        let (party, name) = (&self.parties[buyer as usize], format!("buyer-{buyer}"));
        let mut line = NewLine::new(name_of(party.venue), party.size);
        [line.from, line.to] =
            [party.legs.start, party.legs.end].map(|stop| self.stops.get(stop as usize).map(|stop| stop.as_str().into()));
        let order = Call::post(paths::ORDERS, &json!({ "buyer": name, "lines": [line], "confirm": true })).header("idempotency-key", &name);
        let answer = caller.ask(&order).await?;
        let (mut book, mut sold) = (book.borrow_mut(), sold.borrow_mut());
        match answer.problem().as_deref() {
            None if answer.status / 100 == 2 => {
                // The book gets no refusals: it would scan a map for each.
                book.ask(&name, &name, &[line]);
                book.answered(&name, oracle::Answer { status: answer.status, replayed: false, body: &answer.body });
                sold.acknowledged += 1;
                sold.legs += party.legs_of_seats();
                sold.last_order_after = began.elapsed();
            }
            Some("sold-out" | "insufficient-stock" | "not-together") if party.size == 2 => {
                let index = answer.json()?["index"].as_u64().context("a refusal without an index")?;
                sold.first_refused_pair = Some(sold.first_refused_pair.map_or(index, |first| first.min(index)));
            }
            Some("sold-out" | "insufficient-stock" | "not-together") => {}
            _ => bail!("{name} got {answer:?}"),
        }
        Ok(())
    }
}

/// All events so far.
pub(super) async fn whole_feed(admin: SocketAddr) -> Result<Vec<ChangeEvent>> {
    let (end, mut events) = (checks::end_of_feed(admin).await?, Vec::new());
    let reading = feed::read_until(admin, &end, |event| events.push(event.clone()));
    tokio::time::timeout(SALE_WITHIN, reading).await.context("the feed does not end")??;
    Ok(events)
}

impl Sold {
    /// Reads the feed of a node that has survived, and the counts of all those. The leader died before the seats got scarce.
    async fn judge(&mut self, book: &SeatBook, survivors: &[(u64, SocketAddr)]) -> Result<()> {
        let events = whole_feed(survivors[0].1).await?;
        let judgement = book.judge(&events);
        ensure!(judgement.holds(), "{judgement}");
        self.orders = events.iter().filter_map(|event| Some((event.index, event.change.order()?.clone()))).collect();
        let (orders, acknowledged) = (self.orders.len(), self.acknowledged);
        ensure!(orders == acknowledged, "the feed has {orders} orders, and {acknowledged} were acknowledged");
        for &(id, admin) in survivors {
            let metrics = http::call(admin, &Call::get("/metrics")).await?;
            let logged: u64 = metrics.sample("holdfast_batch_requests_sum").context("no count of logged requests")?;
            self.logged_refusals += logged.saturating_sub(self.orders.iter().filter(|(_, order)| order.node == id).count() as u64);
        }
        checks::replicas_agree(&survivors.iter().map(|(_, admin)| *admin).collect::<Vec<_>>()).await
    }

    /// Fails unless the log has fewer refusals than orders.
    pub(super) fn ensure_quiet(&self) -> Result<()> {
        ensure!(self.logged_refusals < self.orders.len() as u64, "the log has no fewer refusals than orders");
        Ok(())
    }
}

impl fmt::Display for Sold {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { acknowledged, logged_refusals, last_order_after, last_answer_after, .. } = self;
        write!(f, "{acknowledged} orders, the last after {last_order_after:.1?} with the leader killed; all buyers know after ")?;
        write!(f, "{last_answer_after:.1?}; no seat twice, every party together; {logged_refusals} logged refusals")
    }
}
