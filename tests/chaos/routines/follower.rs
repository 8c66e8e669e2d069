//! F31: a continuous backup that runs through all faults of a round. In the end its folder must reach every acknowledged order.

use anyhow::{Context, Result, ensure};

use super::Routines;
use super::backups::Taken;
use super::restores::acknowledged_before;
use crate::chaos::limits::{FOLLOWED_BASE_EVERY, INSISTED_FOR};
use crate::nodes::Node;
use crate::process::{Process, Signal, tail};
use crate::wait;

const FOLDER: &str = "followed";
const LOG: &str = "followed.log";
/// The shortest time between two files.
const SECOND: &str = "1s";

/// The command, and the nodes that it knows.
pub(super) struct Follower(Process, Vec<Node>);

impl Follower {
    pub(super) fn start(routines: &Routines) -> Result<Self> {
        let nodes = routines.crowd.nodes.all();
        let command =
            routines.command.against(&nodes, &["backup", "--follow", FOLDER, "--every", SECOND, "--base-every", FOLLOWED_BASE_EVERY]);
        Ok(Self(Process::start(command, &routines.command.dir.join(LOG))?, nodes))
    }

    /// Kills and starts it if the members have changed.
    pub(super) async fn renewed(mut self, routines: &Routines) -> Result<Self> {
        ensure!(self.0.left()?.is_none(), "I25: the continuous backup has ended: {}", tail(&routines.command.dir.join(LOG), 5));
        if self.1 == routines.crowd.nodes.all() {
            return Ok(self);
        }
        self.0.kill().await?;
        Self::start(routines)
    }

    /// Call it after the last fault.
    pub(super) async fn finish(self, routines: &Routines) -> Result<Taken> {
        let (mut follower, recorder) = (self.renewed(routines).await?, &routines.crowd.recorder);
        let began_us = recorder.now_us();
        let newest = acknowledged_before(&recorder.book().history, began_us).iter().map(|(_, index)| *index).max().unwrap_or(0);
        let check = async || routines.command.run(&[], &["restore", "--check", "--json", FOLDER]).await?.json();
        let reaches = async || check().await.ok().filter(|found| found["index"].as_u64() >= Some(newest));
        let waited = wait::until("the continuous backup to reach the last order", 2 * INSISTED_FOR, reaches).await;
        waited.with_context(|| format!("I20: {}", tail(&routines.command.dir.join(LOG), 5)))?;
        ensure!(!std::fs::read_to_string(routines.command.dir.join(LOG))?.contains("another history"), "I25: the backup saw two histories");
        follower.0.signal(Signal::TERM)?;
        follower.0.wait(INSISTED_FOR).await?;
        let index = check().await.context("I25")?["index"].as_u64().context("a backup without an index")?;
        Ok(Taken { file: routines.command.dir.join(FOLDER), began_us, index })
    }
}
