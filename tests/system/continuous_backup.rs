//! `holdfast backup --follow`, and the clusters that are restored from its folder.

mod restarts;
mod signals;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, ensure};
use holdfast_api::Time;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{self, Said, holdfast};
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::{READY_WITHIN, STOPPED_WITHIN};
use holdfast_tests::options::ClusterOptions;
use holdfast_tests::process::{Process, Signal};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{ledger, operator, skip, wait};
use serde_json::Value;

/// The nodes keep the log for twenty rounds of three seconds.
const HOLD_ENDS_WITHIN: Duration = Duration::from_mins(2);

/// Nodes that would purge their logs all the time.
fn options() -> ClusterOptions {
    let options = crate::options().set("raft", "snapshot_every_entries", 20).set("raft", "log_keep_entries", 1);
    options.set("raft", "election_timeout_min_ms", 500).set("raft", "election_timeout_max_ms", 1_000).set("stock", "resend_after_ms", 1_000)
}

async fn run(cluster: &Cluster, line: &str) -> Result<Said> {
    command_line::enter(cluster, 1, "", line).await
}

async fn refused(cluster: &Cluster, line: &str, reason: &str) -> Result<()> {
    let said = run(cluster, line).await?;
    ensure!(said.code != Some(0) && said.stderr.contains(reason) && !cluster.dir().join("new").exists(), "{line}: {said:?}");
    Ok(())
}

fn folder(cluster: &Cluster) -> PathBuf {
    cluster.dir().join("kept")
}

/// The nodes keep their logs for it for a minute, which a busy machine may need.
fn follow(cluster: &Cluster, more: &[&str]) -> Result<Process> {
    let nodes: Vec<_> = cluster.ids().into_iter().map(|id| cluster.node(id)).collect();
    let mut command = command_line::against(&cluster.options().program, &nodes, &["backup", "--every", "3s", "--follow"]);
    command.arg(folder(cluster)).args(more);
    Process::start(command, &cluster.dir().join("follow.log"))
}

async fn stop(mut follower: Process) -> Result<()> {
    follower.signal(Signal::TERM)?;
    ensure!(follower.wait(STOPPED_WITHIN).await?.success());
    Ok(())
}

/// The files in use whose names begin like this, oldest first.
fn files(cluster: &Cluster, kind: &str) -> Vec<PathBuf> {
    fn below(path: &Path) -> Vec<PathBuf> {
        fs::read_dir(path)
            .map_or_else(|_| vec![path.to_owned()], |entries| entries.flatten().flat_map(|entry| below(&entry.path())).collect())
    }
    let mut files = below(&folder(cluster));
    files.retain(|file| file.extension().is_none() && file.file_name().is_some_and(|name| name.to_string_lossy().starts_with(kind)));
    files.sort();
    files
}

async fn until_it_says(cluster: &Cluster, text: &str) -> Result<()> {
    let says = async || fs::read_to_string(cluster.dir().join("follow.log")).ok()?.contains(text).then_some(());
    wait::until(text, READY_WITHIN, says).await
}

/// Waits until the folder has all that the cluster has now, and returns what a restore would find.
async fn caught_up(cluster: &Cluster) -> Result<Value> {
    // The newest entries may be idle ones, which a backup leaves for later. This one is not.
    let admin = cluster.admin(cluster.leader().await?);
    http::definite(admin, &Call::new(hyper::Method::POST, "/v1/skus/tee/open"), READY_WITHIN).await?.expect(200)?;
    let index = operator::Audit::of(admin, "tee").await?.index;
    http::definite(admin, &Call::new(hyper::Method::POST, "/v1/skus/tee/open"), READY_WITHIN).await?.expect(200)?;
    let found =
        async || run(cluster, "restore kept --check --json").await.ok()?.json().ok().filter(|found| found["index"].as_u64() >= Some(index));
    let found = wait::until("the backup to catch up", READY_WITHIN, found).await;
    found.with_context(|| fs::read_to_string(cluster.dir().join("follow.log")).unwrap_or_default())
}

async fn sell(cluster: &Cluster, name: &str, orders: usize) -> Result<()> {
    Sale::begin(cluster.apis_up(), SalePlan::new("tee", orders).at_once(1).named(name)).finish().await?.ensure_exactly(orders, "")
}

async fn metric(cluster: &Cluster, name: &str) -> Result<u64> {
    http::call(cluster.admin(1), &Call::get("/metrics")).await?.sample(name).with_context(|| format!("no metric {name}"))
}

async fn recorded_at(cluster: &Cluster) -> Result<u64> {
    metric(cluster, "holdfast_last_backup_timestamp_seconds").await
}

/// Loses all disks, restores the folder in their place, and returns the number of orders in the history.
async fn restore(cluster: &mut Cluster, flags: &str) -> Result<usize> {
    cluster.kill_all().await?;
    for id in cluster.ids() {
        fs::remove_dir_all(cluster.data(id))?;
    }
    run(cluster, &format!("restore kept --out . --json{flags}")).await?.json()?;
    run(cluster, "verify --data node-1 --json").await?.json()?;
    cluster.start_all().await?;
    let orders = ledger::read(cluster.admin(1), "tee").await?.len();
    ensure!(operator::Audit::of(cluster.admin(1), "tee").await?.confirmed == orders as u64);
    Ok(orders)
}

#[tokio::test(flavor = "multi_thread")]
async fn one_base_lasts_through_the_death_of_its_node_and_a_restart_and_is_restored_up_to_any_time() -> Result<()> {
    let mut cluster = Cluster::shared(options()).await?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    sell(&cluster, "before", 10).await?;
    let follower = follow(&cluster, &[])?;
    caught_up(&cluster).await?;
    refused(&cluster, "backup --follow kept", "cannot lock").await?;
    sell(&cluster, "first", 30).await?;
    let noon: Time = serde_json::from_value(caught_up(&cluster).await?["as_of"].take())?;
    let is_later = async || {
        http::call(cluster.api(1), &Call::get("/v1/time"))
            .await
            .ok()?
            .json()
            .ok()
            .filter(|time| time["now_ms"].as_u64() > Some(noon.0 + 500))
    };
    wait::until("a later time", READY_WITHIN, is_later).await?;

    // The other nodes make several snapshots while nobody reads their logs.
    follower.kill().await?;
    fs::write(folder(&cluster).join("holdfast-unfinished-x"), "half a file")?;
    cluster.kill(1).await?;
    sell(&cluster, "second", 100).await?;
    let follower = follow(&cluster, &[])?;
    ensure!(caught_up(&cluster).await?["folder"]["log_files"].as_u64() > Some(1));
    sell(&cluster, "third", 10).await?;
    caught_up(&cluster).await?;
    stop(follower).await?;
    ensure!(files(&cluster, "base-").len() == 1 && files(&cluster, "holdfast-").is_empty(), "{:?}", files(&cluster, ""));

    ensure!(restore(&mut cluster, "").await? == 150);
    ensure!(restore(&mut cluster, &format!(" --until {noon}")).await? == 40);
    refused(&cluster, "restore kept --out new --until 2099-01-01T00:00:00Z", "--may-lack-orders").await?;
    refused(&cluster, "restore kept --out new --until 2020-01-01T00:00:00Z", "oldest base is later").await?;
    another_cluster_stays_out(&cluster).await?;

    let logs = files(&cluster, "log-");
    fs::remove_file(&logs[logs.len() - 2])?;
    refused(&cluster, "restore kept --out new", "no sound file has the entry after").await?;
    ensure!((40..=150).contains(&restore(&mut cluster, " --may-lack-orders").await?));
    cluster.end().await
}

/// `cluster` is a restored one.
async fn another_cluster_stays_out(cluster: &Cluster) -> Result<()> {
    let (before, follower) = (files(cluster, ""), follow(cluster, &[])?);
    until_it_says(cluster, "move the folder away").await?;
    stop(follower).await?;
    ensure!(files(cluster, "") == before);
    let foreign = "kept/base-999999999999999";
    run(cluster, &format!("backup --json --out {foreign}")).await?.json()?;
    refused(cluster, "restore kept --out new --may-lack-orders", "move one cluster's files away").await?;
    Ok(fs::remove_file(cluster.dir().join(foreign))?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stalled_reader_and_a_damaged_file_lead_to_new_bases_of_which_two_are_kept() -> Result<()> {
    let mut cluster = Cluster::shared(options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let follower = follow(&cluster, &[])?;
    caught_up(&cluster).await?;
    follower.signal(Signal::STOP)?;
    let (first, stalled_at) = (files(&cluster, "base-"), operator::Audit::of(cluster.admin(1), "tee").await?.index);
    sell(&cluster, "unread", 100).await?;
    let log = Call::new(hyper::Method::POST, format!("/v1/backup/log?after={stalled_at}"));
    ensure!(http::call(cluster.admin(1), &log).await?.status == 200, "the log is not kept for the reader");
    let is_purged = async || http::call(cluster.admin(1), &log).await.ok().filter(|answer| answer.problem().as_deref() == Some("stale"));
    wait::until("the purge", HOLD_ENDS_WITHIN, is_purged).await?;
    follower.signal(Signal::CONT)?;
    caught_up(&cluster).await?;
    ensure!(files(&cluster, "base-").len() == 2);
    until_it_says(&cluster, "no node can continue the folder").await?;

    sell(&cluster, "spoilt", 5).await?;
    caught_up(&cluster).await?;
    caught_up(&cluster).await?;
    caught_up(&cluster).await?;
    stop(follower).await?;
    let logs = files(&cluster, "log-");
    fs::write(&logs[logs.len() - 2], "HFBAKLOG")?;
    let follower = follow(&cluster, &[])?;
    until_it_says(&cluster, "no longer counts").await?;
    caught_up(&cluster).await?;
    ensure!(files(&cluster, "base-").len() == 3 && first[0].exists(), "the oldest base must stay for a week");
    // As if this machine's clock had jumped ahead.
    for base in &files(&cluster, "base-")[..2] {
        fs::File::open(base)?.set_modified(SystemTime::now() - Duration::from_hours(30 * 24))?;
    }
    caught_up(&cluster).await?;
    caught_up(&cluster).await?;
    ensure!(first[0].exists(), "by cluster time the second base is not a week old");
    stop(follower).await?;
    let follower = follow(&cluster, &["--keep", "1s"])?;
    wait::until("the first base to go", READY_WITHIN, async || (!first[0].exists()).then_some(())).await?;
    stop(follower).await?;
    ensure!(files(&cluster, "base-").len() == 2 && restore(&mut cluster, "").await? == 105);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_that_cannot_be_written_is_not_recorded() -> Result<()> {
    let cluster = Cluster::shared(options().nodes(1)).await?;
    let program = cluster.options().program.to_str().context("a path that is not text")?;
    for _ in 0..10 {
        let line = "trap '' XFSZ; ulimit -f 0; exec \"$0\" backup --out saved";
        let mut command = command_line::against("sh", &[cluster.node(1)], &["-c", line, program]);
        command.current_dir(cluster.dir());
        let said = command_line::run(command).await?;
        ensure!(said.code == Some(1) && said.stderr.contains("cannot write saved"), "{said:?}");
    }
    ensure!(recorded_at(&cluster).await? == 0);
    run(&cluster, "backup --out saved --json").await?.json()?;
    ensure!(recorded_at(&cluster).await? > 0);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn on_a_full_disk_the_older_base_makes_room() -> Result<()> {
    let cluster = Cluster::shared(options().nodes(1)).await?;
    fs::create_dir(folder(&cluster))?;
    let mut mount = holdfast("mount", &["-t", "tmpfs", "-o", "size=8m", "none"]);
    if command_line::tool(mount.arg(folder(&cluster))).await.is_err() {
        return skip::not_run("a small file system needs root");
    }
    let outcome = fill_the_disk(&cluster).await;
    command_line::tool(holdfast("umount", &["--lazy"]).arg(folder(&cluster))).await?;
    outcome?;
    cluster.end().await
}

async fn fill_the_disk(cluster: &Cluster) -> Result<()> {
    operator::create_sku(cluster.admin(1), "tee", 10_000).await?;
    Sale::begin(cluster.apis(), SalePlan::new("tee", 2_000)).finish().await?.ensure_exactly(2_000, "")?;
    let follower = follow(cluster, &["--base-every", "2s"])?;
    wait::until("two bases", READY_WITHIN, async || (files(cluster, "base-").len() == 2).then_some(())).await?;
    stop(follower).await?;
    // A third base may have been finished meanwhile.
    files(cluster, "base-").iter().rev().skip(2).try_for_each(fs::remove_file)?;
    let (bases, ballast) = (files(cluster, "base-"), folder(cluster).join("ballast"));
    ensure!(fs::write(&ballast, vec![1; 8 << 20]).is_err());
    let follower = follow(cluster, &[])?;
    sell(cluster, "later", 5).await?;
    caught_up(cluster).await?;
    until_it_says(cluster, "the older base and its log files were deleted").await?;
    ensure!(files(cluster, "base-") == bases[bases.len() - 1..] && ballast.exists());
    stop(follower).await
}
