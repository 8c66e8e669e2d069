//! The open attempts of calls that have no draft to remember them, such as a confirm.
//!
//! Without this, a confirm that is repeated after an unknown outcome could report `hold-expired` while its first attempt may still succeed.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::fate::Fate;
use crate::limits::MAX_OPEN_STEPS;
use crate::successes::Identity;

/// Until which cluster time each request may still take effect.
#[derive(Debug, Default)]
pub(crate) struct OpenSteps(Mutex<HashMap<Identity, u64>>);

/// The fate of one request during a call. It is kept when this is dropped, so also if the call is.
pub(crate) struct Tracked<'a> {
    pub(crate) fate: Fate,
    before: Fate,
    request: Identity,
    all: &'a OpenSteps,
}

impl OpenSteps {
    pub(crate) fn track(&self, request: Identity) -> Tracked<'_> {
        let fate = self.locked().get(&request).map_or(Fate::Settled, |until| Fate::OpenUntil(*until));
        Tracked { fate, before: fate, request, all: self }
    }

    fn locked(&self) -> MutexGuard<'_, HashMap<Identity, u64>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Tracked<'_> {
    fn drop(&mut self) {
        if self.fate == self.before {
            return;
        }
        let mut all = self.all.locked();
        let Some(until) = self.fate.until_ms() else {
            // A call that ran at the same time may have left a later attempt.
            if all.get(&self.request).copied() == self.before.until_ms() {
                all.remove(&self.request);
            }
            return;
        };
        if all.len() >= MAX_OPEN_STEPS {
            let mut ends: Vec<u64> = all.values().copied().collect();
            let middle = *ends.select_nth_unstable(MAX_OPEN_STEPS / 2).1;
            all.retain(|_, end| *end > middle);
        }
        all.entry(self.request).and_modify(|end| *end = until.max(*end)).or_insert(until);
    }
}
