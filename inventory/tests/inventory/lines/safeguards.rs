//! Tests what [`Level::L6_SAFEGUARDS`] changes for waiting lines, and that lower levels keep their old rules.

use holdfast_inventory::*;

use super::{ARRIVAL, NEVER, SKU, change, draw, join, place, set, signed};
use crate::world::{World, order};

impl World {
    fn guarded(stock: u64, settings: SettingsPatch, terms: LineTerms) -> Self {
        let mut world = Self::with_line(Params::default(), stock, settings, terms);
        world.raise(Level::L6_SAFEGUARDS);
        world
    }

    fn change_settings(&mut self, settings: SettingsPatch) -> Result<(), SkuRefusal> {
        let if_version = self.state.sku(SKU).expect("on sale").version;
        self.on_sku(Command::PatchSku(PatchSku { sku: SKU, if_version, settings }))
    }

    fn on_sku(&mut self, command: Command<'static>) -> Result<(), SkuRefusal> {
        let CommandOutcome::Sku(result) = self.apply(command).outcome else { panic!("not the outcome of a SKU") };
        result.map(drop)
    }

    fn offer(&self, ticket: u32) -> OrderRef {
        self.state.place(place(ticket)).and_then(|place| place.order).expect("served")
    }

    fn mark(&self, ticket: u32) -> Mark {
        self.state.place(place(ticket)).expect("given").mark
    }
}

fn closes_at(at: u64) -> SettingsPatch {
    SettingsPatch { closes_at: Some(Some(Stamp(at))), ..SettingsPatch::default() }
}

fn holds(ms: u64) -> SettingsPatch {
    SettingsPatch { hold_ttl: Some(Millis(ms)), ..SettingsPatch::default() }
}

#[test]
fn the_stock_of_a_pending_draw_cannot_be_ordered() {
    let mut world = World::with_line(Params::default(), 9, SettingsPatch::default(), draw(2_000, Some("lottery")));
    let buy = |world: &mut World, key| world.request(1, Request::Order(order("bob", key, &[(SKU, 1)])));
    assert!(matches!(buy(&mut world, "below the level"), Outcome::Accepted { .. }));
    world.raise(Level::L6_SAFEGUARDS);
    for clock in [1_999, 2_000] {
        world.tick_at(clock);
        assert_eq!(buy(&mut world, "k"), Outcome::Refused(Refusal::InLine { sku: SKU, waiting: 0 }));
    }
    assert_eq!(world.state.pending_draws().map(|(line, at)| (line.sku, at)).collect::<Vec<_>>(), [(SKU, Stamp(2_000))]);
    assert_eq!(world.operate(LineCommand::Draw { sku: SKU, number: "7".into() }), Ok(false));
    assert!(matches!(buy(&mut world, "k"), Outcome::Accepted { .. }), "nobody is in the draw");
    assert_eq!(world.state.pending_draws().count(), 0);
}

#[test]
fn a_sale_closes_after_its_draw_whichever_is_set_last() {
    let refused = |draw_at, closes_at| Some(SkuRefusal::DrawAfterClose { draw_at: Stamp(draw_at), closes_at: Stamp(closes_at) });
    let mut world = World::guarded(1, closes_at(3_000), ARRIVAL);
    assert_eq!(world.operate(set(SKU, draw(3_000, None))).err(), refused(3_000, 3_000));
    assert_eq!(world.operate(set(SKU, draw(2_999, None))), Ok(false));
    assert_eq!(world.change_settings(closes_at(2_999)).err(), refused(2_999, 2_999));
    world.tick_at(2_999);
    assert_eq!(world.change_settings(closes_at(2_000)), Ok(()), "it is drawn");

    let mut older = World::guarded(1, closes_at(2_000), draw(3_000, None));
    assert_eq!(older.operate(set(SKU, LineTerms { per_second: Some(5), ..draw(3_000, None) })), Ok(false));
    assert_eq!(
        [holds(5), closes_at(2_500), closes_at(4_000)].map(|patch| older.change_settings(patch).err()),
        [None, refused(3_000, 2_500), None]
    );
}

#[test]
fn a_sku_is_not_removed_while_buyers_wait() {
    let mut world = World::guarded(1, SettingsPatch::default(), draw(2_000, None));
    world.crowd(SKU, "ann", 3, 1);
    let remove = Command::RemoveSku { sku: SKU, if_version: None };
    assert_eq!(world.on_sku(remove.clone()), Err(SkuRefusal::BuyersWait { waiting: 3 }));
    assert_eq!(world.operate(LineCommand::End { sku: SKU }), Ok(false));
    assert_eq!(world.on_sku(remove), Ok(()));
}

#[test]
fn from_the_freeze_on_the_time_of_offers_cannot_fall_by_any_setting() {
    let offers = |ms: Option<u64>| set(SKU, LineTerms { offer_ttl: ms.map(Millis), ..draw(2_000, Some("lottery")) });
    let shortened = Some(SkuRefusal::OfferShortened);
    let mut world = World::guarded(1, holds(900), draw(2_000, Some("lottery")));
    world.crowd(SKU, "ann", 2, 1);
    assert_eq!(world.change_settings(holds(500)), Ok(()));
    // Move the clock past the close of the draw. The refusal must apply at once, although no entry has recorded the close yet.
    world.clock = 2_000;
    assert_eq!(world.change_settings(holds(499)).err(), shortened);
    assert_eq!([1, 499, 500, 600, 599].map(|ms| world.operate(offers(Some(ms))).err()), [shortened, shortened, None, None, shortened]);
    assert_eq!(world.operate(offers(None)).err(), shortened);
    assert_eq!(world.change_settings(holds(0)), Ok(()), "the line has a time of its own");
    assert_eq!(world.operate(offers(None)).err(), shortened);
}

#[test]
fn from_the_freeze_on_offers_neither_become_confirmed_orders_nor_replace_them() {
    for (before, after) in [(900, 0), (0, 60_000)] {
        let mut world = World::guarded(1, holds(before), draw(2_000, Some("lottery")));
        world.crowd(SKU, "ann", 2, 1);
        world.clock = 2_000;
        assert_eq!([after, before].map(|ms| world.change_settings(holds(ms))), [Err(SkuRefusal::OfferShortened), Ok(())]);
    }
}

#[test]
fn the_time_of_offers_cannot_fall_after_the_clock_was_set_back_to_before_the_freeze() {
    let mut world = World::guarded(1, holds(900), draw(2_000, Some("lottery")));
    world.crowd(SKU, "ann", 2, 1);
    world.tick_at(2_000);
    world.state.set_time_back(Millis(500));
    world.restart();
    world.clock = 1_500;
    assert_eq!(world.change_settings(holds(1)), Err(SkuRefusal::OfferShortened));
}

#[test]
fn a_beacon_with_a_format_takes_one_spelling() {
    let with = |format| LineTerms { order: LineOrder::DrawWithFormat { at: Stamp(2_000), beacon: "lottery".into(), format }, ..ARRIVAL };
    let (format, mut world) = (BeaconFormat::Ascending(2), World::with_line(Params::default(), 1, SettingsPatch::default(), ARRIVAL));
    assert_eq!(Command::Line(set(SKU, with(format))).by(Some(Who::anyone())).level(), Level::L6_SAFEGUARDS);
    assert_eq!(world.operate(set(SKU, with(format))), Err(SkuRefusal::OutOfBounds));
    world.raise(Level::L6_SAFEGUARDS);
    assert_eq!(
        [BeaconFormat::Hex(0), format].map(|format| world.operate(set(SKU, with(format)))),
        [Err(SkuRefusal::OutOfBounds), Ok(false)]
    );
    world.crowd(SKU, "ann", 2, 1);
    for other in [with(BeaconFormat::Ascending(3)), draw(2_000, Some("lottery"))] {
        assert_eq!(world.operate(set(SKU, other)), Err(SkuRefusal::LineFixed));
    }
    world.tick_at(2_000);
    world.restart();
    let entered = ["11 3", "03 11", "3 11"].map(|number| world.operate(LineCommand::Draw { sku: SKU, number: number.into() }));
    assert_eq!(entered, [Err(SkuRefusal::Misspelled { format }), Err(SkuRefusal::Misspelled { format }), Ok(false)]);
}

#[test]
fn the_record_follows_an_order_through_a_late_confirm_a_part_and_a_cancel_after_its_key() {
    let settings = SettingsPatch { late_confirm: Some(LateConfirm::Reacquire), ..holds(100) };
    let mut world = World::guarded(3, settings, ARRIVAL);
    world.crowd(SKU, "ann", 1, 3);
    let offer = world.offer(0);
    world.tick_at(2_000);
    assert_eq!((world.mark(0).fate, world.board().shortest_offer), (Some(Fate::Expired), Some(Millis(100))));
    world.request(1, Request::Confirm(world.step(offer, true)));
    let lines = OrderLines::from([OrderLine { sku: SKU, units: 1 }]);
    let part = Part { step: world.step(offer, true), caller: "".into(), key: "k".into(), lines };
    world.request(1, Request::CancelPart(Box::new(part)));
    assert_eq!(world.mark(0), Mark { fate: Some(Fate::Paid), by: None, changed_by: Some(Party::Shop) });
    world.tick_at(2 * 86_400_000);
    world.restart();
    assert_eq!(world.state.place(place(0)).expect("given").order, None, "its key is forgotten");
    world.request(1, signed(Request::Cancel(world.step(offer, true)), Party::Operator));
    assert_eq!(world.mark(0), Mark { fate: Some(Fate::Returned), by: Some(Party::Operator), changed_by: Some(Party::Shop) });
}

#[test]
fn the_record_of_a_long_line_goes_through_snapshots_and_a_restore() {
    let mut world = World::guarded(1_100, SettingsPatch::default(), ARRIVAL);
    world.crowd(SKU, "ann", 1_600, 1);
    world.request(1, change(1_599, PlaceChange::Remove));
    world.restart();
    for ticket in [0, 511, 512, 1_099] {
        world.request(1, signed(Request::Release(world.step(world.offer(ticket), true)), Party::Buyer));
    }
    world.restore(true);
    world.restart();
    let with = |fate| (0..1_600).filter(|ticket| world.mark(*ticket).fate == Some(fate)).collect::<Vec<_>>();
    assert_eq!((with(Fate::Returned), with(Fate::Removed), with(Fate::Held).len()), (vec![0, 511, 512, 1_099], vec![1_599], 1_100));
    assert_eq!(world.board().removed, 1);
}

#[test]
fn the_digest_covers_who_ended_a_place() {
    let digests = [Party::Buyer, Party::Shop].map(|by| {
        let mut world = World::guarded(0, SettingsPatch::default(), ARRIVAL);
        world.crowd(SKU, "ann", 1, 1);
        world.request(1, signed(Request::Leave { place: place(0), apply_before: NEVER }, by));
        world.state.digest()
    });
    assert_ne!(digests[0], digests[1]);
}

#[test]
fn many_set_aside_keep_their_turns_when_they_lower_in_any_order() {
    let mut world = World::guarded(1, SettingsPatch::default(), ARRIVAL);
    world.crowd(SKU, "three", 1_201, 3);
    world.crowd(SKU, "single", 1, 1);
    (1_001..1_003).for_each(|clock| world.tick_at(clock));
    for ticket in (0..1_201).map(|at| at * 500 % 1_201) {
        assert_eq!(world.request(1, change(ticket, PlaceChange::Lower(2))), Outcome::Placed { place: place(ticket), changed: true });
    }
    for _ in 0..1_201 {
        world.restock(2);
        if world.board().served.is_multiple_of(400) {
            world.restart();
        }
    }
    assert!(world.contents.values().skip(1).map(|order| order.buyer.to_string()).eq((0..1_201).map(|at| format!("three-{at}"))));
}

#[test]
fn a_buyer_gets_a_share_of_the_tickets() {
    let shares = [1, 2, 4, 7, 399, 400, 10_000, MAX_PLACES].map(|max_places| LineTerms { max_places, ..ARRIVAL }.ticket_share());
    assert_eq!(shares, [1, 1, 2, 3, 3, 4, 100, 100]);
    let mut world = World::guarded(1, holds(100), LineTerms { max_places: 300, ..ARRIVAL });
    for ticket in 0..3 {
        assert_eq!(world.request(1, Request::Join(join(SKU, "eve", 1))), Outcome::Placed { place: place(ticket), changed: true });
        world.tick_at(world.clock + 200);
    }
    world.restart();
    assert_eq!(world.request(1, Request::Join(join(SKU, "eve", 1))), Outcome::Refused(Refusal::TicketsUsed { sku: SKU, most: 3 }));
    world.crowd(SKU, "ann", 1, 1);
}

#[test]
fn buyers_with_the_longest_ids_join_and_order() {
    let long = |at: u32| format!("{at:b>MAX_BUYER_BYTES$}");
    let (first, longer) = (long(0), long(0) + "b");
    let asks = [Request::Join(join(SKU, &first, 1)), Request::Order(order(&first, "k", &[(SKU, 1)]))];
    assert_eq!(asks.map(|ask| ask.level()), [Level::L6_SAFEGUARDS; 2]);
    assert_eq!(Request::Order(order(&first[..MAX_NAME_BYTES], "k", &[(SKU, 1)])).level(), Level::L0_FIRST_RELEASE);
    let mut world = World::guarded(1, SettingsPatch::default(), ARRIVAL);
    assert_eq!(world.request(1, Request::Join(join(SKU, &longer, 1))), Outcome::Refused(Refusal::UnknownSku { sku: SKU }));
    (0..600).for_each(|at| _ = world.request(1, Request::Join(join(SKU, &long(at), 1))));
    world.restart();
    assert!((0..600).all(|at| world.state.place_of(SKU, &long(at)) == Some(place(at))));
    assert_eq!(*world.contents[&world.offer(0)].buyer, *first);
}

#[test]
fn the_log_of_acts_has_what_an_operator_does_to_a_place() {
    let mut world = World::guarded(0, SettingsPatch::default(), ARRIVAL);
    world.crowd(SKU, "ann", 1, 2);
    let leave = Request::Leave { place: place(0), apply_before: NEVER };
    let requests = [change(0, PlaceChange::Lower(1)), leave, change(0, PlaceChange::Remove), change(0, PlaceChange::Remove)];
    let session = world.state.session_of(NodeId(1)).expect("open");
    let requests = requests.map(|request| signed(request, Party::Operator)).into();
    let applied = world.apply(Command::Batch(Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests }));
    let actions =
        applied.events.iter().filter_map(|event| if let EventKind::Acted(act) = &event.kind { Some(&*act.action.what) } else { None });
    assert_eq!(actions.collect::<Vec<_>>(), ["line lower", "line leave", "line remove"]);
}
