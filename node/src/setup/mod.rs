//! `holdfast setup`: does what an operator would type, from the files of `init` or `enroll` to nodes that sell under systemd.
//!
//! Every machine is checked before any is changed. Each step can be repeated, so the same command completes a run that was broken off.
//!
//! | file | holds |
//! |---|---|
//! | `found` | a new cluster, and when a folder may found one |
//! | `join` | further nodes, and replacements |
//! | `remove` | takes a machine out, and moves what runs beside its node |
//! | `restore` | a cluster from a backup |
//! | `upkeep`, `node`, `backups`, `senders` | how every run ends: addresses, names, certificates, a backup and the webhook senders |
//! | `schedule` | the monthly run that renews the certificates of several machines |
//! | `access` | the variables and monitors of a service beside a node |
//! | `survey` | which nodes answer, and for which cluster |
//! | `machine` | runs a step as root, here or through SSH |

mod access;
mod backups;
mod found;
mod join;
mod machine;
mod node;
mod remove;
mod restore;
mod schedule;
mod senders;
mod survey;
mod upkeep;

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use holdfast_api::paths;
use holdfast_client::{Client, ClientConfig};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::limits::{MEMBER_ATTEMPT, MEMBER_RETRY_FOR};
use holdfast_node_cli::output::{self, word};
use holdfast_node_cli::webhook;
use holdfast_node_server::config::Member;
use holdfast_node_server::limits::MAX_VOTERS;
use tokio::time::{sleep, timeout};

use crate::backup::restore::Start;
use crate::backup::source::Wanted;
use crate::init::authority::Life;
use crate::init::host::{self, Host};
use crate::init::top::Top;
use crate::init::{DEFAULT_FOLDER, Naming, shell};
use crate::limits::{SETUP_PAUSE, SETUP_STEP_WITHIN};

/// Set up a cluster on one or more machines: keys, TLS, services, a continuous backup and webhooks. Or change it, renew it, or restore it.
///
/// Each machine needs the package. It reaches other machines with `ssh`. It writes the folder that `holdfast init` writes, or uses that folder.
/// It is safe to repeat: a folder founds one cluster. Every run learns the members, renews their certificates, and ends with a backup that
/// runs. Name a machine by its new address to move its node.
#[derive(Debug, Args)]
#[allow(clippy::struct_excessive_bools, reason = "the flags of the command line")]
#[command(group = ArgGroup::new("how").args(["join", "restore", "new_cluster"]).requires("hosts"))]
pub(crate) struct SetupArgs {
    /// Name or IP address of each machine, with a port as for `holdfast init`. Callers and the other machines must reach it there. Default: the
    /// members of the folder's cluster.
    #[arg(value_name = "HOST", num_args = 1..=MAX_VOTERS)]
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
    /// Remove this machine's node for ever. Its backup and its webhook senders first move to the other machines.
    #[arg(long, value_name = "HOST", conflicts_with_all = ["hosts", "how", "webhook", "name", "also"])]
    remove: Option<Host>,
    /// With --remove: allow that fewer than three voters are left. The cluster then stops when one of them is down.
    #[arg(long, requires = "remove")]
    no_spare: bool,
    /// Send webhooks to this address, from two of the machines. Later runs keep that up.
    #[arg(long, value_name = "URL", value_parser = webhook::checked_url, conflicts_with_all = ["restore", "replace"])]
    webhook: Option<String>,
    /// Log index at which a sender without a cursor begins; 0 sends all history. The first sender needs it if an order has been paid.
    #[arg(long, value_name = "INDEX", requires = "webhook")]
    webhook_from: Option<u64>,
    /// Restore the folder's lost cluster onto the machines, from a file or a folder of backups on this machine. No old node may run.
    #[arg(long, value_name = "BACKUP", conflicts_with_all = ["vote", "replace"])]
    restore: Option<PathBuf>,
    #[command(flatten)]
    wanted: Wanted,
    #[command(flatten)]
    start: Start,
    /// Found an empty cluster, although the folder has founded one. It knows nothing of what that one has sold.
    #[arg(long, conflicts_with_all = ["vote", "replace"])]
    new_cluster: bool,
    /// Do not take this host for a node of the old cluster, although it dials a peer port or answers with another certificate. May be repeated.
    #[arg(long, value_name = "HOST")]
    ignore: Vec<String>,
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
    if args.restore.is_none() && (args.start.is_given() || args.wanted.is_given()) {
        return Err(Failure::Usage("--until, --before, --may-lack-orders, --open and --access need --restore".into()));
    }
    if args.start.open && args.wanted.is_point_in_time() {
        return Err(Failure::Usage("--open would sell the units of the later orders again: leave it out, and catch up".into()));
    }
    if args.dir.exists() {
        let name = Top::read(&args.dir)?.config.cluster.name;
        if args.naming.name.as_ref().is_some_and(|wanted| *wanted != name) {
            return Err(Failure::Failed(format!(
                "the folder's cluster is called {name} for ever: leave --name out, or choose another --dir"
            )));
        }
    } else if args.hosts.is_empty() {
        return Err(Failure::Usage(format!(
            "there is no folder {}: name it in --dir, or name the hosts of a new cluster",
            args.dir.display()
        )));
    }
    let next = if args.join {
        Box::pin(join::run(args)).await?;
        Some("give your shop the new addresses, or run `holdfast deploy all` for its load balancers.".to_owned())
    } else if let Some(host) = &args.remove {
        Box::pin(remove::run(args, host)).await?;
        Some(format!("take {} out of your shop's addresses, or run `holdfast deploy all` for its load balancers.", host.name()))
    } else if let Some(backup) = &args.restore {
        Box::pin(restore::run(args, backup)).await?;
        let program = word(&args.dir.join(shell::PROGRAM).to_string_lossy()).into_owned();
        (!args.start.open).then(|| format!("catch up, as `{program} status` says: docs/operating/restore.md"))
    } else {
        let program = word(&args.dir.join(shell::PROGRAM).to_string_lossy()).into_owned();
        Box::pin(found::run(args)).await?.then(|| format!("{program} sku create tee-m --stock 1000 --per-buyer-limit 4"))
    };
    let members = Box::pin(upkeep::run(args)).await?;
    restore::forget(&args.dir)?;
    output::lines(&[
        String::new(),
        format!("The cluster {} at {}", if args.restore.is_some() { "runs" } else { "sells" }, host::urls(&members, |member| &member.api)),
        format!("Its console is at {}{}", host::url(&members[0].admin), paths::CONSOLE),
        format!("The folder {} has its secrets. Keep a copy at another site.", args.dir.display()),
    ])?;
    next.map_or(Ok(()), |next| output::line(&format!("\nNext: {next}")))
}

impl SetupArgs {
    /// The addresses of the hosts. Their ids are not known.
    fn named(&self) -> Vec<Member> {
        self.hosts.iter().map(|host| host.member(survey::UNKNOWN)).collect()
    }
}

/// A client of the folder's cluster that calls these nodes.
fn client(top: &Top<'_>, nodes: &[Member]) -> Result<Client, Failure> {
    let admin = nodes.iter().map(|node| host::url(&node.admin)).collect();
    Ok(Client::new(ClientConfig { admin, attempt_timeout: MEMBER_ATTEMPT, retry_for: MEMBER_RETRY_FOR, ..top.client_config()? })?)
}

/// Asks until there is an answer, or fails with the sentence `otherwise`.
async fn until<T>(ask: impl AsyncFn() -> Result<Option<T>, Failure>, otherwise: &str) -> Result<T, Failure> {
    let mut last = String::new();
    let asking = async {
        loop {
            match ask().await {
                Ok(Some(answer)) => return answer,
                Ok(None) => last.clear(),
                Err(failure) => last = format!(". The last call has failed: {}", failure.detail()),
            }
            sleep(SETUP_PAUSE).await;
        }
    };
    let outcome = timeout(SETUP_STEP_WITHIN, Box::pin(asking)).await;
    outcome.map_err(|_| Failure::Failed(format!("{otherwise}, then repeat this command{last}")))
}
