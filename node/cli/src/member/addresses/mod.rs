//! Keeps the webhook sender and the continuous backup connected while the members change.
//!
//! A task asks the nodes for the members, and stores their admin addresses in a file for the next start.
//!
//! * The key goes only to the given addresses, and to those that a node of the program's own cluster has named. A named address is called
//!   with TLS if any given one is, and with the same trust. Plain HTTP on loopback does not permit it for another machine.
//! * The program gets a named address only while it answers the task. So an address that is out of reach, as behind a proxy, delays no call.
//! * The sender stays with its node until another is better. A node that has just returned may be behind, or fail again.
//! * If another cluster answers at a given address, the program gets only the given ones, and reports that. Following the old members would
//!   hide a restore. If that cluster was restored from the program's own, its members take the place of the old ones.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{Stream, stream};
use holdfast_api::address::{authority, is_loopback, uses_tls};
use holdfast_client::api::ClusterStatus;
use holdfast_client::{Client, ClientConfig, ClientError};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::limits::{ADDRESS_ASKED_EVERY, ADDRESS_MISSES, FAILING_ADDRESS_ASKED_EVERY};
use crate::whole_file::WholeFile;

/// The admin addresses at which a program reaches its cluster now. The task ends with the last clone.
#[derive(Clone)]
pub struct MemberAddresses(watch::Receiver<InUse>);

struct InUse {
    urls: Vec<String>,
    /// How many of them, from the first, are as good as the first.
    sound: usize,
    client: Client,
}

/// The content of the file.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Named {
    cluster: String,
    /// Each as `host:port`. The scheme is not stored, so that the file cannot turn TLS off.
    admin: Vec<String>,
}

struct Task {
    config: ClientConfig,
    file: PathBuf,
    warn: fn(&str),
    /// Unknown until a given address has answered, if the program has no files yet.
    named: Option<Named>,
    /// What was last written to the file.
    saved: Option<Named>,
    has_warned: bool,
    /// The given ones first.
    addresses: Vec<Address>,
}

struct Address {
    url: String,
    is_given: bool,
    is_named: bool,
    /// Does not retry.
    client: Client,
    /// The last response, if that was a success.
    status: Option<ClusterStatus>,
    /// A node of release 0.8.0 does not tell a key of the role `backup` the members.
    is_forbidden: bool,
    /// Failures in a row.
    misses: u32,
    asked_at: Option<Instant>,
}

impl MemberAddresses {
    /// Starts with the addresses of `config`. `cluster` is the cluster of the program's cursor or folder: without it, or with another one,
    /// `file` is ignored. `warn` reports that the file cannot be written.
    pub async fn start(config: ClientConfig, file: PathBuf, cluster: Option<String>, warn: fn(&str)) -> Result<Self, ClientError> {
        let given = InUse { urls: config.admin.clone(), sound: config.admin.len(), client: Client::new(config.clone())? };
        let in_use = watch::Sender::new(given);
        let addresses = config.admin.iter().map(|url| Address::new(url, true, &config)).collect::<Result<_, _>>()?;
        let saved = read(&file).filter(|named| Some(&named.cluster) == cluster.as_ref());
        let named = saved.clone().or(cluster.map(|cluster| Named { cluster, admin: Vec::new() }));
        let mut task = Task { config, file, warn, named, saved, has_warned: false, addresses };
        task.list_named();
        if task.addresses.iter().any(|address| !address.is_given) {
            // The given nodes may be long gone.
            task.look(&in_use).await;
        }
        let own = Self(in_use.subscribe());
        tokio::spawn(async move {
            while !in_use.is_closed() {
                task.look(&in_use).await;
                sleep(ADDRESS_ASKED_EVERY).await;
            }
        });
        Ok(own)
    }

    /// The addresses, best first.
    pub fn urls(&self) -> Vec<String> {
        self.0.borrow().urls.clone()
    }

    /// Waits until there is an address that `known` lacks. Cancel safe.
    pub async fn added_to(&mut self, known: &[String]) {
        let has_ended = self.0.wait_for(|in_use| in_use.urls.iter().any(|url| !known.contains(url))).await.is_err();
        if has_ended {
            std::future::pending::<()>().await;
        }
    }

    /// A client of the current addresses.
    pub(crate) fn client(&self) -> Client {
        self.0.borrow().client.clone()
    }

    /// After each change a new client, and how many of its addresses are as good as its first.
    pub(crate) fn later_clients(self) -> impl Stream<Item = (Client, usize)> {
        stream::unfold(self.0, async |mut changes| {
            changes.changed().await.ok()?;
            let in_use = changes.borrow_and_update();
            let later = (in_use.client.clone(), in_use.sound);
            drop(in_use);
            Some((later, changes))
        })
    }
}

impl Task {
    async fn look(&mut self, in_use: &watch::Sender<InUse>) {
        let is_lost = !self.addresses.iter().any(|address| self.leads(address) == Some(true));
        join_all(self.addresses.iter_mut().filter(|address| address.is_due(is_lost)).map(Address::ask)).await;
        self.learn();
        join_all(self.addresses.iter_mut().filter(|address| address.asked_at.is_none()).map(Address::ask)).await;
        let urls = self.choose(&in_use.borrow().urls);
        let sound = self.count_sound(&urls);
        let is_new = urls != in_use.borrow().urls || sound != in_use.borrow().sound;
        if is_new && let Ok(client) = Client::new(ClientConfig { admin: urls.clone(), ..self.config.clone() }) {
            in_use.send_replace(InUse { urls, sound, client });
        }
    }

    /// Whether the node at `address` knows a leader. `None` unless a node of the own cluster answers there.
    fn leads(&self, address: &Address) -> Option<bool> {
        let status = address.status.as_ref().filter(|status| self.is_own(status))?;
        Some(status.leader.is_some())
    }

    fn is_own(&self, status: &ClusterStatus) -> bool {
        self.named.as_ref().is_none_or(|named| named.cluster == status.cluster_id || status.restored_from.contains(&named.cluster))
    }

    /// Takes the members from the most advanced node. One without a leader may be cut off, and know only nodes that have left.
    fn learn(&mut self) {
        let statuses = self.addresses.iter().filter_map(|address| address.status.as_ref());
        let current = statuses.filter(|status| self.is_own(status) && status.leader.is_some());
        // A restored cluster begins above every index of its predecessor.
        let Some(newest) = current.max_by_key(|status| status.applied) else { return };
        let named = Named { cluster: newest.cluster_id.clone(), admin: newest.members.iter().map(|member| member.admin.clone()).collect() };
        if self.saved.as_ref() != Some(&named) || !self.file.exists() {
            let outcome = write(&self.file, &named);
            if let (Err(error), false) = (&outcome, self.has_warned) {
                (self.warn)(&format!("cannot write {}, so a restart may not find the members: {error}", self.file.display()));
            }
            (self.has_warned, self.saved) = (outcome.is_err(), outcome.ok().map(|()| named.clone()));
        }
        self.named = Some(named);
        self.list_named();
    }

    /// Makes `addresses` the given and the named ones.
    fn list_named(&mut self) {
        let given = &self.config.admin;
        let is_plain =
            |admin: &str| !given.iter().any(|url| uses_tls(url)) && (is_loopback(admin) || !given.iter().all(|url| is_loopback(url)));
        let url_of = |admin: &String| format!("{}://{admin}", if is_plain(admin) { "http" } else { "https" });
        let urls: Vec<String> = self.named.iter().flat_map(|named| &named.admin).map(url_of).collect();
        for address in &mut self.addresses {
            address.is_named = urls.iter().any(|url| authority(url) == authority(&address.url));
        }
        self.addresses.retain(|address| address.is_given || address.is_named);
        for url in &urls {
            if self.addresses.iter().all(|address| authority(&address.url) != authority(url)) {
                self.addresses.extend(Address::new(url, false, &self.config));
            }
        }
    }

    /// The addresses that the program shall use in place of `before`.
    fn choose(&self, before: &[String]) -> Vec<String> {
        let is_foreign = |status: &ClusterStatus| status.applied > 0 && !self.is_own(status);
        if self.addresses.iter().any(|address| address.is_given && address.status.as_ref().is_some_and(is_foreign)) {
            return self.config.admin.clone();
        }
        let answers = |address: &Address| self.leads(address).is_some();
        let (any_answers, named_answers) =
            (self.addresses.iter().any(answers), self.addresses.iter().any(|address| address.is_named && answers(address)));
        // Where the named addresses work, a given one that fails and is not among them belongs to a node that has left.
        let stays = |address: &&Address| {
            answers(address)
                || (address.is_given && (address.is_named || !named_answers))
                || (!any_answers && before.contains(&address.url))
        };
        let mut chosen: Vec<&Address> = self.addresses.iter().filter(stays).collect();
        chosen.sort_by_key(|address| std::cmp::Reverse(self.leads(address)));
        chosen.iter().map(|address| address.url.clone()).collect()
    }

    fn count_sound(&self, urls: &[String]) -> usize {
        let leads = |url: &String| self.leads(self.addresses.iter().find(|address| address.url == *url)?);
        let best = urls.first().and_then(leads);
        urls.iter().take_while(|url| leads(url) == best).count()
    }
}

impl Address {
    fn new(url: &str, is_given: bool, config: &ClientConfig) -> Result<Self, ClientError> {
        let client =
            Client::new(ClientConfig { api: Vec::new(), admin: vec![url.to_owned()], retry_for: Duration::ZERO, ..config.clone() })?;
        Ok(Self {
            url: url.to_owned(),
            is_given,
            is_named: !is_given,
            client,
            status: None,
            is_forbidden: false,
            misses: 0,
            asked_at: None,
        })
    }

    /// One that keeps failing is asked seldom, unless the program has lost its cluster.
    fn is_due(&self, is_lost: bool) -> bool {
        let is_seldom = self.is_forbidden || (self.misses >= ADDRESS_MISSES && !is_lost);
        !is_seldom || self.asked_at.is_none_or(|at| at.elapsed() >= FAILING_ADDRESS_ASKED_EVERY)
    }

    async fn ask(&mut self) {
        let outcome = self.client.cluster().await;
        let problem = outcome.as_ref().err().and_then(ClientError::problem);
        self.is_forbidden = problem.is_some_and(|problem| problem.status == StatusCode::FORBIDDEN);
        self.misses = if outcome.is_ok() { 0 } else { self.misses.saturating_add(1) };
        (self.status, self.asked_at) = (outcome.ok(), Some(Instant::now()));
    }
}

/// A file that is missing or damaged names nobody. The next response replaces it.
fn read(file: &Path) -> Option<Named> {
    serde_json::from_slice(&fs::read(file).ok()?).ok()
}

fn write(file: &Path, named: &Named) -> io::Result<()> {
    let mut whole = WholeFile::create(file)?;
    writeln!(whole.file(), "{}", serde_json::to_string(named)?)?;
    whole.finish()
}

#[cfg(test)]
mod tests;
