//! Pins the bytes of halts, removals and entered orders, by comparing them with `fixtures/mishaps.txt`.

use holdfast_inventory::*;

use super::{Line as Written, hex, run};
use crate::changes::{cart, paid};
use crate::mishaps::{imported, shoes};
use crate::seats::Venue;
use crate::world::through_bytes;

const FIXTURE: &str = include_str!("../../fixtures/mishaps.txt");

fn all() -> Vec<Written> {
    let (mut venue, [shoe, small, large]) = shoes(1);
    let commands = [
        OperatorCommand::Halt { sku: shoe, change: HaltChange::CallOff },
        OperatorCommand::Postpone { sku: shoe, opens_at: Stamp(9_000), if_version: Some(Version(2)) },
        OperatorCommand::Bar { sku: shoe, tickets: vec![Ticket(3)], undo: true },
    ];
    let mut written = vec![("commands".into(), codec::encode(&commands))];
    let mut note = |name: &str, venue: &Venue| {
        written.push((format!("events of {name}"), codec::encode(&venue.events)));
        written.push((format!("digest after {name}"), venue.state().digest().to_be_bytes().to_vec()));
    };
    venue.buy(cart("ann", &[(small, 1)])).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let [place, _] = ["bot", "bob"].map(|buyer| venue.join(shoe, buyer, (small, 1), true));
    venue.bar(&[place], false);
    note("a removal", &venue);
    venue.buy(paid("cas", &[(large, 2)]).with(imported(1, true)).with(OrderOption::Payment("p1".into()))).unwrap();
    note("an import", &venue);
    for (sku, change) in [(small, HaltChange::Pause), (small, HaltChange::Resume), (large, HaltChange::CallOff), (shoe, HaltChange::Pause)]
    {
        venue.pass(100);
        venue.halt(sku, change).unwrap();
        note(&format!("{change:?} of {}", sku.0), &venue);
    }
    venue.postpone(shoe, Stamp(9_000)).unwrap();
    note("a postponement", &venue);
    (0..5).for_each(|_| venue.pass(2_000));
    note("a hash of the state", &venue);
    [written, run::parts("", &through_bytes(venue.state()))].concat()
}

#[test]
fn they_are_written_as_they_always_were() {
    let written: Vec<String> = all().into_iter().map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(FIXTURE.lines()), "written is:\n{}", written.join("\n"));
}

#[test]
fn so_is_what_the_state_remembers_of_remedies() {
    let (venue, [shoe, small, large]) = shoes(1);
    let mut venue = venue.with_remedies();
    venue.buy(paid("ann", &[(large, 1)]).with(imported(1, false))).unwrap();
    for open in [true, false] {
        venue.halt(shoe, HaltChange::CallOff).unwrap();
        venue.set_sale(shoe, open);
    }
    let open = OperatorCommand::Open { sku: shoe, key: Fingerprint(7) };
    venue.operate(Command::Operate(Box::new(open.clone()))).unwrap();
    venue.set_sale(shoe, false);
    venue.change(small, SkuOption::InSale(None)).unwrap();
    (0..5).for_each(|_| venue.pass(2_000));
    let all = [
        vec![("command and option".into(), codec::encode(&(open, OrderOption::InCallOff)))],
        run::parts("", &through_bytes(venue.state())),
    ]
    .concat();
    let written: Vec<String> = all.into_iter().map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(include_str!("../../fixtures/remedies.txt").lines()), "written is:\n{}", written.join("\n"));
}

#[test]
fn so_are_tags_notices_and_barred_winners() {
    let (venue, sku) = Venue::caps(1);
    let mut venue = venue.with_remedies();
    venue.open_line(sku, LineOrder::Arrival, None);
    let (tag, notice) = (OrderOption::Tag("farm".into()), OperatorCommand::SetNotice { sku, text: Some("soon".into()) });
    let mut all = vec![("command and option".into(), codec::encode(&(&notice, &tag)))];
    let join = Join { sku, buyer: "bot".into(), quantity: 1, confirm: true, apply_before: Stamp(u64::MAX) };
    venue.batch(vec![Request::Join(join).with(tag.into())]);
    venue.bar(&[PlaceRef { sku, ticket: Ticket(0) }], false);
    venue.operate(Command::Operate(Box::new(notice))).unwrap();
    all.extend(run::parts("", &through_bytes(venue.state())));
    let written: Vec<String> = all.into_iter().map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(include_str!("../../fixtures/tags.txt").lines()), "written is:\n{}", written.join("\n"));
}

#[test]
fn so_are_the_decisions_of_call_offs() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(1);
    venue.apply(Command::RaiseLevel { to: Level::L16_DEFAULTS });
    let order = venue.buy(paid("ann", &[(small, 1), (large, 1)])).unwrap();
    venue.halt(shoe, HaltChange::CallOff).unwrap();
    let decide =
        |whole_orders| OperatorCommand::DecideCallOff { sku: shoe, decision: Decision::Refund { spared: vec![large], whole_orders } };
    let give_up = |decided, obstacle, order| OperatorCommand::NoteCallOffStuck { decided, stuck: Stuck { obstacle, orders: vec![order] } };
    let decided = venue.operate(Command::Operate(Box::new(decide(false)))).unwrap().index;
    assert_eq!(venue.action(), "call-off decide shoe: orders=refund, spare=43");
    venue.apply(Command::Operate(Box::new(give_up(decided, Obstacle::Erased, order))));
    let (keep, index) = (OperatorCommand::DecideCallOff { sku: shoe, decision: Decision::Keep }, LogIndex(9));
    let commands = (keep, decide(true), give_up(index, Obstacle::Lost, OrderRef { index, position: 0 }), OrderOption::ForCallOff(index));
    let rulings = [Ruling::Keep, Ruling::Spare, Ruling::Refund, Ruling::RefundWhole];
    let mut all = vec![
        ("commands", codec::encode(&commands)),
        ("rulings and obstacles", codec::encode(&(rulings, [Obstacle::Erased, Obstacle::Lost, Obstacle::Refused]))),
        ("refusal", codec::encode(&SaleRefusal::NotCalledOff)),
    ];
    let parts = run::parts("", &through_bytes(venue.state())).into_iter();
    all.extend(parts.filter(|(name, _)| name.ends_with("kind 29")).map(|(_, bytes)| ("remedy", bytes)));
    let written: Vec<String> = all.into_iter().map(|(name, bytes)| format!("{name}: {}", hex(&bytes))).collect();
    assert!(written.iter().eq(include_str!("../../fixtures/call_offs.txt").lines()), "written is:\n{}", written.join("\n"));
}
