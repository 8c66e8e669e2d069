//! Unpacks the directories of a release, and starts a cluster on them or on their backup.

use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use holdfast_inventory::Level;
use holdfast_tests::cluster::{Cluster, Start};
use holdfast_tests::limits::{AGREED_WITHIN, READY_WITHIN};
use holdfast_tests::options::Member;
use holdfast_tests::turn::Turn;
use holdfast_tests::{command_line, operator, program, wait};
use tempfile::TempDir;
use tokio::process::Command;
use toml::Table;

use super::Release;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/system/fixtures");

/// Every machine that builds Rust has `tar` and `gzip`.
pub(super) async fn unpack(commit: Release) -> Result<TempDir> {
    let (room, archive) = (tempfile::tempdir()?, format!("{FIXTURES}/released-{commit}.tar.gz"));
    let mut tar = Command::new("tar");
    tar.args(["-xzf", &archive, "-C"]).arg(room.path());
    let said = command_line::run(tar).await?;
    ensure!(said.code == Some(0), "cannot unpack {archive}: {}", said.stderr);
    Ok(room)
}

/// Starts the cluster with its own `cluster.toml`, changed to free ports, at the time when it was written: later its holds would be
/// over.
pub(super) async fn start(turn: &Turn, dir: &Path) -> Result<Cluster> {
    let mut cluster = prepare(turn, dir)?;
    spawn_all(&mut cluster, &clock_of(dir)?).await?;
    Ok(cluster)
}

pub(super) fn prepare(turn: &Turn, dir: &Path) -> Result<Cluster> {
    let mut options = crate::options();
    options.data_roots = vec![dir.to_owned(); 3];
    let cluster = Cluster::prepare(turn, options)?;
    let config: Table = std::fs::read_to_string(dir.join("cluster.toml"))?.parse()?;
    std::fs::write(cluster.config(), on_ports_of(cluster.members(), config)?.to_string())?;
    if dir.join("access.secret").exists() {
        std::fs::copy(dir.join("access.secret"), cluster.dir().join("access.secret"))?;
    }
    Ok(cluster)
}

pub(super) fn clock_of(dir: &Path) -> Result<Start> {
    clock_after(dir, Duration::ZERO)
}

/// The clock of a start that comes `pause` after the data was written.
pub(super) fn clock_after(dir: &Path, pause: Duration) -> Result<Start> {
    let millis = |time: SystemTime| anyhow::Ok(i64::try_from(time.duration_since(UNIX_EPOCH)?.as_millis())?);
    let offset = millis(std::fs::metadata(dir.with_extension("json"))?.modified()? + pause)? - millis(SystemTime::now())?;
    Ok(Start { more: vec![format!("--clock-offset-ms={offset}")], ..Start::default() })
}

/// Starts the nodes that have a directory.
pub(super) async fn spawn_all(cluster: &mut Cluster, how: &Start) -> Result<()> {
    for id in cluster.ids() {
        if cluster.data(id).exists() {
            cluster.spawn_as(id, how)?;
        }
    }
    for id in cluster.up() {
        cluster.ready(id).await?;
    }
    Ok(())
}

/// A node that is ready has at least the previous release's level, and soon `level`.
pub(super) async fn await_level(cluster: &Cluster, level: Level) -> Result<()> {
    for id in cluster.up() {
        let shown = async || operator::status(cluster.admin(id)).await.ok()?["level"].as_u64();
        let first = shown().await;
        ensure!(first >= Some(Level::PREVIOUS.0.into()), "node {id} is ready at level {first:?}");
        wait::until("the level", AGREED_WITHIN, async || shown().await.filter(|shown| *shown == u64::from(level.0))).await?;
    }
    Ok(())
}

fn on_ports_of(members: &[Member], mut config: Table) -> Result<Table> {
    let written = config.get_mut("members").and_then(|members| members.as_array_mut()).context("no members")?;
    ensure!(written.len() == members.len(), "{} members", written.len());
    for (written, member) in written.iter_mut().zip(members) {
        for (listener, address) in [("api", member.api), ("admin", member.admin), ("peer", member.peer)] {
            written[listener] = address.to_string().into();
        }
    }
    Ok(config)
}

/// Replaces the nodes' directories in `dir` by those that the backup makes.
pub(super) async fn restore(dir: &Path, backup: &str) -> Result<()> {
    (1..=3).try_for_each(|id| std::fs::remove_dir_all(dir.join(format!("node-{id}"))))?;
    let mut restore = command_line::holdfast(program!(), &["restore", backup, "--out", ".", "--json"]);
    // The tests call without keys.
    restore.args(if dir.join("access.secret").exists() { &["--access", "observe"][..] } else { &[] });
    restore.current_dir(dir);
    command_line::run_within(restore, READY_WITHIN).await?.json().map(drop)
}

/// Ends the catch-up of a restored cluster.
pub(super) async fn catch_up(cluster: &Cluster) -> Result<()> {
    let answer = command_line::enter(cluster, 1, "", "catch-up end --json").await?.json()?;
    ensure!(answer["ended"] == true, "{answer}");
    Ok(())
}
