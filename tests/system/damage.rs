//! Damaged data directories: a start says what it drops, and `verify --data` finds what a start refuses.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line;
use holdfast_tests::files::copy_dir;
use holdfast_tests::limits::AGREED_WITHIN;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{files, ledger, operator, wait};

/// A stopped cluster of one that has sold `orders`, each in an entry of its own, and has purged most of its log.
async fn sold(turn: &Turn, orders: usize) -> Result<Cluster> {
    let options = crate::options().nodes(1).set("raft", "snapshot_every_entries", 100).set("raft", "log_keep_entries", 10);
    let mut cluster = Cluster::start(turn, options).await?;
    operator::create_sku(cluster.admin(1), "old", 1_000).await?;
    Sale::begin(cluster.apis(), SalePlan::new("old", orders).at_once(1)).finish().await?.ensure_exactly(orders, "")?;
    let snapshots = cluster.data(1).join("snapshots");
    let has_snapshot = || files::below(&snapshots).ok()?.iter().any(|file| file.extension().is_some_and(|end| end == "snap")).then_some(());
    wait::until("a snapshot", AGREED_WITHIN, async || has_snapshot()).await?;
    cluster.stop(1).await?;
    let [_, journal] = files::newest_history(&cluster.data(1))?;
    ensure!(journal.with_extension("clean").exists(), "the stop was not clean");
    Ok(cluster)
}

async fn says(cluster: &Cluster, line: &str, code: i32, parts: &[&str]) -> Result<()> {
    let said = command_line::enter(cluster, 1, "", line).await?;
    let has_all = parts.iter().all(|part| said.stdout.contains(part) || said.stderr.contains(part));
    ensure!(said.code == Some(code) && has_all, "`{line}` must exit with {code} and say {parts:?}: {said:?}");
    Ok(())
}

fn flip(file: &Path, at: usize) -> Result<Vec<u8>> {
    let mut bytes = fs::read(file)?;
    *bytes.get_mut(at).context("the file is too short")? ^= 1;
    fs::write(file, &bytes)?;
    Ok(bytes)
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_history_is_logged_set_aside_and_an_alarm_until_it_is_accepted() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = sold(&turn, 250).await?;
    let [database, journal] = files::newest_history(&cluster.data(1))?;
    let damaged = flip(&database, 5_000)?;
    fs::write(journal, "rubbish")?;
    cluster.start_all().await?;
    let aside = cluster.data(1).join("orders.damaged-1");
    let kept = aside.join(database.strip_prefix(cluster.data(1).join("orders"))?);
    ensure!(fs::read(kept)? == damaged, "the database was not kept as it was found");
    ensure!(fs::read_to_string(cluster.log(1))?.contains(".journal is damaged"), "the log says nothing");
    says(&cluster, "status --check", 1, &["set orders.damaged-1 aside", "Keep that", "no node has the history of orders of index"]).await?;

    operator::create_sku(cluster.admin(1), "new", 9).await?;
    Sale::begin(cluster.apis(), SalePlan::new("new", 3).named("later")).finish().await?.ensure_exactly(3, "")?;
    // A list is local, so node 1 first catches up by a linearizable read.
    operator::Audit::of(cluster.admin(1), "new").await?;
    ensure!(ledger::read(cluster.admin(1), "new").await?.len() == 3, "the gap blocks a SKU that lies outside it");

    says(&cluster, "history accept", 0, &["is lost; accepted at"]).await?;
    fs::remove_dir_all(aside)?;
    says(&cluster, "backup --out saved", 0, &["INCOMPLETE"]).await?;
    cluster.stop(1).await?;
    says(&cluster, "verify --data node-1", 0, &["an operator has accepted"]).await?;
    fs::remove_dir_all(cluster.data(1))?;
    says(&cluster, "restore saved --out .", 0, &["INCOMPLETE"]).await?;
    cluster.start_all().await?;
    says(&cluster, "status --check", 1, &["CATCHING UP", "ALARM the cluster is catching up"]).await?;
    says(&cluster, "catch-up end", 0, &["sells again"]).await?;
    // Cluster time is behind for a moment after a restore, which is an alarm.
    let checked = async || says(&cluster, "status --check", 0, &["accepted gaps", "no alarms"]).await.ok();
    wait::until("a status that names the gap and has no alarm", AGREED_WITHIN, checked).await?;
    says(&cluster, "order export", 0, &["\"new\"", "INCOMPLETE: the history of index"]).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_backup_of_the_running_cluster_or_its_predecessor_fills_its_gap() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = sold(&turn, 250).await?;
    says(&cluster, "backup --data node-1 --may-lack-orders --out stopped", 0, &[]).await?;
    cluster.start_all().await?;
    says(&cluster, "backup --out saved", 0, &[]).await?;
    cluster.stop(1).await?;
    fs::remove_dir_all(cluster.data(1).join("orders"))?;
    fs::write(cluster.dir().join("foreign"), include_bytes!("../../raft/tests/fixtures/backup-v1.bin"))?;
    cluster.start_all().await?;
    says(&cluster, "history fill foreign", 1, &["still lacks index", "not of this one"]).await?;
    says(&cluster, "history fill stopped", 1, &["still lacks index", "made with --data"]).await?;
    says(&cluster, "backup --may-lack-orders --out lacking", 0, &["INCOMPLETE"]).await?;
    says(&cluster, "history fill saved", 0, &["Filled index"]).await?;
    says(&cluster, "history fill saved", 0, &["Nothing was filled"]).await?;
    cluster.stop(1).await?;
    says(&cluster, "verify --data node-1", 0, &["by 250 orders"]).await?;

    fs::remove_dir_all(cluster.data(1))?;
    says(&cluster, "restore lacking --out .", 0, &["INCOMPLETE"]).await?;
    cluster.start_all().await?;
    says(&cluster, "history fill saved", 0, &["Filled index"]).await?;
    cluster.stop(1).await?;
    says(&cluster, "verify --data node-1", 0, &["by 250 orders"]).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_without_peers_loses_no_order_with_one_copy_of_its_newest_history() -> Result<()> {
    let turn = Turn::share().await?;
    for copy in 0..2 {
        let mut cluster = sold(&turn, 250).await?;
        fs::write(&files::newest_history(&cluster.data(1))?[copy], "rubbish")?;
        cluster.start_all().await?;
        operator::Audit::of(cluster.admin(1), "old").await?;
        ensure!(ledger::read(cluster.admin(1), "old").await?.len() == 250, "orders are lost with copy {copy}");
        cluster.end().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn whatever_file_is_damaged_a_directory_that_verify_passes_starts_with_all_orders() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = sold(&turn, 120).await?;
    let (data, sound) = (cluster.data(1), cluster.dir().join("sound"));
    // A cluster of one has met no peer.
    let mut all = [files::below(&data)?, vec![data.join("peers")]].concat();
    all.sort();
    copy_dir(&data, &sound)?;
    let mut found = Vec::new();
    for file in all {
        match fs::read(&file).unwrap_or_default().iter().rposition(|byte| *byte != 0) {
            Some(last) => drop(flip(&file, last / 2)?),
            None => fs::write(&file, "rubbish")?,
        }
        let (said, name) =
            (command_line::enter(&cluster, 1, "", "verify --data node-1").await?, file.strip_prefix(&data)?.display().to_string());
        if said.code == Some(0) {
            cluster.start_all().await.with_context(|| format!("`verify` passed a damaged {name}"))?;
            ensure!(ledger::read(cluster.admin(1), "old").await?.len() == 120, "`verify` passed a damaged {name}, which loses orders");
            cluster.stop(1).await?;
        } else {
            found.push(name);
        }
        fs::remove_dir_all(&data)?;
        copy_dir(&sound, &data)?;
    }
    let history = files::newest_history(&data)?.map(|file| file.strip_prefix(&data).unwrap_or(&file).display().to_string());
    for name in ["identity", "starts", "peers", "members", "orders/catalog", &history[0], &history[1]] {
        ensure!(found.iter().any(|found| found == name), "the damage of {name} is not among {found:?}");
    }
    cluster.end().await
}
