//! Prefetches into the processor's cache the memory that the next requests will write to.
//!
//! Each order is appended to six lists, and the memory after their ends is not cached. Stores complete in order, so one cache miss delays
//! all later stores.

use prefetch_index::prefetch_index;

use super::limits::PREFETCH_DISTANCE_BYTES;

const CACHE_LINE_BYTES: usize = 64;

/// Prefetches `bytes` of memory, starting `PREFETCH_DISTANCE_BYTES` after `written`. `T` must be no larger than a cache line. A prefetch is
/// only a hint, so a wrong address is harmless.
#[inline]
pub(super) fn prefetch_ahead<T>(written: &T, bytes: usize) {
    for offset in (0..bytes).step_by(CACHE_LINE_BYTES) {
        prefetch_index(std::slice::from_ref(written), (PREFETCH_DISTANCE_BYTES + offset) / size_of::<T>().max(1));
    }
}

/// Prefetches `bytes` of memory, starting at `first`. `T` must be no larger than a cache line.
#[inline]
pub(super) fn prefetch_from<T>(first: &T, bytes: usize) {
    for offset in (0..bytes).step_by(CACHE_LINE_BYTES) {
        prefetch_index(std::slice::from_ref(first), offset / size_of::<T>().max(1));
    }
}

/// Prefetches all `items`. `T` must be no larger than a cache line.
#[inline]
pub(super) fn prefetch_all<T>(items: &[T]) {
    for at in (0..items.len()).step_by(CACHE_LINE_BYTES / size_of::<T>()) {
        prefetch_index(items, at);
    }
}

/// Appends an item and prefetches the memory for later appends. `T` must be no larger than a cache line.
#[inline]
pub(super) fn append<T>(list: &mut Vec<T>, item: T) {
    if let Some(last) = list.last() {
        prefetch_ahead(last, size_of::<T>());
    }
    list.push(item);
}
