//! F31: backups, taken by the command while the cluster sells. A backup may fail during a fault, but then it leaves no file.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use rand::seq::SliceRandom;
use tokio::process::Command;
use tokio::time::{Instant, sleep};

use super::Routines;
use super::follower::Follower;
use crate::chaos::authority::AUTHORITY_FILE;
use crate::chaos::limits::{BETWEEN_BACKUPS, INSISTED_FOR};
use crate::chaos::site::Site;
use crate::command_line::{self, Said};
use crate::limits::POLL_EVERY;
use crate::nodes::Node;

/// How to run the operator's commands in a round.
#[derive(Debug)]
pub(crate) struct Operator {
    program: PathBuf,
    pub(super) dir: PathBuf,
    has_tls: bool,
    key: Option<String>,
}

/// A backup that the command reported as written, or the folder of the continuous one.
#[derive(Debug)]
pub(super) struct Taken {
    pub(super) file: PathBuf,
    /// When the command began, in microseconds of the recorder.
    pub(super) began_us: u64,
    /// The log index that it reported.
    pub(super) index: u64,
}

impl Operator {
    pub(crate) fn new(site: &Site) -> Operator {
        let (program, dir) = (site.cluster.options().program.clone(), site.cluster.dir().to_owned());
        let key = site.protection.keys.as_ref().map(|keys| keys.operator.clone());
        Operator { program, dir, has_tls: site.protection.authority.is_some(), key }
    }

    /// Asks the nodes in this order.
    pub(super) async fn run(&self, nodes: &[Node], args: &[&str]) -> Result<Said> {
        command_line::run_within(self.against(nodes, args), INSISTED_FOR).await
    }

    pub(crate) fn against(&self, nodes: &[Node], args: &[&str]) -> Command {
        let scheme = if self.has_tls { "https" } else { "http" };
        let urls = |at: fn(&Node) -> SocketAddr| nodes.iter().map(|node| format!("{scheme}://{}", at(node))).collect::<Vec<_>>().join(",");
        let mut command = command_line::holdfast(&self.program, args);
        command.env("HOLDFAST_API", urls(|node| node.api)).env("HOLDFAST_ADMIN", urls(|node| node.admin));
        command.current_dir(&self.dir).envs(self.key.iter().map(|key| ("HOLDFAST_KEY", key)));
        command.envs(self.has_tls.then_some(("HOLDFAST_CA", AUTHORITY_FILE)));
        command
    }
}

pub(super) async fn take(routines: &Routines) -> Result<Vec<Taken>> {
    let (mut taken, mut failure, mut pause) = (Vec::new(), None, 0..1);
    let mut follower = Follower::start(routines)?;
    loop {
        // After the last fault, a backup that failed must succeed.
        if !routines.crowd.turn(pause).await {
            let Some((since, said)): &Option<(Instant, Said)> = &failure else {
                taken.push(follower.finish(routines).await?);
                return Ok(taken);
            };
            ensure!(since.elapsed() < 2 * INSISTED_FOR, "I20: no backup succeeds, although there is no fault: {said:?}");
            sleep(10 * POLL_EVERY).await;
        }
        let (name, mut nodes) = (format!("backup-{}", taken.len()), routines.crowd.nodes.all());
        nodes.shuffle(&mut rand::rng());
        let (file, began_us) = (routines.command.dir.join(&name), routines.crowd.recorder.now_us());
        let said = routines.command.run(&nodes, &["backup", "--json", "--out", &name]).await?;
        if said.code == Some(0) {
            taken.push(Taken { file, began_us, index: said.json()?["index"].as_u64().context("a backup without an index")? });
            failure = None;
        } else {
            ensure!(said.code.is_some() && !said.stderr.contains("panicked"), "the command crashed: {said:?}");
            ensure!(!file.exists(), "I25: a backup failed and left its file: {said:?}");
            if failure.is_none() {
                println!("F31: no backup now: {}", said.stderr.trim());
            }
            failure = Some((failure.map_or_else(Instant::now, |(since, _)| since), said));
        }
        follower = follower.renewed(routines).await?;
        pause = BETWEEN_BACKUPS;
    }
}
