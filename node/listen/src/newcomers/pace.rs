//! How many waiting connections a listener starts in one round of the runtime's tasks.
//!
//! * While little begun work waits, a few start in each round. So an idle node starts them as fast as it can.
//! * If no handshake waits either, as many start as a round accepts. With fewer, their orders would reach the log in small, costly batches.
//! * While much waits, only a proxy's start. A proxy keeps its connections, and a shop's confirm may need the next one.
//! * A trickle always starts, so that open connections cannot keep new ones out. It grows with the work of the open ones, but is too small
//!   to sustain an overload by itself.

use tokio::runtime::Handle;
use tokio::time::Instant;

use crate::limits::{ACCEPTS_A_ROUND, MAX_BACKLOG, NEWCOMER_TRICKLE, NEWCOMERS_A_ROUND, POLLS_A_NEWCOMER};

/// The begun work of a listener.
#[derive(Clone, Copy, Default)]
pub(crate) struct Load {
    /// Requests and connections that wait for the node.
    pub(crate) waiting: usize,
    /// TLS handshakes that wait for their turn.
    pub(crate) handshakes: usize,
    /// How many times a connection has been polled after waiting for the processor, since the last round.
    pub(crate) polls: usize,
}

/// The connections that may start in this round.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Allowance {
    pub(crate) anybody: usize,
    /// In addition to those.
    pub(crate) proxies: usize,
}

/// The pace of one listener.
pub(crate) struct Pace {
    workers: usize,
    polls: usize,
    next_trickle: Instant,
}

impl Pace {
    pub(crate) fn new() -> Self {
        Self { workers: Handle::current().metrics().num_workers(), polls: 0, next_trickle: Instant::now() }
    }

    pub(crate) fn allowance(&mut self, now: Instant, load: Load) -> Allowance {
        let (round, most_waiting) = (NEWCOMERS_A_ROUND * self.workers, MAX_BACKLOG * self.workers);
        if load.waiting + load.handshakes <= most_waiting {
            let anybody = if load.handshakes == 0 { round.max(ACCEPTS_A_ROUND) } else { round };
            return Allowance { anybody, proxies: 0 };
        }
        self.polls += load.polls;
        let mut anybody = (self.polls / POLLS_A_NEWCOMER).min(round);
        self.polls %= POLLS_A_NEWCOMER;
        if now >= self.next_trickle {
            self.next_trickle = now + NEWCOMER_TRICKLE;
            anybody += 1;
        }
        Allowance { anybody, proxies: if load.handshakes <= most_waiting { round } else { 0 } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_backlog_leaves_a_trickle_and_only_handshakes_delay_a_proxy() {
        let mut pace = Pace::new();
        let now = Instant::now();
        let mut allowed = |now, load| {
            let Allowance { anybody, proxies } = pace.allowance(now, load);
            [anybody, proxies]
        };
        let busy = Load { waiting: MAX_BACKLOG + 1, ..Load::default() };
        assert_eq!(allowed(now, Load { waiting: MAX_BACKLOG, ..busy }), [ACCEPTS_A_ROUND, 0]);
        assert_eq!(allowed(now, Load { handshakes: 1, ..Load::default() }), [NEWCOMERS_A_ROUND, 0]);
        assert_eq!([allowed(now, busy), allowed(now, busy)], [[1, NEWCOMERS_A_ROUND], [0, NEWCOMERS_A_ROUND]]);
        assert_eq!(allowed(now, Load { polls: 2 * POLLS_A_NEWCOMER, ..busy }), [2, NEWCOMERS_A_ROUND]);
        assert_eq!(allowed(now + NEWCOMER_TRICKLE, Load { handshakes: MAX_BACKLOG + 1, ..Load::default() }), [1, 0]);
    }
}
