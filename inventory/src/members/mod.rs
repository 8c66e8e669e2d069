//! Member records: what the cluster knows of each member id, and the state that operators want for that member.
//!
//! The Raft membership says who receives the log and who votes. The records say who should. The leader's
//! [`membership_reconciler`](crate::membership_reconciler) makes the membership follow the records, one step at a time. So each command of
//! an operator is one log entry, and the next leader can complete the change.
//!
//! Guarantees:
//!
//! * An id belongs to one disk for ever, and a disk to one id. The record of a removed member is kept, so neither is used again.
//! * Only one vote changes at a time: a second change is refused until the first is complete or reverted. A pending removal is the
//!   exception and blocks no other change. It cannot be reverted, and may be waiting for a dead member that the other change takes out.
//! * From [`Level::L5_REPAIRS`](crate::Level::L5_REPAIRS) on, a change of votes can be reverted even while another one is pending.
//! * The last voter keeps its vote.
//! * A drained, leaving or removed member opens no session. The entry that drops a member also closes its session and returns its
//!   slices.
//! * A repeated command has no further effect, so a caller that got no response may retry.
//!
//! Member records exist from [`Level::L2_MEMBERS`](crate::Level::L2_MEMBERS) on. The entry that raises the level carries the first ones.
//!
//! | file | holds |
//! |---|---|
//! | `record` | one record |
//! | `command`, `refusal` | the commands on records; why they are refused |
//! | `validate`, `limits` | what a command changes, and within which bounds |

mod command;
mod limits;
mod record;
mod refusal;
mod validate;

pub use command::*;
pub(crate) use limits::MAX_EVER;
pub use limits::{MAX_ADDRESS_BYTES, MAX_MEMBER_WEIGHT};
pub use record::*;
pub use refusal::*;

use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::NodeId;

/// The nodes that receive the log, and those that vote, by the last membership entry. The serialized layout is frozen: never add a
/// field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    /// All members, ascending. Those without a vote are learners.
    pub members: Vec<NodeId>,
    /// The voters, ascending. During joint consensus there are two sets, the newer one last, and a decision needs a majority of each.
    pub voters: Vec<Vec<NodeId>>,
}

impl Membership {
    /// Creates a membership in which all of `nodes` vote.
    pub fn of_voters(nodes: &[NodeId]) -> Self {
        let mut members = nodes.to_vec();
        members.sort_unstable();
        members.dedup();
        Self { voters: vec![members.clone()], members }
    }

    /// Whether `node` receives the log.
    pub fn has(&self, node: NodeId) -> bool {
        self.members.binary_search(&node).is_ok()
    }

    /// Whether two sets of voters decide together.
    pub fn is_joint(&self) -> bool {
        self.voters.len() > 1
    }

    /// The newest set of voters.
    pub fn voters(&self) -> &[NodeId] {
        self.voters.last().map_or(&[], Vec::as_slice)
    }

    /// Whether `node` votes in the newest set.
    pub fn votes(&self, node: NodeId) -> bool {
        self.voters().contains(&node)
    }
}

/// All records, with the membership that should follow them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberRecords {
    /// Sorted by node id.
    records: Vec<MemberRecord>,
    membership: Membership,
}

/// The serialized form of [`MemberRecords`], in snapshots, in the digest and in the data directory.
#[derive(Serialize, Deserialize)]
struct MemberRecordsV1<S, M> {
    records: S,
    membership: M,
}

impl Serialize for MemberRecords {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        MemberRecordsV1 { records: &self.records, membership: &self.membership }.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for MemberRecords {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let MemberRecordsV1::<Vec<MemberRecord>, Membership> { records, membership } = Deserialize::deserialize(deserializer)?;
        let is_sound = records.is_sorted_by(|a, b| a.node < b.node) && membership.members.is_sorted_by(|a, b| a < b);
        if is_sound { Ok(Self { records, membership }) } else { Err(D::Error::custom("member records are not in order")) }
    }
}

impl MemberRecords {
    /// Creates the initial member records, for a cluster whose members have never changed.
    pub fn first(members: &[NodeId], first: &[FirstMember]) -> Self {
        let mut first = first.to_vec();
        first.sort_unstable_by_key(|record| record.node);
        first.dedup_by_key(|record| record.node);
        let voters = first.iter().filter(|record| record.votes).map(|record| record.node).collect();
        let membership = Membership { voters: vec![voters], ..Membership::of_voters(members) };
        Self { records: first.iter().map(MemberRecord::founded).collect(), membership }
    }

    /// Whether there are no records, as in a cluster whose level does not have them yet.
    pub fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    /// All records in order of node id, including those of removed members.
    pub fn iter(&self) -> impl Iterator<Item = &MemberRecord> {
        self.records.iter()
    }

    /// The record of a member id; `None` if the id was never assigned.
    pub fn get(&self, node: NodeId) -> Option<&MemberRecord> {
        self.records.binary_search_by_key(&node, |record| record.node).ok().map(|at| &self.records[at])
    }

    /// The Raft membership as of the last applied entry.
    pub fn membership(&self) -> &Membership {
        &self.membership
    }

    /// Whether a member is joining, present, leaving or gone; none if its id was never given.
    pub fn standing(&self, node: NodeId) -> Option<Standing> {
        self.get(node).map(|record| match record.stay {
            Stay::Gone => Standing::Gone,
            Stay::Leaving => Standing::Leaving,
            Stay::Here if self.membership.has(node) => Standing::Member,
            Stay::Here => Standing::Joining,
        })
    }

    /// Whether the member's record asks for it to be a voter. Raft's membership may not reflect that yet.
    pub fn wants_vote(&self, node: NodeId) -> bool {
        self.get(node).is_some_and(|record| record.vote && record.stay == Stay::Here)
    }

    /// Finds a member whose vote is changing, which means that Raft's membership differs from its record. `None` if there is none.
    pub fn vote_change(&self) -> Option<NodeId> {
        self.records.iter().map(|record| record.node).find(|node| !self.has_its_vote(*node))
    }

    fn has_its_vote(&self, node: NodeId) -> bool {
        let wants = self.wants_vote(node);
        self.membership.voters.iter().all(|voters| voters.contains(&node) == wants)
    }

    /// The set of voters that results from giving or taking the vote of `node` as its record requires.
    pub fn voters_with(&self, node: NodeId) -> Vec<NodeId> {
        let mut voters = self.membership.voters().to_vec();
        let leaves = if self.wants_vote(node) { self.get(node).and_then(|record| record.replaces) } else { Some(node) };
        voters.retain(|voter| Some(*voter) != leaves);
        if self.wants_vote(node) && !voters.contains(&node) {
            voters.push(node);
            voters.sort_unstable();
        }
        voters
    }

    /// The member that is to replace `node`, if any.
    pub fn successor(&self, node: NodeId) -> Option<NodeId> {
        self.records.iter().find(|record| record.replaces == Some(node) && record.stay == Stay::Here).map(|record| record.node)
    }

    /// Whether a member is being removed or replaced.
    pub fn shall_go(&self, node: NodeId) -> bool {
        self.successor(node).is_some() || self.standing(node) == Some(Standing::Leaving)
    }

    /// Whether a member may open a session and receive slices.
    pub fn may_sell(&self, node: NodeId) -> bool {
        self.standing(node) == Some(Standing::Member) && self.get(node).is_some_and(|record| !record.drained)
    }

    /// The members that may sell.
    pub fn sellers(&self) -> impl Iterator<Item = NodeId> {
        self.records.iter().map(|record| record.node).filter(|node| self.may_sell(*node))
    }

    /// The lowest id above all that were ever assigned.
    pub fn next_free(&self) -> NodeId {
        NodeId(self.records.last().map_or(1, |record| record.node.0.saturating_add(1)))
    }

    /// Updates the records after a membership entry was applied. Members whose vote was taken over start leaving, and leaving members
    /// that Raft has dropped are marked as gone.
    pub(crate) fn follow(&mut self, membership: Membership) {
        self.membership = membership;
        let replaced: Vec<NodeId> =
            self.records.iter().filter(|record| self.has_arrived(record)).filter_map(|record| record.replaces).collect();
        for record in &mut self.records {
            if record.stay == Stay::Here && replaced.contains(&record.node) {
                record.stay = Stay::Leaving;
            }
            if record.stay == Stay::Leaving && !self.membership.has(record.node) {
                record.end();
            }
        }
        self.forget_replaced();
    }

    /// Clears `replaces` wherever the replaced member is gone.
    fn forget_replaced(&mut self) {
        let gone: Vec<NodeId> = self.records.iter().filter(|record| record.stay == Stay::Gone).map(|record| record.node).collect();
        for record in &mut self.records {
            record.replaces = record.replaces.filter(|replaced| !gone.contains(replaced));
        }
    }

    /// Whether a new member has become a voter, which implies that it has caught up with the log. For a learner the membership does not
    /// show that, so the membership reconciler reports it: see [`MemberCommand::Arrived`].
    fn has_arrived(&self, record: &MemberRecord) -> bool {
        record.vote && record.stay == Stay::Here && !self.membership.is_joint() && self.has_its_vote(record.node)
    }
}
