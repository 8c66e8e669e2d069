//! The option `--ca`.

use clap::Args;
use holdfast_client::Trust;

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

fn read(file: &str) -> Result<Trust, String> {
    let pem = holdfast_node_process::bounded_file::read_pem(file.as_ref()).map_err(|error| format!("the file cannot be read: {error}"))?;
    Trust::from_pem(&pem).map_err(|error| error.to_string())
}
