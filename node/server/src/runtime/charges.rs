//! Tells the other members how much of each rate limit this node's callers have used (its *charges*), so that the limits apply to the
//! cluster as a whole.
//!
//! Charges go to each member directly, so they need no leader. They are never repeated: one that arrived twice would count twice.

use std::sync::Arc;

use holdfast_node_http::throttle::Charge;
use holdfast_node_http::throttle::limits::{SHARE_EVERY, SHARE_WITHIN};
use holdfast_node_process::locks::read;
use tokio::time::sleep;

use super::Runtime;
use super::message::{self, Message, Reply};

impl Runtime {
    /// Sends the other members, at intervals, how much of the rate limits this node has used. Sleeps while no rate limit is set.
    pub(crate) async fn run_charges(self: Arc<Self>) {
        let Some(raft) = self.consensus() else { return };
        loop {
            self.meter.charged().await;
            let charges = message::encode(&Message::Charges(self.meter.take_charges()));
            let members = read(raft.inventory()).members().to_vec();
            for node in members.into_iter().filter(|node| *node != self.config.node) {
                // Use a separate task, so that a slow member delays no other. The task must await the call, or it would not be sent.
                let (raft, charges) = (raft.clone(), charges.clone());
                self.spawn(async move { drop(raft.call(node, charges, SHARE_WITHIN).await) });
            }
            sleep(SHARE_EVERY).await;
        }
    }

    pub(super) fn add_charges(&self, charges: &[Charge]) -> Reply {
        self.meter.add_charges(self.clock.cluster().now.0, charges);
        Reply::Charged
    }
}
