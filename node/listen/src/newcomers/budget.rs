//! Bounds the processor time for accepting and refusing connections.
//!
//! That work is cheap beside a TLS handshake, but costs almost as much as a plain order. A crowd that exceeds the budget stays in the
//! kernel's backlog. It then delays a shop's new connections too, but not its open ones.
//!
//! A full listener refuses a waiting connection for each new one. That client retries sooner than if it had waited, and the retry costs more
//! than the refusal. So the budget pays for the retry too. A TLS connection is not charged: refusals are cheap beside handshakes, so the
//! listener keeps accepting, and finds a shop's connection sooner.
//!
//! The budget follows processor time, because a node on a busy machine gets only a part of the passing time.

use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use tokio::time::Instant;

use crate::limits::{ACCEPTING_BURST, ACCEPTING_FLOOR_PART, ACCEPTING_PART, RETRY_COST};

/// The budget of one listener.
pub(crate) struct Budget {
    began: Instant,
    /// Is ahead of what was earned by at most about [`ACCEPTING_BURST`].
    spent: Duration,
}

impl Budget {
    pub(crate) fn new() -> Self {
        Self { began: Instant::now(), spent: Duration::ZERO }
    }

    pub(crate) fn has_rest(&mut self) -> bool {
        self.has_rest_at(processor_time(), self.began.elapsed())
    }

    /// Runs `work`, and charges its time.
    pub(crate) fn charge<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let before = read(ClockId::ThreadCPUTime);
        let result = work();
        self.spent += read(ClockId::ThreadCPUTime).saturating_sub(before);
        result
    }

    /// Charges the retries of plain connections that were refused to make room.
    pub(crate) fn charge_retries(&mut self, refused: u32) {
        self.spent += RETRY_COST * refused;
    }

    fn has_rest_at(&mut self, processor_time: Duration, passed: Duration) -> bool {
        let earned = processor_time / ACCEPTING_PART + passed / ACCEPTING_FLOOR_PART;
        // Calm times save up nothing.
        self.spent = self.spent.max(earned);
        self.spent < earned + ACCEPTING_BURST
    }
}

pub(crate) fn processor_time() -> Duration {
    read(ClockId::ProcessCPUTime)
}

fn read(clock: ClockId) -> Duration {
    clock_gettime(clock).try_into().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    const STEP: Duration = Duration::from_millis(1);

    #[test]
    fn accepting_gets_a_burst_then_its_part_and_a_floor_in_a_node_that_waits() {
        let mut budget = Budget::new();
        let mut steps = |processor_time, passed| {
            std::iter::from_fn(|| budget.has_rest_at(processor_time, passed).then(|| budget.spent += STEP)).count()
        };
        let calm = Duration::from_hours(1);
        assert_eq!(steps(calm, calm), 50);
        assert_eq!(steps(calm + 10 * ACCEPTING_PART * STEP, calm), 10);
        assert_eq!(steps(calm + 10 * ACCEPTING_PART * STEP, calm + 3 * ACCEPTING_FLOOR_PART * STEP), 3);
    }

    #[test]
    fn retries_use_up_the_budget_until_the_node_has_worked_for_them() {
        let mut budget = Budget::new();
        let mut refusals = |processor_time| {
            std::iter::from_fn(|| budget.has_rest_at(processor_time, Duration::ZERO).then(|| budget.charge_retries(1))).take(1_000).count()
        };
        assert_eq!([refusals(Duration::ZERO), refusals(10 * STEP)], [200, 10]);
    }
}
