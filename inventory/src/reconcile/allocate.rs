//! Distributes one sliced SKU: grants units from the pool to nodes, and collects units from nodes.
//!
//! The last units all go to the node that has waited longest. A node reports what its waiting buyers need, and the leader collects that
//! from the other nodes. When two nodes each need more than half of what is left, taking units from each for the other would serve
//! neither. So the node that asked first keeps its units until it has all that it needs, and nothing is rebalanced meanwhile. A node
//! whose need cannot be met keeps nothing: a buyer who wants more than all live nodes have must not block buyers who want one unit.
//! When the leader collects everything from a node, that node returns it all at once (`desk/refill.rs`).
//!
//! The drawback: the second node waits one round longer, and a node with many waiting buyers empties the other nodes' slices before
//! those nodes ask for units again.

use crate::reconcile::{Reconciler, SkuStock};
use crate::{Grant, Mode, MonotonicTime, NodeId, SessionId, SkuId};

/// The leader grants units in advance, without a refill request, only if the pool can spare at least the SKU's available units divided by
/// this number.
const LEAST_PART: u64 = 64;

/// A node that may be granted slices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ready {
    pub(super) node: NodeId,
    pub(super) session: SessionId,
    pub(super) weight: u64,
}

/// A node's refill request.
#[derive(Clone, Copy, Debug)]
pub(super) struct RefillRequest {
    /// Units that the node would like: enough for a short time at its current rate of sales.
    pub(super) units: u64,
    /// Units that the node's waiting buyers need.
    pub(super) needed: u64,
    /// When the node's oldest unanswered refill request arrived.
    pub(super) since: MonotonicTime,
    pub(super) until: MonotonicTime,
}

/// The mode changes, grants and requests to return units that the leader has decided on in one call of `Reconciler::wake`.
#[derive(Debug, Default)]
pub(super) struct Allocation {
    pub(super) modes: Vec<(SkuId, Mode)>,
    pub(super) grants: Vec<Grant>,
    pub(super) collects: Vec<(NodeId, SkuId, u64)>,
}

impl Reconciler {
    /// Decides which nodes are granted units of one SKU, and which are asked to return some. Does neither for a pooled SKU.
    pub(super) fn allocate(&mut self, now: MonotonicTime, stock: &SkuStock, allocation: &mut Allocation) {
        if stock.mode == Mode::Pooled {
            self.refill_requests.retain(|(sku, _), _| *sku != stock.sku);
            return;
        }
        if let Some(units) = self.units_to_adjust(stock.sku) {
            let missing = units.saturating_sub(stock.pool);
            self.collect(now, stock, None, missing, |_| 0, allocation);
            return;
        }
        // Do not rebalance while buyers wait: the units being sent to their node may exceed that node's share.
        let somebody_waits =
            self.ready.iter().any(|ready| self.refill_requests.get(&(stock.sku, ready.node)).is_some_and(|request| request.needed > 0));
        let left = self.refills(now, stock, allocation);
        self.pre_allocate(stock, left, allocation);
        if !somebody_waits {
            self.even_out(now, stock, allocation);
        }
    }

    /// Answers refill requests: first those of nodes with waiting buyers, then the others, each the oldest first, so that every node gets
    /// its turn. Returns the units left in the pool.
    fn refills(&mut self, now: MonotonicTime, stock: &SkuStock, allocation: &mut Allocation) -> u64 {
        let mut left = stock.pool;
        let nodes = self.ready.len().max(1) as u64;
        let asked = |ready: &Ready| self.refill_requests.get(&(stock.sku, ready.node)).map(|request| (*ready, *request));
        let mut refill_requests: Vec<_> = self.ready.iter().filter_map(asked).collect();
        refill_requests.sort_by_key(|(ready, request)| (request.needed == 0, request.since, ready.node));
        // `keeping` lists the nodes that asked earlier for waiting buyers. No units are collected from them for later nodes: if two nodes
        // took units from each other, neither would ever have enough.
        let mut keeping = Vec::new();
        for (ready, request) in refill_requests {
            // This cap shrinks with the pool, so that the last units do not all go to one node.
            let fair = (stock.pool / nodes).max(1);
            let units = request.units.min(fair).max(request.needed).min(left);
            if units > 0 {
                left -= units;
                allocation.grants.push(Grant { sku: stock.sku, session: ready.session, units });
            }
            let share = stock.available() / nodes;
            let wanted = request.needed.max(request.units.min(share.saturating_sub(stock.slice(ready.session))));
            let missing = request.needed.saturating_sub(units);
            // Compute this before `collect`, which marks nodes as asked.
            let can_be_met = missing <= self.within_reach(now, stock, ready.node, &keeping);
            if wanted > units {
                // If buyers wait, collect from every node except those in `keeping`. Otherwise collect only from nodes with more than
                // their share.
                let share = if missing > 0 { 0 } else { share };
                let keep = |other: &Ready| if keeping.contains(&other.node) { u64::MAX } else { share };
                self.collect(now, stock, Some(ready.node), wanted - units, keep, allocation);
            }
            if missing == 0 {
                self.refill_requests.remove(&(stock.sku, ready.node));
            } else if let Some(rest) = self.refill_requests.get_mut(&(stock.sku, ready.node)) {
                (rest.units, rest.needed) = (rest.units.saturating_sub(units), missing);
            }
            if request.needed > 0 && can_be_met {
                keeping.push(ready.node);
            }
        }
        left
    }

    /// Grants units in advance, by weight, to nodes that have less than their share. A part of the available units (`buffer_per_mille`)
    /// stays in the pool. `left` is what the pool has after the refills.
    fn pre_allocate(&self, stock: &SkuStock, left: u64, allocation: &mut Allocation) {
        let available = stock.available();
        let buffer = per_mille(available, self.config.buffer_per_mille);
        let excess = left.saturating_sub(buffer);
        let weights: u64 = self.ready.iter().map(|ready| ready.weight).sum();
        let least = (available / LEAST_PART).max(self.ready.len() as u64);
        if weights == 0 || excess < least {
            return;
        }
        let lack = |ready: &Ready| part(available - buffer, ready.weight, weights).saturating_sub(stock.slice(ready.session));
        let lacking: u64 = self.ready.iter().map(lack).sum();
        for ready in &self.ready {
            let lack = lack(ready);
            let units = if lacking <= excess { lack } else { part(excess, lack, lacking) };
            if units > 0 {
                allocation.grants.push(Grant { sku: stock.sku, session: ready.session, units });
            }
        }
    }

    /// Rebalances slices: collects units from nodes with more than their share for a node that has none, for example because it joined
    /// late. If two empty nodes appear at once, or one appears during a return, they may get less than their share until they ask for
    /// more.
    ///
    /// After a change of weights, this also collects for every node that lacks enough of its share to qualify for `pre_allocate`. Otherwise
    /// unequal slices are left alone: slices differ in every sale, and buyers would have to wait for the units in transit.
    fn even_out(&mut self, now: MonotonicTime, stock: &SkuStock, allocation: &mut Allocation) {
        let weights: u64 = self.ready.iter().map(|ready| ready.weight).sum();
        let buffer = per_mille(stock.available(), self.config.buffer_per_mille);
        let spread = stock.available() - buffer;
        let fair = |ready: &Ready| part(spread, ready.weight, weights);
        let least = (stock.available() / LEAST_PART).max(self.ready.len() as u64);
        let is_reweighted = self.reweighted.remove(&stock.sku);
        for ready in self.ready.clone() {
            let granted = allocation.grants.iter().any(|grant| grant.sku == stock.sku && grant.session == ready.session);
            let has = stock.slice(ready.session);
            let lacks = fair(&ready).saturating_sub(has);
            let is_short = is_reweighted && lacks >= least;
            if is_short {
                self.reweighted.insert(stock.sku);
            }
            if !granted && (is_short || has == 0 && lacks > 0) {
                self.collect(now, stock, Some(ready.node), lacks, fair, allocation);
            }
        }
    }

    /// Asks nodes other than `but` to return `missing` units in all, starting with those that can spare most. `keep` gives the number of
    /// units that each node may keep.
    fn collect(
        &mut self,
        now: MonotonicTime,
        stock: &SkuStock,
        but: Option<NodeId>,
        missing: u64,
        keep: impl Fn(&Ready) -> u64,
        allocation: &mut Allocation,
    ) {
        let others = self.ready.iter().filter(|ready| Some(ready.node) != but);
        let mut spare: Vec<(u64, NodeId)> = others.map(|ready| self.spare(stock, ready, keep(ready))).collect();
        spare.sort_by_key(|(units, node)| (std::cmp::Reverse(*units), *node));
        let mut missing = missing;
        for (units, node) in spare {
            let units = units.min(missing);
            if units == 0 || self.collected.contains_key(&(stock.sku, node)) {
                continue;
            }
            missing -= units;
            self.collected.insert((stock.sku, node), now);
            allocation.collects.push((node, stock.sku, units));
        }
    }

    /// The units that the leader can still collect from nodes other than `but`. Nodes in `keeping`, which keep their units for their own
    /// waiting buyers, count as zero. So do nodes without a recent report. A node that was already asked counts with its whole slice,
    /// because those units are in transit.
    fn within_reach(&self, now: MonotonicTime, stock: &SkuStock, but: NodeId, keeping: &[NodeId]) -> u64 {
        let is_heard = |node| self.reports.get(&node).is_some_and(|last| now < last.at.after(self.config.silent_after));
        let is_asked = |node| self.collected.contains_key(&(stock.sku, node));
        let of = |ready: &Ready| if is_asked(ready.node) { stock.slice(ready.session) } else { self.spare(stock, ready, 0).0 };
        let others = self.ready.iter().filter(|ready| ready.node != but && !keeping.contains(&ready.node) && is_heard(ready.node));
        others.map(of).fold(0, u64::saturating_add)
    }

    fn spare(&self, stock: &SkuStock, ready: &Ready, keep: u64) -> (u64, NodeId) {
        let demands = self.report_of(ready.node).map_or_default(|report| &report.demands[..]);
        let provisional = demands.iter().find(|demand| demand.sku == stock.sku).map_or(0, |demand| demand.provisional);
        (stock.slice(ready.session).saturating_sub(keep).saturating_sub(provisional), ready.node)
    }
}

/// `of × numerator / denominator` without overflow.
fn part(of: u64, numerator: u64, denominator: u64) -> u64 {
    let part = u128::from(of) * u128::from(numerator) / u128::from(denominator.max(1));
    u64::try_from(part).unwrap_or(u64::MAX)
}

fn per_mille(of: u64, mille: u32) -> u64 {
    part(of, u64::from(mille.min(1_000)), 1_000)
}
