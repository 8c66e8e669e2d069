//! What operators do with the machines over the years: a long stop, a new secret, a scrub, the mark of a restore.

use std::time::Duration;

use holdfast_inventory::LogIndex;
use holdfast_storage::simulated::{Broken, SimulatedDisk};
use holdfast_storage::{ClusterId, DataDir, Missing, OpenMode, Succession};

use super::{End, World};
use crate::cluster::host;
use crate::limits::ROTATION_AWAY;
use crate::outcome::Counts;
use crate::plan::{Fault, Planned, Target};
use crate::secrets::{LAST_STEP, Secrets};
use crate::trace;

impl World {
    /// Kills the founders, lets true time pass without simulating it, and starts them again.
    pub(super) fn sleep(&mut self, lasts: Duration) {
        (1..=self.plan.nodes).for_each(|node| self.kill(node, End::Killed));
        trace::skip(lasts);
        (1..=self.plan.nodes).for_each(|node| self.start(node));
    }

    /// Restarts the next node that runs with the secrets of the step before, or begins the next step. A node that is down gets the new
    /// secrets with its start. A rotation that is unfinished when the faults end stays so.
    pub(super) fn rotate(&mut self, counts: &mut Counts) {
        let Secrets::Rotated { pause } = self.plan.secrets else { return };
        let (now, step) = (self.sim.elapsed(), self.cluster.rotation.get());
        if now < self.rotated_at + pause {
            return;
        }
        let behind = self.cluster.members.iter().find(|(_, machine)| machine.is_up.get() && machine.rotation.get() < step);
        match behind.map(|(node, _)| *node) {
            Some(node) if self.is_well(node) => {
                self.rotated_at = now;
                counts.fired("restart-for-rotation");
                self.make(Planned { at: now, lasts: ROTATION_AWAY, fault: Fault::Stop, target: Target::Node(node) }, counts);
            }
            Some(_) => {}
            None if step < LAST_STEP => self.cluster.rotation.set(step + 1),
            None => {
                self.plan.secrets = Secrets::Fixed;
                counts.fired("secret-rotated");
            }
        }
    }

    /// Restarts a node as a member of a cluster that supersedes `old`.
    pub(super) fn supersede(&mut self, node: u64, old: ClusterId) {
        self.kill(node, End::Killed);
        let succession = Succession { supersedes: Some(old), superseded_by: None };
        let record = |data: &DataDir| data.set_succession(succession).map_err(|error| error.to_string());
        if let Err(flaw) = as_process(&self.cluster.members[&node].disk, record) {
            self.progress.violation(format!("{} cannot record its predecessor: {flaw}", host(node)));
        }
        self.start(node);
    }

    /// Kills a running node and scrubs its disk. The power fails after `cut` syncs, and that must lose no page. False if it does not run.
    pub(super) fn scrub(&mut self, node: u64, cut: Option<u32>, counts: &mut Counts) -> bool {
        let machine = &self.cluster.members[&node];
        if !self.is_well(node) || machine.running.borrow().is_none() {
            return false;
        }
        let disk = machine.disk.clone();
        // So that the cut in the scrub can take nothing that the node had not synced.
        self.kill(node, if cut.is_some() { End::PowerCut } else { End::Killed });
        if let Err(flaw) = scrub(&disk, cut, counts) {
            self.progress.violation(format!("the scrub of {}, with a power cut after {cut:?} syncs: {flaw}", host(node)));
        }
        true
    }
}

fn scrub(disk: &SimulatedDisk, cut: Option<u32>, counts: &mut Counts) -> Result<(), String> {
    let before = as_process(disk, extent)?;
    let scrubbed = as_process(disk, |data| {
        if let Some(syncs) = cut {
            disk.break_after_syncs(syncs, Broken::PowerCut);
        }
        holdfast_raft::scrub(data, &mut drop).map_err(|error| error.to_string())
    });
    trace::log(format_args!("a scrub comes to {scrubbed:?}"));
    if disk.take_broke().is_some() {
        counts.fired("power-cut-in-scrub");
    } else if scrubbed?.last_erasure.is_some() {
        counts.fired("scrub");
    }
    let after = as_process(disk, extent)?;
    // The scrub may append what the log has committed.
    if after.0 >= before.0 && after.1.len() <= before.1.len() + usize::from(before.0 < after.0) {
        Ok(())
    } else {
        Err(format!("the end and the gaps of the order log were {before:?}, and are {after:?}"))
    }
}

/// The end and the gaps of an order log.
fn extent(data: &DataDir) -> Result<(Option<LogIndex>, Vec<Missing>), String> {
    let orders = data.orders().map_err(|error| error.to_string())?;
    Ok((orders.appended_index(), orders.missing()))
}

/// Runs a command on the directory of a stopped node. The stores start their writers as tasks, so it needs a runtime.
fn as_process<T>(disk: &SimulatedDisk, command: impl FnOnce(&DataDir) -> Result<T, String>) -> Result<T, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().map_err(|error| error.to_string())?;
    let _entered = runtime.enter();
    disk.use_again();
    let result =
        DataDir::open(&disk.root().join("data"), OpenMode::Create).map_err(|error| error.to_string()).and_then(|data| command(&data));
    disk.kill();
    result
}
