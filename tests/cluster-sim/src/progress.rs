//! What the buyers' host and the world tell each other during a run.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::time::Duration;

use holdfast_client::oracle::Judgement;
use holdfast_storage::ClusterId;
use holdfast_workload::half_broken::Handicap;

use crate::trace;
use crate::wishes::Wishes;

/// The progress of a run.
#[derive(Default)]
pub(crate) struct Progress {
    /// When the sale was opened.
    pub(crate) opened: Cell<Option<Duration>>,
    /// When all faults were healed.
    pub(crate) healed: Cell<Option<Duration>>,
    /// The leader that a slow cluster lost, and when.
    pub(crate) leader_lost: Cell<Option<(u64, Duration)>>,
    /// The node whose links half work, once they do.
    pub(crate) half_broken: Cell<Option<u64>>,
    /// Whether the script of the scenario has ended.
    pub(crate) is_scenario_over: Cell<bool>,
    /// The faults of the scenario whose effect it has seen.
    pub(crate) fired: RefCell<Vec<&'static str>>,
    /// All violations found.
    pub(crate) violations: RefCell<Vec<String>>,
    /// The oracle's result.
    pub(crate) judgement: RefCell<Option<Judgement>>,
    /// Places that the line served.
    pub(crate) served: Cell<usize>,
    /// What the operator or a scenario wants of machines, which only the world can do.
    pub(crate) machine_tasks: RefCell<Vec<MachineTask>>,
    /// What the operator asked of the members.
    pub(crate) wishes: RefCell<Wishes>,
    /// Accepted changes of members, by kind.
    pub(crate) acts: RefCell<BTreeMap<&'static str, u64>>,
}

/// An act on a machine.
#[derive(Clone, Copy, Debug)]
pub(crate) enum MachineTask {
    /// Starts a new node, or one that was killed.
    Start(u64),
    /// Kills a node. It starts again when all faults are healed.
    Kill(u64),
    /// Replaces the disk of a node by an empty one, and starts the node again after this time. Skipped if too few voters were left.
    Wipe(u64, Duration),
    /// Stops all nodes for this time, which passes at once. Only before the sale opens.
    Sleep(Duration),
    /// Starts a twin, with the configuration of its original or with the addresses of the twins.
    StartTwin { twin: u64, has_own_addresses: bool },
    /// Kills a twin if it runs.
    KillTwin(u64),
    /// Kills a node, records on its disk that it supersedes this cluster, as a restore does, and starts it again.
    Supersede(u64, ClusterId),
    /// Gives the first node a handicap on its link to the second, until all faults are healed.
    Handicap(u64, u64, Handicap),
}

impl Progress {
    pub(crate) fn violation(&self, description: impl Into<String>) {
        let description = description.into();
        trace::log(format_args!("VIOLATION {description}"));
        self.violations.borrow_mut().push(description);
    }

    /// Counts an accepted change of members, or something else that a run shall have.
    pub(crate) fn count(&self, act: &'static str) {
        *self.acts.borrow_mut().entry(act).or_default() += 1;
    }
}
