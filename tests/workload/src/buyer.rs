//! Orders and their steps, as the oracle must know them.

use std::sync::atomic::Ordering;

use futures_util::future::join_all;
use holdfast_client::api::{BatchResults, OrderInfo, OrderResult, OrderStatus};
use holdfast_client::oracle::{Asked, Line, Step};
use serde_json::{Value, json};

use crate::{Actor, Answer, Missed, Request};

/// An accepted order.
#[derive(Clone, Debug)]
pub struct Bought {
    pub(crate) order: OrderInfo,
    /// The key or token that placed it.
    credential: Option<String>,
}

impl Request {
    /// The same order with one more field, which the oracle need not know.
    pub(crate) fn and(mut self, field: &str, value: impl Into<Value>) -> Self {
        let mut body: Value = serde_json::from_str(&self.body).unwrap_or_default();
        body[field] = value.into();
        self.body = body.to_string();
        self
    }

    pub(crate) fn noting(self, text: &str) -> Self {
        self.and("reference", text).and("metadata", json!({ "note": text }))
    }

    pub(crate) fn at_any_age(mut self) -> Self {
        self.how.has_any_age = true;
        self.and("any_age", true)
    }
}

impl Answer {
    pub(crate) fn order(&self) -> Option<OrderInfo> {
        self.is_ok().then(|| serde_json::from_str(&self.body).ok())?
    }
}

impl Actor {
    /// A new order. Unless `buyer` is given it has a new buyer, whose name identifies it even if the answer is lost. In mode `keys`, half of
    /// the orders that a token allows have one.
    pub fn wish(&self, buyer: Option<&str>, lines: &[(&str, u32)], confirm: bool) -> Request {
        let key = format!("wish-{}", self.wishes.fetch_add(1, Ordering::Relaxed));
        let buyer = buyer.unwrap_or(&key);
        let mut wish = self.order(&key, buyer, lines, confirm);
        wish.how.is_bounded = self.one_in(2);
        if !confirm && self.one_in(2) {
            wish.credential = self.token(buyer, None);
        }
        if self.scale.has_notes && self.feature.is_none() && self.one_in(4) { wish.noting(&key) } else { wish }
    }

    /// An order with this key, by the shop.
    pub fn order(&self, key: &str, buyer: &str, lines: &[(&str, u32)], confirm: bool) -> Request {
        let name = |text| self.recorder.name(text);
        let told: Vec<Value> = lines.iter().map(|(sku, quantity)| json!({ "sku": sku, "quantity": quantity })).collect();
        let (lines, buyer_name): (Vec<Line>, _) = (lines.iter().map(|&(sku, units)| Line { sku: name(sku), units }).collect(), name(buyer));
        let body = self.recorder.book().history.body(buyer_name, &lines, confirm);
        let request = self.as_shop(Request::post("/v1/orders", &json!({ "buyer": buyer, "lines": told, "confirm": confirm })));
        self.with_new_key(request, key).recorded(Asked::Order { key: name(key), body, apply_before: None })
    }

    /// Sets an idempotency key that is repeated only while the cluster remembers it.
    pub(crate) fn with_new_key(&self, mut request: Request, key: &str) -> Request {
        request.how.keyed_us = Some(self.recorder.now_us());
        request.keyed(key)
    }

    fn as_shop(&self, request: Request) -> Request {
        request.by(self.shop_key.get().map(String::as_str))
    }

    /// `None`: refused or unknown.
    pub(crate) async fn place(&self, wish: &Request) -> Option<Bought> {
        Some(Bought { order: self.ask(wish).await?.order()?, credential: wish.credential.clone() })
    }

    /// Sends the same order to two nodes at once.
    pub(crate) async fn place_twice(&self, wish: &Request) {
        let wish = self.hasty(wish).unwrap_or_else(|| wish.clone());
        join_all(self.shuffled(self.driver.nodes()).into_iter().take(2).map(|node| self.attempt(node, &wish))).await;
    }

    /// Sends many orders in one call, and again if `twice`. Repeats those with an unknown outcome one by one.
    pub(crate) async fn place_batch(&self, wishes: &[Request], twice: bool) {
        let entries: Vec<String> = wishes.iter().map(|wish| wish.clone().and("idempotency_key", wish.key.clone()).body).collect();
        let body = format!(r#"{{"orders":[{}]}}"#, entries.join(","));
        let (batch, mut is_known) = (self.as_shop(Request { body, ..Request::new("POST", "/v1/orders/batch") }), vec![false; wishes.len()]);
        // The results of a batch do not show whether they are repeated.
        for replayed in [false, true].into_iter().take(1 + usize::from(twice)) {
            let (node, began_us) = (self.driver.pick(self), self.recorder.now_us());
            let whole = match self.attempt(node, &batch).await {
                Err(Missed::NotSent) => continue,
                whole => whole.ok(),
            };
            let results = whole.as_ref().and_then(|whole| whole.expect::<BatchResults>(200).ok()).map_or(Vec::new(), |told| told.results);
            for (at, wish) in wishes.iter().enumerate() {
                let answer = whole.clone().map(|whole| match results.get(at) {
                    Some(OrderResult::Order(order)) => Answer { status: 201, body: json!(order).to_string(), replayed, ..whole },
                    Some(OrderResult::Problem(problem)) => Answer { status: problem.status, body: json!(problem).to_string(), ..whole },
                    // A problem with the whole call applies to each order.
                    None => whole,
                });
                self.recorder.record(node, began_us, wish, answer.as_ref());
                is_known[at] = answer.is_some_and(|answer| answer.is_definite());
            }
        }
        for (wish, is_known) in wishes.iter().zip(is_known) {
            if !is_known {
                self.ask(wish).await;
            }
        }
    }

    pub(crate) fn stepping(&self, id: &str, step: Step) -> Request {
        self.as_shop(change(id, step, &json!({}))).recorded(Asked::Step { order: self.recorder.name(id), step })
    }

    /// Returns the order after a step that succeeded. A cancel that a short window refuses is repeated with `any_age`, so that the few
    /// units of small SKUs come back.
    pub(crate) async fn step(&self, bought: &Bought, step: Step) -> Option<OrderInfo> {
        let mut request = self.stepping(&bought.order.id, step);
        if matches!(step, Step::Release | Step::Extend) {
            request.credential.clone_from(&bought.credential);
        }
        let answer = self.ask(&request).await;
        if step == Step::Cancel && self.scale.forgets && answer.as_ref().is_none_or(|answer| answer.is("unknown-order")) {
            return self.ask(&request.at_any_age()).await?.order();
        }
        answer?.order()
    }

    /// The request that reads an order.
    pub fn reading(&self, id: &str) -> Request {
        self.as_shop(Request::get(format!("/v1/orders/{id}"))).recorded(Asked::Read { order: self.recorder.name(id) })
    }

    pub(crate) async fn read(&self, bought: &Bought) {
        self.ask(&self.reading(&bought.order.id).by(bought.credential.as_deref())).await;
    }

    /// The request that reads the availability of a SKU, linearizable.
    pub fn looking(&self, sku: &str) -> Request {
        let request = Request::get(format!("/v1/skus/{sku}/availability?consistency=linearizable"));
        self.as_shop(request).recorded(Asked::Look { sku: self.recorder.name(sku) })
    }
}

/// A step that is not recorded.
pub(crate) fn change(id: &str, step: Step, body: &Value) -> Request {
    Request::post(format!("/v1/orders/{id}/{}", format!("{step:?}").to_lowercase()), body)
}

/// The step that gives its units back.
pub(crate) fn way_back(order: &OrderInfo) -> Step {
    if order.status == OrderStatus::Confirmed { Step::Cancel } else { Step::Release }
}

pub(crate) fn units(order: &OrderInfo) -> u32 {
    order.lines.iter().map(|line| line.quantity).sum()
}
