//! Raises the cluster to [`Level::L2_MEMBERS`] at the first change of members. Raises it to [`Level::L5_REPAIRS`] for a command that
//! reverts an unfinished change, if only that level allows the command. Both raises must work while some members are lost.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::future::join_all;
use holdfast_inventory::{Command, DiskId, FirstMember, Level, MemberRecords, Millis, NodeId, codec};

use super::lead::unproposed;
use crate::members::{HandshakeError, Purpose, Refusal};
use crate::{MemberError, RaftNode, limits};

/// The result of a handshake that checks whether a member's build knows a level.
#[derive(Clone, Copy, Debug)]
enum Greeting {
    /// The member runs a build that knows the level.
    Knows,
    /// The member runs an older build.
    Older,
    /// The member did not respond. Holds the time since its last response to the leader.
    Silent(Millis),
}

/// Decides whether the level may rise, and returns the unresponsive members that are skipped.
fn passed_over(greetings: &BTreeMap<NodeId, Greeting>, voters: &[NodeId]) -> Result<Vec<NodeId>, MemberError> {
    let those =
        |is: fn(&Greeting) -> bool| greetings.iter().filter(|(_, greeting)| is(greeting)).map(|(node, _)| *node).collect::<Vec<_>>();
    let older = those(|greeting| matches!(greeting, Greeting::Older));
    if !older.is_empty() {
        return Err(MemberError::OlderMembers(older));
    }
    let silent = those(|greeting| matches!(greeting, Greeting::Silent(_)));
    let just_now = those(|greeting| matches!(greeting, Greeting::Silent(silent) if *silent < Millis(limits::PASSED_OVER_MS)));
    if !just_now.is_empty() {
        return Err(MemberError::SilentMembers(just_now));
    }
    let knowing = voters.iter().filter(|voter| !silent.contains(voter)).count();
    if 2 * knowing > voters.len() { Ok(silent) } else { Err(MemberError::SilentMembers(silent)) }
}

impl RaftNode {
    /// The command that raises the cluster to `to`. The command includes the initial member records if the state has none yet.
    pub fn raising(&self, to: Level) -> Command<'static> {
        if to >= Level::MEMBER_RECORDS && self.level() < Level::MEMBER_RECORDS {
            Command::RaiseWithMembers { to, records: self.first_members() }
        } else {
            Command::RaiseLevel { to }
        }
    }

    pub(super) fn level(&self) -> Level {
        self.read(holdfast_inventory::Inventory::level)
    }

    /// The applied member records. Below [`Level::L2_MEMBERS`] there are none, so this returns the records that raising the level would
    /// create.
    pub(super) fn current_records(&self) -> Arc<MemberRecords> {
        let (records, members) = self.read(|state| (Arc::clone(state.member_records()), state.members().to_vec()));
        if records.is_empty() { Arc::new(MemberRecords::first(&members, &self.first_members())) } else { records }
    }

    /// The initial member records, one for each member of Raft's membership. The weights come from this leader's configuration, because the
    /// leader has distributed stock by those weights so far.
    fn first_members(&self) -> Vec<FirstMember> {
        let weight = |node: &NodeId, founded: u32| self.0.configured.get(node).map_or(founded, |member| member.weight);
        let members = self.status().members;
        let record = members.iter().map(|(node, member)| FirstMember {
            node: *node,
            disk: DiskId(member.node.disk),
            weight: weight(node, member.node.weight),
            votes: member.voter,
        });
        record.collect()
    }

    /// Fails if a member's build does not know `level`. Repeats the handshake with every member, because one may have been downgraded.
    ///
    /// A member that answers with an older build always blocks the raise, even if it is the one to be removed: it would stop at the entry
    /// that raises the level. A majority of the voters must have responded with a build that knows the level.
    ///
    /// A member that has been silent for [`limits::PASSED_OVER_MS`] is skipped, because otherwise two lost disks among five could never be
    /// replaced. That is safe. If the member comes back with an older build, its peers refuse it, so it sells nothing. In the worst case it
    /// stops at the entry that raises the level, and continues once it is upgraded.
    pub(super) async fn refuse_older_members(&self, level: Level) -> Result<(), MemberError> {
        if self.level() >= level {
            return Ok(());
        }
        let members = self.status().members;
        let greeted = members.iter().map(async |(node, member)| {
            if *node == self.0.own {
                return (*node, Greeting::Knows);
            }
            let hello = self.0.dialer.dial(node.0, &member.node.peer, Purpose::Inquiry).await;
            let greeting = match hello {
                Ok(_) if self.known_level(*node) >= Some(level) => Greeting::Knows,
                // `WrongNode` counts as no response, because a lost node's machine may already run the node that replaces it.
                Err(HandshakeError::Wire(_) | HandshakeError::Rejected(Refusal::WrongNode)) => Greeting::Silent(self.silence(member)),
                Ok(_) | Err(_) => Greeting::Older,
            };
            (*node, greeting)
        });
        let greetings: BTreeMap<NodeId, Greeting> = join_all(greeted).await.into_iter().collect();
        let voters: Vec<NodeId> = members.iter().filter(|(_, member)| member.voter).map(|(node, _)| *node).collect();
        let passed_over = passed_over(&greetings, &voters)?;
        if !passed_over.is_empty() {
            let nodes: Vec<u64> = passed_over.iter().map(|node| node.0).collect();
            tracing::warn!(?nodes, "the level rises although these nodes do not answer: start them with the build that the others run");
        }
        Ok(())
    }

    /// Raises the level to `to`. The caller has checked that every responding member knows that level. If two leaders raise it, the second
    /// command changes nothing.
    pub(super) async fn raise_for_members(&self, to: Level) -> Result<(), MemberError> {
        if self.level() >= to {
            return Ok(());
        }
        let raised = self.propose(codec::encode(&self.raising(to)).into()).await;
        raised.map_err(|error| unproposed(&error))?;
        if self.level() >= to { Ok(()) } else { Err(MemberError::NoLeader) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG: Greeting = Greeting::Silent(Millis(limits::PASSED_OVER_MS));
    const JUST_NOW: Greeting = Greeting::Silent(Millis(limits::PASSED_OVER_MS - 1));

    fn judged<const N: usize>(greetings: [Greeting; N]) -> Result<Vec<NodeId>, MemberError> {
        let greetings: BTreeMap<_, _> = (1..).map(NodeId).zip(greetings).collect();
        let voters: Vec<NodeId> = greetings.keys().copied().collect();
        passed_over(&greetings, &voters)
    }

    #[test]
    fn members_that_are_silent_for_long_are_passed_over_and_older_builds_never() {
        use Greeting::{Knows, Older};
        assert_eq!(judged([Knows, LONG, Knows, LONG, Knows]), Ok(vec![NodeId(2), NodeId(4)]), "two lost disks among five");
        assert_eq!(judged([Knows, JUST_NOW, Knows]), Err(MemberError::SilentMembers(vec![NodeId(2)])));
        assert_eq!(judged([Knows, LONG]), Err(MemberError::SilentMembers(vec![NodeId(2)])), "no majority knows the level");
        assert_eq!(judged([Knows, Older, LONG, Knows, Knows]), Err(MemberError::OlderMembers(vec![NodeId(2)])));
    }
}
