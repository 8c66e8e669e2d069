//! The requests that have just succeeded, each with its log index.
//!
//! A lagging node may refuse a repeated request, for example with `sold-out`, although the order exists. Such a refusal has a lower log
//! index than the recorded success, so the client knows that it must ask again.

use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, Hash, Hasher, RandomState};
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::time::Instant;

use crate::limits::{MAX_SUCCESSES, SUCCESS_KEPT};

/// A hash that identifies a request, and is the same when the request is repeated. If two different requests get the same hash, the only
/// harm is a needless retry of a refusal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Identity(u64);

#[derive(Debug, Default)]
pub(crate) struct Successes {
    hasher: RandomState,
    periods: Mutex<Periods>,
}

/// Successful requests in two generations, so that old ones can be forgotten all at once. `recent` has those since `rotated_at`, and
/// `older` those of the period before.
#[derive(Debug, Default)]
struct Periods {
    recent: Indexes,
    older: Indexes,
    rotated_at: Option<Instant>,
}

type Indexes = HashMap<Identity, u64, BuildHasherDefault<Prehashed>>;

/// A hasher that does no mixing, because an [`Identity`] is a keyed hash already.
#[derive(Default)]
struct Prehashed(u64);

impl Hasher for Prehashed {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = bytes.iter().fold(self.0, |hash, byte| hash.rotate_left(8) ^ u64::from(*byte));
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

impl Successes {
    pub(crate) fn identify(&self, request: impl Hash) -> Identity {
        Identity(self.hasher.hash_one(request))
    }

    pub(crate) fn note(&self, request: Identity, index: u64) {
        self.current().recent.insert(request, index);
    }

    /// The log index of a recent success.
    pub(crate) fn index_of(&self, request: Identity) -> Option<u64> {
        let periods = self.current();
        periods.recent.get(&request).or(periods.older.get(&request)).copied()
    }

    fn current(&self) -> MutexGuard<'_, Periods> {
        let mut periods = self.periods.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        let age = now - *periods.rotated_at.get_or_insert(now);
        if age >= SUCCESS_KEPT || periods.recent.len() >= MAX_SUCCESSES {
            let next = Indexes::with_capacity_and_hasher(periods.recent.len(), BuildHasherDefault::default());
            let recent = std::mem::replace(&mut periods.recent, next);
            periods.older = if age < 2 * SUCCESS_KEPT { recent } else { Indexes::default() };
            periods.rotated_at = Some(now);
        }
        periods
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_success_outlasts_one_period_and_not_two() {
        let successes = Successes::default();
        let (ours, other) = (successes.identify("a"), successes.identify("b"));
        successes.note(ours, 7);
        for kept in [Some(7), None] {
            successes.periods.lock().unwrap().rotated_at = Instant::now().checked_sub(SUCCESS_KEPT);
            assert_eq!((successes.index_of(ours), successes.index_of(other)), (kept, None));
        }
    }
}
