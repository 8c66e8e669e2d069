//! The policy, and what changes it.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{Deed, OperatorCommand, Who};
use crate::Command;
use crate::codec::written_as;

/// Longest policy, in bytes. `apply` reads it, so a changed one needs a new level.
pub const MAX_POLICY_BYTES: usize = 60 << 10;

/// Who may ask what. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Policy {
    /// Counts the changes. Zero: there was none yet.
    pub version: u64,
    /// A document that the nodes read.
    pub bytes: Arc<[u8]>,
}

impl Policy {
    /// The buyers whom the document refuses. `apply` decides by them, so the name and the form of this field change only with a level.
    pub(crate) fn refused_buyers(&self) -> BTreeSet<Box<str>> {
        #[derive(Deserialize)]
        struct Document {
            refused_buyers: BTreeSet<Box<str>>,
        }
        serde_json::from_slice::<Document>(&self.bytes).map(|document| document.refused_buyers).unwrap_or_default()
    }
}

/// The serialized form of [`Policy`], in snapshots.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Policy")]
struct PolicyV1 {
    version: u64,
    bytes: Arc<[u8]>,
}

written_as!(Policy, PolicyV1);

/// Replace the policy. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetPolicy {
    /// The version that the author has seen. Refused if there is another by now.
    pub if_version: u64,
    /// The new policy, 1 to [`MAX_POLICY_BYTES`].
    pub bytes: Vec<u8>,
    /// What it changes, for history: the state cannot read the bytes.
    pub deed: Deed,
}

impl SetPolicy {
    /// The command, given by `who`.
    pub fn by(self, who: Who) -> Command<'static> {
        Command::By { who, command: Box::new(OperatorCommand::SetPolicy(self)) }
    }
}

/// Outcome of [`SetPolicy`] that was not refused. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PolicySet {
    /// The version of the new policy.
    pub version: u64,
}

/// Why a policy was refused. It had no effect. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum PolicyRefusal {
    /// The cluster's level has no policy.
    #[error("this cluster has no policy until its level is raised")]
    Level,
    /// It is empty or too long.
    #[error("the policy would be empty, or longer than {MAX_POLICY_BYTES} bytes")]
    OutOfBounds,
    /// The policy changed since the author saw it.
    #[error("the policy has changed since it was read: its version is {version} now")]
    VersionStale {
        /// The current version.
        version: u64,
    },
}
