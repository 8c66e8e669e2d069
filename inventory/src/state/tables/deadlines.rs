//! Deadlines, in buckets of time. Each bucket is a list, and entries are never removed from its middle.
//!
//! A hold that was confirmed or extended leaves its old entry behind. The code that handles a due entry first checks the entry's record, so
//! a stale entry has no effect. It only costs a little memory until it is due.

use std::collections::BTreeMap;

use super::Shared;
use crate::state::limits::DEADLINE_CHUNK;
use crate::state::prefetch::append;
use crate::{Millis, Stamp};

/// The entries of one time bucket, in copy-on-write chunks. All chunks but the last are full until `pop_due` reaches them.
type Bucket<T> = Vec<Shared<Vec<T>>>;

/// Entries, such as order ids, sorted into time buckets by their deadline. `granule` is the width of a bucket in milliseconds.
#[derive(Clone)]
pub(in crate::state) struct Deadlines<T> {
    granule: u64,
    len: u64,
    buckets: BTreeMap<u64, Bucket<T>>,
}

impl<T: Copy> Deadlines<T> {
    pub(in crate::state) fn new(granule: Millis) -> Self {
        Self { granule: granule.0, len: 0, buckets: BTreeMap::new() }
    }

    pub(in crate::state) fn len(&self) -> u64 {
        self.len
    }

    pub(in crate::state) fn push(&mut self, due: Stamp, entry: T) {
        self.push_to(due.0 / self.granule, entry);
    }

    #[inline]
    fn push_to(&mut self, key: u64, entry: T) {
        self.len += 1;
        // Most new deadlines belong in the last bucket, so try that one first: it is found without a search.
        let bucket = match self.buckets.last_entry() {
            Some(last) if *last.key() == key => last.into_mut(),
            _ => self.buckets.entry(key).or_default(),
        };
        match bucket.last_mut() {
            Some(chunk) if chunk.len() < DEADLINE_CHUNK => append(Shared::make_mut(chunk), entry),
            _ => bucket.push(Shared::new(vec![entry])),
        }
    }

    /// Files an entry that is not due until [`unpark`](Self::unpark) is called with the same number. Its bucket is beyond every time.
    pub(in crate::state) fn park(&mut self, number: u32, entry: T) {
        self.push_to(parked(number), entry);
    }

    /// Makes the entries that were parked under this number due at `due`. Moves one pointer for each chunk.
    pub(in crate::state) fn unpark(&mut self, number: u32, due: Stamp) {
        if let Some(chunks) = self.buckets.remove(&parked(number)) {
            self.buckets.entry(due.0 / self.granule).or_default().extend(chunks);
        }
    }

    /// Makes all deadlines earlier by `by`, rounded down to a multiple of the bucket width.
    pub(in crate::state) fn set_back(&mut self, by: Millis) {
        for (bucket, chunks) in std::mem::take(&mut self.buckets) {
            self.buckets.entry(bucket.saturating_sub(by.0 / self.granule)).or_default().extend(chunks);
        }
    }

    /// Whether the time bucket that contains `due` lies entirely before `clock`, so that `pop_due` may return its entries.
    pub(in crate::state) fn is_due(&self, due: Stamp, clock: Stamp) -> bool {
        due.0 / self.granule < clock.0 / self.granule
    }

    /// If the oldest bucket is entirely in the past, removes and returns the entry that was added to it last.
    pub(in crate::state) fn pop_due(&mut self, clock: Stamp) -> Option<T> {
        let mut oldest = self.buckets.first_entry()?;
        if *oldest.key() >= clock.0 / self.granule {
            return None;
        }
        let bucket = oldest.get_mut();
        let chunk = Shared::make_mut(bucket.last_mut()?);
        let entry = chunk.pop();
        self.len -= u64::from(entry.is_some());
        if chunk.is_empty() {
            bucket.pop();
        }
        if bucket.is_empty() {
            oldest.remove();
        }
        entry
    }

    /// First stamp at which [`Deadlines::pop_due`] returns an entry.
    pub(in crate::state) fn next(&self) -> Option<Stamp> {
        let (&bucket, _) = self.buckets.first_key_value()?;
        Some(Stamp(bucket.saturating_add(1).saturating_mul(self.granule)))
    }

    /// An upper bound on how long the oldest entry has been past its deadline. Zero unless its whole time bucket is in the past.
    pub(in crate::state) fn lag(&self, clock: Stamp) -> Millis {
        match self.buckets.first_key_value() {
            Some((&bucket, _)) if bucket < clock.0 / self.granule => clock - Stamp(bucket * self.granule),
            _ => Millis(0),
        }
    }

    pub(in crate::state) fn bucket_keys(&self) -> impl Iterator<Item = (u64, usize)> {
        self.buckets.iter().map(|(&bucket, chunks)| (bucket, chunks.len()))
    }

    pub(in crate::state) fn chunk(&self, bucket: u64, at: usize) -> Option<&[T]> {
        self.buckets.get(&bucket)?.get(at).map(|chunk| chunk.as_slice())
    }

    /// Appends a chunk of entries from a snapshot to a time bucket. Returns false if the chunk is empty.
    pub(in crate::state) fn push_chunk(&mut self, bucket: u64, entries: Vec<T>) -> bool {
        if entries.is_empty() {
            return false;
        }
        self.len += entries.len() as u64;
        self.buckets.entry(bucket).or_default().push(Shared::new(entries));
        true
    }
}

fn parked(number: u32) -> u64 {
    u64::MAX - u64::from(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_come_out_once_their_granule_is_past_and_not_before() {
        let mut due = Deadlines::new(Millis(50));
        (0..1_200_u64).for_each(|n| due.push(Stamp(1_000 + n % 50), n));
        due.push(Stamp(1_050), 9_999);
        assert_eq!((due.next(), due.pop_due(Stamp(1_049))), (Some(Stamp(1_050)), None));
        assert_eq!(due.lag(Stamp(1_060)), Millis(60));
        let mut swept = Vec::new();
        while let Some(n) = due.pop_due(Stamp(1_050)) {
            swept.push(n);
        }
        swept.sort_unstable();
        assert_eq!(swept, (0..1_200).collect::<Vec<_>>());
        assert_eq!((due.next(), due.lag(Stamp(1_060))), (Some(Stamp(1_100)), Millis(0)));
    }

    #[test]
    fn a_deadline_at_the_end_of_time_is_never_due() {
        let mut due = Deadlines::new(Millis(50));
        due.push(Stamp(u64::MAX), 1);
        assert_eq!(due.pop_due(Stamp(u64::MAX)), None);
    }
}
