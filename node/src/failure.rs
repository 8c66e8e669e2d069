//! The errors of a node as failures of a command.

use holdfast_node_cli::failure::Failure;
use holdfast_node_server::ServeError;
use holdfast_raft::ReplayError;

/// The failure with the error's sentence and exit code.
pub(crate) fn of_node(error: impl Into<ServeError>) -> Failure {
    let error = error.into();
    Failure::Node { sentence: error.to_string(), exit: error.exit() }
}

/// The error of a node that would start on the same directory.
pub(crate) fn of_replay(error: ReplayError) -> ServeError {
    match error {
        ReplayError::Open(error) => error.into(),
        ReplayError::Start(error) => error.into(),
        other => ServeError::Disk(other.to_string()),
    }
}
