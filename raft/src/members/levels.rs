//! The [`Level`] that the cluster uses, and the newest level that each member's build knows.
//!
//! The protocol version in a handshake identifies the newest level of the sender's build. The leader raises the level only when every
//! member has connected with a build that knows it. From then on this node admits no older build. From [`Level::L9_YEARS`] on, a cluster
//! with a secret therefore has no unencrypted traffic.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use holdfast_inventory::Level;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// The cluster's level and the levels that the members know. Shared by all connections of a node.
#[derive(Debug)]
pub(crate) struct Levels {
    used: watch::Sender<Level>,
    known: Mutex<BTreeMap<u64, Known>>,
    all_know_tls: CancellationToken,
}

/// The newest level that a member's build knows, as of the member's latest start.
#[derive(Clone, Copy, Debug)]
struct Known {
    incarnation: u64,
    level: Level,
}

impl Levels {
    /// Creates the table with no member's level known. `used` is the cluster's level, as the data directory has recorded it.
    pub(crate) fn new(used: Level) -> Self {
        let levels = Self { used: watch::Sender::new(used), known: Mutex::default(), all_know_tls: CancellationToken::new() };
        levels.raise(used);
        levels
    }

    /// The level of the cluster, as far as this node has applied the log.
    pub(crate) fn used(&self) -> Level {
        *self.used.borrow()
    }

    pub(crate) fn watch(&self) -> watch::Receiver<Level> {
        self.used.subscribe()
    }

    /// Records that the applied state has reached level `to`. The level never falls.
    pub(crate) fn raise(&self, to: Level) {
        self.used.send_if_modified(|used| {
            let is_higher = *used < to;
            *used = to.max(*used);
            is_higher
        });
        if to >= Level::PEERS_NEED_TLS {
            self.all_know_tls.cancel();
        }
    }

    /// Cancelled once the cluster admits only builds that know TLS.
    pub(crate) fn all_know_tls(&self) -> &CancellationToken {
        &self.all_know_tls
    }

    /// Records that the build of `node` knows `level`, as of the node's start number `incarnation`. Within one incarnation the highest
    /// level is kept, because a caller retries a broken handshake with the oldest protocol, which understates its level.
    pub(crate) fn record(&self, node: u64, incarnation: u64, level: Level) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let latest = known.entry(node).or_insert(Known { incarnation, level });
        if latest.incarnation < incarnation {
            *latest = Known { incarnation, level };
        } else if latest.incarnation == incarnation {
            latest.level = latest.level.max(level);
        }
    }

    /// The newest level that the build of `node` knows; none if there has been no handshake with it since this node started.
    pub(crate) fn known(&self, node: u64) -> Option<Level> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner).get(&node).map(|known| known.level)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_start_counts_and_within_it_the_most() {
        let levels = Levels::new(Level(0));
        levels.record(2, 5, Level(1));
        levels.record(2, 5, Level(0));
        assert_eq!((levels.known(2), levels.known(3)), (Some(Level(1)), None));
        levels.record(2, 6, Level(0));
        levels.record(2, 5, Level(1));
        assert_eq!(levels.known(2), Some(Level(0)), "an older build was started on that disk");
    }
}
