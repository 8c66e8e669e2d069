//! Places one order: sends it to one node after another, with the same key, until the outcome is known.

use std::sync::Arc;
use std::time::Instant;

use serde_json::{Value, json};

use crate::http::{Answer, Call};
use crate::limits::{ATTEMPT_WITHIN, ORDER_WITHIN};
use crate::nodes::{Lines, Nodes};
use crate::report::{Attempt, Bought, Fate};

/// A request for an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wanted {
    /// The buyer.
    pub buyer: String,
    /// Idempotency key.
    pub key: String,
    /// The SKU.
    pub sku: String,
    /// Units.
    pub quantity: u64,
}

impl Wanted {
    /// One unit.
    pub fn one(buyer: &str, key: &str, sku: &str) -> Wanted {
        Wanted { buyer: buyer.into(), key: key.into(), sku: sku.into(), quantity: 1 }
    }

    /// The call that places it.
    pub fn call(&self) -> Call {
        let body = json!({ "buyer": self.buyer, "lines": [{ "sku": self.sku, "quantity": self.quantity }] });
        Call::post("/v1/orders", &body).header("idempotency-key", &self.key)
    }
}

/// Places orders one after another, with one connection to each node.
#[derive(Debug)]
pub struct Buyer {
    nodes: Arc<Nodes>,
    lines: Lines,
}

impl Buyer {
    /// Connects with the first order.
    pub fn new(nodes: &Arc<Nodes>) -> Buyer {
        Buyer { nodes: Arc::clone(nodes), lines: Lines::default() }
    }

    /// Retries an order until its outcome is known or [`ORDER_WITHIN`] has passed.
    pub async fn buy(&mut self, wanted: Wanted) -> Bought {
        let (call, mut order) = (wanted.call(), Bought::new(wanted));
        let mut attempts = self.nodes.attempts(ORDER_WITHIN);
        while let Some(node) = attempts.next().await {
            let began = Instant::now();
            let answer = self.lines.at(node.api).send(&call, ATTEMPT_WITHIN).await.inspect_err(|_| self.nodes.avoid(node.id));
            order.fate = answer.as_ref().map_or_else(|error| Fate::Unknown(format!("{error:#}")), hear);
            order.ambiguous |= answer.is_err() || matches!(&order.fate, Fate::Unknown(why) if why == "outcome-unknown");
            order.attempts.push(Attempt { began, ended: Instant::now(), node: node.api, answer: answer.ok() });
            if !matches!(order.fate, Fate::Unknown(_)) {
                break;
            }
        }
        order
    }
}

/// What an answer says about an order. While that is unknown, the order must be sent again.
pub fn hear(answer: &Answer) -> Fate {
    let problem = || answer.problem().unwrap_or_else(|| format!("status {}", answer.status));
    let accepted = |body: Value| Some(Fate::Acknowledged { id: body["id"].as_str()?.to_owned(), index: body["index"].as_u64()? });
    match answer.status {
        201 => answer.json().ok().and_then(accepted).unwrap_or_else(|| Fate::Refused("201 without id and index".into())),
        503 => Fate::Unknown(problem()),
        409 if problem() == "key-in-progress" => Fate::Unknown(problem()),
        _ => Fate::Refused(problem()),
    }
}

#[cfg(test)]
mod tests {
    use hyper::HeaderMap;

    use super::*;

    #[test]
    fn only_an_answer_that_says_so_is_definite() {
        let heard = |status, body: &str| hear(&Answer { status, headers: HeaderMap::new(), body: body.to_owned().into() });
        let problem = |status, name: &str| heard(status, &format!(r#"{{"type":"urn:holdfast:problem:{name}"}}"#));
        assert_eq!(heard(201, r#"{"id":"x","index":4}"#), Fate::Acknowledged { id: "x".into(), index: 4 });
        assert_eq!(problem(409, "sold-out"), Fate::Refused("sold-out".into()));
        for (status, name) in [(409, "key-in-progress"), (503, "refilling"), (503, "outcome-unknown")] {
            assert_eq!(problem(status, name), Fate::Unknown(name.into()));
        }
        assert_eq!(heard(500, ""), Fate::Refused("status 500".into()));
    }
}
