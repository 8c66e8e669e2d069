//! Stops a node whose machine was rolled back to an image that was taken while the node ran.
//!
//! The handshake admits such a node, because its disk lists the same starts of the node as the peers have seen. But the disk has forgotten
//! votes and entries that the others count on. Each member therefore remembers the highest term and the last committed entry that every
//! other member had on its disk, and reports them in each response to a ping. Neither value ever decreases on a healthy disk, so a node
//! that finds lower values on its own disk stops.
//!
//! A starting node first makes this check in an inquiry, a connection on which the peer does not record the start (`members::vetting`). The
//! pings here cover a machine that is rolled back together with its memory.
//!
//! The remembered values are not persisted. An image is recognised as long as one member that saw the later state is running: the leader
//! knows of every commit, and the other members know of the commits up to their last ping.

use std::sync::PoisonError;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;

use super::Pings;
use crate::adapter::types::{LogId, log_index};
use crate::elections::read_core;
use crate::limits;
use crate::wire::{Confirmed, Pong};

impl Pings {
    /// Asks the members that have answered the inquiry what they remember of this node's disk. Only on such a connection do they refuse an
    /// unknown disk. Must run before this node votes or accepts entries, which would hide what the disk lacks.
    pub(crate) async fn check_own_disk(&self) {
        let check = async |peer: u64| {
            if let Some(pong) = self.ask(peer, Duration::from_millis(limits::INQUIRY_MS)).await {
                self.check_disks(peer, &pong).await;
            }
        };
        let dialer = &self.spares.dialer;
        join_all(dialer.others().into_iter().filter(|peer| dialer.known_level(*peer).is_some()).map(check)).await;
    }

    /// Records the term and the index that the peer reports of its own disk. Stops this node if its disk has a lower term or index than the
    /// peer remembers of it.
    pub(super) async fn check_disks(&self, peer: u64, pong: &Pong) {
        self.remember(peer, pong.own);
        let gate = &self.spares.dialer.gate;
        let has =
            read_core(&self.consensus, |state| Confirmed { term: state.vote_ref().leader_id.term, index: index(state.log_ids.last()) });
        if let Some(reason) = has.await.filter(|_| gate.vetting.checks_own_disk()).and_then(|has| has.lack(pong.yours)) {
            gate.stop(peer, &reason);
        }
    }

    /// The term and the committed index that this node has synced to disk, and can therefore never lose.
    pub(super) fn own_disk(&self) -> Confirmed {
        let Some(synced) = self.consensus.watch_log_progress().get() else { return Confirmed::default() };
        let applied = self.consensus.metrics().borrow_watched().last_applied;
        // If the synced and the applied entry are from different leaders, the synced one may have been overwritten since.
        let both =
            synced.last_log_id.zip(applied).filter(|(synced, applied)| synced.committed_leader_id() == applied.committed_leader_id());
        Confirmed { term: synced.vote.leader_id.term, index: index(both.map(|(synced, applied)| synced.min(applied)).as_ref()) }
    }

    /// The highest term and index that `peer` is known to have had. On the leader this includes the committed entries that `peer`
    /// acknowledged.
    pub(super) fn disk_of(&self, peer: u64) -> Confirmed {
        let acknowledged = {
            let metrics = self.consensus.metrics();
            let now = metrics.borrow_watched();
            now.replication.as_ref().and_then(|members| members.get(&peer).copied().flatten()).min(now.cluster_committed)
        };
        self.remember(peer, Confirmed { term: 0, index: index(acknowledged.as_ref()) })
    }

    fn remember(&self, peer: u64, seen: Confirmed) -> Confirmed {
        let mut all = self.confirmed.lock().unwrap_or_else(PoisonError::into_inner);
        let known = all.entry(peer).or_default();
        *known = Confirmed { term: known.term.max(seen.term), index: known.index.max(seen.index) };
        *known
    }
}

fn index(id: Option<&LogId>) -> u64 {
    id.map_or(0, |id| log_index(id).0)
}
