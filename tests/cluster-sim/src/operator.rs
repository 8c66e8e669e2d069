//! The operator, who changes the members while buyers come and faults happen.

mod advice;
mod repair;

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use holdfast_client::api::{MemberList, Problem, ProblemType, Standing, paths};
use holdfast_inventory::NodeId;
use holdfast_raft::Join;
use holdfast_workload::{Missed, Request};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::acts::{Doom, Fate, MemberAction, PlannedAction};
use crate::call;
use crate::cluster::Cluster;
use crate::directory::Directory;
use crate::limits::{ATTEMPT_WITHIN, CHANGE_ASKED_WITHIN, HASTY_MS, LOOK_EVERY, PROBE_WITHIN, WATCHED_FOR};
use crate::plan::{RunPlan, Target};
use crate::progress::{MachineTask, Progress};
use crate::trace;
use crate::wishes::Part;

/// The operator of one run.
pub(crate) struct Operator {
    cluster: Rc<Cluster>,
    progress: Rc<Progress>,
    directory: Arc<Directory>,
    random: SmallRng,
    /// The id for the next new node.
    next: u64,
    /// Whether a call about a vote may still arrive. Then no disk is wiped: the cluster could lose its majority for ever.
    may_lose_votes: bool,
    /// The refusal of the last call, if it was refused.
    read: Option<Problem>,
    /// How many lost nodes the cluster is rid of.
    repaired: usize,
}

/// What became of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Accepted,
    Refused,
    Unknown,
}

impl Operator {
    pub(crate) fn new(cluster: &Rc<Cluster>, progress: &Rc<Progress>, directory: &Arc<Directory>, plan: &RunPlan, seed: u64) -> Self {
        Self {
            cluster: Rc::clone(cluster),
            progress: Rc::clone(progress),
            directory: Arc::clone(directory),
            random: SmallRng::seed_from_u64(seed),
            next: plan.nodes + 1,
            may_lose_votes: false,
            read: None,
            repaired: 0,
        }
    }

    /// Does one act after the other until `until`.
    pub(crate) async fn work(mut self, acts: &[PlannedAction], until: Instant) {
        for planned in acts {
            tokio::time::sleep(planned.pause).await;
            if Instant::now() >= until {
                return;
            }
            self.act(planned).await;
        }
    }

    async fn act(&mut self, planned: &PlannedAction) {
        let Some(list) = self.list().await else { return };
        let Some(node) = planned.target(&list) else { return };
        trace::log(format_args!("the operator: {:?} of node {node}", planned.act));
        if let Some(strike) = planned.strike {
            self.directory.strike(strike.after, strike.lasts, strike.fault, Target::Leader);
        }
        self.progress.wishes.borrow_mut().doom = self.doom(planned, node);
        let outcome = match planned.act {
            MemberAction::Join { vote } => self.join(Join { vote, replaces: None }),
            MemberAction::Replace(fate) => self.replace(node, fate).await,
            MemberAction::Drain => self.set(node, Part::Drained, json!({ "drained": true })).await,
            MemberAction::Resume => self.set(node, Part::Drained, json!({ "drained": false })).await,
            MemberAction::Promote => self.set(node, Part::Vote, json!({ "vote": true })).await,
            MemberAction::Demote => self.set(node, Part::Vote, json!({ "vote": false, "no_spare": true })).await,
            MemberAction::Weight(weight) => self.set(node, Part::Weight, json!({ "weight": weight })).await,
            MemberAction::Remove => self.remove(node, true).await,
            MemberAction::Transfer { names } => {
                let body = if names { json!({ "to": node }) } else { json!({}) };
                self.ask(&Request::post(paths::LEADER, &body).admin()).await.0
            }
        };
        trace::log(format_args!("the operator: {:?} of node {node} is {outcome:?}", planned.act));
        if outcome == Outcome::Accepted {
            self.progress.count(planned.act.name());
        }
        if outcome == Outcome::Refused {
            self.progress.wishes.borrow_mut().doom = None;
        }
        self.await_loss().await;
        if planned.waits {
            self.watch().await;
        }
    }

    async fn set(&mut self, node: u64, part: Part, body: Value) -> Outcome {
        let (outcome, is_unsure) = self.ask(&Request::with("PATCH", format!("/v1/cluster/members/{node}"), &body).admin()).await;
        let mut wishes = self.progress.wishes.borrow_mut();
        if is_unsure {
            wishes.doubt(node, part);
            self.may_lose_votes |= part == Part::Vote;
        }
        if outcome == Outcome::Accepted {
            let value = ["drained", "vote", "weight"].into_iter().find_map(|field| body.get(field)).cloned();
            wishes.accept(node, part, value.unwrap_or_default());
        }
        outcome
    }

    async fn remove(&mut self, node: u64, no_spare: bool) -> Outcome {
        self.progress.wishes.borrow_mut().let_go(node);
        let (outcome, is_unsure) =
            self.ask(&Request::new("DELETE", format!("/v1/cluster/members/{node}?no_spare={no_spare}")).admin()).await;
        self.may_lose_votes |= is_unsure;
        if outcome == Outcome::Accepted {
            self.progress.wishes.borrow_mut().remove(node);
        }
        outcome
    }

    /// Starts a new node, if one is left. It asks for its member record itself.
    fn join(&mut self, join: Join) -> Outcome {
        let node = self.next;
        self.read = None;
        let Some(machine) = self.cluster.members.get(&node) else { return Outcome::Refused };
        self.next += 1;
        machine.join.set(Some(join));
        {
            // It repeats its request until it has an answer, with the weight and the vote that it began with.
            let mut wishes = self.progress.wishes.borrow_mut();
            wishes.doubt(node, Part::Vote);
            wishes.doubt(node, Part::Weight);
            join.replaces.into_iter().for_each(|old| wishes.let_go(old.0));
        }
        self.progress.machine_tasks.borrow_mut().push(MachineTask::Start(node));
        Outcome::Accepted
    }

    async fn replace(&mut self, old: u64, fate: Fate) -> Outcome {
        let join = Join { vote: false, replaces: Some(NodeId(old)) };
        if self.next > self.cluster.last_node() {
            return Outcome::Refused;
        }
        match fate {
            Fate::Well => {}
            Fate::Dead => self.progress.machine_tasks.borrow_mut().push(MachineTask::Kill(old)),
            Fate::Wiped if self.may_lose_votes => {}
            Fate::Wiped => {
                let away = Duration::from_millis(self.random.random_range(20..1_000));
                self.progress.machine_tasks.borrow_mut().push(MachineTask::Wipe(old, away));
                tokio::time::sleep(LOOK_EVERY).await;
                if self.cluster.members[&old].is_wiped.get() {
                    self.progress.wishes.borrow_mut().lost.insert(old);
                }
            }
        }
        self.join(join)
    }

    /// The loss that belongs to an act on this member. None while an earlier call about a vote may still arrive.
    fn doom(&self, planned: &PlannedAction, node: u64) -> Option<Doom> {
        let is_new = matches!(planned.act, MemberAction::Join { .. } | MemberAction::Replace(_));
        let (subject, goes) = (
            if is_new { self.next } else { node },
            matches!(planned.act, MemberAction::Demote | MemberAction::Remove | MemberAction::Drain),
        );
        planned.loss.filter(|_| !self.may_lose_votes && subject <= self.cluster.last_node()).map(|loss| Doom {
            loss,
            subject,
            is_new,
            goes,
        })
    }

    /// Gives the change time to come to the step at which a machine is lost, and gets the cluster rid of what is lost.
    async fn await_loss(&mut self) {
        let deadline = Instant::now() + WATCHED_FOR;
        while Instant::now() < deadline && self.progress.wishes.borrow().doom.is_some() {
            tokio::time::sleep(LOOK_EVERY).await;
        }
        self.repair().await;
        self.progress.wishes.borrow_mut().doom = None;
    }

    /// Waits until no change is under way, but not for long.
    async fn watch(&mut self) {
        let deadline = Instant::now() + WATCHED_FOR;
        while Instant::now() < deadline {
            if self.list().await.is_some_and(|list| list.leader.is_some() && list.changes.is_empty()) {
                return;
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// The members as some node lists them. Buyers go to those from then on.
    async fn list(&mut self) -> Option<MemberList> {
        let deadline = Instant::now() + WATCHED_FOR;
        while Instant::now() < deadline {
            let node = self.any_node();
            // The leader waits for lost members, which the operator does not ask.
            let within = if self.progress.wishes.borrow().lost.len() == self.repaired { PROBE_WITHIN } else { ATTEMPT_WITHIN };
            let answer = call::ask(node, &Request::get(paths::MEMBERS).admin(), within).await.ok();
            if let Some(list) = answer.and_then(|answer| serde_json::from_str::<MemberList>(&answer.body).ok()) {
                let present = list.members.iter().filter(|member| member.standing != Standing::Gone).map(|member| member.id);
                self.directory.set(present.collect());
                return Some(list);
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
        None
    }

    /// A known node, or one that runs if that is lost.
    fn any_node(&mut self) -> u64 {
        let node = self.directory.draw(&mut self.random);
        let runs = |other: &u64| self.cluster.members[other].running.borrow().is_some();
        if self.is_lost(node) { self.cluster.members.keys().copied().find(runs).unwrap_or(node) } else { node }
    }

    /// Repeats a call until it has an answer, or until the operator's patience ends. Says also whether an attempt got no answer.
    async fn ask(&mut self, request: &Request) -> (Outcome, bool) {
        let hasty = Duration::from_millis(self.random.random_range(HASTY_MS));
        let patience = if self.random.random_range(0..5) == 0 { hasty } else { CHANGE_ASKED_WITHIN };
        let (deadline, mut is_unsure) = (Instant::now() + patience, false);
        self.read = None;
        loop {
            let node = self.any_node();
            match call::ask(node, request, deadline.saturating_duration_since(Instant::now())).await {
                Ok(answer) if answer.status == 200 => return (Outcome::Accepted, is_unsure),
                Ok(answer) => {
                    let problem: Problem = serde_json::from_str(&answer.body).unwrap_or_default();
                    trace::log(format_args!("the operator reads: {problem}"));
                    if problem.kind().is_none_or(|kind| kind == ProblemType::Internal) {
                        self.progress.violation(format!("invalid answer to an operator: {} {}", answer.status, answer.body));
                    }
                    if !problem.retry_may_help() && problem.certainly_no_effect() {
                        self.read = Some(problem);
                        return (if is_unsure { Outcome::Unknown } else { Outcome::Refused }, is_unsure);
                    }
                    is_unsure |= !problem.certainly_no_effect();
                }
                Err(Missed::Unknown) => is_unsure = true,
                Err(Missed::NotSent) => {}
            }
            if Instant::now() >= deadline {
                return (if is_unsure { Outcome::Unknown } else { Outcome::Refused }, is_unsure);
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }
}
