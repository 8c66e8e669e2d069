//! Logs failed requests with their request and trace ids, so that a shop can find a failed purchase in the node's log.
//!
//! Internal errors are always logged. Of other 5xx responses only a few are logged each second, because they come in bursts when the node
//! is busiest.

use std::sync::atomic::{AtomicU64, Ordering};

use holdfast_api::ProblemType;
use holdfast_inventory::Stamp;
use holdfast_node_listen::traceparent;

use super::Reply;
use crate::limits::FAILURES_LOGGED_A_SECOND;

/// Limits the rate of log lines. The value is `second * (FAILURES_LOGGED_A_SECOND + 1) + lines logged in that second`.
#[derive(Debug, Default)]
pub(crate) struct FailureLog(AtomicU64);

impl FailureLog {
    /// Logs the problem of the current request if its status is 5xx. Only internal errors are exempt from the limit on log lines.
    pub(crate) fn note(&self, reply: &Reply, now: impl FnOnce() -> Stamp) {
        let request_id = reply.problem.request_id.as_deref();
        if reply.kind == ProblemType::Internal {
            tracing::error!(request_id, traceparent = traceparent(), "a request failed with an internal error");
        } else if reply.status().is_server_error() && self.has_room(now()) {
            tracing::info!(request_id, traceparent = traceparent(), problem = reply.kind.name(), "a request failed");
        }
    }

    fn has_room(&self, now: Stamp) -> bool {
        let none = now.0 / 1_000 * (FAILURES_LOGGED_A_SECOND + 1);
        let next = |word: u64| match word.checked_sub(none) {
            Some(FAILURES_LOGGED_A_SECOND) => None,
            Some(..FAILURES_LOGGED_A_SECOND) => Some(word + 1),
            _ => Some(none + 1),
        };
        self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, next).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_second_has_room_for_a_few_lines_also_if_the_clock_steps_back() {
        let log = FailureLog::default();
        for second in [7, 8, 3] {
            assert_eq!((0..1_000).filter(|ms| log.has_room(Stamp(second * 1_000 + ms))).count() as u64, FAILURES_LOGGED_A_SECOND);
        }
    }
}
