//! Checks that the expected orders fit within `max_orders`, memory and disks, and that no capacity is nearly full.
//!
//! Without `--orders`, it assumes one order for each unit still for sale. Abandoned holds make the real number higher.

use std::collections::HashMap;

use holdfast_client::api::{SaleState, SkuInfo, SkuKind};

use super::{Case, ClusterState, Finding, Verdict, named};
use crate::limits::{DOCTOR_BUFFER_BYTES, DOCTOR_ORDER_BACKUP_BYTES, DOCTOR_ORDER_DISK_BYTES, DOCTOR_ORDER_MEMORY_BYTES};

const OR_FEWER: &str = "If you expect fewer orders, say so with --orders";

/// Maps each sale's name to the SKUs directly under it. The key `None` has the SKUs that are in no sale.
type Under<'a> = HashMap<Option<&'a str>, Vec<&'a SkuInfo>>;

pub(super) fn expected(case: &Case) -> Result<u64, Finding> {
    if let Some(orders) = case.orders {
        return Ok(orders);
    }
    let mut under = Under::new();
    for sku in case.skus()?.iter().filter(|sku| sku.state != SaleState::Closed) {
        under.entry(sku.sale.as_deref()).or_default().push(sku);
    }
    let no_limit = || Finding::unchecked("a SKU has no limit on its units, so its orders cannot be estimated", "repeat with `--orders N`");
    for_sale(&mut under, None).ok_or_else(no_limit)
}

/// Sums the available units of the SKUs in `sale`, or of the whole cluster if `sale` is `None`. Returns `None` if they are unlimited. Each
/// visited sale is removed from `under`, so that the recursion ends even if the data has a cycle.
fn for_sale<'a>(under: &mut Under<'a>, sale: Option<&'a str>) -> Option<u64> {
    under.remove(&sale).unwrap_or_default().into_iter().try_fold(0_u64, |sum, sku| {
        let below = if sku.kind == SkuKind::Sale { for_sale(under, Some(&sku.sku)) } else { None };
        Some(sum.saturating_add([(!sku.unlimited).then_some(sku.available), below].into_iter().flatten().min()?))
    })
}

pub(super) fn for_orders(case: &Case, check: fn(&ClusterState, u64) -> Vec<Finding>) -> Vec<Finding> {
    expected(case).map_or_else(|unchecked| vec![unchecked], |orders| check(&case.state, orders))
}

/// Checks that the expected orders fit within `max_orders`, and adds the cluster's own warnings about nearly full capacities. If the orders
/// do not fit, the cluster's warning about orders is left out as a duplicate.
pub(super) fn capacities(case: &Case) -> Vec<Finding> {
    let mut findings = for_orders(case, cap);
    let has_orders = findings.iter().any(|finding| finding.verdict == Verdict::Fault);
    let others = case.state.health.iter().flat_map(|health| &health.capacities).filter(|capacity| !has_orders || capacity.name != "orders");
    findings.extend(others.filter_map(|capacity| Some(Finding::fault(capacity.warning.as_ref()?, &capacity.way_out))));
    findings
}

/// Checks the expected orders against `max_orders`. The numbers are replicated, so one node's report is enough.
fn cap(state: &ClusterState, orders: u64) -> Vec<Finding> {
    let Some((_, facts)) = state.facts().max_by_key(|(_, facts)| facts.remembered_orders) else { return Finding::unknown(state) };
    let (room, needed) = (facts.max_orders.saturating_sub(facts.remembered_orders), facts.remembered_orders.saturating_add(orders));
    if room >= orders.max(1) {
        return Vec::new();
    }
    vec![Finding::fault(
        format!("max_orders leaves room for {room} of {orders} expected orders, and further ones are answered `capacity`"),
        format!("`holdfast settings set max_orders={}`. {OR_FEWER}", needed.saturating_add(needed / 4).saturating_add(1)),
    )]
}

pub(super) fn memory(state: &ClusterState, orders: u64) -> Vec<Finding> {
    let needed = orders.saturating_mul(DOCTOR_ORDER_MEMORY_BYTES).saturating_add(DOCTOR_BUFFER_BYTES);
    let mut findings = Finding::unknown(state);
    for (node, facts) in state.facts() {
        let problem = match (facts.memory_room_orders, facts.memory_free_bytes) {
            (Some(room), _) if room < orders => format!("its memory has room for about {room} of {orders} expected orders"),
            // The node has no forecast.
            (None, Some(free)) if free < needed => {
                format!("{} of memory are free, and {orders} orders need {}, so it would be killed", size(free), size(needed))
            }
            _ => continue,
        };
        findings.push(Finding::fault(
            format!("node {node}: {problem}"),
            format!("add memory, or raise its limit: `systemctl set-property holdfast@{node} MemoryMax=infinity`. {OR_FEWER}"),
        ));
    }
    let silent = state.with(|facts| facts.memory_free_bytes.is_none());
    if !silent.is_empty() {
        let fix = format!("check that {} are free there, and repeat with `--skip memory`", size(needed));
        findings.push(Finding::unchecked(format!("{}: the system does not tell its free memory", named(&silent)), fix));
    }
    findings
}

pub(super) fn disk(state: &ClusterState, orders: u64) -> Vec<Finding> {
    let needed = orders.saturating_mul(DOCTOR_ORDER_DISK_BYTES);
    let mut findings = Finding::unknown(state);
    // Skip nodes with no free space, which already have an alarm.
    for (node, facts) in state.facts().filter(|(_, facts)| facts.disk_free_bytes > 0) {
        let room = facts.disk_free_bytes.saturating_sub(facts.disk_reserve_bytes);
        if room < needed {
            findings.push(Finding::fault(
                format!(
                    "node {node}: its disk has {} beyond its reserve, and {orders} orders need {}. Orders stop when a majority is full",
                    size(room),
                    size(needed)
                ),
                format!("enlarge the disk, or replace the node: `holdfast serve --join --replace {node}`. {OR_FEWER}"),
            ));
        }
        let backup = facts.backup_growth_bytes.map(|growth| growth.saturating_add(orders.saturating_mul(DOCTOR_ORDER_BACKUP_BYTES)));
        if let Some(backup) = backup.filter(|backup| room < needed.saturating_add(*backup)) {
            findings.push(Finding::fault(
                format!(
                    "node {node}: a backup shares its disk, and needs {} besides the {} for {orders} orders. Only {} are free beyond the \
                     reserve, so the backup would give up its older bases, and then stop",
                    size(backup),
                    size(needed),
                    size(room)
                ),
                format!("enlarge the disk, or mount another one at the folder of `holdfast backup --follow`. {OR_FEWER}"),
            ));
        }
    }
    findings
}

fn size(bytes: u64) -> String {
    if bytes < 10_000_000_000 { format!("{} MB", bytes / 1_000_000) } else { format!("{} GB", bytes / 1_000_000_000) }
}
