//! Pins the bytes that clusters write from [`Level::L4_LINES`] on, and the digests of a fixed sequence of entries that continues
//! `access::run`.

use holdfast_inventory::*;

use super::run::{self, Run};
use super::values::{SKU, encoded, written_events};
use super::{Line as Written, access, line};

const PLACE: PlaceRef = PlaceRef { sku: SKU, ticket: Ticket(70_000) };
const FOREVER: Stamp = Stamp(u64::MAX);

pub(crate) fn all() -> Vec<Written> {
    let lined = run();
    [commands(), results(), proof(), run::parts("lined ", &lined.state), run::digests("lined ", lined)].concat()
}

fn set(sku: SkuId, order: LineOrder) -> Command<'static> {
    let terms = LineTerms { order, offer_ttl: Some(Millis(60_000)), per_second: Some(300), max_quantity: 16, max_places: 70_000 };
    Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) })
}

fn by_lot(at: u64) -> LineOrder {
    LineOrder::Draw { at: Stamp(at), beacon: Some("lottery".into()) }
}

fn draw(sku: SkuId) -> Command<'static> {
    Command::Line(LineCommand::Draw { sku, number: "4 8 15".into() })
}

fn join(sku: SkuId, buyer: &'static str, quantity: u32) -> Request<'static> {
    Request::Join(Join { sku, buyer: buyer.into(), quantity, confirm: quantity == 2, apply_before: FOREVER })
}

fn commands() -> Vec<Written> {
    let requests = vec![join(SKU, "ann", 2), Request::Leave { place: PLACE, apply_before: FOREVER }];
    let commands = vec![
        ("set line of arrival", set(SKU, LineOrder::Arrival)),
        ("set line with a draw", set(SKU, by_lot(1 << 42))),
        ("draw line by", draw(SKU).by(Some(Who::anyone()))),
        ("end line", Command::Line(LineCommand::End { sku: SKU })),
        ("join and leave", Command::Batch(Batch { session: SessionId(4), seq: Seq(300), requests })),
    ];
    encoded("command", commands)
}

fn results() -> Vec<Written> {
    let of_places = vec![
        Refusal::InLine { sku: SKU, waiting: 70_000 },
        Refusal::NoLine { sku: SKU },
        Refusal::LineFull { sku: SKU },
        Refusal::TooManyUnits { sku: SKU, most: 16 },
        Refusal::OtherPlace { place: PLACE },
        Refusal::UnknownPlace,
        Refusal::PlaceServed { place: PLACE },
    ];
    let of_lines = vec![
        SkuRefusal::NoLine,
        SkuRefusal::LineFixed,
        SkuRefusal::NoBeacon,
        SkuRefusal::DrawEarly { at: Stamp(300) },
        SkuRefusal::DrawPast,
    ];
    let served = EventKind::Served { place: PLACE, order: OrderRef { index: LogIndex(70_000), position: 299 }, buyer: "ann".into() };
    [
        encoded("outcome", vec![("placed", Outcome::Placed { place: PLACE, changed: true })]),
        encoded("refusals", vec![("of places", of_places)]),
        encoded("refusals", vec![("of lines", of_lines)]),
        written_events(vec![("served", served), ("drawn", EventKind::Drawn { sku: SKU, count: 70_000, seed: [9; 32] })]),
    ]
    .concat()
}

/// The values of a draw that must never change, because buyers keep them or other programs recompute them.
fn proof() -> Vec<Written> {
    let receipt = Hashes::new(Secret([5; 16])).receipt(PLACE, "ann");
    let roll = next_roll(&EMPTY_ROLL, receipt);
    let seed = draw_seed(&[8; 32], &roll, "4 8 15");
    let shuffle = Shuffle::new(seed, 10_000_000);
    vec![
        line("place id", seal_place(&Secret([5; 16]), PLACE, "ann").into_bytes()),
        line("draw receipt", receipt.0.into()),
        line("draw roll", roll.into()),
        line("draw commitment", draw_commitment(&[8; 32]).into()),
        line("draw seed", seed.into()),
        line("draw first tickets", (0..8).flat_map(|rank| shuffle.ticket(Rank(rank)).0.to_be_bytes()).collect()),
    ]
}

/// Continues `access::run`. The final state has a place of each status, and a waiting line that has ended.
pub(crate) fn run() -> Run {
    let mut run = access::run();
    run.digests.clear();
    let by = |command: Command<'static>| command.by(Some(Who::anyone()));
    let (sku, node) = (SkuId(run.state.sku_numbers()), run.state.sellers()[0]);
    let leave = |ticket| Request::Leave { place: PlaceRef { sku, ticket: Ticket(ticket) }, apply_before: FOREVER };
    run.command(Command::RaiseLevel { to: Level::L4_LINES });
    run.command(Command::OpenSession(OpenSession { node, incarnation: Incarnation(9), attempt: Attempt(1) }));
    run.command(Command::CreateSku(CreateSku { name: SkuName::new("cap").expect("a name"), stock: 3, settings: SettingsPatch::default() }));
    run.command(by(set(sku, by_lot(run.clock + 300))));
    run.batch(node.0, vec![join(sku, "ann", 1), join(sku, "bob", 16), join(sku, "cleo", 1), join(sku, "dora", 2), leave(2)]);
    run.batch(node.0, vec![join(sku, "eve", 1), join(sku, "finn", 3), join(sku, "gus", 1), leave(6)]);
    let settings = SettingsPatch { per_buyer_limit: Some(Some(1)), ..SettingsPatch::default() };
    run.command(Command::PatchSku(PatchSku { sku, if_version: Version(1), settings }));
    run.command(by(draw(sku)));
    run.command(by(set(SkuId(0), LineOrder::Arrival)));
    run.command(by(Command::Line(LineCommand::End { sku: SkuId(0) })));
    let statuses: Vec<_> =
        (0..7).filter_map(|ticket| run.state.place(PlaceRef { sku, ticket: Ticket(ticket) })).map(|place| place.status).collect();
    assert_eq!(format!("{statuses:?}"), "[Served, Aside, Gone, OverLimit, Served, Waiting, Left]");
    run
}

/// Raising the cluster to the level of waiting lines must change nothing in a snapshot but the level itself, as long as no line exists. The
/// fixture already pins the snapshots of the lower levels.
#[test]
fn without_a_line_the_level_changes_no_record() {
    let [before, raised] = [Level::L3_ACCESS, Level::L4_LINES].map(|to| {
        let mut run = access::run();
        let node = run.state.sellers()[0];
        run.command(Command::RaiseLevel { to });
        run.command(Command::OpenSession(OpenSession { node, incarnation: Incarnation(9), attempt: Attempt(1) }));
        run.batch(node.0, vec![Request::Order(run::ask("hal", "k", &[(SkuId(0), 1)], false))]);
        run::parts("", &run.state)
    });
    assert_eq!(before.len(), raised.len());
    // Skip the two snapshot parts that must differ: the first has the digest, which covers the level, and the third has the level.
    assert_eq!((&before[1], &before[3..]), (&raised[1], &raised[3..]));
}
