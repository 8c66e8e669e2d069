//! The leader's reconciler: grants units to nodes, collects them, fences dead nodes, and switches SKUs between pooled and sliced.
//! Sans-IO.
//!
//! Safety does not depend on the reconciler: `apply` validates every command, so even random decisions are safe.
//!
//! *Architecture invariant:* the reconciler keeps no count of units that could drift; it reads the applied state each time.
//! [`Reconciler::wake`] is called again only after the commands of the last call were applied or failed, so no grant is made twice. The
//! reconciler skips SKUs that have not changed.
//!
//! | file | holds |
//! |---|---|
//! | `allocate` | pre-allocation, refill and collection of one SKU |
//! | `reclaim` | fencing |
//! | `tick` | ticks, which let the cluster clock advance |
//! | `stock`, `config` | what the reconciler reads of the state; its configuration |

mod allocate;
mod config;
mod reclaim;
mod stock;
mod tick;

pub use config::*;
pub use stock::*;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::{Command, Grant, LogIndex, Mode, MonotonicTime, NodeId, SessionId, SkuDemand, SkuId, Stamp};
use allocate::{Allocation, Ready, RefillRequest};
use reclaim::Horizon;

/// Maximum number of SKUs that one call of [`Reconciler::wake`] handles, so that their grants fit into one entry.
pub const MAX_SKUS_PER_WAKE: usize = 1_024;
/// Maximum number of grants in one command. That many fit into the smallest allowed `max_entry_bytes`.
pub const MAX_GRANTS_PER_COMMAND: usize = 2_048;

/// A node's report to the leader, sent several times a second. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The reporting node.
    pub node: NodeId,
    /// The node's open session, if it has one.
    pub session: Option<SessionId>,
    /// The last entry that the node has applied.
    pub applied: LogIndex,
    /// Whether the node is shutting down, in which case it gets no more grants.
    pub draining: bool,
    /// The node's recent sales, per SKU.
    pub demands: Vec<SkuDemand>,
}

/// A node's last report, and when it arrived.
#[derive(Debug)]
struct Reported {
    at: MonotonicTime,
    report: Report,
}

/// An action that the leader carries out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Write this command into the log.
    Propose(Command<'static>),
    /// Ask a node to return units; its runtime calls [`Desk::give_back`](crate::Desk::give_back).
    CollectReturn {
        /// The node that should return units.
        node: NodeId,
        /// The SKU whose units are needed.
        sku: SkuId,
        /// Most units to return.
        units: u64,
    },
}

/// Identifies an adjustment that removes stock, while it waits for nodes to return enough units to the pool.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct AdjustmentWait(u64);

/// Decides how stock is distributed among the nodes. Every node has a reconciler, but only the leader's does anything.
#[derive(Debug)]
pub struct Reconciler {
    config: ReconcileConfig,
    leading: bool,
    reports: BTreeMap<NodeId, Reported>,
    /// The nodes that could receive slices at the last call of `wake`.
    ready: Vec<Ready>,
    /// SKUs whose distribution must be recomputed.
    dirty: BTreeSet<SkuId>,
    /// SKUs whose slices have not yet been rebalanced after a change of weights.
    reweighted: BTreeSet<SkuId>,
    /// The SKU at which the next call of `wake` starts, so that busy SKUs with low ids do not starve those with high ids.
    cursor: SkuId,
    refill_requests: BTreeMap<(SkuId, NodeId), RefillRequest>,
    /// For each waiting negative adjustment, the units that the pool needs for it.
    adjustments: BTreeMap<(SkuId, AdjustmentWait), u64>,
    /// The last id given to a waiting adjustment. It is not reset at elections. Otherwise an id from an earlier term could be reused, and
    /// its holder could end the wait of another adjustment.
    last_wait: AdjustmentWait,
    /// When units of a SKU were last collected from a node.
    collected: BTreeMap<(SkuId, NodeId), MonotonicTime>,
    horizon: Horizon,
    last_tick: Option<MonotonicTime>,
}

impl Reconciler {
    /// Creates a reconciler that does nothing until [`elected`](Self::elected) is called.
    pub fn new(config: ReconcileConfig) -> Self {
        Self {
            config,
            leading: false,
            reports: BTreeMap::new(),
            ready: Vec::new(),
            dirty: BTreeSet::new(),
            reweighted: BTreeSet::new(),
            cursor: SkuId(0),
            refill_requests: BTreeMap::new(),
            adjustments: BTreeMap::new(),
            last_wait: AdjustmentWait::default(),
            collected: BTreeMap::new(),
            horizon: Horizon::default(),
            last_tick: None,
        }
    }

    /// Tells the reconciler that this node became the leader. It recomputes every SKU once, and fences no node for `reclaim_after`.
    pub fn elected(&mut self, now: MonotonicTime, stock: &impl Stock) {
        *self = Self { leading: true, last_tick: Some(now), ..self.anew() };
        self.dirty = (0..stock.sku_count()).map(SkuId).collect();
    }

    /// Tells the reconciler that this node is no longer the leader.
    pub fn deposed(&mut self) {
        *self = self.anew();
    }

    fn anew(&self) -> Self {
        Self { last_wait: self.last_wait, ..Self::new(self.config.clone()) }
    }

    /// Marks the SKUs that an applied entry has changed, so that their distribution is recomputed.
    pub fn touched(&mut self, skus: &[SkuId]) {
        if self.leading {
            self.dirty.extend(skus);
        }
    }

    /// Records a node's report. It replaces the previous one even if its index is lower, because a restarted node may have applied
    /// less.
    pub fn report(&mut self, now: MonotonicTime, report: Report) {
        if self.leading {
            self.reports.insert(report.node, Reported { at: now, report });
        }
    }

    fn report_of(&self, node: NodeId) -> Option<&Report> {
        self.reports.get(&node).map(|reported| &reported.report)
    }

    /// Records a node's request for `units`, of which its waiting buyers need `needed`.
    pub fn refill(&mut self, now: MonotonicTime, node: NodeId, sku: SkuId, units: u64, needed: u64) {
        if self.leading {
            let since = self.refill_requests.get(&(sku, node)).map_or(now, |before| before.since);
            self.refill_requests.insert((sku, node), RefillRequest { units, needed, since, until: now.after(self.config.refill_ttl) });
            self.dirty.insert(sku);
        }
    }

    /// Registers a negative adjustment that waits until the pool has `units`. Until [`adjustment_done`](Self::adjustment_done), the
    /// reconciler grants no units of the SKU, and collects enough for all adjustments that wait for it.
    pub fn adjustment_waits(&mut self, sku: SkuId, units: u64) -> AdjustmentWait {
        self.last_wait.0 += 1;
        self.adjustments.insert((sku, self.last_wait), units);
        self.dirty.insert(sku);
        self.last_wait
    }

    /// Ends a wait that `adjustment_waits` has registered, so that the reconciler no longer collects units for that adjustment.
    pub fn adjustment_done(&mut self, sku: SkuId, wait: AdjustmentWait) {
        self.adjustments.remove(&(sku, wait));
        self.dirty.insert(sku);
    }

    /// Units that all waiting adjustments of a SKU need together; none if none waits.
    fn units_to_adjust(&self, sku: SkuId) -> Option<u64> {
        let waits = self.adjustments.range((sku, AdjustmentWait(0))..=(sku, AdjustmentWait(u64::MAX)));
        waits.map(|(_, units)| *units).reduce(u64::saturating_add)
    }

    /// Returns the actions that are due. `committed` is the committed index, and `stamp` is the stamp that a new entry would get. Call
    /// this every 10 to 50 ms and after a refill request, but not before the proposals of the last call were applied or failed.
    pub fn wake(&mut self, now: MonotonicTime, committed: LogIndex, stamp: Stamp, stock: &impl Stock) -> Vec<Action> {
        let mut actions = Vec::new();
        if !self.leading {
            return actions;
        }
        self.reclaim(now, committed, stock, &mut actions);
        self.find_ready(stock);
        self.forget_old(now);
        let allocation = self.plan(now, stock);
        push_commands(allocation, &mut actions);
        self.tick(now, stamp, stock, &mut actions);
        actions
    }

    fn plan(&mut self, now: MonotonicTime, stock: &impl Stock) -> Allocation {
        let mut allocation = Allocation::default();
        let sellers = stock.sellers().len().max(1) as u64;
        let thresholds = (stock.pooled_below_per_node().saturating_mul(sellers), stock.sliced_above_per_node().saturating_mul(sellers));
        for sku in self.take_dirty() {
            let Some(sku_stock) = stock.sku_stock(sku) else { continue };
            match wanted_mode(&sku_stock, thresholds) {
                Some(mode) => allocation.modes.push((sku, mode)),
                None => self.allocate(now, &sku_stock, &mut allocation),
            }
        }
        allocation
    }

    fn take_dirty(&mut self) -> Vec<SkuId> {
        let after = self.dirty.range(self.cursor..).chain(self.dirty.range(..self.cursor));
        let taken: Vec<SkuId> = after.copied().take(MAX_SKUS_PER_WAKE).collect();
        for sku in &taken {
            self.dirty.remove(sku);
        }
        if let Some(last) = taken.last() {
            self.cursor = SkuId(last.0.wrapping_add(1));
        }
        taken
    }

    /// Finds the nodes that can receive slices: they may sell, their session is open, and they have reported applying the entry that
    /// opened it. If these nodes or their weights change, every SKU is recomputed.
    fn find_ready(&mut self, stock: &impl Stock) {
        let sellers = stock.sellers();
        let is_ready = |node: &NodeId, session: &SessionId| {
            self.report_of(*node)
                .is_some_and(|report| report.session == Some(*session) && report.applied.0 >= session.0 && !report.draining)
        };
        let ready: Vec<Ready> = stock
            .open_sessions()
            .into_iter()
            .filter(|(node, session)| sellers.contains(node) && is_ready(node, session))
            .map(|(node, session)| Ready { node, session, weight: stock.weight(node).unwrap_or(1).into() })
            .collect();
        if ready != self.ready {
            let has_new_weight = |now: &Ready| self.ready.iter().any(|was| was.node == now.node && was.weight != now.weight);
            if ready.iter().any(has_new_weight) {
                self.reweighted = (0..stock.sku_count()).map(SkuId).collect();
            }
            self.ready = ready;
            self.dirty.extend((0..stock.sku_count()).map(SkuId));
        }
    }

    fn forget_old(&mut self, now: MonotonicTime) {
        let again_after = self.config.again_after;
        self.collected.retain(|_, at| now < at.after(again_after));
        // Mark the SKUs for recomputation before expired refill requests are removed: other nodes may have been waiting for those requests
        // to end.
        self.dirty.extend(self.refill_requests.keys().map(|(sku, _)| *sku));
        self.refill_requests.retain(|_, request| now < request.until);
        self.dirty.extend(self.adjustments.keys().map(|(sku, _)| *sku));
        // Recompute the SKUs that are not yet rebalanced after a change of weights. A request to return units may have been lost, or a node
        // may have returned fewer, and in a quiet sale nothing else would ask again.
        self.dirty.extend(&self.reweighted);
    }
}

/// The mode that a SKU should switch to, if any. Between the two thresholds the SKU keeps its mode, to avoid flapping.
fn wanted_mode(stock: &SkuStock, (pooled_below, sliced_above): (u64, u64)) -> Option<Mode> {
    match stock.mode {
        Mode::Sliced if stock.available() < pooled_below => Some(Mode::Pooled),
        Mode::Pooled if stock.available() >= sliced_above && !stock.stays_pooled => Some(Mode::Sliced),
        _ => None,
    }
}

fn push_commands(allocation: Allocation, actions: &mut Vec<Action>) {
    for mode in [Mode::Pooled, Mode::Sliced] {
        let skus: Vec<SkuId> = allocation.modes.iter().filter(|(_, wanted)| *wanted == mode).map(|(sku, _)| *sku).collect();
        if !skus.is_empty() {
            actions.push(Action::Propose(Command::SetMode { skus, mode }));
        }
    }
    let commands = allocation.grants.chunks(MAX_GRANTS_PER_COMMAND).map(<[Grant]>::to_vec);
    actions.extend(commands.map(|grants| Action::Propose(Command::Grant(grants))));
    actions.extend(allocation.collects.into_iter().map(|(node, sku, units)| Action::CollectReturn { node, sku, units }));
}
