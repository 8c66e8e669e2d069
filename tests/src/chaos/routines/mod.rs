//! F28 to F31, F33 to F39 and F43: what operators and shops do all the time, beside the faults of a round.
//!
//! A routine begins each of its acts during a fault. What it was promised is checked at once where that is possible, and again at the end of
//! the round. Only then does it count as fired.

mod backups;
mod certificates;
mod choices;
mod erasures;
mod fairness;
mod keys;
mod lines;
mod old_orders;
mod past;
mod payments;
mod presales;
mod restores;
mod seasons;
mod seats;
mod settings;

use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::api::{Change, Event, Order};
use holdfast_client::oracle::{Deed, Ledger, Sales, Terms};
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

pub use self::past::Past;
pub(super) use self::seats::VISITOR;
use super::authority::Authority;
use super::crowd::Crowd;
use super::fault::{FaultKind, Made};
use super::limits::{FORGETS_EVERY_MS, INSISTED_FOR, REMEMBERED_MS, SWEPT_WITHIN_MS};
use super::plan::Plan;
use super::recorder::Recorder;
use super::shop::Ware;
use super::site::Site;
use super::tally::Tally;
use crate::http::{self, Answer, Call};
use crate::limits::POLL_EVERY;
use crate::nodes::Node;
use crate::payments::Paid;
use crate::turn::Turn;

/// Problems below 500 after which the same request may succeed.
const PASSING: [&str; 2] = ["key-in-progress", "older-member"];

/// The routines of a round.
#[derive(Debug)]
pub struct Routines {
    plan: Plan,
    crowd: Arc<Crowd>,
    stop: watch::Receiver<bool>,
    authority: Option<Arc<Authority>>,
    command: backups::Operator,
}

/// What the routines did; `None` for those that the round does not have.
#[derive(Debug)]
pub struct Done {
    keys: Option<Result<Vec<keys::Revoked>>>,
    certificates: Option<Result<Vec<Made>>>,
    lines: Option<Result<Vec<fairness::Sale>>>,
    backups: Option<Result<Vec<backups::Taken>>>,
    payments: Option<Result<Vec<Paid>>>,
    presales: Option<(Vec<presales::Presale>, Result<()>)>,
    choices: Option<Result<Vec<choices::Sale>>>,
    old_orders: Option<Result<Vec<Made>>>,
    settings: Option<Result<Vec<Made>>>,
    seasons: Option<(Vec<seasons::Season>, Result<Vec<Made>>)>,
    erasures: Option<Result<Vec<erasures::Guest>>>,
    seats: Option<Result<seats::Record>>,
}

impl Routines {
    /// Those of this plan. They go on until `stop` is set.
    pub fn new(plan: &Plan, site: &Site, crowd: &Arc<Crowd>, stop: watch::Receiver<bool>) -> Routines {
        let (authority, command) = (site.protection.authority.clone(), backups::Operator::new(site));
        Routines { plan: plan.clone(), crowd: Arc::clone(crowd), stop, authority, command }
    }

    /// Returns when each has completed its last act.
    pub async fn run(&self, past: Past) -> Done {
        let (keys, certificates, lines, backups, payments, presales, choices, old_orders, settings, seasons, erasures, seats) = tokio::join!(
            self.if_planned(FaultKind::F28, keys::come_and_go(self)),
            self.if_planned(FaultKind::F29, certificates::renew(self)),
            self.if_planned(FaultKind::F30, lines::sell(self)),
            self.if_planned(FaultKind::F31, backups::take(self)),
            self.if_planned(FaultKind::F33, payments::pay(self)),
            self.if_planned(FaultKind::F34, presales::sell(self)),
            self.if_planned(FaultKind::F35, choices::sell(self)),
            self.if_planned(FaultKind::F36, old_orders::cancel(self, past.orders)),
            self.if_planned(FaultKind::F37, settings::change(self)),
            self.if_planned(FaultKind::F38, seasons::retire(self)),
            self.if_planned(FaultKind::F39, erasures::erase(self, past.guests)),
            self.if_planned(FaultKind::F43, seats::sell(self)),
        );
        Done { keys, certificates, lines, backups, payments, presales, choices, old_orders, settings, seasons, erasures, seats }
    }

    /// Boxed, because all routines together would not fit on a stack.
    fn if_planned<T>(&self, kind: FaultKind, routine: impl Future<Output = T>) -> impl Future<Output = Option<T>> {
        let routine = self.plan.has(kind).then(|| Box::pin(routine));
        async { Some(routine?.await) }
    }

    /// Pauses, and then waits for a fault if the round has any. Returns false when the round is over.
    async fn next_turn(&self, pause_ms: Range<u64>) -> bool {
        let due = Instant::now() + Duration::from_millis(rand::random_range(pause_ms));
        // A scrub itself waits for a routine.
        let has_faults = self.plan.faults().iter().any(|kind| *kind != FaultKind::F40);
        while !*self.stop.borrow() {
            if Instant::now() >= due && !(has_faults && self.crowd.is_calm()) {
                return true;
            }
            sleep(POLL_EVERY).await;
        }
        false
    }

    /// Creates a SKU from this request body.
    async fn create(&self, body: &Value) -> Result<()> {
        let (created, is_first) = self.insist_counting(admin, &Call::post("/v1/skus", body)).await?;
        let was_there = !is_first && created.problem().as_deref() == Some("sku-exists");
        ensure!(created.status == 201 || was_there, "{body} is not created: {created:?}");
        Ok(())
    }

    /// Creates plain goods.
    async fn stock(&self, ware: Ware) -> Result<()> {
        self.create(&json!({ "sku": ware.sku, "stock": ware.stock, "hold_ttl_ms": ware.hold_ttl_ms })).await
    }

    /// Sends an operator's call to one node after another until the answer is definite, and records each attempt for the oracle.
    async fn act(&self, call: &Call, deeds: &[Deed]) -> Result<Answer> {
        self.act_within((self.crowd.nodes.pick(), admin), call, deeds, INSISTED_FOR).await
    }

    /// The same for any listener, beginning with this node.
    async fn act_within(
        &self,
        (mut node, listener): (Node, fn(Node) -> SocketAddr),
        call: &Call,
        deeds: &[Deed],
        within: Duration,
    ) -> Result<Answer> {
        let deadline = Instant::now() + within;
        loop {
            match self.crowd.recorder.attempt_act(listener(node), call, deeds).await {
                Ok(answer) if is_definite(&answer) => return Ok(answer),
                last if Instant::now() > deadline => bail!("I20: no definite answer for {within:?} to {call:?}: {last:?}"),
                _ => node = self.crowd.nodes.pick(),
            }
            sleep(4 * POLL_EVERY).await;
        }
    }

    /// Cluster time, in milliseconds.
    async fn now_ms(&self) -> Result<u64> {
        self.insist(api, &Call::get("/v1/time")).await?.expect(200)?["now_ms"].as_u64().context("no time")
    }

    /// Sends a call to one node after another until the answer is definite.
    async fn insist(&self, listener: fn(Node) -> SocketAddr, call: &Call) -> Result<Answer> {
        Ok(self.insist_counting(listener, call).await?.0)
    }

    /// The same, and whether the first attempt got that answer. If not, an earlier one may still arrive.
    async fn insist_counting(&self, listener: fn(Node) -> SocketAddr, call: &Call) -> Result<(Answer, bool)> {
        let (deadline, mut is_first) = (Instant::now() + INSISTED_FOR, true);
        loop {
            match http::call(listener(self.crowd.nodes.pick()), call).await {
                Ok(answer) if is_definite(&answer) => return Ok((answer, is_first)),
                last if Instant::now() > deadline => bail!("I20: no definite answer for {INSISTED_FOR:?} to {call:?}: {last:?}"),
                _ => is_first = false,
            }
            sleep(4 * POLL_EVERY).await;
        }
    }
}

/// Whether an event belongs to a routine that the oracle does not judge.
pub fn is_of_a_routine(event: &Event) -> bool {
    lines::is_about_a_line(event)
        || matches!(&event.change, Change::OrderHeld { order } | Change::OrderConfirmed { order } if is_payment(order))
}

/// How many of the orders that bypass the oracle were placed at this node. Those of lines are placed by nobody.
pub fn placed_by_routines(events: &[Event], node: u64) -> u64 {
    events.iter().filter(|event| matches!(&event.change, Change::OrderHeld { order } if order.node == node && is_payment(order))).count()
        as u64
}

/// The cluster time by which an order is forgotten that was confirmed by `now_ms`.
fn forgotten_ms(now_ms: u64) -> u64 {
    (now_ms + REMEMBERED_MS).next_multiple_of(FORGETS_EVERY_MS) + FORGETS_EVERY_MS + SWEPT_WITHIN_MS
}

fn is_payment(order: &Order) -> bool {
    order.lines.iter().any(|line| line.sku == payments::SKU)
}

fn is_definite(answer: &Answer) -> bool {
    ![429, 503].contains(&answer.status) && !answer.problem().is_some_and(|problem| PASSING.contains(&&*problem))
}

fn api(node: Node) -> SocketAddr {
    node.api
}

fn admin(node: Node) -> SocketAddr {
    node.admin
}

impl Done {
    /// Checks the keys. It orders, so it comes before the end of the ledger.
    pub async fn check_keys(&mut self, crowd: &Arc<Crowd>, tally: &mut Tally) {
        if let Some(revoked) = self.keys.take() {
            tally.note_all(FaultKind::F28, async { keys::stay_revoked(crowd, &revoked?).await }.await);
        }
    }

    fn wares(&self) -> impl Iterator<Item = Ware> {
        let seated = self.seats.iter().flat_map(|_| seats::wares());
        self.old_orders.iter().map(|_| old_orders::OLD).chain(self.erasures.iter().map(|_| erasures::KEEPSAKE)).chain(seated)
    }

    fn seasons(&self) -> impl Iterator<Item = &seasons::Season> {
        self.seasons.iter().flat_map(|(begun, _)| begun)
    }

    /// The SKUs of routines whose audits the oracle compares with the ledger.
    pub fn audited(&self) -> Vec<&str> {
        self.seasons().filter(|season| season.stays).map(|season| &*season.sale).chain(self.wares().map(|ware| ware.sku)).collect()
    }

    /// Adds the SKUs of routines to what the oracle judges.
    pub fn add_terms(&self, terms: &mut Vec<Terms>, sales: &mut Sales, recorder: &Recorder) {
        terms.extend(self.wares().map(|ware| ware.terms(recorder)));
        if self.seats.is_some() {
            seats::add_sales(sales, recorder);
        }
        for season in self.seasons() {
            season.add_to(terms, sales, &mut recorder.book().history.names);
        }
        for presale in self.presales.iter().flat_map(|(begun, _)| begun) {
            presale.add_to(terms, sales, &mut recorder.book().history.names);
        }
    }

    /// Checks the rest against the whole change feed: `ledger`, and the `events` that bypass the oracle.
    pub async fn check(self, turn: &Turn, site: &Site, crowd: &Crowd, (ledger, events): (&Ledger, &[Event]), tally: &mut Tally) {
        if let Some(renewed) = self.certificates {
            tally.note_all(FaultKind::F29, renewed);
        }
        if let Some(sales) = self.lines {
            tally.note_all(FaultKind::F30, async { lines::check(&site.nodes.all(), &sales?, events).await }.await);
        }
        if let Some(paid) = self.payments {
            tally.note_all(FaultKind::F33, async { payments::check(&site.nodes.all(), &paid?).await }.await);
        }
        if let Some((begun, ended)) = self.presales {
            let made = begun.iter().map(|presale| presale.made(ledger, &mut crowd.recorder.book().history.names));
            tally.note_all(FaultKind::F34, ended.map(|()| made.collect()));
        }
        if let Some(sales) = self.choices {
            tally.note_all(FaultKind::F35, async { choices::check(&site.nodes.all(), &sales?, events).await }.await);
        }
        let seasons = self.seasons.map(|(_, made)| made);
        for (kind, made) in [(FaultKind::F36, self.old_orders), (FaultKind::F37, self.settings), (FaultKind::F38, seasons)] {
            tally.note_all(kind, made.unwrap_or_else(|| Ok(Vec::new())));
        }
        if let Some(erased) = self.erasures {
            tally.note_all(
                FaultKind::F39,
                async { erasures::check(&site.nodes.all(), &backups::Operator::new(site), &erased?).await }.await,
            );
        }
        if let Some(record) = self.seats {
            seats::check(&site.nodes.all(), record, tally).await;
        }
        if let Some(taken) = self.backups {
            tally.note_all(FaultKind::F31, async { restores::check(turn, site, &crowd.recorder, &taken?, (ledger, events)).await }.await);
        }
    }
}
