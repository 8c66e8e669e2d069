//! Tests the counts of what changes a draw after its freeze.

use holdfast_inventory::DrawChange::{Halts, Hours, Items, Limits, Presales, Removals, Returns, Stock, Units};
use holdfast_inventory::*;

use super::{passing, shoes};
use crate::changes::{adding, paid};
use crate::seats::Venue;

const SHOE: SkuId = SkuId(0);
const SMALL: SkuId = SkuId(1);
const LARGE: SkuId = SkuId(2);

/// Three buyers want the last small pair. Also returns the order that has the other one.
fn frozen(level: Level) -> (Venue, [PlaceRef; 3], OrderRef) {
    let (mut venue, _) = shoes(2);
    venue.apply(Command::RaiseLevel { to: level });
    let reserved = venue.buy(paid("guest", &[(SMALL, 1)])).unwrap();
    venue.set(SHOE, SettingsPatch { opens_at: Some(Some(Stamp(9))), ..SettingsPatch::default() });
    venue.open_line(SHOE, LineOrder::Draw { at: Stamp(2_000), beacon: Some("lotto".into()) }, None);
    let places = ["ann", "bob", "cas"].map(|buyer| venue.join(SHOE, buyer, (SMALL, 1), true));
    venue.set_limit(SHOE, 5);
    assert_eq!(changes(&venue), None);
    venue.pass(2_000);
    (venue, places, reserved)
}

fn changes(venue: &Venue) -> Option<Vec<(DrawChange, u64)>> {
    venue.state().board(SHOE).unwrap().changes.map(|all| all.into_iter().collect())
}

#[test]
fn each_change_counts_as_its_kind_even_if_it_is_set_back() {
    type Change = fn(&mut Venue, bool);
    let cases: [(DrawChange, Change); 10] = [
        (Hours, |venue, on| venue.set(SMALL, SettingsPatch { closes_at: Some(on.then_some(Stamp(99))), ..SettingsPatch::default() })),
        (Stock, |venue, on| _ = venue.set_stock(venue.count(LARGE, 2 + u64::from(on))).unwrap()),
        (Items, |venue, on| _ = venue.create(&on.to_string(), 1, &[SkuOption::InSale(Some(SHOE))]).unwrap()),
        (Limits, |venue, on| venue.set_limit(SHOE, 5 - u32::from(on))),
        (Limits, |venue, on| venue.open_line(SHOE, venue.state().board(SHOE).unwrap().terms.order, on.then_some(1))),
        (Halts, |venue, on| venue.set_sale(SMALL, !on)),
        (Halts, |venue, on| venue.halt(SHOE, if on { HaltChange::Pause } else { HaltChange::Resume }).unwrap()),
        (Removals, |venue, on| venue.bar(&[PlaceRef { sku: SHOE, ticket: Ticket(on.into()) }], false)),
        (Units, |venue, _| _ = venue.buy(paid("friend", &[(LARGE, 1)]).with(passing(Passes::LINE))).unwrap()),
        (Presales, |venue, on| {
            let ended = Presale { name: "fans".into(), opens_at: Stamp(1), closes_at: None, up_to: None, per_buyer_limit: None };
            venue.change(SHOE, SkuOption::Presales(on.then_some(ended).into_iter().collect())).unwrap();
        }),
    ];
    for (kind, change) in cases {
        let (mut venue, ..) = frozen(Level::L14_REMEDIES);
        change(&mut venue, true);
        venue.restart();
        change(&mut venue, false);
        assert_eq!(changes(&venue), Some(vec![(kind, 2)]));
    }
}

#[test]
fn what_buyers_do_counts_nothing_but_the_same_by_staff_does() {
    for is_staff in [false, true] {
        let (mut venue, places, reserved) = frozen(Level::L14_REMEDIES);
        let by = OrderOption::By(if is_staff { Author::Operator(Who::new("olga.1")) } else { Author::Buyer });
        venue.operate(Command::Line(LineCommand::Draw { sku: SHOE, number: "7".into() })).unwrap();
        venue.join(SHOE, "late", (SMALL, 1), true);
        venue.set(SHOE, SettingsPatch { title: Some(Some("Runner".into())), ..SettingsPatch::default() });
        let (won, buyer) = places.into_iter().zip(["ann", "bob", "cas"]).find_map(|(at, buyer)| Some((venue.offer(at)?, buyer))).unwrap();
        let exchange = paid(buyer, &[(LARGE, 1)]);
        venue.replace(won, if is_staff { exchange.with(by.clone()) } else { exchange }).unwrap();
        venue.batch(vec![adding(venue.step(reserved, Request::Cancel), by)]);
        assert_eq!(venue.state().board(SHOE).unwrap().served, 3);
        assert_eq!(changes(&venue), Some(if is_staff { vec![(Units, 1), (Returns, 1)] } else { vec![] }));
    }
}

#[test]
fn the_counts_begin_with_the_raise_and_outlast_a_restore() {
    let (mut venue, ..) = frozen(Level::L13_JOURNALS);
    venue.set_limit(SHOE, 4);
    assert_eq!(changes(&venue), None);
    let mut venue = venue.with_remedies();
    venue.restart();
    venue.set_limit(SHOE, 3);
    assert_eq!(changes(&venue), Some(vec![(Limits, 1)]));
    venue.world.restore(true);
    assert_eq!(changes(&venue), Some(vec![(Limits, 1)]));
}

#[test]
fn a_number_that_waits_for_an_item_to_open_or_close_counts() {
    let at = Some(Some(Stamp(9_000)));
    for patch in [SettingsPatch { opens_at: at, ..SettingsPatch::default() }, SettingsPatch { closes_at: at, ..SettingsPatch::default() }] {
        for (delay, expected) in [(1, vec![]), (9_000, vec![(Hours, 1)])] {
            let (mut venue, ..) = frozen(Level::L13_JOURNALS);
            venue.set(LARGE, patch.clone());
            let mut venue = venue.with_remedies();
            venue.pass(delay);
            venue.operate(Command::Line(LineCommand::Draw { sku: SHOE, number: "7".into() })).unwrap();
            assert_eq!(changes(&venue), Some(expected));
        }
    }
}

#[test]
fn barring_a_buyer_who_could_come_back_counts() {
    let (mut venue, [place, ..], _) = frozen(Level::L14_REMEDIES);
    venue.batch(vec![Request::Leave { place, apply_before: Stamp(u64::MAX) }]);
    venue.bar(&[place], false);
    assert_eq!(changes(&venue), Some(vec![(Removals, 1)]));
}

/// Other hashes of the same terms would count as a change in every stored draw.
#[test]
fn the_hashes_of_the_terms_stay() {
    let (mut venue, ..) = frozen(Level::L14_REMEDIES);
    venue.set_sale(SMALL, false);
    assert_eq!(format!("{:x}", venue.state().digest()), "eba02d9f6159d3775561a7aa68d86e97");
}
