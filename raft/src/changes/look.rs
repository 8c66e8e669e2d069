//! What the leader knows of the members, for the membership reconciler.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use holdfast_inventory::membership_reconciler::{MembershipReconciler, MembershipReconcilerConfig, Peer, View};
use holdfast_inventory::{Inventory, MemberRecords, Millis, MonotonicTime, NodeId, codec};

use super::history::percents;
use crate::wire::{CallBody, HeldHistory, MemberAnswer, MemberReply, MemberRequest};
use crate::{MemberStatus, RaftNode, limits};

/// Owns the data that a [`View`] borrows: the leader's observation of all members at one moment.
pub(super) struct Look {
    leader: NodeId,
    pub(super) records: Arc<MemberRecords>,
    pub(super) peers: BTreeMap<NodeId, Peer>,
}

impl Look {
    pub(super) fn view(&self) -> View<'_> {
        View { leader: self.leader, records: &self.records, peers: &self.peers }
    }
}

impl RaftNode {
    pub(crate) fn read<T>(&self, read: impl FnOnce(&Inventory) -> T) -> T {
        read(&self.0.inventory.read().unwrap_or_else(std::sync::PoisonError::into_inner))
    }

    /// Time since this node started.
    pub(super) fn moment(&self) -> MonotonicTime {
        MonotonicTime(u64::try_from(self.0.began.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    pub(super) fn membership_reconciler(&self) -> MembershipReconciler {
        MembershipReconciler::new(MembershipReconcilerConfig {
            lease: Millis(self.0.timing.silence_ms()),
            near: limits::NEAR_ENTRIES,
            level: limits::LEVEL_ENTRIES,
            drain: Millis(limits::DRAIN_MS),
            rest: Millis(limits::REST_MS),
        })
    }

    /// Collects the status of each member, assuming these `records`. Asks the members how much order history they have only if the set of
    /// voters changes.
    pub(super) async fn look(&self, records: Arc<MemberRecords>) -> Look {
        let with_history = MembershipReconciler::needs_history(&records, None);
        self.look_with(records, with_history).await
    }

    pub(super) async fn look_with(&self, records: Arc<MemberRecords>, with_history: bool) -> Look {
        // Read the replication status before asking the members how much order history they have. A member that has caught up with the Raft
        // log has already recorded the gaps in its order log, so its later answer includes them.
        let members = self.status().members;
        let histories = if with_history { self.histories(&records, &members).await } else { BTreeMap::new() };
        let peer = |(node, member): (&NodeId, &MemberStatus)| {
            let session = self.read(|state| {
                let open = state.session_of(*node).filter(|session| session.open);
                open.map(|session| (session.id, session.has_units()))
            });
            let (session, has_units) = (session.map(|(id, _)| id), session.is_some_and(|(_, has_units)| has_units));
            let history = histories.get(node).copied();
            let peer = if *node == self.0.own {
                Peer { behind: 0, silent: Some(Millis(0)), history, session, has_units }
            } else {
                let behind = member.lag.filter(|_| member.matched > Some(holdfast_inventory::LogIndex(0))).unwrap_or(u64::MAX);
                Peer { behind, silent: member.last_heard_ms.map(Millis), history, session, has_units }
            };
            (*node, peer)
        };
        Look { leader: self.0.own, records, peers: members.iter().map(peer).collect() }
    }

    /// Asks the members which order history they have, and returns each one's percentage of the history that is not lost.
    async fn histories(&self, records: &MemberRecords, members: &BTreeMap<NodeId, MemberStatus>) -> BTreeMap<NodeId, u8> {
        let limit = Duration::from_millis(limits::HISTORY_MS);
        let asked = members.keys().map(async |node| {
            if *node == self.0.own {
                return Some((*node, HeldHistory::of(&self.0.orders)));
            }
            let answer = self.0.calls.call(node.0, CallBody::Members(MemberRequest::History), limit).await.ok()??;
            match codec::decode::<MemberAnswer>(&answer) {
                Ok(Ok(MemberReply::History(held))) => Some((*node, held)),
                _ => None,
            }
        });
        let mut held: BTreeMap<NodeId, HeldHistory> = join_all(asked).await.into_iter().flatten().collect();
        // A gap that an operator has accepted blocks no change, even while a member is unresponsive.
        let accepted = self.read(|state| state.accepted_gaps().clone());
        for held in held.values_mut() {
            held.missing.retain(|range| accepted.since(range.entries()).is_none());
        }
        let is_lost = |node, member| records.shall_go(node) && self.silence(member) >= Millis(limits::LOST_MS);
        let is_complete = members.iter().all(|(node, member)| held.contains_key(node) || is_lost(*node, member));
        percents(&held, is_complete)
    }

    /// On the leader: for how long a member has not answered.
    pub(super) fn silence(&self, member: &MemberStatus) -> Millis {
        member.last_heard_ms.map_or_else(|| self.0.tenure.age(), Millis)
    }
}
