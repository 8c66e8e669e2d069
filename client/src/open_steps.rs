//! Remembers the *open* attempts of finished calls: those that got no definite response, and may still take effect.
//!
//! Without this, a confirm that is repeated after an unknown outcome could report `hold-expired` while its first attempt may still succeed.
//! An order whose draft is rebuilt with the same idempotency key could report `sold-out`.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::fate::{Effect, Fate};
use crate::limits::MAX_OPEN_STEPS;
use crate::successes::Identity;

/// Until which cluster time each request may still take effect.
#[derive(Debug, Default)]
pub(crate) struct OpenSteps(Mutex<HashMap<Identity, u64>>);

/// What `OpenSteps` had stored for a request when a call began: the cluster time until which earlier, unanswered attempts may take effect.
#[derive(Clone, Copy)]
pub(crate) struct Recalled {
    request: Identity,
    until: Option<u64>,
}

/// Tracks a request's unanswered attempts during a call. Dropping this saves them in `OpenSteps`, even if the call was cancelled.
pub(crate) struct Tracked<'a> {
    pub(crate) fate: &'a mut Fate,
    recalled: Recalled,
    all: &'a OpenSteps,
}

impl OpenSteps {
    pub(crate) fn track<'a>(&'a self, request: Identity, fate: &'a mut Fate) -> Tracked<'a> {
        Tracked { recalled: self.recall(request, fate), fate, all: self }
    }

    /// Adds the open attempts of earlier calls to `fate`.
    pub(crate) fn recall(&self, request: Identity, fate: &mut Fate) -> Recalled {
        let until = self.locked().get(&request).copied();
        if until.is_some() {
            fate.note_sent(Effect::Bounded, until);
        }
        Recalled { request, until }
    }

    /// Saves the deadline of a finished call's unanswered attempts, or forgets the request if `fate` has no deadline.
    pub(crate) fn keep(&self, recalled: Recalled, fate: Fate) {
        if fate.until_ms() == recalled.until {
            return;
        }
        let mut all = self.locked();
        let Some(until) = fate.until_ms() else {
            // Keep the entry if it has changed: a concurrent call has then recorded a later attempt.
            if all.get(&recalled.request).copied() == recalled.until {
                all.remove(&recalled.request);
            }
            return;
        };
        if all.len() >= MAX_OPEN_STEPS {
            let mut ends: Vec<u64> = all.values().copied().collect();
            let middle = *ends.select_nth_unstable(MAX_OPEN_STEPS / 2).1;
            all.retain(|_, end| *end > middle);
        }
        all.entry(recalled.request).and_modify(|end| *end = until.max(*end)).or_insert(until);
    }

    fn locked(&self) -> MutexGuard<'_, HashMap<Identity, u64>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Tracked<'_> {
    fn drop(&mut self) {
        self.all.keep(self.recalled, *self.fate);
    }
}
