//! The operator's folder, and the nodes that it knows.
//!
//! Its `cluster.toml` lists the voters as of `init` or of the last sync. An `enroll` does not change that file, because the node may never
//! start: a later node is known by its own entry in its own folder. An empty file `node-ID.gone` marks a node that has left the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use holdfast_client::{ClientConfig, Trust};
use holdfast_inventory::NodeId;
use holdfast_node_access::limits::ROOT_KEY_LIFE;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::key;
use holdfast_node_process::bounded_file::read_pem;
use holdfast_node_server::config::{Config, Member};
use toml::Table;

use super::authority::{self, Authority, Life};
use super::folder::{CERTIFICATE, CONFIG, Draft, Settings, node_folder, unreadable};
use super::host;
use crate::failure::of_node;

const GONE: &str = ".gone";

/// The operator's folder.
pub(crate) struct Top<'a> {
    pub(crate) dir: &'a Path,
    pub(super) table: Table,
    pub(crate) config: Config,
    /// The own entry of each node that has a folder.
    pub(crate) folders: BTreeMap<NodeId, Member>,
    pub(crate) gone: BTreeSet<NodeId>,
}

impl<'a> Top<'a> {
    pub(crate) fn read(dir: &'a Path) -> Result<Self, Failure> {
        if !dir.join(authority::KEY).exists() {
            let (dir, key) = (dir.display(), authority::KEY);
            return Err(Failure::Failed(format!(
                "{dir} has no {key}: name the folder that `holdfast init` wrote in --dir. If it is lost, see docs/operating/disaster.md"
            )));
        }
        let (table, config) = read_config(&dir.join(CONFIG))?;
        let mut top = Self { dir, table, config, folders: BTreeMap::new(), gone: BTreeSet::new() };
        for entry in fs::read_dir(dir).map_err(|error| unreadable(dir, &error))? {
            let name = entry?.file_name();
            let Some(name) = name.to_str().and_then(|name| name.strip_prefix("node-")) else { continue };
            if let Some(Ok(id)) = name.strip_suffix(GONE).map(str::parse) {
                top.gone.insert(NodeId(id));
            } else if let Ok(id) = name.parse().map(NodeId) {
                let file = top.folder(id).join(CONFIG);
                let (_, own) = read_config(&file)?;
                own.require_member(&file, id).map_err(of_node)?;
                top.folders.extend(own.member(id).map(|member| (id, member.clone())));
            }
        }
        Ok(top)
    }

    pub(crate) fn folder(&self, id: NodeId) -> PathBuf {
        self.dir.join(node_folder(id))
    }

    pub(crate) fn gone_mark(&self, id: NodeId) -> PathBuf {
        self.dir.join(node_folder(id) + GONE)
    }

    /// All nodes that are not known to have left, also those whose addresses a later node has.
    pub(crate) fn nodes(&self) -> BTreeMap<NodeId, Member> {
        let all = self.config.members.iter().chain(self.folders.values());
        all.filter(|member| !self.gone.contains(&member.id)).map(|member| (member.id, member.clone())).collect()
    }

    /// Writes the folder of `node`, with a new key and a configuration that lists `members`.
    pub(super) fn write_node(&self, node: &Member, members: &[Member], life: Life) -> Result<PathBuf, Failure> {
        let (authority, folder, now) = (Authority::open(self.dir)?, self.folder(node.id), SystemTime::now());
        let settings = Settings::new(&self.dir.join(CONFIG), self.table.clone(), members)?;
        let draft = Draft::begin(&folder, "choose another --node")?;
        settings.fill(draft.path(), self.dir, &authority.new_pair(node, settings.further_names(), life.end(now), now)?)?;
        draft.finish()?;
        Ok(folder)
    }

    /// The certificates of the authorities that callers must trust.
    pub(crate) fn authorities(&self) -> Result<Vec<u8>, Failure> {
        let file = self.dir.join(authority::CERTIFICATE);
        read_pem(&file).map_err(|error| unreadable(&file, &error))
    }

    /// A name that the certificates of all `members` list. `HAProxy` checks one name for all nodes, and no addresses.
    pub(crate) fn shared_name(&self, members: &[Member]) -> Result<&str, Failure> {
        let lacking = |name: &str| -> Vec<NodeId> {
            members.iter().map(|member| member.id).filter(|id| !authority::lists(&self.folder(*id).join(CERTIFICATE), name)).collect()
        };
        let further = self.config.http.admin_names.iter().map(String::as_str).filter(|name| name.parse::<std::net::IpAddr>().is_err());
        further.chain([authority::SHARED_NAME]).find(|name| lacking(name).is_empty()).ok_or_else(|| {
            let commands: Vec<String> =
                lacking(authority::SHARED_NAME).iter().map(|id| format!("`holdfast enroll --renew {id}`")).collect();
            Failure::Failed(format!(
                "HAProxy needs a name that all certificates list: run {}, copy each new {CERTIFICATE} to its node, and repeat this command",
                commands.join(", ")
            ))
        })
    }

    /// A client of this folder's cluster. It takes nothing from the environment, which may name another cluster.
    pub(crate) fn client_config(&self) -> Result<ClientConfig, Failure> {
        let Some(secret) = &self.config.access.secret_file else {
            return Err(Failure::Failed(format!("{} names no access.secret_file", self.dir.join(CONFIG).display())));
        };
        let (members, _) = current(self.nodes().values());
        Ok(ClientConfig::with_api(members.iter().map(|member| host::url(&member.api)))
            .and_admin(members.iter().map(|member| host::url(&member.admin)))
            .and_credential(key::made_from(&self.dir.join(secret), SystemTime::now() + ROOT_KEY_LIFE)?)
            .and_trust(Trust::from_pem(&self.authorities()?)?))
    }
}

/// Of nodes with the same addresses, only the last can still run. Returns those that can, and each other with the one that took its place.
pub(crate) fn current<'a>(all: impl Iterator<Item = &'a Member>) -> (Vec<Member>, Vec<(NodeId, NodeId)>) {
    let (mut members, mut left_out) = (Vec::<Member>::new(), Vec::new());
    for member in all {
        left_out.extend(members.extract_if(.., |older| host::collide(older, member)).map(|older| (older.id, member.id)));
        members.push(member.clone());
    }
    (members, left_out)
}

/// Not [`Config::load`], which takes a secret from the environment.
pub(super) fn read_config(file: &Path) -> Result<(Table, Config), Failure> {
    let text = Config::read_text(file).map_err(of_node)?;
    let config = Config::parse(file, &text).map_err(of_node)?;
    Ok((text.parse().map_err(|error: toml::de::Error| Failure::Failed(error.message().to_owned()))?, config))
}
