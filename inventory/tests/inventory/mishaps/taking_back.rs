//! Tests that an imported order is taken back once, with exactly the stock that it has brought.

use holdfast_inventory::*;

use super::{imported, shoes};
use crate::changes::{adding, house, paid, seated};
use crate::seats::Venue;

impl Venue {
    /// The request of a node that has read the order just now.
    pub(crate) fn taking_back(&self, order: OrderRef, id: u8, units: &[(SkuId, u32)], seats: &[Seated]) -> Request<'static> {
        let units = units.iter().map(|&(sku, units)| OrderLine { sku, units }).collect();
        let back = TakeBack { import: KeyHash(id.into()), units, seats: seats.into() };
        let read = OrderOption::Forgotten { read_at: self.state().last_index(), status: self.statuses[&order] };
        adding(adding(self.step(order, Request::Cancel), read), OrderOption::TakeBack(back.into()))
    }
}

pub(crate) fn of_hall(map: SkuId, seats: &[u32]) -> [Seated; 1] {
    [Seated { sku: map, map, journey: Journey::HALL, seats: seats.iter().copied().map(Seat).collect() }]
}

#[test]
fn brought_units_leave_without_reaching_the_line_and_the_id_is_free_once() {
    let (venue, [shoe, small, large]) = shoes(0);
    let mut venue = venue.with_remedies();
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "bob", (small, 1), true);
    let wrong = venue.buy(paid("ann", &[(small, 2)]).with(imported(1, true))).unwrap();
    let request = venue.taking_back(wrong, 1, &[(shoe, 2), (small, 2)], &[]);
    venue.attempt(request.clone()).unwrap();
    venue.restart();
    assert_eq!((venue.numbers(small), venue.numbers(shoe)), ([0; 4], [100, 100, 0, 0]), "the stock from before");
    assert_eq!((venue.offer(place), venue.bought("ann", shoe)), (None, 0));
    let right = venue.buy(paid("ann", &[(large, 1)]).with(imported(1, true))).unwrap();
    venue.attempt(request).unwrap();
    assert_eq!((venue.events.len(), venue.state().imported(KeyHash(1))), (0, Some(right)), "a late repeat");
}

#[test]
fn only_the_seats_that_were_blocked_are_blocked_again_at_any_age() {
    let (venue, hall) = Venue::hall(&[4], &[]);
    let mut venue = venue.with_remedies();
    venue.block(hall, &[1], true).unwrap();
    let order = venue.buy(house("ann", hall, &[1, 2]).with(imported(1, true))).unwrap();
    venue.forget_all();
    venue.attempt(venue.taking_back(order, 1, &[], &of_hall(hall, &[1]))).unwrap();
    assert_eq!((&*venue.picture(hall, 0), venue.numbers(hall)), (".x..", [3, 3, 0, 0]));
}

#[test]
fn a_cancelled_order_is_read_again_and_takes_no_seat_from_another() {
    let (venue, hall) = Venue::hall(&[2], &[]);
    let mut venue = venue.with_remedies();
    venue.block(hall, &[1], true).unwrap();
    let order = venue.buy(house("ann", hall, &[1]).with(imported(1, true))).unwrap();
    let request = |venue: &Venue| venue.taking_back(order, 1, &[], &of_hall(hall, &[1]));
    let early = request(&venue);
    venue.take_step(order, Request::Cancel).unwrap();
    assert_eq!(venue.attempt(early), Err(Refusal::OrderChanged));
    let other = venue.buy(seated("bob", hall, &[1])).unwrap();
    assert!(matches!(venue.attempt(request(&venue)), Err(Refusal::Seats { .. })));
    assert_eq!(venue.attempt(venue.taking_back(other, 1, &[], &[])), Err(Refusal::OrderState { status: Status::Confirmed }));
    venue.take_step(other, Request::Cancel).unwrap();
    venue.attempt(request(&venue)).unwrap();
    assert_eq!((&*venue.picture(hall, 0), venue.state().imported(KeyHash(1))), (".x", None));
}

#[test]
fn a_request_below_its_level_or_with_impossible_stock_changes_nothing() {
    let (mut venue, cap) = Venue::caps(1);
    venue.apply(Command::RaiseLevel { to: Level::L13_JOURNALS });
    let order = venue.buy(paid("ann", &[(cap, 2)]).with(imported(1, true))).unwrap();
    assert_eq!(venue.attempt(venue.taking_back(order, 1, &[(cap, 2)], &[])), Err(Refusal::UnknownOrder));
    let mut venue = venue.with_remedies();
    assert_eq!(venue.attempt(venue.taking_back(order, 1, &[(cap, 2), (cap, 2)], &[])), Err(Refusal::UnknownOrder));
    assert_eq!(venue.attempt(venue.taking_back(order, 1, &[(cap, 4)], &[])), Err(Refusal::MoreThanLeft { sku: cap, left: 3 }));
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let tests: [Catch<Planted>; 1] =
        [(Planted::TakeBackKeepsUnits, brought_units_leave_without_reaching_the_line_and_the_id_is_free_once, "the stock from before")];
    assert_eq!(not_caught(plant, &tests), []);
}
