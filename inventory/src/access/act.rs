//! An act as history keeps it. Its texts are replicated: all builds of a level write the same.

use std::fmt;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::PolicyRefusal;
use crate::{CommandOutcome, MemberRefusal, SkuRefusal, UpkeepRefusal};

/// Longest name of an author, in bytes.
pub const MAX_WHO_BYTES: usize = 64;

/// Longest text of a [`Deed`], in bytes. An act fits a page of the order log.
pub const MAX_DEED_BYTES: usize = 1_000;

/// The author of a command. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Who(Box<str>);

impl Who {
    /// Keeps the first [`MAX_WHO_BYTES`] of a name.
    pub fn new(name: &str) -> Self {
        Self(cut(name, MAX_WHO_BYTES))
    }

    /// A caller whom nobody asked for a name.
    pub fn anyone() -> Self {
        Self::new("anyone")
    }

    /// The name.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Who {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// What an operator did, in the words of the command line. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deed {
    /// The command, such as `sku adjust`.
    pub what: Box<str>,
    /// The SKU, member or key that it is about; empty if there is none.
    pub on: Box<str>,
    /// What else it says.
    pub detail: Box<str>,
}

impl Deed {
    /// Keeps the first [`MAX_DEED_BYTES`] of each text.
    pub fn new(what: &str, on: &str, detail: &str) -> Self {
        let [what, on, detail] = [what, on, detail].map(|text| cut(text, MAX_DEED_BYTES));
        Self { what, on, detail }
    }
}

/// The deed in one line, such as `sku adjust tee: -5, broken`.
impl fmt::Display for Deed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.what)?;
        if !self.on.is_empty() {
            write!(f, " {}", self.on)?;
        }
        if self.detail.is_empty() { Ok(()) } else { write!(f, ": {}", self.detail) }
    }
}

fn cut(text: &str, most: usize) -> Box<str> {
    text[..text.floor_char_boundary(most)].into()
}

/// A command of an operator that was applied. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Act {
    /// Who gave it.
    pub who: Who,
    /// What it was.
    pub deed: Deed,
    /// What came of it.
    pub result: ActResult,
}

/// What came of an act. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ActResult {
    /// It was carried out.
    Done,
    /// All was so already, or the command repeats an earlier one.
    Unchanged,
    /// It was refused.
    Refused(ActRefusal),
}

/// Why an act was refused. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum ActRefusal {
    /// A command on a SKU.
    #[error(transparent)]
    Sku(SkuRefusal),
    /// A command on a member record.
    #[error(transparent)]
    Member(MemberRefusal),
    /// A change of the policy.
    #[error(transparent)]
    Policy(PolicyRefusal),
    /// A change of the parameters, an erasure, the note of a backup, or a new plan.
    #[error(transparent)]
    Upkeep(UpkeepRefusal),
}

impl ActResult {
    /// The result of an act with this outcome. `is_so` says that the state was as wanted before.
    pub(crate) fn of(outcome: &CommandOutcome, is_so: bool) -> Self {
        match outcome {
            CommandOutcome::Sku(Err(refusal)) => Self::Refused(ActRefusal::Sku(*refusal)),
            CommandOutcome::Member(Err(refusal)) => Self::Refused(ActRefusal::Member(*refusal)),
            CommandOutcome::Policy(Err(refusal)) => Self::Refused(ActRefusal::Policy(*refusal)),
            CommandOutcome::Upkeep(Err(refusal)) => Self::Refused(ActRefusal::Upkeep(*refusal)),
            CommandOutcome::Upkeep(Ok(done)) if !done.changed => Self::Unchanged,
            CommandOutcome::Sku(Ok(done)) if done.replayed => Self::Unchanged,
            CommandOutcome::Member(Ok(done)) if !done.changed => Self::Unchanged,
            _ if is_so => Self::Unchanged,
            _ => Self::Done,
        }
    }

    /// Why it was refused, if it was.
    pub fn refusal(self) -> Option<ActRefusal> {
        match self {
            Self::Refused(refusal) => Some(refusal),
            Self::Done | Self::Unchanged => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_texts_are_cut_between_characters() {
        let name = format!("{}é", "x".repeat(MAX_WHO_BYTES - 1));
        assert_eq!(Who::new(&name).as_str(), "x".repeat(MAX_WHO_BYTES - 1));
        assert_eq!(Deed::new("a", &"é".repeat(MAX_DEED_BYTES), "").on.len(), MAX_DEED_BYTES);
    }
}
