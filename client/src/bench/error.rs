//! Errors of a run.

use thiserror::Error;

use crate::ClientError;

/// Why a run could not start or had to end.
#[derive(Debug, Error)]
pub enum BenchError {
    /// A call that is not part of the measured load failed, such as the creation of a SKU.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The cluster cannot serve. Nothing was sent.
    #[error("the cluster is not ready, and nothing was sent: {0}")]
    NotReady(String),
    /// The load generator failed.
    #[error("the load generator failed: {0}")]
    Generator(String),
}
