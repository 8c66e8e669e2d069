//! Demands that a slow cluster sells and reads at every node soon after its leader died, and that one with a half-broken node
//! sells on. Nothing is healed before.

use anyhow::{Context, Result, bail};
use futures_util::future::try_join_all;
use holdfast_workload::half_broken;
use holdfast_workload::shop::HELD;
use tokio::time::{Instant, sleep, timeout_at};

use crate::cluster::host;
use crate::limits::LOOK_EVERY;
use crate::shopkeeper::Shopkeeper;
use crate::trace;

/// Returns at once unless the plan has a half-broken node.
pub(crate) async fn demand_around_half_broken(shop: &Shopkeeper) -> Result<()> {
    let Some(planned) = shop.plan.half_broken else { return Ok(()) };
    let broken = loop {
        match shop.progress.half_broken.get() {
            Some(node) => break node,
            None => sleep(LOOK_EVERY).await,
        }
    };
    let sound: Vec<u64> = (1..=shop.plan.nodes).filter(|node| *node != broken).collect();
    let told = half_broken::demand(&shop.actor, planned.handicap, broken, &sound).await?;
    trace::log(format_args!("{told}"));
    Ok(())
}

/// Returns at once unless the plan is slow.
pub(crate) async fn demand(shop: &Shopkeeper) -> Result<()> {
    let Some(slowness) = &shop.plan.slowness else { return Ok(()) };
    let (lost, at) = loop {
        match shop.progress.leader_lost.get() {
            Some(lost) => break lost,
            None if shop.progress.healed.get().is_some() => bail!("I20: the slow cluster had no leader to lose"),
            None => sleep(LOOK_EVERY).await,
        }
    };
    let within = slowness.then.failover();
    let deadline = Instant::now() + (at + within).saturating_sub(trace::now());
    let serves = async |node: u64| {
        let late = |what: &str| format!("I20: {} answered no {what} within {within:?} of the leader's death", host(node));
        let look = shop.actor.looking(HELD).at(node);
        let (sold, read) =
            tokio::join!(timeout_at(deadline, shop.buy_one(Some(node))), timeout_at(deadline, shop.actor.get::<serde_json::Value>(&look)));
        sold.with_context(|| late("order"))??;
        read.with_context(|| late("read"))?
    };
    try_join_all((1..=shop.plan.nodes).filter(|node| *node != lost).map(serves)).await?;
    trace::log(format_args!("every node sells {:?} after the leader's death, of {within:?}", trace::now().saturating_sub(at)));
    Ok(())
}
