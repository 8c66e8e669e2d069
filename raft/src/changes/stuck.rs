//! Makes a leader that commits nothing hand the leadership to another voter.
//!
//! A leader can be stuck without being replaced: its heartbeats may get through a link that loses its entries, and they keep the followers
//! from electing another leader. The leader may also reach only a minority, or its own disk may hang.
//!
//! One rule covers every such cause. If work has waited without progress for six leases (a lease is the time for which a follower gives no
//! vote after a message from the leader), the leader hands over to a voter that [would lead well](RaftNode::that_lead_well). The transfer
//! also ends the leader's heartbeats, so an election follows even if that voter never gets the request.
//!
//! The leader stays if no voter would lead well, as when all disks stall or a majority is down. It waits longer where its successor might
//! fare no better:
//!
//! * While a voter catches up with the log, because the successor would have to restart that catch-up.
//! * If no voter has received the first uncommitted entry. It may be a large entry on links with little bandwidth, and an election would
//!   only discard it.

use std::time::Duration;

use holdfast_inventory::{LogIndex, NodeId};
use tokio::time::sleep;

use crate::node::weak_node::WeakNode;
use crate::planted::{self, Planted};
use crate::{MemberStatus, RaftStatus, Timing, limits};

/// Counts the consecutive checks that found no progress. It counts checks instead of elapsed time, so that a pause of this process does not
/// count.
#[derive(Debug, Default)]
struct Watch {
    /// The last entry that is both committed and on this leader's disk.
    done: LogIndex,
    stuck_looks: u32,
}

/// The number of consecutive checks without progress after which the leader hands over. The leader checks twice in each period of its
/// lease, so this is six lease periods.
const LOOKS_BEFORE_HAND_OVER: u32 = 12;

/// Replaces `LOOKS_BEFORE_HAND_OVER` if the followers have committed entries that this leader's disk has not written. Eight checks without
/// progress take four periods of the leader's lease.
const LOOKS_BEHIND_THE_OTHERS: u32 = 8;

impl Watch {
    /// Checks for progress once, and returns the voters to which this leader may hand over now. A leader that `is_new` is judged only by
    /// its own disk, because its first commit waits for several syncs and round trips in a row.
    fn successors(&mut self, own: NodeId, status: &RaftStatus, is_new: bool, timing: Timing) -> Vec<NodeId> {
        let written = status.members.get(&own).and_then(|member| member.matched).unwrap_or(status.committed);
        let is_recent = |ms: Option<u64>| ms.is_some_and(|ms| ms < timing.silence_ms());
        let is_behind = written < status.committed;
        let is_at_fault = is_behind || !is_recent(status.last_quorum_ack_ms);
        let done = written.min(status.committed);
        let has_progressed = std::mem::replace(&mut self.done, done) != done;
        let work_waits = is_behind || !is_new && (is_at_fault || done < status.last_log);
        self.stuck_looks = if work_waits && !has_progressed { self.stuck_looks + 1 } else { 0 };
        let enough = if is_behind { LOOKS_BEHIND_THE_OTHERS } else { LOOKS_BEFORE_HAND_OVER };
        if self.stuck_looks == 0 || !self.stuck_looks.is_multiple_of(enough) {
            return Vec::new();
        }

        let voters = || status.members.iter().filter(|(node, member)| **node != own && member.voter);
        let one_catches_up = voters().any(|(_, voter)| is_recent(voter.last_heard_ms) && voter.lag > Some(limits::LEVEL_ENTRIES));
        let patience_ms = |voter: &MemberStatus| match () {
            () if is_at_fault => 0,
            () if one_catches_up => limits::CATCH_UP_EXCUSES_MS,
            () if voter.matched > Some(status.committed) => 0,
            () => limits::APPEND_RESPONSE_MS,
        };
        let waited = timing.lease() / 2 * self.stuck_looks;
        voters().filter(|(_, voter)| waited >= Duration::from_millis(patience_ms(voter))).map(|(node, _)| *node).collect()
    }
}

/// Checks whether this node is a leader that commits nothing, and hands the leadership over if so. Checks twice in each period of the
/// leader's lease, until the node stops.
pub(crate) async fn hand_over_when_stuck(node: WeakNode, timing: Timing) {
    let mut watch = Watch::default();
    loop {
        sleep(timing.lease() / 2).await;
        let Some(node) = node.upgrade() else { return };
        if !node.0.leader.borrow().is_self || planted::is(Planted::KeepStuckLeader) {
            watch = Watch::default();
            continue;
        }
        let is_new = node.0.tenure.age().0 < limits::FIRST_ANSWERS_MS;
        let successors = watch.successors(node.0.own, &node.status(), is_new, timing);
        if !successors.is_empty()
            && let Some(next) = node.best_next_leader(node.current_records(), &successors, false).await
        {
            tracing::warn!(next = next.0, "alarm: this leader makes no progress, and another voter can");
            // Ignore the result: later checks show whether the transfer worked.
            drop(node.transfer_to(next).await);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{PeerNode, RaftRole};

    /// The status of leader 1, whose log has 500 entries. It has `written` of them on its disk, and `committed` of them are committed.
    /// Voter 2 has acknowledged `matched` entries.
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

    /// The milliseconds after which the leader first hands over, or `None` if it stays for five minutes. `status` gives the Raft status at
    /// each check, by the number of the check.
    fn hands_over_after(status: impl Fn(u64) -> RaftStatus) -> Option<u64> {
        new_leader_hands_over_after(0, status)
    }

    /// Like `hands_over_after`, for a leader that counts as new during the first `new_for` checks.
    fn new_leader_hands_over_after(new_for: u64, status: impl Fn(u64) -> RaftStatus) -> Option<u64> {
        let mut watch = Watch::default();
        (0..2_400)
            .find(|look| !watch.successors(NodeId(1), &status(*look), *look < new_for, Timing::default()).is_empty())
            .map(|look| look * 125)
    }

    #[test]
    fn a_leader_hands_over_soon_if_a_majority_or_its_own_disk_keeps_it_waiting() {
        assert_eq!(hands_over_after(|_| status(500, 490, 500)), Some(1_500));
        assert_eq!(hands_over_after(|look| status(300, (400 + look).min(500), 20)), Some(1_000));
        assert_eq!(hands_over_after(|_| RaftStatus { last_quorum_ack_ms: Some(500), ..status(500, 500, 500) }), Some(1_500));
    }

    #[test]
    fn a_new_leader_gets_time_for_its_first_commit_but_none_for_a_disk_that_hangs() {
        assert_eq!(new_leader_hands_over_after(24, |_| status(500, 490, 500)), Some(35 * 125));
        assert_eq!(new_leader_hands_over_after(24, |_| status(300, 400, 500)), Some(1_000));
    }

    #[test]
    fn it_waits_longer_for_a_large_entry_and_for_a_voter_that_catches_up_but_not_for_ever() {
        assert_eq!(hands_over_after(|_| status(500, 499, 499)), Some(10_500));
        assert_eq!(hands_over_after(|_| status(500, 490, 20)), Some(120_000));
    }

    #[test]
    fn a_leader_that_is_idle_or_slow_stays() {
        assert_eq!(hands_over_after(|_| status(500, 500, 500)), None);
        assert_eq!(hands_over_after(|look| status(500, 200 + look / 11, 500)), None);
    }
}
