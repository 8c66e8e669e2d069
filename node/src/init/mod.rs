//! `holdfast init`: writes the files of a cluster that asks for keys and TLS from its first request. It talks to no node.
//!
//! | in the operator's folder | holds |
//! |---|---|
//! | `node-ID/` | all that one node needs. Its paths are relative, so it runs from `/etc/holdfast` or anywhere else |
//! | `operator.sh` | addresses, authority and a key for the operator's shell |
//! | `holdfast` | a script that runs one command with these |
//! | `ca.pem`, `ca.key` | the authority. No node can read its key |
//! | `cluster.toml` and the secrets | what `holdfast enroll` copies for later nodes, and what a restore needs |
//! | `founded` | the ids of the clusters that the folder has had. A new folder has the empty file `unused` instead |
//! | `node-ID.gone` | nothing: it marks a node that has left |
//! | `deploy/` | what `holdfast deploy all` writes |

pub(crate) mod authority;
pub(crate) mod edit;
pub(crate) mod enroll;
pub(crate) mod folder;
pub(crate) mod founded;
pub(crate) mod host;
pub(crate) mod install;
pub(crate) mod shell;
pub(crate) mod successors;
pub(crate) mod sync;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod top;

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use clap::Args;
use holdfast_client::Trust;
use holdfast_inventory::NodeId;
use holdfast_node_access::Root;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::config::Member;
use holdfast_node_server::limits::MAX_VOTERS;
use toml::Table;

use self::authority::{Authority, Life};
use self::folder::{
    ACCESS_SECRET, CERTIFICATE, CLUSTER_SECRET, CONFIG, Draft, KEY, Settings, node_folder, read, write_public, write_secret,
};
use self::host::Host;

/// The operator's folder, unless an option names another.
pub(crate) const DEFAULT_FOLDER: &str = "cluster";

/// Write the files of a new cluster that asks for keys and TLS from its first request.
///
/// It makes a folder for each node, with configuration, secrets and a certificate of a new authority, and a file for your shell. It overwrites
/// nothing, and talks to no node.
#[derive(Debug, Args)]
pub(crate) struct InitArgs {
    /// Name or IP address of each node: usually three, at most seven. HOST:PORT sets the api port, and the admin and peer ports follow it.
    /// Default port: 7110.
    #[arg(value_name = "HOST", required_unless_present = "from", num_args = 1..=MAX_VOTERS)]
    hosts: Vec<Host>,
    /// The folder to write. It must not exist yet.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_FOLDER)]
    out: PathBuf,
    /// Keep the settings, the secrets and the authority of this folder: an operator's, or a copy of a node's, which gives a new authority.
    /// With hosts, it prepares a restore onto them. Without, it replaces a lost folder of a cluster that still runs.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["name", "also"])]
    from: Option<PathBuf>,
    #[command(flatten)]
    naming: Naming,
    #[command(flatten)]
    life: Life,
}

/// The names of a new cluster.
#[derive(Clone, Debug, Args)]
pub(crate) struct Naming {
    /// Name of the cluster. It cannot change later. Default: holdfast.
    #[arg(long, value_name = "NAME")]
    pub(crate) name: Option<String>,
    /// A further name or IPv4 address that every certificate lists, such as that of a load balancer. May be repeated.
    #[arg(long, value_name = "NAME", value_parser = host::further_name)]
    pub(crate) also: Vec<String>,
}

/// Writes the whole folder, or nothing. Blocks.
pub(crate) fn run(args: &InitArgs) -> Result<(), Failure> {
    let nodes = members(&args.hosts)?;
    write(args, &nodes)?;
    let place = |name: &str| args.out.join(name).display().to_string();
    let mut rows: Vec<[String; 2]> =
        nodes.iter().zip(&args.hosts).map(|(node, host)| [place(&node_folder(node.id)), format!("copy it to {}", host.name())]).collect();
    rows.push([place(shell::FILE), "read it into your shell with `.`".into()]);
    let has_old_authority = args.from.as_deref().is_some_and(has_authority);
    let trust = match &args.from {
        None => "give it to every caller",
        Some(_) if has_old_authority => "nothing: callers have it",
        Some(_) => "give it to every caller: it has a new authority",
    };
    rows.push([place(authority::CERTIFICATE), trust.into()]);
    output::table(["WRITTEN", "NEXT"], &rows)?;
    let next = match &args.from {
        None => "Start each node once with --bootstrap.".to_owned(),
        Some(_) if nodes.is_empty() => "`holdfast enroll --sync` makes the folders of the running nodes.".to_owned(),
        Some(_) => format!("Restore a backup with --config {}, and start the nodes without --bootstrap.", place(CONFIG)),
    };
    output::line(&format!("\nKeep {} secret, and off the nodes. {next}", args.out.display()))?;
    if (1..3).contains(&nodes.len()) {
        output::warning("warning: with fewer than three nodes, the cluster stops selling when one is down");
    }
    Ok(())
}

pub(crate) fn members(hosts: &[Host]) -> Result<Vec<Member>, Failure> {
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

/// Does what `holdfast init` does, and prints nothing.
pub(crate) fn write_for(hosts: &[Host], out: &Path, from: Option<&Path>, naming: &Naming, life: Life) -> Result<(), Failure> {
    write(
        &InitArgs { hosts: hosts.to_vec(), out: out.to_owned(), from: from.map(Path::to_owned), naming: naming.clone(), life },
        &members(hosts)?,
    )
}

/// Writes the operator's folder, with a folder for each of `nodes`.
fn write(args: &InitArgs, nodes: &[Member]) -> Result<(), Failure> {
    let file = args.from.as_deref().unwrap_or(Path::new("")).join(CONFIG);
    let (table, members) = match args.from.as_ref().map(|_| top::read_config(&file)).transpose()? {
        Some((table, config)) if nodes.is_empty() => (table, config.members),
        Some((table, _)) => (table, nodes.to_vec()),
        None => (secure(&args.naming), nodes.to_vec()),
    };
    let settings = Settings::new(&file, table, &members)?;
    let otherwise = if args.from.is_some() {
        "move it away, or choose another --out"
    } else {
        "choose another --out. `holdfast enroll` adds a node to it"
    };
    let draft = Draft::begin(&args.out, otherwise)?;
    let (top, now) = (draft.path(), SystemTime::now());
    // The folder may lie in a clone, where `git add` would take its secrets.
    write_public(&top.join(".gitignore"), "*\n")?;
    settings.write(top)?;
    let authority = if let Some(from) = &args.from {
        settings.copy_secrets(top, from)?;
        founded::mark(top)?;
        inherit_authority(top, from, nodes.is_empty(), now)?
    } else {
        let secret: Vec<String> = rand::random::<[u8; 32]>().iter().map(|byte| format!("{byte:02x}")).collect();
        write_secret(&top.join(CLUSTER_SECRET), secret.concat() + "\n")?;
        Root::create(&top.join(ACCESS_SECRET)).map_err(|error| Failure::Failed(error.to_string()))?;
        founded::mark_unused(top)?;
        Authority::create(top, &[], now)?
    };
    for member in nodes {
        let node = Draft::begin(&top.join(node_folder(member.id)), "run the command again")?;
        settings.fill(node.path(), top, &authority.new_pair(member, settings.further_names(), args.life.end(now), now)?)?;
        node.finish()?;
    }
    write_public(&top.join(shell::FILE), shell::text(&std::path::absolute(&args.out)?, settings.access_secret(), &members))?;
    shell::write_program(top)?;
    draft.finish()
}

fn has_authority(folder: &Path) -> bool {
    folder.join(authority::KEY).exists()
}

/// No node has the authority's key. Nodes that still run have certificates of the lost authority, so the new `ca.pem` lists that one too.
fn inherit_authority(top: &Path, from: &Path, nodes_run: bool, now: SystemTime) -> Result<Authority, Failure> {
    if has_authority(from) {
        return Authority::copy(top, from);
    }
    if !nodes_run {
        return Authority::create(top, &[], now);
    }
    let file = from.join(authority::CERTIFICATE);
    let earlier = read(&file).ok().filter(|pem| Trust::from_pem(pem).is_ok());
    let missing = || Failure::Failed(format!("{} must have the running nodes' authority: copy it there from any caller", file.display()));
    Authority::create(top, &earlier.ok_or_else(missing)?, now)
}

/// The configuration without its members.
fn secure(naming: &Naming) -> Table {
    let (name, names) = (naming.name.as_deref().unwrap_or("holdfast"), naming.also.clone());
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
