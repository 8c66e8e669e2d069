//! Members come and go while the cluster sells, by the commands that operators use.

use anyhow::{Context, Result, bail, ensure};
use holdfast_tests::cluster::{Cluster, left_with};
use holdfast_tests::command_line;
use holdfast_tests::limits::{LEADER_WITHIN, READY_WITHIN, STOPPED_WITHIN};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{checks, operator, wait};

const STOCK: usize = 6_000;
const EXIT_REMOVED: i32 = 4;
const TRANSFERS: usize = 5;

async fn done(cluster: &Cluster, by: u64, line: &str) -> Result<String> {
    let said = command_line::enter(cluster, by, "", line).await?;
    ensure!(said.code == Some(0), "{line}: {said:?}");
    Ok(said.stdout)
}

/// Hands the leadership to a follower, and returns its id. A target that lags is refused, and one that syncs too late may lose the election.
async fn transfer(cluster: &Cluster) -> Result<u64> {
    for _ in 0..TRANSFERS {
        let next = cluster.follower().await?;
        let said = command_line::enter(cluster, 1, "", &format!("leader transfer {next}")).await?;
        if said.code == Some(0) && said.stdout == format!("node {next} leads\n") {
            return Ok(next);
        }
        ensure!(["no-next-leader", "lost the election"].iter().any(|reason| said.stderr.contains(reason)), "{said:?}");
    }
    bail!("none of {TRANSFERS} transfers succeeded")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_goes_on_while_a_node_joins_and_two_are_removed_with_the_leader() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", STOCK as u64).await?;
    let new = cluster.add()?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", 2 * STOCK).per_second(400));
    sale.reached(200).await?;

    cluster.join(new, &["--vote"])?;
    cluster.ready(new).await?;
    ensure!(done(&cluster, 1, &format!("member promote {new}")).await? == format!("node {new} votes\n"));
    done(&cluster, new, &format!("member weight {new} 2")).await?;

    let follower = cluster.follower().await?;
    done(&cluster, new, &format!("member drain {follower}")).await?;
    let audit = operator::Audit::of(cluster.admin(new), "sneaker").await?;
    ensure!(audit.slices.iter().all(|(node, units)| *node != follower || *units == 0), "a drained node has units: {audit:?}");
    done(&cluster, new, &format!("member remove {follower}")).await?;
    left_with(cluster.left(follower, STOPPED_WITHIN).await?, EXIT_REMOVED)?;

    let leader = cluster.leader().await?;
    let by = cluster.follower().await?;
    let refused = command_line::enter(&cluster, by, "", &format!("member remove {leader}")).await?;
    ensure!(refused.code == Some(1) && refused.stderr.starts_with("refused, no-spare-voter: "), "{refused:?}");
    done(&cluster, by, &format!("member remove {leader} --no-spare")).await?;
    left_with(cluster.left(leader, STOPPED_WITHIN).await?, EXIT_REMOVED)?;

    let list = done(&cluster, by, "member list").await?;
    ensure!(list.lines().filter(|line| line.contains(" gone ")).count() == 2, "{list}");
    checks::sells_out(&cluster, "sneaker", STOCK, sale).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_hands_over_when_asked_or_drained_and_before_it_stops_and_a_lost_disk_is_replaced() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let next = transfer(&cluster).await?;
    ensure!(cluster.leader().await? == next, "another node leads than the command said");

    done(&cluster, 1, &format!("member drain {next}")).await?;
    let drained = next;
    let next = wait::until("a leader that sells", LEADER_WITHIN, async || cluster.leader().await.ok().filter(|id| *id != drained)).await?;
    done(&cluster, 1, &format!("member resume {drained}")).await?;

    ensure!(cluster.stop(next).await?.success(), "node {next} did not stop cleanly");
    let log = std::fs::read_to_string(cluster.log(next))?;
    ensure!(log.contains("handed the leadership over"), "the leader just went");

    // Its disk is lost.
    let new = cluster.add()?;
    cluster.join(new, &["--replace", &next.to_string()])?;
    cluster.ready(new).await?;
    let by = cluster.up().into_iter().find(|id| *id != new).context("no founder runs")?;
    done(&cluster, by, &format!("member promote {new}")).await?;
    let mut status = done(&cluster, by, "status").await?;
    ensure!(!status.contains("leaving"), "{status}");
    // A busy machine raises passing alarms about links and processor time.
    let is_calm = async || {
        if !status.ends_with("no alarms\n") {
            status = done(&cluster, by, "status").await.ok()?;
        }
        status.ends_with("no alarms\n").then_some(())
    };
    let calmed = wait::until("the end of all alarms", READY_WITHIN, is_calm).await;
    calmed.context(status)?;
    left_with(cluster.refused(next).await?, EXIT_REMOVED)?;
    cluster.end().await
}
