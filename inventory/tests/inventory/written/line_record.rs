//! Pins the bytes that clusters write for waiting lines from [`Level::L6_SAFEGUARDS`] on, and the digests of a fixed sequence of entries
//! that continues `lines::run`.

use holdfast_inventory::*;

use super::run::{self, Run};
use super::values::{SKU, encoded};
use super::{Line as Written, hex, lines};
use crate::world::through_bytes;

const FIXTURE: &str = include_str!("../../fixtures/line_record.txt");
const PLACE: PlaceRef = PlaceRef { sku: SKU, ticket: Ticket(70_000) };
const FOREVER: Stamp = Stamp(u64::MAX);
const FORMATS: [BeaconFormat; 4] = [BeaconFormat::Ascending(3), BeaconFormat::Decimal(2), BeaconFormat::Digits(300), BeaconFormat::Hex(64)];

fn set(sku: SkuId, at: u64, format: BeaconFormat) -> Command<'static> {
    let order = LineOrder::DrawWithFormat { at: Stamp(at), beacon: "lottery".into(), format };
    let terms = LineTerms { order, offer_ttl: Some(Millis(60_000)), per_second: None, max_quantity: 2, max_places: 70_000 };
    Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) }).by(Some(Who::anyone()))
}

fn change(place: PlaceRef, change: PlaceChange) -> Request<'static> {
    Request::ChangePlace(ChangePlace { place, change, apply_before: FOREVER })
}

fn values() -> Vec<Written> {
    let requests = vec![change(PLACE, PlaceChange::Remove), change(PLACE, PlaceChange::Lower(2))];
    let batch = Command::Batch(Batch { session: SessionId(4), seq: Seq(300), requests });
    let of_places = vec![Refusal::TicketsUsed { sku: SKU, most: 100 }, Refusal::PlaceOver { place: PLACE }];
    let mut of_lines = vec![
        SkuRefusal::BuyersWait { waiting: 70_000 },
        SkuRefusal::DrawAfterClose { draw_at: Stamp(301), closes_at: Stamp(300) },
        SkuRefusal::OfferShortened,
    ];
    of_lines.extend(FORMATS.map(|format| SkuRefusal::Misspelled { format }));
    [
        encoded("command", vec![("set line with a format", set(SKU, 1 << 42, FORMATS[0])), ("remove and lower", batch)]),
        encoded("refusals", vec![("of changed places", of_places)]),
        encoded("refusals", vec![("of guarded lines", of_lines)]),
    ]
    .concat()
}

/// Continues `lines::run`. The final state has recorded fates of offers and of places, caused by a buyer, a shop and an operator, and a
/// buyer's name of the maximum length.
fn run() -> Run {
    let mut run = lines::run();
    run.digests.clear();
    let (sku, node) = (SkuId(run.state.sku_numbers()), run.state.sellers()[0]);
    let place = |ticket| PlaceRef { sku, ticket: Ticket(ticket) };
    let by = |request: Request<'static>, author| request.with(OrderOption::By(author).into());
    let buyers = ["ann", "bob", "cleo", "dora", "eve", "finn", &"g".repeat(MAX_BUYER_BYTES)].map(str::to_owned);
    let join =
        |buyer: String| Request::Join(Join { sku, confirm: buyer == "finn", buyer: buyer.into(), quantity: 2, apply_before: FOREVER });
    run.command(Command::RaiseLevel { to: Level::L6_SAFEGUARDS });
    run.command(Command::CreateSku(CreateSku { name: SkuName::new("hat").expect("a name"), stock: 9, settings: SettingsPatch::default() }));
    run.command(set(sku, run.clock + 300, FORMATS[0]));
    run.batch(node.0, buyers.map(join).into());
    let leave = by(Request::Leave { place: place(0), apply_before: FOREVER }, Author::Buyer);
    let remove = by(change(place(1), PlaceChange::Remove), Author::Operator(Who::new("olga.1")));
    run.batch(node.0, vec![leave, remove, change(place(2), PlaceChange::Lower(1))]);
    let bytes = br#"{"refused_buyers":["dora"]}"#.into();
    run.command(
        SetPolicy { if_version: run.state.policy().version, bytes, action: AuditAction::new("access refuse", "dora", "") }
            .by(Who::anyone()),
    );
    run.command(Command::Line(LineCommand::Draw { sku, number: "4 8 15".into() }));
    let order = run.state.place(place(4)).and_then(|place| place.order).expect("served");
    run.batch(node.0, vec![Request::Release(Transition { order, content: None, apply_before: FOREVER })]);
    let fates: Vec<_> = (0..7).filter_map(|ticket| run.state.place(place(ticket))?.mark.fate).collect();
    assert_eq!(format!("{fates:?}"), "[Left, Removed, Held, Refused, Returned, Paid, Held]");
    run
}

#[test]
fn changes_of_places_and_the_record_are_written_as_they_always_were() {
    let run = run();
    assert!(through_bytes(&run.state).snapshot().eq(run.state.snapshot()));
    let of_lines = run::parts("", &run.state).into_iter().filter(|(name, _)| name.ends_with("of kind 17"));
    let written = values().into_iter().chain(of_lines.map(|(_, bytes)| ("part".into(), bytes))).chain(run::digests("", run));
    let written: Vec<String> = written.map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(FIXTURE.lines()), "written is:\n{}", written.join("\n"));
}
