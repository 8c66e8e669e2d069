//! Checks accepted orders again at the end of a round: every node must have them, and every key that the cluster still
//! remembers must return its order.

use std::collections::{HashMap, HashSet};

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use holdfast_client::oracle::{Asked, BodyId, Heard, History, Name};
use holdfast_workload::Request;
use holdfast_workload::life::RUSHER;
use holdfast_workload::limits::KEY_USED_FOR;
use holdfast_workload::past::GUEST;
use holdfast_workload::seats::VISITOR;
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use serde_json::{Value, json};

use super::crowd::Crowd;
use super::limits::{READ_AGAIN, REVISITORS, SENT_AGAIN};

/// Repeats order requests, each at one node, and reads other orders at every node. Fails at the first wrong answer.
pub(super) async fn look_again(crowd: &Crowd, seed: u64) -> Result<()> {
    let (recorder, nodes, mut asked) = (&crowd.recorder, crowd.nodes.ids(), Vec::new());
    let since_us = if crowd.scale.forgets { recorder.now_us().saturating_sub(KEY_USED_FOR.as_micros().try_into()?) } else { 0 };
    let read: Vec<String> = {
        let history = &recorder.book().history;
        let (mut bought, forgotten, text) = (bought(history), keys_before(history, since_us), |name| history.names.text(name).to_owned());
        bought.shuffle(&mut StdRng::seed_from_u64(seed));
        // The history does not have the notes and the wishes for seats of these buyers, which their keys cover too.
        let has_more = |body: BodyId| [GUEST, RUSHER, VISITOR].iter().any(|prefix| text(history.body_of(body).buyer).starts_with(prefix));
        let kept = bought.iter().filter(|(key, body, _)| !forgotten.contains(key) && !has_more(*body));
        for (&(key, body, order), node) in kept.take(SENT_AGAIN).zip(nodes.iter().cycle()) {
            asked.push((repetition(history, key, body).at(*node), text(order)));
        }
        bought.iter().rev().take(READ_AGAIN).map(|(.., order)| text(*order)).collect()
    };
    asked.extend(read.iter().flat_map(|order| nodes.iter().map(|node| (crowd.reading(order).at(*node), order.clone()))));
    println!("checking accepted orders again with {} calls", asked.len());
    let ask = async |(request, order): (Request, String)| {
        let answer = crowd.ask(&request).await.with_context(|| format!("I20: no definite answer to {request:?}"))?;
        ensure!(answer.is_ok(), "I6: {order} was accepted, and {request:?} gets {answer:?}");
        let is_right = answer.expect::<Value>(answer.status)?["id"] == order && answer.replayed == (request.method == "POST");
        ensure!(is_right, "I8: {order} was accepted, and {request:?} gets {answer:?}");
        Ok(())
    };
    stream::iter(asked).map(Ok).try_for_each_concurrent(REVISITORS * nodes.len(), ask).await
}

/// Key, body and order of every accepted order, sorted by key.
fn bought(history: &History) -> Vec<(Name, BodyId, Name)> {
    let acknowledged = history.calls().iter().filter_map(|call| match (call.asked, call.heard) {
        (Asked::Order { key, body, .. }, Heard::Order { id, .. }) => Some((key, (body, id))),
        _ => None,
    });
    let mut bought: Vec<_> = acknowledged.collect::<HashMap<_, _>>().into_iter().map(|(key, (body, id))| (key, body, id)).collect();
    bought.sort_unstable_by_key(|(key, ..)| *key);
    bought
}

/// The keys that were first used before this time.
fn keys_before(history: &History, until_us: u64) -> HashSet<Name> {
    let early = history.calls().iter().filter(|call| call.began_us < until_us);
    early.filter_map(|call| if let Asked::Order { key, .. } = call.asked { Some(key) } else { None }).collect()
}

fn repetition(history: &History, key: Name, body_id: BodyId) -> Request {
    let (body, text) = (history.body_of(body_id), |name| history.names.text(name));
    let lines: Vec<Value> = body.lines.iter().map(|line| json!({ "sku": text(line.sku), "quantity": line.units })).collect();
    let request = Request::post("/v1/orders", &json!({ "buyer": text(body.buyer), "lines": lines, "confirm": body.confirm }));
    request.keyed(text(key)).recorded(Asked::Order { key, body: body_id, apply_before: None })
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::OrderStatus;
    use holdfast_client::oracle::Call as Recorded;

    use super::*;

    #[test]
    fn each_key_that_owns_an_order_is_asked_for_once() {
        let mut history = History::default();
        let (buyer, order) = (history.names.number("ann"), history.names.number("o-1"));
        let body = history.body(buyer, &[], true);
        let yes = Heard::Order { id: order, index: 7, status: OrderStatus::Confirmed, replayed: false, content: None };
        for (key, heard) in [("k-1", Heard::Nothing), ("k-1", yes), ("k-1", yes), ("k-2", Heard::Nothing)] {
            let asked = Asked::Order { key: history.names.number(key), body, apply_before: None };
            history.record(Recorded { began_us: 0, ended_us: 1, node: 1, asked, heard });
        }
        let key = history.names.number("k-1");
        assert_eq!(bought(&history), [(key, body, order)]);
        assert!(repetition(&history, key, body).headers().any(|header| header == ("idempotency-key", "k-1".into())));
    }
}
