//! One run: the cluster, the SKUs that the run created, and its settings.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Instant, SystemTime};

use holdfast_api::{ClusterStatus, Health, NewSku, paths};
use tokio::sync::watch;

use super::error::BenchError;
use super::fetch;
use super::limits::{MAX_THREADS, READY_WITHIN, SPREAD_WITHIN, TOLD_EVERY};
use super::recorder::Recorder;
use super::report::Cluster;
use super::request::Names;
use super::serial::SerialSources;
use super::servers::Servers;
use super::settings::{Settings, Watcher};
use super::target::Target;
use crate::{Client, ClientConfig, ClientError, Trust};

/// A SKU created by the run.
#[derive(Clone, Debug)]
pub(super) struct OwnSku {
    pub(super) name: Arc<str>,
    pub(super) stock: u64,
    pub(super) hold_ttl_ms: u64,
    pub(super) per_buyer_limit: Option<u32>,
}

/// The state of one benchmark run. It has nothing to do with a node's session.
pub(super) struct Session<'a> {
    pub(super) settings: Settings,
    pub(super) client: Client,
    pub(super) targets: Vec<Target>,
    pub(super) servers: Servers,
    pub(super) serial: SerialSources,
    pub(super) cluster: Cluster,
    pub(super) own_skus: Vec<OwnSku>,
    /// Notes that help to read the figures.
    pub(super) notes: Vec<String>,
    pub(super) recorder: Option<Arc<Recorder>>,
    pub(super) watcher: &'a dyn Watcher,
    pub(super) began: Instant,
    pub(super) date: SystemTime,
    /// The cluster's log index at the start: events of this run come later.
    pub(super) log_index: u64,
    stop: watch::Receiver<bool>,
    /// The random part of all names of this run.
    run: String,
    blocks: u64,
}

impl<'a> Session<'a> {
    /// Checks that every given node can serve, and fails otherwise.
    pub(super) async fn open(settings: &Settings, watcher: &'a dyn Watcher, stop: watch::Receiver<bool>) -> Result<Self, BenchError> {
        if !(1..=MAX_THREADS).contains(&settings.threads) {
            return Err(ClientError::Usage { detail: format!("use 1 to {MAX_THREADS} threads") }.into());
        }
        let client = Client::new(settings.nodes.clone())?;
        let mut targets = resolve(&settings.nodes, &settings.nodes.api).await?;
        let admin = resolve(&settings.nodes, &settings.nodes.admin).await?;
        for target in &targets {
            ready(target).await?;
        }
        let status = client.cluster().await?;
        let Some(leader) = status.leader else { return Err(BenchError::NotReady("it has no leader".into())) };
        for target in &mut targets {
            let member = status.members.iter().find(|member| *member.api == *target.host || member.api.ends_with(&*target.host));
            target.node = member.map_or(0, |member| member.id);
        }
        let mut notes = Vec::new();
        let servers = Servers::find(&settings.pids, &addresses(&status, &targets, &admin).await, &admin).await;
        if let Servers::Processes(found) = &servers
            && found.len() < status.members.len()
        {
            notes.push(format!("processor time and memory cover only {} of {} nodes", found.len(), status.members.len()));
        }
        if matches!(servers, Servers::Metrics(_)) && admin.len() < status.members.len() {
            notes.push(format!("processor time covers only the {} of {} nodes that are in --admin", admin.len(), status.members.len()));
        }
        let serial = SerialSources::find(&admin).await;
        if serial.complete < status.members.len() {
            let (found, all) = (serial.complete, status.members.len());
            notes.push(format!(
                "serial times cover {found} of {all} nodes, so the ceiling may be too high: the others are down, or not in --admin"
            ));
        }
        Ok(Self {
            servers,
            serial,
            recorder: settings.check.then(|| Arc::new(Recorder::new())),
            cluster: Cluster::of(&status, leader, &targets),
            settings: settings.clone(),
            client,
            targets,
            own_skus: Vec::new(),
            notes,
            watcher,
            began: Instant::now(),
            date: SystemTime::now(),
            log_index: status.applied.max(1),
            stop,
            run: format!("{:08x}", rand::random::<u32>()),
            blocks: 0,
        })
    }

    /// Whether the run should end.
    pub(super) fn is_stopped(&self) -> bool {
        *self.stop.borrow() || self.recorder.as_ref().is_some_and(|recorder| recorder.is_full())
    }

    /// Waits until `stop` becomes true. Never returns if the sender of `stop` is dropped before that.
    pub(super) async fn stopped(&self) {
        if self.stop.clone().wait_for(|stop| *stop).await.is_err() {
            std::future::pending::<()>().await;
        }
    }

    /// Returns a new generator of buyer names and idempotency keys that are unique within the run.
    pub(super) fn names(&mut self) -> Names {
        self.blocks += 1;
        Names::new(&self.run, self.blocks)
    }

    /// Creates a SKU and waits briefly until every node has units of it.
    pub(super) async fn create(&mut self, stock: u64) -> Result<Arc<str>, BenchError> {
        self.create_with_limit(stock, None).await
    }

    /// Like `create`, with an optional limit per buyer.
    pub(super) async fn create_with_limit(&mut self, stock: u64, limit: Option<u32>) -> Result<Arc<str>, BenchError> {
        let sku = self.put_on_sale(stock, self.settings.hold_ttl_ms, limit).await?;
        self.spread(&sku, stock).await?;
        Ok(sku)
    }

    /// Creates `count` SKUs with holds of `hold_ttl_ms`.
    pub(super) async fn create_many(&mut self, count: usize, stock: u64, hold_ttl_ms: u64) -> Result<Vec<Arc<str>>, BenchError> {
        let mut skus = Vec::new();
        while skus.len() < count && !self.is_stopped() {
            skus.push(self.put_on_sale(stock, Some(hold_ttl_ms), None).await?);
        }
        let last = skus.last().ok_or_else(|| BenchError::Generator("the run was stopped before a SKU was on sale".into()))?;
        self.spread(last, stock).await?;
        Ok(skus)
    }

    async fn put_on_sale(&mut self, stock: u64, hold_ttl_ms: Option<u64>, per_buyer_limit: Option<u32>) -> Result<Arc<str>, BenchError> {
        let mut wanted = NewSku::goods("");
        wanted.stock = Some(stock);
        wanted.hold_ttl_ms = hold_ttl_ms;
        wanted.per_buyer_limit = per_buyer_limit;
        self.add(wanted).await
    }

    /// Creates the SKU `wanted`, with a name of the run's own.
    pub(super) async fn add(&mut self, mut wanted: NewSku) -> Result<Arc<str>, BenchError> {
        wanted.sku = format!("{}{}", self.prefix(), self.own_skus.len());
        wanted.title = Some("holdfast bench".to_owned());
        let made = self.client.add_sku(&wanted).await?;
        let sku: Arc<str> = wanted.sku.into();
        let stock = wanted.stock.unwrap_or(0);
        self.own_skus.push(OwnSku {
            name: Arc::clone(&sku),
            stock,
            hold_ttl_ms: made.hold_ttl_ms,
            per_buyer_limit: wanted.per_buyer_limit,
        });
        Ok(sku)
    }

    /// What the names of this run's SKUs start with.
    fn prefix(&self) -> String {
        format!("bench-{}-", self.run)
    }

    /// Whether this run created `sku`.
    pub(super) fn is_own(&self, sku: &str) -> bool {
        sku.strip_prefix("bench-").and_then(|rest| rest.strip_prefix(&self.run)).is_some_and(|rest| rest.starts_with('-'))
    }

    async fn spread(&self, sku: &str, stock: u64) -> Result<(), BenchError> {
        let deadline = Instant::now() + SPREAD_WITHIN;
        let nodes = self.cluster.members.min(usize::try_from(stock).unwrap_or(usize::MAX));
        while Instant::now() < deadline && !self.is_stopped() {
            let audit = self.client.audit_info(sku).await?;
            if audit.slices.iter().filter(|slice| slice.units > 0).count() >= nodes {
                break;
            }
            tokio::time::sleep(TOLD_EVERY / 4).await;
        }
        Ok(())
    }

    /// Stops the sale of every SKU of the run. Tries all of them, and reports failures.
    pub(super) async fn close(&mut self) {
        let mut failed = None;
        for own in &self.own_skus {
            if let Err(error) = self.client.stop_sku(&own.name).await {
                failed = Some(format!("{} is still on sale, and perhaps other SKUs named {}…: {error}", own.name, self.prefix()));
            }
        }
        if let Some(failed) = failed {
            self.watcher.did(&failed);
            self.notes.push(failed);
        } else {
            self.watcher.did(&format!("closed {} SKUs named {}…; their holds expire by themselves", self.own_skus.len(), self.prefix()));
        }
    }
}

/// All addresses where a node may listen: the given listeners, and those in the cluster's member list.
async fn addresses(status: &ClusterStatus, api: &[Target], admin: &[Target]) -> Vec<SocketAddr> {
    let mut addresses: Vec<_> = api.iter().chain(admin).map(|target| target.address).collect();
    for member in &status.members {
        // Skip an address that does not resolve: it belongs to another machine, and only local nodes are looked for.
        if let Ok(target) = Target::resolve(&member.api, &Trust::default()).await {
            addresses.push(target.address);
        }
    }
    addresses
}

async fn resolve(nodes: &ClientConfig, urls: &[String]) -> Result<Vec<Target>, ClientError> {
    let mut targets = Vec::new();
    for url in urls {
        targets.push(Target::resolve(url, &nodes.trust).await?.with_credential(nodes.credential.as_ref()));
    }
    Ok(targets)
}

/// Waits briefly for a node that does not serve at the moment, as during an election.
async fn ready(target: &Target) -> Result<(), BenchError> {
    let deadline = Instant::now() + READY_WITHIN;
    loop {
        let Err(why) = serves(target).await else { return Ok(()) };
        if Instant::now() >= deadline {
            return Err(BenchError::NotReady(format!("{} {why}. Every listed node must serve", target.host)));
        }
        tokio::time::sleep(TOLD_EVERY).await;
    }
}

async fn serves(target: &Target) -> Result<(), String> {
    match fetch::get(target, paths::READYZ).await {
        Ok((200, _)) => Ok(()),
        Ok((status, body)) => {
            let reason = serde_json::from_slice::<Health>(&body).ok().and_then(|health| health.reason);
            Err(reason.map_or_else(|| format!("answers {status} to {}", paths::READYZ), |reason| format!("says: {reason}")))
        }
        Err(error) => Err(format!("does not answer: {error}")),
    }
}
