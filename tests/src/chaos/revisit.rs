//! Checks accepted orders again at the end of a round: every node must have them, and every key that the cluster still
//! remembers must return its order.

use std::collections::{HashMap, HashSet};
use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Context, Result};
use holdfast_client::oracle::{Asked, BodyId, Heard, History, Name};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::crowd::Crowd;
use super::limits::{ASKED_WITHIN, KEY_USED_FOR, READ_AGAIN, REVISIT_TOLD, REVISITORS, SENT_AGAIN};
use super::recorder::{Attempted, Recorder};
use super::routines::VISITOR;
use super::traces;
use crate::http::{Call, Connection};
use crate::limits::{ATTEMPT_WITHIN, POLL_EVERY};

/// A call and the order that its answer must have.
struct Question {
    call: Call,
    asked: Asked,
    order: Name,
    is_repetition: bool,
}

/// Repeats order requests, each at one node, and reads other orders at every node. Returns the wrong answers.
pub(super) async fn look_again(crowd: &Crowd, seed: u64) -> Result<Vec<String>> {
    let (recorder, nodes) = (&crowd.recorder, crowd.nodes.all());
    let since_us = if crowd.forgets { recorder.now_us().saturating_sub(KEY_USED_FOR.as_micros().try_into()?) } else { 0 };
    let mut asked: Vec<Vec<Question>> = nodes.iter().map(|_| Vec::new()).collect();
    {
        let book = recorder.book();
        let mut bought = bought(&book.history);
        bought.shuffle(&mut StdRng::seed_from_u64(seed));
        let forgotten = keys_before(&book.history, since_us);
        // The history does not have the notes and the wishes for seats of these buyers, which their keys cover too.
        let buyer = |body: BodyId| book.history.names.text(book.history.body_of(body).buyer);
        let has_more = |body: BodyId| [traces::PREFIX, VISITOR].iter().any(|prefix| buyer(body).starts_with(prefix));
        let kept = bought.iter().filter(|(key, body, _)| !forgotten.contains(key) && !has_more(*body));
        for (at, &(key, body, order)) in kept.take(SENT_AGAIN).enumerate() {
            asked[at % nodes.len()].push(repetition(&book.history, key, body, order));
        }
        for &(_, _, order) in bought.iter().rev().take(READ_AGAIN) {
            for asked in &mut asked {
                asked.push(reading(&book.history, order));
            }
        }
    }
    let count: usize = asked.iter().map(Vec::len).sum();
    let mut revisitors = JoinSet::new();
    for (node, mut questions) in nodes.iter().zip(asked) {
        let each = questions.len().div_ceil(REVISITORS).max(1);
        while !questions.is_empty() {
            let part = questions.split_off(questions.len().saturating_sub(each));
            revisitors.spawn(ask_all(Arc::clone(recorder), node.id, node.api, part));
        }
    }
    let mut wrong = Vec::new();
    while let Some(told) = revisitors.join_next().await {
        wrong.extend(told.context("a task of the second check panicked")?);
    }
    println!("checked accepted orders again with {count} calls: {} wrong answers", wrong.len());
    let more = wrong.len().saturating_sub(REVISIT_TOLD);
    wrong.truncate(REVISIT_TOLD);
    wrong.extend((more > 0).then(|| format!("… and {more} more wrong answers about accepted orders")));
    Ok(wrong)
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

fn repetition(history: &History, key: Name, body_id: BodyId, order: Name) -> Question {
    let (body, text) = (history.body_of(body_id), |name| history.names.text(name));
    let lines: Vec<Value> = body.lines.iter().map(|line| json!({ "sku": text(line.sku), "quantity": line.units })).collect();
    let mut told = json!({ "buyer": text(body.buyer), "lines": lines });
    if body.confirm {
        told["confirm"] = true.into();
    }
    let call = Call::post("/v1/orders", &told).header("idempotency-key", text(key));
    Question { call, asked: Asked::Order { key, body: body_id, apply_before: None }, order, is_repetition: true }
}

fn reading(history: &History, order: Name) -> Question {
    let call = Call::get(format!("/v1/orders/{}", history.names.text(order)));
    Question { call, asked: Asked::Read { order }, order, is_repetition: false }
}

/// Sends the calls one after another. Stops when one gets no definite answer.
async fn ask_all(recorder: Arc<Recorder>, node: u64, api: SocketAddr, questions: Vec<Question>) -> Vec<String> {
    let mut connection = Connection::to(api);
    let mut wrong = Vec::new();
    for question in questions {
        match ask(&recorder, &mut connection, node, &question).await {
            Ok(told) => wrong.extend(told),
            Err(silent) => {
                wrong.push(silent);
                break;
            }
        }
    }
    wrong
}

/// Retries a call until its answer is definite. Returns what is wrong with the answer; fails without a definite one.
async fn ask(recorder: &Recorder, connection: &mut Connection, node: u64, question: &Question) -> Result<Option<String>, String> {
    let deadline = Instant::now() + ASKED_WITHIN;
    let mut last = None;
    while Instant::now() < deadline {
        match recorder.attempt(connection, node, question.asked, &question.call, ATTEMPT_WITHIN).await {
            Attempted::Heard(Heard::Order { id, replayed, .. }, _) => {
                let is_right = id == question.order && replayed == question.is_repetition;
                return Ok(
                    (!is_right).then(|| told(recorder, node, question, "I8", &format!("returned {}", name_of(recorder, id, replayed))))
                );
            }
            Attempted::Heard(heard, _) if heard.is_final_no() => {
                return Ok(Some(told(recorder, node, question, "I6", &format!("returned {heard:?}"))));
            }
            heard => last = Some(heard),
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
    Err(told(recorder, node, question, "I20", &format!("gave no definite answer for {ASKED_WITHIN:?}, last {last:?}")))
}

fn name_of(recorder: &Recorder, id: Name, replayed: bool) -> String {
    format!("{}, {}", recorder.book().history.names.text(id), if replayed { "replayed" } else { "not replayed" })
}

fn told(recorder: &Recorder, node: u64, question: &Question, invariant: &str, heard: &str) -> String {
    let book = recorder.book();
    let names = &book.history.names;
    let what = match question.asked {
        Asked::Order { key, .. } => format!("key {} of", names.text(key)),
        _ => "a read of".into(),
    };
    format!("{invariant}: node {node}, after {what} the accepted order {}, {heard}", names.text(question.order))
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
        assert!(repetition(&history, key, body, order).is_repetition);
    }
}
