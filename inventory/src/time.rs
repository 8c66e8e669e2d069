//! The types for time in the replicated state and in the Desk. Neither of them reads a clock: the time is always passed in.

use std::fmt;
use std::ops::{Add, Sub};

use serde::{Deserialize, Serialize};

/// Cluster time of a log entry: milliseconds since 1970-01-01 UTC by the leader's cluster clock, which follows the wall clocks of a
/// majority of the voters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Stamp(pub u64);

/// A duration in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Millis(pub u64);

/// A node's monotonic time: microseconds since its process started. Meaningless on other nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MonotonicTime(pub u64);

impl Add<Millis> for Stamp {
    type Output = Stamp;

    /// Saturates at the maximum stamp, so a deadline that would overflow never passes.
    fn add(self, rhs: Millis) -> Stamp {
        Stamp(self.0.saturating_add(rhs.0))
    }
}

impl Sub for Stamp {
    type Output = Millis;

    /// Saturates at zero.
    fn sub(self, rhs: Stamp) -> Millis {
        Millis(self.0.saturating_sub(rhs.0))
    }
}

impl Stamp {
    /// This stamp minus `millis`. Saturates at zero. The maximum stamp, which means "never", stays unchanged.
    #[must_use]
    pub(crate) fn before(self, millis: Millis) -> Stamp {
        if self.0 == u64::MAX { self } else { Stamp(self.0.saturating_sub(millis.0)) }
    }
}

impl MonotonicTime {
    /// This moment plus `millis`.
    #[must_use]
    pub fn after(self, millis: Millis) -> MonotonicTime {
        MonotonicTime(self.0.saturating_add(millis.0.saturating_mul(1000)))
    }

    /// Milliseconds from `earlier` to this moment, rounded down; zero if `earlier` is later.
    pub fn since(self, earlier: MonotonicTime) -> Millis {
        Millis(self.0.saturating_sub(earlier.0) / 1000)
    }
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Display for Millis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ms", self.0)
    }
}
