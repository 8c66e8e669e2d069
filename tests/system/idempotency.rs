//! An idempotency key makes one order: with concurrent requests, and after a restart, a snapshot or a new leader.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::stream::{self, StreamExt};
use holdfast_tests::buyer::{Buyer, Wanted, hear};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::enter;
use holdfast_tests::http::{Call, Connection};
use holdfast_tests::keys::{self, Keys, SECRET_FILE};
use holdfast_tests::limits::{CALL_WITHIN, LEADER_WITHIN, ORDER_WITHIN};
use holdfast_tests::report::Fate;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{http, ledger, operator, program, wait};
use tokio::task::JoinSet;

const AT_ONCE: usize = 100;

/// What `key-in-progress` asks for.
const REPEAT_AFTER: Duration = Duration::from_millis(200);

/// Orders while a node is stopped.
const MEANWHILE: usize = 600;

#[tokio::test(flavor = "multi_thread")]
async fn a_key_sent_a_hundred_times_at_once_to_three_nodes_makes_one_order() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "ticket", 1_000).await?;
    let wanted = Wanted { buyer: "ann".into(), key: "one-key".into(), sku: "ticket".into(), quantity: 1 };

    let ids = send_at_once(&cluster, &wanted).await?;
    ensure!(ids.len() == AT_ONCE && ids.iter().all(|id| *id == ids[0]), "more than one order: {ids:?}");

    for id in cluster.ids() {
        let replay = http::call(cluster.api(id), &wanted.call()).await?;
        ensure!(
            replay.expect(201)?["id"] == ids[0].as_str() && replay.header("idempotency-replayed") == Some("true"),
            "node {id}: {replay:?}"
        );
        let other = http::call(cluster.api(id), &Wanted { quantity: 2, ..wanted.clone() }.call()).await?;
        ensure!(other.status == 422 && other.problem().as_deref() == Some("idempotency-key-reused"), "node {id}: {other:?}");
    }
    cluster.kill_all().await?;
    cluster.start_all().await?;
    for id in cluster.ids() {
        let replay = http::call(cluster.api(id), &wanted.call()).await?;
        ensure!(replay.expect(201)?["id"] == ids[0].as_str(), "node {id} after the restart: {replay:?}");
        ensure!(ledger::read(cluster.admin(id), "ticket").await?.len() == 1, "node {id} must list one order");
    }
    let audit = operator::Audit::of(cluster.admin(1), "ticket").await?;
    audit.ensure_conserved()?;
    ensure!(audit.sold() == 1, "the key must sell one unit: {audit:?}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_sent_a_thousand_times_by_its_buyer_and_by_the_shop_is_one_order() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().set("access", "secret_file", SECRET_FILE))?;
    ensure!(enter(&cluster, 1, "", "access init").await?.code == Some(0));
    cluster.start_all().await?;
    operator::create_sku_with(cluster.admin(1), &serde_json::json!({ "sku": "ticket", "stock": 1_000 })).await?;
    let Keys { operator, shop } = Keys::require(program!(), cluster.dir(), cluster.admin(1)).await?;
    let calls =
        [shop.clone(), keys::token(&shop, "ann").context("no token")?].map(|key| Wanted::one("ann", "one-key", "ticket").call().key(&key));

    let repeats = (0..1_000).zip(calls.iter().cycle()).map(|(number, call)| answered(&cluster, number % 3 + 1, call));
    // A node answers one request of a key at a time, and any of those that wait may be the next.
    let count = AtomicUsize::new(0);
    let answers = stream::iter(repeats).buffer_unordered(60).inspect(|_| _ = count.fetch_add(1, Ordering::Relaxed));
    let answers: Vec<http::Answer> = wait::while_it_advances(ORDER_WITHIN, &count, answers.collect()).await?;
    let order = answers[0].expect(201)?;
    for answer in &answers {
        ensure!(answer.expect(201)?["id"] == order["id"], "another order than {order}: {answer:?}");
    }
    for api in cluster.apis() {
        let list = http::call(api, &Call::get("/v1/orders?buyer=ann").key(&shop)).await?.expect(200)?;
        ensure!(list["orders"].as_array().is_some_and(|orders| orders.len() == 1), "{api}: {list}");
    }
    let sku = enter(&cluster, 1, &operator, "sku show ticket --json").await?.json()?;
    ensure!(sku["held"] == 1, "{sku}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_is_known_after_a_snapshot_was_installed_the_leader_killed_and_all_restarted() -> Result<()> {
    let options = crate::options().set("raft", "snapshot_every_entries", 50).set("raft", "log_keep_entries", 10);
    let mut cluster = Cluster::shared(options).await?;
    operator::open_sale(cluster.admin(1), "ticket", 10_000, 3).await?;
    let wanted = Wanted { buyer: "ann".into(), key: "one-key".into(), sku: "ticket".into(), quantity: 1 };
    let order = http::call(cluster.api(1), &wanted.call()).await?.expect(201)?["id"].as_str().context("no id")?.to_owned();

    let away = cluster.follower().await?;
    cluster.kill(away).await?;
    // Two concurrent buyers make small batches, and so more log entries than the others keep.
    Sale::begin(cluster.apis_up(), SalePlan::new("ticket", MEANWHILE).at_once(2)).finish().await?.ensure_exactly(MEANWHILE, "")?;
    let log = cluster.log(away);
    let told_before = std::fs::read(&log)?.len();
    cluster.start_all().await?;
    // A node does not wait for the thread that writes its log.
    let installed =
        async || String::from_utf8_lossy(&std::fs::read(&log).ok()?[told_before..]).contains("snapshot installed").then_some(());
    wait::until(&format!("node {away} to log that it has caught up by a snapshot"), CALL_WITHIN, installed).await?;
    ensure_known(&cluster, &wanted, &order).await?;

    let leader = cluster.leader().await?;
    cluster.kill(leader).await?;
    ensure_known(&cluster, &wanted, &order).await?;
    cluster.start_all().await?;
    ensure_known(&cluster, &wanted, &order).await?;
    cluster.kill_all().await?;
    cluster.start_all().await?;
    ensure_known(&cluster, &wanted, &order).await?;
    let audit = operator::Audit::of(cluster.admin(1), "ticket").await?;
    audit.ensure_conserved()?;
    ensure!(audit.sold() == MEANWHILE as u64 + 1, "the key must sell one unit: {audit:?}");
    cluster.end().await
}

/// Fails unless every running node answers the key with its order, and refuses it with another body.
async fn ensure_known(cluster: &Cluster, wanted: &Wanted, order: &str) -> Result<()> {
    for id in cluster.up() {
        let replay = http::definite(cluster.api(id), &wanted.call(), LEADER_WITHIN).await?;
        ensure!(
            replay.expect(201)?["id"] == order && replay.header("idempotency-replayed") == Some("true"),
            "node {id} does not return the order of the key: {replay:?}"
        );
        let other = http::definite(cluster.api(id), &Wanted { quantity: 2, ..wanted.clone() }.call(), LEADER_WITHIN).await?;
        ensure!(other.status == 422 && other.problem().as_deref() == Some("idempotency-key-reused"), "node {id}: {other:?}");
    }
    Ok(())
}

/// Repeats the request while there is no leader, or another request with its key is in progress.
async fn answered(cluster: &Cluster, id: u64, call: &Call) -> http::Answer {
    let mut connection = Connection::to(cluster.api(id));
    loop {
        match connection.send(call, CALL_WITHIN).await {
            Ok(answer) if !matches!(hear(&answer), Fate::Unknown(_)) => return answer,
            _ => tokio::time::sleep(REPEAT_AFTER).await,
        }
    }
}

/// Sends the same request many times at once and returns the order id of each answer.
async fn send_at_once(cluster: &Cluster, wanted: &Wanted) -> Result<Vec<String>> {
    let nodes = cluster.nodes();
    let mut senders = JoinSet::new();
    for _ in 0..AT_ONCE {
        let (nodes, wanted) = (nodes.clone(), wanted.clone());
        senders.spawn(async move { Buyer::new(&nodes).buy(wanted).await });
    }
    let mut ids = Vec::new();
    for attempted in senders.join_all().await {
        match attempted.fate {
            Fate::Acknowledged { id, .. } => ids.push(id),
            other => anyhow::bail!("no order for the key: {other:?}"),
        }
    }
    Ok(ids)
}
