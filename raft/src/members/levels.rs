//! The [`Level`] that the cluster uses, and the newest level that each member's build knows.
//!
//! The protocol version in a handshake identifies the newest level of the sender's build. Once the level has risen, this node
//! admits no build that does not know it.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use holdfast_inventory::Level;
use tokio::sync::watch;

/// The cluster's level and the levels that the members know. Shared by all connections of a node.
#[derive(Debug)]
pub(crate) struct Levels {
    used: watch::Sender<Level>,
    known: Mutex<BTreeMap<u64, Known>>,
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
        Self { used: watch::Sender::new(used), known: Mutex::default() }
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
    }

    /// Records that the build of `node` knows `level`, as of the node's start number `incarnation`.
    pub(crate) fn record(&self, node: u64, incarnation: u64, level: Level) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let latest = known.entry(node).or_insert(Known { incarnation, level });
        if latest.incarnation <= incarnation {
            *latest = Known { incarnation, level };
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
    fn the_latest_start_counts() {
        let levels = Levels::new(Level(0));
        levels.record(2, 5, Level(1));
        assert_eq!((levels.known(2), levels.known(3)), (Some(Level(1)), None));
        levels.record(2, 6, Level(0));
        levels.record(2, 5, Level(1));
        assert_eq!(levels.known(2), Some(Level(0)), "an older build was started on that disk");
    }
}
