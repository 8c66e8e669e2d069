//! The report of a run: the same figures as JSON, tables and an HTML page.

mod curve;
mod page;
mod plot;
mod point;
mod rehearsal;
mod table;

use holdfast_api::ClusterStatus;
use serde::Serialize;

use super::target::Target;
pub use curve::{Curve, CurvePoint};
pub use point::{Flash, Latency, Little, Nodes, Point, Quantiles};
pub use rehearsal::{BrowserCounts, Confirms, Phase, Rehearsal};
pub use table::Table;

/// The results of a run.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// `ladder`, `rate`, `flash`, `mix`, `batch`, `purchase` or `overload`.
    pub mode: &'static str,
    /// Version of the generator.
    pub version: &'static str,
    /// The cluster.
    pub cluster: Cluster,
    /// When the run started, in the date format of HTTP.
    pub began: String,
    /// Threads of the generator.
    pub threads: usize,
    /// Cores that the generator may use.
    pub cores: usize,
    /// The cluster's maximum throughput, as measured or as given by the caller; `None` if the run did not determine it.
    pub plateau: Option<Plateau>,
    /// The results of each measurement, in the order in which they ran.
    pub points: Vec<Point>,
    /// Notes that help to read the figures.
    pub notes: Vec<String>,
    /// SKUs that the run created. They were closed at the end.
    pub skus: Vec<String>,
    /// The result of the oracle, if it was used.
    pub check: Option<Checked>,
    /// Whether the run was interrupted.
    pub interrupted: bool,
    /// Errors of the cluster: units that do not add up, violated invariants. The run failed if there are any.
    pub violations: Vec<String>,
}

/// The cluster's maximum throughput: the rate that more connections no longer raise.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Plateau {
    /// Orders a second.
    pub per_second: f64,
    /// Connections needed to reach this rate; `None` if the caller gave the rate.
    pub connections: Option<usize>,
}

/// The cluster under load.
#[derive(Clone, Debug, Serialize)]
pub struct Cluster {
    /// Its id.
    pub cluster_id: String,
    /// Its members.
    pub members: usize,
    /// Its leader when the run started.
    pub leader: u64,
    /// Version of the leader's program, if known.
    pub version: Option<String>,
    /// Listeners that received the load.
    pub asked: Vec<String>,
}

/// The result of the oracle.
#[derive(Clone, Debug, Serialize)]
pub struct Checked {
    /// Calls that it checked.
    pub calls: usize,
    /// Orders of the run that the change feed shows.
    pub orders: usize,
    /// Calls with an unknown outcome whose order exists.
    pub settled_present: usize,
    /// Calls with an unknown outcome whose order does not exist.
    pub settled_absent: usize,
    /// The number of responses that break the API contract or report an internal error.
    pub oddities: usize,
}

impl Cluster {
    pub(super) fn of(status: &ClusterStatus, leader: u64, targets: &[Target]) -> Self {
        let version = status.members.iter().find(|member| member.id == leader).and_then(|member| member.version.clone());
        Self {
            cluster_id: status.cluster_id.clone(),
            members: status.members.len(),
            leader,
            version,
            asked: targets.iter().map(|target| target.host.to_string()).collect(),
        }
    }
}

impl Report {
    /// Whether no error of the cluster was found.
    pub fn holds(&self) -> bool {
        self.violations.is_empty()
    }

    /// The figures as tables, each with a title.
    pub fn tables(&self) -> Vec<(&'static str, Table)> {
        table::of(self)
    }

    /// A single HTML page with plots. It loads nothing else.
    pub fn page(&self) -> String {
        page::of(self, &self.tables())
    }
}
