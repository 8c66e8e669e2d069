//! The access policy, and the command that replaces it.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{AuditAction, OperatorCommand, Who};
use crate::Command;
use crate::codec::written_as;

/// Maximum size of a policy, in bytes. `apply` checks this limit, so changing it requires a new level.
pub const MAX_POLICY_BYTES: usize = 60 << 10;

/// The access policy, which says which caller may make which request. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Policy {
    /// Incremented at each change. Zero if no policy was ever set.
    pub version: u64,
    /// The policy as a JSON document, which the nodes interpret.
    pub bytes: Arc<[u8]>,
}

impl Policy {
    /// Parses the refused buyers from the policy. `apply` depends on them, so changing this JSON field's name or form requires a new
    /// level.
    pub(crate) fn refused_buyers(&self) -> BTreeSet<Box<str>> {
        #[derive(Deserialize)]
        struct Document {
            refused_buyers: BTreeSet<Box<str>>,
        }
        serde_json::from_slice::<Document>(&self.bytes).map_or_default(|document| document.refused_buyers)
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
    /// The policy version that the author has read. The command is refused if the policy has changed since.
    pub if_version: u64,
    /// The new policy, 1 to [`MAX_POLICY_BYTES`].
    pub bytes: Vec<u8>,
    /// A description of the change for the audit log. The command must carry it, because the state does not interpret the bytes.
    pub action: AuditAction,
}

impl SetPolicy {
    /// Wraps this change in a log command with `who` as its author.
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
    /// The cluster's level is too low to have a policy.
    #[error("this cluster has no policy until its level is raised")]
    Level,
    /// The new policy is empty or too long.
    #[error("the policy would be empty, or longer than {MAX_POLICY_BYTES} bytes")]
    OutOfBounds,
    /// The policy changed since the author saw it.
    #[error("the policy has changed since it was read: its version is {version} now")]
    VersionStale {
        /// The current version.
        version: u64,
    },
}
