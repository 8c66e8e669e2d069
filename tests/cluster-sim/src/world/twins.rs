//! Starts and ends the processes of twins. A twin is no member, so only its scenario judges it.

use super::World;
use crate::cluster::host;
use crate::trace;

impl World {
    pub(super) fn start_twin(&mut self, twin: u64, has_own_addresses: bool) {
        let machine = &self.cluster.twins[&twin];
        machine.has_own_addresses.set(has_own_addresses);
        machine.disk.use_again();
        machine.is_up.set(true);
        self.sim.bounce(host(twin));
    }

    /// Kills the running twins that `ends` accepts, and those that have ended by themselves. Their reasons stay.
    pub(super) fn kill_twins(&mut self, ends: impl Fn(u64) -> bool) {
        for (&twin, machine) in &self.cluster.twins {
            if machine.is_up.get() && (ends(twin) || machine.left.borrow().is_some()) {
                trace::log(format_args!("{} ends", host(twin)));
                machine.disk.kill();
                machine.is_up.set(false);
                let process = machine.running.take();
                self.sim.crash(host(twin));
                drop(process);
            }
        }
    }
}
