//! Faults of several steps that try the safeguards: copies of disks, another cluster, starved nodes, and two faults at once.
//!
//! A scenario is a script that runs beside the buyers, in place of all other faults. The healing waits for its end. It counts a fault only
//! after it has seen the effect. The rules:
//!
//! * I40: no copy, image or other cluster stops a sound node or keeps it from selling, also after a restart. An older image or a clone is
//!   refused if a member knows better. A superseded cluster stops selling.
//! * I41: if a majority has sound links, it sells. Starved followers ask for votes in time, and a pause of all nodes causes no election.

mod copies;
mod meeting;
mod starved;
mod two_faults;

use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use holdfast_workload::Actor;
use tokio::time::{sleep, timeout};

use crate::cluster::{Cluster, host};
use crate::limits::{AWAY_MS, LOOK_EVERY, SCENARIO_STEP_WITHIN, TICK};
use crate::plan::{Fault, Target};
use crate::progress::MachineTask;
use crate::shopkeeper::Shopkeeper;
use crate::trace;

/// What happens in a scenario. Its script draws the details.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scenario {
    /// Copies of disks run beside the originals, with every address in the configuration changed.
    TestCluster,
    /// The same with the unchanged configuration, on machines that nobody can dial.
    Clones,
    /// One node starts on an old image, and then on its real disk again.
    Image,
    /// All nodes but one do that.
    Images,
    /// The cluster meets another one of the same name and secret.
    Meeting,
    /// All followers are starved, and the leader is killed.
    StarvedFollowers,
    /// All nodes are starved or paused.
    AllStarved,
    /// Of five voters, two have faults.
    TwoFaults,
}

impl Scenario {
    /// The last digit of a seed decides.
    pub(crate) fn of(seed: u64) -> Self {
        match seed % 10 {
            0 | 1 => Self::TestCluster,
            2 => Self::Clones,
            3 => Self::Image,
            4 => Self::Images,
            5 => Self::Meeting,
            6 => Self::StarvedFollowers,
            7 => Self::AllStarved,
            _ => Self::TwoFaults,
        }
    }

    pub(crate) fn copies_disks(self) -> bool {
        matches!(self, Self::TestCluster | Self::Clones | Self::Image | Self::Images)
    }

    pub(crate) fn has_twins(self) -> bool {
        self.copies_disks() || self == Self::Meeting
    }

    pub(crate) fn starves(self) -> bool {
        matches!(self, Self::StarvedFollowers | Self::AllStarved)
    }
}

/// Returns at once unless the plan has a scenario.
pub(crate) async fn play(shop: &Shopkeeper) -> Result<()> {
    let Some(scenario) = shop.plan.scenario else { return Ok(()) };
    let script = Script { shop, cluster: &shop.cluster, actor: shop.actor.fork() };
    let played = match scenario {
        Scenario::TestCluster | Scenario::Clones => script.copies_beside(scenario == Scenario::TestCluster).await,
        Scenario::Image | Scenario::Images => script.images_instead(scenario == Scenario::Images).await,
        Scenario::Meeting => script.meeting().await,
        Scenario::StarvedFollowers => script.starve_followers().await,
        Scenario::AllStarved => script.starve_all().await,
        Scenario::TwoFaults => script.two_faults().await,
    };
    shop.progress.is_scenario_over.set(true);
    played.with_context(|| format!("{scenario:?}"))
}

/// The steps that scenarios share.
struct Script<'a> {
    shop: &'a Shopkeeper,
    cluster: &'a Cluster,
    actor: Actor,
}

impl Script<'_> {
    fn fired(&self, kind: &'static str) {
        trace::log(format_args!("fired {kind}"));
        self.shop.progress.fired.borrow_mut().push(kind);
    }

    /// Returns when the world has run these errands, all in one step.
    async fn run(&self, machine_tasks: impl IntoIterator<Item = MachineTask>) {
        self.shop.progress.machine_tasks.borrow_mut().extend(machine_tasks);
        while !self.shop.progress.machine_tasks.borrow().is_empty() {
            sleep(TICK).await;
        }
    }

    async fn pause(&self, ms: std::ops::Range<u64>) {
        sleep(Duration::from_millis(self.actor.number(ms))).await;
    }

    /// The members that run.
    fn nodes(&self) -> Vec<u64> {
        self.shop.directory.known().running.clone()
    }

    /// So many of `nodes`, in random order.
    fn draw(&self, mut nodes: Vec<u64>, count: usize) -> Vec<u64> {
        (0..count).map(|_| nodes.swap_remove(self.actor.number(0..nodes.len()))).collect()
    }

    async fn leader(&self) -> Result<u64> {
        until(async || self.cluster.leader()).await.context("I20: the cluster has no leader")
    }

    /// Requires that each of these nodes acknowledges a new order.
    async fn sell_at(&self, nodes: &[u64], when: &str) -> Result<()> {
        let buy = async |node: &u64| {
            let sold = timeout(SCENARIO_STEP_WITHIN, self.shop.buy_one(Some(*node))).await;
            sold.with_context(|| format!("I40: {} sells nothing {when}", host(*node)))?
        };
        try_join_all(nodes.iter().map(buy)).await.map(drop)
    }

    /// Kills or stops these nodes together, starts them again, and requires that they sell.
    async fn restart(&self, nodes: &[u64], when: &str) -> Result<()> {
        let (fault, away) = (*self.actor.any(&[Fault::Kill, Fault::Stop]), Duration::from_millis(self.actor.number(AWAY_MS)));
        for &node in nodes {
            self.cluster.members[&node].has_served.set(false);
            self.shop.directory.strike(Duration::ZERO, away, fault, Target::Node(node));
        }
        let are_back = async || nodes.iter().all(|node| self.cluster.members[node].has_served.get()).then_some(());
        until(are_back).await.with_context(|| format!("I40: nodes {nodes:?} do not start {when}"))?;
        self.sell_at(nodes, when).await
    }
}

/// Polls until `look` finds something. None if that takes too long.
async fn until<T>(look: impl AsyncFn() -> Option<T>) -> Option<T> {
    let polling = async {
        loop {
            match look().await {
                Some(found) => break found,
                None => sleep(LOOK_EVERY).await,
            }
        }
    };
    timeout(SCENARIO_STEP_WITHIN, polling).await.ok()
}
