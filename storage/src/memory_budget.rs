//! Shrinks caches and buffers on a small machine. No format depends on their sizes, so each start may choose others.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::limits::{FULL_MEMORY_BYTES, FULL_PACKING, LEAST_MEMORY_BYTES, Packing};

static OF_PROCESS: AtomicU64 = AtomicU64::new(FULL_MEMORY_BYTES);

/// The memory for which caches and buffers are sized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemoryBudget(u64);

impl MemoryBudget {
    /// The budget of a node that may take this much memory.
    pub fn of(bytes: u64) -> Self {
        Self(bytes.clamp(LEAST_MEMORY_BYTES, FULL_MEMORY_BYTES))
    }

    /// The budget of this process. It is the full one until [`adopt`](Self::adopt) is called.
    pub fn current() -> Self {
        Self(OF_PROCESS.load(Ordering::Relaxed))
    }

    /// Applies this budget to the stores that the process opens from now on.
    pub fn adopt(self) {
        OF_PROCESS.store(self.0, Ordering::Relaxed);
    }

    /// Scales a size that suits a large machine.
    pub fn fit(self, full: u64) -> u64 {
        u64::try_from(u128::from(full) * u128::from(self.0) / u128::from(FULL_MEMORY_BYTES)).unwrap_or(full)
    }

    pub(crate) fn fit_usize(self, full: usize) -> usize {
        usize::try_from(self.fit(full as u64)).unwrap_or(full)
    }

    /// The bounds of volumes keep their proportions. Otherwise the sealer could merge what it has just split, for ever.
    pub(crate) fn packing(self) -> Packing {
        Packing {
            set_keys: self.fit_usize(FULL_PACKING.set_keys),
            volume_bytes: self.fit(FULL_PACKING.volume_bytes),
            volume_keys: self.fit_usize(FULL_PACKING.volume_keys),
            adopted_keys: self.fit_usize(FULL_PACKING.adopted_keys),
            merged_bytes: self.fit(FULL_PACKING.merged_bytes),
            ..FULL_PACKING
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_shrink_with_the_memory_down_to_a_sixteenth() {
        assert_eq!([u64::MAX, 3 << 30, 1 << 30, 0].map(|bytes| MemoryBudget::of(bytes).fit(4_800)), [4_800, 4_800, 1_600, 300]);
        assert_eq!(format!("{:?}", MemoryBudget::current().packing()), format!("{FULL_PACKING:?}"));
    }
}
