//! A leader that commits nothing hands over.
//!
//! Heartbeats keep the followers from electing another leader, and they pass where entries do not. The leader may also reach only a minority,
//! or its own disk may hang. One rule covers every such cause: if work has waited for six leases without progress, the leader hands over to a
//! voter that [would lead well](RaftNode::that_lead_well). The transfer also ends its heartbeats, so an election follows even if that voter
//! never gets the request.
//!
//! If no voter would lead well, as when all disks stall or a majority is down, the leader stays.

use holdfast_inventory::{LogIndex, NodeId};
use tokio::time::sleep;

use crate::node::WeakNode;
use crate::planted::{self, Planted};
use crate::{MemberStatus, RaftStatus, Timing, limits};

/// Six leases, at two looks a lease.
const LOOKS_WITHOUT_PROGRESS: u32 = 12;

/// Counts looks and not time, so that a pause of this process does not count.
#[derive(Debug, Default)]
struct Watch {
    /// The last entry that is both committed and on this leader's disk.
    done: LogIndex,
    stuck_looks: u32,
}

impl Watch {
    /// Takes a look. Returns true when it is time to hand over, and then counts anew.
    fn is_stuck(&mut self, own: NodeId, status: &RaftStatus, timing: Timing) -> bool {
        let written = status.members.get(&own).and_then(|member| member.matched).unwrap_or(status.committed);
        let is_recent = |ms: Option<u64>| ms.is_some_and(|ms| ms < timing.silence_ms());
        // A commit may need a voter that is far behind. Another leader would have to begin its catch-up again.
        let catches_up =
            |member: &MemberStatus| member.voter && is_recent(member.last_heard_ms) && member.lag > Some(limits::LEVEL_ENTRIES);
        let entries_wait = status.committed < status.last_log && !status.members.values().any(catches_up);
        let work_waits = entries_wait || written < status.committed || !is_recent(status.last_quorum_ack_ms);

        let done = written.min(status.committed);
        let has_progressed = std::mem::replace(&mut self.done, done) != done;
        self.stuck_looks = if work_waits && !has_progressed { self.stuck_looks + 1 } else { 0 };
        self.stuck_looks > 0 && self.stuck_looks.is_multiple_of(LOOKS_WITHOUT_PROGRESS)
    }
}

/// Runs until the node stops.
pub(crate) async fn hand_over_when_stuck(node: WeakNode, timing: Timing) {
    let mut watch = Watch::default();
    loop {
        sleep(timing.lease() / 2).await;
        let Some(node) = node.upgrade() else { return };
        // A new leader's first commit waits for several syncs and round trips in a row.
        if node.0.tenure.age().0 < limits::FIRST_ANSWERS_MS || planted::is(Planted::KeepStuckLeader) {
            watch = Watch::default();
            continue;
        }
        if watch.is_stuck(node.0.own, &node.status(), timing) {
            let records = node.current_records();
            let voters = records.membership().voters().to_vec();
            if let Some(next) = node.best_next_leader(records, &voters, false).await {
                tracing::warn!(next = next.0, "alarm: this leader makes no progress, and another voter can");
                // The next looks show whether it has worked.
                drop(node.transfer_to(next).await);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{PeerNode, RaftRole};

    /// Leader 1 has written and committed these entries of its 500. Voter 2 has `matched`.
    fn status(written: u64, committed: u64, matched: u64) -> RaftStatus {
        let member = |matched: u64| MemberStatus {
            node: PeerNode::default(),
            voter: true,
            matched: Some(LogIndex(matched)),
            lag: Some(500 - matched),
            lag_ms: None,
            last_heard_ms: Some(50),
        };
        RaftStatus {
            state: RaftRole::Leader,
            term: 1,
            leader: Some(NodeId(1)),
            last_log: LogIndex(500),
            committed: LogIndex(committed),
            applied: LogIndex(committed),
            snapshot_index: LogIndex(0),
            purged: LogIndex(0),
            members: [(NodeId(1), member(written)), (NodeId(2), member(matched))].into(),
            last_quorum_ack_ms: Some(50),
        }
    }

    /// The looks among 30 at which the leader would hand over.
    fn hand_overs(status: impl Fn(u64) -> RaftStatus) -> Vec<u64> {
        let mut watch = Watch::default();
        (0..30).filter(|look| watch.is_stuck(NodeId(1), &status(*look), Timing::default())).collect()
    }

    #[test]
    fn a_leader_hands_over_if_entries_its_own_disk_or_a_majority_keep_it_waiting() {
        assert_eq!(hand_overs(|_| status(500, 490, 490)), [12, 24]);
        assert_eq!(hand_overs(|look| status(300, 400 + look, 500)), [12, 24]);
        assert_eq!(hand_overs(|_| RaftStatus { last_quorum_ack_ms: Some(500), ..status(500, 500, 500) }), [12, 24]);
    }

    #[test]
    fn a_leader_stays_while_it_is_idle_slow_or_brings_a_voter_up_to_date() {
        assert_eq!(hand_overs(|_| status(500, 500, 500)), [0; 0]);
        assert_eq!(hand_overs(|look| status(500, 450 + look / 11, 450)), [0; 0]);
        assert_eq!(hand_overs(|_| status(500, 490, 20)), [0; 0]);
    }
}
