//! How many waiting connections a listener starts in one round of the runtime's tasks.
//!
//! * While little begun work waits, a few start in each round. So an idle node starts them as fast as it can.
//! * With TLS, they start only as fast as handshakes end. Those wait in one queue, in which a shop cannot pass.
//! * Without TLS, they fill the backlog at once. With fewer, their orders would reach the log in small, costly batches.
//! * While much waits, only a proxy's start. A proxy keeps its connections, and a shop's confirm may need the next one.
//! * A trickle always starts, so that open connections cannot keep new ones out. It must be too small to sustain an overload by itself, also
//!   on a node that gets a tenth of a core. So it follows the node's work. Those who are not in the longest queue get a quicker one.

use std::time::Duration;

use tokio::runtime::Handle;
use tokio::time::Instant;

use crate::limits::{MAX_BACKLOG, NEWCOMER_TRICKLE, NEWCOMER_TRICKLE_WORK, NEWCOMERS_A_ROUND, PASSING_TRICKLE, POLLS_A_NEWCOMER};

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
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Allowance {
    pub(crate) anybody: usize,
    /// In addition to those.
    pub(crate) proxies: usize,
    /// Likewise, from any queue but the longest.
    pub(crate) passing: usize,
}

/// The pace of one listener.
pub(crate) struct Pace {
    workers: usize,
    takes_tls: bool,
    polls: usize,
    /// The trickle's next connection is due at either of these: a moment, and a processor time.
    next_trickle: (Instant, Duration),
    next_passing: Instant,
}

impl Pace {
    pub(crate) fn new(takes_tls: bool) -> Self {
        let (workers, now) = (Handle::current().metrics().num_workers(), Instant::now());
        Self { workers, takes_tls, polls: 0, next_trickle: (now, Duration::ZERO), next_passing: now }
    }

    /// `processor_time` is that of the node. Reading it takes a system call.
    pub(crate) fn allowance(&mut self, now: Instant, processor_time: impl FnOnce() -> Duration, load: Load) -> Allowance {
        let (round, most_waiting) = (NEWCOMERS_A_ROUND * self.workers, MAX_BACKLOG * self.workers);
        if let Some(room) = most_waiting.checked_sub(load.waiting + load.handshakes).filter(|_| load.handshakes < round) {
            let anybody = if self.takes_tls { round } else { round.max(room.min(MAX_BACKLOG)) };
            return Allowance { anybody, ..Allowance::default() };
        }
        self.polls += load.polls;
        let mut anybody = (self.polls / POLLS_A_NEWCOMER).min(round);
        self.polls %= POLLS_A_NEWCOMER;
        let worked = processor_time();
        if now >= self.next_trickle.0 || worked >= self.next_trickle.1 {
            self.next_trickle = (now + NEWCOMER_TRICKLE, worked + NEWCOMER_TRICKLE_WORK);
            anybody += 1;
        }
        let may_pass = now >= self.next_passing;
        if may_pass {
            self.next_passing = now + PASSING_TRICKLE;
        }
        Allowance { anybody, proxies: if load.handshakes <= most_waiting { round } else { 0 }, passing: may_pass.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUSY: Load = Load { waiting: MAX_BACKLOG + 1, handshakes: 0, polls: 0 };

    #[tokio::test]
    async fn a_backlog_leaves_a_trickle_and_only_handshakes_delay_a_proxy() {
        let mut pace = Pace::new(false);
        let now = Instant::now();
        let mut allowed = |now, load| {
            let Allowance { anybody, proxies, .. } = pace.allowance(now, || Duration::ZERO, load);
            [anybody, proxies]
        };
        assert_eq!(allowed(now, Load { waiting: 1, ..BUSY }), [MAX_BACKLOG - 1, 0]);
        assert_eq!(allowed(now, Load { waiting: MAX_BACKLOG, ..BUSY }), [NEWCOMERS_A_ROUND, 0]);
        assert_eq!([allowed(now, BUSY), allowed(now, BUSY)], [[1, NEWCOMERS_A_ROUND], [0, NEWCOMERS_A_ROUND]]);
        assert_eq!(allowed(now, Load { polls: 2 * POLLS_A_NEWCOMER, ..BUSY }), [2, NEWCOMERS_A_ROUND]);
        assert_eq!(allowed(now + NEWCOMER_TRICKLE, Load { handshakes: MAX_BACKLOG + 1, ..Load::default() }), [1, 0]);
    }

    #[tokio::test]
    async fn a_crowd_makes_no_long_queue_of_handshakes() {
        let mut pace = Pace::new(true);
        let now = Instant::now();
        let allowed = |handshakes| pace.allowance(now, || Duration::ZERO, Load { handshakes, ..Load::default() }).anybody;
        assert_eq!([0, NEWCOMERS_A_ROUND, NEWCOMERS_A_ROUND].map(allowed), [NEWCOMERS_A_ROUND, 1, 0]);
    }

    #[tokio::test]
    async fn a_node_that_lacks_processor_time_lets_fewer_of_a_crowd_in_and_as_many_others() {
        let in_a_second = |part_of_core: u32| {
            let (mut pace, began) = (Pace::new(false), Instant::now());
            let allowances = (0..1_000).map(Duration::from_millis).map(|at| pace.allowance(began + at, || at / part_of_core, BUSY));
            allowances.fold([0, 0], |[anybody, passing], more| [anybody + more.anybody, passing + more.passing])
        };
        assert_eq!([1, 2, 10].map(in_a_second), [[50, 100], [25, 100], [10, 100]]);
    }
}
