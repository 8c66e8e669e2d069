//! `holdfast setup-step`: does one step of `holdfast setup` as root on a machine. Each can be repeated.
//!
//! The step is one line of JSON on standard input, and its result one on standard output. Both may have secrets.

use std::collections::BTreeSet;
use std::io::{self, BufRead as _, Read as _, Write as _};
use std::net::IpAddr;
use std::path::Path;

use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_server::config::{Config, Member};
use holdfast_storage::DataDir;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout_at};

use super::files::replace_for;
use super::senders::{self, Sender};
use super::services::{self, Offsite, Services};
use super::vacancy::IDENTITY;
use super::{ETC, Files, backup, check_addresses, data, renewal, service};
use crate::failure::of_node;
use crate::init::folder::{CERTIFICATE, CONFIG, KEY, read};
use crate::init::{authority, edit};
use crate::limits::{MAX_NODE_FILES_JSON_BYTES, SETUP_LISTEN_FOR, SETUP_MAX_CALLERS};

#[derive(Serialize, Deserialize)]
pub(crate) enum Step {
    /// Returns the machine's node as [`Installed`], if it has one with data.
    Inspect,
    /// Returns the addresses from which this one is dialled.
    Listen { address: String },
    /// Replaces those of the node's files that are given.
    Update { node: NodeId, config: Option<String>, key: Option<String>, certificate: Option<String>, authorities: Option<Vec<u8>> },
    /// Starts a node that has its data.
    Start { node: NodeId, restarts: bool },
    /// Starts the renewal with this key of the authority, or ends it.
    Renew { key: Option<Vec<u8>> },
    /// Starts the continuous backup, and returns [`backup::Started`].
    BackUp { cluster: String, environment: String },
    /// Starts the copy of that backup to another site.
    CopyOffsite(Offsite),
    /// Starts a webhook sender.
    Send { sender: Sender, authorities: Vec<u8> },
    /// Stops a removed node for good, and all that runs beside it.
    Retire { node: NodeId },
    /// Returns how far the machine's continuous backup reaches, as [`backup::Kept`], if it has one.
    FindBackup,
    /// Installs a restored node, whose data follows the line. Without `data` it only checks that it could.
    Receive { node: NodeId, files: Files, data: Option<Vec<data::Entry>> },
}

/// A node as its machine has it.
#[derive(Serialize, Deserialize)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, which travel as JSON")]
pub(crate) struct Installed {
    pub(crate) member: Member,
    /// The id of the cluster that its disk belongs to, once that has been founded.
    pub(crate) cluster: Option<String>,
    pub(crate) config: String,
    pub(crate) certificate: Vec<u8>,
    pub(crate) key: Vec<u8>,
    pub(crate) authorities: Vec<u8>,
    /// Whether it neither runs nor would at the next boot.
    pub(crate) is_disabled: bool,
    pub(crate) keeps_backup: bool,
    /// Whether its configuration has changed since its last start.
    pub(crate) awaits_restart: bool,
    /// Whether [`Step::Update`] replaces its key. A program up to 0.7.0 would ignore the key, and install a certificate that does not fit.
    #[serde(default)]
    pub(crate) takes_key: bool,
    /// A program of 0.8.0 does not say.
    pub(crate) services: Option<Services>,
}

/// Blocks the thread that it is awaited on: the program has no other work.
pub(crate) async fn run() -> Result<(), Failure> {
    let (group, mut line) = (service::require()?, Vec::new());
    io::stdin().lock().take(MAX_NODE_FILES_JSON_BYTES as u64).read_until(b'\n', &mut line)?;
    // Errors of the parser are not passed on: they may quote a secret.
    match serde_json::from_slice(&line)
        .map_err(|_| Failure::Failed("the input is not what this release's `holdfast setup` sends".into()))?
    {
        Step::Inspect => answer(inspect()),
        Step::Listen { address } => answer(Ok(callers(&address).await)),
        Step::Update { node, config, key, certificate, authorities } => {
            if let Some(config) = &config {
                check_addresses(&edit::parse(config)?, node, true).await?;
            }
            let files = [
                (authority::CERTIFICATE, authorities),
                (KEY, key.map(Vec::from)),
                (CERTIFICATE, certificate.map(Vec::from)),
                (CONFIG, config.map(Vec::from)),
            ];
            let mut given = files.into_iter().filter_map(|(name, content)| Some((Path::new(ETC).join(name), content?)));
            answer(given.try_for_each(|(file, content)| replace_for(group, &file, &content)))
        }
        Step::Start { node, restarts } => answer(service::enable(&service::unit(node), restarts)),
        Step::Renew { key } => answer(renewal::set(key)),
        Step::BackUp { cluster, environment } => answer(backup::start(&cluster, &environment)),
        Step::CopyOffsite(offsite) => answer(services::copy_offsite(&offsite)),
        Step::Send { sender, authorities } => answer(senders::start(&sender, &authorities)),
        Step::Retire { node } => answer(services::retire(node)),
        Step::FindBackup => answer(Ok(backup::kept())),
        Step::Receive { node, files, data } => {
            let files = files.checked()?;
            data::require_vacant(node, &files)?;
            check_addresses(&files.config(node)?, node, false).await?;
            answer(data.map_or(Ok(()), |entries| data::install(node, &files, group, &entries)))
        }
    }
}

fn answer(result: Result<impl Serialize, Failure>) -> Result<(), Failure> {
    // On a line of its own, because a login script may have printed something.
    Ok(writeln!(io::stdout(), "\n{}", serde_json::to_string(&result?).map_err(io::Error::from)?)?)
}

fn inspect() -> Result<Option<Installed>, Failure> {
    let etc = Path::new(ETC);
    if !etc.join(CONFIG).exists() {
        return Ok(None);
    }
    let config = Config::read_text(&etc.join(CONFIG)).map_err(of_node)?;
    let members = Config::parse(&etc.join(CONFIG), &config).map_err(of_node)?.members.into_iter();
    let with_data = members.filter(|member| data::directory(member.id).join(IDENTITY).exists());
    let Some(member) = with_data.max_by_key(|member| member.id) else { return Ok(None) };
    let [certificate, key, authorities] = [CERTIFICATE, KEY, authority::CERTIFICATE].map(|name| read(&etc.join(name)).unwrap_or_default());
    let unit = service::unit(member.id);
    let (is_disabled, keeps_backup) = (!service::is_enabled(&unit)? && !service::is_active(&unit), service::is_enabled(backup::UNIT)?);
    // Each start writes the identity.
    let awaits_restart = etc.join(CONFIG).metadata()?.modified()? > data::directory(member.id).join(IDENTITY).metadata()?.modified()?;
    // A node cannot start with an unreadable identity, and reports that itself.
    let cluster = DataDir::cluster_of(&data::directory(member.id)).ok().flatten().map(|id| id.to_string());
    Ok(Some(Installed {
        member,
        cluster,
        config,
        certificate,
        key,
        authorities,
        is_disabled,
        keeps_backup,
        awaits_restart,
        takes_key: true,
        services: Some(services::find()?),
    }))
}

async fn callers(address: &str) -> BTreeSet<IpAddr> {
    let (mut callers, end) = (BTreeSet::new(), Instant::now() + SETUP_LISTEN_FOR);
    let Ok(listener) = holdfast_node_listen::bind("peer", address, None).await else { return callers };
    while callers.len() < SETUP_MAX_CALLERS
        && Instant::now() < end
        && let Ok(Ok((_, caller))) = timeout_at(end, listener.accept()).await
    {
        callers.insert(caller.ip());
    }
    callers
}
