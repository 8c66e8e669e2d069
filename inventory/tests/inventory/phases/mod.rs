//! Tests the lines of a sale's phases: those of presales, the choice of the best that is left, and the waiting list. `model` crosses them.

mod best;
mod list;
mod model;
mod presales;

use holdfast_inventory::*;

use crate::seats::Venue;

pub(crate) const FANS: Option<&str> = Some("fans");
const NEVER: Stamp = Stamp(u64::MAX);
const OPENING: u64 = 9_000;

/// A sale with two sizes of `pairs` units each.
fn shoes(pairs: u64) -> (Venue, [SkuId; 3]) {
    let (mut venue, skus) = Venue::shoes(pairs);
    venue.apply(Command::RaiseLevel { to: Level::L16_DEFAULTS });
    (venue, skus)
}

/// The same, but it opens at [`OPENING`], and the presale `fans` runs from 2,000 to 5,000.
pub(crate) fn tour(pairs: u64, up_to: Option<u64>) -> (Venue, [SkuId; 3]) {
    let (mut venue, skus) = shoes(pairs);
    schedule(&mut venue, skus[0], OPENING, vec![Presale { up_to, ..presale("fans", 2_000, 5_000) }]);
    (venue, skus)
}

fn presale(name: &str, opens_at: u64, closes_at: u64) -> Presale {
    Presale { name: name.into(), opens_at: Stamp(opens_at), closes_at: Some(Stamp(closes_at)), up_to: None, per_buyer_limit: None }
}

fn schedule(venue: &mut Venue, sale: SkuId, opening: u64, presales: Vec<Presale>) {
    venue.set(sale, SettingsPatch { opens_at: Some(Some(Stamp(opening))), ..SettingsPatch::default() });
    venue.change(sale, SkuOption::Presales(presales)).unwrap();
}

pub(crate) fn only(skus: &[SkuId]) -> SkuOption {
    SkuOption::PresaleGoods(vec![PresaleGoods { presale: "fans".into(), skus: skus.to_vec() }])
}

fn drawn_at(at: u64) -> LineOrder {
    LineOrder::Draw { at: Stamp(at), beacon: None }
}

pub(crate) fn setting(order: LineOrder, more: MoreTerms) -> PhaseChange {
    let terms = LineTerms { order, offer_ttl: None, per_second: None, max_quantity: 4, max_places: 100_000 };
    PhaseChange::Set { terms, more: Box::new(more), secret: DrawSecret([8; 32]) }
}

fn queue() -> PhaseChange {
    setting(LineOrder::Arrival, MoreTerms::default())
}

/// Changes a line, and returns its id.
pub(crate) fn operate(venue: &mut Venue, sku: SkuId, presale: Option<&str>, change: PhaseChange) -> Result<LineId, SkuRefusal> {
    venue.operate(Command::Line(LineCommand::Phase { sku, presale: presale.map(Box::from), change }))?;
    Ok(venue.state().line_id(sku, presale).unwrap())
}

pub(crate) fn joining(venue: &Venue, line: LineId, buyer: &str, quantity: u32, choices: &[SkuId]) -> Request<'static> {
    let join = Request::Join(Join { sku: line.sku, buyer: buyer.to_owned().into(), quantity, confirm: false, apply_before: NEVER });
    let presale = venue.state().presale_of_line(line).map(|name| OrderOption::InPresale(name.into()));
    join.with(presale.into_iter().chain([OrderOption::Choices(choices.iter().copied().collect())]).collect())
}

pub(crate) fn placed(venue: &mut Venue, request: Request<'static>) -> Result<PlaceRef, Refusal> {
    match venue.batch(vec![request])[0] {
        Outcome::Placed { place, .. } => Ok(place),
        Outcome::Refused(refusal) => Err(refusal),
        other => panic!("no place: {other:?}"),
    }
}

fn join(venue: &mut Venue, line: LineId, buyer: &str, quantity: u32, choices: &[SkuId]) -> Result<PlaceRef, Refusal> {
    let request = joining(venue, line, buyer, quantity, choices);
    placed(venue, request)
}

fn finish(venue: &mut Venue, place: PlaceRef) -> Result<PlaceRef, Refusal> {
    placed(venue, Request::ChangePlace(ChangePlace { place, change: PlaceChange::Finish, apply_before: NEVER }))
}

fn pay(venue: &mut Venue, place: PlaceRef) {
    venue.take_step(venue.offer(place).unwrap(), Request::Confirm).unwrap();
}

fn got(venue: &Venue, place: PlaceRef) -> Option<SkuId> {
    venue.state().place(place).unwrap().goods
}

/// Lets time pass without an outage, and restarts.
pub(crate) fn until(venue: &mut Venue, clock: u64) {
    venue.wait(clock - venue.world.clock);
    venue.restart();
}

#[test]
fn the_previous_level_has_none_of_it() {
    let (mut venue, [shoe, small, _]) = crate::paying::shoes(1);
    assert_eq!(operate(&mut venue, shoe, None, queue()), Err(SkuRefusal::OutOfBounds));
    assert_eq!(venue.change(shoe, only(&[small])), Err(SkuRefusal::OutOfBounds));
    venue.open_line(shoe, LineOrder::Arrival, None);
    let line = venue.state().line_id(shoe, None).unwrap();
    assert_eq!(join(&mut venue, line, "ann", 1, &[shoe]), Err(Refusal::NotGoods { sku: shoe }));
    let ann = join(&mut venue, line, "ann", 1, &[small]).unwrap();
    pay(&mut venue, ann);
    assert_eq!(finish(&mut venue, ann), Err(Refusal::UnknownOrder));
    assert!(venue.state().board(line).unwrap().best.is_empty());
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let tests: [Catch<Planted>; 6] = [
        (Planted::SellPastPresaleLine, presales::nobody_orders_past_the_line_of_a_presale, "InLine"),
        (Planted::LinePastCeiling, presales::a_line_keeps_the_limits_of_its_presale_and_can_be_checked_afterwards, "the ceiling"),
        (Planted::PresaleSellsAll, presales::a_presale_sells_only_its_goods, "NotOpen"),
        (Planted::BestIsWorst, best::a_place_gets_the_best_that_is_left_of_the_ranking, "the best"),
        (Planted::AbsentStay, list::a_returned_pair_goes_to_the_buyer_who_stayed, "the first offer"),
        (Planted::RepeatedJoinBuysAgain, list::a_paid_buyer_joins_again_only_after_leaving_her_place, "a repeated join"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
