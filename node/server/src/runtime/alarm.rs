//! A timer for one task, which fires at the earliest of the requested moments.

use std::sync::atomic::{AtomicU64, Ordering};

use holdfast_inventory::MonotonicTime;
use tokio::sync::Notify;

use super::clock::Clock;

const UNSET: u64 = u64::MAX;

/// Fires at the earliest moment that was requested since it last fired.
#[derive(Debug)]
pub(crate) struct Alarm {
    at: AtomicU64,
    earlier: Notify,
}

impl Default for Alarm {
    fn default() -> Self {
        Self { at: AtomicU64::new(UNSET), earlier: Notify::new() }
    }
}

impl Alarm {
    /// Requests that the alarm fires at `moment` or earlier.
    pub(crate) fn set(&self, moment: Option<MonotonicTime>) {
        // Every order calls this. Reading before writing avoids most writes, so the cache line stays shared between the cores.
        if let Some(moment) = moment
            && moment.0 < self.at.load(Ordering::Acquire)
            && moment.0 < self.at.fetch_min(moment.0, Ordering::AcqRel)
        {
            self.earlier.notify_one();
        }
    }

    /// Waits until the alarm fires. Cancel safe: the requested moment stays set.
    pub(crate) async fn ring(&self, clock: &Clock) {
        loop {
            let at = self.at.load(Ordering::Acquire);
            if at == UNSET {
                self.earlier.notified().await;
                continue;
            }
            let instant = clock.instant(MonotonicTime(at));
            tokio::select! {
                biased;
                () = self.earlier.notified() => {}
                () = tokio::time::sleep_until(instant) => {
                    // Reset before returning, so that a later call of `set` is not lost.
                    self.at.store(UNSET, Ordering::Release);
                    return;
                }
            }
        }
    }
}
