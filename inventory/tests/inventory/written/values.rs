//! Commands, requests, outcomes and events: at least one of each kind, with numbers of every width.

use holdfast_inventory::reconcile::Report;
use holdfast_inventory::*;
use serde::Serialize;

use super::{Line as Written, line};

pub(crate) const ORDER: OrderRef = OrderRef { index: LogIndex(70_000), position: 300 };
pub(crate) const SKU: SkuId = SkuId(260);
pub(crate) const FAR: Stamp = Stamp(1_700_000_000_000);

pub(crate) fn all() -> Vec<Written> {
    [commands(), requests(), outcomes(), refusals(), events(), rest()].concat()
}

pub(crate) fn encoded<T: Serialize>(kind: &str, values: Vec<(&str, T)>) -> Vec<Written> {
    values.into_iter().map(|(name, value)| line(&format!("{kind} {name}"), codec::encode(&value))).collect()
}

pub(crate) fn lines() -> OrderLines {
    [OrderLine { sku: SkuId(0), units: 1 }, OrderLine { sku: SKU, units: 70_000 }, OrderLine { sku: SkuId(u32::MAX), units: 2 }]
        .into_iter()
        .collect()
}

fn patch() -> SettingsPatch {
    SettingsPatch {
        title: Some(Some("Tee, größer".into())),
        opens_at: Some(Some(Stamp(1_000))),
        closes_at: Some(None),
        per_buyer_limit: Some(Some(4)),
        hold_ttl: Some(Millis(600_000)),
        late_confirm: Some(LateConfirm::Reacquire),
    }
}

fn commands() -> Vec<Written> {
    let params = Params { max_orders: 7, max_lines: 9, ..Params::default() };
    let name = SkuName::new("tee-shirt").expect("a name");
    let adjust = AdjustStock { sku: SKU, delta: -5, reason: "broken".into(), reference: Some("note 7".into()), key: "k-1".into() };
    encoded(
        "command",
        vec![
            ("bootstrap", Command::Bootstrap(Bootstrap { params, secret: Secret([7; 16]) })),
            ("create sku", Command::CreateSku(CreateSku { name, stock: 1 << 40, settings: patch() })),
            ("patch sku", Command::PatchSku(PatchSku { sku: SKU, if_version: Version(3), settings: SettingsPatch::default() })),
            ("adjust stock", Command::AdjustStock(adjust)),
            ("set sale", Command::SetSale { sku: SKU, open: true }),
            ("open session", Command::OpenSession(OpenSession { node: NodeId(2), incarnation: Incarnation(300), attempt: Attempt(1) })),
            ("close session", Command::CloseSession { session: SessionId(70_000) }),
            ("batch", Command::Batch(Batch { session: SessionId(70_000), seq: Seq(251), requests: vec![] })),
            ("grant", Command::Grant(vec![Grant { sku: SKU, session: SessionId(4), units: 1_000 }])),
            ("set mode", Command::SetMode { skus: vec![SkuId(1), SKU], mode: Mode::Pooled }),
            ("tick", Command::Tick),
            ("raise level", Command::RaiseLevel { to: Level::L1_SHOPS }),
        ],
    )
}

/// One request of each kind, each encoded inside a batch, as the log stores it.
fn requests() -> Vec<Written> {
    let order =
        OrderRequest { caller: "shop".into(), key: "key-1".into(), buyer: "ann".into(), lines: lines(), confirm: true, apply_before: FAR };
    let content = Content { buyer: "ann".into(), lines: lines(), created: FAR, node: NodeId(3) };
    let bare = Transition { order: ORDER, content: None, apply_before: FAR };
    let full = Transition { content: Some(content), ..bare.clone() };
    let requests = vec![
        ("order", Request::Order(order)),
        ("confirm", Request::Confirm(full.clone())),
        ("release", Request::Release(bare.clone())),
        ("cancel", Request::Cancel(full)),
        ("extend", Request::Extend(bare)),
        ("return", Request::Return { sku: SKU, units: 1 << 33 }),
    ];
    let batch = |request| Command::Batch(Batch { session: SessionId(9), seq: Seq(1), requests: vec![request] });
    encoded("request", requests.into_iter().map(|(name, request)| (name, batch(request))).collect())
}

fn outcomes() -> Vec<Written> {
    let held = Status::Held { until: FAR, extended: true };
    let step = |status| Outcome::Transitioned(Transitioned { order: ORDER, status, changed: false });
    let outcomes = vec![
        Outcome::Accepted { order: ORDER, status: held },
        Outcome::Replayed { order: ORDER },
        step(Status::Confirmed),
        step(Status::Released),
        step(Status::Expired),
        step(Status::Cancelled),
        Outcome::Returned { sku: SKU, units: 7 },
        Outcome::Refused(Refusal::TooLate),
    ];
    let opened = SessionOpened::Opened {
        node: NodeId(2),
        incarnation: Incarnation(3),
        attempt: Attempt(4),
        session: SessionId(5),
        fresh: true,
        open: false,
    };
    let done = SkuDone { sku: SKU, version: Version(2), replayed: true, index: LogIndex(70_000) };
    [
        encoded("outcomes", vec![("of a batch", BatchOutcomes { index: LogIndex(70_000), stamp: FAR, outcomes })]),
        encoded("session", vec![("opened", opened), ("outdated", SessionOpened::Outdated), ("no member", SessionOpened::NotMember)]),
        encoded("sku", vec![("done", Ok::<_, SkuRefusal>(done)), ("refused", Err(SkuRefusal::Exists))]),
    ]
    .concat()
}

fn refusals() -> Vec<Written> {
    let refusals = vec![
        Refusal::KeyReused,
        Refusal::TooLate,
        Refusal::Capacity { of_buyer: true },
        Refusal::UnknownSku { sku: SKU },
        Refusal::NotOpen { sku: SKU, opens_at: FAR },
        Refusal::Closed { sku: SKU },
        Refusal::BuyerLimit { sku: SKU, limit: 4, bought: 300 },
        Refusal::Refilling { sku: SKU },
        Refusal::InsufficientStock { sku: SKU, available: 3 },
        Refusal::SoldOut { sku: SKU, is_final: true },
        Refusal::UnknownOrder,
        Refusal::OrderState { status: Status::Released },
        Refusal::HoldExpired { refund_required: true },
    ];
    let of_skus = vec![
        SkuRefusal::NotBootstrapped,
        SkuRefusal::Exists,
        SkuRefusal::Unknown,
        SkuRefusal::OutOfBounds,
        SkuRefusal::VersionStale { version: Version(300) },
        SkuRefusal::KeyReused,
        SkuRefusal::AdjustmentRefused { takeable: 70_000 },
        SkuRefusal::Capacity,
    ];
    encoded("refusals", vec![("of requests", refusals)]).into_iter().chain(encoded("refusals", vec![("of SKUs", of_skus)])).collect()
}

pub(crate) fn order() -> Order {
    Order { at: ORDER, buyer: "ann".into(), lines: lines(), created: FAR, node: NodeId(3), key: KeyHash(u128::MAX / 3), previous: None }
}

fn events() -> Vec<Written> {
    let order = Order { previous: Some(OrderRef { index: LogIndex(7), position: 1 }), ..order() };
    let first = Order { previous: None, key: KeyHash(9), ..order.clone() };
    let held = Status::Held { until: FAR, extended: false };
    let adjusted = EventKind::Adjusted { sku: SKU, delta: -7, stock: 1 << 40, reason: "broken".into(), reference: Some("note 7".into()) };
    let kinds = vec![
        ("accepted", EventKind::Accepted { order: order.clone(), status: held }),
        ("accepted first", EventKind::Accepted { order: first, status: Status::Confirmed }),
        ("changed", EventKind::Changed { order: ORDER, status: Status::Expired, content: Some(order) }),
        ("changed without content", EventKind::Changed { order: ORDER, status: Status::Cancelled, content: None }),
        ("adjusted", adjusted),
        ("sold out", EventKind::SoldOut { sku: SKU }),
        ("back in stock", EventKind::BackInStock { sku: SKU }),
        ("buyer forgotten", EventKind::BuyerForgotten { buyer: BuyerHash(u128::MAX / 5), latest: ORDER }),
    ];
    written_events(kinds)
}

pub(crate) fn written_events(kinds: Vec<(&str, EventKind)>) -> Vec<Written> {
    let write = |(name, kind): (&str, EventKind)| {
        let mut bytes = Vec::new();
        codec::encode_event_onto(&Event { position: 300, kind }, &mut bytes);
        line(&format!("event {name}"), bytes)
    };
    kinds.into_iter().map(write).collect()
}

/// The encodings of this crate's types that other crates store, and of the reports that nodes send each other.
fn rest() -> Vec<Written> {
    let demand = SkuDemand { sku: SKU, per_second: 1_000, provisional: 7, wanted: 70_000 };
    let report = Report { node: NodeId(2), session: Some(SessionId(4)), applied: LogIndex(70_000), draining: true, demands: vec![demand] };
    let entry = codec::stamp_entry(FAR, &codec::encode(&Command::Tick)).to_vec();
    [
        vec![line("entry", entry)],
        encoded("status", vec![("with its stamp", StatusAt { status: Status::Confirmed, since: FAR })]),
        encoded("report", vec![("of a node", report)]),
    ]
    .concat()
}
