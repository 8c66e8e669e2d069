//! Restores a new cluster from the committed state, beside the run, and gives it all cancels at any age and all replacements that nodes
//! have ever proposed. It must still know which of them come too late.

use std::collections::BTreeMap;

use holdfast_inventory::catch_up::Restoring;
use holdfast_inventory::{
    Attempt, Batch, Command, DiskId, Entry, EventKind, FirstMember, Incarnation, LogIndex, NodeId, OpenSession, OrderLines, OrderRef,
    Request, Seq, SessionId, Status,
};

use crate::World;
use crate::node;
use crate::plan::BEGIN;
use crate::tally::{Operation, Seen};
use crate::violation::{Checked, hold};

/// A restore raises the index past every id that the old cluster may have given.
const SKIPPED: u64 = 1_000_000;

impl World {
    pub(crate) fn restore(&mut self) {
        if self.random.chance(300) {
            self.tally.did(Operation::Restore);
            let checked = self.cancel_after_restore();
            self.check(checked);
        }
    }

    fn cancel_after_restore(&mut self) -> Checked {
        let (mut state, node) = (node::copy(&self.head)?, NodeId(1));
        // So that no request is too late.
        state.set_time_back(self.head.clock() - BEGIN);
        let mut index = self.head.last_index().0 + SKIPPED;
        state.restore(&Restoring::new(LogIndex(index), &[FirstMember { node, disk: DiskId(u128::MAX), weight: 1, votes: true }]));
        let mut state = node::copy(&state)?;
        let is_kept =
            state.erased() == self.head.erased() && state.params() == self.head.params() && state.more_params() == self.head.more_params();
        hold!(SnapshotIsReplay, is_kept, "a restored cluster has {:?} and {:?}", state.params(), state.erased());
        hold!(OneOwner, state.restores().is_catching_up(), "a restored cluster sells at {index} without a catch-up");
        let (session, stamp) = (SessionId(index + 1), state.clock());
        let open = Command::OpenSession(OpenSession { node, incarnation: Incarnation(1), attempt: Attempt(1) });
        let requests = (0..self.history.attempts.len()).map(|attempt| self.history.ask(attempt).request);
        let requests: Vec<Request<'_>> =
            requests.filter(|request| request.options().forgotten().is_some() || request.options().replaces().is_some()).collect();
        let batches = (1..).zip(requests).map(|(seq, request)| Command::Batch(Batch { session, seq: Seq(seq), requests: vec![request] }));
        let sold = self.ledger.orders.iter().filter(|(_, sold)| sold.status().is_live());
        let mut left: BTreeMap<OrderRef, OrderLines> = sold.map(|(order, sold)| (*order, sold.lines_now().clone())).collect();
        for command in [open].into_iter().chain(batches) {
            index += 1;
            let (order, had) = carried(&command).unzip();
            let applied = state.apply(LogIndex(index), &Entry::Command(stamp, command));
            let notes = || applied.events.iter().filter_map(|event| event.kind.options());
            let begun: Vec<_> = notes().filter_map(|(new, options)| Some((options.replaces()?, new))).collect();
            let ended: Vec<_> = notes().filter_map(|(old, options)| Some((old, options.replaced_by()?))).collect();
            hold!(OldOrNew, begun == ended, "after a restore {begun:?} begin as replacements, and {ended:?} end as replaced");
            for event in applied.events {
                let rest = match event.kind {
                    EventKind::Changed { status: Status::Cancelled | Status::Released, .. } => None,
                    EventKind::Reduced { left, .. } => Some(left),
                    _ => continue,
                };
                let has = order.and_then(|order| left.remove(&order));
                hold!(OneLife, has == had, "after a restore {order:?} is cancelled with {had:?}, and has {has:?}");
                left.extend(order.zip(rest));
                self.tally.saw(if begun.is_empty() { Seen::CancelledAfterRestore } else { Seen::ReplacedAfterRestore });
            }
        }
        Ok(())
    }
}

/// The order of the cancel or the replacement in a batch, and the lines that its node read.
fn carried(command: &Command<'_>) -> Option<(OrderRef, OrderLines)> {
    let Command::Batch(batch) = command else { return None };
    let request = batch.requests.first()?;
    let step = match request.bare() {
        Request::Order(_) => return request.options().replaces().zip(request.options().former().map(|former| former.lines.clone())),
        Request::Cancel(step) => step,
        Request::CancelPart(part) => &part.step,
        _ => return None,
    };
    Some((step.order, step.content.as_ref()?.lines.clone()))
}
