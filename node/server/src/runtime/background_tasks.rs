//! Background tasks of every node: open a session, confirm with a read index that the state is current, and report to the leader.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_inventory::reconcile::Report;
use holdfast_inventory::{Command, OpenSession, SessionId, SkuId, Stay};
use holdfast_node_http::limits::READY_READ_INDEX_AGE;
use holdfast_node_process::locks::locked;
use tokio::time::{Instant, sleep, timeout};

use super::message::{Message, NodeReport, Refill, Reply};
use super::peer_reports::NO_WALL;
use super::readiness::lossy_link_to_leader;
use super::{AppliedReadIndex, Runtime, limits};

/// When this node last checked why it has no majority (or when it started), and the cause that it found.
struct Warned {
    at: Instant,
    cause: String,
}

impl Runtime {
    /// Opens sessions when the Desk requests them.
    pub(crate) async fn run_sessions(self: Arc<Self>) {
        let mut wanted = self.session_wanted.subscribe();
        loop {
            let open = *wanted.borrow_and_update();
            let opened = match open {
                Some(open) if !self.draining.load(Ordering::Acquire) => tokio::select! {
                    biased;
                    opened = self.open_session(open) => opened,
                    // The Desk repeats its request for a session when the first one may be lost, as after a change of leader. Start again
                    // then, because waiting for the old leader's answer would delay the session. A request that arrives twice opens only
                    // one session.
                    Ok(()) = wanted.changed() => continue,
                },
                _ => true,
            };
            if opened {
                if wanted.changed().await.is_err() {
                    return;
                }
            } else {
                sleep(limits::SESSION_PAUSE).await;
            }
        }
    }

    /// Opens a session. The Desk requests one only after it has caught up with a read index, so it never sells from stale state.
    async fn open_session(&self, open: OpenSession) -> bool {
        // Open no session while this node cannot get batches committed: the other nodes could not sell the slices that it would receive.
        if self.is_new_and_behind() || self.consensus().and_then(lossy_link_to_leader).is_some() {
            return false;
        }
        self.metrics.sessions.increment(1);
        self.command(&Command::OpenSession(open)).await.is_ok()
    }

    /// Whether this is a new member that is still far behind, so that the read index which it has reached is outdated. Such a member must
    /// open no session yet: the leader limits the rate at which a new member gets the log, and a session would lift that limit too early.
    fn is_new_and_behind(&self) -> bool {
        let own = self.config.node;
        self.is_behind.load(Ordering::Acquire)
            && self.state().is_some_and(|state| state.session_of(own).is_none() && !state.member_records().membership().votes(own))
    }

    /// Closes the session, which returns the remaining slices.
    pub(crate) async fn close_session(&self) {
        let session = self.state().and_then(|state| state.session_of(self.config.node).filter(|s| s.open).map(|s| s.id));
        if let Some(session) = session {
            drop(self.command(&Command::CloseSession { session }).await);
        }
    }

    /// Closes the session of a drained or leaving node if the Desk has finished but the session still has units. Such units come from an
    /// earlier process of this node, or from a grant that was in flight. Without this task, no node could sell them until the leader closes
    /// the session ten seconds later.
    pub(crate) async fn run_retirement(self: Arc<Self>) {
        loop {
            sleep(limits::RETIREMENT_LOOK).await;
            if let Some(session) = self.stranded_session() {
                drop(self.command(&Command::CloseSession { session }).await);
            }
        }
    }

    fn stranded_session(&self) -> Option<SessionId> {
        let (own, core) = (self.config.node, self.core.get()?);
        let is_done = locked(&core.desk).is_drained();
        let state = self.state()?;
        let is_retired = state.member_records().get(own).is_some_and(|record| record.drained || record.stay != Stay::Here);
        let session = state.session_of(own).filter(|session| session.open && session.has_units());
        session.filter(|_| is_done && is_retired).map(|session| session.id)
    }

    /// On request, fetches a read index and waits until it is applied, which confirms that this node's state is current. One runs at a
    /// time.
    pub(crate) async fn run_probes(self: Arc<Self>) {
        loop {
            self.probe_wanted.notified().await;
            self.probe().await;
        }
    }

    async fn probe(&self) {
        let (sent, as_of) = (self.clock.moment(), self.clock.cluster().earliest());
        self.metrics.probes.increment(1);
        let reply = self.ask_current_leader(&Message::ReadIndex, limits::READ_TRY_TIMEOUT).await;
        let Ok(Reply::ReadIndex(index)) = reply else {
            self.is_behind.store(false, Ordering::Release);
            sleep(limits::LEADER_PAUSE).await;
            return;
        };
        self.with_desk(|desk, records, now| desk.fresh(now, sent, index, records));
        let Ok(raft) = self.raft() else { return };
        let is_applied = raft.await_applied(index, limits::AWAIT_APPLIED).await;
        self.is_behind.store(!is_applied, Ordering::Release);
        if is_applied {
            self.last_read_index.send_replace(Some(AppliedReadIndex { sent, as_of }));
        }
    }

    /// Reports to the leader several times a second, and immediately if the node needs units.
    pub(crate) async fn run_reports(self: Arc<Self>) {
        let mut warned = Warned { at: Instant::now(), cause: String::new() };
        loop {
            drop(timeout(self.config.report_every, self.report_wanted.notified()).await);
            self.log_majority(&mut warned);
            self.report().await;
            sleep(limits::REPORT_AT_LEAST).await;
        }
    }

    /// Requests a new read index if the last one is old, even without client requests, because readiness depends on it.
    fn renew_read_index(&self) {
        let now = self.clock.moment();
        if self.last_read_index.borrow().is_none_or(|last_read_index| now.since(last_read_index.sent) >= limits::READ_INDEX_RENEWAL_AGE) {
            self.probe_wanted.notify_one();
        }
    }

    /// Whether this node has recently caught up with a read index, which a quorum confirmed.
    pub(crate) fn has_recent_read_index(&self) -> bool {
        let now = self.clock.moment();
        self.last_read_index.borrow().is_some_and(|last_read_index| now.since(last_read_index.sent) <= READY_READ_INDEX_AGE)
    }

    /// Logs when the node loses its majority or falls behind it, and when that is over. Without a majority it logs each new cause, also if
    /// it never had one.
    fn log_majority(&self, warned: &mut Warned) {
        let (has_recent_read_index, is_behind) = (self.has_recent_read_index(), self.is_behind.load(Ordering::Acquire));
        let had_majority = self.had_majority.swap(has_recent_read_index, Ordering::AcqRel);
        let Some(raft) = self.consensus() else { return };
        let is_due = warned.at.elapsed() >= limits::NO_MAJORITY_WARNING_EVERY;
        match (had_majority, has_recent_read_index) {
            (false, true) => tracing::info!("a majority of the members answers"),
            (true, false) if is_behind => {
                tracing::warn!("this node is behind what a majority has committed: it sells nothing until it has caught up");
            }
            (_, false) if had_majority || is_due && !is_behind => {
                let cause = raft.why_no_leader();
                if had_majority || cause != warned.cause {
                    tracing::warn!(cause, "no majority of the members answers: this node sells nothing until one does");
                }
                *warned = Warned { at: Instant::now(), cause };
            }
            (true, true) if is_due => {
                warned.at = Instant::now();
                for advice in raft.alarms().into_iter().chain(self.link_alarms(raft)) {
                    tracing::warn!("alarm: {advice}");
                }
            }
            _ => {}
        }
    }

    async fn report(&self) {
        self.renew_read_index();
        let refills = std::mem::take(&mut *locked(&self.refills));
        let Some(report) = self.my_report(refills.into_iter().map(|(sku, (units, needed))| Refill { sku, units, needed }).collect()) else {
            return;
        };
        let sent = self.clock.moment();
        let Ok(Reply::Report(reply)) = self.ask_current_leader(&Message::Report(report), limits::REPORT_TIMEOUT).await else { return };
        if !self.leads.load(Ordering::Acquire) {
            self.clock.leader_answered(reply.now, sent);
        }
        self.give_back(&reply.returns);
    }

    fn my_report(&self, refills: Vec<Refill>) -> Option<NodeReport> {
        let (session, applied) = {
            let state = self.state()?;
            (state.session_of(self.config.node).filter(|s| s.open).map(|s| s.id), state.last_index())
        };
        let (demands, waiting) = self.with_desk(|desk, _, now| {
            // When a session ends, the Desk drops its batch in flight, and no commit resets `proposed_at`. So reset it here.
            if desk.in_flight() == 0 {
                self.proposed_at.store(0, Ordering::Release);
            }
            (desk.demand(now), desk.queued())
        })?;
        let raft = self.consensus()?;
        self.metrics.bad_links.set(self.link_alarms(raft).len() as f64);
        self.metrics.other_cluster.set(u8::from(raft.other_cluster().is_some()));
        self.metrics.waiting_requests.set(waiting as f64);
        let draining = self.draining.load(Ordering::Acquire);
        let report = Report { node: self.config.node, session, applied, draining, demands };
        Some(NodeReport {
            report,
            refills,
            wall: self.clock.vouched_wall().unwrap_or(NO_WALL),
            asked: self.asked.swap(false, Ordering::AcqRel),
            version: env!("CARGO_PKG_VERSION").into(),
        })
    }

    fn give_back(&self, returns: &[(SkuId, u64)]) {
        if !returns.is_empty() {
            self.with_desk(|desk, records, now| {
                for &(sku, units) in returns {
                    desk.give_back(now, sku, units, records);
                }
            });
        }
    }
}
