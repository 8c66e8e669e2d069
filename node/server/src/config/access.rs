//! `[access]`: authentication of callers.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// Who may ask.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AccessSection {
    /// File with the secret from which all keys are made, relative to the configuration file. The same on all nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret_file: Option<PathBuf>,
    /// Whether this node asks for keys whatever the cluster's mode is.
    pub required: bool,
}
