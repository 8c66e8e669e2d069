//! Every command that decodes gets an outcome: neither random bytes nor random values stop a replica.
#![allow(clippy::cast_possible_truncation)] // Cut numbers are as good as any.

use std::borrow::Cow;

use holdfast_inventory::*;
use proptest::prelude::*;

fn founded() -> Inventory {
    let mut state = Inventory::new();
    state.apply(LogIndex(1), &Entry::Members(Cow::Owned(vec![NodeId(1), NodeId(2)])));
    let bootstrap = Bootstrap { params: Params::default(), secret: Secret([5; 16]) };
    state.apply(LogIndex(2), &Entry::Command(Stamp(10), Command::Bootstrap(bootstrap)));
    for n in 0..3 {
        let name = SkuName::new(&format!("sku-{n}")).expect("a name");
        let create = CreateSku { name, stock: 1_000, settings: SettingsPatch::default() };
        state.apply(LogIndex(3 + n), &Entry::Command(Stamp(10), Command::CreateSku(create)));
    }
    let open = OpenSession { node: NodeId(1), incarnation: Incarnation(1), attempt: Attempt(1) };
    state.apply(LogIndex(6), &Entry::Command(Stamp(10), Command::OpenSession(open)));
    state
}

/// Mostly small numbers, and some at the edges, where arithmetic may overflow.
fn number() -> impl Strategy<Value = u64> + Clone {
    prop_oneof![6 => 0_u64..8, 1 => Just(u64::MAX), 1 => Just(1 << 48), 1 => any::<u64>()]
}

fn line() -> impl Strategy<Value = OrderLine> + Clone {
    (number(), number()).prop_map(|(sku, units)| OrderLine { sku: SkuId(sku as u32), units: units as u32 })
}

fn step() -> impl Strategy<Value = Transition<'static>> {
    let content = (".{0,9}", prop::collection::vec(line(), 0..4), number(), number());
    let step = (number(), any::<u16>(), prop::option::of(content), number());
    step.prop_map(|(index, position, content, before)| Transition {
        order: OrderRef { index: LogIndex(index), position: position % 3 },
        content: content.map(|(buyer, lines, created, node)| Content {
            buyer: buyer.into(),
            lines: lines.into(),
            created: Stamp(created),
            node: NodeId(node),
        }),
        apply_before: Stamp(before),
    })
}

fn order() -> impl Strategy<Value = OrderRequest<'static>> {
    let order = (".{0,9}", ".{0,9}", prop::collection::vec(line(), 0..20), any::<bool>(), number());
    order.prop_map(|(key, buyer, lines, confirm, before)| OrderRequest {
        caller: "".into(),
        key: key.into(),
        buyer: buyer.into(),
        lines: lines.into(),
        confirm,
        apply_before: Stamp(before),
    })
}

/// A cancel at any age whose content is false, but often well-formed.
fn any_age() -> impl Strategy<Value = Request<'static>> {
    let status = prop_oneof![5 => Just(Status::Confirmed), 1 => Just(Status::Cancelled), 1 => Just(Status::Expired)];
    (step(), 0_u64..70, status, prop::option::of(line())).prop_map(|(step, read_at, status, part)| {
        let request = match part {
            None => Request::Cancel(step),
            Some(line) => Request::CancelPart(Box::new(Part { step, caller: "".into(), key: "k".into(), lines: [line][..].into() })),
        };
        request.with(OrderOption::Forgotten { read_at: LogIndex(read_at), status }.into())
    })
}

fn order_ref() -> impl Strategy<Value = OrderRef> {
    (prop_oneof![number(), 7_u64..40], 0_u16..3).prop_map(|(index, position)| OrderRef { index: LogIndex(index), position })
}

/// A random `Former` option, which describes the order to replace. It is false, but often well-formed, and the state then trusts it as the
/// description of a forgotten order.
fn former() -> impl Strategy<Value = OrderOption> {
    let seated =
        (number(), number(), any::<(u8, u8)>(), prop::collection::vec(number(), 0..3)).prop_map(|(sku, map, (from, to), seats)| {
            let seats = seats.into_iter().map(|seat| Seat(seat as u32)).collect();
            Seated { sku: SkuId(sku as u32), map: SkuId(map as u32), journey: Journey { from, to }, seats }
        });
    let lines = prop_oneof![good_lines(), prop::collection::vec(line(), 0..20)];
    let status = prop::sample::select(vec![Status::Confirmed, Status::Confirmed, Status::Confirmed, Status::Released, Status::Expired]);
    let forgotten = prop::option::weighted(0.8, (prop_oneof![number(), 7_u64..40].prop_map(LogIndex), status));
    (".{0,2}", lines, prop::option::weighted(0.2, seated), number(), forgotten).prop_map(|(buyer, lines, seated, created, forgotten)| {
        let (buyer, lines, seats) = (buyer.into(), lines.into(), seated.into_iter().collect());
        OrderOption::Former(Former { buyer, lines, seats, created: Stamp(created), node: NodeId(created % 2), forgotten }.into())
    })
}

fn good_lines() -> impl Strategy<Value = Vec<OrderLine>> {
    prop::collection::vec((0_u32..3, 1_u32..4).prop_map(|(sku, units)| OrderLine { sku: SkuId(sku), units }), 1..3)
}

/// A well-formed order, which may replace another.
fn replacement() -> impl Strategy<Value = Request<'static>> {
    let more = prop::option::of(prop_oneof![4 => Just(OrderOption::WriteOff), 1 => Just(OrderOption::House)]);
    (order(), good_lines(), prop::option::weighted(0.7, (order_ref(), former(), more))).prop_map(|(order, lines, old)| {
        let options = old.into_iter().flat_map(|(old, former, more)| [OrderOption::Replaces(old), former].into_iter().chain(more));
        Request::Order(OrderRequest { lines: lines.into(), apply_before: Stamp(u64::MAX), ..order }).with(options.collect())
    })
}

/// A random request. A third of them have options, which may be invalid for that kind of request.
fn request() -> impl Strategy<Value = Request<'static>> {
    let option = prop_oneof![
        number().prop_map(|ttl| OrderOption::HoldTtl(Millis(ttl))),
        ".{0,2}".prop_map(|id| OrderOption::Payment(id.into())),
        Just(OrderOption::By(Author::Buyer)),
        number().prop_map(|index| OrderOption::Forgotten { read_at: LogIndex(index), status: Status::Confirmed }),
        Just(OrderOption::By(Author::Operator(Who::anyone()))),
        order_ref().prop_map(OrderOption::Replaces),
        order_ref().prop_map(OrderOption::ReplacedBy),
        former(),
        Just(OrderOption::House),
        Just(OrderOption::WriteOff),
        crate::mishaps::any_entered(),
        prop::sample::select(vec![
            OrderOption::TakenBack,
            OrderOption::InCallOff,
            OrderOption::ForCallOff(LogIndex(9)),
            OrderOption::Tag("".into()),
            OrderOption::Tag("nö".into())
        ]),
        (0_u128..9, good_lines()).prop_map(|(id, units)| {
            OrderOption::TakeBack(TakeBack { import: KeyHash(id), units: units.into(), seats: Seats::default() }.into())
        }),
    ];
    let options = prop::option::weighted(0.3, prop::collection::vec(option, 1..3));
    (plain_request(), options).prop_map(|(request, options)| match options {
        Some(options) => request.with(options.into_iter().collect()),
        None => request,
    })
}

fn plain_request() -> impl Strategy<Value = Request<'static>> {
    let own = (order(), prop::option::of(number()), prop::option::of(".{0,9}"), prop::option::of(".{0,9}"));
    let part = || (step(), ".{0,3}", prop::collection::vec(line(), 0..20));
    let part_of =
        |(step, key, lines): (_, String, Vec<OrderLine>)| Box::new(Part { step, caller: "".into(), key: key.into(), lines: lines.into() });
    prop_oneof![
        4 => order().prop_map(Request::Order),
        2 => own.prop_map(|(order, ttl, reference, metadata)| {
            Request::Order(order).with(OrderOptions::of_order(ttl.map(Millis), reference.as_deref(), metadata.as_deref()))
        }),
        1 => part().prop_map(part_of).prop_map(Request::ReleasePart),
        1 => part().prop_map(part_of).prop_map(Request::CancelPart),
        3 => (number(), ".{0,30}", number(), any::<bool>()).prop_map(|(sku, buyer, quantity, confirm)| Request::Join(Join {
            sku: SkuId(sku as u32), buyer: buyer.into(), quantity: quantity as u32, confirm, apply_before: Stamp(u64::MAX),
        })),
        1 => (number(), number(), number()).prop_map(|(sku, ticket, before)| Request::Leave {
            place: PlaceRef { sku: SkuId(sku as u32), ticket: Ticket(ticket as u32) }, apply_before: Stamp(before),
        }),
        1 => step().prop_map(Request::Confirm),
        2 => (number(), number(), prop::option::of(number())).prop_map(|(sku, ticket, to)| Request::ChangePlace(ChangePlace {
            place: PlaceRef { sku: SkuId(sku as u32), ticket: Ticket(ticket as u32) },
            change: to.map_or(PlaceChange::Remove, |to| PlaceChange::Lower(to as u32)),
            apply_before: Stamp(u64::MAX),
        })),
        1 => step().prop_map(Request::Release),
        1 => step().prop_map(Request::Cancel),
        3 => any_age(),
        5 => replacement(),
        1 => step().prop_map(Request::Extend),
        1 => (number(), number()).prop_map(|(sku, units)| Request::Return { sku: SkuId(sku as u32), units }),
    ]
}

fn settings() -> impl Strategy<Value = SettingsPatch> {
    (prop::option::of(number()), prop::option::of(number()), prop::option::of(number()), prop::option::of(number())).prop_map(
        |(opens_at, closes_at, limit, ttl)| SettingsPatch {
            title: None,
            opens_at: Some(opens_at.map(Stamp)),
            closes_at: Some(closes_at.map(Stamp)),
            per_buyer_limit: Some(limit.map(|limit| limit as u32)),
            hold_ttl: ttl.map(Millis),
            late_confirm: Some(LateConfirm::Reacquire),
        },
    )
}

fn terms() -> impl Strategy<Value = LineTerms> {
    let maybe = || prop::option::of(number());
    (maybe(), prop::option::of(".{0,3}"), maybe(), maybe(), 0_u32..18, number()).prop_map(
        |(at, beacon, ttl, pace, max_quantity, places)| LineTerms {
            order: at.map_or(LineOrder::Arrival, |at| match beacon {
                Some(beacon) if at % 2 == 1 => {
                    LineOrder::DrawWithFormat { at: Stamp(at), beacon: beacon.into(), format: BeaconFormat::Decimal(places as u16) }
                }
                _ => LineOrder::Draw { at: Stamp(at), beacon: beacon.map(Into::into) },
            }),
            offer_ttl: ttl.map(Millis),
            per_second: pace.map(|pace| pace as u32),
            max_quantity,
            max_places: places as u32,
        },
    )
}

/// A random command. Some have an author, and a few set the access policy.
fn command() -> impl Strategy<Value = Command<'static>> {
    let set = (number(), 0_usize..9, ".{0,9}").prop_map(|(if_version, length, text)| {
        SetPolicy { if_version, bytes: vec![7; length], action: AuditAction::new(&text, "", "") }.by(Who::new(&text))
    });
    let authored = (plain_command(), prop::option::of(".{0,9}"));
    prop_oneof![9 => authored.prop_map(|(command, who)| command.by(who.as_deref().map(Who::new))), 1 => set]
}

fn upkeep() -> impl Strategy<Value = OperatorCommand> {
    let maybe = || prop::option::weighted(0.3, number());
    let orders =
        prop::collection::vec((number(), 0_u16..3).prop_map(|(index, position)| OrderRef { index: LogIndex(index), position }), 0..3);
    let place = (number(), number()).prop_map(|(sku, ticket)| PlaceRef { sku: SkuId(sku as u32), ticket: Ticket(ticket as u32) });
    prop_oneof![
        (maybe(), maybe(), maybe(), maybe(), maybe(), maybe()).prop_map(|(orders, of_buyer, skus, window, hold, longest)| {
            OperatorCommand::SetParams(ParamsPatch {
                max_orders: orders,
                max_orders_per_buyer: of_buyer.map(|most| most as u32),
                max_skus: skus.map(|most| most as u32),
                cancel_window: window.map(Millis),
                default_hold_ttl: hold.map(Millis),
                max_hold_ttl: longest.map(Millis),
            })
        }),
        (number(), maybe())
            .prop_map(|(sku, version)| OperatorCommand::RetireSku { sku: SkuId(sku as u32), if_version: version.map(Version) }),
        (orders, prop::collection::vec(place, 0..4), prop::option::of(number())).prop_map(|(orders, places, hash)| {
            let erasure = Erasure { orders, places };
            let Some(hash) = hash else { return OperatorCommand::Erase(erasure) };
            let contents = erasure.orders.iter().map(|&order| MaskedContent { order, named: Fingerprint(hash), masked: Fingerprint(0) });
            OperatorCommand::EraseBuyer(BuyerErasure { contents: contents.collect(), erasure, buyer: BuyerHash(hash.into()) })
        }),
        (maybe(), maybe(), maybe()).prop_map(|(max_plans_bytes, max_maps_bytes, max_erased_orders)| OperatorCommand::SetParamsWith {
            patch: ParamsPatch::default(),
            more: MoreParamsPatch { max_plans_bytes, max_maps_bytes, max_erased_orders },
        }),
        (".{0,2}", maybe(), number()).prop_map(|(name, done, due)| {
            OperatorCommand::SetMonitors(vec![Monitor {
                kind: MonitorKind::Webhook,
                name: name.into(),
                done: done.map(Stamp),
                due: Stamp(due),
            }])
        }),
        (number(), prop::sample::select(vec![HaltChange::Pause, HaltChange::Resume, HaltChange::CallOff]))
            .prop_map(|(sku, change)| OperatorCommand::Halt { sku: SkuId(sku as u32), change }),
        (number(), number(), maybe()).prop_map(|(sku, at, version)| OperatorCommand::Postpone {
            sku: SkuId(sku as u32),
            opens_at: Stamp(at),
            if_version: version.map(Version)
        }),
        (number(), prop::collection::vec(number().prop_map(|ticket| Ticket(ticket as u32)), 0..4), any::<bool>())
            .prop_map(|(sku, tickets, undo)| OperatorCommand::Bar { sku: SkuId(sku as u32), tickets, undo }),
        (number(), prop::option::of(".{0,2}"))
            .prop_map(|(sku, text)| OperatorCommand::SetNotice { sku: SkuId(sku as u32), text: text.map(Box::from) }),
        (number(), maybe(), any::<bool>()).prop_map(|(sku, spared, whole_orders)| OperatorCommand::DecideCallOff {
            sku: SkuId(sku as u32),
            decision: spared.map_or(Decision::Keep, |goods| Decision::Refund { spared: vec![SkuId(goods as u32)], whole_orders }),
        }),
        (number(), prop::collection::vec(order_ref(), 0..20)).prop_map(|(decided, orders)| OperatorCommand::NoteCallOffStuck {
            decided: LogIndex(decided),
            stuck: Stuck { obstacle: Obstacle::Lost, orders },
        }),
        ".{0,1}".prop_map(|name| OperatorCommand::RemoveMonitors(name.into())),
        number().prop_map(|index| OperatorCommand::NoteBackup { index: LogIndex(index) }),
        (number(), number(), maybe(), any::<bool>(), ".{0,3}", number()).prop_map(|(sku, stock, if_stock, close_if_short, reason, key)| {
            let (sku, reason, key) = (SkuId(sku as u32), reason.into(), key.to_string().into());
            OperatorCommand::SetStock(SetStock { sku, stock, if_stock, close_if_short, reason, reference: None, key })
        }),
        any::<([u8; 16], bool)>().prop_map(|(id, forget_names)| OperatorCommand::RemovePlan { plan: PlanId(id), forget_names }),
    ]
}

fn plain_command() -> impl Strategy<Value = Command<'static>> {
    let sku = || number().prop_map(|n| SkuId(n as u32));
    prop_oneof![
        6 => (prop::collection::vec(request(), 0..6), 0_u64..4)
            .prop_map(|(requests, seq)| Command::Batch(Batch { session: SessionId(6), seq: Seq(seq), requests })),
        1 => (sku(), number(), settings())
            .prop_map(|(sku, version, settings)| Command::PatchSku(PatchSku { sku, if_version: Version(version), settings })),
        1 => (number(), settings()).prop_map(|(stock, settings)| {
            Command::CreateSku(CreateSku { name: SkuName::new(&format!("sku-{stock}")).expect("short"), stock, settings })
        }),
        1 => (sku(), any::<i64>(), number()).prop_map(|(sku, delta, key)| Command::AdjustStock(AdjustStock {
            sku, delta, reason: "r".into(), reference: None, key: key.to_string().into(),
        })),
        1 => (sku(), any::<bool>()).prop_map(|(sku, open)| Command::SetSale { sku, open }),
        1 => (number(), number(), number()).prop_map(|(node, incarnation, attempt)| Command::OpenSession(OpenSession {
            node: NodeId(node), incarnation: Incarnation(incarnation), attempt: Attempt(attempt),
        })),
        1 => number().prop_map(|session| Command::CloseSession { session: SessionId(session) }),
        1 => (sku(), number(), number())
            .prop_map(|(sku, session, units)| Command::Grant(vec![Grant { sku, session: SessionId(session), units }; 2])),
        1 => (sku(), any::<bool>()).prop_map(|(sku, pooled)| Command::SetMode {
            skus: vec![sku, sku], mode: if pooled { Mode::Pooled } else { Mode::Sliced },
        }),
        3 => (sku(), terms()).prop_map(|(sku, terms)| Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([1; 32]) })),
        1 => (sku(), ".{0,3}").prop_map(|(sku, number)| Command::Line(LineCommand::Draw { sku, number: number.into() })),
        1 => sku().prop_map(|sku| Command::Line(LineCommand::End { sku })),
        1 => Just(Command::Tick),
        4 => upkeep().prop_map(|command| Command::Operate(Box::new(command))),
        1 => Just(Command::RaiseLevel { to: Level::NEWEST }),
        1 => Just(Command::RaiseWithMembers {
            to: Level::NEWEST, records: vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }],
        }),
        1 => (number(), any::<bool>()).prop_map(|(node, drained)| {
            Command::Member(MemberCommand::Set { node: NodeId(node), change: RecordChange::Drained(drained) })
        }),
        1 => (sku(), prop::option::of(number()))
            .prop_map(|(sku, version)| Command::RemoveSku { sku, if_version: version.map(Version) }),
        1 => (sku(), number(), settings(), prop::option::of(number())).prop_map(|(sku, version, settings, most)| Command::PatchSkuWith {
            patch: PatchSku { sku, if_version: Version(version), settings },
            more: MoreSettings { max_hold_ttl: Some(most.map(Millis)) },
        }),
    ]
}

/// The check of a snapshot drops the inner records of each page, so the state needs several of each kind.
#[test]
fn the_check_refuses_the_changed_records_that_the_reader_refuses() {
    use crate::world::{World, bytes, order, read};
    let mut world = World::new(Params::default());
    world.raise(Level::NEWEST);
    let sku = world.create("tee", 30, SettingsPatch::default());
    for buyer in ["ann", "bob", "cem", "dee", "eve"] {
        world.request(1, Request::Order(order(buyer, "key", &[(sku, 2)])));
    }
    let sound = bytes(&world.state);
    let is_refused = |at: &usize| read(&[&sound[..*at], &[sound[*at] ^ 1], &sound[*at + 1..]].concat()).is_err();
    assert!((0..sound.len()).filter(is_refused).count() > sound.len() / 2);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_command_with_any_numbers_is_answered(commands in prop::collection::vec((command(), number()), 1..60)) {
        let (mut one, mut other) = (founded(), founded());
        for (n, (command, stamp)) in commands.into_iter().enumerate() {
            let index = LogIndex(7 + n as u64);
            let entry = Entry::Command(Stamp(stamp), command);
            let (here, there) = (one.apply(index, &entry), other.apply(index, &entry));
            prop_assert_eq!(here.outcome, there.outcome);
            prop_assert_eq!(one.digest(), other.digest());
            prop_assert!(one.skus().chain(one.retired_skus()).all(Sku::is_conserved));
        }
        crate::world::through_bytes(&one);
    }

    /// Sends random requests in valid batches at the newest level. The previous test seldom does: few of its batches have the right
    /// sequence number, and most are applied at a lower level.
    #[test]
    fn any_request_is_judged_at_the_newest_level(
        entries in prop::collection::vec((prop::collection::vec(prop_oneof![replacement(), request()], 1..4), upkeep(), number()), 1..20),
    ) {
        let mut world = crate::world::World::new(Params::default());
        world.raise(Level::NEWEST);
        world.gets_false_contents = true;
        for name in ["a", "b", "c"] {
            world.create(name, 30, SettingsPatch::default());
        }
        for (requests, upkeep, pace) in entries {
            for request in requests {
                world.request(1, request);
            }
            world.clock += pace % 8 * 100_000;
            world.apply(Command::Operate(Box::new(upkeep)));
            prop_assert!(world.state.skus().chain(world.state.retired_skus()).all(Sku::is_conserved));
        }
        crate::world::through_bytes(&world.state);
    }

    #[test]
    fn spoilt_bytes_of_a_command_are_refused_or_answered(command in command(), at in any::<prop::sample::Index>(), byte in any::<u8>()) {
        let mut bytes = codec::stamp_entry(Stamp(20), &codec::encode(&command)).to_vec();
        let at = at.index(bytes.len());
        bytes[at] = byte;
        if let Ok((stamp, command)) = codec::read_entry(&bytes) {
            founded().apply(LogIndex(7), &Entry::Command(stamp, command));
        }
    }

    #[test]
    fn spoilt_or_cut_snapshots_are_refused_or_hold_together(at in any::<prop::sample::Index>(), byte in any::<u8>(), cut in any::<bool>()) {
        let mut bytes = founded().snapshot().collect::<Vec<_>>().concat();
        let at = at.index(bytes.len());
        if cut { bytes.truncate(at) } else { bytes[at] = byte }
        let mut reader = SnapshotReader::new();
        if reader.push(&bytes).is_ok() && let Ok(state) = reader.finish() {
            prop_assert!(!cut);
            prop_assert!(state.skus().all(Sku::is_conserved));
        }
    }
}
