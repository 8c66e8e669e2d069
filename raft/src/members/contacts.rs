//! The result of the last attempt to reach each peer, to explain a missing leader.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::sync::futures::Notified;

/// The result of the last attempt to reach each member that this process has dialled.
#[derive(Debug, Default)]
pub(crate) struct Contacts {
    last: Mutex<BTreeMap<u64, Contact>>,
    refused: Notify,
}

/// The result of an attempt to reach a peer.
#[derive(Clone, Debug)]
pub(crate) enum Contact {
    /// No connection, or no answer.
    Failed(String),
    Answered {
        /// How long the latest answers took.
        round_trips: [Option<Duration>; 3],
        /// Why the peer refused a vote in its last response, if it did.
        refusal: Option<&'static str>,
    },
}

impl Contact {
    /// The shortest of the latest round trips. The longer ones may include a disk sync on the peer.
    pub(crate) fn round_trip(&self) -> Option<Duration> {
        let Self::Answered { round_trips, .. } = self else { return None };
        // `None` sorts before `Some`, so there is no result until all three round trips have been measured.
        round_trips.iter().copied().min().flatten()
    }
}

impl Contacts {
    pub(crate) fn failed(&self, peer: u64, error: &impl ToString) {
        self.lock().insert(peer, Contact::Failed(error.to_string()));
    }

    /// Clears the recorded failure of `peer`, because a new connection has succeeded.
    pub(crate) fn connected(&self, peer: u64) {
        self.lock().retain(|node, contact| *node != peer || !matches!(contact, Contact::Failed(_)));
    }

    pub(crate) fn answered(&self, peer: u64, took: Duration, refusal: Option<&'static str>) {
        let mut last = self.lock();
        let [newer, older, _] = match last.get(&peer) {
            Some(Contact::Answered { round_trips, .. }) => *round_trips,
            _ => [None; 3],
        };
        last.insert(peer, Contact::Answered { round_trips: [Some(took), newer, older], refusal });
        if refusal.is_some() {
            self.refused.notify_waiters();
        }
    }

    pub(crate) fn last(&self, peer: u64) -> Option<Contact> {
        self.lock().get(&peer).cloned()
    }

    /// Completes when a peer refuses a vote or a pre-vote after this call.
    pub(crate) fn next_refusal(&self) -> Notified<'_> {
        self.refused.notified()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Contact>> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
