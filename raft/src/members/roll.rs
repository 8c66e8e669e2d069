//! The members as this node knows them: from the data directory at first, then from the state.

use std::collections::BTreeMap;
use std::sync::Arc;

use holdfast_inventory::{LogIndex, MemberRecords, NodeId, Standing};
use holdfast_storage::KnownMembers;
use tokio::sync::watch;

/// A watch channel with the current members. The state machine publishes them, and other tasks subscribe.
#[derive(Debug, Default)]
pub(crate) struct Roll(watch::Sender<Known>);

/// The members as of the log index `at`. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Known {
    pub(crate) at: LogIndex,
    /// Empty until the cluster is founded, or the data of the first release is raised.
    pub(crate) records: Arc<MemberRecords>,
    /// The peer addresses in the membership of Raft.
    pub(crate) peers: Arc<BTreeMap<NodeId, String>>,
}

impl From<&KnownMembers> for Known {
    fn from(stored: &KnownMembers) -> Self {
        Self { at: stored.at, records: Arc::new(stored.records.clone()), peers: Arc::new(stored.peers.clone()) }
    }
}

impl Roll {
    pub(crate) fn now(&self) -> Known {
        self.0.borrow().clone()
    }

    pub(crate) fn watch(&self) -> watch::Receiver<Known> {
        self.0.subscribe()
    }

    /// Publishes `known` unless the members of a later log index are already published. They can be while a starting node replays its log,
    /// because it first publishes the members that its data directory has stored.
    pub(crate) fn publish(&self, known: Known) {
        self.0.send_if_modified(|now| {
            let is_newer = known.at >= now.at;
            if is_newer {
                *now = known;
            }
            is_newer
        });
    }
}

impl Known {
    /// The ids of all members, with joining and leaving ones.
    pub(crate) fn present(&self) -> impl Iterator<Item = NodeId> {
        self.records.iter().map(|record| record.node).filter(|node| self.records.standing(*node) != Some(Standing::Gone))
    }
}
