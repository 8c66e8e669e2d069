//! Tests how a waiting place changes: by new choices, and by orders that staff enter.

use holdfast_inventory::*;

use super::shoes;
use crate::changes::{cart, paid};
use crate::mishaps::{imported, passing};
use crate::seats::Venue;

#[test]
fn an_early_buyer_gets_other_goods_before_later_buyers() {
    let (mut venue, [shoe, small, large]) = shoes(1);
    venue.buy(paid("zoe", &[(small, 1)])).unwrap();
    let held = venue.buy(cart("yan", &[(large, 1)])).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let [ann, bob] = [("ann", small), ("bob", large)].map(|(buyer, size)| venue.join(shoe, buyer, (size, 1), true));
    assert_eq!([(); 2].map(|()| venue.choose(ann, &[large])), [Ok(true), Ok(false)]);
    venue.take_step(held, Request::Release).unwrap();
    assert_eq!([ann, bob].map(|place| venue.offer(place).is_some()), [true, false], "her rank");
    venue.restart();
    assert_eq!((venue.choose(ann, &[large]), venue.choose(ann, &[small])), (Ok(false), Err(Refusal::PlaceServed { place: ann })));
    assert_eq!((venue.state().board(shoe).unwrap().choices_changed, venue.state().place(ann).unwrap().mark.changed_by), (1, None));
}

#[test]
pub(super) fn only_goods_that_are_finally_sold_out_can_be_dropped() {
    let (mut venue, [shoe, small, large]) = shoes(1);
    let held = [small, large].map(|size| venue.buy(cart("zoe", &[(size, 1)])).unwrap());
    let cap = venue.create("cap", 1, &[]).unwrap();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "ann", (small, 1), true);
    for goods in [&[large][..], &[large, small]] {
        assert_eq!(venue.choose(place, goods), Err(Refusal::ChoiceStays { place, sku: small }));
    }
    assert!(matches!(venue.choose(place, &[small, cap]), Err(Refusal::NotAChoice { .. })));
    assert_eq!(venue.choose(place, &[small, large]), Ok(true));
    venue.take_step(held[0], Request::Confirm).unwrap();
    assert_eq!(venue.choose(place, &[large]), Ok(true));
}

#[test]
fn a_party_whose_four_choices_are_too_small_gets_what_is_left_as_a_smaller_one() {
    let (mut venue, [shoe, small, large]) = shoes(2);
    let [third, fourth] = ["44", "45"].map(|name| venue.create(name, 2, &[SkuOption::InSale(Some(shoe))]).unwrap());
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "ann", (small, 3), true);
    assert_eq!(venue.choose(place, &[small, large, third, fourth]), Ok(true));
    venue.pass(1_000);
    assert_eq!(wants(&venue, place), Some(3));
    let lower = Request::ChangePlace(ChangePlace { place, change: PlaceChange::Lower(2), apply_before: Stamp(u64::MAX) });
    assert_eq!(venue.batch(vec![lower])[0], Outcome::Placed { place, changed: true });
    venue.pass(1_000);
    assert!(venue.offer(place).is_some());
    assert_eq!(venue.state().sku(small).unwrap().confirmed, 2);
}

fn waiting(quantity: u32) -> (Venue, [SkuId; 3], PlaceRef) {
    let (mut venue, skus @ [shoe, small, _]) = shoes(9);
    venue.set_sale(shoe, false);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "ann", (small, quantity), true);
    (venue, skus, place)
}

fn wants(venue: &Venue, place: PlaceRef) -> Option<u32> {
    venue.state().place(place).filter(|place| place.status.is_waiting()).map(|place| place.quantity)
}

#[test]
fn an_entered_order_takes_only_its_own_units_and_gives_them_back_when_it_is_undone() {
    for (units, left) in [(1, Some(2)), (3, None)] {
        let (mut venue, [_, small, _], place) = waiting(3);
        let import = venue.buy(paid("ann", &[(small, units)]).with(imported(1, false))).unwrap();
        venue.restart();
        assert_eq!(wants(&venue, place), left);
        venue.ask(venue.taking_back(import, 1, &[], &[])).unwrap();
        assert_eq!(wants(&venue, place), Some(3));
        let sold = venue.buy(paid("ann", &[(small, units)]).with(passing(Passes::ALL))).unwrap();
        assert_eq!(wants(&venue, place), left);
        venue.take_step(sold, Request::Cancel).unwrap();
        assert_eq!(wants(&venue, place), Some(3));
    }
}

#[test]
fn an_order_that_says_so_settles_the_place_whole_with_any_goods() {
    let (mut venue, [_, _, large], place) = waiting(3);
    venue.buy(paid("ann", &[(large, 1)]).with(imported(1, false))).unwrap();
    assert_eq!(wants(&venue, place), Some(3));
    let order = venue.buy(paid("ann", &[(large, 1)]).with(imported(2, false)).with(OrderOption::SettlesPlace)).unwrap();
    venue.restart();
    assert_eq!((wants(&venue, place), venue.offer(place)), (None, Some(order)));
}
