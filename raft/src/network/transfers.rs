//! The members that catch up by a snapshot, and the log that they need.
//!
//! While a snapshot is sent and installed, the cluster commits further entries. If they were purged before the receiver has them, it would
//! need another snapshot, and so on for ever if snapshots are made faster than one is sent. So the leader keeps the log for a receiver
//! until it has reached the newest snapshot, or has made no progress for [`limits::RECEIVER_STALL_MS`].

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use crate::limits;

const STALL: Duration = Duration::from_millis(limits::RECEIVER_STALL_MS);

/// The receivers of this node's snapshots. A cheap handle.
#[derive(Clone, Debug, Default)]
pub(crate) struct Transfers(Arc<Mutex<BTreeMap<u64, Receiver>>>);

#[derive(Debug)]
struct Receiver {
    /// How many log entries, counted from the start of the log, the receiver has or will have once it installs the snapshot.
    has: u64,
    is_sending: bool,
    /// When the receiver last made progress: a snapshot was sent, or it acknowledged more entries.
    moved: Instant,
}

/// A guard that marks a snapshot transfer as in progress until it is dropped.
pub(crate) struct Transfer {
    transfers: Transfers,
    to: u64,
}

impl Transfers {
    /// Records that this node begins to send member `to` a snapshot of the first `entries` log entries. The log after them is then kept for
    /// that member.
    pub(crate) fn begin(&self, to: u64, entries: u64) -> Transfer {
        self.receivers().insert(to, Receiver { has: entries, is_sending: true, moved: Instant::now() });
        Transfer { transfers: self.clone(), to }
    }

    /// The number of log entries that every receiver of a snapshot has: later entries must not be purged. `None` if no member is catching
    /// up by a snapshot. `acknowledged` gives how many entries a member has acknowledged to this leader, and `newest` is the number of
    /// entries in the newest snapshot.
    pub(crate) fn least(&self, acknowledged: impl Fn(u64) -> Option<u64>, newest: u64) -> Option<u64> {
        let mut receivers = self.receivers();
        receivers.retain(|member, receiver| {
            if let Some(more) = acknowledged(*member).filter(|now| *now > receiver.has) {
                (receiver.has, receiver.moved) = (more, Instant::now());
            }
            receiver.is_sending || (receiver.has < newest && receiver.moved.elapsed() < STALL)
        });
        receivers.values().map(|receiver| receiver.has).min()
    }

    fn receivers(&self) -> MutexGuard<'_, BTreeMap<u64, Receiver>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Transfer {
    fn drop(&mut self) {
        if let Some(receiver) = self.transfers.receivers().get_mut(&self.to) {
            (receiver.is_sending, receiver.moved) = (false, Instant::now());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_is_kept_for_a_receiver_until_it_has_reached_the_newest_snapshot() {
        let transfers = Transfers::default();
        let least = |acknowledged, newest| transfers.least(|member| (member == 3).then_some(acknowledged), newest);
        assert_eq!(least(0, 50), None);
        let sending = transfers.begin(3, 50);
        assert_eq!(least(7, 100), Some(50), "the snapshot brings it further than the log did");
        drop(sending);
        assert_eq!(least(50, 100), Some(50), "the newest snapshot is one that it does not have");
        assert_eq!(least(80, 100), Some(80));
        assert_eq!(least(100, 100), None);
    }

    #[test]
    fn no_log_is_kept_for_a_receiver_that_does_not_go_on() {
        let transfers = Transfers::default();
        let least = || transfers.least(|_| None, 100);
        let sending = transfers.begin(3, 50);
        let stall = || transfers.receivers().values_mut().for_each(|receiver| receiver.moved -= STALL);
        stall();
        assert_eq!(least(), Some(50), "a large snapshot takes long");
        drop(sending);
        assert_eq!(least(), Some(50));
        stall();
        assert_eq!(least(), None);
    }
}
