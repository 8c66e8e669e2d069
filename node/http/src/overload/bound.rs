//! The limit on new orders in progress.
//!
//! Two batches are always enough: one is in flight while the next one forms. The limit is lower in three cases:
//!
//! * **The processor is saturated, and orders are slow.** More orders in progress would only delay confirms and heartbeats. Slow orders
//!   alone do not count, because a slow disk or network needs full batches.
//! * **Commits are so slow that orders near their deadline.** The limit then falls to one batch.
//! * **The order log's writer is behind.** The limit reaches one order before a full backlog would stop `apply`, and with it all confirms.
//!
//! The time that an order takes follows from Little's law, so that no order reads a clock.

use std::time::Duration;

use holdfast_storage::limits::{ORDER_UNWRITTEN_BYTES, ORDER_USUAL_BYTES};

use super::AdmissionConfig;
use crate::limits::{
    ADMISSION_LATENESS, ADMISSION_LEAST, ADMISSION_SINGLE_TARGET, ADMISSION_STEEPEST_FALL, ADMISSION_STEP_PART, ADMISSION_SYNCS,
    ADMISSION_TARGET, ADMISSION_TICKS,
};

/// What the node has measured since the last tick.
#[derive(Clone, Copy, Debug, Default)]
pub struct Load {
    /// The time since then.
    pub elapsed: Duration,
    /// How late this tick's timer fired.
    pub lateness: Duration,
    /// The time that a sync of the Raft log takes.
    pub sync: Duration,
    /// The backlog of the order log's writer.
    pub unwritten_bytes: usize,
}

/// What sets the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bottleneck {
    /// The limit is at its most, so the size of a batch and the time of a commit bound the throughput.
    Batches,
    /// The node's workers are saturated.
    Processor,
    /// Commits are very slow.
    Commits,
    /// The order log's writer is behind.
    History,
}

impl Bottleneck {
    /// Each with its label in the metrics.
    pub(crate) const ALL: [(Self, &str); 4] =
        [(Self::Batches, "batches"), (Self::Processor, "processor"), (Self::Commits, "commits"), (Self::History, "history")];
}

/// What has got its answer.
#[derive(Clone, Copy, Default)]
pub(super) struct Ended {
    pub(super) orders: usize,
    pub(super) requests: usize,
}

pub(super) struct Bound {
    pub(super) batch: usize,
    request_ttl: Duration,
    /// The limit without regard to the order log.
    adapted: (usize, Bottleneck),
    unwritten_bytes: usize,
    per_second: f64,
    window: Window,
}

/// Sums over the ticks since the limit was last adapted.
#[derive(Default)]
struct Window {
    ticks: u32,
    elapsed: Duration,
    lateness: Duration,
    in_progress: usize,
    ended: Ended,
}

impl Bound {
    pub(super) fn new(&AdmissionConfig { batch, request_ttl, .. }: &AdmissionConfig) -> Self {
        let adapted = (2 * batch, Bottleneck::Batches);
        Self { batch, request_ttl, adapted, unwritten_bytes: 0, per_second: 0.0, window: Window::default() }
    }

    /// At least 1.
    pub(super) fn limit(&self) -> (usize, Bottleneck) {
        const RANGE: usize = (ORDER_UNWRITTEN_BYTES - ORDER_USUAL_BYTES) * 3 / 4;
        match self.unwritten_bytes.checked_sub(ORDER_USUAL_BYTES) {
            None => self.adapted,
            Some(excess) => ((self.adapted.0 * RANGE.saturating_sub(excess) / RANGE).max(1), Bottleneck::History),
        }
    }

    /// The recent throughput, in orders.
    pub(super) fn per_second(&self) -> f64 {
        self.per_second
    }

    pub(super) fn observe(&mut self, load: Load, in_progress: usize, ended: Ended) {
        self.unwritten_bytes = load.unwritten_bytes;
        let window = &mut self.window;
        window.ticks += 1;
        window.elapsed += load.elapsed;
        window.lateness += load.lateness;
        window.in_progress += in_progress;
        window.ended.orders += ended.orders;
        window.ended.requests += ended.requests;
        // A window spans at least one commit. So a stall or an election changes the limit only once.
        if window.ticks >= ADMISSION_TICKS && (ended.orders > 0 || in_progress == 0) {
            let window = std::mem::take(window);
            self.adapt(&window, load.sync);
        }
    }

    fn adapt(&mut self, window: &Window, sync: Duration) {
        let ((limit, bottleneck), most) = (self.adapted, 2 * self.batch);
        self.per_second = window.ended.orders as f64 / window.elapsed.as_secs_f64();
        let in_progress = window.in_progress / window.ticks as usize;
        let order_time = window.elapsed.mul_f64(in_progress as f64 / window.ended.orders.max(1) as f64);
        let target = if window.ended.orders < 2 * window.ended.requests { ADMISSION_SINGLE_TARGET } else { ADMISSION_TARGET };
        let (step, target) = (limit.div_ceil(ADMISSION_STEP_PART), target + ADMISSION_SYNCS * sync);
        self.adapted = if window.lateness / window.ticks > ADMISSION_LATENESS && order_time > target {
            let times_too_slow = usize::try_from(order_time.as_millis() / target.as_millis()).unwrap_or(limit);
            let lower = (limit / times_too_slow.min(ADMISSION_STEEPEST_FALL)).min(limit - step);
            (lower.max(ADMISSION_LEAST.min(most)), Bottleneck::Processor)
        } else if order_time > self.request_ttl / 2 && limit >= self.batch {
            ((limit - step).max(self.batch), Bottleneck::Commits)
        } else if limit + step < most {
            (limit + step, bottleneck)
        } else {
            (most, Bottleneck::Batches)
        };
    }
}
