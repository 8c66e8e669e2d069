//! Lines and draws that serve seats.

use holdfast_inventory::*;

use super::{Venue, stops};

fn set_line(venue: &mut Venue, sku: SkuId, order: LineOrder) -> Result<SkuDone, SkuRefusal> {
    let terms = LineTerms { order, offer_ttl: None, per_second: None, max_quantity: 4, max_places: 1_000 };
    venue.operate(Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) }))
}

fn join(sku: SkuId, buyer: &str, quantity: u32) -> Request<'static> {
    Request::Join(Join { sku, buyer: buyer.to_owned().into(), quantity, confirm: true, apply_before: Stamp(u64::MAX) })
}

fn place(venue: &Venue, sku: SkuId, ticket: u32) -> Place {
    venue.state().place(PlaceRef { sku, ticket: Ticket(ticket) }).unwrap()
}

#[test]
fn a_place_waits_until_its_seats_are_free_side_by_side() {
    let (mut venue, hall) = Venue::with(&[3, 2], &[]);
    venue.block(hall, &[1], true).unwrap();
    set_line(&mut venue, hall, LineOrder::Arrival).unwrap();
    venue.batch(vec![join(hall, "ann", 3), join(hall, "bob", 2)]);
    assert!(matches!(venue.events[2].kind, EventKind::Served { .. }));
    assert_eq!(venue.seats_of(place(&venue, hall, 1).order.unwrap()), [3, 4]);
    venue.take_step(place(&venue, hall, 1).order.unwrap(), Request::Cancel).unwrap();
    let (first, board) = (place(&venue, hall, 0), venue.state().board(hall).unwrap());
    assert_eq!((first.status, first.is_final, board.available, board.is_final), (PlaceStatus::Aside, true, 4, true));
    assert_eq!(venue.state().side_by_side(hall), Some(2));
    assert_eq!(venue.state().next_deadline(), None, "four scattered seats keep no line busy");
    venue.restart();
    venue.block(hall, &[1], false).unwrap();
    assert_eq!(venue.seats_of(place(&venue, hall, 0).order.unwrap()), [0, 1, 2]);
}

#[test]
fn a_draw_gives_the_best_choice_that_has_seats_side_by_side() {
    let mut venue = Venue::new();
    let tour = venue.create("tour", 99, &[SkuOption::IsSale]).unwrap();
    let [front, back] = [("front", &[1, 1, 1][..]), ("back", &[2])].map(|(name, rows)| {
        let plan = venue.add_plan(rows);
        venue.create(name, 0, &[plan, SkuOption::InSale(Some(tour))]).unwrap()
    });
    set_line(&mut venue, tour, LineOrder::Draw { at: Stamp(2_000), beacon: None }).unwrap();
    venue.batch(vec![join(tour, "ann", 2).with(OrderOption::Choices([front, back].into_iter().collect()).into())]);
    venue.expire_all();
    assert_eq!([front, back].map(|sku| venue.picture(sku, 0)), ["...", "SS"]);
}

#[test]
fn a_line_goes_on_in_the_next_entry_when_it_has_scanned_enough() {
    let (mut venue, hall) = Venue::with(&[33; 1_985], &[]);
    set_line(&mut venue, hall, LineOrder::Arrival).unwrap();
    venue.batch((0..300).map(|buyer| join(hall, &buyer.to_string(), 1)).collect());
    assert_eq!(venue.state().board(hall).unwrap().served as usize, MAX_SCAN_WORDS / 1_985);
    assert_eq!(venue.state().next_deadline(), Some(venue.state().clock()));
    venue.pass(0);
    assert_eq!(venue.state().board(hall).unwrap().served, 300);
}

#[test]
fn no_line_serves_a_train() {
    let (mut venue, train) = Venue::with(&[2], &[stops(1)]);
    let (day, refused) = (venue.create("day", 99, &[SkuOption::IsSale]).unwrap(), Err(SkuRefusal::Map(MapRefusal::LineOnTrain)));
    assert_eq!(set_line(&mut venue, train, LineOrder::Arrival), refused);
    venue.change(train, SkuOption::InSale(Some(day))).unwrap();
    assert_eq!(set_line(&mut venue, day, LineOrder::Arrival), refused);
    venue.change(train, SkuOption::InSale(None)).unwrap();
    set_line(&mut venue, day, LineOrder::Arrival).unwrap();
    assert_eq!(venue.change(train, SkuOption::InSale(Some(day))), refused);
}
