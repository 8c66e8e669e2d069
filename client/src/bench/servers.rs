//! Processor time and memory of the nodes, as far as this process can find out.

use std::net::SocketAddr;
use std::time::Duration;

use holdfast_api::paths;

use super::fetch;
use super::listeners;
use super::machine::{process_cpu, process_memory};
use super::target::Target;

/// The standard Prometheus metric for a process's processor time, in seconds.
const CPU_METRIC: &str = "process_cpu_seconds_total";

/// The source of the nodes' processor time and memory.
#[derive(Clone, Debug)]
pub(super) enum Servers {
    /// The kernel, by process id.
    Processes(Vec<u32>),
    /// The metrics of these nodes.
    Metrics(Vec<Target>),
    /// No source is available.
    Unknown,
}

impl Servers {
    /// Chooses where to read the nodes' processor time. It prefers the process ids in `named`, then local processes that listen on
    /// `listeners`, then the metrics at `admin`.
    pub(super) async fn find(named: &[u32], listeners: &[SocketAddr], admin: &[Target]) -> Self {
        if !named.is_empty() {
            return Self::Processes(named.to_vec());
        }
        let local = listeners::processes(listeners);
        if !local.is_empty() {
            return Self::Processes(local);
        }
        let metrics = Self::Metrics(admin.to_vec());
        if metrics.cpu().await.is_some() { metrics } else { Self::Unknown }
    }

    /// Processor time of all nodes so far.
    pub(super) async fn cpu(&self) -> Option<Duration> {
        match self {
            Self::Processes(pids) => pids.iter().map(|pid| process_cpu(*pid)).sum(),
            Self::Metrics(nodes) => Some(Duration::from_secs_f64(sum(nodes, CPU_METRIC).await?.max(0.0))),
            Self::Unknown => None,
        }
    }

    /// Resident memory of all nodes, in bytes. Only for processes on this machine.
    pub(super) fn memory(&self) -> Option<u64> {
        match self {
            Self::Processes(pids) => pids.iter().map(|pid| process_memory(*pid)).sum(),
            Self::Metrics(_) | Self::Unknown => None,
        }
    }
}

async fn sum(nodes: &[Target], metric: &str) -> Option<f64> {
    let mut sum = 0.0;
    for node in nodes {
        let (_, text) = fetch::get(node, paths::METRICS).await.ok()?;
        sum += sample(&String::from_utf8_lossy(&text), metric)?;
    }
    (!nodes.is_empty()).then_some(sum)
}

/// Finds the value of a series in a page of metrics. `metric` is the series' name with its labels.
pub(super) fn sample(text: &str, metric: &str) -> Option<f64> {
    text.lines().find_map(|line| line.strip_prefix(metric)?.strip_prefix(' ')?.trim().parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_metric_is_found_by_its_whole_name() {
        let text = "# HELP process_cpu_seconds_total x\nprocess_cpu_seconds_total_more 9\nprocess_cpu_seconds_total 1.5\n";
        assert_eq!(sample(text, CPU_METRIC), Some(1.5));
        assert_eq!(sample(text, "process_cpu"), None);
    }
}
