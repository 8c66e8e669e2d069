//! How soon a follower sells again after its cable was out.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use holdfast_tests::admission::{Admission, Admissions};
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cables::Cables;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::Connection;
use holdfast_tests::limits::LEADER_WITHIN;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{keys, operator, program, skip, wait};

/// Without limits of its own, a connection would send its last bytes again 12 s and 25 s after the first time, and nothing in between.
const OUT: Duration = Duration::from_secs(15);

/// From the return of the cable until the follower has accepted an order.
const SELLS_WITHIN: Duration = Duration::from_secs(3);

/// An attempt whose first packet was lost is given up.
const ATTEMPT_WITHIN: Duration = Duration::from_millis(300);

/// The others sell meanwhile.
const PER_SECOND: u32 = 200;
const ORDERS: usize = 3_600;

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_sells_again_within_three_seconds_after_its_cable_is_back() -> Result<()> {
    let turn = Turn::quiet().await?;
    let cables = match Cables::join(3).await {
        Ok(cables) => cables,
        Err(reason) => return skip::not_run(&format!("this machine makes no network: {reason:#}")),
    };
    let mut options = crate::options().off_loopback();
    options.hosts = cables.hosts();
    let mut cluster = Cluster::prepare(&turn, options)?;
    std::fs::write(cluster.dir().join(keys::SECRET_FILE), "6f".repeat(32))?;
    let (key, mut admissions) = (keys::root(program!(), cluster.dir()).await?, Admissions::default());
    for address in cluster.members().iter().flat_map(|member| [member.api, member.admin]) {
        admissions.set(address, Admission { tls: None, key: Some(key.clone()) });
    }
    cluster.start_all().await?;
    operator::open_sale(cluster.admin(1), "sneaker", 1_000_000, 3).await?;
    let follower = cluster.follower().await?;
    let others = cluster.ids().into_iter().filter(|id| *id != follower).map(|id| cluster.api(id)).collect();
    let sale = Sale::begin(others, SalePlan::new("sneaker", ORDERS).per_second(PER_SECOND));
    sale.reached(PER_SECOND as usize).await?;

    cables.pull(follower).await?;
    // The length of the fault.
    tokio::time::sleep(OUT).await;
    cables.plug(follower).await?;
    let plugged = Instant::now();
    let mut number = 0;
    wait::until("an order at the follower", LEADER_WITHIN.max(2 * OUT), async || {
        number += 1;
        let wanted = Wanted { buyer: "ann".into(), key: format!("at-the-follower-{number}"), sku: "sneaker".into(), quantity: 1 };
        let answer = Connection::to(cluster.api(follower)).send(&wanted.call(), ATTEMPT_WITHIN).await;
        answer.is_ok_and(|answer| answer.status == 201).then_some(())
    })
    .await?;
    let after = plugged.elapsed();
    println!("sold again {after:.2?} after the cable was back");
    ensure!(after < SELLS_WITHIN, "the follower sold again only {after:.2?} after its cable was back");
    sale.finish().await?.ensure_exactly(ORDERS, "")?;
    cluster.end().await
}
