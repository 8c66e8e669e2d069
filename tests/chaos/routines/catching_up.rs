//! F31: a restored cluster sells nothing until its catch-up ends, and repeats what its folder knows, whatever is killed meanwhile.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_workload::shop::HOT;
use rand::random_range;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::chaos::limits::{CATCH_UP_KILLS, CATCH_UP_RUNS_MS, CAUGHT_UP_ENTRIES, VERIFIED_WITHIN};
use crate::chaos::protection::{Protection, run_in};
use crate::chaos::site::Site;
use crate::cluster::Cluster;
use crate::http::{self, Answer, Call, Connection};
use crate::keys::SECRET_FILE;
use crate::limits::READY_WITHIN;
use crate::options::ClusterOptions;
use crate::process::Process;
use crate::turn::Turn;
use crate::{command_line, wait};

/// Restores with these arguments, and starts the new cluster. The harness can call it while the protection lives.
pub(super) async fn start(turn: &Turn, site: &Site, args: &[&str]) -> Result<(Cluster, Protection)> {
    let program = &site.cluster.options().program;
    let mut options = ClusterOptions::new(program.to_str().context("a path that is not text")?);
    if site.protection.keys.is_some() {
        options = options.set("access", "secret_file", site.note(SECRET_FILE).display().to_string());
    }
    let mut cluster = Cluster::prepare(turn, options)?;
    let protection = site.protection.restored(&cluster);
    run_in(cluster.dir(), program, &[&["restore", "--out", "."][..], args].concat()).await?;
    run_in(cluster.dir(), program, &["verify", "--data", "node-1"]).await?;
    cluster.start_all().await?;
    Ok((cluster, protection))
}

/// The name, the stock and the held and confirmed units of each SKU. They stand still until the catch-up ends.
pub(super) async fn units(cluster: &Cluster) -> Result<BTreeSet<String>> {
    // An audit is linearizable, so the node has applied everything afterwards.
    http::definite(cluster.admin(2), &Call::get(format!("/v1/skus/{HOT}/audit")), READY_WITHIN).await?.expect(200)?;
    let numbers = |sku: &Value| json!([sku["sku"], sku["stock"], sku["held"], sku["confirmed"]]).to_string();
    Ok(skus(cluster).await?.iter().map(numbers).collect())
}

/// All SKUs of a restored cluster. A long round makes more of them than fit into one page.
pub(super) async fn skus(cluster: &Cluster) -> Result<Vec<Value>> {
    let (mut admin, mut all, mut next) = (Connection::to(cluster.admin(2)), Vec::new(), Some(String::new()));
    while let Some(query) = next {
        let mut page = http::read(&mut admin, &format!("/v1/skus?limit=1000{query}")).await?;
        all.append(page["skus"].as_array_mut().context("no list of SKUs")?);
        next = page["next"].as_str().map(|cursor| format!("&cursor={cursor}"));
    }
    Ok(all)
}

/// Restores an earlier point of `folder`, and repeats all later entries. That must give the `due` [units] of the folder's end. The first
/// runs are killed, each together with a node.
pub(super) async fn from_an_earlier_point(turn: &Turn, site: &Site, folder: &str, due: &BTreeSet<String>) -> Result<()> {
    let checked = run_in(site.cluster.dir(), &site.cluster.options().program, &["restore", "--check", "--json", folder]).await?;
    let checked: Value = serde_json::from_str(&checked)?;
    let span = checked["folder"]["spans"].as_array().and_then(|spans| spans.last()).context("a folder without a span")?;
    let (first, last) = span["first_index"].as_u64().zip(span["last_index"].as_u64()).context("a span without its indexes")?;
    let before = (random_range(first.max(last.saturating_sub(CAUGHT_UP_ENTRIES))..=last) + 1).to_string();
    let (mut cluster, _protection) = start(turn, site, &[folder, "--before", &before]).await?;
    let status = http::read(&mut Connection::to(cluster.admin(1)), "/v1/cluster").await?;
    if status["catch_up"]["pending"].as_array().is_some_and(|pending| !pending.is_empty()) {
        let args = ["catch-up", "run", folder, "--without", "none", "--apply"];
        for _ in 0..CATCH_UP_KILLS {
            let process = Process::start(command(site, &cluster, &args), &cluster.dir().join("catch-up.log"))?;
            tokio::time::sleep(Duration::from_millis(random_range(CATCH_UP_RUNS_MS))).await;
            kill_a_node(&mut cluster).await?;
            process.kill().await?;
            cluster.start_all().await?;
        }
        let repeated = command_line::succeed(&mut command(site, &cluster, &args), VERIFIED_WITHIN).await;
        repeated.with_context(|| format!("the catch-up from index {before}"))?;
    }
    let found = units(&cluster).await?;
    let (lacking, instead) = (Vec::from_iter(due.difference(&found)), Vec::from_iter(found.difference(due)));
    ensure!(found == *due, "the catch-up from index {before} gives {instead:?} instead of {lacking:?}");
    end(site, &mut cluster).await?;
    cluster.end().await
}

/// Every node must refuse orders, also after a restart of all. Ends the catch-up while one of them is down.
pub(super) async fn end(site: &Site, cluster: &mut Cluster) -> Result<()> {
    cluster.kill_all().await?;
    cluster.start_all().await?;
    let order = json!({ "buyer": "early", "lines": [{ "sku": HOT, "quantity": 1 }] });
    let order = Call::post("/v1/orders", &order).header("idempotency-key", "early");
    for id in cluster.ids() {
        let is_decided = |answer: &Answer| answer.status != 503 || answer.problem().as_deref() == Some("catching-up");
        let listener = cluster.api(id);
        let answer = wait::until("a refusal", READY_WITHIN, async || http::call(listener, &order).await.ok().filter(is_decided)).await?;
        ensure!(answer.status == 503, "node {id} is catching up, and answers an order with {answer:?}");
    }
    kill_a_node(cluster).await?;
    command_line::succeed(&mut command(site, cluster, &["catch-up", "end"]), READY_WITHIN).await?;
    cluster.start_all().await
}

async fn kill_a_node(cluster: &mut Cluster) -> Result<()> {
    let ids = cluster.ids();
    cluster.kill(ids[random_range(0..ids.len())]).await
}

fn command(site: &Site, cluster: &Cluster, args: &[&str]) -> Command {
    let nodes: Vec<_> = cluster.ids().into_iter().map(|id| cluster.node(id)).collect();
    let mut command = command_line::against(&cluster.options().program, &nodes, args);
    command.envs(site.protection.keys.iter().map(|keys| ("HOLDFAST_KEY", &keys.operator)));
    command
}
