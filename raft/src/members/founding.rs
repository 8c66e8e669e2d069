//! The first entries of a new cluster: its parameters, then the newest level that all its founders know.
//!
//! They are two separate entries, because founders that run earlier releases must be able to read them. So a leader may die between the
//! two, and the next leader has to see from the state alone that the founding is unfinished. It can: a leader logs nothing else until the
//! founding is complete, so an unfinished cluster has no session and no SKU. Every cluster that has had a ready node has a session, and so
//! keeps its level through restarts and upgrades.
//!
//! A leader of an earlier release opens sessions at once. Its cluster begins at level 0.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use holdfast_inventory::reconcile::Stock;
use holdfast_inventory::{Bootstrap, Command, Inventory, Level, NodeId, Params, Secret};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::Purpose;
use crate::weak_node::WeakNode;
use crate::{LeaderView, ProposeError, RaftNode, chance, limits};

/// Logs the first entries of a new cluster whenever this node leads and they are still missing. `most` is the highest level at which the
/// cluster may begin. The task holds only a weak handle to the node while it waits, so that a dropped node can stop.
pub(crate) async fn run(node: WeakNode, mut leader: watch::Receiver<LeaderView>, params: Params, most: Level) {
    let mut leads_since = None;
    loop {
        let is_self = leader.borrow_and_update().is_self;
        let Some(node) = node.upgrade() else { return };
        if node.is_founded() && node.is_bootstrapped() {
            return;
        }
        if is_self {
            let led = leads_since.get_or_insert_with(Instant::now).elapsed();
            if let Err(error) = node.found(&params, most, led).await {
                tracing::debug!(%error, "cannot propose the cluster's first commands yet");
            }
            drop(node);
            sleep(Duration::from_millis(limits::FIRST_COMMAND_RETRY_MS)).await;
        } else {
            leads_since = None;
            drop(node);
            if leader.changed().await.is_err() {
                return;
            }
        }
    }
}

/// Whether nothing has happened in a cluster, except that it may have its parameters.
fn is_untouched(state: &Inventory) -> bool {
    state.level() == Level::L0_FIRST_RELEASE
        && state.sku_count() == 0
        && state.members().iter().all(|node| state.session_of(*node).is_none())
}

/// Chooses the level of a new cluster: the lowest of `most` and the levels that the founders' builds know. `led` is how long this node has
/// been leader. Returns `None` while it is worth waiting for a founder that has not completed a handshake.
///
/// Such a founder is eventually skipped, as in a membership change: if it comes back with an older build, its peers refuse it until it is
/// upgraded.
fn first_level(known: &[Option<Level>], most: Level, led: Duration) -> Option<Level> {
    let level = known.iter().flatten().copied().fold(most, Level::min);
    let is_decided = level == Level::L0_FIRST_RELEASE || !known.contains(&None) || led >= Duration::from_millis(limits::PASSED_OVER_MS);
    is_decided.then_some(level)
}

impl RaftNode {
    /// Whether the cluster has its first level, so that other commands may be logged.
    pub(crate) fn is_founded(&self) -> bool {
        if !self.0.is_founded.load(Ordering::Acquire) && !self.read(is_untouched) {
            self.0.is_founded.store(true, Ordering::Release);
        }
        self.0.is_founded.load(Ordering::Acquire)
    }

    /// Logs the cluster's parameters and its first level, as far as they are missing. If two leaders both do so, the later commands change
    /// nothing.
    async fn found(&self, params: &Params, most: Level, led: Duration) -> Result<(), ProposeError> {
        // An earlier leader may have logged the first entries, so apply everything committed before checking.
        let read = self.read_index().await?;
        if !self.await_applied(read, Duration::from_millis(limits::CONNECT_MS)).await || !self.read(is_untouched) {
            return Ok(());
        }
        let known = self.levels_of_founders(most).await;
        let Some(level) = first_level(&known, most, led) else { return Ok(()) };
        if level == Level::L0_FIRST_RELEASE {
            self.0.is_founded.store(true, Ordering::Release);
        }
        if !self.is_bootstrapped() {
            self.propose_first(&Command::Bootstrap(Bootstrap { params: params.clone(), secret: Secret(chance::random()) })).await?;
        }
        if level > Level::L0_FIRST_RELEASE {
            self.propose_first(&self.raising(level)).await?;
        }
        if known.contains(&None) && level > Level::L0_FIRST_RELEASE {
            tracing::warn!(%level, "the cluster is founded although a founder does not answer: start it with the build that the others run");
        } else {
            tracing::info!(%level, "the cluster is founded");
        }
        Ok(())
    }

    /// The newest level that each founder knows. Repeats the handshake with founders that seem to know less than `most`: a broken handshake
    /// is retried with the oldest protocol, which understates the level.
    async fn levels_of_founders(&self, most: Level) -> Vec<Option<Level>> {
        let founders: Vec<NodeId> = self.status().members.into_keys().collect();
        let greeted = founders.into_iter().map(async |node| {
            if self.known_level(node).unwrap_or_default() < most {
                // The result is not needed: the dialer logs a failure, and a successful handshake records the level.
                drop(self.0.dialer.dial(node.0, "", Purpose::Inquiry).await);
            }
            self.known_level(node)
        });
        join_all(greeted).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEW: Option<Level> = Some(Level::NEWEST);

    #[test]
    fn the_oldest_founder_decides() {
        let level = |known: &[Option<Level>]| first_level(known, Level::NEWEST, Duration::ZERO);
        assert_eq!(level(&[NEW]), NEW);
        assert_eq!(level(&[NEW, Some(Level::L4_LINES), NEW]), Some(Level::L4_LINES));
        assert_eq!(level(&[Some(Level::L4_LINES), Some(Level::L0_FIRST_RELEASE), NEW]), Some(Level::L0_FIRST_RELEASE));
        assert_eq!(first_level(&[NEW, NEW], Level::L1_SHOPS, Duration::ZERO), Some(Level::L1_SHOPS));
    }

    #[test]
    fn a_founder_that_never_said_hello_is_awaited_for_a_time_and_only_if_it_matters() {
        let long = Duration::from_millis(limits::PASSED_OVER_MS);
        assert_eq!(first_level(&[NEW, None, NEW], Level::NEWEST, long / 2), None);
        assert_eq!(first_level(&[NEW, None, Some(Level::L4_LINES)], Level::NEWEST, long), Some(Level::L4_LINES));
        assert_eq!(first_level(&[NEW, None, Some(Level::L0_FIRST_RELEASE)], Level::NEWEST, Duration::ZERO), Some(Level::L0_FIRST_RELEASE));
    }
}
