//! The leader's tasks: receive reports, run the stock policy, and steer the cluster clock.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures_util::future::join_all;
use holdfast_inventory::reconcile::Action;
use holdfast_inventory::{Applied, Command, Millis, MonotonicTime, codec};
use holdfast_node_process::locks::{locked, read};
use holdfast_raft::{RaftNode, StampSource};
use holdfast_storage::abort;
use tokio::time::timeout;

use super::clock::keeper::Timekeeper;
use super::message::{NodeReport, Reply, ReportReply};
use super::peer_reports::PeerReports;
use super::{Runtime, limits};

impl Runtime {
    /// Records a member's report. The answer has the units that the member must return.
    pub(crate) fn take_report(&self, raft: &RaftNode, report: NodeReport) -> Reply {
        if !self.leads.load(Ordering::Acquire) {
            return Reply::NotLeader(raft.leader().borrow().leader);
        }
        let (now, node) = (self.clock.moment(), report.report.node);
        let urgent = !report.refills.is_empty();
        let applied = report.report.applied;
        {
            let mut policy = locked(&self.policy);
            policy.report(now, report.report);
            for refill in report.refills {
                policy.refill(now, node, refill.sku, refill.units, refill.needed);
            }
        }
        if urgent {
            self.policy_wanted.notify_one();
        }
        {
            let mut reports = locked(&self.reports);
            if report.asked {
                reports.asked = Some(now);
            }
            reports.record(node, now, applied, report.wall, report.version);
        }
        if self.clock.is_settling() {
            self.steer(raft);
        }
        // Refuse until cluster time is known, because the member would adopt whatever time the response carries.
        let Some(stamp) = self.clock.stamp() else { return Reply::NotLeader(None) };
        let returns = locked(&self.reports).returns.remove(&node).unwrap_or_default().into_iter().collect();
        Reply::Report(ReportReply { now: stamp, returns })
    }

    /// Reacts to changes of the leader.
    pub(crate) async fn run_leadership(self: Arc<Self>) {
        let Some(raft) = self.consensus() else { return };
        let mut leader = raft.leader();
        let mut led_term = None;
        loop {
            let view = *leader.borrow_and_update();
            let led = view.is_self.then_some(view.term);
            if led != led_term {
                led_term = led;
                self.set_leads(raft, view.is_self);
            }
            self.delay.leader_changed();
            self.admission.leader_changed(view.leader.is_some());
            self.with_desk(|desk, _, now| desk.leader_changed(now, view.leader));
            self.report_wanted.notify_one();
            if leader.changed().await.is_err() {
                return;
            }
        }
    }

    fn set_leads(&self, raft: &RaftNode, leads: bool) {
        self.clock.set_leads(leads);
        let now = self.clock.moment();
        *locked(&self.reports) = PeerReports::default();
        {
            let state = read(raft.inventory());
            let mut policy = locked(&self.policy);
            if leads { policy.elected(now, &*state) } else { policy.deposed() }
        }
        self.leads.store(leads, Ordering::Release);
        tracing::info!("{}", if leads { "this node is now the leader" } else { "this node is no longer the leader" });
        self.policy_wanted.notify_one();
    }

    /// Tells the leader's stock policy, which moves units between pool and slices, which SKUs the applied entries changed.
    pub(crate) fn policy_touched(&self, batch: &[Applied]) {
        if self.leads.load(Ordering::Acquire) {
            let mut policy = locked(&self.policy);
            for applied in batch {
                policy.touched(&applied.touched);
            }
        }
    }

    /// While this node leads, runs the stock policy, which moves units between pool and slices, and steers cluster time.
    pub(crate) async fn run_policy(self: Arc<Self>) {
        let mut timekeeper = Timekeeper::new();
        loop {
            drop(timeout(self.config.reconcile_every, self.policy_wanted.notified()).await);
            let Some(raft) = self.consensus() else { continue };
            if !self.leads.load(Ordering::Acquire) {
                continue;
            }
            self.keep_time(raft, &mut timekeeper);
            let actions = self.look(raft);
            self.act(raft, actions).await;
        }
    }

    fn look(&self, raft: &RaftNode) -> Vec<Action> {
        let (now, Some(stamp)) = (self.clock.moment(), self.clock.stamp()) else { return Vec::new() };
        let committed = raft.status().committed;
        let state = read(raft.inventory());
        // A cluster that a restored one has replaced must not expire holds or serve waiting lines: its buyers can confirm nothing, and its
        // successor has the same orders.
        if !state.is_bootstrapped() || raft.succession().borrow().superseded_by.is_some() {
            return Vec::new();
        }
        let mut actions = locked(&self.policy).wake(now, committed, stamp, &*state);
        if self.stamp_is_wanted(now, stamp - state.clock()) {
            actions.push(Action::Propose(Command::Tick));
        }
        actions
    }

    /// Whether the leader should log a `Tick` only to advance cluster time in the log. A client can rely on a refusal only once the
    /// refusal's stamp is later than the `Apply-Before` deadline of all its earlier attempts. If nothing sells, no entry would advance the
    /// stamp, so the leader logs one `Tick` a second while buyers send requests.
    fn stamp_is_wanted(&self, now: MonotonicTime, age: Millis) -> bool {
        age >= limits::STAMP_AGE && locked(&self.reports).asked.is_some_and(|asked| now.since(asked) <= limits::STAMP_AGE)
    }

    /// Carries out the policy's actions, and waits until its commands are applied: the policy reads the state, and would otherwise repeat a
    /// grant that is still in flight.
    async fn act(&self, raft: &RaftNode, actions: Vec<Action>) {
        let mut proposals = Vec::new();
        for action in actions {
            match action {
                Action::Propose(command) => {
                    if let Some(point) = point_before(&command) {
                        abort::point(point);
                    }
                    proposals.push(raft.propose(codec::encode(&command).into()));
                }
                Action::CollectReturn { node, sku, units } if node == self.config.node => {
                    self.with_desk(|desk, records, now| desk.give_back(now, sku, units, records));
                }
                Action::CollectReturn { node, sku, units } => {
                    // Replaces an earlier request that the node has not received yet, so that it does not return the same units twice.
                    locked(&self.reports).returns.entry(node).or_default().insert(sku, units);
                }
            }
        }
        drop(timeout(limits::POLICY_TIMEOUT, join_all(proposals)).await);
    }
}

/// The point at which a test can crash a leader before it proposes the command.
fn point_before(command: &Command<'_>) -> Option<abort::Point> {
    match command {
        Command::Grant(_) => Some(abort::Point::Grant),
        Command::CloseSession { .. } => Some(abort::Point::Reclaim),
        Command::Tick => Some(abort::Point::Expire),
        _ => None,
    }
}
