//! The outcome of one request.

use super::answer::Answer;
use super::tally::{Times, Verdict};

/// The outcome of a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Outcome<'a> {
    /// The response; `None` if no valid response arrived.
    pub(super) answer: Option<Answer<'a>>,
    /// Whether something arrived that is not a valid answer.
    pub(super) is_invalid: bool,
    pub(super) times: Times,
    /// The id of the node.
    pub(super) node: u64,
}

impl Outcome<'_> {
    pub(super) fn verdict(&self) -> Verdict {
        if self.is_invalid { Verdict::Error } else { Verdict::of(self.answer.as_ref()) }
    }
}
