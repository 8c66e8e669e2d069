//! Measures the processor time of serial work: work that only one thread at a time can do. It is in this crate because the Raft log's
//! writer is the lowest layer with such work.
//!
//! Elapsed time would include the waits for a core and for the disk. A thread's own clock does not, but reading it is a system call, which
//! can cost as much as admitting an order. So short pieces of work are sampled: one in `n` is timed, at random, and counts `n` times. `n`
//! follows the length of earlier pieces, and is 1 for long ones.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

use crate::limits::{CPU_SAMPLE_EVERY_NS, CPU_SAMPLE_PIECES};

/// Processor time of the order log's writer in this process.
pub static ORDER_LOG_TIME: CpuTime = CpuTime::zero();

/// The processor time of one kind of work. Concurrent use is safe, but less exact.
#[derive(Debug)]
pub struct CpuTime {
    total_ns: AtomicU64,
    /// Moving average of the duration of the sampled pieces of work.
    usual_ns: AtomicU64,
    /// State of the linear congruential generator that picks the samples. A fixed stride could always sample the same step of periodic
    /// work.
    random: AtomicU64,
}

/// Times a piece of work until it is dropped, which must happen on the same thread.
#[derive(Debug)]
pub struct Timed<'a> {
    time: &'a CpuTime,
    weight: u64,
    from_ns: u64,
}

impl CpuTime {
    /// A counter that has measured no time yet.
    pub const fn zero() -> Self {
        Self { total_ns: AtomicU64::new(0), usual_ns: AtomicU64::new(CPU_SAMPLE_EVERY_NS), random: AtomicU64::new(0) }
    }

    /// Starts timing a piece of work, until the returned guard is dropped. Returns none if this piece is not picked as a sample.
    #[must_use]
    pub fn start(&self) -> Option<Timed<'_>> {
        let random = self.random.load(Relaxed).wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        self.random.store(random, Relaxed);
        let weight = (CPU_SAMPLE_EVERY_NS / self.usual_ns.load(Relaxed).max(1)).clamp(1, CPU_SAMPLE_PIECES);
        (random >> 32).is_multiple_of(weight).then(|| {
            // Two consecutive readings measure the cost of reading the clock. An extra reading before them warms the caches, because the
            // cost of a cold reading would hide half of a short piece of work.
            let (_, first, second) = (thread_ns(), thread_ns(), thread_ns());
            Timed { time: self, weight, from_ns: second + second.saturating_sub(first) }
        })
    }

    /// The estimated total processor time of all pieces of work, sampled or not.
    pub fn total(&self) -> Duration {
        Duration::from_nanos(self.total_ns.load(Relaxed))
    }
}

impl Drop for Timed<'_> {
    fn drop(&mut self) {
        let took = thread_ns().saturating_sub(self.from_ns);
        self.time.total_ns.fetch_add(took * self.weight, Relaxed);
        self.time.usual_ns.store((self.time.usual_ns.load(Relaxed) * 15 + took) / 16, Relaxed);
    }
}

fn thread_ns() -> u64 {
    let now = clock_gettime(ClockId::ThreadCPUTime);
    now.tv_sec.unsigned_abs() * 1_000_000_000 + now.tv_nsec.unsigned_abs()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples_stand_for_all_pieces() {
        let time = CpuTime::zero();
        let weights: Vec<u64> = (0..2_000_000).filter_map(|_| time.start().map(|timed| timed.weight)).collect();
        let pieces: u64 = weights.iter().sum();
        assert!(weights.len() < 200_000 && pieces.abs_diff(2_000_000) < 200_000, "{} samples for {pieces} pieces", weights.len());
    }

    #[test]
    fn work_counts_and_waiting_does_not() {
        let time = CpuTime::zero();
        let began = thread_ns();
        for _ in 0..5 {
            let _timed = time.start();
            let until = thread_ns() + 10_000_000;
            while thread_ns() < until {}
            std::thread::sleep(Duration::from_millis(10));
        }
        let most = Duration::from_nanos(thread_ns() - began);
        assert!((Duration::from_millis(40)..=most).contains(&time.total()), "{:?} of {most:?}", time.total());
    }
}
