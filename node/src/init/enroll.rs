//! `holdfast enroll`: makes the folder of a node that joins, renews a node's certificate, replaces the authority, or syncs the operator's folder.

use std::path::PathBuf;
use std::time::SystemTime;

use clap::{ArgGroup, Args};
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::config::Member;

use super::authority::{self, Authority, Life};
use super::folder::{CERTIFICATE, CONFIG, KEY, PUBLIC, SECRET, replace};
use super::host::{self, Host};
use super::top::{Top, current};
use super::{DEFAULT_FOLDER, sync};

/// Make the folder of a node that joins, renew a node's certificate, replace the authority, or bring the operator's folder up to date.
///
/// It needs the folder that `holdfast init` wrote. Only --sync talks to a node. A new node gets the `cluster.toml` and the secrets at the top
/// of that folder.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("what").required(true))]
pub(crate) struct EnrollArgs {
    /// Name or IP address of the new node, with a port as for `holdfast init`.
    #[arg(value_name = "HOST", group = "what")]
    host: Option<Host>,
    /// Id of the new node. Default: the highest in the folder, plus one.
    #[arg(long, value_name = "ID", conflicts_with_all = ["renew", "sync", "new_authority"], value_parser = clap::value_parser!(u32).range(1..))]
    node: Option<u32>,
    /// The node that has this host so far, and whose disk is lost. Without it, a host that has a node is refused.
    #[arg(long, value_name = "ID", conflicts_with_all = ["renew", "sync", "new_authority"])]
    replace: Option<u64>,
    /// Replace `cert.pem` in the folder of this node. Its key stays, unless you add --new-key.
    #[arg(long, value_name = "ID", group = "what")]
    renew: Option<u64>,
    /// With --renew, replace `key.pem` too. The node then needs both files.
    #[arg(long, conflicts_with_all = ["host", "sync", "new_authority"])]
    new_key: bool,
    /// Replace the authority's key, and give each node's folder a new key and certificate. `ca.pem` then lists the new authority and the
    /// earlier ones, so the cluster keeps selling.
    #[arg(long, group = "what")]
    new_authority: bool,
    /// Ask the cluster for its members, and write them into `cluster.toml` and `operator.sh`. A member without a folder gets one.
    #[arg(long, group = "what")]
    sync: bool,
    /// The folder that `holdfast init` wrote.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_FOLDER)]
    dir: PathBuf,
    #[command(flatten)]
    life: Life,
}

/// Writes each folder and each file whole or not at all. Blocks the thread that it is awaited on: the program has no other work.
pub(crate) async fn run(args: &EnrollArgs) -> Result<(), Failure> {
    if args.sync { output::lines(&sync::run(&Top::read(&args.dir)?, args.life).await?.lines) } else { output::line(&write(args)?) }
}

/// Returns what to tell the operator.
pub(super) fn write(args: &EnrollArgs) -> Result<String, Failure> {
    let top = Top::read(&args.dir)?;
    match (&args.host, args.renew) {
        (Some(host), _) => top.add(host, args.node.map(|id| NodeId(id.into())), args.replace.map(NodeId), args.life),
        (None, Some(id)) => top.renew(NodeId(id), args.new_key, args.life),
        (None, None) if args.new_authority => top.replace_authority(args.life),
        (None, None) => Err(Failure::Usage("name a host, or a node with --renew".into())),
    }
}

impl Top<'_> {
    pub(crate) fn next_id(&self) -> NodeId {
        NodeId(self.nodes().keys().chain(&self.gone).max().map_or(1, |id| id.0.saturating_add(1)))
    }

    pub(crate) fn add(&self, host: &Host, id: Option<NodeId>, replaced: Option<NodeId>, life: Life) -> Result<String, Failure> {
        let (nodes, next) = (self.nodes(), self.next_id());
        let new = host.member(id.unwrap_or(next));
        if nodes.contains_key(&new.id) || self.gone.contains(&new.id) {
            return Err(Failure::Failed(format!("the id {} is taken, and an id belongs to one disk for ever: take {next}", new.id)));
        }
        self.check_host(host, &new, replaced)?;
        let (members, left_out) = current(nodes.values().chain([&new]));
        let folder = self.write_node(&new, &members, life)?;
        let start = match replaced {
            Some(old) => format!("Stop node {old}, and start node {} once with --join --replace {old}", new.id),
            None => format!("Start node {} once with --join", new.id),
        };
        let mut lines = vec![format!("{} is written: copy it to {}. {start}.", folder.display(), host.name())];
        lines.extend(left_out.iter().map(|(old, by)| format!("Its {CONFIG} leaves out node {old}, because node {by} has its addresses.")));
        lines.push("When it has joined, run `holdfast enroll --sync` or `holdfast deploy all`.".into());
        lines.push("To undo an enroll, delete the folder of that node before its first start.".into());
        Ok(lines.join("\n"))
    }

    /// A host that has a node is more often a slip than a lost disk, and the new node would push the other out of all later files.
    fn check_host(&self, host: &Host, new: &Member, replaced: Option<NodeId>) -> Result<(), Failure> {
        let (members, _) = current(self.nodes().values());
        let there: Vec<NodeId> = members.iter().filter(|member| host::collide(member, new)).map(|member| member.id).collect();
        Err(Failure::Failed(match (there.first(), replaced) {
            (None, None) => return Ok(()),
            (_, Some(old)) if there.contains(&old) => return Ok(()),
            (None, Some(old)) => format!("node {old} does not have these addresses: give --replace only to `holdfast serve --join`"),
            (Some(old), _) => format!(
                "node {old} has these addresses on {}, so nothing was written. Its folder is {}. If its disk is lost, add --replace {old}",
                host.name(),
                self.folder(*old).display()
            ),
        }))
    }

    /// By default even a short key stays, because an operator's script may copy only the certificate.
    fn renew(&self, id: NodeId, replaces_key: bool, life: Life) -> Result<String, Failure> {
        let (member, folder, now) = (self.running(id)?, self.folder(id), SystemTime::now());
        let authority = Authority::open(self.dir)?;
        let key = if replaces_key { authority::new_key()? } else { authority::read_key(&folder.join(KEY))? };
        let pair = authority.sign(&key, &member, &self.config.http.admin_names, life.end(now), now)?;
        if replaces_key {
            replace(&folder.join(KEY), pair.key, SECRET)?;
        }
        let file = folder.join(CERTIFICATE);
        replace(&file, pair.certificate, PUBLIC)?;
        let (file, host) = (file.display(), host::of_address(&member.admin));
        let files = if replaces_key { format!("it and the new {KEY}") } else { "it".to_owned() };
        let mut lines = vec![format!("{file} is valid until {}: copy {files} to {host}. The node needs no restart.", pair.ends_at)];
        if authority::is_short(&key) {
            lines.push("Its key is P-256, and new keys are P-384. To replace it, add --new-key.".into());
        }
        Ok(lines.join("\n"))
    }

    /// Changes no machine: callers must trust the new authority before a node uses it. A second run replaces one that was broken off.
    fn replace_authority(&self, life: Life) -> Result<String, Failure> {
        Authority::create(self.dir, &self.authorities()?, SystemTime::now())?;
        let (file, authorities) = (self.dir.join(authority::CERTIFICATE), self.authorities()?);
        let mut lines = vec![format!(
            "{} lists the new authority first. Give it to every caller, and install the files of `holdfast deploy all`. Only then:",
            file.display()
        )];
        let (members, _) = current(self.nodes().values());
        for member in members.iter().filter(|member| self.folders.contains_key(&member.id)) {
            let folder = self.folder(member.id);
            replace(&folder.join(authority::CERTIFICATE), &authorities, PUBLIC)?;
            self.renew(member.id, true, life)?;
            lines.push(format!("  copy {} to {}", folder.join("*.pem").display(), host::of_address(&member.admin)));
        }
        lines.push("The nodes need no restart. End with `holdfast setup`.".into());
        Ok(lines.join("\n"))
    }

    /// Refuses a replaced node: its certificate would go to a machine that has the key of another.
    fn running(&self, id: NodeId) -> Result<Member, Failure> {
        let (members, _) = current(self.nodes().values());
        let own = self.folders.get(&id).or_else(|| self.config.member(id));
        let there = own.and_then(|own| members.into_iter().find(|member| host::collide(member, own)));
        Err(Failure::Failed(match there {
            Some(member) if member.id != id => format!("node {0} has replaced node {id}: run `holdfast enroll --renew {0}`", member.id),
            Some(member) if self.folders.contains_key(&id) => return Ok(member),
            _ if self.gone.contains(&id) => format!("node {id} has left the cluster, and needs no certificate"),
            _ => format!("{} has no node {id}: if it is a member, `holdfast enroll --sync` makes its folder", self.dir.display()),
        }))
    }
}
