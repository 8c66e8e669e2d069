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
    let top = Top::read(&args.dir)?;
    let said = match (&args.host, args.renew) {
        (Some(host), _) => top.add(host, args.node, args.life),
        (None, Some(id)) => top.renew(NodeId(id), args.life),
        (None, None) => Err(Failure::Usage("name a host, or a node with --renew".into())),
    };
    output::line(&said?)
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

    fn add(&self, host: &Host, id: Option<u32>, life: Life) -> Result<String, Failure> {
        let next = self.members.keys().last().map_or(1, |id| id.0 + 1);
        let new = host.member(NodeId(id.map_or(next, u64::from)));
        if self.members.contains_key(&new.id) {
            return Err(Failure::Failed(format!("the id {} is taken, and an id belongs to one disk for ever: take {next}", new.id)));
        }
        // Of nodes with the same addresses, only the newest can still run.
        let (mut members, mut replaced) = (Vec::<Member>::new(), None);
        for member in self.members.values().chain([&new]) {
            replaced = members.iter().find(|older| host::collide(older, member)).map(|older| older.id);
            members.retain(|older| !host::collide(older, member));
            members.push(member.clone());
        }
        let (settings, now) = (Settings::new(&self.dir.join(CONFIG), self.table.clone(), &members)?, SystemTime::now());
        let folder = self.dir.join(node_folder(new.id));
        let draft = Draft::begin(&folder, "choose another --node")?;
        settings.fill(draft.path(), self.dir, &self.authority.new_pair(&new, settings.further_names(), life.end(now), now)?)?;
        draft.finish()?;
        let start = match replaced {
            Some(old) => {
                format!("It has the addresses of node {old}: stop that, and start node {} once with --join --replace {old}", new.id)
            }
            None => format!("Start node {} once with --join", new.id),
        };
        Ok(format!("{} is written: copy it to {}. {start}.", folder.display(), host.name()))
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

/// Not [`Config::load`], which takes a secret from the environment.
fn read_config(file: &Path) -> Result<(String, Config), Failure> {
    let text = Config::read_text(file).map_err(of_node)?;
    let config = Config::parse(file, &text).map_err(of_node)?;
    Ok((text, config))
}
