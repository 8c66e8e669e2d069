//! The digests of the entries that this node has applied lately, and how they compare with those of its peers.
//!
//! Each digest includes the one before it. So two nodes that agree at an index agree on everything before it, and two that differ go on
//! differing.
//!
//! A node that installs a snapshot takes over its sender's state, right or wrong. Its digest is then no second opinion. So a node *vouches*
//! against a peer only if the two have agreed since the last snapshot that it loaded. A start counts as such a load, because the snapshot
//! on disk may have come from a peer.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use holdfast_inventory::{LogIndex, NodeId};
use serde::{Deserialize, Serialize};

use crate::limits::TRAIL_ENTRIES;
use crate::planted::{self, Planted};

/// The latest digests of one node. Clones share them.
#[derive(Clone, Default)]
pub struct Trail(Arc<Mutex<Digests>>);

#[derive(Default)]
struct Digests {
    /// One for each index up to `applied`.
    latest: VecDeque<u128>,
    applied: LogIndex,
    /// The last entry that a backup must copy soon.
    changed: LogIndex,
    /// The peers that have agreed with this node since it last loaded a snapshot.
    vouched: BTreeSet<NodeId>,
    compared: BTreeMap<NodeId, Comparison>,
    /// The highest index at which each peer has agreed, also if it differs by now.
    agreed: BTreeMap<NodeId, LogIndex>,
    /// The index of the snapshot that this node loaded last.
    loaded: LogIndex,
}

/// A node's digest at the index that a peer has asked about. Nodes exchange this type: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Opinion {
    /// The digest.
    pub digest: u128,
    /// Whether the node has computed it from a state on which the two agreed.
    pub vouches: bool,
}

/// The latest result of comparing with one peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comparison {
    /// The highest index at which the two have agreed.
    Agrees(LogIndex),
    /// The first index at which they were seen to differ.
    Differs(LogIndex),
}

impl Trail {
    /// Adds the digest after the entry `index`. An `is_idle` entry has changed nothing but the time.
    pub fn push(&self, index: LogIndex, digest: u128, is_idle: bool) {
        let mut digests = self.digests();
        if index.0 != digests.applied.0 + 1 {
            digests.latest.clear();
        } else if digests.latest.len() == TRAIL_ENTRIES {
            digests.latest.pop_front();
        }
        digests.latest.push_back(digest);
        digests.applied = index;
        if !is_idle {
            digests.changed = index;
        }
    }

    /// Begins anew with the state of a snapshot.
    pub(crate) fn load(&self, index: LogIndex, digest: u128) {
        let mut digests = self.digests();
        (digests.latest, digests.applied, digests.changed) = (VecDeque::from([digest]), index, index);
        digests.loaded = index;
        if !planted::is(Planted::VouchAfterSnapshot) {
            digests.vouched.clear();
        }
    }

    /// Notes that this node has made a snapshot. It may now purge the entries up to `index`, and forgets their digests at a restart. So a
    /// backup must copy them, even if they are idle.
    pub(crate) fn note_snapshot(&self, index: LogIndex) {
        let mut digests = self.digests();
        digests.changed = digests.changed.max(index);
    }

    /// The last applied entry, and the last one that a backup must copy soon.
    pub(crate) fn applied_and_changed(&self) -> (LogIndex, LogIndex) {
        let digests = self.digests();
        (digests.applied, digests.changed)
    }

    /// The last applied entry, and the digest after it.
    pub fn last(&self) -> Option<(LogIndex, u128)> {
        let digests = self.digests();
        Some((digests.applied, *digests.latest.back()?))
    }

    /// The digest after the entry `index`, unless that is too old or not applied yet.
    pub fn at(&self, index: LogIndex) -> Option<u128> {
        self.digests().at(index)
    }

    /// Compares the digest of `peer` at `index` with this node's, and records the result. Returns this node's opinion, if it has one.
    pub fn compare(&self, peer: NodeId, index: LogIndex, theirs: u128) -> Option<Opinion> {
        let mut digests = self.digests();
        let digest = digests.at(index)?;
        let known = digests.compared.get(&peer).copied();
        let result = match known {
            // A snapshot or a replay can make the states equal again, but the wrong history stays.
            Some(Comparison::Differs(first)) => Comparison::Differs(first),
            _ if digest != theirs => Comparison::Differs(index),
            Some(Comparison::Agrees(last)) => Comparison::Agrees(last.max(index)),
            _ => Comparison::Agrees(index),
        };
        digests.compared.insert(peer, result);
        if digest == theirs {
            digests.vouched.insert(peer);
            let agreed = digests.agreed.entry(peer).or_default();
            *agreed = index.max(*agreed);
        }
        Some(Opinion { digest, vouches: digests.vouched.contains(&peer) })
    }

    /// The last entry at which one of `peers` has agreed with this process. If none has, the index of the snapshot that it loaded.
    pub fn last_agreed(&self, peers: &[NodeId]) -> LogIndex {
        let digests = self.digests();
        peers.iter().filter_map(|peer| digests.agreed.get(peer).copied()).max().unwrap_or(digests.loaded)
    }

    /// The result for each of these members that this node has compared with. A difference stays while the peer is down.
    pub fn comparisons(&self, members: &[NodeId]) -> Vec<(NodeId, Comparison)> {
        self.digests().compared.iter().filter(|(peer, _)| members.contains(peer)).map(|(peer, result)| (*peer, *result)).collect()
    }

    fn digests(&self) -> MutexGuard<'_, Digests> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Digests {
    fn at(&self, index: LogIndex) -> Option<u128> {
        let behind = usize::try_from(self.applied.0.checked_sub(index.0)?).ok()?;
        self.latest.iter().nth_back(behind).copied()
    }
}

/// The voters that outvote a node with the digest `own`: a majority of at least two, who vouch for one other digest.
pub fn outvoting(own: u128, voters: &[NodeId], opinions: &[(NodeId, Opinion)]) -> Option<Vec<NodeId>> {
    let against = || opinions.iter().filter(|(peer, opinion)| voters.contains(peer) && opinion.vouches && opinion.digest != own);
    let sharing = |digest| against().filter(|(_, opinion)| opinion.digest == digest).map(|(peer, _)| *peer).collect::<Vec<_>>();
    against().map(|(_, opinion)| sharing(opinion.digest)).find(|peers| peers.len() >= 2 && 2 * peers.len() > voters.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: NodeId = NodeId(2);

    fn through(last: u64) -> Trail {
        let trail = Trail::default();
        (1..=last).for_each(|index| trail.push(LogIndex(index), index.into(), false));
        trail
    }

    #[test]
    fn a_peer_that_is_ahead_or_far_behind_is_not_judged() {
        let last = TRAIL_ENTRIES as u64 + 5;
        let trail = through(last);
        assert_eq!([5, 6, last, last + 1].map(|index| trail.at(LogIndex(index))), [None, Some(6), Some(last.into()), None]);
        assert_eq!([5, last + 1, u64::MAX].map(|index| trail.compare(PEER, LogIndex(index), 0)), [None; 3]);
        assert_eq!(trail.comparisons(&[PEER]), []);
    }

    #[test]
    fn a_difference_lasts_until_the_peer_is_removed() {
        let trail = through(9);
        let after = |index, digest| {
            trail.compare(PEER, LogIndex(index), digest);
            trail.comparisons(&[PEER])[0].1
        };
        assert_eq!([after(3, 3), after(2, 2)], [Comparison::Agrees(LogIndex(3)); 2]);
        assert_eq!([after(5, 0), after(6, 0), after(4, 4)], [Comparison::Differs(LogIndex(5)); 3]);
        assert_eq!(trail.comparisons(&[NodeId(3)]), []);
        assert_eq!([PEER, NodeId(3)].map(|peer| trail.last_agreed(&[peer])), [LogIndex(4), LogIndex(0)]);
        assert_eq!(after(8, 8), Comparison::Differs(LogIndex(5)));
    }

    #[test]
    fn a_node_vouches_only_if_it_has_agreed_since_its_last_snapshot() {
        let trail = through(9);
        let vouches = |index, digest| trail.compare(PEER, LogIndex(index), digest).unwrap().vouches;
        assert_eq!([vouches(1, 0), vouches(2, 2), vouches(3, 0)], [false, true, true]);
        trail.load(LogIndex(20), 20);
        assert!(!vouches(20, 0), "a copy of a state counts as a second opinion");
        assert_eq!(trail.compare(PEER, LogIndex(9), 9), None, "a late answer is of the state before");
    }

    #[test]
    fn only_a_majority_of_at_least_two_voters_who_vouch_for_one_digest_outvotes() {
        let outvotes = |voters: u64, opinions: &[(u64, u128, bool)]| {
            let opinions: Vec<_> = opinions.iter().map(|&(peer, digest, vouches)| (NodeId(peer), Opinion { digest, vouches })).collect();
            outvoting(7, &(1..=voters).map(NodeId).collect::<Vec<_>>(), &opinions).is_some()
        };
        assert!(outvotes(3, &[(2, 8, true), (3, 8, true)]) && outvotes(5, &[(2, 8, true), (3, 9, true), (4, 8, true), (5, 8, true)]));
        assert!(!outvotes(3, &[(2, 7, true), (3, 7, true)]), "all agree");
        assert!(!outvotes(3, &[(2, 8, true), (3, 9, true)]), "all differ");
        assert!(!outvotes(3, &[(2, 8, true), (3, 8, false)]), "one has a copy of the other's state");
        assert!(!outvotes(3, &[(2, 8, true), (4, 8, true)]), "one is a learner");
        assert!(!outvotes(1, &[(1, 8, true)]), "the only voter against a learner");
        assert!(!outvotes(4, &[(2, 8, true), (3, 8, true)]), "half of the voters");
    }

    #[cfg(feature = "planted-bugs")]
    #[test]
    #[ignore = "plants a bug in the whole process, and runs alone"]
    fn a_planted_bug_of_the_comparison_is_caught() {
        let test = a_node_vouches_only_if_it_has_agreed_since_its_last_snapshot as fn();
        assert_eq!(holdfast_inventory::planted::not_caught(planted::plant, &[(Planted::VouchAfterSnapshot, test, "second opinion")]), []);
    }
}
