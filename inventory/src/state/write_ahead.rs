//! Fetches the memory that the next requests will write to.
//!
//! An order is appended to six lists, whose ends no cache has. Stores complete in order, so one that waits holds up all later ones.

use prefetch_index::prefetch_index;

use super::limits::WRITE_AHEAD_BYTES;

const CACHE_LINE_BYTES: usize = 64;

/// Asks for `bytes` of memory some way behind `written`, which is at most a cache line long. A wrong guess has no effect.
#[inline]
pub(super) fn write_ahead<T>(written: &T, bytes: usize) {
    for offset in (0..bytes).step_by(CACHE_LINE_BYTES) {
        prefetch_index(std::slice::from_ref(written), (WRITE_AHEAD_BYTES + offset) / size_of::<T>().max(1));
    }
}

/// Asks for the memory of items that are at most a cache line long.
#[inline]
pub(super) fn prefetch_all<T>(items: &[T]) {
    for at in (0..items.len()).step_by(CACHE_LINE_BYTES / size_of::<T>()) {
        prefetch_index(items, at);
    }
}

/// Appends an item of at most a cache line.
#[inline]
pub(super) fn append<T>(list: &mut Vec<T>, item: T) {
    if let Some(last) = list.last() {
        write_ahead(last, size_of::<T>());
    }
    list.push(item);
}
