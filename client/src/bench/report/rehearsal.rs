//! The report of a rehearsal with browsers.

use std::collections::BTreeMap;

use serde::Serialize;

use super::table::{by_name, dash, figure, whole};
use super::{Quantiles, Table};

/// What crowds of browsers got.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Rehearsal {
    /// Visits a second of the closed loop, as measured or as given by the caller. `None` for an opening.
    pub capacity_per_second: Option<f64>,
    /// The parts of the run, in their order.
    pub phases: Vec<Phase>,
    /// Notes that help to read the figures.
    pub notes: Vec<String>,
    /// Whether the run was interrupted.
    pub interrupted: bool,
    /// Errors of the cluster: units that do not add up. The run failed if there are any.
    pub violations: Vec<String>,
}

/// One part of a rehearsal.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Phase {
    /// `loading`, `waiting`, `the opening`, `capacity`, or a crowd's rate, such as `200 %`.
    pub what: String,
    /// Its length.
    pub seconds: f64,
    /// What happened in it.
    #[serde(flatten)]
    pub counts: BrowserCounts,
    /// Holds or places a second.
    pub succeeded_per_second: f64,
    /// The time until a buyer had her hold or place: from her turn to press at an opening, and otherwise from her arrival.
    pub wait: Option<Quantiles>,
    /// The time from its start, or from the opening, to its last success.
    pub last_success_after_s: Option<f64>,
    /// Cores that all nodes together kept busy.
    pub nodes_cores: Option<f64>,
    /// Cores that the generator kept busy.
    pub generator_cores: Option<f64>,
    /// The shop's confirms beside the crowd. Those of an opening begin while the pages wait.
    pub confirms: Option<Confirms>,
}

/// The browsers and requests of a phase.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct BrowserCounts {
    /// Browsers that began to load the page.
    pub arrived: u64,
    /// Browsers that did not, because too many were open.
    pub unsent: u64,
    /// Buyers who got a hold or a place.
    pub succeeded: u64,
    /// Buyers who got a final refusal, by problem type.
    pub refused: BTreeMap<String, u64>,
    /// Buyers whose patience or attempts ran out.
    pub gave_up: u64,
    /// Requests that succeeded.
    pub served: u64,
    /// The other requests: by problem type, by the status of a proxy's own error, or as `timeout`, `closed` or `no-connection`.
    pub problems: BTreeMap<String, u64>,
    /// Connections that browsers began to open.
    pub connections: u64,
    /// Connections that had served a browser, and were closed without notice when it used them again.
    pub lost_connections: u64,
}

/// A shop's confirms, each timed over all its attempts.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Confirms {
    /// Those of a client that was connected before the crowd came.
    pub running_client: Option<Quantiles>,
    /// Those of new clients, which first connect and read the cluster's time.
    pub new_client: Option<Quantiles>,
    /// Those that failed, by problem type.
    pub failed: BTreeMap<String, u64>,
}

type Column = (&'static str, fn(&Phase) -> String);

const BUYERS: [Column; 9] = [
    ("BUYERS", |phase| phase.what.clone()),
    ("ARRIVED", |phase| phase.counts.arrived.to_string()),
    ("UNSENT", |phase| phase.counts.unsent.to_string()),
    ("SUCCEEDED", |phase| phase.counts.succeeded.to_string()),
    ("SUCCEEDED/S", |phase| whole(phase.succeeded_per_second)),
    ("P50 MS", |phase| phase.wait.map_or_else(dash, |wait| figure(wait.p50_ms))),
    ("MAX MS", |phase| phase.wait.map_or_else(dash, |wait| figure(wait.max_ms))),
    ("GAVE UP", |phase| phase.counts.gave_up.to_string()),
    ("REFUSED", |phase| by_name(&phase.counts.refused)),
];

const REQUESTS: [Column; 7] = [
    ("REQUESTS", BUYERS[0].1),
    ("SERVED", |phase| phase.counts.served.to_string()),
    ("CONNECTIONS", |phase| phase.counts.connections.to_string()),
    ("LOST", |phase| phase.counts.lost_connections.to_string()),
    ("NODES CORES", |phase| phase.nodes_cores.map_or_else(dash, figure)),
    ("GENERATOR CORES", |phase| phase.generator_cores.map_or_else(dash, figure)),
    ("PROBLEMS", |phase| by_name(&phase.counts.problems)),
];

const CONFIRMS: [Column; 4] = [
    ("CONFIRMS", BUYERS[0].1),
    ("P99 MS", |phase| phase.confirms.as_ref().and_then(|all| all.running_client).map_or_else(dash, |took| figure(took.p99_ms))),
    ("NEW CLIENT P99 MS", |phase| phase.confirms.as_ref().and_then(|all| all.new_client).map_or_else(dash, |took| figure(took.p99_ms))),
    ("FAILED", |phase| phase.confirms.as_ref().map_or_else(dash, |all| by_name(&all.failed))),
];

impl Rehearsal {
    /// The figures as tables: of the buyers, of their requests, and of the shop's confirms.
    pub fn tables(&self) -> Vec<Table> {
        let table = |columns: &[Column]| Table {
            head: columns.iter().map(|(name, _)| *name).collect(),
            rows: self.phases.iter().map(|phase| columns.iter().map(|(_, cell)| cell(phase)).collect()).collect(),
        };
        vec![table(&BUYERS), table(&REQUESTS), table(&CONFIRMS)]
    }
}
