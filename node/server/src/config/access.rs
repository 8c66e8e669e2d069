//! `[access]`: authentication of callers.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// Authentication of callers: the secret behind the API keys, and whether this node always requires a key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AccessSection {
    /// File with the access secret, from which all API keys are derived. The path is relative to the configuration file. All nodes need the
    /// same secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret_file: Option<PathBuf>,
    /// Whether this node always requires API keys, even if the cluster's access mode is `open` or `observe`.
    pub required: bool,
}
