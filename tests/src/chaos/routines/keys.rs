//! F28: keys are created and revoked. Every node accepts a new key and its tokens at once, and none accepts a revoked one ever again.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use holdfast_client::api::ProblemType;
use holdfast_client::oracle::{Asked, Heard, History};
use hyper::Method;
use serde_json::json;

use super::{Routines, admin};
use crate::chaos::crowd::Crowd;
use crate::chaos::fault::Made;
use crate::chaos::limits::BETWEEN_KEYS_MS;
use crate::chaos::recorder::Attempted;
use crate::chaos::shop::HOT;
use crate::http::Call;
use crate::keys::token;
use crate::limits::ATTEMPT_WITHIN;
use crate::nodes::Node;

/// The start of the names and idempotency keys of the orders that try a key.
const TRIAL: &str = "trial";

/// A key that was created, used and revoked.
#[derive(Debug)]
pub(super) struct Revoked {
    name: String,
    key: String,
    /// Orders that it bought while it was valid: by itself, and by a token.
    bought: [usize; 2],
    /// Orders that were answered `unauthorized` right after it was revoked.
    refused: usize,
}

/// The answer of a node to an order with a key or with a token.
#[derive(Debug)]
struct Tried {
    node: u64,
    by_token: bool,
    heard: Heard,
}

impl Tried {
    fn has_bought(&self) -> bool {
        matches!(self.heard, Heard::Order { .. })
    }

    fn is_turned_away(&self) -> bool {
        is_turned_away(self.heard)
    }
}

fn is_turned_away(heard: Heard) -> bool {
    matches!(heard, Heard::Refused { problem: ProblemType::Unauthorized | ProblemType::Forbidden, .. })
}

pub(super) async fn come_and_go(routines: &Routines) -> Result<Vec<Revoked>> {
    let mut revoked = Vec::new();
    while routines.next_turn(BETWEEN_KEYS_MS).await {
        let name = format!("shop-{}", revoked.len());
        let given = routines.insist(admin, &Call::post("/v1/access/keys", &json!({ "name": name, "role": "shop" }))).await?.expect(201)?;
        let key = given["key"].as_str().context("no key in the answer")?.to_owned();
        let valid = try_everywhere(&routines.crowd, &key, &format!("{name}-valid")).await;
        if let Some(tried) = valid.iter().find(|tried| tried.is_turned_away()) {
            anyhow::bail!("I23: node {} refuses the new key {name}: {tried:?}", tried.node);
        }
        routines.next_turn(BETWEEN_KEYS_MS).await;
        routines.insist(admin, &Call::new(Method::DELETE, format!("/v1/access/keys/{name}"))).await?.expect(200)?;
        let late = try_everywhere(&routines.crowd, &key, &format!("{name}-revoked")).await;
        ensure!(!late.iter().any(Tried::has_bought), "I23: the key {name} buys after it was revoked: {late:?}");
        let bought = [false, true].map(|by_token| valid.iter().filter(|tried| tried.by_token == by_token && tried.has_bought()).count());
        revoked.push(Revoked { name, key, bought, refused: late.iter().filter(|tried| tried.is_turned_away()).count() });
    }
    Ok(revoked)
}

/// After the last fault: every node refuses each revoked key, and callers without one. No buyer with a valid key was ever refused.
pub(super) async fn stay_revoked(crowd: &Arc<Crowd>, revoked: &[Revoked]) -> Result<Vec<Made>> {
    let wronged = wronged(&crowd.recorder.book().history);
    ensure!(wronged.is_empty(), "I23: {} calls with a valid key or token were refused, first {}", wronged.len(), wronged[0]);
    for (name, key) in revoked.iter().map(|revoked| (&*revoked.name, &*revoked.key)).chain([("nobody", "")]) {
        let tried = try_everywhere(crowd, key, &format!("{name}-last")).await;
        ensure!(tried.iter().all(Tried::is_turned_away), "I23: not every node refuses the key of {name} at the end: {tried:?}");
    }
    let made = |Revoked { name, bought: [by_key, by_token], refused, .. }: &Revoked| {
        let told = format!("{name} bought {by_key} times and its tokens {by_token} times; once revoked, it was refused {refused} times");
        if *by_key > 0 && *by_token > 0 { Made::fired("", told) } else { Made::not_run(told) }
    };
    Ok(revoked.iter().map(made).collect())
}

/// The calls that were turned away, other than the trials.
fn wronged(history: &History) -> Vec<String> {
    let is_trial = |asked: Asked| matches!(asked, Asked::Order { key, .. } if history.names.text(key).starts_with(TRIAL));
    history.calls().iter().filter(|call| is_turned_away(call.heard) && !is_trial(call.asked)).map(|call| history.tell(call)).collect()
}

/// Orders once with the key and once with a token of it, at all nodes at the same time. The oracle sees these orders like any others.
async fn try_everywhere(crowd: &Arc<Crowd>, key: &str, occasion: &str) -> Vec<Tried> {
    let at = async |node: Node, by_token: bool| {
        let name = format!("{TRIAL}-{occasion}-{}-{by_token}", node.id);
        let mut buyer = crowd.buyer(name.clone(), node.id);
        let credential = by_token.then(|| token(key, &name)).flatten().unwrap_or_else(|| key.to_owned());
        let wish = buyer.wish(Some(&name), &[(HOT.sku, 1)], false).by(credential);
        let heard = match buyer.place_within(node, &wish, ATTEMPT_WITHIN).await {
            Attempted::Heard(heard, _) => heard,
            Attempted::NotSent => Heard::Nothing,
        };
        Tried { node: node.id, by_token, heard }
    };
    join_all(crowd.nodes.all().into_iter().flat_map(|node| [at(node, false), at(node, true)])).await
}

#[cfg(test)]
mod tests {
    use holdfast_client::oracle::Call as Recorded;

    use super::*;

    #[test]
    fn only_a_trial_may_be_turned_away() {
        let mut history = History::default();
        let buyer = history.names.number("ann");
        let body = history.body(buyer, &[], false);
        for (key, problem) in [("trial-1", ProblemType::Unauthorized), ("b1-1", ProblemType::Stale), ("b1-2", ProblemType::Forbidden)] {
            let asked = Asked::Order { key: history.names.number(key), body, apply_before: None };
            let heard = Heard::Refused { problem, sku: None, index: None, available: None, is_final: false };
            history.record(Recorded { began_us: 0, ended_us: 1, node: 1, asked, heard });
        }
        assert!(matches!(&wronged(&history)[..], [only] if only.contains("b1-2")));
    }
}
