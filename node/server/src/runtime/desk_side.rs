//! Calls the Desk under its lock, and carries out the effects that it returns.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use holdfast_inventory::desk::{Answer, BuyerRequest, Desk, Effect, Records};
use holdfast_inventory::{Applied, BatchResult, CommandOutcome, EventKind, Inventory, LogIndex, MonotonicTime, Outcome, Stamp, Status};
use holdfast_node_http::metrics::processor::{ADMIT_MANY_TIME, ADMIT_TIME, DESK_TIME};
use holdfast_node_http::port::Answered;
use holdfast_node_process::locks::locked;
use holdfast_raft::Observer;
use holdfast_storage::{CpuTime, abort};

use super::Runtime;
use super::views::StateRecords;
use super::waiter::{Many, Waiter};

type Effects = Vec<Effect<Waiter>>;

impl Runtime {
    /// Calls the Desk, then carries out its effects after releasing the lock.
    pub(crate) fn with_desk<R>(&self, act: impl FnOnce(&mut Desk<Waiter>, &StateRecords<'_>, MonotonicTime) -> R) -> Option<R> {
        self.with_desk_timed(&DESK_TIME, act)
    }

    fn with_desk_timed<R>(&self, time: &CpuTime, act: impl FnOnce(&mut Desk<Waiter>, &StateRecords<'_>, MonotonicTime) -> R) -> Option<R> {
        let core = self.core.get()?;
        let (result, effects, entries, wake_at, drained) = {
            let mut desk = locked(&core.desk);
            let _timed = time.start();
            let records = StateRecords::new(core.raft.inventory(), self.config.node);
            let now = self.clock.moment();
            let result = act(&mut desk, &records, now);
            let effects = desk.take_effects();
            // Clone the entries under the Desk's lock, because the apply thread drops them once the Desk has processed them.
            let accepts = effects.iter().any(|effect| matches!(effect, Effect::Answer(_, Answer::Accepted { .. })));
            let entries = if accepts { locked(&self.settling).clone() } else { None };
            (result, effects, entries, desk.wake_at(), desk.is_drained())
        };
        self.carry_out(effects, entries.as_deref().unwrap_or_default());
        self.alarm.set(wake_at);
        if drained {
            self.drained.notify_waiters();
        }
        Some(result)
    }

    /// Carries out the Desk's effects. `entries` are the applied entries that the Desk is processing; their events hold the seats of new
    /// orders.
    fn carry_out(&self, effects: Effects, entries: &[Applied]) {
        for effect in effects {
            match effect {
                Effect::Answer(waiter, answer) => waiter.answer(Answered::new(answer, entries)),
                Effect::Propose(batch) => self.propose(batch),
                Effect::OpenSession(open) => drop(self.session_wanted.send_replace(Some(open))),
                Effect::AskRefill { sku, units, needed } => {
                    locked(&self.refills).insert(sku, (units, needed));
                    self.metrics.refills.increment(u64::from(units > 0));
                    self.report_wanted.notify_one();
                }
                Effect::Probe => self.probe_wanted.notify_one(),
            }
        }
    }

    fn propose(&self, batch: Bytes) {
        let now = self.clock.moment().0.max(1);
        if self.proposed_at.compare_exchange(0, now, Ordering::AcqRel, Ordering::Relaxed).is_err() {
            self.metrics.reproposals.increment(1);
        }
        // A full queue drops the proposal, as the network may. The Desk then proposes it again.
        drop(self.proposals.try_send(batch));
    }

    /// Records that a buyer has sent a request. Loading before storing keeps the cache line shared between the cores.
    fn note_asked(&self) {
        if !self.asked.load(Ordering::Acquire) {
            self.asked.store(true, Ordering::Release);
        }
    }

    /// Submits one request to the Desk.
    pub(crate) fn admit(&self, request: BuyerRequest, waiter: Waiter) {
        self.note_asked();
        let time = self.clock.cluster();
        self.with_desk_timed(&ADMIT_TIME, |desk, records, now| desk.admit(now, time, request, waiter, records));
    }

    /// Submits many requests to the Desk under one lock.
    pub(crate) fn admit_many(&self, submitted: Vec<BuyerRequest>, many: &Arc<Many>) {
        self.note_asked();
        let time = self.clock.cluster();
        self.with_desk_timed(&ADMIT_MANY_TIME, |desk, records, now| {
            for buyer in submitted.iter().filter_map(|request| request.buyer) {
                records.state().prefetch_buyer(buyer);
            }
            for (item, request) in submitted.into_iter().enumerate() {
                desk.admit(now, time, request, Waiter::OfMany(item, Arc::clone(many)), records);
            }
        });
    }

    /// Gives the Desk the cluster's limits on the requests and bytes of a batch. After the bootstrap, a node's configuration can only lower
    /// them. Must be called before the node has a session, and so before its first proposal.
    fn bound_batches(&self) {
        let bounds = |state: &Inventory| (state.params().max_batch_requests as usize, state.params().max_entry_bytes as usize);
        let Some((requests, bytes)) = self.state().filter(|state| state.is_bootstrapped()).map(|state| bounds(&state)) else { return };
        self.admission.bound_batches(requests);
        self.with_desk(|desk, _, _| desk.bound_batches(requests, bytes));
    }

    /// Publishes the version of the applied access policy. The Raft layer reports an entry here before it counts as applied, so a node that
    /// has caught up with a read index has also published the policy at that index.
    fn publish_access(&self) {
        let Some(version) = self.state().map(|state| state.policy().version) else { return };
        self.access.fetch_max(version, Ordering::AcqRel);
        self.access_changes.send_if_modified(|known| {
            let is_new = version > *known;
            *known = version.max(*known);
            is_new
        });
    }

    /// Publishes how many SKUs were ever created. Like the policy, it is published before its entry counts as applied.
    fn publish_sku_numbers(&self) {
        self.sku_numbers.fetch_max(self.state().map_or(0, |state| state.sku_numbers()), Ordering::AcqRel);
    }

    /// Makes the Desk and the runtime read the replicated state afresh: at the start, and after a snapshot has replaced the state.
    pub(crate) fn desk_reloaded(&self) {
        self.publish_access();
        self.publish_sku_numbers();
        self.bound_batches();
        self.with_desk(|desk, records, now| desk.snapshot_installed(now, records));
        if let Some(state) = self.state() {
            self.clock.saw(state.clock());
            self.applied.send_replace(state.last_index());
        }
    }

    pub(crate) async fn run_alarm(self: Arc<Self>) {
        loop {
            self.alarm.ring(&self.clock).await;
            self.with_desk(|desk, records, now| desk.wake(now, records));
        }
    }

    pub(crate) async fn wait_drained(&self) {
        loop {
            let notified = self.drained.notified();
            if self.core.get().is_none_or(|core| locked(&core.desk).is_drained()) {
                return;
            }
            notified.await;
        }
    }

    /// Passes applied entries to the Desk. Releases the lock after each piece of a large batch, so that other threads can admit requests
    /// while this one delivers the answers.
    fn pass_to_desk(&self, entries: &Arc<[Applied]>) {
        *locked(&self.settling) = Some(Arc::clone(entries));
        let mut entries = entries.iter();
        let mut piece = |desk: &mut Desk<Waiter>, records: &StateRecords<'_>, now| {
            if desk.is_settling() {
                desk.settle_more(now, records);
            }
            while !desk.is_settling()
                && let Some(applied) = entries.next()
            {
                desk.applied(now, applied, records);
            }
            desk.is_settling()
        };
        while self.with_desk(&mut piece) == Some(true) {}
        *locked(&self.settling) = None;
    }

    fn observe(&self, applied: &Applied) {
        if let CommandOutcome::Batch(batch) = &applied.outcome
            && batch.node == Some(self.config.node)
            && let BatchResult::Judged(outcomes) = &batch.result
        {
            if outcomes.outcomes.iter().any(|outcome| matches!(outcome, Outcome::Accepted { .. })) {
                abort::point(abort::Point::Answer);
            }
            self.metrics.batch_requests.record(outcomes.outcomes.len() as f64);
            let since = self.proposed_at.swap(0, Ordering::AcqRel);
            if since != 0 {
                let took = self.clock.moment().0.saturating_sub(since);
                if let Some(commit) = self.delay.committed(took) {
                    self.with_desk(|desk, _, _| desk.set_waits(&self.config.desk.paced(commit)));
                }
                self.metrics.commit_seconds.record(took as f64 / 1e6);
            }
        }
    }
}

/// Whether a batch changed an order or a place in a waiting line. Other nodes may then have to accept requests that their own state would
/// refuse, so the leader announces the commit at once. Confirms are left out: they free no units, and announcing them would double the
/// messages of a lone purchase.
fn may_end_refusals(applied: &Applied) -> bool {
    let CommandOutcome::Batch(batch) = &applied.outcome else { return false };
    let BatchResult::Judged(judged) = &batch.result else { return false };
    let frees = |outcome: &Outcome| match outcome {
        Outcome::Transitioned(step) => step.status != Status::Confirmed,
        other => matches!(other, Outcome::Placed { .. }),
    };
    // An order stays confirmed when a part of it is cancelled.
    judged.outcomes.iter().any(frees) || applied.events.iter().any(|event| matches!(event.kind, EventKind::Reduced { .. }))
}

impl Observer for Runtime {
    fn applied(&self, batch: Vec<Applied>) {
        let Some(last) = batch.last() else { return };
        let (index, stamp): (LogIndex, Stamp) = (last.index, last.stamp);
        self.clock.saw(stamp);
        for applied in &batch {
            self.observe(applied);
        }
        self.batches_applied(&batch);
        if batch.iter().any(|applied| matches!(applied.outcome, CommandOutcome::SessionOpened(_))) {
            self.bound_batches();
        }
        if batch.iter().any(|applied| matches!(applied.outcome, CommandOutcome::Policy(Ok(_)))) {
            self.publish_access();
        }
        if batch.iter().any(|applied| matches!(applied.outcome, CommandOutcome::Sku(Ok(_)))) {
            self.publish_sku_numbers();
        }
        if self.leads.load(Ordering::Acquire)
            && batch.iter().any(may_end_refusals)
            && let Some(raft) = self.consensus()
        {
            raft.announce_commits();
        }
        let batch: Arc<[Applied]> = batch.into();
        self.pass_to_desk(&batch);
        self.policy_touched(&batch);
        self.applied.send_replace(index);
    }

    fn installed(&self) {
        self.desk_reloaded();
    }

    fn free_memory_bytes(&self) -> Option<u64> {
        locked(&self.memory).room.filter(|_| self.config.reserve_memory).map(|room| room.free_bytes)
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{BatchApplied, BatchOutcomes, Event, OrderLines, OrderRef, Seq, SessionId, Transitioned};

    use super::*;

    #[test]
    fn a_return_is_announced_at_once_and_a_confirm_is_not() {
        let (index, stamp, order) = (LogIndex(9), Stamp(9), OrderRef { index: LogIndex(1), position: 0 });
        let is_announced = |status, kind| {
            let outcomes = vec![Outcome::Transitioned(Transitioned { order, status, changed: true })];
            let result = BatchResult::Judged(Arc::new(BatchOutcomes { index, stamp, outcomes }));
            let outcome = CommandOutcome::Batch(BatchApplied { session: SessionId(1), node: None, seq: Seq(1), result });
            may_end_refusals(&Applied { index, stamp, outcome, events: vec![Event { position: 0, kind }], touched: Vec::new() })
        };
        let changed = |status| is_announced(status, EventKind::Changed { order, status, content: None });
        assert_eq!([Status::Confirmed, Status::Released, Status::Cancelled].map(changed), [false, true, true]);
        let status = Status::Confirmed;
        assert!(is_announced(
            status,
            EventKind::Reduced { order, returned: OrderLines::new(), left: OrderLines::new(), status, content: None }
        ));
    }
}
