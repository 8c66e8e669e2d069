//! The roles of keys.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

/// What a key allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AccessRole {
    /// All calls about orders, for the servers of a shop. Signs the tokens of buyers.
    Shop,
    /// All calls that only read, for dashboards and reports.
    Viewer,
    /// Sets up and runs sales and their queues, reads, changes and cancels orders, sells at the box office. Nothing about members, keys, limits or backups.
    Merchant,
    /// Every call.
    Operator,
    /// Takes backups, and reads the cluster's status to find the nodes. A backup has every order.
    Backup,
    /// Sees what is on sale, sells at the box office, and finds an order. It cancels, changes and exports nothing.
    Door,
    /// The role of a newer node that this build does not know. Only answers have it.
    #[serde(skip_deserializing)]
    Unknown,
}

/// Reads the role in an answer. That of a newer node is `None`, so that the rest of the answer can be read.
pub(crate) fn if_known<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<AccessRole>, D::Error> {
    serde_json::Value::deserialize(deserializer).map(|word| AccessRole::deserialize(word).ok())
}

/// Like [`if_known`], for an answer that always has a role.
pub(crate) fn or_unknown<'de, D: Deserializer<'de>>(deserializer: D) -> Result<AccessRole, D::Error> {
    if_known(deserializer).map(|role| role.unwrap_or(AccessRole::Unknown))
}

impl fmt::Display for AccessRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Shop => "shop",
            Self::Viewer => "viewer",
            Self::Merchant => "merchant",
            Self::Operator => "operator",
            Self::Backup => "backup",
            Self::Door => "door",
            Self::Unknown => "unknown",
        })
    }
}
