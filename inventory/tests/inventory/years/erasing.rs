//! Erased buyers: their orders, their places, and what history shows of them.

use std::sync::Arc;

use super::*;
use crate::world::bytes;

const NAME: &str = "ann@example.org";

fn erase(world: &mut World, orders: &[OrderRef], places: &[PlaceRef]) -> Result<(u32, u32), UpkeepRefusal> {
    let erasure = Erasure { orders: orders.into(), places: places.into() };
    world.keep_up(OperatorCommand::Erase(erasure)).map(|done| (done.orders, done.places))
}

fn has(bytes: &[u8], text: &[u8]) -> bool {
    bytes.windows(text.len()).any(|window| window == text)
}

fn at(index: u64) -> OrderRef {
    OrderRef { index: LogIndex(index), position: 0 }
}

#[test]
fn orders_are_erased_once_none_has_its_key_and_their_units_stay_sold() {
    let (mut world, tee) = World::of_years();
    let forgotten = world.sell_to(NAME, tee, 1);
    world.pass_minutes(70);
    let young = world.sell_to(NAME, tee, 2);
    assert_eq!(erase(&mut world, &[forgotten, young], &[]), Err(UpkeepRefusal::BuyerActive { order: young }));
    assert_eq!((world.state.erased().len(), world.state.last_erasure()), (0, None));
    world.pass_minutes(10);
    let erasure = Erasure { orders: vec![young, forgotten, young], places: Vec::new() };
    assert_eq!(world.state.validate_erasure(&erasure), Ok(UpkeepDone { changed: true, orders: 2, places: 0 }));
    assert_eq!(action(&world.give(OperatorCommand::Erase(erasure))), "buyer erase: orders=3, places=0");
    assert_eq!(erase(&mut world, &[forgotten, young], &[]), Ok((0, 0)));
    let last = Some(EntryAt { index: world.state.last_index(), stamp: Stamp(world.clock) });
    world.go_on_from_a_snapshot();
    assert_eq!((world.state.erased(), world.state.last_erasure()), (&[forgotten, young].into_iter().collect(), last));
    assert_eq!((world.state.gauges().orders, world.state.gauges().keyless_orders, world.pool_and_confirmed(tee)), (0, 0, (7, 3)));
    assert_eq!(world.state.buyer_units(world.state.buyer_hash(NAME), tee), 3, "limits still hold");
    world.pass_minutes(70);
    assert_eq!(world.state.gauges().keyless_orders, 0, "its deadline counts it no second time");
}

#[test]
fn an_erased_order_is_cancelled_only_whole() {
    let (mut world, tee) = World::of_years();
    let order = world.sell_to(NAME, tee, 2);
    world.pass_minutes(10);
    let mut masked = world.contents[&order].clone();
    mask_order(&mut masked, &[order].into_iter().collect());
    assert_eq!(world.state.is_current(&masked, &[]), None, "a peer's page may be masked first");
    erase(&mut world, &[order], &[]).unwrap();
    world.contents.insert(order, masked);
    assert_eq!(world.cancel_at_any_age(order, Some(("r", 1))), Outcome::Refused(Refusal::Erased));
    assert_eq!((world.cancel_at_any_age(order, None), world.pool_and_confirmed(tee)), (changed(order, Status::Cancelled), (10, 0)));
}

#[test]
fn an_erasure_is_bounded_and_names_no_order_that_is_still_to_come() {
    let (mut world, _) = World::of_years();
    let next = at(world.state.last_index().0 + 1);
    for orders in [vec![next], vec![at(u64::MAX)], vec![at(1); MAX_ERASED_AT_ONCE + 1]] {
        assert_eq!(erase(&mut world, &orders, &[]), Err(UpkeepRefusal::OutOfBounds));
    }
    let many: Vec<OrderRef> = (0..1_024).rev().map(|position| OrderRef { index: LogIndex(2), position }).collect();
    assert_eq!(erase(&mut world, &many, &[]), Ok((1_024, 0)));
    assert!(through_bytes(&world.state).erased().iter().eq(many.into_iter().rev()));
}

#[test]
pub(super) fn pieces_have_places_first_and_then_the_oldest_orders() {
    let place = PlaceRef { sku: SkuId(0), ticket: Ticket(0) };
    let pieces = Erasure { orders: (1..=2_047).rev().map(at).collect(), places: vec![place; 2] }.pieces();
    assert_eq!(pieces.iter().map(|piece| (piece.places.len(), piece.orders.len())).collect::<Vec<_>>(), [(2, 1_022), (0, 1_024), (0, 1)]);
    assert!(pieces.into_iter().flat_map(|piece| piece.orders).eq((1..=2_047).map(at)), "oldest first");
    assert_eq!(Erasure::default().pieces(), []);
}

#[test]
pub(super) fn erased_places_leave_their_line_and_keep_their_receipts() {
    let (mut world, _) = World::of_years();
    let pin = world.create("pin", 1, SettingsPatch::default());
    world.apply(line_of_arrival(pin));
    let served = world.enter(pin, NAME);
    let order = world.state.place(served).unwrap().order.unwrap();
    assert_eq!(erase(&mut world, &[], &[served]), Err(UpkeepRefusal::BuyerActive { order }));
    world.pass_minutes(10);
    let [waiting, other] = [NAME, "bob"].map(|buyer| world.enter(pin, buyer));
    let receipts: Vec<Receipt> = world.state.receipts(pin, Ticket(0)).collect();
    assert!(world.state.tickets_of(NAME) == [served, waiting] && has(&bytes(&world.state), NAME.as_bytes()));

    assert_eq!(erase(&mut world, &[order], &[served, waiting]), Ok((1, 2)));
    assert!(!has(&bytes(&world.state), NAME.as_bytes()) && world.state.tickets_of(NAME).is_empty());
    world.go_on_from_a_snapshot();
    assert!(world.state.receipts(pin, Ticket(0)).eq(receipts.iter().copied()), "other receipts");
    let place = world.state.place(waiting).unwrap();
    assert_eq!((&*place.buyer, place.receipt, place.status, place.mark.fate), ("", receipts[1], PlaceStatus::Gone, Some(Fate::Removed)));
    assert_eq!(world.state.place(served).unwrap().mark.fate, Some(Fate::Paid));
    assert_eq!(erase(&mut world, &[order], &[served, waiting]), Ok((0, 0)));
    world.cancel_at_any_age(order, None);
    assert_eq!(world.state.place(other).unwrap().status, PlaceStatus::Served);
}

/// Erasing any one of a buyer's tickets in a line must erase all of them. Otherwise a replica that has read a snapshot would count the
/// buyer's tickets differently from the other replicas.
#[test]
fn the_tickets_of_a_buyer_in_one_line_go_together_whichever_is_listed() {
    for listed in 0..3 {
        let (mut world, _) = World::of_years();
        let pin = world.create("pin", 0, SettingsPatch::default());
        world.apply(line_of_arrival(pin));
        let tickets = [0, 1, 2].map(|round| {
            let place = world.enter(pin, NAME);
            world.request(1, Request::ChangePlace(ChangePlace { place, change: PlaceChange::Remove, apply_before: Stamp(u64::MAX) }));
            (0..300).for_each(|other| _ = world.enter(pin, &format!("{round}-{other:x>240}")));
            place
        });
        assert_eq!(erase(&mut world, &[], &[tickets[listed]]), Ok((0, 3)));
        let replica = through_bytes(&world.state);
        assert_eq!([&world.state, &replica].map(|state| state.place_of(pin, NAME)), [None; 2]);
        let neighbour = format!("2-{:x>240}", 7);
        assert_eq!([&world.state, &replica].map(|state| state.place_of(pin, &neighbour).unwrap().ticket), [Ticket(610); 2]);
        let again = world.enter(pin, NAME);
        assert_eq!(world.state.tickets_of(NAME), [again]);
    }
}

#[test]
pub(super) fn no_event_of_an_erased_order_keeps_a_text_or_a_hash_of_its_buyer() {
    let (hash, lines) = (u128::from_le_bytes(*b"the buyer's hash"), OrderLines::from([OrderLine { sku: SkuId(0), units: 1 }]));
    let events = |order: OrderRef| {
        let (status, key) = (Status::Confirmed, KeyHash(hash));
        let content =
            Order { at: order, buyer: NAME.into(), lines: lines.clone(), created: Stamp(1), node: NodeId(1), key, previous: Some(at(4)) };
        let options: OrderOptions =
            [OrderOption::Reference, OrderOption::Metadata, OrderOption::Payment].map(|it| it(NAME.into())).into_iter().collect();
        let shared = Some(Arc::new(content.clone()));
        [
            EventKind::Accepted { order: content, status },
            EventKind::Changed { order, status, content: shared.as_deref().cloned() },
            EventKind::Reduced { order, returned: lines.clone(), left: lines.clone(), status, content: shared },
            EventKind::BuyerForgotten { buyer: BuyerHash(hash), latest: order },
            EventKind::Noted { order, reference: Some(NAME.into()), metadata: Some(NAME.into()) },
            EventKind::Served { place: PlaceRef { sku: SkuId(0), ticket: Ticket(0) }, order, buyer: NAME.into() },
            EventKind::Annotated { order, options: options.clone() },
            EventKind::Amended { order, status, options },
        ]
    };
    let is_personal = |event: &EventKind| [NAME.as_bytes(), &hash.to_le_bytes()].iter().any(|text| has(&codec::encode(event), text));
    let erased: ErasedOrders = [at(4), at(5)].into_iter().collect();
    for mut event in events(at(5)) {
        assert!(is_personal(&event));
        assert!(mask(&mut event, &erased) && !is_personal(&event), "the buyer is left in {event:?}");
        assert!(!mask(&mut event, &erased));
    }
    for (mut event, number) in events(at(6)).into_iter().zip(0..) {
        assert_eq!((mask(&mut event, &erased), is_personal(&event)), (number < 3, true), "a later order loses only its link");
        assert!(!format!("{event:?}").contains("previous: Some"));
    }
}

/// Creates a cluster at `L11_CHANGES` with an order of two units that can be erased, because its idempotency key is forgotten.
fn due_for_erasure() -> (World, SkuId, OrderRef) {
    let (mut world, tee) = World::of_years();
    world.raise(Level::L11_CHANGES);
    let order = world.sell_to(NAME, tee, 2);
    world.pass_minutes(10);
    (world, tee, order)
}

fn erasing(world: &World, order: OrderRef) -> OperatorCommand {
    let read = |order| Ok::<_, ()>(Some((world.contents[&order].clone(), Vec::new())));
    world.state.erasing(NAME, Erasure { orders: vec![order], places: Vec::new() }, read).unwrap()
}

#[test]
fn an_erasure_that_a_partial_cancel_has_overtaken_is_refused() {
    let (mut world, _, order) = due_for_erasure();
    let early = erasing(&world, order);
    world.cancel_at_any_age(order, Some(("r", 1)));
    assert_eq!((world.keep_up(early), world.state.erased().len()), (Err(UpkeepRefusal::OrderChanged), 0));
}

#[test]
fn a_notice_stores_no_text_of_an_erased_order_or_has_it_cleaned_again() {
    let (mut world, _, order) = due_for_erasure();
    let payment = OrderOptions::from(OrderOption::Payment(NAME.into()));
    let overtaken = Request::Confirm(world.step(order, true)).with(payment.clone());
    world.keep_up(erasing(&world, order)).unwrap();
    assert_eq!(world.request(1, overtaken), Outcome::Refused(Refusal::OrderChanged));
    let last = world.state.last_erasure().unwrap();
    assert_eq!(last.index, world.state.last_index());
    mask_order(world.contents.get_mut(&order).unwrap(), world.state.erased());
    let notice = Request::Confirm(world.step(order, true)).with(world.state.masked_options(order, &payment));
    assert!(!has(&codec::encode(&notice), NAME.as_bytes()));
    world.request(1, notice);
    assert_eq!((world.state.is_paid_by(order, NAME), world.state.last_erasure()), (Some(true), Some(last)));
}

#[test]
fn an_erased_order_loses_the_hash_of_its_buyer_with_the_counts() {
    let (mut world, tee, order) = due_for_erasure();
    world.keep_up(erasing(&world, order)).unwrap();
    world.go_on_from_a_snapshot();
    let hash = world.state.buyer_hash(NAME).0.to_le_bytes();
    assert!(has(&bytes(&world.state), &hash));
    world.apply(Command::SetSale { sku: tee, open: false });
    (0..10 * 24).for_each(|_| world.pass_minutes(60));
    assert!(!has(&bytes(&world.state), &hash));
}
