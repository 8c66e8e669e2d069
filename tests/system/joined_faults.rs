//! The same calls of the Rust client, alone and joined, get the same answers while their node is in trouble.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_client::api::{ConfirmOrder, OrderInfo};
use holdfast_client::{ClientConfig, ClientError, Holdfast, OrderDraft};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::turn::Turn;
use holdfast_tests::{command_line, operator};
use tokio::task::JoinSet;

const CALLS: usize = 2_000;
/// Far fewer than the budget has retries, so that no single call fails even on a busy machine.
const IN_FLIGHT: usize = 64;
/// Under the rate limit, so many buyers send two orders.
const HASTY_BUYERS: usize = 50;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    Drained,
    Frozen,
    Killed,
    RateLimit,
}

#[tokio::test(flavor = "multi_thread")]
async fn joined_calls_get_the_answers_of_single_ones_under_each_fault() -> Result<()> {
    let turn = Turn::take().await?;
    let mut cluster = Cluster::start(&turn, crate::options()).await?;
    operator::create_sku_with(cluster.admin(1), &serde_json::json!({ "sku": "tee", "stock": 1_000_000, "hold_ttl_ms": 600_000 })).await?;
    let (good, bad) = (CALLS / 2 - 2, 4);
    let expected = BTreeMap::from([("confirmed".to_owned(), good), ("held".to_owned(), good), ("malformed".to_owned(), bad)]);
    for fault in [Fault::Drained, Fault::Frozen, Fault::Killed, Fault::RateLimit] {
        for is_joined in [false, true] {
            let answers = under(&mut cluster, fault, is_joined).await?;
            ensure!(answers == expected, "{fault:?}, joined: {is_joined}: {answers:?}");
        }
    }
    cluster.end().await
}

/// Holds orders, and then confirms them and places as many again, all at once. Two calls of each kind are bad. Counts the answers.
async fn under(cluster: &mut Cluster, fault: Fault, is_joined: bool) -> Result<BTreeMap<String, usize>> {
    let (node, leader) = (cluster.follower().await?, cluster.leader().await?);
    let nodes = ClientConfig::with_api([node, leader].map(|id| cluster.api(id).to_string()));
    let shop = Holdfast::new(ClientConfig { max_in_flight: IN_FLIGHT, retry_for: Duration::from_mins(1), ..nodes })?;
    let shop = shop.with_join_calls(is_joined);
    let buyer = |round: &str, number: usize| format!("{fault:?}-{is_joined}-{round}-{number}");
    let held = (0..CALLS / 2).map(|number| hold(shop.clone(), buyer("early", number), 1)).collect::<JoinSet<_>>().join_all().await;
    let held = held.into_iter().collect::<Result<Vec<_>, _>>()?;

    match fault {
        Fault::Drained => run(cluster, leader, &["member", "drain", &node.to_string()]).await?,
        Fault::Frozen => cluster.pause(node)?,
        Fault::Killed => cluster.kill(node).await?,
        Fault::RateLimit => run(cluster, node, &["limit", "buyer", "1/1s"]).await?,
    }
    let mut calls = JoinSet::new();
    for (number, order) in held.into_iter().enumerate() {
        let id = if number == 100 { "x".repeat(9_000) } else { order.id };
        let (own, payment) = (shop.clone(), if number == 500 { "a b" } else { "pay" });
        calls.spawn(async move { own.orders().confirm(&id, &ConfirmOrder::paid_by(payment)).await });
        let buyer = buyer("late", number % (CALLS / 2 - HASTY_BUYERS));
        calls.spawn(hold(shop.clone(), buyer, u32::from(number != 100 && number != 500)));
    }
    let mut answers = BTreeMap::new();
    for answer in calls.join_all().await {
        let word = match answer {
            Ok(order) => format!("{:?}", order.status).to_lowercase(),
            Err(error @ ClientError::Refused(_)) => error.code().unwrap_or_default().to_owned(),
            Err(error) => format!("failed: {:.60}", error.to_string()),
        };
        *answers.entry(word).or_default() += 1;
    }
    match fault {
        Fault::Drained => run(cluster, leader, &["member", "resume", &node.to_string()]).await?,
        Fault::Frozen => cluster.resume(node)?,
        Fault::Killed => cluster.spawn(node)?,
        Fault::RateLimit => run(cluster, node, &["limit", "buyer", "off"]).await?,
    }
    cluster.ready(node).await?;
    Ok(answers)
}

async fn hold(shop: Holdfast, buyer: String, units: u32) -> Result<OrderInfo, ClientError> {
    Ok(shop.orders().create(&mut OrderDraft::new(&buyer).line("tee", units)).await?.order)
}

async fn run(cluster: &Cluster, at: u64, words: &[&str]) -> Result<()> {
    let said = command_line::ask(cluster, at, words).await?;
    ensure!(said.code == Some(0), "{said:?}");
    Ok(())
}
