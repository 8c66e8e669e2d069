//! A buyer who sends each request to one node after another until the outcome is known.

use std::sync::Arc;
use std::time::Duration;

use holdfast_client::api::OrderStatus;
use holdfast_client::oracle::{Asked, BodyId, Heard, Line, Name, Step};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::crowd::Crowd;
use super::limits::{APPLY_WITHIN_MS, ASKED_WITHIN, IMPATIENT_MS, KEY_USED_FOR};
use super::recorder::Attempted;
use crate::http::Call;
use crate::keys::{entitling_token, token};
use crate::limits::ATTEMPT_WITHIN;
use crate::nodes::{Lines, Node};

/// An order request with its key.
#[derive(Clone, Debug)]
pub struct Wish {
    key: String,
    key_name: Name,
    body: Value,
    body_id: BodyId,
    /// Whether its attempts have an `Apply-Before`.
    is_bounded: bool,
    /// A token or another key than the shop's.
    credential: Option<String>,
    /// When its key was made.
    since: Instant,
}

impl Wish {
    /// The same request with this key or token. A batch ignores it.
    #[must_use]
    pub fn by(self, credential: String) -> Wish {
        Wish { credential: Some(credential), ..self }
    }

    /// The same request with this text as its reference and in its metadata.
    #[must_use]
    pub fn noting(mut self, text: &str) -> Wish {
        (self.body["reference"], self.body["metadata"]) = (text.into(), json!({ "note": text }));
        self
    }

    /// Its entry in a batch, with the key.
    fn keyed(&self) -> Value {
        let mut told = self.body.clone();
        told["idempotency_key"] = self.key.as_str().into();
        told
    }
}

/// A request that needs an answer.
#[derive(Clone, Debug)]
pub enum Question {
    /// An order.
    Wish(Wish),
    /// Any other call.
    Call(Call, Asked),
}

/// An accepted order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bought {
    /// Its id.
    pub id: String,
    /// Its status in the answer.
    pub status: OrderStatus,
    /// The token that placed it.
    token: Option<String>,
}

impl Bought {
    /// The same order for the shop's key. A token does not find an erased order.
    #[must_use]
    pub fn by_shop(&self) -> Bought {
        Bought { token: None, ..self.clone() }
    }
}

/// A buyer, with one connection to each node.
#[derive(Debug)]
pub struct Buyer {
    crowd: Arc<Crowd>,
    lines: Lines,
    name: String,
    wishes: u64,
    /// Decides what this buyer does.
    pub random: StdRng,
}

impl Buyer {
    /// A buyer whose decisions depend on `seed`. Names must differ within a round.
    pub fn new(crowd: &Arc<Crowd>, name: String, seed: u64) -> Buyer {
        Buyer { crowd: Arc::clone(crowd), lines: Lines::default(), name, wishes: 0, random: StdRng::seed_from_u64(seed) }
    }

    /// A new request. Unless `buyer` is given it gets a new buyer name, which identifies its order even if the answer is lost. In mode
    /// `keys`, half of the requests that a token allows have one.
    pub fn wish(&mut self, buyer: Option<&str>, lines: &[(&str, u32)], confirm: bool) -> Wish {
        self.wishes += 1;
        let key = format!("{}-{}", self.name, self.wishes);
        let is_bounded = self.random.random();
        let buyer = buyer.unwrap_or(&key);
        let credential = self.crowd.shop_key.as_ref().filter(|_| !confirm && self.random.random()).and_then(|key| token(key, buyer));
        Wish { credential, ..self.wish_with(&key, buyer, lines, confirm, is_bounded) }
    }

    /// The same request for a presale: in its token if it has one, and otherwise in its body.
    pub fn entitle(&self, mut wish: Wish, presale: &str) -> Wish {
        match (&wish.credential, &self.crowd.shop_key, wish.body["buyer"].as_str()) {
            (Some(_), Some(key), Some(buyer)) => wish.credential = entitling_token(key, buyer, presale),
            _ => wish.body["presale"] = presale.into(),
        }
        wish
    }

    /// Whether the shop has the [`tour`](super::tour).
    pub fn has_tour(&self) -> bool {
        self.crowd.has_tour
    }

    /// Another request with the same key.
    pub fn other_wish(&mut self, wish: &Wish, lines: &[(&str, u32)]) -> Wish {
        let buyer = wish.body["buyer"].as_str().unwrap_or_default().to_owned();
        Wish { since: wish.since, ..self.wish_with(&wish.key, &buyer, lines, false, wish.is_bounded) }
    }

    fn wish_with(&self, key: &str, buyer: &str, lines: &[(&str, u32)], confirm: bool, is_bounded: bool) -> Wish {
        let told: Vec<Value> = lines.iter().map(|(sku, quantity)| json!({ "sku": sku, "quantity": quantity })).collect();
        let mut body = json!({ "buyer": buyer, "lines": told });
        if confirm {
            body["confirm"] = true.into();
        }
        let mut book = self.crowd.recorder.book();
        let lines: Vec<Line> = lines.iter().map(|(sku, units)| Line { sku: book.history.names.number(sku), units: *units }).collect();
        let (key_name, buyer) = (book.history.names.number(key), book.history.names.number(buyer));
        let body_id = book.history.body(buyer, &lines, confirm);
        Wish { key: key.to_owned(), key_name, body, body_id, is_bounded, credential: None, since: Instant::now() }
    }

    /// Retries an order until its outcome is known or time is up. `None`: refused or unknown.
    pub async fn place(&mut self, wish: &Wish) -> Option<Bought> {
        let (status, id) = self.insist(&Question::Wish(wish.clone())).await?;
        Some(Bought { id: id?, status, token: wish.credential.clone() })
    }

    /// Retries a request until its outcome is known, and returns status and id of its order. The crowd gets a request whose time is up.
    pub async fn insist(&mut self, question: &Question) -> Option<(OrderStatus, Option<String>)> {
        let (began, mut attempts) = (Instant::now(), self.crowd.nodes.attempts(ASKED_WITHIN));
        while let Some(node) = attempts.next().await {
            let within = self.patience();
            let attempted = match question {
                // A forgotten key would place a second order.
                Question::Wish(wish) if self.crowd.forgets && wish.since.elapsed() > KEY_USED_FOR => return None,
                Question::Wish(wish) => self.place_within(node, wish, within).await,
                Question::Call(call, asked) => self.crowd.recorder.attempt(self.lines.at(node.api), node.id, *asked, call, within).await,
            };
            match attempted {
                Attempted::Heard(Heard::Order { status, .. }, id) => return Some((status, id)),
                Attempted::Heard(Heard::Available { .. }, _) => return None,
                Attempted::Heard(heard, _) if heard.is_final_no() => return None,
                Attempted::Heard(Heard::Nothing, _) | Attempted::NotSent => self.crowd.nodes.avoid(node.id),
                Attempted::Heard(..) => {}
            }
        }
        self.crowd.give_up(question.clone(), began);
        None
    }

    /// One attempt at a node, with a timeout.
    pub async fn place_within(&mut self, node: Node, wish: &Wish, within: Duration) -> Attempted {
        let (call, asked) = self.asking(wish);
        self.crowd.recorder.attempt(self.lines.at(node.api), node.id, asked, &call, within).await
    }

    /// Sends many orders in one call, and again if `twice`. Retries those with an unknown outcome one by one.
    pub async fn place_batch(&mut self, wishes: &[Wish], twice: bool) {
        let told: Vec<Value> = wishes.iter().map(Wish::keyed).collect();
        let call = Call::post("/v1/orders/batch", &json!({ "orders": told }));
        let asked: Vec<Asked> =
            wishes.iter().map(|wish| Asked::Order { key: wish.key_name, body: wish.body_id, apply_before: None }).collect();
        let mut heard = vec![Heard::Nothing; wishes.len()];
        for is_repetition in [false, true].into_iter().take(1 + usize::from(twice)) {
            let node = self.crowd.nodes.pick();
            let recorder = &self.crowd.recorder;
            match recorder.attempt_batch(self.lines.at(node.api), node.id, (&asked, &call), is_repetition).await {
                Some(answers) => heard = answers,
                None => self.crowd.nodes.avoid(node.id),
            }
        }
        for (wish, heard) in wishes.iter().zip(heard) {
            if !heard.is_final_no() && !matches!(heard, Heard::Order { .. }) {
                self.place(wish).await;
            }
        }
    }

    /// Sends the same order to two nodes at once.
    pub async fn place_twice(&mut self, wish: &Wish) {
        let (call, asked) = self.asking(wish);
        let within = self.patience();
        let [one, two, ..] = self.crowd.nodes.all()[..] else { return };
        let (mut to_one, recorder) = (self.lines.take(one.api), &self.crowd.recorder);
        tokio::join!(
            recorder.attempt(&mut to_one, one.id, asked, &call, within),
            recorder.attempt(self.lines.at(two.api), two.id, asked, &call, within)
        );
        self.lines.put(one.api, to_one);
    }

    fn asking(&self, wish: &Wish) -> (Call, Asked) {
        let mut call = Call::post("/v1/orders", &wish.body).header("idempotency-key", &wish.key).key_if(wish.credential.as_deref());
        let apply_before = self.crowd.recorder.cluster_ms().filter(|_| wish.is_bounded).map(|now| now + APPLY_WITHIN_MS);
        if let Some(ms) = apply_before {
            call = call.header("apply-before", ms.to_string());
        }
        (call, Asked::Order { key: wish.key_name, body: wish.body_id, apply_before })
    }

    /// Changes the status of an order. Returns the status in the answer. A cancel that a short window may have refused is repeated with
    /// `any_age`, so that the few units of small SKUs come back.
    pub async fn step(&mut self, order: &Bought, step: Step) -> Option<OrderStatus> {
        let status = self.plain_step(order, step).await;
        if status.is_some() || step != Step::Cancel || !self.crowd.forgets {
            return status;
        }
        let asked = Asked::Step { order: self.crowd.recorder.name(&order.id), step };
        let call = Call::post(format!("/v1/orders/{}/cancel", order.id), &json!({ "any_age": true }));
        let mut attempts = self.crowd.nodes.attempts(ASKED_WITHIN);
        while let Some(node) = attempts.next().await {
            match self.crowd.recorder.attempt_any_age(self.lines.at(node.api), node.id, asked, &call).await {
                Attempted::Heard(Heard::Order { status, .. }, _) => return Some(status),
                Attempted::Heard(heard, _) if heard.is_final_no() => break,
                _ => {}
            }
        }
        None
    }

    /// The same without `any_age`.
    pub async fn plain_step(&mut self, order: &Bought, step: Step) -> Option<OrderStatus> {
        let word = match step {
            Step::Confirm => "confirm",
            Step::Release => "release",
            Step::Cancel => "cancel",
            Step::Extend => "extend",
        };
        let asked = Asked::Step { order: self.crowd.recorder.name(&order.id), step };
        let token = order.token.as_deref().filter(|_| matches!(step, Step::Release | Step::Extend));
        self.ask(Call::post(format!("/v1/orders/{}/{word}", order.id), &json!({})).key_if(token), asked).await
    }

    /// One attempt to return one unit of an order. It is not recorded: the oracle knows partial returns from the feed alone.
    pub async fn return_one(&mut self, order: &Bought, sku: &str) {
        let step = if order.status == OrderStatus::Held { "release" } else { "cancel" };
        let call = Call::post(format!("/v1/orders/{}/{step}", order.id), &json!({ "lines": [{ "sku": sku, "quantity": 1 }] }));
        drop(self.lines.at(self.crowd.nodes.pick().api).send(&call.header("idempotency-key", &order.id), ATTEMPT_WITHIN).await);
    }

    /// Reads an order at any node.
    pub async fn read(&mut self, order: &Bought) -> Option<OrderStatus> {
        let asked = Asked::Read { order: self.crowd.recorder.name(&order.id) };
        self.ask(Call::get(format!("/v1/orders/{}", order.id)).key_if(order.token.as_deref()), asked).await
    }

    /// Reads the availability of a SKU, linearizable.
    pub async fn look(&mut self, sku: &str) {
        let asked = Asked::Look { sku: self.crowd.recorder.name(sku) };
        self.ask(Call::get(format!("/v1/skus/{sku}/availability?consistency=linearizable")), asked).await;
    }

    async fn ask(&mut self, call: Call, asked: Asked) -> Option<OrderStatus> {
        Some(self.insist(&Question::Call(call, asked)).await?.0)
    }

    /// Timeout of the next attempt.
    fn patience(&mut self) -> Duration {
        if self.crowd.is_impatient() && self.random.random_range(0..4) == 0 {
            Duration::from_millis(self.random.random_range(IMPATIENT_MS))
        } else {
            ATTEMPT_WITHIN
        }
    }
}
