//! One run: steps the simulation, applies the planned faults, and checks every node after each step.

mod climate;
mod faults;
mod look;
mod members;
mod terms;
mod twins;
mod undo;
mod upgrade;
mod upkeep;

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use holdfast_inventory::{LogIndex, MemberRecords};
use holdfast_storage::simulated::Broken;
use holdfast_workload::{Actor, lock};
use turmoil::Sim;

use self::climate::Steady;
use self::undo::{AtRisk, Undo};
use crate::cluster::{Cluster, STOPPED, host};
use crate::directory::Directory;
use crate::limits::{HEAL_AFTER, LONGEST, TCP_SEGMENTS, TICK};
use crate::outcome::{Counts, Outcome};
use crate::plan::{Planned, RunPlan};
use crate::process::{self, Process};
use crate::progress::Progress;
use crate::scenario::Scenario;
use crate::secrets::Secrets;
use crate::shopkeeper::Shopkeeper;
use crate::{network, trace, turn};

/// Runs a seed to its end on this thread. Keeps the text of its trace if `keeps_text` is true. Simulations on other threads wait.
#[must_use]
pub fn run(seed: u64, keeps_text: bool) -> Outcome {
    let _turn = turn::take();
    trace::begin(keeps_text);
    network::begin();
    process::begin();
    holdfast_storage::simulated::begin(seed);
    let plan = RunPlan::of(seed);
    trace::log(format_args!("{plan:?}"));
    let mut counts = Counts::default();
    let mut world = World::new(seed, plan);
    let violations = match catch_unwind(AssertUnwindSafe(|| world.run(&mut counts))) {
        Ok(violations) => {
            world.end();
            violations
        }
        Err(panic) => {
            #[allow(clippy::mem_forget, reason = "a half-finished world panics again when it is dropped")]
            std::mem::forget(world);
            let said = panic.downcast_ref::<&str>().copied().or_else(|| panic.downcast_ref::<String>().map(String::as_str));
            vec![format!("a panic: {}", said.unwrap_or("without words"))]
        }
    };
    let (hash, lines, text) = trace::end();
    Outcome { seed, violations, counts, hash, lines, text }
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Killed,
    PowerCut,
    Left,
    /// It was asked to stop, and may close its stores.
    Stopped,
}

struct World {
    sim: Sim<'static>,
    plan: RunPlan,
    cluster: Rc<Cluster>,
    progress: Rc<Progress>,
    directory: Arc<Directory>,
    actor: Actor,
    planned: Vec<Planned>,
    undo: Vec<(Duration, Undo)>,
    down: BTreeMap<u64, End>,
    /// The processes of the nodes that run, if they can be starved. Otherwise their hosts run them.
    processes: BTreeMap<u64, Process>,
    /// Nodes that will end by themselves, and how long they stay down then.
    ending: BTreeMap<u64, Duration>,
    /// Nodes that will lose their next vote.
    at_risk: BTreeMap<u64, AtRisk>,
    digests: BTreeMap<LogIndex, u128>,
    leader: Option<(u64, u64)>,
    terms: terms::Terms,
    steady: Steady,
    /// The newest members that a node has applied. Only where members change.
    records: (LogIndex, Arc<MemberRecords>),
    /// Nodes that are not started again: new ones that were not asked to join, and those that the cluster has refused twice.
    out: BTreeSet<u64>,
    /// Nodes that the cluster has refused.
    refused: BTreeSet<u64>,
    /// When a node was last stopped for the rotation of the secret.
    rotated_at: Duration,
    /// Whether `hold_upgrade` is removed from the configuration.
    is_hold_over: bool,
    /// Whether the kills before a purge are still to be planned, which happens when the sale opens.
    plans_kills_before_purge: bool,
}

impl World {
    fn new(seed: u64, plan: RunPlan) -> Self {
        let mut builder = turmoil::Builder::new();
        builder.rng_seed(seed).tick_duration(TICK).simulation_duration(LONGEST + plan.outage_bonus()).tcp_capacity(TCP_SEGMENTS);
        builder
            .min_message_latency(Duration::ZERO)
            .max_message_latency(Duration::from_millis(plan.latency_ms))
            .enable_random_order()
            .ephemeral_ports(1_024..=65_535);
        let mut sim = builder.build();
        let cluster = Cluster::new(seed, &plan);
        let clock = Rc::clone(&cluster);
        holdfast_node_server::simulated::set_wall_clock(move || {
            let shown = Cluster::true_time();
            let offset = clock.wall_offset_ms();
            let by = Duration::from_millis(offset.unsigned_abs());
            if offset < 0 { shown.saturating_sub(by) } else { shown + by }
        });
        let starves = plan.scenario.is_some_and(Scenario::starves);
        for &node in cluster.members.keys().chain(cluster.twins.keys()) {
            let cluster = Rc::clone(&cluster);
            sim.host(host(node), move || {
                let cluster = Rc::clone(&cluster);
                async move {
                    if starves {
                        process::run_kernel(host(node)).await;
                    } else {
                        cluster.run(node).await;
                    }
                    Ok(())
                }
            });
        }
        let shopkeeper = Shopkeeper::new(plan.clone(), seed, &cluster);
        let (progress, directory, actor) = (Rc::clone(&shopkeeper.progress), Arc::clone(&shopkeeper.directory), shopkeeper.actor.fork());
        sim.client("shop", async move {
            shopkeeper.run().await;
            Ok(())
        });
        let planned = plan.faults.clone();
        let plans_kills_before_purge = plan.kills_before_purge(seed);
        let out: BTreeSet<u64> = cluster.spares().collect();
        for node in out.iter().chain(cluster.twins.keys()) {
            sim.crash(host(*node));
        }
        Self {
            sim,
            plan,
            progress,
            directory,
            actor,
            planned,
            undo: Vec::new(),
            down: cluster.spares().map(|node| (node, End::Left)).collect(),
            processes: cluster.members.keys().filter(|_| starves).map(|node| (*node, cluster.process(*node))).collect(),
            ending: BTreeMap::new(),
            at_risk: BTreeMap::new(),
            digests: BTreeMap::new(),
            leader: None,
            terms: terms::Terms::default(),
            steady: Steady::default(),
            records: (LogIndex(0), Arc::default()),
            out,
            refused: BTreeSet::new(),
            rotated_at: Duration::ZERO,
            is_hold_over: false,
            plans_kills_before_purge,
            cluster,
        }
    }

    /// Runs to the end and returns all violations.
    fn run(&mut self, counts: &mut Counts) -> Vec<String> {
        self.begin_climate(counts);
        loop {
            match self.sim.step() {
                Ok(false) => {}
                Ok(true) => break,
                Err(error) => {
                    self.progress.violation(format!("the run did not end: {error}"));
                    break;
                }
            }
            trace::set_now(self.sim.elapsed());
            for (node, process) in &mut self.processes {
                process.step(self.cluster.members[node].ration.get().is_none_or(|ration| ration.runs_at(trace::now())));
            }
            self.follow(counts);
            self.look(counts);
            if !self.progress.violations.borrow().is_empty() && self.progress.judgement.borrow().is_none() {
                break;
            }
        }
        match (network::has_carried_a_name(), self.plan.secrets) {
            (true, Secrets::None) => counts.fired("plain-peers"),
            (true, _) => self.progress.violation("the cluster has a secret, and a buyer's name went between its nodes in plain text"),
            (false, _) => {}
        }
        if self.cluster.members.values().any(|machine| !machine.disk.files_with(b"HFV\x01").is_empty()) {
            counts.fired("history-in-volumes");
        }
        let mut journals = self.cluster.members.values().flat_map(|machine| machine.disk.files_with(b"HFJ\x01"));
        if journals.any(|file| file.extension().is_some_and(|kind| kind == "volume")) {
            counts.fired("journal-as-volume");
        }
        self.progress.fired.take().into_iter().for_each(|kind| counts.fired(kind));
        counts.simulated = self.sim.elapsed();
        counts.syncs = self.cluster.members.values().map(|machine| machine.disk.syncs()).sum();
        counts.served = self.progress.served.get();
        counts.acts = self.progress.acts.take().into_iter().map(|(what, count)| (what.into(), count)).collect();
        for ((feature, what), count) in &lock(&self.actor.notes).counts {
            counts.acts.extend(feature.map(|feature| (format!("{feature:?}: {what}"), *count)));
        }
        counts.calls = self.actor.recorder.book().history.calls().len();
        if let Some(judgement) = &*self.progress.judgement.borrow() {
            counts.acknowledged = judgement.counts.acknowledged;
            counts.orders = judgement.counts.orders;
            counts.unknown = judgement.counts.unknown;
        }
        self.progress.violations.take()
    }

    /// Ends all processes, so that nothing of this run is left on the thread.
    fn end(mut self) {
        self.kill_twins(|_| true);
        for node in self.cluster.members.keys().copied().collect::<Vec<_>>() {
            if !self.down.contains_key(&node) {
                self.kill(node, End::Killed);
            }
        }
    }

    /// Applies and reverts the faults that are due.
    fn follow(&mut self, counts: &mut Counts) {
        self.follow_members();
        self.reap(counts);
        self.kill_twins(|_| false);
        self.run_machine_tasks(counts);
        let Some(opened) = self.progress.opened.get() else { return };
        let now = self.sim.elapsed();
        if self.progress.healed.get().is_some() {
            return;
        }
        if now < opened + self.plan.load {
            self.follow_climate(now.saturating_sub(opened), counts);
            self.rotate(counts);
        }
        if std::mem::take(&mut self.plans_kills_before_purge) {
            self.kill_before_purge(true);
        }
        self.release_upgrade(now.saturating_sub(opened), counts);
        for planned in self.planned.extract_if(.., |planned| opened + planned.at <= now).collect::<Vec<_>>() {
            self.make(planned, counts);
        }
        for (_, undo) in self.undo.extract_if(.., |(at, _)| *at <= now).collect::<Vec<_>>() {
            self.undo(undo);
        }
        if now >= opened + self.plan.load + HEAL_AFTER && (self.plan.scenario.is_none() || self.progress.is_scenario_over.get()) {
            self.heal();
        }
    }

    /// Stops the hosts of processes that ended by themselves or whose disk failed.
    fn reap(&mut self, counts: &mut Counts) {
        for node in self.cluster.members.keys().copied().collect::<Vec<_>>() {
            if self.down.contains_key(&node) {
                continue;
            }
            let machine = &self.cluster.members[&node];
            let broke = machine.disk.take_broke();
            let left = machine.left.borrow_mut().take();
            let expected = self.ending.get(&node).copied();
            let is_refused = left.as_ref().is_some_and(|reason| reason != STOPPED) && self.shall_leave(node);
            let end = match (broke, left) {
                (None, Some(_)) if is_refused => End::Left,
                (Some(Broken::Killed | Broken::BeforePurge), _) => End::Killed,
                (Some(Broken::PowerCut), _) => End::PowerCut,
                (None, Some(reason)) => {
                    if expected.is_none() {
                        self.progress.violation(format!("I22: {} ended by itself: {reason}", host(node)));
                    }
                    if reason == STOPPED {
                        End::Stopped
                    } else {
                        counts.fired("failed-sync");
                        End::Left
                    }
                }
                (None, None) => continue,
            };
            self.ending.remove(&node);
            if let Some(risk) = self.at_risk.remove(&node) {
                counts.fired("power-cut-at-vote");
                self.lose_vote(risk);
            } else if broke == Some(Broken::BeforePurge) {
                counts.fired("kill-before-purge");
            } else if broke.is_some() {
                counts.fired(if end == End::PowerCut { "power-cut-at-sync" } else { "kill-at-sync" });
            }
            self.kill(node, end);
            let away = expected.unwrap_or_default();
            // A refused node tries it once more, in vain.
            if is_refused && !self.refused.insert(node) {
                self.out.insert(node);
            } else {
                self.undo.push((self.sim.elapsed() + away, Undo::Start(node)));
            }
        }
    }

    /// Whether the process of a node runs and is not about to end.
    fn is_well(&self, node: u64) -> bool {
        !self.down.contains_key(&node) && !self.ending.contains_key(&node)
    }

    /// Reverts all faults and skips those still planned. Waits for nodes that are ending by themselves.
    fn heal(&mut self) {
        self.at_risk.clear();
        let members = &self.cluster.members;
        self.ending.retain(|node, _| !members[node].disk.clear_faults());
        for (_, undo) in std::mem::take(&mut self.undo) {
            self.undo(undo);
        }
        network::heal(|_| true);
        self.kill_before_purge(false);
        if self.ending.is_empty() && !self.awaits_release() && self.down.keys().all(|node| self.out.contains(node)) {
            trace::log(format_args!("all faults are healed"));
            self.progress.healed.set(Some(self.sim.elapsed()));
        }
    }

    fn kill(&mut self, node: u64, how: End) {
        trace::log(format_args!("{} ends: {how:?}", host(node)));
        let machine = &self.cluster.members[&node];
        match how {
            End::Killed | End::Left => machine.disk.kill(),
            End::Stopped => {}
            End::PowerCut => {
                machine.disk.cut_power();
                // Its last messages reach nobody.
                for other in self.cluster.members.keys().filter(|other| **other != node) {
                    self.sim.partition(host(node), host(*other));
                }
                self.sim.partition(host(node), "shop");
            }
        }
        let process = machine.running.take();
        machine.is_up.set(false);
        machine.left.take();
        self.processes.remove(&node);
        self.sim.crash(host(node));
        drop(process);
        machine.disk.kill();
        self.down.insert(node, how);
    }

    fn start(&mut self, node: u64) {
        let Some(how) = self.down.remove(&node) else { return };
        self.cluster.members[&node].disk.use_again();
        self.cluster.members[&node].is_up.set(true);
        self.cluster.holder.update(|holder| holder.filter(|holder| *holder != node || !self.is_hold_over));
        if how == End::PowerCut {
            for other in self.cluster.members.keys().filter(|other| **other != node) {
                self.sim.repair(host(node), host(*other));
            }
            self.sim.repair(host(node), "shop");
        }
        if let Some(risk) = self.at_risk.get(&node) {
            self.cluster.members[&node].disk.break_at_next_vote(Broken::PowerCut);
            self.ending.insert(node, risk.away);
        }
        self.sim.bounce(host(node));
        if self.plan.scenario.is_some_and(Scenario::starves) {
            self.processes.insert(node, self.cluster.process(node));
        }
    }
}
