//! Slows down a client that is refused again and again, and does not wait as the refusals ask.
//!
//! An accepted order occupies its connection until the commit, but a refusal returns at once. So a refused client could send far more
//! requests than a buyer, and use up the processor. Its connection therefore pauses before the next request is read. The response itself is
//! never delayed.
//!
//! * The first refusal causes no pause. Each further one doubles it, and any other answer ends the series.
//! * No pause is longer than the wait that the refusal asked for, so a client that obeys notices nothing.
//! * A connection that may be a proxy's pauses only if it pipelines requests, which proxies do not. Otherwise bots could stall a proxy's
//!   whole connection pool.

use std::time::Duration;

use crate::limits::{FIRST_REFUSAL_PAUSE, MAX_REFUSAL_PAUSE};

/// An answer that refuses a request because of its rate or the node's load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Throttled {
    /// The wait that the answer asks for.
    pub retry_after: Duration,
    /// Whether the limit applies to the connection's peer itself, rather than to a client behind a proxy.
    pub is_of_peer: bool,
}

/// The pauses of one connection.
#[derive(Debug, Default)]
pub(crate) struct Pauses {
    /// The pause after one more refusal.
    next: Duration,
}

impl Pauses {
    /// The pause after an answer. `is_pipelined` says whether bytes of the next request came before it.
    pub(crate) fn after(&mut self, answer: Option<Throttled>, is_pipelined: bool) -> Duration {
        let pause = std::mem::take(&mut self.next);
        let Some(Throttled { retry_after, is_of_peer }) = answer else { return Duration::ZERO };
        self.next = (pause * 2).clamp(FIRST_REFUSAL_PAUSE, MAX_REFUSAL_PAUSE);
        if is_of_peer || is_pipelined { pause.min(retry_after) } else { Duration::ZERO }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pauses_ms(pauses: &mut Pauses, count: usize, retry_after_ms: u64, is_of_peer: bool, is_pipelined: bool) -> Vec<u128> {
        let refusal = Throttled { retry_after: Duration::from_millis(retry_after_ms), is_of_peer };
        (0..count).map(|_| pauses.after(Some(refusal), is_pipelined).as_millis()).collect()
    }

    #[test]
    fn pauses_double_until_another_answer_and_end_before_the_client_may_retry() {
        let mut pauses = Pauses::default();
        assert_eq!(pauses_ms(&mut pauses, 11, 1_000, true, false), [0, 1, 2, 4, 8, 16, 32, 64, 128, 256, 256]);
        assert_eq!(pauses.after(None, true), Duration::ZERO);
        assert_eq!(pauses_ms(&mut pauses, 5, 3, true, false), [0, 1, 2, 3, 3]);
    }

    #[test]
    fn a_shared_connection_rests_only_if_it_does_not_wait_for_answers() {
        assert_eq!(pauses_ms(&mut Pauses::default(), 4, 1_000, false, false), [0; 4]);
        assert_eq!(pauses_ms(&mut Pauses::default(), 4, 1_000, false, true), [0, 1, 2, 4]);
    }
}
