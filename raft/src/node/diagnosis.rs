//! What a running node tells operators about its links, its disk and its elections.

use std::sync::Arc;
use std::time::Duration;

use holdfast_inventory::NodeId;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::Instant;

use crate::elections::Voters;
use crate::{BadLink, LinkStatus, RaftNode};

impl RaftNode {
    /// Why this node has no leader that a majority follows, and what to do. Meaningful only while that is so.
    pub fn why_no_leader(&self) -> String {
        self.voters().explain()
    }

    /// Alarm texts for operators: a peer's unverified claim that this disk is an older copy, a lack of processor time, a network too slow
    /// for the timeouts (on the leader only, since a follower's measurements are stale), and problems of the order log.
    pub fn alarms(&self) -> Vec<String> {
        let leads = self.0.leader.borrow().is_self;
        let alarms = [
            self.0.dialer.gate.vetting.alarm(),
            self.0.starvation.alarm(leads && !self.0.dialer.others().is_empty()),
            self.voters().too_far().filter(|_| leads),
        ];
        alarms.into_iter().flatten().chain(self.0.orders.alarms()).collect()
    }

    /// The alarm about files that were deleted from the data directory.
    pub fn files_alarm(&self) -> Option<String> {
        self.0.files.alarm()
    }

    /// The number of those that are not written again yet.
    pub fn missing_files(&self) -> usize {
        self.0.files.missing()
    }

    /// Whether this node's connections are encrypted, and how fast they and its disk are.
    pub fn links(&self) -> LinkStatus {
        let (dialer, leads) = (&self.0.dialer, self.0.leader.borrow().is_self);
        // Only a leader sends heartbeats, so the measurements of a follower are old.
        let round_trip = |node: &u64| Some((NodeId(*node), dialer.contacts().last(*node).filter(|_| leads)?.round_trip()?));
        LinkStatus {
            is_encrypted: dialer.gate.encrypts(),
            accepts_other_secret: dialer.gate.accepts_other_secret(),
            sync: self.0.syncs.typical(),
            round_trips: dialer.others().iter().filter_map(round_trip).collect(),
        }
    }

    /// This node's links that have been bad for seconds.
    pub fn bad_links(&self) -> Vec<BadLink> {
        self.0.pings.links.bad(Instant::now())
    }

    /// The median time of the latest syncs of this node's log; zero before the first.
    pub fn sync_time(&self) -> Duration {
        self.0.syncs.typical().unwrap_or_default()
    }

    fn voters(&self) -> Voters {
        let members = Arc::clone(&self.0.consensus.metrics().borrow_watched().membership_config);
        let (own, others): (Vec<u64>, Vec<u64>) = members.voter_ids().partition(|voter| *voter == self.0.own.0);
        let others = others.into_iter().map(|voter| (voter, self.0.dialer.contacts().last(voter))).collect();
        let is_founder = self.identity().cluster.as_ref().is_none_or(|founders| founders.members.contains_key(&self.0.own));
        Voters { votes: !own.is_empty(), is_founder, others, stall: self.0.syncs.stall(), timing: self.0.timing }
    }
}
