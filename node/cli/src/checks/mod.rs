//! The checks of `holdfast status` and `holdfast doctor`. Both take one [`ClusterState`], and every check is a pure function of what was read.
//!
//! `status` shows what is wrong now: the alarms. `doctor` also shows what would go wrong later, and how to fix each problem. A check that
//! lacks its data is reported as unchecked, never as passed.

mod monitors;
mod nodes;
mod pods;
mod room;
mod security;
mod state;
#[cfg(test)]
mod tests;
mod tokens;
mod upkeep;

use std::fmt;
use std::time::{SystemTime, UNIX_EPOCH};

use clap::ValueEnum;
use holdfast_client::api::{MonitorKind, SkuInfo, Time};
use serde::Serialize;

pub(crate) use self::security::{PeerTraffic, peer_traffic};
pub(crate) use self::state::ClusterState;
pub(crate) use self::upkeep::{Unscrubbed, unscrubbed};

/// One check of `doctor`. The variants' names appear in `--skip` and in the JSON output, so users' scripts depend on them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Check {
    Nodes,
    Voters,
    Access,
    Traffic,
    Certificates,
    Clocks,
    Sync,
    RoundTrips,
    Cap,
    Memory,
    Disk,
    Level,
    Settings,
    Backup,
    Bases,
    BackupFiles,
    Offsite,
    Webhooks,
    Scrub,
    Tokens,
}

/// What a check has found, or could not look at.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Finding {
    pub(crate) verdict: Verdict,
    /// What would go wrong.
    pub(crate) problem: String,
    pub(crate) fix: String,
}

/// The result of a check, ordered from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Verdict {
    Skipped,
    Ok,
    Unchecked,
    Fault,
}

/// The input of all checks of `doctor`.
#[derive(Debug)]
pub(crate) struct Case {
    pub(crate) state: ClusterState,
    /// All SKUs, or why they could not be read.
    pub(crate) skus: Result<Vec<SkuInfo>, String>,
    /// The number of orders that the operator expects, from `--orders`.
    pub(crate) orders: Option<u64>,
    /// The time on this machine. Certificates' expiry is checked against it rather than cluster time, as a TLS client would do.
    pub(crate) now: Time,
}

impl Check {
    pub(crate) fn run(self, case: &Case) -> Vec<Finding> {
        let state = &case.state;
        let mut findings = nodes::alarms(state, self);
        findings.extend(match self {
            Self::Nodes | Self::Bases | Self::BackupFiles | Self::Webhooks => Vec::new(),
            Self::Offsite => monitors::first_copies(state),
            Self::Voters => nodes::voters(state),
            Self::Access => security::access(state),
            Self::Traffic => security::traffic(state),
            Self::Certificates => security::certificates(state, case.now),
            Self::Clocks => nodes::clocks(state),
            Self::Sync => nodes::sync(state),
            Self::RoundTrips => nodes::round_trips(state),
            Self::Cap => room::capacities(case),
            Self::Memory => room::for_orders(case, room::memory),
            Self::Disk => room::for_orders(case, room::disk),
            Self::Level => upkeep::level(state),
            Self::Settings => upkeep::settings(state),
            Self::Backup => upkeep::backup(state, case.now),
            Self::Scrub => upkeep::scrub(state),
            Self::Tokens => tokens::unlimited(case),
        });
        findings.extend(self.monitored().into_iter().flat_map(|kind| monitors::overdue(state, kind)));
        for finding in &mut findings {
            finding.fix = pods::translated(&finding.fix, &state.cluster.members);
        }
        findings
    }

    /// False if the check concerns an optional program, such as a webhook sender, that has never reported to the cluster.
    pub(crate) fn is_set_up(self, state: &ClusterState) -> bool {
        self == Self::Backup || self.monitored().is_none_or(|kind| monitors::of_kind(state, kind).next().is_some())
    }

    fn monitored(self) -> Option<MonitorKind> {
        match self {
            Self::Backup => Some(MonitorKind::BackupLog),
            Self::Bases => Some(MonitorKind::BackupBase),
            Self::BackupFiles => Some(MonitorKind::BackupCheck),
            Self::Offsite => Some(MonitorKind::Offsite),
            Self::Webhooks => Some(MonitorKind::Webhook),
            _ => None,
        }
    }
}

impl Case {
    /// The number of orders that the capacity checks assume.
    pub(crate) fn expected_orders(&self) -> Option<u64> {
        room::expected(self).ok()
    }

    fn skus(&self) -> Result<&[SkuInfo], Finding> {
        self.skus.as_deref().map_err(|why| Finding::unchecked(format!("the SKUs could not be read: {why}"), REPEAT_WITH_LEADER))
    }
}

/// The time by this machine's clock, in whole seconds.
pub(crate) fn now() -> Time {
    Time(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs().saturating_mul(1_000))
}

const REPEAT_WITH_LEADER: &str = "repeat when `holdfast status` shows a leader";

impl Finding {
    fn fault(problem: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { verdict: Verdict::Fault, problem: problem.into(), fix: fix.into() }
    }

    /// A risk that the operator has chosen deliberately. It is shown, but does not fail the check.
    fn risk(problem: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { verdict: Verdict::Ok, ..Self::fault(problem, fix) }
    }

    fn unchecked(problem: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { verdict: Verdict::Unchecked, ..Self::fault(problem, fix) }
    }

    /// Builds one finding that reports `problem` for all of `nodes`. `None` if `nodes` is empty.
    fn on(nodes: &[u64], problem: &str, fix: &str) -> Option<Self> {
        (!nodes.is_empty()).then(|| Self::fault(format!("{}: {problem}", named(nodes)), fix))
    }

    /// Builds findings with the verdict `Unchecked` for members that have not reported their configuration and resources.
    fn unknown(state: &ClusterState) -> Vec<Self> {
        let (down, silent): (Vec<u64>, Vec<u64>) = state.unknown().into_iter().partition(|node| state.is_down(*node));
        let reasons = [(down, "no answer", "repeat when all nodes run"), (silent, "not reported", "repeat when the nodes answer")];
        let reasons = reasons.into_iter().filter(|(nodes, ..)| !nodes.is_empty());
        reasons.map(|(nodes, why, fix)| Self::unchecked(format!("{}: {why}", named(&nodes)), fix)).collect()
    }
}

/// Formats node ids as `node 1` or `nodes 1, 2`.
fn named(nodes: &[u64]) -> String {
    let ids: Vec<String> = nodes.iter().map(u64::to_string).collect();
    format!("node{} {}", if ids.len() == 1 { "" } else { "s" }, ids.join(", "))
}

impl fmt::Display for Check {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_possible_value().map_or(Ok(()), |value| f.pad(value.get_name()))
    }
}
