//! Three nodes of the product, as a newcomer starts them.

use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Result, ensure};
use holdfast_harness::admission::{Admission, Admissions};
use holdfast_harness::buyer::Wanted;
use holdfast_harness::dev::Dev;
use holdfast_harness::http::{self, Call};
use holdfast_harness::keys::Keys;
use holdfast_harness::limits::LEADER_WITHIN;
use holdfast_harness::nodes::Node;
use holdfast_harness::turn::Turn;
use holdfast_harness::{operator, ports, wait};
use serde_json::json;
use tempfile::TempDir;

use super::cell::System;
use super::disk::{self, Disk};
use super::limits::STOCK;
use super::refusals;
use super::subject::Subject;

/// What is sold.
pub const SKU: &str = "bench";

/// What is sold out.
pub const SOLD_OUT: &str = "gone";

/// The names under which the nodes that do not lead are watched.
pub const FOLLOWERS: [&str; 2] = ["follower", "other follower"];

/// Who leads, and in which term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Lead {
    node: u16,
    term: u64,
}

/// A cluster of the product. Dropped: killed.
#[derive(Debug)]
pub struct Holdfast {
    dev: Dev,
    /// The number of nodes.
    count: u16,
    /// At the start.
    lead: Lead,
    dir: TempDir,
}

impl Holdfast {
    /// The usual number of nodes.
    pub const NODES: u16 = 3;

    /// Starts them from `program` with one SKU on sale and one sold out.
    pub async fn start(turn: &Turn, program: &str) -> Result<Holdfast> {
        Holdfast::start_on(turn, program, &Disk::default()).await
    }

    /// The same on `disk`.
    pub async fn start_on(turn: &Turn, program: &str, disk: &Disk) -> Result<Holdfast> {
        Holdfast::start_nodes(turn, program, disk, Self::NODES).await
    }

    /// The same with `count` nodes, at most three.
    pub(super) async fn start_nodes(turn: &Turn, program: &str, disk: &Disk, count: u16) -> Result<Holdfast> {
        let more = ["--nodes", &count.to_string()];
        let dir = TempDir::with_prefix("holdfast-compare-")?;
        let dev = Dev::start_by(turn, disk.command(program), &dir.path().join("dev"), ports::free_base(count)?, &more).await?;
        let lead = lead(&dev).await?;
        // As `holdfast sku create` makes one: orders are held.
        operator::create_sku_with(dev.admin(lead.node), &json!({ "sku": SKU, "stock": STOCK })).await?;
        operator::create_sku_with(dev.admin(lead.node), &json!({ "sku": SOLD_OUT, "stock": 1 })).await?;
        http::call(dev.api(lead.node), &refusals::order("first")).await?.expect(201)?;
        operator::granted(dev.admin(lead.node), SKU, count.into()).await?;
        Ok(Holdfast { dev, count, lead, dir })
    }

    /// It, asked at the leader or at all three.
    pub fn subject(&self, system: System) -> Result<Subject> {
        let asked: Vec<u16> = match system {
            System::Leader => vec![self.lead.node],
            _ => (1..=self.count).collect(),
        };
        let targets = asked.into_iter().map(|id| self.dev.api(id)).collect();
        let watched = (1..=self.count).map(|id| Ok((self.role(id).to_owned(), self.dev.pid(id)?))).collect::<Result<_>>()?;
        Ok(Subject { targets, watched })
    }

    /// All nodes, or only the leader.
    pub fn nodes(&self, system: System) -> Vec<Node> {
        let ids = (1..=self.count).filter(|id| system != System::Leader || *id == self.lead.node);
        ids.map(|id| Node { id: id.into(), api: self.dev.api(id), admin: self.dev.admin(id) }).collect()
    }

    /// Changes to mode `keys`. Returns what lets this program call the admin listeners, and a shop's key.
    pub async fn require_keys(&self, program: &str) -> Result<(Admissions, String)> {
        let (Keys { operator, shop }, mut admissions) = (Keys::require(program, self.data(), self.admin()).await?, Admissions::default());
        for node in self.nodes(System::Spread) {
            admissions.set(node.admin, Admission { tls: None, key: Some(operator.clone()) });
        }
        let without_key = http::call(self.dev.api(self.lead.node), &Wanted::one("ann", "mode", SKU).call()).await?;
        ensure!(without_key.status == 401, "the cluster asks for no key: {without_key:?}");
        Ok((admissions, shop))
    }

    /// The node that leads at this moment, or one that follows it.
    pub async fn subject_now(&self, follower: bool) -> Result<Subject> {
        let leader = lead(&self.dev).await?.node;
        let targets = vec![self.dev.api(if follower { leader % self.count + 1 } else { leader })];
        Ok(Subject { targets, ..self.subject(System::Leader)? })
    }

    /// Where operators call the leader.
    pub fn admin(&self) -> SocketAddr {
        self.dev.admin(self.lead.node)
    }

    /// What to say if the lead has moved since the start, also if it came back: then not all that was measured on the leader was.
    pub async fn moved(&self) -> Result<Option<String>> {
        Ok(moved(self.lead, lead(&self.dev).await?))
    }

    /// What came of measuring them; if it failed, their logs and metrics of this moment are kept, and the error says where.
    pub async fn with_testimony<T>(&self, measured: Result<T>) -> Result<T> {
        match measured {
            Ok(measured) => Ok(measured),
            Err(error) => Err(match self.dev.testimony().await {
                Ok(kept) => error.context(format!("logs and metrics of the nodes are in {}", kept.display())),
                Err(unkept) => error.context(format!("logs and metrics of the nodes could not be kept: {unkept:#}")),
            }),
        }
    }

    /// Ends them and removes their data. Waits until the disk has done it too.
    pub async fn end(self) -> Result<()> {
        self.dev.kill().await?;
        self.dir.close()?;
        disk::settle().await
    }

    /// The warnings and errors that the nodes have logged, each with its node.
    pub fn warnings(&self) -> Result<Vec<String>> {
        let mut warnings = Vec::new();
        for id in 1..=self.count {
            let log = std::fs::read_to_string(self.data().join(format!("node-{id}.log")))?;
            let lines = log.lines().filter(|line| matches!(line.split_whitespace().nth(1), Some("WARN" | "ERROR")));
            warnings.extend(lines.map(|line| format!("node {id}: {line}")));
        }
        Ok(warnings)
    }

    /// Where they keep what they keep.
    pub fn data(&self) -> &Path {
        self.dev.data()
    }

    fn follower(&self) -> u16 {
        self.lead.node % self.count + 1
    }

    fn role(&self, id: u16) -> &'static str {
        match id {
            id if id == self.lead.node => "leader",
            id if id == self.follower() => FOLLOWERS[0],
            _ => FOLLOWERS[1],
        }
    }
}

async fn lead(dev: &Dev) -> Result<Lead> {
    wait::until("a leader", LEADER_WITHIN, async || {
        let told = http::call(dev.admin(1), &Call::get("/v1/cluster")).await.ok()?.json().ok()?;
        Some(Lead { node: told["leader"].as_u64()?.try_into().ok()?, term: told["term"].as_u64()? })
    })
    .await
}

/// Each term has one leader: a node that leads in another term has not led all the time.
fn moved(start: Lead, end: Lead) -> Option<String> {
    let Lead { node, term } = start;
    (start != end).then(|| {
        format!(
            "node {node} led in term {term} at the start and node {} in term {} in the end: leader and follower are mixed up",
            end.node, end.term
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lead_that_went_and_came_back_has_moved() {
        let lead = |node, term| Lead { node, term };
        assert_eq!(moved(lead(1, 2), lead(1, 2)), None);
        assert!(moved(lead(1, 2), lead(1, 4)).unwrap().contains("node 1 in term 4"));
        assert!(moved(lead(1, 2), lead(3, 3)).is_some());
    }
}
