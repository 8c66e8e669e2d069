//! Applies a command to the member records. This works on a copy of the few records, so a refused command leaves no trace.

use super::limits::{MAX_EVER, MAX_PRESENT, MAX_VOTERS};
use super::{Addresses, Admission, MAX_MEMBER_WEIGHT, MemberCommand, MemberRecord, MemberRecords, MemberRefusal, RecordChange, Stay};
use crate::planted::planted;
use crate::{Level, NodeId};

impl MemberRecords {
    /// Returns the member records as they would be after `command`, by the rules of the newest level.
    pub fn after(&self, command: &MemberCommand) -> Result<MemberRecords, MemberRefusal> {
        self.after_at(Level::NEWEST, command)
    }

    /// Returns the member records as they would be after `command`, by the rules of `level`.
    pub fn after_at(&self, level: Level, command: &MemberCommand) -> Result<MemberRecords, MemberRefusal> {
        let mut next = self.clone();
        match command {
            _ if level >= Level::MEMBER_CHANGES_REVERT && self.is_taken_back_by(command) => next.take_back(command)?,
            MemberCommand::Admit(admission) => next.admit(admission)?,
            MemberCommand::Set { node, change } => next.set(*node, change)?,
            MemberCommand::Remove { node } => next.remove(*node)?,
            MemberCommand::Arrived { node } => next.arrive(*node)?,
        }
        Ok(next)
    }

    /// Whether `command` reverts a change that Raft's set of voters does not reflect yet. That is so if it cancels the promotion of a
    /// member that does not vote yet, cancels the demotion of a member that still votes, or removes one of several members that all
    /// wait to replace each other.
    pub fn is_taken_back_by(&self, command: &MemberCommand) -> bool {
        let node = command.node();
        let votes = self.membership.voters.iter().filter(|voters| voters.contains(&node)).count();
        match command {
            MemberCommand::Set { change: RecordChange::Vote(true), .. } => !self.wants_vote(node) && votes == self.membership.voters.len(),
            MemberCommand::Set { change: RecordChange::Vote(false), .. } => self.wants_vote(node) && votes == 0,
            MemberCommand::Remove { .. } => (self.wants_vote(node) || self.is_in_ring(node)) && votes == 0,
            MemberCommand::Set { .. } | MemberCommand::Admit(_) | MemberCommand::Arrived { .. } => false,
        }
    }

    /// Reverts an unfinished change. The voters stay as they are, so the rules that protect them do not apply. This is needed because a
    /// command may change the records after the membership reconciler has chosen a step but before that step is logged. Two members' votes
    /// then differ from their records, and without this exception each change would wait for the other.
    fn take_back(&mut self, command: &MemberCommand) -> Result<(), MemberRefusal> {
        let node = command.node();
        let replaces = self.present(node)?.replaces;
        let successor = self.successor(node);
        if let MemberCommand::Set { change: RecordChange::Vote(vote), .. } = command {
            match (successor, replaces) {
                (Some(by), _) => return Err(MemberRefusal::Replaced { node, by }),
                (None, Some(old)) if !vote => return Err(MemberRefusal::Replaced { node: old, by: node }),
                (None, _) => self.change(node, |record| record.vote = *vote),
            }
            return Ok(());
        }
        if let Some(by) = successor.filter(|_| !self.is_in_ring(node)) {
            return Err(MemberRefusal::Replaced { node, by });
        }
        self.leave(node);
        self.forget_replaced();
        Ok(())
    }

    /// Whether a member is part of a cycle of members that replace each other. Repeated join requests can create such a cycle.
    fn is_in_ring(&self, node: NodeId) -> bool {
        std::iter::successors(self.successor(node), |by| self.successor(*by)).take(self.records.len()).any(|by| by == node)
    }

    fn admit(&mut self, admission: &Admission) -> Result<(), MemberRefusal> {
        let Admission { node, disk, addresses, weight, vote, replaces } = admission;
        if node.0 == 0 || !(1..=MAX_MEMBER_WEIGHT).contains(weight) || !addresses.are_in_bounds() {
            return Err(MemberRefusal::OutOfBounds);
        }
        if *replaces == Some(*node) {
            return Err(MemberRefusal::Itself { node: *node, free: self.next_free() });
        }
        if let Some(known) = self.get(*node) {
            if known.disk != *disk || known.stay == Stay::Gone {
                return Err(MemberRefusal::Taken { node: *node, free: self.next_free() });
            }
            return self.admit_again(admission);
        }
        if let Some(other) = self.records.iter().find(|record| record.disk == *disk) {
            return Err(MemberRefusal::OtherNode { node: other.node });
        }
        self.refuse_if_full()?;
        let old = replaces.map(|old| self.replaceable(old)).transpose()?;
        let takes_vote = old.is_some_and(|old| old.vote);
        let vote = *vote || takes_vote;
        if vote {
            if !takes_vote {
                self.refuse_more_voters()?;
            }
            self.refuse_second_vote_change(*node)?;
        }
        let (addresses, weight, replaces) = (Some(addresses.clone()), *weight, *replaces);
        let record = MemberRecord { node: *node, disk: *disk, addresses, weight, vote, drained: false, stay: Stay::Here, replaces };
        let at = self.records.partition_point(|other| other.node < record.node);
        self.records.insert(at, record);
        Ok(())
    }

    /// Handles a repeated join request. A joining node retries until it gets a response, perhaps with a changed configuration. Anything
    /// that the retry adds is carried out. A retry that drops a vote or a replacement is refused, because it may be an earlier request
    /// that arrived late.
    fn admit_again(&mut self, admission: &Admission) -> Result<(), MemberRefusal> {
        let Admission { node, addresses, weight, replaces, .. } = admission;
        let record = self.present(*node)?;
        if let Some(old) = record.replaces.filter(|old| *replaces != Some(*old)) {
            return Err(MemberRefusal::Replaced { node: old, by: *node });
        }
        let old = replaces.filter(|_| record.replaces.is_none()).map(|old| self.replaceable(old)).transpose()?;
        let takes_vote = old.is_some_and(|old| old.vote);
        let is_voter = self.membership.voters.iter().any(|voters| voters.contains(node));
        if let Some(old) = old.filter(|_| is_voter) {
            return Err(MemberRefusal::Votes { node: *node, old: old.node });
        }
        let vote = admission.vote || takes_vote;
        if record.vote && !vote && replaces.is_none() {
            return Err(MemberRefusal::WantsVote { node: *node });
        }
        if vote && !record.vote {
            if !takes_vote {
                self.refuse_more_voters()?;
            }
            self.refuse_second_vote_change(*node)?;
        }
        self.change(*node, |record| {
            (record.addresses, record.weight, record.replaces) = (Some(addresses.clone()), *weight, *replaces);
            record.vote |= vote;
        });
        Ok(())
    }

    fn refuse_if_full(&self) -> Result<(), MemberRefusal> {
        let present = self.records.iter().filter(|record| record.stay != Stay::Gone).count();
        let is_below = |count: usize, most: u32| if count < most as usize { Ok(()) } else { Err(MemberRefusal::Full { most }) };
        is_below(present, MAX_PRESENT).and_then(|()| is_below(self.records.len(), MAX_EVER))
    }

    fn refuse_more_voters(&self) -> Result<(), MemberRefusal> {
        let voters = self.records.iter().filter(|record| self.wants_vote(record.node)).count();
        if voters < MAX_VOTERS as usize { Ok(()) } else { Err(MemberRefusal::TooManyVoters { most: MAX_VOTERS }) }
    }

    /// Returns the record of `node` if another member may replace it.
    fn replaceable(&self, node: NodeId) -> Result<&MemberRecord, MemberRefusal> {
        let record = self.present(node).map_err(|refusal| match refusal {
            MemberRefusal::Gone { node, .. } => MemberRefusal::PlaceGone { node },
            refusal => refusal,
        })?;
        match self.successor(node) {
            Some(by) => Err(MemberRefusal::Replaced { node, by }),
            None => Ok(record),
        }
    }

    /// Returns the record of `node`, unless the member is unknown, leaving or removed.
    fn present(&self, node: NodeId) -> Result<&MemberRecord, MemberRefusal> {
        let record = self.get(node).ok_or(MemberRefusal::Unknown { node })?;
        match record.stay {
            Stay::Here => Ok(record),
            Stay::Leaving => Err(MemberRefusal::Leaving { node }),
            Stay::Gone => Err(MemberRefusal::Gone { node, free: self.next_free() }),
        }
    }

    fn set(&mut self, node: NodeId, change: &RecordChange) -> Result<(), MemberRefusal> {
        let record = self.present(node)?;
        match change {
            RecordChange::Drained(drained) => self.change(node, |record| record.drained = *drained),
            RecordChange::Vote(vote) if record.vote == *vote => {}
            RecordChange::Vote(vote) => {
                if *vote {
                    if let Some(by) = self.successor(node) {
                        return Err(MemberRefusal::Replaced { node, by });
                    }
                    self.refuse_more_voters()?;
                } else {
                    self.refuse_to_lose(node)?;
                    // Refuse to demote a member that is replacing another: the old member would leave although nobody takes over its vote.
                    if let Some(old) = record.replaces {
                        return Err(MemberRefusal::Replaced { node: old, by: node });
                    }
                }
                self.refuse_second_vote_change(node)?;
                self.change(node, |record| record.vote = *vote);
            }
            RecordChange::Weight(weight) if (1..=MAX_MEMBER_WEIGHT).contains(weight) => self.change(node, |record| record.weight = *weight),
            RecordChange::Addresses(addresses) if addresses.are_in_bounds() => self.move_to(node, addresses),
            RecordChange::Weight(_) | RecordChange::Addresses(_) => return Err(MemberRefusal::OutOfBounds),
        }
        Ok(())
    }

    fn move_to(&mut self, node: NodeId, addresses: &Addresses) {
        self.change(node, |record| record.addresses = Some(addresses.clone()));
    }

    fn remove(&mut self, node: NodeId) -> Result<(), MemberRefusal> {
        match self.present(node) {
            Err(MemberRefusal::Leaving { .. } | MemberRefusal::Gone { .. }) => return Ok(()),
            other => other?,
        };
        self.refuse_to_lose(node)?;
        if self.wants_vote(node) {
            self.refuse_second_vote_change(node)?;
        }
        self.leave(node);
        Ok(())
    }

    fn arrive(&mut self, node: NodeId) -> Result<(), MemberRefusal> {
        // The replaced member leaves here only if it is a learner. A replaced voter leaves when Raft's set of voters changes.
        let is_learner = |old: &NodeId| !self.wants_vote(*old);
        if let Some(old) = self.present(node)?.replaces.filter(is_learner) {
            self.leave(old);
            self.forget_replaced();
        }
        Ok(())
    }

    fn leave(&mut self, node: NodeId) {
        let is_member = self.membership.has(node);
        self.change(node, |record| match record.stay {
            Stay::Here if is_member => (record.stay, record.replaces) = (Stay::Leaving, None),
            Stay::Here => record.end(),
            Stay::Leaving | Stay::Gone => {}
        });
    }

    /// Refuses to remove or demote `node` if that would leave no voter, or interrupt a replacement halfway.
    fn refuse_to_lose(&self, node: NodeId) -> Result<(), MemberRefusal> {
        if let Some(by) = self.successor(node) {
            return Err(MemberRefusal::Replaced { node, by });
        }
        // Members that are not voters yet do not count, because they may never catch up.
        let stays = |voter: &&NodeId| **voter != node && self.wants_vote(**voter);
        if self.wants_vote(node) && self.membership.voters().iter().find(stays).is_none() {
            return Err(MemberRefusal::LastVoter { node });
        }
        Ok(())
    }

    /// Refuses a change of the vote of `node` while another member's vote is changing. A pending change of `node` itself does not
    /// count, because it may be reverted. Nor does a removal: it cannot be reverted, and may be waiting for a dead member that only
    /// another change can take out.
    fn refuse_second_vote_change(&self, node: NodeId) -> Result<(), MemberRefusal> {
        let is_other = |other: &&MemberRecord| other.node != node && other.stay != Stay::Leaving && !self.has_its_vote(other.node);
        planted!(ChangeTwoVotes => return Ok(()));
        let changing = self.records.iter().find(is_other);
        changing.map_or(Ok(()), |other| Err(MemberRefusal::VoteChange { node: other.node }))
    }

    fn change(&mut self, node: NodeId, change: impl FnOnce(&mut MemberRecord)) {
        if let Ok(at) = self.records.binary_search_by_key(&node, |record| record.node) {
            change(&mut self.records[at]);
        }
    }
}
