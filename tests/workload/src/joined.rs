//! Joins attempts of all actors into one request, as the clients do. Each attempt gets the answer of a single request, so every workload and
//! the oracle judge joined calls without knowing of them.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use serde_json::{Value, json};
use tokio::sync::oneshot;
use tokio::time::sleep;

use crate::limits::{JOINED_ONE_IN, JOINED_WITHIN_MS};
use crate::{Actor, Answer, Missed, Request, lock};

const ORDERS: &str = "/v1/orders/batch";
const CONFIRMS: &str = "/v1/orders/confirms";

/// What the attempts of one request have in common: node, path, credential, and whether they have a deadline.
type Lane = (u64, &'static str, Option<String>, bool);

/// An attempt's answer, and the deadline with which it was sent. `None` if it must go alone.
type Outcome = Option<(Result<Answer, Missed>, Option<u64>)>;

/// An attempt as an item of a batch, and the way to its actor.
type Item = (Value, oneshot::Sender<Outcome>);

/// The attempts that wait for their request.
#[derive(Debug, Default)]
pub(crate) struct Waiting(Mutex<BTreeMap<Lane, Vec<Item>>>);

/// The duty to send a lane's attempts. If it is dropped before that, their outcome is unknown.
struct Duty<'a>(&'a Waiting, Option<Lane>);

impl Duty<'_> {
    fn take(&mut self) -> Vec<Item> {
        self.1.take().and_then(|lane| lock(&self.0.0).remove(&lane)).unwrap_or_default()
    }
}

impl Drop for Duty<'_> {
    fn drop(&mut self) {
        self.take();
    }
}

impl Actor {
    /// Sometimes sends the attempt with others. Then it sets the request's deadline to the one that was sent.
    pub(crate) async fn joined(&self, node: u64, request: &mut Request) -> Option<Result<Answer, Missed>> {
        let is_shop = request.credential.is_none() || request.credential.as_ref() == self.shop_key.get();
        let (path, item) = as_item(request).filter(|_| is_shop && self.one_in(JOINED_ONE_IN))?;
        let (lane, (sender, receiver)) = ((node, path, request.credential.clone(), request.apply_before.is_some()), oneshot::channel());
        let is_first = {
            let mut waiting = lock(&self.waiting.0);
            let items = waiting.entry(lane.clone()).or_default();
            items.push((item, sender));
            items.len() == 1
        };
        if is_first {
            let mut duty = Duty(&self.waiting, Some(lane));
            sleep(Duration::from_millis(self.number(JOINED_WITHIN_MS))).await;
            self.send_joined(node, path, request, duty.take()).await;
        }
        let (answer, apply_before) = receiver.await.unwrap_or(Some((Err(Missed::Unknown), None)))?;
        request.apply_before = apply_before;
        Some(answer)
    }

    async fn send_joined(&self, node: u64, path: &str, first: &Request, items: Vec<Item>) {
        let (items, actors): (Vec<_>, Vec<_>) = items.into_iter().unzip();
        let (body, created) =
            if path == ORDERS { (json!({ "joined": true, "orders": items }), 201) } else { (json!({ "confirms": items }), 200) };
        let request = Request { apply_before: first.apply_before, ..Request::post(path, &body).by(first.credential.as_deref()) };
        let whole = self.driver.send(node, &request, self.scale.attempt_within).await;
        let results = whole.as_ref().ok().and_then(|whole| whole.expect::<Value>(200).ok());
        if results.is_some() && actors.len() > 1 {
            self.count(if path == ORDERS { "a request with joined orders" } else { "a request with joined confirms" });
        }
        for (place, actor) in actors.into_iter().enumerate() {
            let answer = match (&whole, &results) {
                (_, Some(results)) => Some(Ok(as_answer(&results["results"][place], created, whole.as_ref().ok()))),
                // The whole request is refused, for example for a key that has ended.
                (Ok(refusal), _) if (400..500).contains(&refusal.status) => None,
                _ => Some(whole.clone()),
            };
            drop(actor.send(answer.map(|answer| (answer, request.apply_before))));
        }
    }
}

/// The path of the batch that can take this request, and its item.
fn as_item(request: &Request) -> Option<(&'static str, Value)> {
    let rest = request
        .path
        .strip_prefix("/v1/orders")
        .filter(|_| request.method == "POST" && !request.is_admin && request.how.within.is_none())?;
    let mut item: Value = serde_json::from_str(&request.body).ok().filter(Value::is_object)?;
    if let Some(id) = rest.strip_prefix('/').and_then(|rest| rest.strip_suffix("/confirm")) {
        item["id"] = id.into();
        return Some((CONFIRMS, item));
    }
    let is_change = ["replaces", "if_units", "any_age", "restock", "house", "entered"].iter().any(|field| item.get(field).is_some());
    item["idempotency_key"] = request.key.clone().filter(|_| rest.is_empty() && !is_change)?.into();
    Some((ORDERS, item))
}

/// A result as a single answer. One that is missing has the status 500, which the oracle reports.
fn as_answer(result: &Value, created: u16, whole: Option<&Answer>) -> Answer {
    let problem = &result["problem"];
    let (status, body, stamp) = match result.get("order") {
        Some(order) => (created, order, whole.and_then(|whole| whole.stamp)),
        None => (serde_json::from_value(problem["status"].clone()).unwrap_or(500), problem, problem["stamp_ms"].as_u64()),
    };
    Answer { status, body: body.to_string(), replayed: result["replayed"] == true, stamp, is_first: true }
}
