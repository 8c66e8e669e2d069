//! `holdfast setup`: does what an operator would type, from the files of `init` or `enroll` to nodes that sell under systemd.
//!
//! Every machine is checked before any is changed. Each step can be repeated, so the same command completes a run that was broken off.
//!
//! | file | holds |
//! |---|---|
//! | `found` | a new cluster, with its backup |
//! | `join` | further nodes, and replacements |
//! | `machine` | runs `holdfast install`, here or through SSH |

mod found;
mod join;
mod machine;

use std::path::PathBuf;

use clap::Args;
use holdfast_client::{Client, ClientConfig};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::limits::{MEMBER_ATTEMPT, MEMBER_RETRY_FOR};
use holdfast_node_server::limits::MAX_VOTERS;
use tokio::time::{sleep, timeout};

use super::authority::Life;
use super::host::Host;
use super::top::Top;
use super::{DEFAULT_FOLDER, Naming};
use crate::limits::{SETUP_PAUSE, SETUP_STEP_WITHIN};

/// Set up a cluster on one or more machines: keys, TLS, services and a continuous backup. Or add machines to it while it sells.
///
/// Each machine needs the package. It reaches other machines with `ssh`. It writes the folder that `holdfast init` writes, or uses that folder
/// if it has the same hosts. Repeat the command to complete a run that has failed.
#[derive(Debug, Args)]
pub(crate) struct SetupArgs {
    /// Name or IP address of each machine, with a port as for `holdfast init`. Callers and the other machines must reach it there.
    #[arg(value_name = "HOST", required = true, num_args = 1..=MAX_VOTERS)]
    hosts: Vec<Host>,
    /// Add the machines to the running cluster of the folder.
    #[arg(long, conflicts_with_all = ["name", "also"])]
    join: bool,
    /// Let the new nodes vote, once all of them have the log.
    #[arg(long, requires = "join")]
    vote: bool,
    /// Let the one new node take the place and the vote of this member, on its machine or another. The member is removed for ever.
    #[arg(long, value_name = "ID", requires = "join", conflicts_with = "vote")]
    replace: Option<u64>,
    /// The user for `ssh`. Any other than root needs `sudo` without a password.
    #[arg(long, value_name = "NAME", default_value = "root")]
    user: String,
    /// The operator's folder.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_FOLDER)]
    dir: PathBuf,
    #[command(flatten)]
    naming: Naming,
    #[command(flatten)]
    life: Life,
}

/// Blocks the thread that it is awaited on: the program has no other work.
pub(crate) async fn run(args: &SetupArgs) -> Result<(), Failure> {
    if let Some(twice) = args.hosts.iter().find(|host| args.hosts.iter().filter(|other| other.name() == host.name()).count() > 1) {
        return Err(Failure::Usage(format!("{} is named twice, and a machine runs one node", twice.name())));
    }
    if args.replace.is_some() && args.hosts.len() > 1 {
        return Err(Failure::Usage("--replace takes one host".into()));
    }
    if args.join { join::run(args).await } else { found::run(args).await }
}

fn client(top: &Top<'_>) -> Result<Client, Failure> {
    Ok(Client::new(ClientConfig { attempt_timeout: MEMBER_ATTEMPT, retry_for: MEMBER_RETRY_FOR, ..top.client_config()? })?)
}

/// Asks until the answer is yes, or fails with the sentence `otherwise`.
async fn until(is_done: impl AsyncFn() -> Result<bool, Failure>, otherwise: &str) -> Result<(), Failure> {
    let mut last = String::new();
    let asking = async {
        loop {
            match is_done().await {
                Ok(true) => return,
                Ok(false) => last.clear(),
                Err(failure) => last = format!(". The last call has failed: {}", failure.detail()),
            }
            sleep(SETUP_PAUSE).await;
        }
    };
    let outcome = timeout(SETUP_STEP_WITHIN, asking).await;
    outcome.map_err(|_| Failure::Failed(format!("{otherwise}, then repeat this command{last}")))
}
