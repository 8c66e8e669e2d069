//! Files that are deleted under running nodes are written again, and every acknowledged order outlasts the next start.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::{AGREED_WITHIN, READY_WITHIN};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{command_line, files, ledger, operator, wait};

/// The ends of the paths that are deleted together. The empty one is the whole directory.
const KINDS: [&[&str]; 10] = [
    &[".segment", "seen"],
    &["log"],
    &[".snap"],
    &["snapshots"],
    &[".volume"],
    &[".journal"],
    &["db", "catalog"],
    &["orders"],
    &["identity", "starts", "peers", "members", "log.made", "lock"],
    &[""],
];
/// Enough for a snapshot, and a purge of the log.
const ORDERS: usize = 40;
const MERGED_WITHIN: Duration = Duration::from_millis(1_500);
const REWRITTEN: &str = "has written them again";

struct Shop {
    cluster: Cluster,
    sold: usize,
}

impl Shop {
    /// It has a file of each kind.
    async fn open(turn: &Turn, nodes: u64) -> Result<Self> {
        let options = crate::options().nodes(nodes).set("raft", "snapshot_every_entries", 30).set("raft", "log_keep_entries", 5);
        let mut shop = Self { cluster: Cluster::start(turn, options).await?, sold: 0 };
        operator::create_sku(shop.cluster.admin(1), "tee", 100_000).await?;
        shop.sell().await?;
        shop.sell().await?;
        shop.cluster.kill_all().await?;
        shop.restart().await.map(|()| shop)
    }

    async fn sell(&mut self) -> Result<()> {
        let plan = SalePlan::new("tee", ORDERS).at_once(1).named(&format!("after-{}", self.sold));
        self.sold += ORDERS;
        Sale::begin(self.cluster.apis(), plan).finish().await?.ensure_exactly(ORDERS, "")
    }

    async fn delete(&self, id: u64, ends: &[&str]) -> Result<()> {
        let data = self.cluster.data(id);
        // After a start the node merges small volumes, and then does not miss them.
        let settled_after = if ends == [".volume"] { MERGED_WITHIN } else { Duration::ZERO };
        let found = async || {
            let found = matching(&data, ends);
            tokio::time::sleep(settled_after).await;
            Some(found).filter(|found| !found.is_empty() && *found == matching(&data, ends))
        };
        for path in wait::until(&format!("a file {ends:?}"), AGREED_WITHIN, found).await? {
            // In one step, because the node goes on making files there.
            let bin = tempfile::tempdir_in(self.cluster.dir())?;
            drop(fs::rename(path, bin.path().join("deleted")));
        }
        Ok(())
    }

    async fn alarm(&self, id: u64, text: &str) -> Result<()> {
        let is_it = |line: &str| line.starts_with(&format!("ALARM node {id}: ")) && line.contains(text);
        let has_it = async || command_line::ask(&self.cluster, id, &["status"]).await.ok().filter(|said| said.stdout.lines().any(is_it));
        wait::until(&format!("`{text}` of node {id}"), READY_WITHIN, has_it).await?;
        ensure!(fs::read_to_string(self.cluster.log(id))?.contains(text), "the log does not say `{text}`");
        Ok(())
    }

    async fn restart(&mut self) -> Result<()> {
        self.cluster.start_all().await?;
        for id in self.cluster.ids() {
            let admin = self.cluster.admin(id);
            let has_all = async || ledger::read(admin, "tee").await.ok().filter(|orders| orders.len() == self.sold);
            wait::until(&format!("all {} orders at node {id}", self.sold), READY_WITHIN, has_all).await?;
        }
        Ok(())
    }

    async fn survives(&mut self, ids: &[u64], ends: &[&str]) -> Result<()> {
        for id in ids {
            self.delete(*id, ends).await?;
        }
        for id in ids {
            self.alarm(*id, REWRITTEN).await?;
        }
        self.sell().await?;
        self.cluster.kill_all().await?;
        self.restart().await
    }
}

fn matching(data: &Path, ends: &[&str]) -> Vec<PathBuf> {
    let parts = ["log", "snapshots", "orders"].map(|part| data.join(part));
    let has_end = |path: &PathBuf| ends.iter().any(|end| path.to_string_lossy().ends_with(end));
    if ends == [""] {
        vec![data.to_owned()]
    } else {
        files::below(data).unwrap_or_default().into_iter().chain(parts).filter(has_end).collect()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_node_writes_each_kind_of_file_again() -> Result<()> {
    let turn = Turn::share().await?;
    let mut shop = Shop::open(&turn, 1).await?;
    for ends in KINDS {
        shop.survives(&[1], ends).await?;
    }
    shop.cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn three_nodes_survive_each_kind_on_all_of_them_and_everything_on_one() -> Result<()> {
    let turn = Turn::share().await?;
    let mut shop = Shop::open(&turn, 3).await?;
    for ends in KINDS {
        shop.survives(&[1, 2, 3], ends).await?;
    }
    shop.survives(&[2], &[""]).await?;
    shop.cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stop_right_after_the_deletion_loses_nothing() -> Result<()> {
    let turn = Turn::share().await?;
    let mut shop = Shop::open(&turn, 1).await?;
    shop.sell().await?;
    shop.delete(1, &["log", "snapshots", "orders"]).await?;
    shop.cluster.stop_all().await?;
    shop.restart().await?;
    shop.cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_written_in_place_of_a_moved_directory_and_the_advised_backup_has_every_order() -> Result<()> {
    let turn = Turn::share().await?;
    let mut shop = Shop::open(&turn, 1).await?;
    let data = shop.cluster.data(1);
    wait::until("sealed history", AGREED_WITHIN, async || matching(&data, &[".volume"]).pop()).await?;
    fs::rename(&data, shop.cluster.dir().join("moved"))?;
    shop.alarm(1, "was moved, replaced or unmounted").await?;
    let metrics = http::call(shop.cluster.admin(1), &Call::get("/metrics")).await?;
    ensure!(!data.exists() && metrics.sample::<u64>("holdfast_missing_files") > Some(0));
    command_line::enter(&shop.cluster, 1, "", "backup --out saved --json").await?.json()?;
    shop.cluster.kill_all().await?;
    command_line::enter(&shop.cluster, 1, "", "restore saved --out . --json").await?.json()?;
    shop.restart().await?;
    shop.cluster.end().await
}
