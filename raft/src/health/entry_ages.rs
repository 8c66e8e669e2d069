//! Records when this process appended each entry to its log. A leader uses that to report a member's lag as a time: the age of the oldest
//! entry that the member lacks.
//!
//! To bound memory, neighbouring entries share one record (a *span*), and old spans are merged. So a reported age may be too low, by at
//! most [`limits::AGE_GRAIN_MS`] or a [fraction](limits::AGE_ERROR_PART) of the age. The stamps in the log cannot replace this record:
//! Raft's own entries have no stamp, and old entries are purged.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use crate::limits;

/// The append times of one Raft log. Clones share the data.
#[derive(Clone, Debug, Default)]
pub(crate) struct EntryAges(Arc<Mutex<Vec<Span>>>);

/// The entries from `index` up to the next span. They were appended between the moments `first` and `last`.
#[derive(Clone, Copy, Debug)]
struct Span {
    index: u64,
    first: Instant,
    last: Instant,
}

impl EntryAges {
    /// Records that the entries from `index` on are appended now. They replace any earlier entries with those indexes.
    pub(crate) fn appended(&self, index: u64) {
        let (mut spans, now) = (self.lock(), Instant::now());
        while spans.pop_if(|span| span.index >= index).is_some() {}
        match spans.last_mut() {
            Some(span) if now - span.first < Duration::from_millis(limits::AGE_GRAIN_MS) => span.last = now,
            _ => spans.push(Span { index, first: now, last: now }),
        }
        if spans.len() >= limits::AGE_SPANS {
            spans.dedup_by(|newer, older| {
                let merges = newer.last - older.first <= (now - newer.last) / limits::AGE_ERROR_PART;
                if merges {
                    older.last = newer.last;
                }
                merges
            });
        }
    }

    /// The age of the entry at `index`. An entry from before this process started gets the age of the first entry that this process
    /// appended.
    pub(crate) fn age(&self, index: u64) -> Duration {
        let spans = self.lock();
        let appended = spans.iter().rfind(|span| span.index <= index).map(|span| span.last);
        appended.or_else(|| spans.first().map(|span| span.first)).map_or(Duration::ZERO, |at| at.elapsed())
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Span>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn an_entry_after_a_quiet_hour_is_new_and_so_is_one_that_replaces_another() {
        let ages = EntryAges::default();
        ages.appended(5);
        advance(3_600 * SECOND).await;
        ages.appended(8);
        advance(SECOND).await;
        assert_eq!([2, 5, 7, 8].map(|index| ages.age(index).as_secs()), [3_601, 3_601, 3_601, 1]);
        ages.appended(7);
        assert_eq!([6, 7, 8].map(|index| ages.age(index).as_secs()), [3_601, 0, 0]);
    }

    #[tokio::test(start_paused = true)]
    async fn old_entries_keep_their_age_in_bounded_memory() {
        let (ages, entries) = (EntryAges::default(), 5_000);
        for index in 0..entries {
            ages.appended(index.into());
            advance(SECOND).await;
        }
        assert!(ages.lock().len() < limits::AGE_SPANS);
        for index in 0..entries {
            let (age, right) = (ages.age(index.into()), (entries - index) * SECOND);
            assert!(age <= right && age + right / limits::AGE_ERROR_PART >= right, "{age:?} for {right:?}");
        }
    }
}
