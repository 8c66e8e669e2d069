//! An entry of the audit log. Its texts are replicated state, so all builds must write the same texts at a given level.

use std::fmt;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::PolicyRefusal;
use crate::{CommandOutcome, MemberRefusal, SkuRefusal, UpkeepRefusal};

/// Maximum length of a `Who`, the name of the caller who issued a command, in bytes.
pub const MAX_WHO_BYTES: usize = 64;

/// Maximum length of each text in an [`AuditAction`], in bytes, so that an audit entry fits into one page of the order log.
pub const MAX_ACTION_BYTES: usize = 1_000;

/// The name of the caller who issued a command. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Who(Box<str>);

impl Who {
    /// Creates an author from a name, truncated to [`MAX_WHO_BYTES`].
    pub fn new(name: &str) -> Self {
        Self(cut(name, MAX_WHO_BYTES))
    }

    /// The author that is recorded for an unauthenticated caller.
    pub fn anyone() -> Self {
        Self::new("anyone")
    }

    /// The author's name, as the audit log shows it.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Who {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The description of an operator's command in the audit log, in the words of the command line. The serialized layout is frozen: never
/// add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditAction {
    /// The command, such as `sku adjust`.
    pub what: Box<str>,
    /// The SKU, member or key that the command affects; empty if there is none.
    pub on: Box<str>,
    /// The command's remaining arguments as text, such as `-5, broken`.
    pub detail: Box<str>,
}

impl AuditAction {
    /// Creates a description, with each text truncated to [`MAX_ACTION_BYTES`].
    pub fn new(what: &str, on: &str, detail: &str) -> Self {
        let [what, on, detail] = [what, on, detail].map(|text| cut(text, MAX_ACTION_BYTES));
        Self { what, on, detail }
    }
}

/// Formats the description as one line, such as `sku adjust tee: -5, broken`.
impl fmt::Display for AuditAction {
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

/// An audit entry: an operator's command that was applied, with its author and result. The serialized layout is frozen: never add a
/// field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditEntry {
    /// The operator who issued the command.
    pub who: Who,
    /// The description of the command.
    pub action: AuditAction,
    /// Whether the command was carried out, changed nothing, or was refused.
    pub result: AuditResult,
}

/// The result of a command, as the audit log records it. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AuditResult {
    /// The command was carried out.
    Done,
    /// The command changed nothing: the state was already as requested, or the command repeats an earlier one.
    Unchanged,
    /// The command was refused for this reason.
    Refused(AuditRefusal),
}

/// Why an audited command was refused. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum AuditRefusal {
    /// A command on a SKU was refused.
    #[error(transparent)]
    Sku(SkuRefusal),
    /// A command on a member record was refused.
    #[error(transparent)]
    Member(MemberRefusal),
    /// A change of the access policy was refused.
    #[error(transparent)]
    Policy(PolicyRefusal),
    /// A maintenance command was refused, such as a change of parameters, an erasure, the record of a backup, or a new seat plan.
    #[error(transparent)]
    Upkeep(UpkeepRefusal),
}

impl AuditResult {
    /// Converts a command's outcome into the result for the audit log. `is_so` means that the state was already as requested.
    pub(crate) fn of(outcome: &CommandOutcome, is_so: bool) -> Self {
        match outcome {
            CommandOutcome::Sku(Err(refusal)) => Self::Refused(AuditRefusal::Sku(*refusal)),
            CommandOutcome::Member(Err(refusal)) => Self::Refused(AuditRefusal::Member(*refusal)),
            CommandOutcome::Policy(Err(refusal)) => Self::Refused(AuditRefusal::Policy(*refusal)),
            CommandOutcome::Upkeep(Err(refusal)) => Self::Refused(AuditRefusal::Upkeep(*refusal)),
            CommandOutcome::Upkeep(Ok(done)) if !done.changed => Self::Unchanged,
            CommandOutcome::Sku(Ok(done)) if done.replayed => Self::Unchanged,
            CommandOutcome::Member(Ok(done)) if !done.changed => Self::Unchanged,
            _ if is_so => Self::Unchanged,
            _ => Self::Done,
        }
    }

    /// The reason for the refusal, or `None` if the command was not refused.
    pub fn refusal(self) -> Option<AuditRefusal> {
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
        assert_eq!(AuditAction::new("a", &"é".repeat(MAX_ACTION_BYTES), "").on.len(), MAX_ACTION_BYTES);
    }
}
