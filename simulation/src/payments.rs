//! Orders that get two payments each, at any nodes, beside the sale. The oracle does not know these orders, so their events bypass it.

use std::cell::RefCell;
use std::time::Duration;

use holdfast_client::api::{Change, Event, Order};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::call::Call;
use crate::cluster::host;
use crate::directory::Directory;
use crate::limits::{ASKED_WITHIN, ATTEMPT_WITHIN, LOOK_EVERY, PAID_ORDERS};
use crate::progress::Progress;

const SKU: &str = "paid-twice";
const PAYMENTS: [&str; 2] = ["card", "wallet"];

pub(crate) struct Payer<'a> {
    directory: &'a Directory,
    progress: &'a Progress,
    random: RefCell<SmallRng>,
    /// The orders of which a payment got a definite answer, and the payment that this answer says they keep.
    kept: RefCell<Vec<(String, &'static str)>>,
}

/// Whether an event belongs to these orders.
pub(crate) fn is_of_the_payer(event: &Event) -> bool {
    let is_paid = |order: &Order| order.lines.iter().any(|line| line.sku == SKU);
    matches!(&event.change, Change::OrderHeld { order } | Change::OrderConfirmed { order } if is_paid(order))
}

impl<'a> Payer<'a> {
    pub(crate) fn new(directory: &'a Directory, progress: &'a Progress, seed: u64) -> Self {
        Self { directory, progress, random: SmallRng::seed_from_u64(seed.rotate_left(32)).into(), kept: RefCell::default() }
    }

    /// The request body that creates its SKU. No hold ends within a run.
    pub(crate) fn creation() -> Value {
        json!({ "sku": SKU, "stock": 1_000, "hold_ttl_ms": 7 * 86_400_000 })
    }

    /// Pays for one order after another while buyers come.
    pub(crate) async fn run(&self, load: Duration) {
        let until = Instant::now() + load;
        for number in (0..PAID_ORDERS).take_while(|_| Instant::now() < until) {
            let order = Call::post("/v1/orders", &json!({ "buyer": format!("payer-{number}"), "lines": [{ "sku": SKU, "quantity": 1 }] }));
            if let Some(id) = self.insist(&order.header("idempotency-key", "cart")).await.as_ref().and_then(|order| order["id"].as_str()) {
                tokio::join!(self.pay(id, 0), self.pay(id, 1));
            }
            sleep(load / PAID_ORDERS).await;
        }
    }

    async fn pay(&self, id: &str, number: usize) {
        let call = Call::post(format!("/v1/orders/{id}/confirm"), &json!({ "payment": PAYMENTS[number] }));
        let kept = match self.insist(&call).await {
            Some(order) if order["payment"] == PAYMENTS[number] => PAYMENTS[number],
            Some(problem) if problem["refund_required"] == true => PAYMENTS[1 - number],
            Some(other) => return self.progress.violation(format!("a payment for {id} is neither kept nor refunded: {other}")),
            None => return,
        };
        self.kept.borrow_mut().push((id.to_owned(), kept));
    }

    /// Compares what a node shows with every answer. `None` if it cannot be read now.
    pub(crate) async fn check(&self, node: u64) -> Option<()> {
        let kept = self.kept.borrow().clone();
        for (id, payment) in kept {
            let answer =
                Call::get(format!("/v1/orders/{id}")).ask(&host(node), ATTEMPT_WITHIN).await.ok().filter(|answer| answer.status < 500)?;
            let order: Value = serde_json::from_str(&answer.body).ok()?;
            if order["payment"] != payment {
                self.progress.violation(format!("an answer said that {id} keeps the payment {payment}, and node {node} shows {order}"));
            }
        }
        Some(())
    }

    /// The body of a definite answer, if one comes in time.
    async fn insist(&self, call: &Call) -> Option<Value> {
        let until = Instant::now() + ASKED_WITHIN;
        while Instant::now() < until {
            let node = self.directory.draw(&mut self.random.borrow_mut());
            if let Ok(answer) = call.ask(&host(node), ATTEMPT_WITHIN).await
                && answer.status < 429
                && !answer.body.contains("older-member")
            {
                return serde_json::from_str(&answer.body).ok();
            }
            sleep(LOOK_EVERY).await;
        }
        None
    }
}
