//! Nodes that start from a snapshot after the folder's end, and so have forgotten their digests there.

use super::*;

async fn backed_up() -> Result<Cluster> {
    let cluster = Cluster::shared(crate::options().nodes(1).set("raft", "snapshot_every_entries", 20)).await?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let follower = follow(&cluster, &[])?;
    caught_up(&cluster).await?;
    sell(&cluster, "before", 5).await?;
    caught_up(&cluster).await?;
    stop(follower).await?;
    Ok(cluster)
}

/// Sells 100 orders and restarts all nodes. Then lets the backup catch up.
async fn forget_and_go_on(cluster: &mut Cluster) -> Result<()> {
    let end = run(cluster, "restore kept --check --json").await?.json()?["index"].take();
    sell(cluster, "unread", 100).await?;
    cluster.kill_all().await?;
    cluster.start_all().await?;
    let reader = Call::post("/v1/backup/reader", &serde_json::json!({ "id": 1, "after": end, "keep_for_ms": 0 }));
    let source = http::definite(cluster.admin(1), &reader, READY_WITHIN).await?.expect(200)?;
    ensure!(source["digest"].is_null() && source["has_entries"] == true && source["applied"].as_u64() > end.as_u64(), "{source}");
    let follower = follow(cluster, &[])?;
    caught_up(cluster).await?;
    stop(follower).await
}

async fn spans(cluster: &Cluster) -> Result<usize> {
    Ok(run(cluster, "restore --check kept").await?.stdout.matches("can restore:").count())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_folder_goes_on_without_a_gap() -> Result<()> {
    let mut cluster = backed_up().await?;
    forget_and_go_on(&mut cluster).await?;
    let (log, bases) = (fs::read_to_string(cluster.dir().join("follow.log"))?, files(&cluster, "base-"));
    ensure!(bases.len() == 1 && spans(&cluster).await? == 1 && !log.contains("no node can continue"), "{bases:?} {log}");
    ensure!(restore(&mut cluster, "").await? == 105);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn another_history_is_not_appended() -> Result<()> {
    let mut cluster = backed_up().await?;
    let image = cluster.image(1).await?;
    let follower = follow(&cluster, &[])?;
    sell(&cluster, "lost", 20).await?;
    caught_up(&cluster).await?;
    stop(follower).await?;
    cluster.kill_all().await?;
    fs::remove_dir_all(cluster.data(1))?;
    fs::rename(image, cluster.data(1))?;
    cluster.start_all().await?;
    sell(&cluster, "new", 60).await?;
    forget_and_go_on(&mut cluster).await?;
    until_it_says(&cluster, "no node can continue the folder").await?;
    ensure!(spans(&cluster).await? == 2 && restore(&mut cluster, "").await? == 165);
    cluster.end().await
}
