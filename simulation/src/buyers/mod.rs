//! Buyers: they place orders with idempotency keys, repeat them at other nodes, and confirm, release, cancel or extend them.

mod fans;

use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use holdfast_client::api::ProblemType;
use holdfast_client::oracle::{Asked, BodyId, Heard, Line, Name, Step};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::call::Call;
use crate::directory::Directory;
use crate::keys::token;
use crate::limits::{APPLY_WITHIN_MS, ASKED_WITHIN, ATTEMPT_WITHIN, RETRY_PAUSE_MS, TOUR_PERCENT};
use crate::progress::Progress;
use crate::recorder::{Attempted, Recorder};
use crate::shop::{BRIEF, HELD, HOT, LIMITED, TINY, WARES};

/// One buyer.
pub(crate) struct Buyer {
    recorder: Rc<Recorder>,
    directory: Rc<Directory>,
    /// The only node to ask; `None` for any.
    only: Option<u64>,
    /// How long to wait for an answer.
    patience: Duration,
    /// Whether some attempts end early, or have a deadline of their own.
    is_hasty: bool,
    /// Whether to have something noted on some orders.
    notes: bool,
    /// The shop's key, where the cluster asks for keys, and who counts its use.
    shop: Option<(String, Rc<Progress>)>,
    /// If the seed has the tour: who counts what happens there.
    tour: Option<Rc<Progress>>,
    /// Orders of the tour to confirm when their holds have expired.
    unpaid: VecDeque<(Instant, String)>,
    name: String,
    wishes: u64,
    random: SmallRng,
}

/// An order that a buyer wants, with its key.
struct Wish {
    key: String,
    key_name: Name,
    /// The buyer, if the order comes with the buyer's own token.
    own: Option<String>,
    /// The presale in that token.
    presale: Option<&'static str>,
    body: Value,
    body_id: BodyId,
    is_bounded: bool,
}

impl Buyer {
    pub(crate) fn new(recorder: &Rc<Recorder>, directory: &Rc<Directory>, name: String, seed: u64) -> Self {
        let (recorder, directory, random) = (Rc::clone(recorder), Rc::clone(directory), SmallRng::seed_from_u64(seed));
        Self {
            recorder,
            directory,
            only: None,
            patience: ATTEMPT_WITHIN,
            is_hasty: true,
            notes: false,
            shop: None,
            tour: None,
            unpaid: VecDeque::new(),
            name,
            wishes: 0,
            random,
        }
    }

    /// Restricts the buyer to one node.
    pub(crate) fn only_at(self, node: u64) -> Self {
        Self { only: Some(node), ..self }
    }

    /// Makes the buyer leave every attempt the time that the node gives it.
    pub(crate) fn unhurried(self) -> Self {
        Self { is_hasty: false, ..self }
    }

    /// Makes the buyer wait for each answer for this long.
    pub(crate) fn patient_for(self, patience: Duration) -> Self {
        Self { patience, ..self }
    }

    /// Has something noted on some of the buyer's orders.
    pub(crate) fn with_notes(self, notes: bool) -> Self {
        Self { notes, ..self }
    }

    /// Lets the buyer come through the shop with this key, and with tokens that it signs.
    pub(crate) fn with_key(self, key: Option<&str>, progress: &Rc<Progress>) -> Self {
        Self { shop: key.map(|key| (key.to_owned(), Rc::clone(progress))), ..self }
    }

    /// Lets the buyer spend a share of their actions in the tour.
    pub(crate) fn with_tour(self, has_tour: bool, progress: &Rc<Progress>) -> Self {
        Self { tour: has_tour.then(|| Rc::clone(progress)), ..self }
    }

    /// Does one random action after another until `until`.
    pub(crate) async fn come(mut self, pace_ms: u64, until: Instant) {
        while Instant::now() < until {
            self.live().await;
            let pause = self.random.random_range(0..2 * pace_ms);
            tokio::time::sleep(Duration::from_millis(pause)).await;
        }
    }

    /// Retries until one order is acknowledged, forever if necessary.
    pub(crate) async fn buy_one(&mut self) {
        loop {
            let wish = self.wish(None, &[(HELD.sku, 1)], false);
            if self.place(&wish).await.is_some() {
                return;
            }
        }
    }

    async fn live(&mut self) {
        if self.tour.is_some() && self.random.random_range(0..100) < TOUR_PERCENT {
            return self.visit_tour().await;
        }
        let units = self.random.random_range(1..4);
        match self.random.random_range(0..100) {
            0..30 => {
                let wish = self.wish(None, &[(HOT.sku, units)], false);
                self.place(&wish).await;
                if self.random.random_range(0..6) == 0 {
                    // Repeats the order with the same key.
                    self.place(&wish).await;
                }
            }
            30..55 => self.hold(HELD.sku, units).await,
            55..68 => self.hold(BRIEF.sku, 1).await,
            68..78 => self.limited().await,
            78..90 => self.hold(TINY.sku, 1).await,
            90..95 => {
                let confirm = self.random.random();
                let wish = self.wish(None, &[(HOT.sku, 1), (HELD.sku, 2), (TINY.sku, 1)], confirm);
                self.place(&wish).await;
            }
            _ => {
                let sku = WARES[self.random.random_range(0..WARES.len())].sku;
                self.look(sku).await;
            }
        }
    }

    async fn look(&mut self, sku: &str) {
        let asked = Asked::Look { sku: self.recorder.name(sku) };
        self.ask(&Call::get(format!("/v1/skus/{sku}/availability?consistency=linearizable")), asked, None).await;
    }

    async fn hold(&mut self, sku: &str, units: u32) {
        let wish = self.wish(None, &[(sku, units)], false);
        let Some(order) = self.place(&wish).await else { return };
        let own = wish.own.as_deref();
        match self.random.random_range(0..10) {
            0..4 => {
                self.step(&order, Step::Confirm, None).await;
                if self.random.random_range(0..3) == 0 {
                    self.step(&order, Step::Cancel, None).await;
                }
            }
            4..7 => self.step(&order, Step::Release, own).await,
            7 => self.step(&order, Step::Extend, own).await,
            _ => {
                let asked = Asked::Read { order: self.recorder.name(&order) };
                self.ask(&Call::get(format!("/v1/orders/{order}")), asked, own).await;
            }
        }
    }

    async fn limited(&mut self) {
        let regular = format!("regular-{}", self.random.random_range(0..6));
        let units = self.random.random_range(1..3);
        let wish = self.wish(Some(&regular), &[(LIMITED.sku, units)], false);
        if let Some(order) = self.place(&wish).await
            && self.random.random()
        {
            self.step(&order, Step::Cancel, None).await;
        }
    }

    fn wish(&mut self, buyer: Option<&str>, lines: &[(&str, u32)], confirm: bool) -> Wish {
        self.wishes += 1;
        let key = format!("{}-{}", self.name, self.wishes);
        let buyer = buyer.unwrap_or(&key);
        let json_lines: Vec<Value> = lines.iter().map(|(sku, quantity)| json!({ "sku": sku, "quantity": quantity })).collect();
        let mut body = json!({ "buyer": buyer, "lines": json_lines, "confirm": confirm });
        if self.notes && self.wishes.is_multiple_of(4) {
            body["reference"] = key.as_str().into();
            body["metadata"] = json!({ "wish": self.wishes });
        }
        let own = (!confirm && self.wishes % 2 == 1).then(|| buyer.to_owned());
        let mut history = self.recorder.history.borrow_mut();
        let lines: Vec<Line> = lines.iter().map(|(sku, units)| Line { sku: history.names.number(sku), units: *units }).collect();
        let (key_name, buyer) = (history.names.number(&key), history.names.number(buyer));
        let body_id = history.body(buyer, &lines, confirm);
        Wish { key, key_name, own, presale: None, body, body_id, is_bounded: self.random.random() && self.is_hasty }
    }

    /// Sends the order until the answer is definite or time runs out. Returns the order's id.
    async fn place(&mut self, wish: &Wish) -> Option<String> {
        let deadline = Instant::now() + ASKED_WITHIN;
        while Instant::now() < deadline {
            let apply_before = self.recorder.cluster_ms().filter(|_| wish.is_bounded).map(|now| now + APPLY_WITHIN_MS);
            let mut call = Call::post("/v1/orders", &wish.body).header("idempotency-key", &wish.key);
            if let Some(ms) = apply_before {
                call = call.header("apply-before", ms.to_string());
            }
            let asked = Asked::Order { key: wish.key_name, body: wish.body_id, apply_before };
            match self.attempt(&call, asked, wish.own.as_deref(), wish.presale).await {
                Attempted::Answered(Heard::Order { .. }, order) => return order,
                Attempted::Answered(answer, _) if answer.is_final_no() => return None,
                Attempted::Answered(..) | Attempted::NotSent => self.pause().await,
            }
        }
        None
    }

    async fn step(&mut self, order: &str, step: Step, own: Option<&str>) {
        let word = match step {
            Step::Confirm => "confirm",
            Step::Release => "release",
            Step::Cancel => "cancel",
            Step::Extend => "extend",
        };
        let asked = Asked::Step { order: self.recorder.name(order), step };
        self.ask(&Call::post(format!("/v1/orders/{order}/{word}"), &json!({})), asked, own).await;
    }

    async fn ask(&mut self, call: &Call, asked: Asked, own: Option<&str>) {
        let deadline = Instant::now() + ASKED_WITHIN;
        while Instant::now() < deadline {
            match self.attempt(call, asked, own, None).await {
                Attempted::Answered(Heard::Order { .. } | Heard::Available { .. }, _) => return,
                Attempted::Answered(answer, _) if answer.is_final_no() => return,
                Attempted::Answered(..) | Attempted::NotSent => self.pause().await,
            }
        }
    }

    /// One attempt, with the token of the buyer `own` or with the shop's key. Both are valid throughout.
    async fn attempt(&mut self, call: &Call, asked: Asked, own: Option<&str>, presale: Option<&str>) -> Attempted {
        let (node, within) = self.turn();
        let Some((key, progress)) = &self.shop else { return self.recorder.attempt(node, asked, call, within).await };
        let call = call.clone().key(&own.map_or_else(|| key.clone(), |buyer| token(key, buyer, presale)));
        let attempted = self.recorder.attempt(node, asked, &call, within).await;
        match attempted {
            Attempted::Answered(Heard::Refused { problem: problem @ (ProblemType::Unauthorized | ProblemType::Forbidden), .. }, _) => {
                progress.violation(format!("I23: node {node} answers {problem:?} to {asked:?} of {own:?}"));
            }
            Attempted::Answered(Heard::Order { .. }, _) => progress.count(if own.is_some() { "call-with-token" } else { "call-with-key" }),
            _ => {}
        }
        attempted
    }

    /// A random node, and how long to wait for its answer. Occasionally that is very short.
    fn turn(&mut self) -> (u64, Duration) {
        let drawn = self.directory.draw(&mut self.random);
        let node = self.only.unwrap_or(drawn);
        let is_hasty = self.random.random_range(0..12) == 0 && self.is_hasty;
        let hasty = Duration::from_millis(self.random.random_range(2..60));
        (node, if is_hasty { hasty } else { self.patience })
    }

    async fn pause(&mut self) {
        let pause = self.random.random_range(RETRY_PAUSE_MS);
        tokio::time::sleep(Duration::from_millis(pause)).await;
    }
}
