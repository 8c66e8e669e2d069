//! How well each link to another member works, from the results of `pings`. It reads no clock.
//!
//! Heartbeats are small, and only the leader sends them. So they still get through on a link that loses large packets, that one side cannot
//! dial, or whose round trip uses up the leader's lease. Such a link is *bad*. All thresholds are fractions of the lease, so a cluster with
//! longer timeouts tolerates slower links.
//!
//! A link that is neither *good* nor *bad* is *fair*. A leader is replaced only if its links are bad and the others' are good. Because of
//! the margin between the two, a cluster that is equally slow or busy everywhere never meets both conditions.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use holdfast_inventory::NodeId;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::adapter::types::Membership;
use crate::planted::{self, Planted};
use crate::{Timing, limits};

/// What is wrong with a link. The serialized layout is frozen: append variants, never add fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkFault {
    /// No connection, or no response.
    Unreachable,
    /// A small ping returns, and a large one does not.
    LosesLarge,
    /// The round trip of a small ping is too slow. Holds its duration in milliseconds.
    Slow(u64),
    /// The link has too little bandwidth: a small ping is quick, but a large one takes this many milliseconds.
    Thin(u64),
}

/// A link that has been bad for seconds, to a member that is running. It prints as a sentence without an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BadLink {
    /// The member at the other end.
    pub node: NodeId,
    /// What is wrong.
    pub fault: LinkFault,
    /// Whether only the other member's pings show the fault, and this node's own pings do not.
    pub is_inbound: bool,
}

/// The quality of a link, judged by the round trips of a small and a large ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Grade {
    /// A leader could commit over this link with time to spare.
    Good,
    Fair,
    Bad(LinkFault),
}

/// The links of one node; a cheap handle.
#[derive(Clone, Debug)]
pub(crate) struct Links {
    own: u64,
    timing: Timing,
    all: Arc<Mutex<BTreeMap<u64, Link>>>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Link {
    /// The latest grade, and since when the link has had that grade or a similar one without a break (see `Grade::continues`).
    grade: Option<(Grade, Instant)>,
    /// When the link was last seen bad.
    bad_at: Option<Instant>,
    /// When the first and the last ping arrived in the peer's latest series of pings. A long pause starts a new series.
    pinged: Option<(Instant, Instant)>,
    /// The lasting fault that the peer reports from its own pings, and when it first reported one.
    inbound: Option<(LinkFault, Instant)>,
    /// Whether the peer says that it has no working links to a majority.
    lacks_majority: bool,
}

const ALARM_AFTER: Duration = Duration::from_millis(limits::LINK_ALARM_MS);

impl Grade {
    pub(crate) fn of(small: Duration, large: Duration, timing: Timing) -> Self {
        let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
        if small >= timing.too_slow() {
            Self::Bad(LinkFault::Slow(ms(small)))
        } else if large >= timing.too_slow() {
            Self::Bad(LinkFault::Thin(ms(large)))
        } else if small <= timing.lease() * 7 / 10 && large <= small + timing.lease() / 5 {
            Self::Good
        } else {
            Self::Fair
        }
    }

    /// Whether this grade counts as the same condition of the link as the grade `before`. The first response after an outage does not count
    /// as a continuation of the outage, even if it is slow, because it is late by the length of the outage.
    fn continues(self, before: Self) -> bool {
        match (before, self) {
            (Self::Bad(LinkFault::Unreachable), now) => now == before,
            (Self::Bad(_), Self::Bad(_)) => true,
            _ => before == self,
        }
    }
}

impl Link {
    fn fault(&self, now: Instant, at_least: Duration) -> Option<LinkFault> {
        let Some((Grade::Bad(fault), since)) = self.grade else { return None };
        (now >= since + at_least).then_some(fault)
    }

    fn is_pinged_since(&self, now: Instant, at_least: Duration) -> bool {
        self.pinged.is_some_and(|(first, last)| now >= first + at_least && now <= last + ALARM_AFTER)
    }
}

impl Links {
    pub(crate) fn new(own: u64, timing: Timing) -> Self {
        Self { own, timing, all: Arc::default() }
    }

    /// Records the grade of the pings that started at `began`. Returns since when the link has had this grade or a similar one.
    pub(crate) fn record(&self, peer: u64, grade: Grade, began: Instant, now: Instant) -> Instant {
        let mut all = self.lock();
        let link = all.entry(peer).or_default();
        let since = link.grade.filter(|(before, _)| grade.continues(*before)).map_or(began, |(_, since)| since);
        link.grade = Some((grade, since));
        if let Grade::Bad(_) = grade {
            link.bad_at = Some(now);
        }
        since
    }

    /// Records that a connect or a ping that started at `began` is overdue. The link counts as bad until the result is known.
    pub(crate) fn overdue(&self, peer: u64, fault: LinkFault, began: Instant) {
        let mut all = self.lock();
        let link = all.entry(peer).or_default();
        if !matches!(link.grade, Some((Grade::Bad(_), _))) {
            link.grade = Some((Grade::Bad(fault), began));
        }
    }

    /// Records that the peer has pinged this node.
    pub(crate) fn pinged(&self, peer: u64, now: Instant) {
        let mut all = self.lock();
        let link = all.entry(peer).or_default();
        let first = link.pinged.filter(|(_, last)| now <= *last + Duration::from_millis(limits::CONTROL_RESPONSE_MS));
        link.pinged = Some((first.map_or(now, |(first, _)| first), now));
    }

    /// Records the fault that the peer reports for this link from its own pings, or that it reports none.
    pub(crate) fn told(&self, peer: u64, fault: Option<LinkFault>, now: Instant) {
        let mut all = self.lock();
        let link = all.entry(peer).or_default();
        link.inbound = fault.map(|fault| (fault, link.inbound.map_or(now, |(_, since)| since)));
    }

    /// Records whether the peer says that it has working links to a majority.
    pub(crate) fn told_reach(&self, peer: u64, reaches_majority: bool) {
        self.lock().entry(peer).or_default().lacks_majority = !reaches_majority;
    }

    /// Whether the peer last reported that it has no working links to a majority.
    pub(crate) fn lacks_majority(&self, peer: u64) -> bool {
        self.lock().get(&peer).is_some_and(|link| link.lacks_majority)
    }

    /// Drops the data of a peer that this node no longer pings.
    pub(crate) fn forget(&self, peer: u64) {
        self.lock().remove(&peer);
    }

    /// The fault of the link to `peer`, if it has lasted too long to be transient.
    pub(crate) fn fault(&self, peer: u64, now: Instant) -> Option<LinkFault> {
        self.lock().get(&peer)?.fault(now, self.timing.lasting())
    }

    /// Whether the link is good, and has not been bad lately.
    pub(crate) fn is_good(&self, peer: u64, now: Instant) -> bool {
        let is_good =
            |link: &Link| matches!(link.grade, Some((Grade::Good, _))) && link.bad_at.is_none_or(|at| now >= at + self.timing.lasting());
        self.lock().get(&peer).is_some_and(is_good)
    }

    /// Whether this node could commit as the leader, as far as it knows.
    pub(crate) fn reach_a_majority(&self, members: &Membership, now: Instant) -> bool {
        let all = self.lock();
        let works = |link: &Link| link.fault(now, self.timing.lasting()).is_none() && link.inbound.is_none();
        is_majority(members, |voter| voter == self.own || all.get(&voter).is_none_or(works))
    }

    /// The links that an operator should look at. A member that is simply down has other alarms.
    pub(crate) fn bad(&self, now: Instant) -> Vec<BadLink> {
        let bad = |(node, link): (&u64, &Link)| {
            let own = link.fault(now, ALARM_AFTER);
            let inbound = link.inbound.filter(|(_, since)| now + self.timing.lasting() >= *since + ALARM_AFTER).map(|(fault, _)| fault);
            let fault = own.filter(|fault| *fault != LinkFault::Unreachable || link.is_pinged_since(now, ALARM_AFTER));
            Some(BadLink { node: NodeId(*node), fault: fault.or(inbound)?, is_inbound: fault.is_none() })
        };
        self.lock().iter().filter_map(bad).filter(|_| !planted::is(Planted::HideBadLinks)).collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Link>> {
        self.all.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether the voters for which `counts` is true are a majority. While the voters change, they must be one in the old and the new set.
pub(crate) fn is_majority(members: &Membership, counts: impl Fn(u64) -> bool) -> bool {
    members.get_joint_config().iter().all(|voters| 2 * voters.iter().filter(|voter| counts(**voter)).count() > voters.len())
}

impl fmt::Display for BadLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node;
        match self.fault {
            LinkFault::Unreachable if self.is_inbound => {
                write!(f, "node {node} cannot connect to this node, only the other way round: check the firewalls of both")
            }
            LinkFault::Unreachable => {
                write!(f, "this node cannot connect to node {node}, only the other way round: check the firewalls of both")
            }
            LinkFault::LosesLarge => write!(f, "the link to node {node} carries small messages but no large ones: check its MTU"),
            LinkFault::Slow(ms) => {
                write!(f, "a round trip to node {node} takes {ms} ms: check the link, or raise raft.election_timeout_max_ms")
            }
            LinkFault::Thin(ms) => {
                write!(f, "the link to node {node} takes {ms} ms for {} kB each way: check its bandwidth", limits::PING_BYTES / 1_000)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;
    use crate::PeerNode;

    const DEAD: Grade = Grade::Bad(LinkFault::Unreachable);
    const LOSSY: Grade = Grade::Bad(LinkFault::LosesLarge);

    /// The links of node 1 with the default lease of 250 ms, and a function from milliseconds to times.
    fn rig() -> (Links, impl Fn(u64) -> Instant) {
        let start = Instant::now();
        (Links::new(1, Timing::default()), move |ms| start + Duration::from_millis(ms))
    }

    fn voters(sets: &[&[u64]]) -> Membership {
        let nodes: BTreeMap<u64, PeerNode> = sets.concat().into_iter().map(|node| (node, PeerNode::default())).collect();
        Membership::new(sets.iter().map(|set| set.iter().copied().collect::<BTreeSet<_>>()).collect(), nodes).unwrap()
    }

    #[test]
    fn the_slowest_network_that_the_defaults_bear_is_good_and_a_gap_follows() {
        let grade = |(small, large)| Grade::of(Duration::from_millis(small), Duration::from_millis(large), Timing::default());
        let (slow, thin) = (Grade::Bad(LinkFault::Slow(200)), Grade::Bad(LinkFault::Thin(200)));
        assert_eq!(
            [(1, 1), (150, 160), (180, 180), (2, 150), (200, 200), (2, 200)].map(grade),
            [Grade::Good, Grade::Good, Grade::Fair, Grade::Fair, slow, thin]
        );
    }

    #[test]
    fn a_fault_counts_once_it_has_lasted_and_one_good_result_ends_it() {
        let (links, at) = rig();
        links.overdue(2, LinkFault::LosesLarge, at(100));
        assert_eq!([1_599, 1_600].map(|ms| links.fault(2, at(ms))), [None, Some(LinkFault::LosesLarge)]);
        assert_eq!(links.record(2, LOSSY, at(3_000), at(6_000)), at(100));
        links.record(2, Grade::Good, at(7_000), at(7_001));
        assert_eq!(links.fault(2, at(7_001)), None);
        assert_eq!([7_499, 7_500].map(|ms| links.is_good(2, at(ms))), [false, true]);
    }

    #[test]
    fn a_member_that_is_down_or_has_just_returned_is_no_bad_link() {
        let (links, at) = rig();
        links.record(2, DEAD, at(0), at(1));
        links.record(3, DEAD, at(0), at(1));
        for ms in (60_000..=65_000).step_by(1_000) {
            assert_eq!(links.bad(at(ms)), []);
            if ms == 62_000 {
                links.record(3, Grade::Bad(LinkFault::Slow(2_000)), at(ms - 2_000), at(ms));
                links.record(3, Grade::Good, at(ms), at(ms));
            }
            links.pinged(2, at(ms + 1));
        }
        assert_eq!(links.bad(at(65_001)), [BadLink { node: NodeId(2), fault: LinkFault::Unreachable, is_inbound: false }]);
    }

    #[test]
    fn a_node_that_the_others_cannot_dial_knows_that_it_should_not_lead() {
        let (links, at) = rig();
        let (three, joint) = (voters(&[&[1, 2, 3]]), voters(&[&[1, 2, 3], &[1, 2]]));
        links.told(2, Some(LinkFault::Unreachable), at(0));
        assert!(links.reach_a_majority(&three, at(0)) && !links.reach_a_majority(&joint, at(0)));
        links.told(3, Some(LinkFault::Unreachable), at(0));
        assert!(!links.reach_a_majority(&three, at(0)));
        assert!(links.bad(at(3_500)).iter().map(|bad| (bad.node.0, bad.is_inbound)).eq([(2, true), (3, true)]));
    }
}
