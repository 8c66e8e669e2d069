//! Orders that the cluster has forgotten are cancelled at all nodes at once, whole and in part, while its leaders are killed.
//!
//! Every request is repeated at its own node until that answers. In the end the answers, every node's feed and audit, and a second sale must
//! agree on the units that came back.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use futures_util::{StreamExt, TryStreamExt, stream};
use holdfast_client::api::FeedChange;
use holdfast_harness::cluster::Cluster;
use holdfast_harness::http::{self, Answer, Call};
use holdfast_harness::limits::{AGREED_WITHIN, ORDER_WITHIN};
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;
use holdfast_harness::{checks, feed, operator, wait};
use serde_json::json;

const SKU: &str = "ticket";

/// Units of each order.
const UNITS: u64 = 3;

/// The least time for which a node keeps keys.
const KEYS_KEPT_MS: i64 = 60_000;

/// Until the cluster has forgotten all orders. It rounds the life of a key up by one to two minutes.
const FORGOTTEN_WITHIN: Duration = Duration::from_mins(4);

/// A request is not repeated for longer than this, because a forgotten key would return its units again.
const ANSWERED_WITHIN: Duration = Duration::from_secs(30);

/// Orders that are bought or cancelled at the same time.
const AT_ONCE: usize = 24;

/// Leaders that are killed, at equal distances.
const KILLS: usize = 3;

/// How an order is cancelled. The ways take turns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    Whole,
    /// One unit, with the same key at all nodes.
    OneKey,
    /// More than half of the units, with another key at each node.
    RivalKeys,
    /// Whole at one node, and one unit at each of the others.
    Both,
}

const WAYS: [Way; 4] = [Way::Whole, Way::OneKey, Way::RivalKeys, Way::Both];

impl Way {
    /// The units that must come back.
    fn returns(self) -> u64 {
        match self {
            Way::Whole | Way::Both => UNITS,
            Way::OneKey => 1,
            Way::RivalKeys => UNITS - 1,
        }
    }

    fn call(self, id: &str, node: usize) -> Call {
        let path = format!("/v1/orders/{id}/cancel");
        let (key, units) = match self {
            Way::OneKey => (0, 1),
            Way::RivalKeys => (node, UNITS - 1),
            Way::Both if node > 0 => (node, 1),
            Way::Whole | Way::Both => return Call::post(path, &json!({ "any_age": true })),
        };
        let body = json!({ "any_age": true, "lines": [{ "sku": SKU, "quantity": units }] });
        Call::post(path, &body).header("idempotency-key", format!("{id}-{key}"))
    }

    /// Whether the nodes may answer so.
    fn allows(self, answers: &[Answer]) -> bool {
        let count = |problem: Option<&str>| answers.iter().filter(|answer| answer.problem().as_deref() == problem).count();
        match self {
            Way::Whole | Way::OneKey => count(None) == answers.len(),
            Way::RivalKeys => (count(None), count(Some("more-than-left"))) == (1, answers.len() - 1),
            Way::Both => answers[0].status == 200 && count(None) + count(Some("order-state")) == answers.len(),
        }
    }
}

/// Runs it with so many orders, and prints what happened. Fails unless every unit returned exactly once.
pub async fn run(turn: &Turn, program: &str, orders: usize) -> Result<()> {
    let options = ClusterOptions::new(program).set("orders", "idempotency_ttl_ms", KEYS_KEPT_MS);
    let options = options.set("orders", "idempotency_after_end_ms", 1_000).set("orders", "cancel_window_ms", 1_000);
    let mut cluster = Cluster::start(turn, options).await?;
    let (apis, admin, stock) = (cluster.apis(), cluster.admin(1), UNITS * orders as u64);
    operator::create_sku(admin, SKU, stock).await?;
    let ids = sell_out(&apis, "first", orders, UNITS).await?;
    let remembered = async || http::call(admin, &Call::get("/v1/cluster/settings")).await.ok()?.json().ok()?["remembered_orders"].as_u64();
    wait::until("all orders to be forgotten", FORGOTTEN_WITHIN, async || remembered().await.filter(|orders| *orders == 0)).await?;
    println!("{orders} orders of {UNITS} units sold out, and the cluster remembers none of them");

    let (done, began) = (Cell::new(0), Instant::now());
    let ways: Vec<(&String, Way)> = ids.iter().zip(WAYS.into_iter().cycle()).collect();
    let cancelling = stream::iter(&ways).map(Ok).try_for_each_concurrent(AT_ONCE, |(id, way)| cancel(&apis, id, *way, &done));
    let ((), killed_at) = tokio::try_join!(cancelling, kill_leaders(&mut cluster, &done, orders))?;
    println!("each cancelled at {} nodes at once in {:.1?}; leaders killed after {killed_at:?} orders", apis.len(), began.elapsed());

    let due: BTreeMap<String, u64> = ways.iter().map(|(id, way)| ((*id).clone(), way.returns())).collect();
    let back: u64 = due.values().sum();
    check(&cluster, &due, stock - back).await?;
    sell_out(&apis, "second", back.try_into()?, 1).await?;
    println!("{back} of {stock} units returned exactly once by every node's feed and audit, and exactly as many were sold again");
    cluster.end().await
}

/// Places so many orders, after which no unit may be left. Returns their ids.
async fn sell_out(apis: &[SocketAddr], sale: &str, orders: usize, units: u64) -> Result<Vec<String>> {
    let order = async |number: usize, units: u64| {
        let body = json!({ "buyer": format!("{sale}-{number}"), "lines": [{ "sku": SKU, "quantity": units }] });
        http::definite(apis[number % apis.len()], &Call::post("/v1/orders", &body).header("idempotency-key", sale), ORDER_WITHIN).await
    };
    let buy = async |number: usize| anyhow::Ok(order(number, units).await?.expect(201)?["id"].as_str().context("no id")?.to_owned());
    let ids = stream::iter(0..orders).map(buy).buffered(AT_ONCE).try_collect().await.with_context(|| format!("the {sale} sale"))?;
    let more = order(orders, 1).await?;
    ensure!(more.problem().as_deref() == Some("sold-out"), "a unit is left after the {sale} sale: {more:?}");
    Ok(ids)
}

async fn cancel(apis: &[SocketAddr], id: &str, way: Way, done: &Cell<usize>) -> Result<()> {
    let ask = async |(node, api): (usize, &SocketAddr)| {
        let call = way.call(id, node);
        let is_definite = |answer: &Answer| answer.status != 503 && answer.problem().as_deref() != Some("key-in-progress");
        wait::until("an answer", ANSWERED_WITHIN, async || http::call(*api, &call).await.ok().filter(is_definite)).await
    };
    let answers = try_join_all(apis.iter().enumerate().map(ask)).await.with_context(|| format!("{id}, {way:?}"))?;
    ensure!(way.allows(&answers), "{id}, {way:?}: {answers:?}");
    done.set(done.get() + 1);
    Ok(())
}

/// Kills leaders while cancels are in flight, and starts them again. Returns the progress at each kill.
async fn kill_leaders(cluster: &mut Cluster, done: &Cell<usize>, orders: usize) -> Result<Vec<usize>> {
    let mut killed_at = Vec::new();
    for kill in 0..KILLS {
        let leader = cluster.leader().await?;
        while done.get() <= orders * kill / (KILLS + 1) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        ensure!(done.get() < orders, "all orders were cancelled before kill {}: use more", kill + 1);
        killed_at.push(done.get());
        cluster.kill(leader).await?;
        cluster.leader().await?;
        cluster.spawn(leader)?;
        cluster.ready(leader).await?;
    }
    Ok(killed_at)
}

/// Every node's feed returns the units that are `due` of each order, and its audit has the rest.
async fn check(cluster: &Cluster, due: &BTreeMap<String, u64>, confirmed: u64) -> Result<()> {
    let admins: Vec<SocketAddr> = cluster.ids().into_iter().map(|id| cluster.admin(id)).collect();
    let end = checks::end_of_feed(admins[0]).await?;
    for &admin in &admins {
        let mut returned: BTreeMap<String, u64> = BTreeMap::new();
        let reading = feed::read_until(admin, &end, |event| {
            let (order, lines) = match &event.change {
                FeedChange::OrderCancelled { order, .. } => (order, &order.lines),
                FeedChange::OrderReduced { order, returned, .. } => (order, returned),
                _ => return,
            };
            *returned.entry(order.id.clone()).or_default() += lines.iter().map(|line| u64::from(line.quantity)).sum::<u64>();
        });
        tokio::time::timeout(AGREED_WITHIN, reading).await.context("the feed does not end")??;
        if let Some((id, units)) = due.iter().find(|(id, units)| returned.get(*id) != Some(units)) {
            anyhow::bail!("{id} must return {units} units, and the feed of {admin} has {:?}", returned.get(id));
        }
        let audit = operator::Audit::of(admin, SKU).await?;
        audit.ensure_conserved()?;
        ensure!(audit.sold() == confirmed, "{confirmed} units must stay sold: {audit:?}");
    }
    checks::replicas_agree(&admins).await
}
