//! Settings that all benchmarks share.

use std::time::Duration;

use crate::ClientConfig;

/// The nodes' addresses, and how to generate the load on them.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The nodes. The load is spread evenly over the api listeners. SKUs are created through the admin listeners.
    pub nodes: ClientConfig,
    /// Threads of the generator, at least one.
    pub threads: usize,
    /// Duration of each measurement. A run may have several.
    pub measured: Duration,
    /// Process ids of the nodes. Needed only if they run on this machine and are not found by their listening ports.
    pub pids: Vec<u32>,
    /// How long orders are held, in milliseconds. 0: sold at once. `None`: as the cluster is configured.
    pub hold_ttl_ms: Option<u64>,
    /// Whether to record every call and run the oracle.
    pub check: bool,
}

/// Receives the progress of a run.
pub trait Watcher: Send + Sync {
    /// Called several times a second during a measurement.
    fn measures(&self, progress: &Progress<'_>);
    /// Called with a message about work outside the measurements, such as closing the SKUs.
    fn did(&self, what: &str);
}

/// Progress of a measurement.
#[derive(Clone, Copy, Debug)]
pub struct Progress<'a> {
    /// What is measured.
    pub what: &'a str,
    /// Share of the time that has passed, 0 to 1.
    pub done: f64,
    /// Requests answered so far.
    pub answered: u64,
}
