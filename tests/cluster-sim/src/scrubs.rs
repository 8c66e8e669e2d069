//! After the erasures: no file has an erased text once it is cleaned and scrubbed.

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{ClusterHealth, paths};
use holdfast_workload::Request;
use holdfast_workload::past::guest_name;
use tokio::time::{Instant, sleep};

use crate::limits::{CHECK_AGAIN_AFTER, CLEAN_WITHIN};
use crate::shopkeeper::Shopkeeper;

/// Waits until all members say that they are clean. Then their files must be.
pub(crate) async fn search_all(shop: &Shopkeeper, members: &[u64]) -> Result<()> {
    let deadline = Instant::now() + CLEAN_WITHIN;
    loop {
        match search(shop, members).await {
            Err(_) if Instant::now() < deadline => sleep(CHECK_AGAIN_AFTER).await,
            result => return result.inspect(|()| shop.progress.count("all-files-searched")),
        }
    }
}

async fn search(shop: &Shopkeeper, members: &[u64]) -> Result<()> {
    let health: ClusterHealth = shop.actor.get(&Request::get(paths::HEALTH).admin().at(members[0])).await?;
    for node in members {
        let facts = health.members.iter().find(|member| member.id == *node).and_then(|member| member.facts.as_ref());
        let facts = facts.with_context(|| format!("I20: node {node} does not report"))?;
        ensure!(!facts.log_unscrubbed, "I20: node {node} has not cleaned its log");
        ensure!(!facts.orders_unscrubbed, "I20: node {node} has not scrubbed its order log");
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
