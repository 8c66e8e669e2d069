//! Notices that callers still use a key which a rotation has replaced. When that key ends, they are locked out.
//!
//! Only a request that proves the key counts, so a stranger cannot raise the alarm. Neither can the holder of a key that was revoked.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use holdfast_api::Time;

use crate::limits::{KEY_USE_NOTED_EVERY_MS, REPLACED_USE_ENDS_MS, REPLACED_USE_LASTS_MS};
use crate::policy::{KeyEntry, PolicyDoc};

/// A replaced key that is still in use, after its end or in the second half of its grace. Its `Display` is the sentence for operators.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplacedKey {
    /// The key without its secret, such as `web.1`.
    pub name: Arc<str>,
    /// Its end.
    pub ends_at: Time,
    /// Whether its callers are refused.
    pub has_ended: bool,
}

/// The grace of a replaced key, and its latest run of uses. Threads may race, which moves a time by no more than the race lasts.
#[expect(clippy::struct_field_names, reason = "each names its unit")]
pub(crate) struct Grace {
    began_ms: u64,
    ends_ms: u64,
    first_use_ms: AtomicU64,
    last_use_ms: AtomicU64,
}

impl PolicyDoc {
    /// When a rotation replaced this key. None if none did, or if the key was revoked since.
    pub(crate) fn replaced_at(&self, entry: &KeyEntry) -> Option<u64> {
        let mut later = self.keys.iter().filter(|later| later.name == entry.name && later.number > entry.number);
        if entry.revoked {
            // A rotation without grace marks the key as revoked too, and ends it as it makes the next one.
            later.map(|later| later.created_ms).find(|created| entry.ends_ms == Some(*created))
        } else {
            entry.ends_ms.map(|ends| later.next().map_or(ends, |next| next.created_ms))
        }
    }
}

impl Grace {
    pub(crate) fn of(policy: &PolicyDoc, entry: &KeyEntry) -> Option<Self> {
        let (began_ms, ends_ms) = (policy.replaced_at(entry)?, entry.ends_ms?);
        Some(Self { began_ms, ends_ms, first_use_ms: AtomicU64::new(0), last_use_ms: AtomicU64::new(0) })
    }

    pub(crate) fn note_use(&self, now_ms: u64) {
        let last = self.last_use_ms.load(Relaxed);
        if now_ms.abs_diff(last) >= KEY_USE_NOTED_EVERY_MS {
            if now_ms.abs_diff(last) > REPLACED_USE_ENDS_MS || (last < self.ends_ms) != (now_ms < self.ends_ms) {
                self.first_use_ms.store(now_ms, Relaxed);
            }
            self.last_use_ms.store(now_ms, Relaxed);
        }
    }

    pub(crate) fn in_use(&self, name: &Arc<str>, now_ms: u64) -> Option<ReplacedKey> {
        let (first, last, has_ended) = (self.first_use_ms.load(Relaxed), self.last_use_ms.load(Relaxed), now_ms >= self.ends_ms);
        let lasts = last.saturating_sub(first) >= REPLACED_USE_LASTS_MS && now_ms.abs_diff(last) <= REPLACED_USE_ENDS_MS;
        let is_late = last >= if has_ended { self.ends_ms } else { self.began_ms.midpoint(self.ends_ms) };
        (lasts && is_late).then(|| ReplacedKey { name: Arc::clone(name), ends_at: Time(self.ends_ms), has_ended })
    }
}

impl fmt::Display for ReplacedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, ends_at, has_ended } = self;
        let state = if *has_ended { "ended" } else { "ends" };
        let harm = if *has_ended { "are refused" } else { "will be refused" };
        write!(
            f,
            "the replaced key {name} {state} at {ends_at}, and callers that still use it or its tokens {harm}: give them the new key. "
        )?;
        write!(f, "If they are not yours, run `holdfast key revoke {name}`")
    }
}
