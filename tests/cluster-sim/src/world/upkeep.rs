//! What operators do with the machines over the years: a long stop, a new secret, the mark of a restore.

use std::time::Duration;

use holdfast_storage::simulated::SimulatedDisk;
use holdfast_storage::{ClusterId, DataDir, OpenMode, Succession};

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
