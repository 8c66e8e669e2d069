//! After the erasures: no file has an erased text once it is cleaned and scrubbed.

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::api::{ClusterHealth, paths};
use holdfast_workload::past::guest_name;
use holdfast_workload::{Actor, Request};
use tokio::time::{Instant, sleep};

use crate::limits::{CHECK_AGAIN_AFTER, CLEAN_WITHIN, SCRUB_SYNCS};
use crate::progress::MachineTask;
use crate::shopkeeper::Shopkeeper;

/// The number of syncs after which a scrub loses its power, if it does.
pub(crate) fn cut(actor: &Actor) -> Option<u32> {
    (!actor.one_in(4)).then(|| actor.number(0..SCRUB_SYNCS))
}

/// Scrubs every member that says that it needs it, until all say that they are clean. Then their files must be.
pub(crate) async fn scrub_all(shop: &Shopkeeper, members: &[u64]) -> Result<()> {
    let (deadline, mut may_cut) = (Instant::now() + CLEAN_WITHIN, true);
    loop {
        match scrub(shop, members, &mut may_cut).await {
            Err(_) if Instant::now() < deadline => sleep(CHECK_AGAIN_AFTER).await,
            result => return result.inspect(|()| shop.progress.count("all-files-searched")),
        }
    }
}

async fn scrub(shop: &Shopkeeper, members: &[u64], may_cut: &mut bool) -> Result<()> {
    let (health, mut scrubs): (ClusterHealth, _) = (shop.actor.get(&Request::get(paths::HEALTH).admin().at(members[0])).await?, Vec::new());
    for node in members {
        let facts = health.members.iter().find(|member| member.id == *node).and_then(|member| member.facts.as_ref());
        let facts = facts.filter(|facts| !facts.log_unscrubbed).with_context(|| format!("I20: node {node} has not cleaned its log"))?;
        scrubs.extend(facts.orders_unscrubbed.then(|| MachineTask::Scrub(*node, cut(&shop.actor).filter(|_| *may_cut))));
    }
    if !scrubs.is_empty() {
        *may_cut = false;
        shop.progress.machine_tasks.borrow_mut().extend(&scrubs);
        bail!("I20: not clean after {scrubs:?}");
    }
    for node in members {
        let files_with = |name: String| shop.cluster.members[node].disk.files_with(name.as_bytes());
        for name in shop.actor.recorder.erased() {
            let files = files_with(name.clone());
            ensure!(files.is_empty(), "node {node} says that it is clean, and the erased name {name} is in {files:?}");
        }
        ensure!(!files_with(guest_name(0)).is_empty(), "node {node} has lost the guest who is not erased");
    }
    Ok(())
}
