//! `/metrics`: the node's counters, and gauges of its current state.

use axum::response::{IntoResponse, Response};
use holdfast_api::alarms::wall_clocks::{WallClock, WallClocks};
use holdfast_inventory::{Inventory, Millis, NodeId, SaleState, Sku, SkuId, Stamp, Standing};
use holdfast_storage::Missing;
use http::header::{CACHE_CONTROL, CONTENT_TYPE};
use std::collections::BTreeSet;

use crate::app::{App, MissingHistory};
use crate::capacities;
use crate::gate::Caller;
use crate::limits::SKUS_PER_LOCK;
use crate::line::board;
use crate::metrics::{MAX_SKU_SERIES, MemberVote, ProcessUse, Scrape, SkuNumbers};
use crate::port::{ClusterView, MemberView, Port, Resource};
use crate::reply::NO_STORE;
use crate::skus::{call_off, is_unlimited};

/// Answers in the Prometheus text format.
pub(crate) async fn metrics<P: Port>(caller: Caller<P>) -> Response {
    let view = caller.port.cluster().await;
    let process = holdfast_raft::blocking(ProcessUse::measure).await.unwrap_or_default();
    let page = caller.metrics.render(&scrape(&caller, &view, process));
    ([(CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8"), (CACHE_CONTROL, NO_STORE)], page).into_response()
}

/// The newest `MAX_SKU_SERIES` SKUs, which get their own metric series. Removed and retired SKUs are skipped. Otherwise many short-lived
/// SKUs would push out an older SKU that is still on sale.
fn newest_skus<P: Port>(app: &App<P>) -> Vec<SkuId> {
    let (mut newest, mut end) = (Vec::new(), app.port.inventory().sku_numbers());
    while end > 0 && newest.len() < MAX_SKU_SERIES {
        let (inventory, first) = (app.port.inventory(), end.saturating_sub(SKUS_PER_LOCK));
        let present = (first..end).rev().map(SkuId).filter(|id| inventory.sku(*id).is_some());
        newest.extend(present.take(MAX_SKU_SERIES - newest.len()));
        end = first;
    }
    newest
}

fn scrape<P: Port>(caller: &Caller<P>, view: &ClusterView, process: ProcessUse) -> Scrape {
    let silent: BTreeSet<NodeId> = view.members.iter().filter(|member| member.is_alive == Some(false)).map(|member| member.node).collect();
    let (newest, now) = (newest_skus(caller), caller.port.time().now);
    let (skus, expiry_lag, records, params, gone) = {
        let inventory = caller.port.inventory();
        let session = inventory.session_of(caller.port.node()).filter(|session| session.open).map(|session| session.id);
        let newest: BTreeSet<SkuId> = newest.into_iter().flat_map(|id| inventory.path(id)).collect();
        let skus = newest.into_iter().filter_map(|id| inventory.sku(id));
        let skus = skus.map(|sku| numbers(&inventory, sku, session.map_or(0, |session| sku.slice(session)), now)).collect();
        let records = inventory.member_records();
        let gone = records.iter().map(|record| record.node).filter(|node| records.standing(*node) == Some(Standing::Gone)).collect();
        (skus, inventory.expiry_lag(), inventory.gauges(), inventory.params().clone(), gone)
    };
    let (sku_count, erased_orders, last_backup_ms, level) = {
        let inventory = caller.port.inventory();
        (inventory.sku_numbers(), inventory.erased().len(), inventory.last_backup().map_or(0, |backup| backup.stamp.0), inventory.level().0)
    };
    let first_pause = caller.port.inventory().paused_skus().map(|(_, since)| since).min();
    let age = |since: Option<Stamp>| Millis(since.map_or(0, |since| now.0.saturating_sub(since.0)));
    let is_leader = view.leader == Some(caller.port.node());
    let (lacks, entries) = (MissingHistory::of(caller), |ranges: Vec<Missing>| ranges.iter().map(|range| range.entries().entries()).sum());
    let clock = |member: &MemberView| WallClock { node: member.node.0, votes: member.is_voter, offset_ms: member.clock_offset_ms };
    let clocks = WallClocks::new(view.members.iter().map(clock));
    Scrape {
        node: caller.port.node().0,
        ready: caller.readiness().is_ok(),
        skus,
        stranded: if is_leader { stranded(caller, &silent) } else { 0 },
        expiry_lag,
        is_catching_up: caller.port.restores().is_catching_up(),
        unwritten_bytes: caller.port.orders().unwritten_bytes() as u64,
        longest_pause: age(first_pause),
        call_offs: call_off::progress::unfinished(caller).iter().map(|call_off| call_off.state).collect(),
        remembered: records.keys,
        remembered_orders: records.keys + records.keyless_orders,
        params,
        capacities: capacities::read(&caller.port),
        sku_count,
        erased_orders,
        unscrubbed: vec![("log", age(view.cleanliness.log.due_since)), ("orders", age(view.cleanliness.orders.due_since))],
        last_backup_ms,
        level,
        places: records.places,
        plans: records.plans,
        maps: records.maps,
        time_error: caller.port.time().error,
        clock_offsets_ms: clocks.members_ahead_ms(),
        time_offset_ms: clocks.cluster_time_ahead_ms().unwrap_or(0),
        clocks_disagree: clocks.disagree(),
        is_leader,
        has_leader: view.leader.is_some(),
        term: view.term,
        committed: view.committed,
        applied: view.applied,
        lags: view.members.iter().filter_map(|member| Some((member.node, member.lag?))).collect(),
        lag_times: view.members.iter().filter_map(|member| Some((member.node, Millis(member.lag_ms?)))).collect(),
        round_trips: view.round_trips.clone(),
        sync: view.sync,
        members: members(view, gone),
        history_missing: entries(lacks.awaited()),
        history_lost: entries(lacks.lost()),
        set_aside: view.set_aside,
        replaced_keys: caller.replaced_keys(),
        missing_files: view.missing_files,
        alarms: view.alarms,
        comparisons: view.comparisons.clone(),
        monitors: super::monitors::read(caller),
        disk_used: view.used_bytes,
        disk_free: view.free_bytes,
        space: view.space.clone(),
        memory_free: view.memory_free_bytes,
        memory_percent: view.memory_percent,
        lacks_memory: caller.port.shortage() == Some(Resource::Memory),
        process,
    }
}

/// The state and vote of each member. Removed members are listed as `gone`, so that alerts can ignore them.
fn members(view: &ClusterView, gone: Vec<NodeId>) -> Vec<MemberVote> {
    let present = view.members.iter().map(|member| MemberVote {
        node: member.node,
        state: match member.standing {
            Standing::Joining => "joining",
            Standing::Member if member.is_drained => "drained",
            Standing::Member => "member",
            Standing::Leaving => "leaving",
            Standing::Gone => "gone",
        },
        votes: member.is_voter,
    });
    present.chain(gone.into_iter().map(|node| MemberVote { node, state: "gone", votes: false })).collect()
}

fn numbers(inventory: &Inventory, sku: &Sku, own_slice: u64, now: Stamp) -> SkuNumbers {
    let route = inventory.seating(sku.id).filter(|seating| seating.map == sku.id).map(|seating| seating.route());
    SkuNumbers {
        sku: sku.name.as_str().into(),
        is_sale: sku.is_sale(),
        is_closed: inventory.terms(sku.id).is_some_and(|terms| matches!(terms.sale_state(now), SaleState::Closed)),
        stock: (!is_unlimited(&sku.view(None), inventory)).then_some(sku.stock),
        offered: inventory.offer(sku.id).filter(|offer| !is_unlimited(offer, inventory)).map(|offer| offer.available()),
        pool: sku.pool,
        slices: sku.sliced(),
        own_slice,
        held: sku.held,
        confirmed: sku.confirmed,
        waiting: board::waiting(inventory, sku),
        awaits_number: board::awaits_number(inventory, sku),
        free_seats: route.and_then(|route| inventory.journey_offer(sku.id, route)).map(|offer| offer.available()),
        blocked_seats: inventory.blocked_seats(sku.id),
    }
}

/// Counts the units in the slices of `silent` members. Locks the state for one group of SKUs at a time, so that no apply waits long.
fn stranded<P: Port>(app: &App<P>, silent: &BTreeSet<NodeId>) -> u64 {
    let mut units = 0;
    let mut first = 0_u32;
    while !silent.is_empty() {
        let inventory = app.port.inventory();
        let is_silent = |session| inventory.session(session).is_some_and(|session| silent.contains(&session.node));
        for sku in (first..first.saturating_add(SKUS_PER_LOCK)).filter_map(|id| inventory.sku(SkuId(id))) {
            units += sku.slices.iter().filter(|slice| is_silent(slice.session)).map(|slice| slice.units).sum::<u64>();
        }
        first = first.saturating_add(SKUS_PER_LOCK);
        if first >= inventory.sku_numbers() {
            break;
        }
    }
    units
}
