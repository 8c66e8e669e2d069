//! The option `--ca`.

use std::io;

use clap::Args;
use holdfast_client::{ClientError, Trust};
use thiserror::Error;

/// Why the file of `--ca` is refused.
#[derive(Debug, Error)]
enum CaError {
    #[error("the file cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    #[error(transparent)]
    Invalid(#[from] ClientError),
}

#[allow(missing_docs, reason = "clap would show them as help")]
#[derive(Clone, Debug, Args)]
pub struct Ca {
    /// PEM file of the authority that signed the nodes' certificates, for https addresses. Default: the system's authorities.
    #[arg(long, env = "HOLDFAST_CA", value_name = "FILE", value_parser = read)]
    ca: Option<Trust>,
}

impl Ca {
    /// The authorities that the client trusts.
    pub fn trust(&self) -> Trust {
        self.ca.clone().unwrap_or_default()
    }
}

fn read(file: &str) -> Result<Trust, CaError> {
    let pem = holdfast_node_process::bounded_file::read_pem(file.as_ref())?;
    Ok(Trust::from_pem(&pem)?)
}
