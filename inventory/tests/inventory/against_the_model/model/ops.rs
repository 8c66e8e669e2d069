//! Random steps for the state and its model.

use holdfast_inventory::{Millis, Mode, MoreParamsPatch, OrderLine, OrderLines, OrderRequest, ParamsPatch, SkuId, Stamp};
use proptest::collection::vec;
use proptest::prelude::*;

pub(crate) const BUYERS: [&str; 4] = ["ann", "bob", "cas", "dee"];

/// A random step. Numbers are taken modulo the number of nodes, SKUs and so on.
#[derive(Clone, Debug)]
pub(crate) enum Op {
    Batch { node: u8, requests: Vec<ModelRequest> },
    Stray { node: u8, ahead: u8 },
    Repeat { node: u8 },
    Open { node: u8, ahead: u8 },
    Close { node: u8 },
    Grant { sku: u8, node: u8, units: u8 },
    Mode { sku: u8, mode: Mode },
    Adjust { sku: u8, delta: i8, key: u8 },
    Sale { sku: u8, open: bool },
    Members { without: u8 },
    Tick,
    Raise,
    MemberRecords,
    Drain { node: u8, drained: bool },
    LongestHold { sku: u8, most: Option<u16> },
    Remove { sku: u8 },
    Create { name: u8, most: Option<u16> },
    Author { has_one: bool },
    Policy { behind: u8, bytes: u8 },
    Move { sku: u8, sale: Option<u8> },
    Presale { sku: u8, after_s: u16, lasts_s: Option<u16>, up_to: Option<u8>, limit: Option<u8> },
    Upkeep(Upkeep),
}

#[derive(Clone, Debug)]
pub(crate) enum Upkeep {
    Set(ParamsPatch),
    SetWith { max_skus: Option<u32>, more: MoreParamsPatch },
    Retire { sku: u8, stops: bool },
    Erase { buyer: u8, oldest: u8 },
    Backup { ahead: i8 },
    Drop { oldest: u8 },
}

#[derive(Clone, Debug)]
pub(crate) enum ModelRequest {
    Order { buyer: u8, key: u8, lines: Vec<(u8, u8)>, confirm: bool, late: bool },
    OrderWith { buyer: u8, key: u8, lines: Vec<(u8, u8)>, confirm: bool, hold: Option<u16>, noted: (bool, bool) },
    Entitled { buyer: u8, key: u8, lines: Vec<(u8, u8)>, presale: &'static str },
    Part { cancels: bool, pick: u8, key: u8, lines: Vec<(u8, u8)>, spoilt: bool },
    Step { kind: u8, pick: u8, content: bool, spoilt: bool },
    Pay { pick: u8, payment: u8 },
    AnyAge { pick: u8, ago: u8, part: Option<(u8, u8)> },
    Return { sku: u8, units: u8 },
}

fn ask() -> impl Strategy<Value = ModelRequest> {
    prop_oneof![
        6 => (any::<u8>(), 0_u8..24, vec((0_u8..6, 1_u8..5), 1..4), any::<bool>(), prop::bool::weighted(0.05))
            .prop_map(|(buyer, key, lines, confirm, late)| ModelRequest::Order { buyer, key, lines, confirm, late }),
        5 => (any::<u8>(), any::<u8>(), prop::bool::weighted(0.8), prop::bool::weighted(0.1))
            .prop_map(|(kind, pick, content, spoilt)| ModelRequest::Step { kind, pick, content, spoilt }),
        3 => (any::<u8>(), 0_u8..24, vec((0_u8..5, 1_u8..3), 1..3), prop::sample::select(vec!["fans", "fans", "club", "other"]))
            .prop_map(|(buyer, key, lines, presale)| ModelRequest::Entitled { buyer, key, lines, presale }),
        3 => (0_u8..4, 0_u8..2).prop_map(|(pick, payment)| ModelRequest::Pay { pick, payment }),
        3 => (any::<u8>(), prop_oneof![Just(0), 0_u8..60], prop::option::weighted(0.6, (0_u8..12, 1_u8..3)))
            .prop_map(|(pick, ago, part)| ModelRequest::AnyAge { pick, ago, part }),
        1 => (any::<u8>(), 0_u8..8).prop_map(|(sku, units)| ModelRequest::Return { sku, units }),
        2 => (any::<u8>(), 0_u8..24, vec((0_u8..6, 1_u8..5), 1..4), any::<bool>(), prop::option::of(0_u16..4_000), any::<(bool, bool)>())
            .prop_map(|(buyer, key, lines, confirm, hold, noted)| ModelRequest::OrderWith { buyer, key, lines, confirm, hold, noted }),
        3 => (any::<bool>(), any::<u8>(), 0_u8..12, vec((any::<u8>(), 1_u8..4), 1..3), prop::bool::weighted(0.1))
            .prop_map(|(cancels, pick, key, lines, spoilt)| ModelRequest::Part { cancels, pick, key, lines, spoilt }),
    ]
}

fn upkeep() -> impl Strategy<Value = Upkeep> {
    const WEEK: u64 = 604_800_000;
    let time = |ms: std::ops::Range<u64>| prop::option::weighted(0.3, ms.prop_map(Millis));
    let count = |most: u32| prop::option::weighted(0.3, 0..most);
    let patch = (count(80), count(20), count(12), time(0..1_500_000), time(0..WEEK + WEEK / 4), time(WEEK - 3..WEEK + 9));
    prop_oneof![
        3 => patch.prop_map(|(orders, max_orders_per_buyer, max_skus, cancel_window, default_hold_ttl, max_hold_ttl)| Upkeep::Set(
            ParamsPatch { max_orders: orders.map(u64::from), max_orders_per_buyer, max_skus, cancel_window, default_hold_ttl, max_hold_ttl }
        )),
        1 => (count(12), count(3), count(3), count(6)).prop_map(|(max_skus, plans, maps, erased)| {
            let [max_plans_bytes, max_maps_bytes, max_erased_orders] = [plans, maps, erased].map(|most| most.map(u64::from));
            Upkeep::SetWith { max_skus, more: MoreParamsPatch { max_plans_bytes, max_maps_bytes, max_erased_orders } }
        }),
        2 => (any::<u8>(), any::<bool>()).prop_map(|(sku, stops)| Upkeep::Retire { sku, stops }),
        3 => (any::<u8>(), 0_u8..5).prop_map(|(buyer, oldest)| Upkeep::Erase { buyer, oldest }),
        1 => (-9_i8..3).prop_map(|ahead| Upkeep::Backup { ahead }),
        1 => (0_u8..4).prop_map(|oldest| Upkeep::Drop { oldest }),
    ]
}

pub(crate) fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        3 => upkeep().prop_map(Op::Upkeep),
        12 => (any::<u8>(), vec(ask(), 1..6)).prop_map(|(node, requests)| Op::Batch { node, requests }),
        1 => (any::<u8>(), 0_u8..4).prop_map(|(node, ahead)| Op::Stray { node, ahead }),
        1 => any::<u8>().prop_map(|node| Op::Repeat { node }),
        2 => (any::<u8>(), 0_u8..3).prop_map(|(node, ahead)| Op::Open { node, ahead }),
        1 => any::<u8>().prop_map(|node| Op::Close { node }),
        4 => (0_u8..6, any::<u8>(), 0_u8..9).prop_map(|(sku, node, units)| Op::Grant { sku, node, units }),
        1 => (any::<u8>(), prop_oneof![Just(Mode::Pooled), Just(Mode::Sliced)]).prop_map(|(sku, mode)| Op::Mode { sku, mode }),
        1 => (any::<u8>(), -9_i8..9, 0_u8..6).prop_map(|(sku, delta, key)| Op::Adjust { sku, delta, key }),
        1 => (any::<u8>(), prop::bool::weighted(0.7)).prop_map(|(sku, open)| Op::Sale { sku, open }),
        1 => any::<u8>().prop_map(|without| Op::Members { without }),
        1 => Just(Op::Tick),
        1 => Just(Op::Raise),
        1 => Just(Op::MemberRecords),
        1 => (any::<u8>(), any::<bool>()).prop_map(|(node, drained)| Op::Drain { node, drained }),
        1 => (any::<u8>(), prop::option::of(0_u16..5_000)).prop_map(|(sku, most)| Op::LongestHold { sku, most }),
        1 => any::<u8>().prop_map(|sku| Op::Remove { sku }),
        1 => (0_u8..5, prop::option::of(0_u16..5_000)).prop_map(|(name, most)| Op::Create { name, most }),
        1 => any::<bool>().prop_map(|has_one| Op::Author { has_one }),
        1 => (0_u8..3, 0_u8..4).prop_map(|(behind, bytes)| Op::Policy { behind, bytes }),
        2 => (any::<u8>(), prop::option::of(prop_oneof![3 => 5_u8..7, 1 => 0_u8..9])).prop_map(|(sku, sale)| Op::Move { sku, sale }),
        1 => (prop_oneof![Just(5), any::<u8>()], 0_u16..700, prop::option::of(0_u16..300), prop::option::of(0_u8..14), prop::option::of(0_u8..5))
            .prop_map(|(sku, after_s, lasts_s, up_to, limit)| Op::Presale { sku, after_s, lasts_s, up_to, limit }),
    ]
}

/// Change of the clock before an entry: mostly small, sometimes large, sometimes negative.
pub(crate) fn pace() -> impl Strategy<Value = i64> {
    prop_oneof![8 => 0_i64..120, 2 => 100_i64..4_000, 1 => 20_000_i64..400_000, 1 => -500_i64..0]
}

pub(crate) fn lines_of(lines: &[(u8, u8)]) -> OrderLines {
    let mut kept = OrderLines::new();
    for &(sku, units) in lines {
        let sku = SkuId(u32::from(sku));
        if kept.iter().all(|line| line.sku != sku) {
            kept.push(OrderLine { sku, units: u32::from(units) });
        }
    }
    kept
}

pub(crate) fn order(buyer: u8, key: u8, lines: &[(u8, u8)]) -> OrderRequest<'static> {
    OrderRequest {
        caller: "shop".into(),
        key: format!("key-{key}").into(),
        buyer: BUYERS[usize::from(buyer) % BUYERS.len()].into(),
        lines: lines_of(lines),
        confirm: false,
        apply_before: Stamp(u64::MAX),
    }
}
