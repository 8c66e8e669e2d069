//! Sends the other members what this node has charged to its rate limits, so that the limits are those of the cluster.
//!
//! Charges go to each member directly, so they need no leader. They are never repeated: one that arrived twice would count twice.

use std::sync::Arc;

use futures_util::future::{join, join_all};
use tokio::time::sleep;

use super::message::{self, Message, Reply};
use super::{Runtime, read};
use crate::throttle::Charge;
use crate::throttle::limits::SHARE_EVERY;

impl Runtime {
    /// Sleeps while no limit is set.
    pub(crate) async fn run_charges(self: Arc<Self>) {
        let Some(raft) = self.consensus() else { return };
        loop {
            self.meter.charged().await;
            let charges = message::encode(&Message::Charges(self.meter.take_charges()));
            let members = read(raft.inventory()).members().to_vec();
            let others = members.into_iter().filter(|node| *node != self.config.node);
            join(join_all(others.map(|node| raft.call(node, charges.clone(), SHARE_EVERY))), sleep(SHARE_EVERY)).await;
        }
    }

    pub(super) fn add_charges(&self, charges: &[Charge]) -> Reply {
        self.meter.add_charges(self.clock.cluster().now.0, charges);
        Reply::Charged
    }
}
