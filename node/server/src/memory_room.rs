//! How much memory a node must keep free, and how it fits itself to a small machine.
//!
//! What the node takes is measured, so holds, seats, connections and other programs all count. Only the reserve is estimated. It shrinks
//! with every forgotten order. So sales resume even if the allocator keeps that order's memory, which the next order then reuses.

use std::net::SocketAddr;

use holdfast_api::alarms::limits::WARN_CAPACITY_PERCENT;
use holdfast_inventory::{Inventory, NodeId};
use holdfast_storage::MemoryBudget;

use crate::config::{Config, HttpSection};
use crate::free_memory::{self, Pool};
use crate::limits::{
    HUGE_PAGES_FROM_BYTES, MEMORY_BUFFER_BYTES, MEMORY_HOLD_RESERVE_BYTES, MEMORY_ORDER_BYTES, MEMORY_ORDER_RESERVE_BYTES,
    MEMORY_RESERVE_BYTES, MEMORY_RESUME_PART, MEMORY_SKU_RESERVE_BYTES, MEMORY_WORKING_BYTES,
};

/// The memory of one node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MemoryRoom {
    pub(crate) own_bytes: u64,
    /// This node's share of the free memory.
    pub(crate) free_bytes: u64,
    state: StateSize,
    budget: MemoryBudget,
}

/// The size of the replicated state.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct StateSize {
    /// The remembered orders and places.
    records: u64,
    /// The SKUs, plans, maps and holds of seats, which the check of a snapshot loads a second time.
    reloaded_bytes: u64,
}

impl StateSize {
    pub(crate) fn of(state: &Inventory) -> Self {
        let fills = state.fills();
        let seated = if fills.maps.used > 0 { state.gauges().held_orders * MEMORY_HOLD_RESERVE_BYTES } else { 0 };
        // Plans and maps take about twice what they count.
        let reloaded_bytes = fills.skus.used * MEMORY_SKU_RESERVE_BYTES + 2 * (fills.plans.used + fills.maps.used) + seated;
        Self { records: fills.orders.used + fills.places.used, reloaded_bytes }
    }
}

impl MemoryRoom {
    /// Measures a node whose machine runs this many `nodes`. `None` if the system does not report its memory. Blocks.
    pub(crate) fn measure(state: StateSize, nodes: u64) -> Option<Self> {
        Some(Self::within(free_memory::tightest()?, free_memory::own_bytes()?, state, nodes))
    }

    /// Replicas grow alike, so those in one pool divide its free memory. Each may have a control group of its own instead: a pool has at
    /// most as many of them as its use is a multiple of this node's.
    fn within(pool: Pool, own_bytes: u64, state: StateSize, nodes: u64) -> Self {
        let sharers_percent = ((pool.total_bytes - pool.free_bytes) * 100 / own_bytes.max(1)).clamp(100, 100 * nodes.max(1));
        Self { own_bytes, free_bytes: pool.free_bytes.saturating_mul(100) / sharers_percent, state, budget: MemoryBudget::current() }
    }

    /// Room for the records that change during a snapshot or a backup, for sealing a volume, and for large requests. A small node
    /// has little to seal, and must not refuse orders on a large machine that other programs keep busy.
    pub(crate) fn reserve_bytes(self) -> u64 {
        let copies = self.state.records * MEMORY_ORDER_RESERVE_BYTES + self.state.reloaded_bytes;
        MEMORY_RESERVE_BYTES + self.budget.fit(MEMORY_BUFFER_BYTES).min(self.own_bytes) + copies
    }

    /// What the node takes and reserves, in percent of what it can have.
    pub(crate) fn percent(self) -> u64 {
        (self.own_bytes + self.reserve_bytes()) * 100 / (self.own_bytes + self.free_bytes).max(1)
    }

    pub(crate) fn is_near(self) -> bool {
        self.percent() >= WARN_CAPACITY_PERCENT
    }

    /// Whether less than the reserve is free. A node that `was_short` needs more, because its buffers empty as soon as orders stop.
    pub(crate) fn is_short(self, was_short: bool) -> bool {
        let reserve = self.reserve_bytes();
        self.free_bytes < reserve + if was_short { reserve / MEMORY_RESUME_PART } else { 0 }
    }

    /// About how many more confirmed orders fit, once the caches are full.
    pub(crate) fn further_orders(self) -> u64 {
        let busy = self.state.records * MEMORY_ORDER_BYTES + MEMORY_WORKING_BYTES + self.budget.fit(MEMORY_BUFFER_BYTES);
        let busy = Self { own_bytes: self.own_bytes.max(busy), ..self };
        let left = (self.own_bytes + self.free_bytes).saturating_sub(busy.own_bytes + busy.reserve_bytes());
        left / (MEMORY_ORDER_BYTES + MEMORY_ORDER_RESERVE_BYTES)
    }
}

/// The most that a node reserves which takes `own_bytes`, and whose share of the memory is `share_bytes`.
pub(crate) fn reserve_at_most(own_bytes: u64, share_bytes: u64) -> u64 {
    let state = StateSize { records: own_bytes / MEMORY_ORDER_BYTES, reloaded_bytes: 0 };
    MemoryRoom { own_bytes, free_bytes: 0, state, budget: MemoryBudget::of(share_bytes) }.reserve_bytes()
}

/// The number of configured members on the machine of `node`, itself included.
pub(crate) fn nodes_beside(config: &Config, node: NodeId) -> u64 {
    let own = config.member(node).map(|member| machine_of(&member.peer));
    config.members.iter().filter(|member| Some(machine_of(&member.peer)) == own).count().max(1) as u64
}

fn machine_of(address: &str) -> &str {
    let is_loopback = address.parse::<SocketAddr>().is_ok_and(|address| address.ip().is_loopback());
    if is_loopback { "localhost" } else { address.rsplit_once(':').map_or(address, |(host, _)| host) }
}

/// Sizes caches and buffers for this node's share of the memory. Call it before the stores are opened.
pub(crate) fn fit(config: &mut Config, node: NodeId) {
    let limit = Some(config.orders.memory_limit_bytes).filter(|limit| *limit > 0);
    free_memory::assume_limit(config.orders.memory_limit_bytes);
    let share = free_memory::total_bytes().map(|total| total / nodes_beside(config, node));
    let Some(memory_bytes) = share.into_iter().chain(limit).min() else { return };
    let (budget, http) = (MemoryBudget::of(memory_bytes), &mut config.http);
    if budget != MemoryBudget::current() {
        tracing::info!(memory_bytes, "caches and buffers are reduced to fit this node's memory");
        budget.adopt();
    }
    if http.max_request_memory_bytes == HttpSection::default().max_request_memory_bytes {
        let largest = u64::from(http.max_batch_body_bytes) + u64::from(http.max_head_bytes);
        http.max_request_memory_bytes = budget.fit(http.max_request_memory_bytes).max(largest);
    }
    if memory_bytes < HUGE_PAGES_FROM_BYTES {
        holdfast_node_process::disable_huge_pages();
    }
}

/// Disables huge pages if this many `processes` have little memory each. Those that the process has already stay.
pub fn avoid_huge_pages(processes: u64) {
    if free_memory::total_bytes().is_some_and(|total| total < processes * HUGE_PAGES_FROM_BYTES) {
        holdfast_node_process::disable_huge_pages();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn room(total_mib: u64, used_mib: u64, own_mib: u64, records: u64, nodes: u64) -> MemoryRoom {
        let pool = Pool { total_bytes: total_mib << 20, free_bytes: (total_mib - used_mib) << 20 };
        MemoryRoom {
            budget: MemoryBudget::of(pool.total_bytes / nodes),
            ..MemoryRoom::within(pool, own_mib << 20, StateSize { records, reloaded_bytes: 0 }, nodes)
        }
    }

    #[test]
    fn the_alarm_comes_well_before_the_stop_and_the_forecast_holds() {
        for total in [512, 1_024, 16_000] {
            let working = MEMORY_WORKING_BYTES + MemoryBudget::of(total << 20).fit(MEMORY_BUFFER_BYTES);
            let with = |orders: u64| {
                let own = (working + orders * MEMORY_ORDER_BYTES) >> 20;
                room(total, own, own, orders, 1)
            };
            let forecast = room(total, 20, 20, 0, 1).further_orders();
            assert!(!with(forecast / 2).is_near() && with(forecast * 8 / 10).is_near());
            assert!(!with(forecast).is_short(false) && with(forecast).is_short(true) && with(forecast * 101 / 100).is_short(false));
        }
    }

    #[test]
    fn forgotten_orders_make_room_although_the_allocator_keeps_their_memory() {
        assert!(room(1_024, 650, 650, 3_000_000, 1).is_short(false));
        assert!(!room(1_024, 650, 650, 1_500_000, 1).is_short(true));
    }

    #[test]
    fn a_small_node_on_a_busy_machine_raises_no_alarm() {
        assert!(!room(16_000, 15_700, 80, 10_000, 1).is_near());
    }

    #[test]
    fn nodes_divide_the_free_memory_only_if_they_share_it() {
        assert_eq!([100, 300, 700].map(|used| room(used + 300, used, 100, 0, 3).free_bytes >> 20), [300, 100, 100]);
        assert_eq!(["127.0.0.2:1", "[::1]:2", "a.example:3"].map(machine_of), ["localhost", "localhost", "a.example"]);
    }
}
