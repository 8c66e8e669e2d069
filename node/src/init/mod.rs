//! `holdfast init`: writes the files of a cluster that asks for keys and TLS from its first request. It talks to no node.
//!
//! | in the operator's folder | holds |
//! |---|---|
//! | `node-ID/` | all that one node needs. Its paths are relative, so it runs from `/etc/holdfast` or anywhere else |
//! | `operator.sh` | addresses, authority and a key for the operator's shell |
//! | `ca.pem`, `ca.key` | the authority. No node gets its key |
//! | `cluster.toml` and the secrets | what `holdfast enroll` copies for later nodes |

mod authority;
pub(crate) mod enroll;
mod folder;
mod host;
mod shell;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use clap::Args;
use holdfast_inventory::NodeId;
use holdfast_node_access::Root;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::config::Member;
use holdfast_node_server::limits::MAX_VOTERS;
use toml::Table;

use self::authority::{Authority, Life};
use self::folder::{ACCESS_SECRET, CERTIFICATE, CLUSTER_SECRET, CONFIG, Draft, KEY, Settings, node_folder, write_public, write_secret};
use self::host::Host;

/// The operator's folder, unless an option names another.
const DEFAULT_FOLDER: &str = "cluster";

/// Write the files of a new cluster that asks for keys and TLS from its first request.
///
/// It makes a folder for each node, with configuration, secrets and a certificate of a new authority, and a file for your shell. It overwrites
/// nothing, and talks to no node.
#[derive(Debug, Args)]
pub(crate) struct InitArgs {
    /// Name or IP address of each node: usually three, at most seven. HOST:PORT sets the api port, and the admin and peer ports follow it.
    /// Default port: 7110.
    #[arg(value_name = "HOST", required = true, num_args = 1..=MAX_VOTERS)]
    hosts: Vec<Host>,
    /// The folder to write. It must not exist yet.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_FOLDER)]
    out: PathBuf,
    /// Name of the cluster. It cannot change later.
    #[arg(long, value_name = "NAME", default_value = "holdfast")]
    name: String,
    /// A further name or IPv4 address that every certificate lists, such as that of a load balancer. May be repeated.
    #[arg(long, value_name = "NAME", value_parser = host::further_name)]
    also: Vec<String>,
    #[command(flatten)]
    life: Life,
}

/// Writes the whole folder, or nothing. Blocks.
pub(crate) fn run(args: &InitArgs) -> Result<(), Failure> {
    let members = members(&args.hosts)?;
    write(args, &members)?;
    let place = |name: &str| args.out.join(name).display().to_string();
    let mut rows: Vec<[String; 2]> = members
        .iter()
        .zip(&args.hosts)
        .map(|(member, host)| [place(&node_folder(member.id)), format!("copy it to {}", host.name())])
        .collect();
    rows.push([place(shell::FILE), "read it into your shell with `.`".into()]);
    rows.push([place(authority::CERTIFICATE), "give it to every caller".into()]);
    output::table(["WRITTEN", "NEXT"], &rows)?;
    output::line(&format!("\nKeep {} secret, and off the nodes. Start each node once with --bootstrap.", args.out.display()))?;
    if members.len() < 3 {
        output::warning("warning: with fewer than three nodes, the cluster stops selling when one is down");
    }
    Ok(())
}

fn members(hosts: &[Host]) -> Result<Vec<Member>, Failure> {
    let mut members: Vec<Member> = Vec::new();
    for (id, host) in (1..).zip(hosts) {
        let member = host.member(NodeId(id));
        if let Some(other) = members.iter().find(|other| host::collide(other, &member)) {
            return Err(Failure::Usage(format!(
                "nodes {} and {id} would share a port of {}: name another host, or ports that are three apart, as in HOST:7110 HOST:7120",
                other.id,
                host.name()
            )));
        }
        members.push(member);
    }
    Ok(members)
}

fn write(args: &InitArgs, members: &[Member]) -> Result<(), Failure> {
    let settings = Settings::new(Path::new(CONFIG), secure(args), members)?;
    let draft = Draft::begin(&args.out, "choose another --out. `holdfast enroll` adds a node to it")?;
    let (top, now) = (draft.path(), SystemTime::now());
    write_public(&top.join(CONFIG), settings.text())?;
    let secret: Vec<String> = rand::random::<[u8; 32]>().iter().map(|byte| format!("{byte:02x}")).collect();
    write_secret(&top.join(CLUSTER_SECRET), secret.concat() + "\n")?;
    Root::create(&top.join(ACCESS_SECRET)).map_err(|error| Failure::Failed(error.to_string()))?;
    let authority = Authority::create(top, now)?;
    for member in members {
        let node = Draft::begin(&top.join(node_folder(member.id)), "run the command again")?;
        settings.fill(node.path(), top, &authority.new_pair(member, settings.further_names(), args.life.end(now), now)?)?;
        node.finish()?;
    }
    write_public(&top.join(shell::FILE), shell::text(&std::path::absolute(&args.out)?, members))?;
    draft.finish()
}

/// The configuration without its members.
fn secure(args: &InitArgs) -> Table {
    let (name, names) = (args.name.clone(), args.also.clone());
    toml::toml! {
        [access]
        required = true
        secret_file = ACCESS_SECRET

        [cluster]
        name = name
        secret_file = CLUSTER_SECRET

        [http]
        admin_names = names

        [tls]
        certificate = CERTIFICATE
        key = KEY
        only = true
    }
}
