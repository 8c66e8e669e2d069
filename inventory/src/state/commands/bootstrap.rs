//! `Bootstrap`: the first command of a cluster, which sets its parameters and its secret. A repeated bootstrap has no effect.

use crate::state::{Founding, Inventory};
use crate::{Bootstrap, CommandOutcome, Epoch};

impl Inventory {
    pub(in crate::state) fn bootstrap(&mut self, bootstrap: &Bootstrap) -> CommandOutcome {
        if self.is_bootstrapped {
            return CommandOutcome::Done;
        }
        let founding = Founding { params: bootstrap.params.clone(), secret: bootstrap.secret };
        // Rebuild the tables, because their hashes depend on the new secret. They are still empty, so nothing is lost.
        *self = Self {
            last_index: self.last_index,
            clock: self.clock,
            digest: self.digest,
            epoch: Epoch(1),
            is_bootstrapped: true,
            members: self.members.clone(),
            ..Self::founded(founding)
        };
        CommandOutcome::Done
    }
}
