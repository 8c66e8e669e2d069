//! The end of a run for the members: every change completes or is taken back, and slices follow a changed weight.

use holdfast_inventory::{MemberCommand, Millis, Mode, NodeId, RecordChange, Sku, Stay};

use super::World;
use super::consensus::place;
use super::node::Stage;
use super::violation::{Checked, hold};

/// Time between two looks.
const LOOK_EVERY: Millis = Millis(20);
/// After this time what a paused leader was sent before the end has arrived.
const ARRIVES: Millis = Millis(310);
/// A change that takes longer waits for the operator.
const ADVISE_AFTER: Millis = Millis(600);
/// No change takes longer, nor do slices that follow a weight.
const PATIENCE: Millis = Millis(5_000);

impl World {
    /// Waits until every change is complete. The operator removes or replaces the lost nodes, and does what the cluster advises.
    pub(super) fn complete_changes(&mut self) {
        let began = self.now;
        while self.violation.is_none() {
            self.run_until(self.now.after(LOOK_EVERY));
            let changes = self.changes_are_complete();
            if changes.is_ok() && self.now >= began.after(ARRIVES) {
                break;
            }
            if self.now >= began.after(PATIENCE) {
                self.check(changes);
                return;
            }
            if self.now >= began.after(ADVISE_AFTER) {
                self.follow_advice();
            }
        }
    }

    /// Whether members and voters are those that are wanted, the new ones have the log, and the leader's membership reconciler has nothing
    /// left to do.
    fn changes_are_complete(&self) -> Checked {
        let leader = self.acting_leader();
        hold!(ChangesEnd, leader.is_some(), "nobody leads");
        let Some(leader) = leader else { return Ok(()) };
        let (records, now) = (self.head.member_records(), self.log.membership());
        let here: Vec<NodeId> = records.iter().filter(|record| record.stay == Stay::Here).map(|record| record.node).collect();
        let voters: Vec<NodeId> = here.iter().copied().filter(|node| records.wants_vote(*node)).collect();
        hold!(ChangesEnd, !now.is_joint(), "old and new voters still decide together: {now:?}");
        let is_wanted = now.members == here && now.voters() == voters;
        let pending = self.plan_of(leader, records).pending;
        hold!(ChangesEnd, is_wanted && pending.is_empty(), "the members {here:?} and voters {voters:?} are wanted: {now:?}, {pending:?}");
        let lost = here.iter().find(|node| self.lost.contains(&place(**node)));
        hold!(ChangesEnd, lost.is_none(), "node {lost:?} is lost, and can be neither removed nor replaced");
        let waits = here.iter().find(|node| self.nodes[place(**node)].stage == Stage::Joining);
        hold!(ChangesEnd, waits.is_none(), "node {waits:?} has no log");
        for record in records.iter().filter(|record| record.drained || record.stay != Stay::Here) {
            let session = self.head.session_of(record.node).filter(|session| session.open);
            hold!(DrainedGetsNothing, session.is_none(), "{record:?} has {session:?}");
        }
        hold!(ChangesEnd, !self.present().is_empty(), "nobody sells");
        Ok(())
    }

    /// The operator changes the weight of a node that sells, and all slices follow.
    pub(super) fn change_a_weight(&mut self) {
        let (Some(leader), sellers) = (self.acting_leader(), self.present()) else { return };
        let Some(record) = self.random.pick(&sellers).and_then(|at| self.head.member_records().get(self.nodes[at].id)) else { return };
        let command = MemberCommand::Set { node: record.node, change: RecordChange::Weight(record.weight + 2) };
        self.change_member(leader, command);
        let until = self.now.after(PATIENCE);
        self.run_until(self.now.after(LOOK_EVERY));
        while self.violation.is_none() {
            let weighed = self.head.skus().try_for_each(|sku| self.is_weighed(sku));
            if weighed.is_ok() || self.now >= until {
                return self.check(weighed);
            }
            self.run_until(self.now.after(LOOK_EVERY));
        }
    }

    /// Whether each node that sells has its part of a sliced SKU, but for what is too little to be granted.
    fn is_weighed(&self, sku: &Sku) -> Checked {
        if sku.mode == Mode::Pooled {
            return Ok(());
        }
        let ids: Vec<NodeId> = self.present().into_iter().map(|at| self.nodes[at].id).collect();
        let weight = |node: NodeId| self.head.member_records().get(node).map_or(1, |record| u64::from(record.weight));
        let (all, available): (u64, u64) = (ids.iter().map(|node| weight(*node)).sum(), sku.available());
        let spread = available - available * u64::from(self.plan.reconcile.buffer_per_mille) / 1_000;
        let least = (available / 64).max(ids.len() as u64);
        for node in ids {
            let session = self.head.session_of(node).map(|session| session.id);
            let has = sku.view(session).slice;
            let part = spread * weight(node) / all;
            hold!(SlicesFollowWeights, has + least >= part, "node {node} has {has} of {} and its part is {part}: {sku:?}", sku.id);
        }
        Ok(())
    }
}
