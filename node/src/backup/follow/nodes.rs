//! Finds the nodes that have the entries which a folder lacks. Every node is asked, so that all keep them and any can take over.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use holdfast_api::{BackupReader, BackupReport, BackupSource};
use holdfast_client::{Client, ClientConfig, ClientError};
use holdfast_inventory::LogIndex;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::whole_file::folder_of;
use holdfast_storage::ClusterId;
use tokio::task::JoinSet;

use crate::backup::reserve::Reserve;
use crate::limits::FOLLOW_ATTEMPT;

/// The nodes that the backup reaches.
#[derive(Clone)]
pub(super) struct Nodes {
    /// For all of them, beginning with the one that gives the next base.
    config: ClientConfig,
    /// The address of each, and a client that does not retry.
    clients: Vec<(String, Client)>,
    reader: BackupReader,
    /// That of the folder's files, or else of the first node that has answered.
    cluster: Option<ClusterId>,
    /// Those that have answered last.
    monitored: Vec<Client>,
    have_answered: bool,
    reserve: Reserve,
    /// The addresses of those whose last response named the folder's file system.
    sharing: BTreeSet<String>,
    /// The room that further bases will take.
    pub(super) growth_bytes: u64,
}

/// Where the next log file comes from.
pub(super) struct Source {
    pub(super) after: LogIndex,
    /// The nodes that have the entries after it. At least one. Those that know their digest there come first.
    pub(super) answers: Vec<(Client, BackupSource)>,
    /// Whether a node will never continue the folder there, mostly because it has purged the entries.
    pub(super) is_lost_somewhere: bool,
}

impl Nodes {
    pub(super) fn new(config: ClientConfig, cluster: Option<ClusterId>, keep_for: Duration, folder: &Path) -> Result<Self, Failure> {
        let config = ClientConfig { api: Vec::new(), attempt_timeout: FOLLOW_ATTEMPT, ..config };
        let clients = clients_of(&config)?;
        let reader = BackupReader::new(rand::random(), None, keep_for.as_millis().try_into().unwrap_or(u64::MAX));
        let (reserve, sharing) = (Reserve::new(folder), BTreeSet::new());
        Ok(Self { config, clients, reader, cluster, monitored: Vec::new(), have_answered: false, reserve, sharing, growth_bytes: 0 })
    }

    /// Asks these addresses from now on.
    pub(super) fn move_to(&mut self, urls: &[String]) -> Result<(), Failure> {
        if !self.clients.iter().map(|(url, _)| url).eq(urls) {
            self.config.admin = urls.to_vec();
            self.clients = clients_of(&self.config)?;
        }
        Ok(())
    }

    pub(super) fn reserve(&self) -> Reserve {
        self.reserve.clone()
    }

    pub(super) fn cluster(&self) -> Option<ClusterId> {
        self.cluster
    }

    /// Whether so many are more than half of the nodes.
    pub(super) fn are_most(&self, count: usize) -> bool {
        2 * count > self.clients.len()
    }

    /// Whether a node of the folder's cluster has answered the last question.
    pub(super) fn have_answered(&self) -> bool {
        self.have_answered
    }

    /// A client that begins with another node than the one before it: a node with damaged history breaks every base off.
    pub(super) fn next_client(&mut self) -> Result<Client, Failure> {
        let client = Client::new(self.config.clone())?;
        self.config.admin.rotate_left(1);
        Ok(client)
    }

    /// The first of `positions` whose next entries a node still has, or else the newest entry.
    pub(super) async fn source(&mut self, positions: &[LogIndex]) -> Result<Option<Source>, Failure> {
        for position in positions.iter().copied().map(Some).chain([None]) {
            let answers = self.hold(position).await?;
            let newest = answers.iter().map(|(_, source)| LogIndex(source.applied)).max().unwrap_or_default();
            let after = position.unwrap_or(newest);
            let (mut answers, purged): (Vec<_>, Vec<_>) = answers.into_iter().partition(|(_, source)| source.has_entries);
            answers.sort_by_key(|(_, source)| has_forgotten(source, after));
            if !answers.is_empty() {
                return Ok(Some(Source { after, answers, is_lost_somewhere: !purged.is_empty() }));
            }
        }
        Ok(None)
    }

    /// Whether more nodes have another digest at `index` than have this one.
    pub(super) async fn contradict(&self, index: LogIndex, digest: u128) -> bool {
        let outcomes = self.ask_all(BackupReader::new(!self.reader.id, Some(index.0), 0)).await;
        let known = outcomes.into_iter().filter_map(|(_, outcome)| digest_of(&outcome.ok()?));
        let (same, other): (Vec<u128>, Vec<u128>) = known.partition(|known| *known == digest);
        other.len() > same.len()
    }

    /// Sends the report to the first node that takes it.
    pub(super) async fn report(&mut self, report: &BackupReport) -> Result<(), Failure> {
        let mut outcome = Ok(());
        for client in std::mem::take(&mut self.monitored) {
            match client.report_backup(report).await {
                Ok(_) => return Ok(()),
                Err(error) => {
                    outcome = Err(Failure::Failed(format!("the cluster has not recorded a report: {}", Failure::from(error).detail())));
                }
            }
        }
        outcome
    }

    /// The answer of each node with its place in `clients`, in that order.
    async fn ask_all(&self, mut reader: BackupReader) -> Vec<(usize, Result<BackupSource, ClientError>)> {
        let mut calls = JoinSet::new();
        for (place, (url, client)) in self.clients.iter().cloned().enumerate() {
            reader.growth_bytes = self.sharing.contains(&url).then_some(self.growth_bytes);
            calls.spawn(async move { (place, client.hold_backup_log(&reader).await) });
        }
        let mut outcomes = calls.join_all().await;
        outcomes.sort_by_key(|(place, _)| *place);
        outcomes
    }

    /// The answers of this cluster's nodes, in the order of `clients`.
    async fn hold(&mut self, after: Option<LogIndex>) -> Result<Vec<(Client, BackupSource)>, Failure> {
        self.reader.after = after.map(|after| after.0);
        let outcomes = self.ask_all(self.reader).await;
        let (mut answers, mut refusal, mut silence) = (Vec::new(), None, None);
        self.sharing.clear();
        for (place, outcome) in outcomes {
            let (url, client) = self.clients[place].clone();
            if outcome.as_ref().is_ok_and(|source| self.reserve.note(&url, source)) {
                self.sharing.insert(url);
            }
            match outcome {
                Ok(source) => match self.admit(&source) {
                    Ok(()) => answers.push((client, source)),
                    Err(other) => refusal = Some(other),
                },
                Err(error) if error.problem().is_some() => refusal = refusal.or(Some(error.into())),
                Err(error) => silence = silence.or(Some(error.into())),
            }
        }
        self.monitored = answers.iter().map(|(client, _)| client.clone()).collect();
        self.have_answered = !answers.is_empty();
        refusal.or(silence).filter(|_| !self.have_answered).map_or(Ok(answers), Err)
    }

    fn admit(&mut self, source: &BackupSource) -> Result<(), Failure> {
        let cluster = source.cluster_id.parse().map_err(|_| Failure::Failed("a node has answered without the id of its cluster".into()))?;
        refuse_other(Some(*self.cluster.get_or_insert(cluster)), cluster)
    }
}

fn clients_of(config: &ClientConfig) -> Result<Vec<(String, Client)>, ClientError> {
    let only = |url: &String| Client::new(ClientConfig { admin: vec![url.clone()], retry_for: Duration::ZERO, ..config.clone() });
    config.admin.iter().map(|url| Ok((url.clone(), only(url)?))).collect()
}

/// Asks the nodes once what a single backup file must leave free.
pub(in crate::backup) async fn reserve_beside(file: &Path, config: ClientConfig) -> Result<Reserve, Failure> {
    let mut nodes = Nodes::new(config, None, Duration::ZERO, folder_of(file))?;
    // The download reports a failure better.
    drop(nodes.hold(None).await);
    Ok(nodes.reserve.for_base())
}

/// The digest that a node has after the reader's last entry.
pub(super) fn digest_of(source: &BackupSource) -> Option<u128> {
    u128::from_str_radix(source.digest.as_deref()?, 16).ok()
}

/// Whether a node no longer knows its digest at `after`, as after a start from a later snapshot.
pub(super) fn has_forgotten(source: &BackupSource, after: LogIndex) -> bool {
    source.digest.is_none() && after.0 < source.applied
}

/// A restored cluster is another one too. Its files would displace those of the old one, which may be the only good backup.
pub(super) fn refuse_other(wanted: Option<ClusterId>, found: ClusterId) -> Result<(), Failure> {
    wanted.filter(|wanted| *wanted != found).map_or(Ok(()), |wanted| {
        let way_out = "after a restore, move the folder away and start this command again";
        Err(Failure::Failed(format!("the folder is of cluster {wanted}, but a node is of cluster {found}: {way_out}")))
    })
}
