//! Times entries for the examples. Needs Linux.

use std::time::{Duration, Instant};

use holdfast_inventory::{Applied, Entry, Inventory, LogIndex};

/// The most processor time that one entry may take.
pub(crate) const LONGEST: Duration = Duration::from_millis(20);

#[derive(Default)]
pub(crate) struct Times {
    /// Processor time and elapsed time of each entry since the last report.
    pub(crate) took: Vec<(Duration, Duration)>,
    pub(crate) longest: Duration,
}

impl Times {
    pub(crate) fn print_head() {
        println!("{:<28}{:>8}{:>12}{:>12}{:>18}", "processor time", "entries", "median", "longest", "longest elapsed");
    }

    pub(crate) fn apply(&mut self, state: &mut Inventory, entry: &Entry<'_>) -> Applied {
        let (used, began) = (processor_time(), Instant::now());
        let applied = state.apply(LogIndex(state.last_index().0 + 1), entry);
        let elapsed = began.elapsed();
        self.took.push((processor_time().saturating_sub(used), elapsed));
        applied
    }

    pub(crate) fn report(&mut self, phase: &str) {
        let mut took = std::mem::take(&mut self.took);
        took.sort_unstable();
        let (Some(&(longest, _)), Some(elapsed)) = (took.last(), took.iter().map(|(_, elapsed)| elapsed).max()) else { return };
        println!("{phase:<28}{:>8}{:>12.1?}{longest:>12.1?}{elapsed:>18.1?}", took.len(), took[took.len() / 2].0);
        self.longest = self.longest.max(longest);
    }
}

pub(crate) fn processor_time() -> Duration {
    // Sleep first: the kernel updates a thread's processor time when the thread sleeps, and otherwise only every few milliseconds.
    std::thread::sleep(Duration::from_nanos(1));
    Duration::from_nanos(number_after("/proc/thread-self/schedstat", ""))
}

pub(crate) fn number_after(path: &str, label: &str) -> u64 {
    let text = std::fs::read_to_string(path).expect("Linux");
    text.split_once(label).and_then(|(_, rest)| rest.split_whitespace().next()?.parse().ok()).expect("a number")
}
