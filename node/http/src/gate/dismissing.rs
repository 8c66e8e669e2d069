//! A node that cannot sell sends its callers elsewhere: at once if it is drained, otherwise when it has been unready for a while.
//!
//! The api listener closes its connections, so that a load balancer that checks `/readyz` chooses another node. nginx has no health checks,
//! so an unready node also asks it to reroute writes. A drained node needs no extra step for that, because its Desk refuses writes at once.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use holdfast_node_listen::Dismissal;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::Gate;
use crate::limits::{DISMISS_UNREADY_AFTER, READINESS_CHECK_EVERY};
use crate::port::{Port, Unavailable};
use crate::reply::problem::of_unavailable;

impl<P: Port> Gate<P> {
    /// Makes the listener's clients reconnect, through `dismissal`, while the node is drained or has been unready for a
    /// while. Runs until `stop`.
    pub async fn run_dismissal(self: Arc<Self>, dismissal: Dismissal, stop: CancellationToken) {
        // Count the checks instead of reading a clock, so that a stalled process does not seem to have been unready for long.
        let mut unready = Duration::ZERO;
        while stop.run_until_cancelled(sleep(READINESS_CHECK_EVERY)).await.is_some() {
            unready = if self.readiness().is_ok() { Duration::ZERO } else { unready + READINESS_CHECK_EVERY };
            let (port, is_lasting) = (&self.app.port, unready >= DISMISS_UNREADY_AFTER);
            let is_drained = !unready.is_zero() && port.inventory().member_records().get(port.node()).is_some_and(|record| record.drained);
            self.is_stranded.store(is_lasting && !is_drained, Ordering::Relaxed);
            dismissal.set(is_lasting || is_drained);
        }
    }

    /// Whether this node has been unready for a while, so that nginx must send a write to another node. If so, also counts
    /// and logs a `no-leader` problem. If the whole cluster lacks a quorum, every node reroutes the write, and its failure
    /// would otherwise go unrecorded.
    pub(crate) fn turn_away_if_stranded(&self) -> bool {
        let is_stranded = self.is_stranded.load(Ordering::Relaxed) && self.readiness().is_err();
        if is_stranded {
            self.app.record_unsent(of_unavailable(Unavailable::NoLeader));
        }
        is_stranded
    }
}
