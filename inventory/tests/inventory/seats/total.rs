//! Tests that no request about seats makes a replica panic. Random bytes seldom get as far as a seat map, so these requests refer to real
//! orders, and are almost valid.

use holdfast_inventory::*;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::{Venue, preferring, stops};
use crate::world::order;

/// A way to falsify what a request, such as a confirm or a cancel, says about its order.
#[derive(Clone, Debug)]
enum Lie {
    None,
    NoSeats,
    Seats(SeatList),
    Journey(Journey),
    Map(SkuId),
    /// The request carries the lines and seats of another order.
    Of(Index),
    Units(u32),
    Buyer,
    /// The request carries the true content, but an order id that does not exist. A cancel at any age trusts such a request.
    Id,
}

#[derive(Clone, Debug)]
enum Op {
    Order(Vec<(SkuId, u32)>, Vec<SeatPreference>, bool),
    Step(Index, u8, Lie, SeatPreference),
    /// A new order with these seat preferences and further options. If the first field is set, the order replaces an existing one.
    Change(Option<(Index, Lie, bool)>, Vec<SeatPreference>, Vec<OrderOption>, bool),
    SetStock(SkuId, u64, bool),
    /// `Some(forget_names)` removes the seat plan, and `None` adds it again.
    Plan(Option<bool>),
    Restart,
    Block(SkuId, SeatList, bool),
    Move(SkuId, Option<SkuId>),
    End(SkuId, bool),
    Line(SkuId, u32),
    Expire,
    Forget,
}

/// A random SKU id. The ids stand for: a train that is a sale, its two goods, a hall, a hall that is a sale, plain goods, and no SKU.
fn sku() -> impl Strategy<Value = SkuId> {
    prop_oneof![4 => 1_u32..4, 1 => 0_u32..7].prop_map(SkuId)
}

fn seats() -> impl Strategy<Value = SeatList> {
    vec(prop_oneof![20 => 0_u32..9, 1 => Just(u32::MAX)].prop_map(Seat), 0..3).prop_map(SeatList::from)
}

fn journey() -> impl Strategy<Value = Journey> {
    (0_u8..3, prop_oneof![9 => 0_u8..5, 1 => Just(u8::MAX)]).prop_map(|(from, to)| Journey { from, to })
}

fn preference() -> impl Strategy<Value = SeatPreference> {
    (sku(), prop::option::of(journey()), seats(), prop::bool::weighted(0.2)).prop_map(|(sku, journey, seats, apart)| SeatPreference {
        sku,
        journey,
        seats,
        apart,
    })
}

fn lie() -> impl Strategy<Value = Lie> {
    prop_oneof![
        6 => Just(Lie::None),
        1 => (0_u32..4).prop_map(Lie::Units),
        1 => Just(Lie::Buyer),
        2 => Just(Lie::Id),
        1 => Just(Lie::NoSeats),
        3 => seats().prop_map(Lie::Seats),
        1 => journey().prop_map(Lie::Journey),
        1 => sku().prop_map(Lie::Map),
        3 => any::<Index>().prop_map(Lie::Of),
    ]
}

fn change() -> impl Strategy<Value = Op> {
    let named = (sku(), vec(0_u32..8, 0..3)).prop_map(|(sku, seats)| super::chosen(sku, &seats));
    let more = prop_oneof![
        4 => Just(OrderOption::House),
        4 => Just(OrderOption::WriteOff),
        2 => seats().prop_map(|seats| {
            let on_map = |sku| Seated { sku, map: sku, journey: Journey::HALL, seats: seats.clone() };
            OrderOption::HouseSeats((0..8).map(SkuId).map(on_map).collect())
        }),
        3 => crate::mishaps::any_entered(),
        1 => (0_u64..3).prop_map(|ttl| OrderOption::HoldTtl(Millis(ttl * super::HOLD))),
        1 => Just(OrderOption::By(Author::Operator(Who::anyone()))),
    ];
    let old = prop::option::weighted(0.9, (any::<Index>(), lie(), prop::bool::weighted(0.8)));
    (old, vec(prop_oneof![4 => named, 1 => preference()], 1..3), vec(more, 0..3), prop::bool::weighted(0.7))
        .prop_map(|(old, preferences, more, confirm)| Op::Change(old, preferences, more, confirm))
}

fn op() -> impl Strategy<Value = Op> {
    prop_oneof![
        8 => (vec((sku(), 1_u32..3), 1..3), any::<bool>()).prop_map(|(lines, confirm)| Op::Order(lines, Vec::new(), confirm)),
        6 => (preference(), 1_u32..3, any::<bool>()).prop_map(|(preference, units, confirm)| Op::Order(vec![(preference.sku, units)], vec![preference], confirm)),
        2 => (vec((sku(), 0_u32..20), 0..4), vec(preference(), 0..3)).prop_map(|(lines, preferences)| Op::Order(lines, preferences, false)),
        30 => change(),
        2 => (sku(), 0_u64..12, any::<bool>()).prop_map(|(sku, stock, closes)| Op::SetStock(sku, stock, closes)),
        1 => any::<Option<bool>>().prop_map(Op::Plan),
        1 => Just(Op::Restart),
        24 => (any::<Index>(), 0_u8..9, lie(), preference()).prop_map(|(order, kind, lie, preference)| Op::Step(order, kind, lie, preference)),
        6 => (sku(), seats(), prop::bool::weighted(0.7)).prop_map(|(sku, seats, blocked)| Op::Block(sku, seats, blocked)),
        3 => (sku(), prop::option::of(prop_oneof![Just(SkuId(0)), Just(SkuId(4))])).prop_map(|(sku, sale)| Op::Move(sku, sale)),
        1 => (sku(), any::<bool>()).prop_map(|(sku, retires)| Op::End(sku, retires)),
        1 => (sku(), 1_u32..6).prop_map(|(sku, quantity)| Op::Line(sku, quantity)),
        2 => Just(Op::Expire),
        2 => Just(Op::Forget),
    ]
}

/// Picks an order, and returns its content and seats as a request would carry them, falsified by `lie`.
fn told(venue: &Venue, at: Index, lie: Lie) -> Option<(Transition<'static>, Vec<Seated>)> {
    let orders: Vec<OrderRef> = venue.world.contents.keys().copied().collect();
    let order = *orders.get(at.index(orders.len().max(1)))?;
    let told = if let Lie::Of(other) = &lie { *other.get(&orders) } else { order };
    let mut step = Transition { order, ..venue.world.step(told, true) };
    let mut seats = venue.seats.get(&told).map_or_default(|seats| seats.to_vec());
    match (lie, seats.first_mut()) {
        (Lie::NoSeats, _) => seats.clear(),
        (Lie::Seats(others), Some(first)) => first.seats = others,
        (Lie::Journey(journey), Some(first)) => first.journey = journey,
        (Lie::Map(map), Some(first)) => first.map = map,
        (Lie::Units(units), _) => step.content.as_mut()?.lines[0].units = units,
        (Lie::Buyer, _) => step.content.as_mut()?.buyer = "eve".into(),
        (Lie::Id, _) => step.order.position += 100,
        _ => {}
    }
    Some((step, seats))
}

/// The options of a replacement.
fn replacing(venue: &Venue, (at, lie, any_age): (Index, Lie, bool)) -> Option<[OrderOption; 2]> {
    let (step, seats) = told(venue, at, lie)?;
    let Content { buyer, lines, created, node } = step.content?;
    let forgotten = any_age.then(|| (venue.state().last_index(), Status::Confirmed));
    let former = Former { buyer: buyer.into(), lines, seats: seats.into(), created, node, forgotten };
    Some([OrderOption::Replaces(step.order), OrderOption::Former(former.into())])
}

/// Applies a request, and records only the seats of new orders. This bypasses `Venue`'s checks of events, which would fail on the false
/// events that a falsified request causes.
fn send(venue: &mut Venue, request: Request<'static>) {
    let session = venue.state().session_of(NodeId(1)).unwrap();
    let batch = Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests: vec![request] };
    let events = venue.world.apply(Command::Batch(batch)).events;
    for (at, event) in events.iter().enumerate() {
        if let (EventKind::Accepted { order, .. }, Some(seats)) = (&event.kind, seats_behind(&events, at)) {
            venue.seats.insert(order.at, seats.clone());
        }
    }
}

fn step(venue: &Venue, at: Index, kind: u8, lie: Lie, preference: SeatPreference) -> Option<Request<'static>> {
    let (step, seats) = told(venue, at, lie)?;
    let first = OrderLine { units: 1, ..step.content.as_ref()?.lines[0] };
    let part = Box::new(Part { step: step.clone(), caller: "".into(), key: venue.key().into(), lines: [first][..].into() });
    let mut options = OrderOptions::NONE;
    options.set_seats(&seats);
    options.set_seat_preferences((kind % 3 == 2 && !preference.seats.is_empty()).then_some(SeatPreference {
        sku: first.sku,
        journey: None,
        ..preference
    }));
    options.extend((kind > 2).then_some(OrderOption::Forgotten { read_at: venue.state().last_index(), status: Status::Confirmed }));
    options.extend((kind > 6).then_some(OrderOption::WriteOff));
    let request = match kind {
        0 => Request::Confirm(step),
        1 => Request::Release(step),
        2 => Request::ReleasePart(part),
        3 | 4 | 7 => Request::Cancel(step),
        _ => Request::CancelPart(part),
    };
    Some(request.with(options))
}

/// Applies `op` and ignores its outcome: the test only requires that the state survives it.
fn run(venue: &mut Venue, op: Op) {
    let operate = |command| Command::Operate(Box::new(command));
    match op {
        Op::Order(lines, preferences, confirm) => {
            venue.batch(vec![preferring(Request::Order(OrderRequest { confirm, ..order("ann", &venue.key(), &lines) }), &preferences)]);
        }
        Op::Step(at, kind, lie, preference) => {
            if let Some(request) = step(venue, at, kind, lie, preference) {
                send(venue, request);
            }
        }
        Op::Change(old, preferences, more, confirm) => {
            let lines: Vec<_> =
                preferences.iter().map(|preference| (preference.sku, u32::try_from(preference.seats.len()).unwrap().max(1))).collect();
            let mut options: OrderOptions = old.and_then(|old| replacing(venue, old)).into_iter().flatten().chain(more).collect();
            options.set_seat_preferences(preferences.into_iter().filter(|preference| *preference != super::best(preference.sku)));
            let request = Request::Order(OrderRequest { confirm, ..order("ann", &venue.key(), &lines) });
            send(venue, request.with(options));
        }
        Op::SetStock(sku, stock, close_if_short) => {
            let set = SetStock { sku, stock, if_stock: None, close_if_short, reason: "r".into(), reference: None, key: venue.key().into() };
            venue.world.apply(operate(OperatorCommand::SetStock(set)));
        }
        Op::Plan(removal) => {
            let plan = Plan::new(super::rows(&[3, 5])).unwrap();
            let remove = |forget_names| operate(OperatorCommand::RemovePlan { plan: plan.id(), forget_names });
            venue.world.apply(removal.map_or_else(|| plan.command(), remove));
        }
        Op::Restart => venue.restart(),
        Op::Block(sku, seats, blocked) => {
            let block = Block { sku, seats: seats.to_vec(), blocked, reason: "r".into(), reference: None, key: venue.key().into() };
            venue.world.apply(operate(OperatorCommand::Block(block)));
        }
        Op::Move(sku, sale) => {
            let if_version = venue.state().sku(sku).map_or(Version(0), |sku| sku.version);
            venue
                .world
                .apply(Command::patch_sku(PatchSku { sku, if_version, settings: SettingsPatch::default() }, SkuOption::InSale(sale)));
        }
        Op::End(sku, retires) => {
            venue.world.apply(Command::SetSale { sku, open: !retires });
            venue.world.apply(operate(OperatorCommand::RetireSku { sku, if_version: None }));
            venue.world.apply(Command::RemoveSku { sku, if_version: None });
        }
        Op::Line(sku, quantity) => {
            let terms = LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 16, max_places: 99 };
            venue.world.apply(Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) }));
            venue.batch(vec![Request::Join(Join {
                sku,
                buyer: venue.key().into(),
                quantity,
                confirm: false,
                apply_before: Stamp(u64::MAX),
            })]);
        }
        Op::Expire | Op::Forget => {
            venue.world.clock += if matches!(op, Op::Expire) { 3 * super::HOLD } else { 3 * super::HOUR };
            venue.world.apply(Command::Tick);
        }
    }
}

fn venue() -> Venue {
    let (mut venue, train) = Venue::with(&[3, 5], &[SkuOption::IsSale, stops(3)]);
    venue.world.gets_false_contents = true;
    venue.tickets(train);
    let plan = venue.add_plan(&[3, 5]);
    for (name, stock, options) in [("hall", 0, &[plan.clone()][..]), ("stalls", 0, &[plan, SkuOption::IsSale]), ("shirt", 9, &[])] {
        venue.create(name, stock, options).unwrap();
    }
    venue
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 500, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_request_about_seats_is_answered_and_leaves_a_state_that_reads_back(
        level in prop_oneof![1 => Just(Level::L10_SEATS), 2 => Just(Level::L11_CHANGES), 1 => Just(Level::L14_REMEDIES), 2 => Just(Level::NEWEST)],
        ops in vec(op(), 1..160),
    ) {
        let mut venue = venue();
        venue.apply(Command::RaiseLevel { to: level });
        for op in ops {
            run(&mut venue, op);
        }
        venue.restart();
    }

    #[test]
    fn a_spoilt_snapshot_with_maps_is_refused_or_lets_its_holds_expire(from_end in 1_usize..400, byte in any::<u8>()) {
        let mut venue = venue();
        venue.hold(&[(SkuId(1), 2), (SkuId(3), 3)], &[]).unwrap();
        let mut bytes = crate::world::bytes(venue.state());
        let at = bytes.len() - from_end;
        bytes[at] = byte;
        if let Ok(state) = crate::world::read(&bytes) {
            venue.world.state = state;
            venue.expire_all();
            prop_assert!(venue.state().skus().all(Sku::is_conserved));
        }
    }
}
