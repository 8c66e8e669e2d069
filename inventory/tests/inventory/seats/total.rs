//! No request about seats stops a replica. Random bytes seldom reach a map, so these requests are about real orders, and almost right.

use holdfast_inventory::*;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::{Venue, stops, wishing};
use crate::world::order;

/// Changes what a step says about its order.
#[derive(Clone, Debug)]
enum Lie {
    None,
    NoSeats,
    Seats(SeatList),
    Journey(Journey),
    Map(SkuId),
    /// Lines and seats of another order.
    Of(Index),
}

#[derive(Clone, Debug)]
enum Op {
    Order(Vec<(SkuId, u32)>, Vec<Wish>, bool),
    Step(Index, u8, Lie, Wish),
    Block(SkuId, SeatList, bool),
    Move(SkuId, Option<SkuId>),
    End(SkuId, bool),
    Line(SkuId, u32),
    Expire,
    Forget,
}

/// A train that is a sale, its two goods, a hall, a hall that is a sale, plain goods, and none.
fn sku() -> impl Strategy<Value = SkuId> {
    prop_oneof![4 => 1_u32..4, 1 => 0_u32..7].prop_map(SkuId)
}

fn seats() -> impl Strategy<Value = SeatList> {
    vec(prop_oneof![20 => 0_u32..9, 1 => Just(u32::MAX)].prop_map(Seat), 0..3).prop_map(SeatList::from)
}

fn journey() -> impl Strategy<Value = Journey> {
    (0_u8..3, prop_oneof![9 => 0_u8..5, 1 => Just(u8::MAX)]).prop_map(|(from, to)| Journey { from, to })
}

fn wish() -> impl Strategy<Value = Wish> {
    (sku(), prop::option::of(journey()), seats(), prop::bool::weighted(0.2)).prop_map(|(sku, journey, seats, apart)| Wish {
        sku,
        journey,
        seats,
        apart,
    })
}

fn op() -> impl Strategy<Value = Op> {
    let lie = prop_oneof![
        4 => Just(Lie::None),
        1 => Just(Lie::NoSeats),
        3 => seats().prop_map(Lie::Seats),
        1 => journey().prop_map(Lie::Journey),
        1 => sku().prop_map(Lie::Map),
        3 => any::<Index>().prop_map(Lie::Of),
    ];
    prop_oneof![
        8 => (vec((sku(), 1_u32..3), 1..3), any::<bool>()).prop_map(|(lines, confirm)| Op::Order(lines, Vec::new(), confirm)),
        6 => (wish(), 1_u32..3, any::<bool>()).prop_map(|(wish, units, confirm)| Op::Order(vec![(wish.sku, units)], vec![wish], confirm)),
        2 => (vec((sku(), 0_u32..20), 0..4), vec(wish(), 0..3)).prop_map(|(lines, wishes)| Op::Order(lines, wishes, false)),
        24 => (any::<Index>(), 0_u8..7, lie, wish()).prop_map(|(order, kind, lie, wish)| Op::Step(order, kind, lie, wish)),
        3 => (sku(), seats(), any::<bool>()).prop_map(|(sku, seats, blocked)| Op::Block(sku, seats, blocked)),
        3 => (sku(), prop::option::of(prop_oneof![Just(SkuId(0)), Just(SkuId(4))])).prop_map(|(sku, sale)| Op::Move(sku, sale)),
        1 => (sku(), any::<bool>()).prop_map(|(sku, retires)| Op::End(sku, retires)),
        1 => (sku(), 1_u32..6).prop_map(|(sku, quantity)| Op::Line(sku, quantity)),
        2 => Just(Op::Expire),
        2 => Just(Op::Forget),
    ]
}

fn step(venue: &Venue, at: Index, kind: u8, lie: Lie, wish: Wish) -> Option<Request<'static>> {
    let orders: Vec<OrderRef> = venue.world.contents.keys().copied().collect();
    let order = *orders.get(at.index(orders.len().max(1)))?;
    let told = if let Lie::Of(other) = &lie { *other.get(&orders) } else { order };
    let step = Transition { order, ..venue.world.step(told, true) };
    let mut seats = venue.seats.get(&told).map(|seats| seats.to_vec()).unwrap_or_default();
    match (lie, seats.first_mut()) {
        (Lie::NoSeats, _) => seats.clear(),
        (Lie::Seats(others), Some(first)) => first.seats = others,
        (Lie::Journey(journey), Some(first)) => first.journey = journey,
        (Lie::Map(map), Some(first)) => first.map = map,
        _ => {}
    }
    let first = Line { units: 1, ..step.content.as_ref()?.lines[0] };
    let part = Box::new(Part { step: step.clone(), caller: "".into(), key: venue.key().into(), lines: [first][..].into() });
    let mut options = OrderOptions::NONE;
    options.set_seats(&seats);
    options.set_wishes((kind % 3 == 2 && !wish.seats.is_empty()).then_some(Wish { sku: first.sku, journey: None, ..wish }));
    options.extend((kind > 2).then_some(OrderOption::Forgotten { read_at: venue.state().last_index(), status: Status::Confirmed }));
    let request = match kind {
        0 => Request::Confirm(step),
        1 => Request::Release(step),
        2 => Request::ReleasePart(part),
        3 | 4 => Request::Cancel(step),
        _ => Request::CancelPart(part),
    };
    Some(request.with(options))
}

/// The outcomes do not matter.
fn run(venue: &mut Venue, op: Op) {
    let operate = |command| Command::Operate(Box::new(command));
    match op {
        Op::Order(lines, wishes, confirm) => {
            venue.batch(vec![wishing(Request::Order(OrderRequest { confirm, ..order("ann", &venue.key(), &lines) }), &wishes)]);
        }
        Op::Step(at, kind, lie, wish) => {
            // A false content gives false events, which the venue would object to.
            if let Some(request) = step(venue, at, kind, lie, wish) {
                venue.world.request(1, request);
            }
        }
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
    venue.tickets(train);
    let plan = venue.add_plan(&[3, 5]);
    for (name, stock, options) in [("hall", 0, &[plan.clone()][..]), ("stalls", 0, &[plan, SkuOption::IsSale]), ("shirt", 9, &[])] {
        venue.create(name, stock, options).unwrap();
    }
    venue
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_request_about_seats_is_answered_and_leaves_a_state_that_reads_back(ops in vec(op(), 1..120)) {
        let mut venue = venue();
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
