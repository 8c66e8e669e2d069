//! The results of a run.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// Counts of one run, or of many.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    /// Simulated time.
    pub simulated: Duration,
    /// Calls of buyers.
    pub calls: usize,
    /// Orders acknowledged, replays included.
    pub acknowledged: usize,
    /// Orders in the ledger.
    pub orders: usize,
    /// Places that lines served.
    pub served: usize,
    /// Calls with an unknown outcome.
    pub unknown: usize,
    /// Syncs of files.
    pub syncs: u64,
    /// Number of elections won.
    pub leaders: u64,
    /// Gaps that a snapshot left in a node's history. Each was filled from a peer.
    pub gaps: u64,
    /// Faults that took effect, by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// Changes of members and of keys, lost machines, what came of them, and what happened in sales, by kind.
    pub acts: BTreeMap<String, u64>,
}

impl Counts {
    pub(crate) fn fired(&mut self, kind: &'static str) {
        *self.faults.entry(kind).or_default() += 1;
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Self) {
        self.simulated += other.simulated;
        self.calls += other.calls;
        self.acknowledged += other.acknowledged;
        self.orders += other.orders;
        self.served += other.served;
        self.unknown += other.unknown;
        self.syncs += other.syncs;
        self.leaders += other.leaders;
        self.gaps += other.gaps;
        for (kind, count) in &other.faults {
            *self.faults.entry(kind).or_default() += count;
        }
        for (kind, count) in &other.acts {
            *self.acts.entry(kind.clone()).or_default() += count;
        }
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { simulated, calls, acknowledged, orders, served, unknown, syncs, leaders, gaps, faults, acts } = self;
        let seconds = simulated.as_secs_f64();
        writeln!(f, "{seconds:.1} s simulated, {calls} calls, {acknowledged} acknowledged, {unknown} unknown, {orders} orders")?;
        writeln!(f, "{syncs} syncs, {leaders} leaders, {gaps} gaps filled, {served} places served")?;
        faults.iter().try_for_each(|(kind, count)| writeln!(f, "fired: {kind} {count}"))?;
        acts.iter().try_for_each(|(kind, count)| writeln!(f, "done: {kind} {count}"))
    }
}

/// The result of one run.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// Its seed.
    pub seed: u64,
    /// All violations.
    pub violations: Vec<String>,
    /// Counts.
    pub counts: Counts,
    /// Hash of its trace.
    pub hash: u64,
    /// Lines of its trace.
    pub lines: u64,
    /// The trace, if it was kept.
    pub text: String,
}
