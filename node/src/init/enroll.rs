//! `holdfast enroll`: makes the folder of a node that joins, or renews a node's certificate. It talks to no node.
//!
//! The operator's `cluster.toml` is never changed. A later node is known by its own entry in its own folder.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use clap::{ArgGroup, Args};
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_cli::whole_file::WholeFile;
use holdfast_node_server::config::{Config, Member};
use toml::Table;

use super::DEFAULT_FOLDER;
use super::authority::{self, Authority, Life};
use super::folder::{CERTIFICATE, CONFIG, Draft, KEY, Settings, node_folder, unreadable, unwritable};
use super::host::{self, Host};
use crate::failure::of_node;

/// Make the folder of a node that joins, or renew a node's certificate.
///
/// It needs the folder that `holdfast init` wrote, and talks to no node. A new node gets the `cluster.toml` and the secrets at the top of that
/// folder.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("what").required(true))]
pub(crate) struct EnrollArgs {
    /// Name or IP address of the new node, with a port as for `holdfast init`.
    #[arg(value_name = "HOST", group = "what")]
    host: Option<Host>,
    /// Id of the new node. Default: the highest in the folder, plus one.
    #[arg(long, value_name = "ID", conflicts_with = "renew", value_parser = clap::value_parser!(u32).range(1..))]
    node: Option<u32>,
    /// The node that has this host so far, and whose disk is lost. Without it, a host that has a node is refused.
    #[arg(long, value_name = "ID", conflicts_with = "renew")]
    replace: Option<u64>,
    /// Replace `cert.pem` in the folder of this node. Its key stays.
    #[arg(long, value_name = "ID", group = "what")]
    renew: Option<u64>,
    /// The folder that `holdfast init` wrote.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_FOLDER)]
    dir: PathBuf,
    #[command(flatten)]
    life: Life,
}

/// The operator's folder.
struct Top<'a> {
    dir: &'a Path,
    table: Table,
    config: Config,
    /// All nodes that it knows, also those that were replaced or removed.
    members: BTreeMap<NodeId, Member>,
    authority: Authority,
}

/// Writes one folder or one file, whole or not at all. Blocks.
pub(crate) fn run(args: &EnrollArgs) -> Result<(), Failure> {
    output::line(&write(args)?)
}

/// Returns what to tell the operator.
pub(super) fn write(args: &EnrollArgs) -> Result<String, Failure> {
    let top = Top::read(&args.dir)?;
    match (&args.host, args.renew) {
        (Some(host), _) => top.add(host, args.node, args.replace.map(NodeId), args.life),
        (None, Some(id)) => top.renew(NodeId(id), args.life),
        (None, None) => Err(Failure::Usage("name a host, or a node with --renew".into())),
    }
}

impl<'a> Top<'a> {
    fn read(dir: &'a Path) -> Result<Self, Failure> {
        if !dir.join(authority::KEY).exists() {
            let (dir, key) = (dir.display(), authority::KEY);
            return Err(Failure::Failed(format!("{dir} has no {key}: name the folder that `holdfast init` wrote in --dir")));
        }
        let (text, config) = read_config(&dir.join(CONFIG))?;
        let mut members: BTreeMap<NodeId, Member> = config.members.iter().map(|member| (member.id, member.clone())).collect();
        for entry in fs::read_dir(dir).map_err(|error| unreadable(dir, &error))? {
            let entry = entry?;
            let Some(id) = entry.file_name().to_str().and_then(|name| name.strip_prefix("node-")?.parse().ok()).map(NodeId) else {
                continue;
            };
            let file = entry.path().join(CONFIG);
            let (_, own) = read_config(&file)?;
            own.require_member(&file, id).map_err(of_node)?;
            members.extend(own.member(id).map(|member| (id, member.clone())));
        }
        let table = text.parse().map_err(|error: toml::de::Error| Failure::Failed(error.message().to_owned()))?;
        Ok(Self { dir, table, config, members, authority: Authority::open(dir)? })
    }

    fn add(&self, host: &Host, id: Option<u32>, replaced: Option<NodeId>, life: Life) -> Result<String, Failure> {
        let next = self.members.keys().last().map_or(1, |id| id.0 + 1);
        let new = host.member(NodeId(id.map_or(next, u64::from)));
        if self.members.contains_key(&new.id) {
            return Err(Failure::Failed(format!("the id {} is taken, and an id belongs to one disk for ever: take {next}", new.id)));
        }
        self.check_host(host, &new, replaced)?;
        let (members, left_out) = current(self.members.values().chain([&new]));
        let (settings, now) = (Settings::new(&self.dir.join(CONFIG), self.table.clone(), &members)?, SystemTime::now());
        let folder = self.dir.join(node_folder(new.id));
        let draft = Draft::begin(&folder, "choose another --node")?;
        settings.fill(draft.path(), self.dir, &self.authority.new_pair(&new, settings.further_names(), life.end(now), now)?)?;
        draft.finish()?;
        let start = match replaced {
            Some(old) => format!("Stop node {old}, and start node {} once with --join --replace {old}", new.id),
            None => format!("Start node {} once with --join", new.id),
        };
        let mut lines = vec![format!("{} is written: copy it to {}. {start}.", folder.display(), host.name())];
        lines.extend(left_out.iter().map(|(old, by)| format!("Its {CONFIG} leaves out node {old}, because node {by} has its addresses.")));
        lines.push("To undo an enroll, delete the folder of that node before its first start.".into());
        Ok(lines.join("\n"))
    }

    /// A host that has a node is more often a slip than a lost disk, and the new node would push the other out of all later files.
    fn check_host(&self, host: &Host, new: &Member, replaced: Option<NodeId>) -> Result<(), Failure> {
        let (members, _) = current(self.members.values());
        let there: Vec<NodeId> = members.iter().filter(|member| host::collide(member, new)).map(|member| member.id).collect();
        Err(Failure::Failed(match (there.first(), replaced) {
            (None, None) => return Ok(()),
            (_, Some(old)) if there.contains(&old) => return Ok(()),
            (None, Some(old)) => format!("node {old} does not have these addresses: give --replace only to `holdfast serve --join`"),
            (Some(old), _) => format!(
                "node {old} has these addresses on {}, so nothing was written. Its folder is {}. If its disk is lost, add --replace {old}",
                host.name(),
                self.dir.join(node_folder(*old)).display()
            ),
        }))
    }

    /// The key stays, so a node needs one new file that is no secret, and never sees half of a pair.
    fn renew(&self, id: NodeId, life: Life) -> Result<String, Failure> {
        let Some(member) = self.members.get(&id) else {
            return Err(Failure::Failed(format!("{} has no node {id}", self.dir.display())));
        };
        let (folder, now) = (self.dir.join(node_folder(id)), SystemTime::now());
        let pair =
            self.authority.sign(&authority::read_key(&folder.join(KEY))?, member, &self.config.http.admin_names, life.end(now), now)?;
        let file = folder.join(CERTIFICATE);
        let replace = || {
            let mut next = WholeFile::create(&file)?;
            next.file().write_all(pair.certificate.as_bytes())?;
            next.file().set_permissions(Permissions::from_mode(0o644))?;
            next.finish()
        };
        replace().map_err(|error| unwritable(&file, &error))?;
        let (file, host) = (file.display(), host::of_address(&member.admin));
        Ok(format!("{file} is valid until {}: copy it to {host}. The node needs no restart.", pair.ends_at))
    }
}

/// Of nodes with the same addresses, only the last can still run. Returns those that can, and each other with the one that took its place.
fn current<'a>(all: impl Iterator<Item = &'a Member>) -> (Vec<Member>, Vec<(NodeId, NodeId)>) {
    let (mut members, mut left_out) = (Vec::<Member>::new(), Vec::new());
    for member in all {
        left_out.extend(members.extract_if(.., |older| host::collide(older, member)).map(|older| (older.id, member.id)));
        members.push(member.clone());
    }
    (members, left_out)
}

/// Not [`Config::load`], which takes a secret from the environment.
fn read_config(file: &Path) -> Result<(String, Config), Failure> {
    let text = Config::read_text(file).map_err(of_node)?;
    let config = Config::parse(file, &text).map_err(of_node)?;
    Ok((text, config))
}
