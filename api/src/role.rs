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
    /// Sets up and runs sales and their lines, reads, changes and cancels orders, sells at the box office. Nothing about members, keys, limits or backups.
    Merchant,
    /// Every call.
    Operator,
    /// Takes backups, and reads the cluster's status to find the nodes. A backup has every order.
    Backup,
    /// Sees what is on sale, sells at the box office, and finds an order. It cancels, changes and exports nothing.
    Door,
}

/// What a key allows at most: the roles that every client knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum KeyRole {
    /// All calls about orders, for the servers of a shop. Signs the tokens of buyers.
    Shop,
    /// All calls that only read, for dashboards and reports.
    Viewer,
    /// Every call.
    Operator,
}

impl AccessRole {
    /// The least [`KeyRole`] that allows all that this role does.
    pub fn at_most(self) -> KeyRole {
        match self {
            Self::Shop => KeyRole::Shop,
            Self::Viewer => KeyRole::Viewer,
            Self::Merchant | Self::Operator | Self::Backup | Self::Door => KeyRole::Operator,
        }
    }

    /// A key's `exact_role` and `newer_role`. Clients generated from an earlier `openapi.json` fail on a further word in the first.
    pub(crate) fn exact_and_newer(self) -> (Option<Self>, Option<Self>) {
        match self {
            Self::Shop | Self::Viewer | Self::Merchant | Self::Operator | Self::Backup => (Some(self), None),
            Self::Door => (None, Some(self)),
        }
    }
}

impl From<KeyRole> for AccessRole {
    fn from(role: KeyRole) -> Self {
        match role {
            KeyRole::Shop => Self::Shop,
            KeyRole::Viewer => Self::Viewer,
            KeyRole::Operator => Self::Operator,
        }
    }
}

/// Reads the role in an answer. That of a newer node is `None`, so that the rest of the answer can be read.
pub(crate) fn if_known<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<AccessRole>, D::Error> {
    serde_json::Value::deserialize(deserializer).map(|word| AccessRole::deserialize(word).ok())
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
        })
    }
}

impl fmt::Display for KeyRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        AccessRole::from(*self).fmt(f)
    }
}
