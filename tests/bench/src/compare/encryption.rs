//! What encryption between the nodes costs: a cluster with a secret beside one without. `holdfast dev` always has a secret, so these nodes
//! are started one by one, with the environment that it gives them.

use anyhow::{Context, Result, ensure};
use holdfast_harness::cluster::{Cluster, Start};
use holdfast_harness::operator::{create_sku_with, granted, peers_encrypted};
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;
use serde_json::json;

use super::cell::System;
use super::holdfast::SKU;
use super::limits::STOCK;
use super::subject::Subject;

/// Gives huge pages to the builds up to 0.4.0, as their `holdfast dev` did. Later builds ignore it.
pub(super) const ALLOCATOR: &str =
    "GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.mmap_threshold=33554432";

/// Three nodes with one SKU on sale, and all of them as the subject. Fails unless they report the traffic that was asked for.
pub(super) async fn start(turn: &Turn, program: &str, is_encrypted: bool) -> Result<(Cluster, Subject)> {
    let options = ClusterOptions::new(program);
    let mut cluster = Cluster::prepare(turn, if is_encrypted { options } else { options.without_secret() })?;
    let ids = cluster.ids();
    let threads = (std::thread::available_parallelism()?.get() / ids.len()).max(1);
    let how = Start { under: vec!["env".into(), format!("TOKIO_WORKER_THREADS={threads}"), ALLOCATOR.into()], ..Start::default() };
    ids.iter().try_for_each(|id| cluster.spawn_as(*id, &how))?;
    cluster.start_all().await?;
    ensure!(peers_encrypted(cluster.admin(1)).await? == is_encrypted, "only the nodes with a secret must encrypt their traffic");
    create_sku_with(cluster.admin(1), &json!({ "sku": SKU, "stock": STOCK })).await?;
    granted(cluster.admin(1), SKU, ids.len()).await?;
    let watched = ids.iter().map(|id| Some((format!("node {id}"), cluster.process_id(*id)?))).collect::<Option<_>>();
    let subject = Subject { system: System::Spread, targets: cluster.apis(), watched: watched.context("a node has ended")? };
    Ok((cluster, subject))
}
