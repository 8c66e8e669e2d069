//! A thousand orders, each replaced in three different ways at three nodes while its payment arrives and the leader is killed.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::{AGREED_WITHIN, POLL_EVERY};
use holdfast_tests::operator::{self, Audit};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, feed, wait};
use serde_json::{Value, json};

const ORDERS: usize = 1_000;
const AT_ONCE: usize = 16;

/// What the shop was answered about one order.
struct Story {
    old: String,
    /// Whether it was paid before the race, so that the payment in the race is a repeated notice.
    was_paid: bool,
    /// The replacements that succeeded.
    successors: Vec<Value>,
    payment: Value,
}

/// Repeats a call until its answer is definite: at the node `first`, then at the others in turn.
async fn ask(apis: &[SocketAddr], first: usize, call: &Call) -> Result<Value> {
    let turn = AtomicUsize::new(first);
    let answer = wait::until("a definite answer", AGREED_WITHIN, async || {
        let answer = http::call(apis[turn.fetch_add(1, Ordering::Relaxed) % apis.len()], call).await.ok()?;
        (answer.status < 500 && answer.problem().as_deref() != Some("key-in-progress")).then_some(answer)
    });
    answer.await?.json()
}

async fn race(apis: &[SocketAddr], number: usize) -> Result<Story> {
    let (buyer, friend, was_paid) = (format!("buyer-{number}"), format!("friend-{number}"), number.is_multiple_of(2));
    let order = |buyer: &str, sku: &str, quantity: u32| json!({ "buyer": buyer, "lines": [{ "sku": sku, "quantity": quantity }], "reference": number.to_string() });
    let held = ask(apis, number, &Call::post("/v1/orders", &order(&buyer, "size-42", 1)).header("idempotency-key", "cart")).await?;
    let old = held["id"].as_str().with_context(|| held.to_string())?.to_owned();
    let pay = Call::post(format!("/v1/orders/{old}/confirm"), &json!({ "payment": format!("pay-{number}") }));
    if was_paid {
        ensure!(ask(apis, number, &pay).await?["status"] == "confirmed");
    }
    let ways = [order(&buyer, "size-43", 1), order(&buyer, "size-42", 2), order(&friend, "size-42", 1)];
    let mut calls = vec![pay];
    for (way, mut body) in ways.into_iter().enumerate() {
        (body["replaces"], body["confirm"], body["if_held"]) = (json!(old), json!(was_paid), json!(!was_paid));
        calls.push(Call::post("/v1/orders", &body).header("idempotency-key", format!("way-{way}")));
    }
    let mut answers = try_join_all(calls.iter().enumerate().map(|(at, call)| ask(apis, number + at, call))).await?;
    let payment = answers.remove(0);
    let (successors, refused): (Vec<Value>, Vec<Value>) = answers.into_iter().partition(|answer| answer["id"].is_string());
    let cause = if successors.is_empty() { "order-state" } else { "order-replaced" };
    ensure!(refused.iter().all(|problem| problem["type"] == format!("urn:holdfast:problem:{cause}")), "{old}: {refused:?}");
    Ok(Story { old, was_paid, successors, payment })
}

impl Story {
    /// Compares the answers with the last state of all orders that have its reference.
    fn check(&self, orders: &BTreeMap<String, Value>) -> Result<()> {
        let live: Vec<&Value> = orders.values().filter(|order| order["status"] == "held" || order["status"] == "confirmed").collect();
        ensure!(live.len() == 1 && self.successors.len() <= 1 && orders.len() == 1 + self.successors.len(), "one live order");
        let (old, live, is_refunded) = (&orders[&self.old], live[0], self.payment["refund_required"] == true);
        match self.successors.first() {
            None => ensure!(!self.was_paid && self.payment["status"] == "confirmed" && old["payment"].is_string(), "only a payment wins"),
            Some(new) => {
                ensure!(live["id"] == new["id"] && live["lines"] == new["lines"], "the answered order is the live one");
                ensure!(old["replaced_by"] == live["id"] && live["replaces"] == old["id"], "the links");
                ensure!(live["payment"].is_null() && (live["status"] == "confirmed") == self.was_paid, "no payment buys other goods");
                ensure!(is_refunded != self.was_paid, "a payment is refunded exactly if it bought nothing");
            }
        }
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_buyer_has_one_order_after_three_replacements_and_a_payment_while_the_leader_dies() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    for (sku, per_buyer_limit) in [("size-42", 2), ("size-43", 1)] {
        let body = json!({ "sku": sku, "stock": 10 * ORDERS, "hold_ttl_ms": 600_000, "per_buyer_limit": per_buyer_limit });
        operator::create_sku_with(cluster.admin(1), &body).await?;
    }
    let (apis, leader, done) = (cluster.apis(), cluster.leader().await?, AtomicUsize::new(0));
    let counted = async |number| race(&apis, number).await.inspect(|_| _ = done.fetch_add(1, Ordering::Relaxed));
    let kill = async {
        while done.load(Ordering::Relaxed) < ORDERS / 2 {
            tokio::time::sleep(POLL_EVERY / 10).await;
        }
        cluster.kill(leader).await?;
        Ok(done.load(Ordering::Relaxed))
    };
    let (stories, done_at_kill): (Vec<Story>, _) =
        tokio::try_join!(stream::iter(0..ORDERS).map(counted).buffered(AT_ONCE).try_collect(), kill)?;
    ensure!(done_at_kill < ORDERS - AT_ONCE, "the leader died too late to show anything");
    cluster.spawn(leader)?;
    cluster.ready(leader).await?;

    let (admin, mut by_reference) = (cluster.admin(leader), BTreeMap::<String, BTreeMap<String, Value>>::new());
    let end = checks::end_of_feed(cluster.admin(cluster.leader().await?)).await?;
    let events = AtomicUsize::new(0);
    let read = feed::read_with_text(admin, &end, |_, text| {
        events.fetch_add(1, Ordering::Relaxed);
        let order = serde_json::from_slice::<Value>(text).unwrap_or_default()["order"].take();
        if let Some((reference, id)) = order["reference"].as_str().zip(order["id"].as_str()) {
            by_reference.entry(reference.to_owned()).or_default().insert(id.to_owned(), order.clone());
        }
    });
    wait::while_it_advances(AGREED_WITHIN, &events, read).await??;
    for (number, story) in stories.iter().enumerate() {
        let orders = &by_reference[&number.to_string()];
        story.check(orders).with_context(|| format!("{orders:?}, {:?}, {}", story.successors, story.payment))?;
    }
    let units = |story: &Story| story.successors.first().map_or(Some(1), |new| new["lines"][0]["quantity"].as_u64());
    let sold = Audit::of(admin, "size-42").await?.sold() + Audit::of(admin, "size-43").await?.sold();
    ensure!(Some(sold) == stories.iter().map(units).sum(), "the SKUs count the units of the live orders, and no others: {sold}");
    let paid_first = stories.iter().filter(|story| story.successors.is_empty()).count();
    println!("{ORDERS} orders: the payment came first for {paid_first} of the holds");
    checks::replicas_agree(&cluster.nodes().admins()).await?;
    cluster.end().await
}
