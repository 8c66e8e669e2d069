//! Gets the cluster rid of members that are lost for good, by the advice in its list and in its refusals.

use std::collections::BTreeSet;

use holdfast_client::api::{MemberList, MemberSeat, ProblemType, Standing};
use holdfast_inventory::NodeId;
use holdfast_raft::Join;
use rand::RngExt;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::advice::Advice;
use super::{Operator, Outcome};
use crate::limits::{LOOK_EVERY, MOST_DETOURS, RESTORED_WITHIN};
use crate::trace;
use crate::wishes::Part;

impl Operator {
    /// Returns when the cluster no longer counts on a lost node. Until then the operator changes nothing else: without one more voter there
    /// might be no majority.
    pub(super) async fn repair(&mut self) {
        let (deadline, mut replaced) = (Instant::now() + RESTORED_WITHIN, BTreeSet::new());
        let mut listed = MemberList::default();
        while Instant::now() < deadline {
            if self.progress.wishes.borrow().lost.len() == self.repaired {
                return;
            }
            if let Some(list) = self.list().await.filter(|list| list.leader.is_some()) {
                let is_left = |record: &MemberSeat| record.standing != Standing::Gone && self.is_lost(record.id);
                if !list.members.iter().any(is_left) {
                    self.repaired = self.progress.wishes.borrow().lost.len();
                    return;
                }
                if let Some(advice) = self.next_step(&list, &mut replaced) {
                    self.follow(advice, &list).await;
                }
                listed = list;
            }
            sleep(LOOK_EVERY).await;
        }
        let (lost, read) = (self.progress.wishes.borrow().lost.clone(), self.read.as_ref().map(|problem| &problem.detail));
        self.progress.violation(format!("I21: the lost nodes {lost:?} stay for {RESTORED_WITHIN:?}: {:?}, {read:?}", listed.changes));
    }

    pub(super) fn is_lost(&self, node: u64) -> bool {
        self.progress.wishes.borrow().lost.contains(&node)
    }

    /// What the list advises. Otherwise each lost member is replaced, once at most, or removed.
    fn next_step(&mut self, list: &MemberList, replaced: &mut BTreeSet<u64>) -> Option<Advice> {
        let is_new = |advice: &Advice| !matches!(advice, Advice::Remove(node) if !stays(list, *node));
        let listed = list.changes.iter().filter_map(|change| Advice::in_sentence(&change.detail, |node| self.is_lost(node))).find(is_new);
        if listed.is_some() && self.random.random() {
            self.progress.count("advice-of-list");
            return listed;
        }
        let is_left_to_do = |node: &u64| self.is_lost(*node) && stays(list, *node) && !self.is_being_replaced(*node, list);
        let Some(node) = list.members.iter().map(|record| record.id).find(is_left_to_do) else { return listed };
        // A new node that is refused tells only its log, so it joins when nothing is in its way.
        let is_free = list.changes.is_empty() && self.next <= self.cluster.last_node();
        Some(if is_free && self.random.random_range(0..4) > 0 && replaced.insert(node) {
            Advice::Replace(node)
        } else {
            Advice::Remove(node)
        })
    }

    /// Whether a node that is not lost has its place, or still asks for it.
    fn is_being_replaced(&self, old: u64, list: &MemberList) -> bool {
        self.cluster.members.iter().filter(|(node, _)| !self.is_lost(**node)).any(|(node, machine)| {
            match list.members.iter().find(|record| record.id == *node) {
                Some(record) => record.replaces == Some(old),
                None => machine.is_up.get() && machine.join.get().is_some_and(|join| join.replaces == Some(NodeId(old))),
            }
        })
    }

    /// Takes a step. If the cluster refuses it, takes the step that the refusal names instead.
    async fn follow(&mut self, mut advice: Advice, list: &MemberList) {
        let mut no_spare = false;
        for _ in 0..MOST_DETOURS {
            trace::log(format_args!("the operator repairs: {advice:?}"));
            let outcome = match advice {
                Advice::Remove(node) => self.remove(node, no_spare).await,
                Advice::Demote(node) => self.set(node, Part::Vote, json!({ "vote": false, "no_spare": no_spare })).await,
                Advice::Promote(node) => self.set(node, Part::Vote, json!({ "vote": true })).await,
                Advice::Replace(node) => self.join(Join { vote: false, replaces: Some(NodeId(node)) }),
                Advice::AddSeller | Advice::Insist => {
                    match list.members.iter().find(|record| record.drained && stays(list, record.id) && !self.is_lost(record.id)) {
                        Some(record) => self.set(record.id, Part::Drained, json!({ "drained": false })).await,
                        None => self.join(Join { vote: false, replaces: None }),
                    }
                }
            };
            if outcome == Outcome::Accepted {
                return self.progress.count(if matches!(advice, Advice::Replace(_)) { "lost-replaced" } else { "repair-step" });
            }
            let Some(problem) = self.read.clone() else { return };
            match Advice::in_sentence(&problem.detail, |node| self.is_lost(node)) {
                Some(Advice::Insist) => no_spare = true,
                Some(first) => advice = first,
                // The member was removed meanwhile, or the sentence says to wait.
                None => return,
            }
            self.progress.count(if problem.kind() == Some(ProblemType::NoSpareVoter) { "advice-no-spare" } else { "advice-of-refusal" });
        }
        self.progress.violation(format!("I21: the advice goes in circles: {:?}", self.read.as_ref().map(|problem| &problem.detail)));
    }
}

fn stays(list: &MemberList, node: u64) -> bool {
    list.members.iter().any(|record| record.id == node && matches!(record.standing, Standing::Joining | Standing::Member))
}
