//! Why a node ends, and with which exit code.

use holdfast_node_listen::BindError;
use holdfast_node_process::exit::Exit;
use holdfast_raft::{Fatal, StartError};
use holdfast_storage::OpenError;
use thiserror::Error;

use crate::config::ConfigError;

/// Why a node did not start, or stopped by itself.
#[derive(Debug, Error)]
pub enum ServeError {
    /// An address could not be bound, or another error that a restart may fix.
    #[error("{0}")]
    Failed(String),
    /// The disk failed, or its data is damaged.
    #[error("{0}")]
    Disk(String),
    /// The data directory belongs to another node, or cannot be used as it is.
    #[error("{0}")]
    DataDirectory(String),
}

impl ServeError {
    /// The exit code for supervisors.
    pub fn exit(&self) -> Exit {
        match self {
            Self::Failed(_) => Exit::Failed,
            Self::Disk(_) => Exit::Disk,
            Self::DataDirectory(_) => Exit::DataDirectory,
        }
    }
}

impl From<OpenError> for ServeError {
    fn from(error: OpenError) -> Self {
        if error.refused() { Self::DataDirectory(error.to_string()) } else { Self::Disk(error.to_string()) }
    }
}

impl From<StartError> for ServeError {
    fn from(error: StartError) -> Self {
        if error.refused() { Self::DataDirectory(error.to_string()) } else { Self::Disk(error.to_string()) }
    }
}

impl From<BindError> for ServeError {
    fn from(error: BindError) -> Self {
        Self::Failed(error.to_string())
    }
}

impl From<ConfigError> for ServeError {
    fn from(error: ConfigError) -> Self {
        Self::Failed(error.to_string())
    }
}

impl From<Fatal> for ServeError {
    fn from(fatal: Fatal) -> Self {
        match fatal {
            Fatal::Fault(reason) => Self::Disk(reason),
            Fatal::Refused(reason) => Self::DataDirectory(reason),
        }
    }
}
