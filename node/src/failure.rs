//! The errors of a node as failures of a command.

use holdfast_node_cli::failure::Failure;
use holdfast_node_server::ServeError;

/// The failure with the error's sentence and exit code.
pub(crate) fn of_node(error: impl Into<ServeError>) -> Failure {
    let error = error.into();
    Failure::Node { sentence: error.to_string(), exit: error.exit() }
}
