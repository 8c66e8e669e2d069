//! Replaces a leader whose heartbeats arrive, but which cannot commit for the others.
//!
//! The followers decide, because the leader may not notice, and its messages may not get through. A voter *objects* to the leader if its
//! link to the leader has been bad for six periods of the leader's lease. A link that is only slow or short of bandwidth counts only while
//! commits pause as well: a leader that is merely busy fills its links too, and so would the next one.
//!
//! A voter that objects asks the voters to which its links are good. If they make a majority and all object, it starts an election as if
//! the leader had handed over to it. Such an election does not wait for the leader's lease to expire.
//!
//! With five voters, the majority may need a voter whose own link to the leader is good. That voter joins the objection if the leader says
//! itself that it has no working links to a majority.
//!
//! If the objecting voter's log is too short, it loses that election. The new term still deposes the old leader, and an ordinary election
//! follows, in which the old leader is the last to stand as a candidate (see `elections`). Timing decides only who leads: no read relies on
//! a lease.

use std::sync::PoisonError;

use futures_util::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::TransferLeaderRequest;
use tokio::time::{Instant, sleep};

use super::Pings;
use crate::Timing;
use crate::adapter::mirror::VoteV1;
use crate::adapter::types::Vote;
use crate::health::links::{LinkFault, is_majority};
use crate::planted::{self, Planted};

/// What a follower has seen of its leader's work.
struct Watch {
    vote: Vote,
    since: Instant,
    applied: Option<u64>,
    applied_at: Instant,
    /// The time of the last check that found commits paused.
    paused_at: Option<Instant>,
}

impl Watch {
    fn new(vote: Vote, now: Instant) -> Self {
        Self { vote, since: now, applied: None, applied_at: now, paused_at: None }
    }

    /// Checks the progress of commits, and returns whether the lasting `fault` of the link to the leader is a reason to replace the leader.
    fn objects(&mut self, applied: Option<u64>, fault: Option<LinkFault>, now: Instant, timing: Timing) -> bool {
        if std::mem::replace(&mut self.applied, applied) != applied {
            self.applied_at = now;
        } else if now >= self.applied_at + 2 * timing.lease() {
            self.paused_at = Some(now);
        }
        // Ignore the link's fault until this leader has led for a while, because the fault may date from before its election.
        let is_settled = self.vote.committed && now >= self.since + timing.lasting();
        match fault.filter(|_| is_settled) {
            None => false,
            Some(LinkFault::Unreachable | LinkFault::LosesLarge) => true,
            Some(LinkFault::Slow(_) | LinkFault::Thin(_)) => self.paused_at.is_some_and(|at| now <= at + timing.lasting()),
        }
    }
}

impl Pings {
    /// Runs until consensus stops.
    pub(super) async fn depose_bad_leaders(&self) {
        let mut watch = Watch::new(Vote::new(0, 0), Instant::now());
        loop {
            sleep(self.timing.lease() / 2).await;
            let (vote, applied) = {
                let metrics = self.consensus.metrics();
                let seen = metrics.borrow_watched();
                (seen.vote, seen.last_applied.as_ref().map(crate::adapter::types::LogId::index))
            };
            let (leader, now) = (vote.leader_id.node_id, Instant::now());
            if watch.vote != vote {
                watch = Watch::new(vote, now);
            }
            let fault = self.links.fault(leader, now).filter(|_| !planted::is(Planted::KeepBadLeader));
            let objects = watch.objects(applied, fault, now, self.timing);
            let joins = self.links.is_good(leader, now) && self.links.lacks_majority(leader) && !planted::is(Planted::KeepStuckLeader);
            *self.objection.lock().unwrap_or_else(PoisonError::into_inner) = (objects || joins).then(|| VoteV1::from(&vote));
            if objects && self.majority_objects((&vote).into()).await {
                tracing::warn!(leader, ?fault, "a majority has bad links to the leader and good ones to each other: electing another");
                if self.consensus.handle_transfer_leader(TransferLeaderRequest::new(vote, self.own(), None)).await.is_err() {
                    return;
                }
                watch = Watch::new(vote, Instant::now());
            }
        }
    }

    pub(super) fn objection(&self) -> Option<VoteV1> {
        *self.objection.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn majority_objects(&self, leader: VoteV1) -> bool {
        let (members, own, now) = (self.members(), self.own(), Instant::now());
        let near: Vec<u64> = members.voter_ids().filter(|voter| self.links.is_good(*voter, now)).collect();
        let with_this = |others: &[u64]| is_majority(members.membership(), |voter| voter == own || others.contains(&voter));
        // Only a voter with good links to a majority may try to replace the leader. Any other would be deposed in turn, and so on for ever.
        if !members.voter_ids().any(|voter| voter == own) || !with_this(&near) || !self.reaches_majority() {
            return false;
        }
        let objects = async |voter: u64| (self.ask(voter, self.timing.lease()).await?.objection == Some(leader)).then_some(voter);
        with_this(&join_all(near.into_iter().map(objects)).await.into_iter().flatten().collect::<Vec<_>>())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// The time of the first check at which a follower objects, in milliseconds since the election. An entry is applied every `commit_ms`.
    fn first_objection(fault: Option<LinkFault>, commit_ms: u64) -> Option<u64> {
        let elected = Instant::now();
        let mut watch = Watch::new(Vote::new_committed(2, 3), elected);
        let mut looks = (0..10_000).step_by(125);
        looks.find(|ms| watch.objects(Some(ms / commit_ms), fault, elected + Duration::from_millis(*ms), Timing::default()))
    }

    #[test]
    fn a_slow_leader_stays_while_it_commits_and_one_that_cannot_be_reached_does_not() {
        for fault in [LinkFault::Slow(260), LinkFault::Thin(900)] {
            assert_eq!([250, 1_000].map(|commit_ms| first_objection(Some(fault), commit_ms)), [None, Some(1_500)]);
        }
        for fault in [LinkFault::Unreachable, LinkFault::LosesLarge] {
            assert_eq!(first_objection(Some(fault), 1), Some(1_500));
        }
        assert_eq!(first_objection(None, 60_000), None, "commits also pause for slow disks, and without buyers");
    }
}
