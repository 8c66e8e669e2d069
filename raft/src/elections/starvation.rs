//! Detects that this node is short of processor time, from how late its election timer wakes up.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::limits;

/// One bit for each of the election timer's latest 64 wake-ups, set if that wake-up was late. Clones share the bits.
#[derive(Clone, Debug, Default)]
pub(crate) struct Starvation(Arc<AtomicU64>);

impl Starvation {
    /// Records the delay of one wake-up. Only one task calls this, so the update need not be atomic.
    pub(super) fn note(&self, delay: Duration) {
        let is_late = delay >= Duration::from_millis(limits::LATE_TIMER_MS);
        self.0.store(self.0.load(Ordering::Relaxed) << 1 | u64::from(is_late), Ordering::Relaxed);
    }

    /// The alarm text for operators if most wake-ups are late. One long pause delays only one wake-up, and raises no alarm.
    pub(crate) fn alarm(&self, leads: bool) -> Option<String> {
        (self.0.load(Ordering::Relaxed).count_ones() >= limits::LATE_LOOKS).then(|| {
            let then = if leads { "; until then, `holdfast leader transfer` lets another node lead" } else { "" };
            let late = limits::LATE_TIMER_MS;
            format!("this node is short of processor time, its timers are more than {late} ms late: check its load and its CPU limit{then}")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lasting_delays_are_an_alarm_and_one_long_pause_is_not() {
        let starvation = Starvation::default();
        let looks = |count, ms| (0..count).for_each(|_| starvation.note(Duration::from_millis(ms)));
        looks(1, 60_000);
        looks(64, 1);
        looks(47, 50);
        assert_eq!(starvation.alarm(true), None);
        looks(1, 50);
        assert!(starvation.alarm(true).unwrap().contains("leader transfer") && !starvation.alarm(false).unwrap().contains("leader"));
        looks(17, 1);
        assert_eq!(starvation.alarm(true), None);
    }
}
