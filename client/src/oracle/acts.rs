//! The calls that the oracle records as an `Act` instead of a `Call`: partial cancels, calls about settings, retirements and erasures.

use holdfast_api::{Problem, ProblemKind};
use serde::Deserialize;

use super::answer::Answer;
use super::body::Line;
use super::names::Name;

/// One attempt at a partial cancel, a call about a setting, a retirement or an erasure. Its times are in microseconds, from the same clock
/// as the times of a [`Call`](super::Call).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Act {
    /// The time just before the request was sent.
    pub began_us: u64,
    /// The time when the whole response had been read, or the client gave up.
    pub ended_us: u64,
    /// The request.
    pub deed: Deed,
    /// The answer.
    pub outcome: Outcome,
}

/// What an [`Act`] requested.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Deed {
    /// A cancel of some units, sent with `any_age`. If the history records one partial return of an order, it must record all of them.
    CancelPart {
        /// The order.
        order: Name,
        /// The idempotency key. All its attempts have the same lines.
        key: Name,
        /// The units, with every SKU once.
        lines: Vec<Line>,
    },
    /// A change of one setting of the cluster. If a request changes several settings, record one `Act` for each.
    Set {
        /// Its name in the API, such as `cancel_window_ms`.
        setting: &'static str,
        /// The new value.
        value: u64,
    },
    /// A read of a setting.
    Show {
        /// Its name in the API.
        setting: &'static str,
        /// The value in the answer.
        value: u64,
    },
    /// The retirement of a SKU. The run must not order from a later SKU that reuses the name.
    Retire {
        /// The SKU.
        sku: Name,
    },
    /// An erasure.
    Erase {
        /// The buyer.
        buyer: Name,
    },
}

/// The answer to an [`Act`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// It was done at this log index, or earlier.
    Done(u64),
    /// This attempt certainly had no effect.
    Refused(ProblemKind),
    /// No answer, or one that leaves the outcome open.
    Unknown,
}

impl Act {
    /// A finished attempt.
    pub fn new(began_us: u64, ended_us: u64, deed: Deed, outcome: Outcome) -> Self {
        Self { began_us, ended_us, deed, outcome }
    }

    /// The log index by which it was done, if it was acknowledged.
    pub fn done_by(&self) -> Option<u64> {
        if let Outcome::Done(index) = self.outcome { Some(index) } else { None }
    }

    pub(super) fn may_have_had_effect(&self) -> bool {
        !matches!(self.outcome, Outcome::Refused(_))
    }
}

impl Outcome {
    /// Parses an answer, if there was one.
    pub fn of(answer: Option<Answer<'_>>) -> Self {
        #[derive(Deserialize)]
        struct Indexed {
            index: u64,
        }
        let read = |answer: Answer<'_>| {
            if answer.status == 200 {
                return Some(Self::Done(serde_json::from_slice::<Indexed>(answer.body).ok()?.index));
            }
            let kind = serde_json::from_slice::<Problem>(answer.body).ok()?.any_kind()?;
            kind.certainly_no_effect().then_some(Self::Refused(kind))
        };
        answer.and_then(read).unwrap_or(Self::Unknown)
    }
}
