//! Errors of a configuration.

use std::io;
use std::path::PathBuf;

use thiserror::Error;

/// Why a configuration was refused, with file, key and reason.
#[derive(Debug, Error)]
pub enum ConfigError {
    /// The file could not be read.
    #[error("{}: cannot be read: {source}", file.display())]
    Unreadable {
        /// The path of the configuration file.
        file: PathBuf,
        /// Error of the operating system.
        source: io::Error,
    },
    /// A key is unknown, or its value is not allowed.
    #[error("{}: {key}: {reason}", file.display())]
    Refused {
        /// The path of the configuration file.
        file: PathBuf,
        /// The key, such as `raft.heartbeat_ms` or `members[1].peer`.
        key: String,
        /// What is wrong, and which values are allowed.
        reason: String,
    },
    /// A node would listen off loopback without protection.
    #[error("{}: other machines can reach {address}, so the node needs\n  * {}", file.display(), missing.join("\n  * "))]
    Exposed {
        /// The path of the configuration file.
        file: PathBuf,
        /// An address that is not on loopback.
        address: String,
        /// Each missing protection, and how to add it.
        missing: Vec<&'static str>,
    },
}

/// A configuration key that was refused, and the reason. `in_file` adds the file's name.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Flaw {
    pub(super) key: String,
    pub(super) reason: String,
}

impl Flaw {
    pub(super) fn new(key: impl Into<String>, reason: impl Into<String>) -> Self {
        Self { key: key.into(), reason: reason.into() }
    }

    pub(super) fn in_file(self, file: impl Into<PathBuf>) -> ConfigError {
        ConfigError::Refused { file: file.into(), key: self.key, reason: self.reason }
    }
}
