//! Compares running nodes.
//!
//! Nodes reach the same log index at different times, so their reports are kept until there is an index for which every node has reported.
//! Everything compared here depends only on the log up to that index, so any difference is a defect. A difference does not end the search for
//! that index, because two nodes alone cannot show which of them is wrong.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::try_join_all;
use holdfast_client::api::{AuditInfo, OrderSearch, SkuKind, limits::MAX_PAGE};
use holdfast_client::{Client, ClientConfig, ClientError, Trust};
use tokio::time::{Instant, sleep};

use super::comparison::{Comparison, Difference, named};
use super::counts::{Orders, Units};
use super::links::Links;
use super::report::{Report, by_status};
use super::seats::{Owners, Seatings};
use crate::endpoints::credential;
use crate::failure::Failure;
use crate::limits::{MAX_LISTED_ORDERS, VERIFY_ORDERS_WITHIN, VERIFY_PAUSE, VERIFY_WITHIN};
use crate::output::counted;
use crate::progress::Progress;
use crate::{history, sku};

/// Compares the nodes at these admin addresses.
pub(super) async fn verify(urls: &[String], trust: &Trust) -> Result<Report, Failure> {
    let nodes = try_join_all(urls.iter().map(|url| Node::at(url, trust))).await?;
    ensure_one_cluster(&nodes, urls)?;
    let progress = Progress::of_time("comparing digests and units");
    let mut reports = Reports::new(&nodes).await?;
    let compared = reports.compare_states(&nodes).await;
    reports.ensure_equal(compared)?;
    drop(progress);
    let _progress = Progress::of_time("comparing orders");
    let compared = reports.compare_orders(&nodes).await;
    reports.ensure_equal(compared)?;
    reports.report(&nodes.iter().map(|node| node.id).collect::<Vec<_>>())
}

struct Node {
    id: u64,
    cluster: String,
    client: Client,
}

impl Node {
    async fn at(url: &str, trust: &Trust) -> Result<Self, Failure> {
        let client = Client::new(ClientConfig::default().and_admin([url]).and_credential(credential()).and_trust(trust.clone()))?;
        let status = client.cluster().await?;
        Ok(Self { id: status.node, cluster: status.cluster_id, client })
    }

    async fn index(&self) -> Result<u64, Failure> {
        Ok(self.client.cluster().await?.digest.index)
    }

    /// Fails if the units in `audit`, which this node reported, do not add up.
    fn ensure_conserved(&self, audit: &AuditInfo) -> Result<(), Failure> {
        if sku::conserved(audit) {
            return Ok(());
        }
        let (name, index, units) = (&audit.sku, audit.index, Units::from(audit));
        let sums = if audit.kind == SkuKind::Sale { ", or are not the sums under it" } else { "" };
        Err(Failure::Unsound(format!("node {}: at index {index} the units of {name} do not add up{sums}: {units}", self.id)))
    }

    /// Counts the node's newest orders, and fails on a seat that is sold twice or on a wrong replacement link. Returns `Listed::Moved`
    /// instead if the node applied an entry meanwhile, because the list may then be inconsistent.
    async fn orders(&self, seatings: &Seatings) -> Result<Listed, Failure> {
        let before = self.index().await?;
        let (mut orders, mut owners, mut links) = (Orders::default(), Owners::new(seatings), Links::default());
        let mut page = OrderSearch::default();
        page.limit = Some(MAX_PAGE);
        loop {
            let answer = match self.client.search_orders(&page).await {
                // The node is up, but may still be fetching its order history from a peer.
                Err(ClientError::Unavailable { .. }) => return Ok(Listed::Unavailable),
                answer => answer?,
            };
            for order in &answer.orders {
                orders.count(order);
                owners.add(order);
                links.add(order);
            }
            history::gather(&mut orders.gaps, answer.gaps);
            (page.cursor, orders.begin) = (answer.next, answer.history_begin);
            if page.cursor.is_none() || orders.total() >= u64::from(MAX_LISTED_ORDERS) {
                break;
            }
        }
        if self.index().await? != before {
            return Ok(Listed::Moved);
        }
        let fault = owners.twice.or(links.fault(!orders.gaps.is_empty()));
        fault.map_or(Ok(Listed::At(before, orders)), |fault| Err(Failure::Unsound(format!("node {}: at index {before} {fault}", self.id))))
    }
}

/// Fails unless the addresses belong to different nodes of the same cluster.
fn ensure_one_cluster(nodes: &[Node], urls: &[String]) -> Result<(), Failure> {
    for (place, node) in nodes.iter().enumerate() {
        for (before, other) in nodes[..place].iter().enumerate() {
            let (one, two) = (&urls[before], &urls[place]);
            if node.cluster != other.cluster {
                return Err(Failure::Failed(format!("{one} and {two} belong to different clusters")));
            }
            if node.id == other.id {
                return Err(Failure::Failed(format!("{one} and {two} are the same node, {}: name each node once", node.id)));
            }
        }
    }
    Ok(())
}

/// The reports of all nodes.
struct Reports {
    digests: Comparison<String>,
    skus: BTreeMap<String, Comparison<Units>>,
    /// Each SKU that a node did not know when last asked, with the node's id. Either the SKU was just removed, or the node is wrong.
    unknown: BTreeMap<String, u64>,
    orders: Comparison<Orders>,
    /// A node that could not list its orders.
    without_orders: Option<u64>,
}

impl Reports {
    /// Prepares an empty comparison for the digest, for the orders, and for every SKU that any node lists.
    async fn new(nodes: &[Node]) -> Result<Self, Failure> {
        let skus = listed(nodes).await?.into_iter().map(|name| (name, Comparison::new(nodes.len()))).collect();
        let (digests, orders) = (Comparison::new(nodes.len()), Comparison::new(nodes.len()));
        Ok(Self { digests, skus, unknown: BTreeMap::new(), orders, without_orders: None })
    }

    /// Asks until all nodes have reported the digest, and the units of each SKU, for a common index, or one of these shows who differs.
    async fn compare_states(&mut self, nodes: &[Node]) -> Result<(), Failure> {
        let deadline = Instant::now() + VERIFY_WITHIN;
        loop {
            let pending: Vec<_> = self.skus.iter().filter(|(_, units)| units.agreed().is_none()).map(|(name, _)| name.clone()).collect();
            if self.is_decided() || (pending.is_empty() && self.digests.agreed().is_some()) {
                return Ok(());
            }
            if Instant::now() >= deadline {
                if let Some((name, node)) = self.unknown.first_key_value() {
                    return Err(Failure::Unsound(format!("node {node} does not know the SKU {name}, but another node does")));
                }
                let reason = "the nodes did not report a common log index, so nothing was compared: try again when fewer orders arrive";
                return Err(Failure::Failed(reason.to_owned()));
            }
            self.unknown.clear();
            try_join_all(nodes.iter().map(|node| ask(node, &pending)))
                .await?
                .into_iter()
                .flatten()
                .for_each(|observed| self.record(observed));
            if !self.unknown.is_empty() {
                let listed = listed(nodes).await?;
                self.skus.retain(|name, units| units.differs() || !self.unknown.contains_key(name) || listed.contains(name));
            }
            sleep(VERIFY_PAUSE).await;
        }
    }

    fn record(&mut self, observed: Observed) {
        match observed {
            Observed::Digest(node, index, digest) => self.digests.record(node, index, digest),
            Observed::Units(node, audit) => {
                self.digests.record(node, audit.index, audit.digest.clone());
                self.skus.entry(audit.sku.clone()).and_modify(|sku| sku.record(node, audit.index, Units::from(&*audit)));
            }
            Observed::Unknown(node, name) => drop(self.unknown.insert(name, node)),
        }
    }

    /// Polls until all nodes have listed their orders at the same log index. A timeout is not an error: during a sale the log grows while a
    /// node lists its orders, and a node may still be fetching history.
    async fn compare_orders(&mut self, nodes: &[Node]) -> Result<(), Failure> {
        let seatings = Seatings::of(&try_join_all(nodes.iter().take(1).map(|node| sku::all(&node.client))).await?.concat());
        let deadline = Instant::now() + VERIFY_ORDERS_WITHIN;
        while self.orders.agreed().is_none() && !self.is_decided() && Instant::now() < deadline {
            for (node, answer) in nodes.iter().zip(try_join_all(nodes.iter().map(|node| node.orders(&seatings))).await?) {
                match answer {
                    Listed::At(index, orders) => self.orders.record(node.id, index, orders),
                    Listed::Unavailable => self.without_orders = Some(node.id),
                    Listed::Moved => {}
                }
            }
            sleep(VERIFY_PAUSE).await;
        }
        Ok(())
    }

    /// The difference that most nodes have reported on.
    fn difference(&self) -> Option<Difference> {
        let of_skus = self.skus.iter().filter_map(|(name, units)| units.difference(&format!("the units of {name}")));
        // Different units also change the digest. Report a difference in units first, because it tells the operator more.
        of_skus.chain(self.orders.difference("its orders")).chain(self.digests.difference("the digest")).min_by_key(|found| found.missing)
    }

    /// Whether all nodes have reported an index at which they differ.
    fn is_decided(&self) -> bool {
        self.difference().is_some_and(|found| found.missing == 0)
    }

    /// Fails on a difference, even if the comparison then timed out or lost a node. A fault that already names its node comes first.
    fn ensure_equal(&self, compared: Result<(), Failure>) -> Result<(), Failure> {
        match self.difference() {
            Some(found) if !matches!(compared, Err(Failure::Unsound(_))) => Err(Failure::Unsound(found.sentence)),
            _ => compared,
        }
    }

    fn report(&self, ids: &[u64]) -> Result<Report, Failure> {
        let (index, digest) = self.digests.agreed().ok_or_else(|| Failure::Failed("no digest was compared".to_owned()))?;
        let orders = self.orders.agreed().map(|(_, orders)| orders);
        let skus: Vec<_> = self.skus.iter().filter_map(|(name, units)| Some(units.agreed()?.1.report(name, units.agreed()?.0))).collect();
        let (checked, agreement) = match ids {
            [_] => ("alone, without another node to compare with", "not compared with another node"),
            _ => ("compared at the same log indices", "which agree on digest and units"),
        };
        let units = format!("every unit of {} SKUs is accounted for on {}, {agreement}", skus.len(), named(ids));
        let replaced = orders.filter(|orders| orders.replaced > 0);
        let replaced =
            replaced.map_or_default(|orders| format!("; {} of them were replaced, and each names its successor", orders.replaced));
        Ok(Report {
            checked: format!("{} {checked}", named(ids)),
            first: None,
            index,
            entries: None,
            snapshot: None,
            digest: digest.clone(),
            orders: orders.map(|orders| by_status(&orders.counts)),
            result: match orders {
                _ if ids.len() == 1 => format!("sound as far as it goes: {units}"),
                Some(orders) if !orders.gaps.is_empty() => {
                    let (known, lost) = (counted(orders.total(), "order"), holdfast_api::alarms::in_words(&orders.gaps));
                    format!("sound as far as it goes: {units}, and on {known} of known status; the history of {lost} is lost")
                }
                Some(orders) if orders.total() >= u64::from(MAX_LISTED_ORDERS) => {
                    format!("sound: {units}, and on their newest {} orders{replaced}", orders.total())
                }
                Some(orders) => {
                    let begins = orders.begin.map_or_default(|begin| format!("; history begins at {begin}"));
                    format!("sound: {units}, and on all {}{replaced}{begins}", counted(orders.total(), "order"))
                }
                None => {
                    let why = self
                        .without_orders
                        .map_or_else(|| "the log grew meanwhile".to_owned(), |node| format!("node {node} is still fetching its order log"));
                    format!("sound as far as it goes: {units}; orders were not compared, because {why}")
                }
            },
            nodes: ids.to_vec(),
            skus,
        })
    }
}

/// The names of all SKUs that any node lists.
async fn listed(nodes: &[Node]) -> Result<BTreeSet<String>, Failure> {
    let lists = try_join_all(nodes.iter().map(|node| sku::all(&node.client))).await?;
    Ok(lists.into_iter().flatten().map(|sku| sku.sku).collect())
}

/// What a node reported.
enum Observed {
    /// The node's id, a log index, and the node's digest at that index.
    Digest(u64, u64, String),
    /// The node's id and its audit of a SKU, which includes the digest at the audit's index.
    Units(u64, Box<AuditInfo>),
    /// The node's id, and the name of a SKU that the node does not know.
    Unknown(u64, String),
}

/// Asks a node for its digest and the units of some SKUs.
async fn ask(node: &Node, skus: &[String]) -> Result<Vec<Observed>, Failure> {
    let digest = node.client.cluster().await?.digest;
    let mut observed = vec![Observed::Digest(node.id, digest.index, digest.value)];
    let mut missing: BTreeSet<&str> = skus.iter().map(String::as_str).collect();
    for audit in sku::audits_of(&node.client, skus).await? {
        if missing.remove(audit.sku.as_str()) {
            node.ensure_conserved(&audit)?;
            observed.push(Observed::Units(node.id, Box::new(audit)));
        }
    }
    observed.extend(missing.into_iter().map(|name| Observed::Unknown(node.id, name.to_owned())));
    Ok(observed)
}

/// The answer of a node about its orders.
enum Listed {
    /// A log index, and a summary of the node's orders at that index.
    At(u64, Orders),
    /// The node applied entries while it listed its orders, so the list does not show the state at any single log index.
    Moved,
    /// The node cannot list its orders yet. After installing a snapshot, it must first fetch the earlier history from its peers.
    Unavailable,
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use axum::http::StatusCode;
    use axum::routing::get;
    use axum::{Json, Router};
    use holdfast_client::api::{ClusterStatus, Digest, Disk};
    use tokio::net::TcpListener;

    use super::*;

    fn reports(nodes: &[u64]) -> Reports {
        let mut digests = Comparison::new(nodes.len());
        for node in nodes {
            digests.record(*node, 7, "d".to_owned());
        }
        let orders = Comparison::new(nodes.len());
        Reports { digests, skus: BTreeMap::new(), unknown: BTreeMap::new(), orders, without_orders: None }
    }

    #[test]
    fn one_node_alone_does_not_agree() {
        let mut one = reports(&[3]);
        one.orders.record(3, 7, Orders::default());
        let report = one.report(&[3]).unwrap();
        assert!(report.result.ends_with("accounted for on node 3, not compared with another node"), "{}", report.result);
        assert!(report.checked.contains("alone") && !report.result.contains("agree"), "{}", report.checked);
    }

    #[test]
    fn a_node_that_could_not_list_its_orders_is_named() {
        let mut two = reports(&[1, 2]);
        two.without_orders = Some(2);
        let result = two.report(&[1, 2]).unwrap().result;
        assert!(result.ends_with("orders were not compared, because node 2 is still fetching its order log"), "{result}");
    }

    #[tokio::test]
    async fn a_node_that_can_not_list_its_orders_yet_does_not_end_the_check() {
        let status = ClusterStatus {
            cluster_id: "c".into(),
            node: 2,
            leader: Some(1),
            term: 1,
            applied: 7,
            committed: 7,
            members: Vec::new(),
            digest: Digest { index: 7, value: "d".into() },
            level: 0,
            disk: Disk { used_bytes: 0, free_bytes: 0 },
            space: holdfast_api::Space::default(),
            catch_up: None,
            restored_from: Vec::new(),
        };
        let router = Router::new()
            .route("/v1/cluster", get(async move || Json(status)))
            .route("/v1/orders", get(async || StatusCode::SERVICE_UNAVAILABLE));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
        let config = ClientConfig { retry_for: Duration::from_millis(500), ..ClientConfig::default() }.and_admin([url.as_str()]);
        let node = Node { id: 2, cluster: "c".into(), client: Client::new(config).unwrap() };
        assert!(matches!(node.orders(&Seatings::default()).await.unwrap(), Listed::Unavailable));
    }
}
