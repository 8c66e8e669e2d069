//! Pins the bytes that clusters write from [`Level::L1_SHOPS`] on: the new kinds of values, and the digests of a fixed sequence of entries
//! that continues `run::run`.

use holdfast_inventory::*;

use super::Line as Written;
use super::run::{self, Run, ask};
use super::values::{FAR, ORDER, SKU, encoded, lines, order, written_events};

const NEW: SkuId = SkuId(2);

pub(crate) fn all() -> Vec<Written> {
    let raised = run();
    [commands(), requests(), refusals(), events(), run::parts("raised ", &raised.state), run::digests("raised ", raised)].concat()
}

fn create(name: &str) -> CreateSku {
    let settings = SettingsPatch { hold_ttl: Some(Millis(100_000)), ..SettingsPatch::default() };
    CreateSku { name: SkuName::of_text(name).expect("a name"), stock: 500, settings }
}

fn commands() -> Vec<Written> {
    let more = MoreSettings { max_hold_ttl: Some(Some(Millis(3_600_000))) };
    let patch = PatchSku { sku: SKU, if_version: Version(3), settings: SettingsPatch::default() };
    encoded(
        "command",
        vec![
            ("create sku with more", Command::CreateSkuWith { create: create("Tee, größer"), more }),
            ("patch sku with more", Command::PatchSkuWith { patch, more: MoreSettings { max_hold_ttl: Some(None) } }),
            ("remove sku", Command::RemoveSku { sku: SKU, if_version: Some(Version(300)) }),
        ],
    )
}

fn part(order: OrderRef, buyer: &str, created: Stamp, had: OrderLines, returned: OrderLines) -> Box<Part<'static>> {
    let content = Content { buyer: buyer.to_owned().into(), lines: had, created, node: NodeId(1) };
    let step = Transition { order, content: Some(content), apply_before: Stamp(u64::MAX) };
    Box::new(Part { step, caller: "shop".into(), key: "return-1".into(), lines: returned })
}

fn own(order: OrderRequest<'static>, hold_ttl: u64) -> Request<'static> {
    Request::Order(order).with(OrderOptions::of_order(Some(Millis(hold_ttl)), Some("A-1"), Some("{\"gift\":true}")))
}

fn requests() -> Vec<Written> {
    let requests = vec![
        ("order with terms", own(ask("ann", "key-1", &[(SKU, 70_000)], false), 70_000)),
        ("release part", Request::ReleasePart(part(ORDER, "ann", FAR, lines(), lines()))),
        ("cancel part", Request::CancelPart(part(ORDER, "ann", FAR, lines(), lines()))),
    ];
    let batch = |request| Command::Batch(Batch { session: SessionId(9), seq: Seq(1), requests: vec![request] });
    encoded("request", requests.into_iter().map(|(name, request)| (name, batch(request))).collect())
}

fn refusals() -> Vec<Written> {
    let refusals =
        vec![Refusal::HoldTooLong { sku: SKU, most: Millis(70_000) }, Refusal::OrderChanged, Refusal::MoreThanLeft { sku: SKU, left: 300 }];
    let of_skus = vec![SkuRefusal::InUse { held: 300, confirmed: 70_000 }];
    [encoded("refusals", vec![("of requests of shops", refusals)]), encoded("refusals", vec![("of SKUs of shops", of_skus)])].concat()
}

fn events() -> Vec<Written> {
    let order = order();
    let reduced = |status, content| EventKind::Reduced { order: ORDER, returned: lines(), left: lines(), status, content };
    written_events(vec![
        ("noted", EventKind::Noted { order: ORDER, reference: Some("A-1".into()), metadata: None }),
        ("reduced", reduced(Status::Held { until: FAR, extended: false }, Some(order.into()))),
        ("reduced without content", reduced(Status::Confirmed, None)),
    ])
}

/// Continues `run::run` at `L1_SHOPS`. The final state has something of each kind that this level adds.
pub(crate) fn run() -> Run {
    let mut run = run::run();
    run.digests.clear();
    run.command(Command::RaiseLevel { to: Level::L1_SHOPS });
    run.command(Command::Tick);
    run.command(Command::create_sku(create("Tee, größer"), MoreSettings { max_hold_ttl: Some(Some(Millis(150_000))) }));
    run.command(Command::create_sku(create("gone"), MoreSettings::default()));
    run.command(Command::RemoveSku { sku: SkuId(3), if_version: Some(Version(1)) });
    let requests = vec![own(ask("dora", "k-20", &[(NEW, 5)], false), 150_000), Request::Order(ask("dora", "k-21", &[(NEW, 4)], true))];
    run.batch(1, requests);
    // The two orders are events 0 and 2 of the entry, because the first order's `Noted` event lies between them.
    let (held, bought, created) = (run.order_at(0), run.order_at(2), Stamp(run.clock));
    let units = |units| [OrderLine { sku: NEW, units }].into_iter().collect::<OrderLines>();
    run.batch(1, vec![Request::ReleasePart(part(held, "dora", created, units(5), units(2)))]);
    let mut cancelled = part(bought, "dora", created, units(4), units(1));
    cancelled.key = "return-2".into();
    run.batch(1, vec![Request::CancelPart(cancelled.clone()), Request::CancelPart(cancelled)]);
    (0..4).for_each(|_| run.command(Command::Tick));
    assert_eq!((run.state.gauges().part_keys, run.state.buyer_units(run.state.buyer_hash("dora"), NEW)), (2, 6));
    run
}
