//! A crowd buys through one Rust client, which joins its calls, while the node that it asks is killed.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_client::api::{ConfirmOrder, Credential, OrderInfo, OrderQuery, OrderStatus};
use holdfast_client::{ClientConfig, ClientError, Holdfast, OrderDraft};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::keys::{Keys, SECRET_FILE};
use holdfast_tests::turn::Turn;
use holdfast_tests::{operator, program};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

const CROWD: usize = 300;
const BUYERS: usize = 2_400;
const STOCK: usize = 2_000;
const PAUSE: Duration = Duration::from_millis(20);
const WITHIN: Duration = Duration::from_mins(2);

#[tokio::test(flavor = "multi_thread")]
async fn every_joined_buyer_hears_what_the_cluster_has_while_the_leader_is_killed() -> Result<()> {
    let turn = Turn::take().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().set("access", "secret_file", SECRET_FILE))?;
    fs::write(cluster.dir().join(SECRET_FILE), "5a".repeat(32))?;
    cluster.start_all().await?;
    operator::open_sale(cluster.admin(1), "tee", STOCK as u64, 3).await?;
    let (leader, follower) = (cluster.leader().await?, cluster.follower().await?);
    let keys = Keys::require(program!(), cluster.dir(), cluster.admin(1)).await?;
    let nodes =
        ClientConfig::with_api([leader, follower].map(|id| cluster.api(id).to_string())).and_admin([cluster.admin(follower).to_string()]);
    let shop = Holdfast::new(nodes.and_credential(Credential::new(&keys.shop)))?;

    let next = Arc::new(AtomicUsize::new(0));
    let crowd: JoinSet<_> = (0..CROWD).map(|_| buy_all(shop.clone(), Arc::clone(&next))).collect();
    let sale = async {
        while next.load(Ordering::Relaxed) < BUYERS / 3 {
            sleep(PAUSE / 10).await;
        }
        cluster.kill(leader).await?;
        crowd.join_all().await.into_iter().collect::<Result<Vec<_>>>()
    };
    let heard: BTreeMap<_, _> = timeout(WITHIN, sale).await??.into_iter().flatten().map(|order| (order.id, order.buyer)).collect();

    let query = OrderQuery { limit: Some(1_000), ..OrderQuery::default() };
    let listed = shop.with_credential(&Credential::new(&keys.operator))?.orders().list(query).collect().await?;
    let is_paid = |order: &OrderInfo| order.status == OrderStatus::Confirmed && order.payment == Some(format!("pay-{}", order.buyer));
    ensure!(heard.len() == STOCK && listed.iter().all(is_paid), "{} buyers have bought", heard.len());
    ensure!(heard == listed.into_iter().map(|order| (order.id, order.buyer)).collect(), "the cluster has other orders");
    cluster.end().await
}

/// Buys for one buyer after the other, and returns the confirmed orders.
async fn buy_all(shop: Holdfast, next: Arc<AtomicUsize>) -> Result<Vec<OrderInfo>> {
    let mut bought = Vec::new();
    for number in std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed)).take_while(|number| *number < BUYERS) {
        let buyer = format!("buyer-{number}");
        let mut draft = OrderDraft::new(&buyer).line("tee", 1).reference(format!("WEB-{number}"));
        let mut placed = shop.orders().create(&mut draft).await;
        while must_repeat(&placed).await {
            placed = shop.orders().create(&mut draft).await;
        }
        let held = match placed {
            Err(error) if error.code() == Some("sold-out") => continue,
            placed => placed?.order,
        };
        let payment = ConfirmOrder::paid_by(&format!("pay-{buyer}"));
        let mut confirmed = shop.orders().confirm(&held.id, &payment).await;
        while must_repeat(&confirmed).await {
            confirmed = shop.orders().confirm(&held.id, &payment).await;
        }
        let confirmed = confirmed?;
        ensure!(confirmed.id == held.id && confirmed.buyer == buyer, "{buyer} got {confirmed:?}");
        bought.push(confirmed);
    }
    Ok(bought)
}

async fn must_repeat<T>(result: &Result<T, ClientError>) -> bool {
    let is_open = matches!(result, Err(ClientError::Unknown { .. } | ClientError::Unavailable { .. }));
    if is_open {
        sleep(10 * PAUSE).await;
    }
    is_open
}
