//! Why a node ends, and with which exit code.

use holdfast_node_listen::BindError;
use holdfast_node_process::exit::Exit;
use holdfast_raft::{Fatal, StartError};
use holdfast_storage::OpenError;
use thiserror::Error;

use crate::config::ConfigError;

/// The advice in the Raft layer's error for a node that is not a member. `of_founder` replaces this text.
const OWN_CONFIGURATION: &str = "give it the configuration of its own cluster";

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

    /// Adapts the error of a start with `--bootstrap`. The Raft layer assumes that an unknown founder belongs to another cluster, but the
    /// operator may have meant `--join`.
    pub(crate) fn of_founder(self) -> Self {
        let way_out = format!("to add it, start it with --join instead of --bootstrap. Otherwise {OWN_CONFIGURATION}");
        match self {
            Self::DataDirectory(text) => Self::DataDirectory(text.replace(OWN_CONFIGURATION, &way_out)),
            other => other,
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
            Fatal::Stuck(reason) => Self::Failed(reason),
            Fatal::Fault(reason) => Self::Disk(reason),
            Fatal::Refused(reason) => Self::DataDirectory(reason),
        }
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::NodeId;

    use super::*;

    #[test]
    fn a_late_founder_is_told_to_join() {
        assert!(include_str!("../../../raft/src/members/hello.rs").contains(OWN_CONFIGURATION), "consensus has other words now");
        let refused = |reason: &str| ServeError::from(StartError::Refused { by: NodeId(1), reason: reason.into() }).of_founder();
        let late = refused(OWN_CONFIGURATION);
        assert!(late.to_string().contains("--join instead of --bootstrap") && matches!(late.exit(), Exit::DataDirectory), "{late}");
        assert!(!refused("the cluster knows this node with another disk").to_string().contains("--join"));
    }
}
