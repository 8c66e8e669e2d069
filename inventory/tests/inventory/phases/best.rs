//! Waiting for the best that is left, in sales of any size, and the forecast of a draw.

use holdfast_inventory::*;

use super::{OPENING, drawn_at, got, join, operate, queue, schedule, setting, shoes, until};

#[test]
pub(super) fn a_place_gets_the_best_that_is_left_of_the_ranking() {
    let (mut venue, [shoe, small, large]) = shoes(2);
    let laces = venue.create("laces", 9, &[SkuOption::InSale(Some(shoe))]).unwrap();
    let ranked = MoreTerms { ranking: vec![large, small], ..MoreTerms::default() };
    let line = operate(&mut venue, shoe, None, setting(LineOrder::Arrival, ranked)).unwrap();
    let places =
        [("ann", 1), ("bob", 2), ("cas", 2), ("dee", 1)].map(|(buyer, units)| join(&mut venue, line, buyer, units, &[shoe]).unwrap());
    assert_eq!(places.map(|place| got(&venue, place)), [Some(large), Some(small), None, Some(large)], "the best");
    venue.restart();
    let best = venue.state().board(line).unwrap().best[0];
    assert_eq!(best, ChoiceBoard { sku: shoe, waiting: 1, available: 0, held: 4, is_final: false, served_to: Some(Rank(3)) });
    venue.choose(places[2], &[shoe, laces]).unwrap();
    assert_eq!(got(&venue, places[2]), Some(laces));
}

#[test]
fn the_largest_sale_has_a_line_and_each_of_its_goods_can_be_chosen() {
    let (mut venue, [shoe, ..]) = shoes(0);
    venue.set_stock(venue.count(shoe, 1_000)).unwrap();
    let line = operate(&mut venue, shoe, None, queue()).unwrap();
    for size in 2..MAX_SALE_SKUS {
        venue.create(&format!("size-{size}"), 0, &[SkuOption::InSale(Some(shoe))]).unwrap();
    }
    let goods = venue.state().skus_under(shoe);
    let places: Vec<_> = goods.iter().map(|size| join(&mut venue, line, &size.to_string(), 2, &[*size]).unwrap()).collect();
    let any = join(&mut venue, line, "any", 1, &[shoe]).unwrap();
    // One unit sends the front past all pairs, which are set aside.
    venue.set_stock(venue.count(goods[200], 1)).unwrap();
    venue.restart();
    venue.set_stock(venue.count(goods[255], 2)).unwrap();
    venue.restart();
    assert_eq!([any, places[255], places[200]].map(|place| got(&venue, place)), [Some(goods[200]), Some(goods[255]), None]);
}

#[test]
fn the_forecast_names_the_first_rank_that_misses_each_choice() {
    let (mut venue, [shoe, small, large]) = shoes(20);
    schedule(&mut venue, shoe, OPENING, Vec::new());
    let line = operate(&mut venue, shoe, None, setting(drawn_at(2_000), MoreTerms::default())).unwrap();
    let wishes = [small, shoe, large].into_iter().cycle().zip((1..=4).cycle()).zip(0..40);
    let places: Vec<_> =
        wishes.map(|((choice, units), buyer)| (join(&mut venue, line, &buyer.to_string(), units, &[choice]).unwrap(), choice)).collect();
    assert!(venue.state().forecast(line).is_none());
    until(&mut venue, 2_000);
    let (cutoffs, turns) = (venue.state().forecast(line).unwrap().cutoffs(), venue.state().turns(line).unwrap());
    until(&mut venue, OPENING);
    for choice in [small, shoe, large] {
        let losers = places.iter().filter(|(place, own)| *own == choice && got(&venue, *place).is_none());
        assert_eq!(losers.map(|(place, _)| turns.rank(place.in_line())).min(), Some(cutoffs[&choice]));
    }
}
