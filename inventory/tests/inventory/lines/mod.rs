//! Tests waiting lines: single cases here and in `safeguards`, random histories in `model` and `bots`.

mod bots;
mod model;
mod safeguards;

use holdfast_inventory::*;

use crate::world::{World, order};

const SKU: SkuId = SkuId(0);
const NEVER: Stamp = Stamp(u64::MAX);
const SECRET: DrawSecret = DrawSecret([8; 32]);
const ARRIVAL: LineTerms =
    LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 3, max_places: MAX_PLACES };

fn draw(at: u64, beacon: Option<&str>) -> LineTerms {
    LineTerms { order: LineOrder::Draw { at: Stamp(at), beacon: beacon.map(Box::from) }, ..ARRIVAL }
}

fn set(sku: SkuId, terms: LineTerms) -> LineCommand {
    LineCommand::Set { sku, terms, secret: SECRET }
}

fn join(sku: SkuId, buyer: &str, quantity: u32) -> Join<'static> {
    Join { sku, buyer: buyer.to_owned().into(), quantity, confirm: false, apply_before: NEVER }
}

fn place(ticket: u32) -> PlaceRef {
    PlaceRef { sku: SKU, ticket: Ticket(ticket) }
}

fn opens_at(at: u64) -> SettingsPatch {
    SettingsPatch { opens_at: Some(Some(Stamp(at))), ..SettingsPatch::default() }
}

fn change(ticket: u32, change: PlaceChange) -> Request<'static> {
    Request::ChangePlace(ChangePlace { place: place(ticket), change, apply_before: NEVER })
}

fn signed(request: Request<'static>, by: Party) -> Request<'static> {
    match by {
        Party::Buyer => request.with(OrderOption::By(Author::Buyer).into()),
        Party::Shop => request,
        Party::Operator => request.with(OrderOption::By(Author::Operator(Who::new("olga.1"))).into()),
    }
}

impl World {
    fn with_line(params: Params, stock: u64, settings: SettingsPatch, terms: LineTerms) -> Self {
        let mut world = Self::new(params);
        world.raise(Level::L4_LINES);
        world.create("tee", stock, settings);
        assert_eq!(world.operate(set(SKU, terms)), Ok(false));
        world
    }

    /// Applies an operator's command on a line. Returns true if it changed nothing, because the line was already as requested.
    fn operate(&mut self, command: LineCommand) -> Result<bool, SkuRefusal> {
        let CommandOutcome::Sku(result) = self.apply(Command::Line(command)).outcome else { panic!("not the outcome of a SKU") };
        result.map(|done| done.replayed)
    }

    /// Sets a policy that refuses these buyers and no others.
    fn refuse(&mut self, buyers: &[String]) {
        let bytes = format!(r#"{{"mode":"keys","refused_buyers":{buyers:?}}}"#).into_bytes();
        let set = SetPolicy { if_version: self.state.policy().version, bytes, action: AuditAction::new("access refuse", "", "") };
        assert!(matches!(self.apply(set.by(Who::anyone())).outcome, CommandOutcome::Policy(Ok(_))));
    }

    fn crowd(&mut self, sku: SkuId, name: &str, count: u32, quantity: u32) {
        for buyer in 0..count {
            let outcome = self.request(1, Request::Join(join(sku, &format!("{name}-{buyer}"), quantity)));
            assert!(matches!(outcome, Outcome::Placed { changed: true, .. }), "{outcome:?}");
        }
    }

    fn board(&self) -> Board {
        self.state.board(SKU).expect("a line")
    }

    fn tick_at(&mut self, clock: u64) {
        self.clock = clock;
        self.apply(Command::Tick);
    }

    fn restock(&mut self, delta: i64) {
        let key = self.state.last_index().to_string().into();
        self.apply(Command::AdjustStock(AdjustStock { sku: SKU, delta, reason: "found".into(), reference: None, key }));
    }

    /// Simulates a restart: replaces the state with one that is read from its snapshot, after checking that the two agree.
    fn restart(&mut self) {
        let mut reader = SnapshotReader::new();
        self.state.snapshot().checked().for_each(|chunk| reader.push(&chunk.expect("its own snapshot")).expect("its own part"));
        let read = reader.finish().expect("its own snapshot");
        assert!(read.snapshot().eq(self.state.snapshot()) && read.skus().eq(self.state.skus()));
        assert_eq!((read.next_deadline(), read.gauges()), (self.state.next_deadline(), self.state.gauges()));
        self.state = read;
    }
}

#[test]
fn below_its_level_there_is_no_line() {
    let mut world = World::new(Params::default());
    world.raise(Level::L3_ACCESS);
    world.create("tee", 5, SettingsPatch::default());
    for who in [None, Some(Who::anyone())] {
        let command = Command::Line(set(SKU, ARRIVAL)).by(who);
        assert_eq!(command.level(), Level::L4_LINES);
        let applied = world.apply(command);
        assert_eq!((applied.outcome, applied.events), (CommandOutcome::Sku(Err(SkuRefusal::OutOfBounds)), vec![]));
    }
    assert_eq!(Request::Join(join(SKU, "ann", 1)).level(), Level::L4_LINES);
}

#[test]
fn a_line_takes_all_slices_back_and_is_never_sliced() {
    let mut world = World::new(Params::default());
    world.raise(Level::L4_LINES);
    let [_, other] = ["tee", "mug"].map(|name| world.create(name, 10_000, SettingsPatch::default()));
    let grant = Command::Grant(vec![Grant { sku: SKU, session: world.state.session_of(NodeId(1)).expect("open").id, units: 70 }]);
    assert_eq!(world.apply(grant.clone()).touched, [SKU]);
    assert_eq!(world.operate(set(SKU, ARRIVAL)), Ok(false));
    world.apply(Command::SetMode { skus: vec![SKU], mode: Mode::Sliced });
    world.apply(grant);
    assert_eq!(world.board().available, 10_000);

    world.apply(Command::SetMode { skus: vec![other], mode: Mode::Pooled });
    let mut policy = Reconciler::new(ReconcileConfig::default());
    policy.elected(MonotonicTime(0), &world.state);
    let actions = policy.wake(MonotonicTime(0), world.state.last_index(), world.state.clock(), &world.state);
    assert!(actions.contains(&Action::Propose(Command::SetMode { skus: vec![other], mode: Mode::Sliced })), "{actions:?}");
}

#[test]
fn nobody_can_steer_a_draw_after_the_first_join() {
    let (terms, number) = (draw(2_000, Some("lottery")), |number: &str| LineCommand::Draw { sku: SKU, number: number.into() });
    let mut world = World::with_line(Params::default(), 0, SettingsPatch::default(), ARRIVAL);
    assert_eq!(world.operate(number("7")), Err(SkuRefusal::NoBeacon));
    assert_eq!(world.operate(set(SKU, draw(1_000, None))), Err(SkuRefusal::DrawPast));
    assert_eq!([(); 2].map(|()| world.operate(set(SKU, terms.clone()))), [Ok(false), Ok(true)]);
    world.crowd(SKU, "early", 5, 1);
    for other in [ARRIVAL, draw(2_001, Some("lottery")), draw(2_000, None), LineTerms { max_quantity: 2, ..terms.clone() }] {
        assert_eq!(world.operate(set(SKU, other)), Err(SkuRefusal::LineFixed));
    }
    let paced = LineTerms { per_second: Some(5), ..terms };
    assert_eq!(world.operate(LineCommand::Set { sku: SKU, terms: paced, secret: DrawSecret([9; 32]) }), Ok(false));
    assert_eq!(world.operate(number("7")), Err(SkuRefusal::DrawEarly { at: Stamp(2_000) }));
    assert_eq!(world.state.next_deadline(), Some(Stamp(2_000)));
    world.clock = 2_000;
    world.crowd(SKU, "late", 2, 1);
    let roll = world.state.receipts(SKU, Ticket(0)).take(5).fold(EMPTY_ROLL, |roll, receipt| next_roll(&roll, receipt));
    let board = world.board();
    assert_eq!((board.frozen, board.roll, board.commitment, board.drawn), (Some(5), roll, Some(draw_commitment(&SECRET.0)), None));
    let entered = ["", "7", "7", "8"].map(|text| world.operate(number(text)));
    assert_eq!(entered, [Err(SkuRefusal::OutOfBounds), Ok(false), Ok(true), Err(SkuRefusal::LineFixed)]);
    assert_eq!(world.board().drawn.map(|drawn| drawn.seed), Some(draw_seed(&SECRET.0, &roll, "7")));
}

#[test]
fn terms_and_joins_out_of_bounds_change_nothing() {
    let settings = SettingsPatch { closes_at: Some(Some(Stamp(2_000))), ..SettingsPatch::default() };
    let mut world = World::with_line(Params::default(), 0, settings, LineTerms { max_places: 1, ..ARRIVAL });
    world.crowd(SKU, "ann", 1, 1);
    let before = world.board();
    for terms in [
        LineTerms { max_quantity: MAX_PLACE_UNITS + 1, ..ARRIVAL },
        LineTerms { max_places: MAX_PLACES + 1, ..ARRIVAL },
        LineTerms { per_second: Some(0), ..ARRIVAL },
        LineTerms { offer_ttl: Some(Millis(0)), ..ARRIVAL },
        draw(5_000, Some(&"x".repeat(MAX_BEACON_BYTES + 1))),
    ] {
        assert_eq!(world.operate(set(SKU, terms)), Err(SkuRefusal::OutOfBounds));
    }
    for (clock, ask, refusal) in [
        (1_000, join(SKU, "bob", 1), Refusal::LineFull { sku: SKU }),
        (2_000, join(SKU, "bob", 1), Refusal::Closed { sku: SKU }),
        (2_000, join(SKU, "bob", 257), Refusal::TooManyUnits { sku: SKU, most: 3 }),
        (2_000, join(SKU, "bob", 0), Refusal::TooManyUnits { sku: SKU, most: 3 }),
        (2_000, Join { apply_before: Stamp(2_000), ..join(SKU, "bob", 0) }, Refusal::TooLate),
        (2_000, join(SKU, &"b".repeat(MAX_NAME_BYTES + 1), 1), Refusal::UnknownSku { sku: SKU }),
    ] {
        world.clock = clock;
        assert_eq!(world.request(1, Request::Join(ask)), Outcome::Refused(refusal));
    }
    assert_eq!(world.request(2, Request::Join(join(SKU, "ann-0", 1))), Outcome::Placed { place: place(0), changed: false });
    assert_eq!(world.board(), before);
}

#[test]
fn long_lines_take_turns_and_ticks_continue_them() {
    let mut world = World::with_line(Params::default(), 9_000, opens_at(2_000), ARRIVAL);
    let mug = world.create("mug", 9_000, opens_at(2_000));
    assert_eq!(world.operate(set(mug, ARRIVAL)), Ok(false));
    world.crowd(SKU, "ann", 700, 1);
    world.crowd(mug, "ann", 700, 1);
    for (clock, served) in [(2_010, [512, 0]), (2_030, [512, 512]), (2_050, [700, 700])] {
        assert!(world.state.next_deadline().is_some_and(|due| due < Stamp(clock)));
        world.tick_at(clock);
        world.restart();
        assert_eq!([SKU, mug].map(|sku| world.state.board(sku).expect("a line").served), served);
    }
}

#[test]
fn a_line_keeps_its_pace_and_saves_up_a_tenth_of_a_second() {
    for pace in [10, 2_500] {
        let mut world = World::with_line(Params::default(), 9_000, opens_at(60_000), LineTerms { per_second: Some(pace), ..ARRIVAL });
        world.crowd(SKU, "ann", 3_000, 1);
        (60_000..=61_000).step_by(20).for_each(|clock| world.tick_at(clock));
        assert_eq!(world.board().served, 1 + pace / 10 + pace);
    }
}

#[test]
fn many_set_aside_keep_their_order_through_snapshots() {
    let mut world = World::with_line(Params::default(), 1, SettingsPatch::default(), ARRIVAL);
    world.crowd(SKU, "pair", 1_200, 2);
    assert_eq!((world.board().front, world.board().is_final), (Rank(0), true), "an odd unit moves nothing");
    world.crowd(SKU, "single", 1, 1);
    (1_001..1_003).for_each(|clock| world.tick_at(clock));
    assert_eq!((world.board().served, world.board().aside), (1, 1_200));
    for _ in 0..3 {
        world.restart();
        world.restock(800);
    }
    assert!(world.contents.values().skip(1).map(|order| order.buyer.to_string()).eq((0..1_200).map(|at| format!("pair-{at}"))));
}

#[test]
fn a_full_cluster_delays_the_line_and_costs_nobody_a_place() {
    let mut world = World::with_line(Params { max_orders: 1, ..Params::default() }, 5, SettingsPatch::default(), ARRIVAL);
    world.crowd(SKU, "ann", 2, 1);
    assert_eq!((world.board().served, world.board().waiting, world.state.next_deadline()), (1, 1, Some(Stamp(2_000))));
    (1..=2).for_each(|days| world.tick_at(days * 86_400_000));
    assert_eq!(world.board().served, 2);
}

#[test]
fn a_late_confirm_does_not_pass_the_line() {
    let settings = SettingsPatch { late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() };
    let mut world = World::with_line(Params::default(), 1, settings, LineTerms { offer_ttl: Some(Millis(100)), ..ARRIVAL });
    world.crowd(SKU, "ann", 2, 1);
    world.clock += 100;
    let late = world.step(world.state.place(place(0)).and_then(|place| place.order).expect("served"), true);
    assert_eq!(world.request(1, Request::Confirm(late)), Outcome::Refused(Refusal::HoldExpired { refund_required: true }));
    assert_eq!(world.board().served, 2);
}

#[test]
fn a_late_confirm_takes_units_that_a_closed_line_cannot_use() {
    let settings =
        SettingsPatch { late_confirm: Some(LateConfirm::Reacquire), closes_at: Some(Some(Stamp(1_050))), ..SettingsPatch::default() };
    let mut world = World::with_line(Params::default(), 1, settings, LineTerms { offer_ttl: Some(Millis(100)), ..ARRIVAL });
    world.crowd(SKU, "ann", 2, 1);
    world.tick_at(2_000);
    let late = world.step(world.state.place(place(0)).and_then(|place| place.order).expect("served"), true);
    assert!(matches!(world.request(1, Request::Confirm(late)), Outcome::Transitioned(Transitioned { changed: true, .. })));
    assert_eq!((world.board().waiting, world.board().available), (1, 0));
}

#[test]
fn a_line_that_nobody_joined_may_begin_again() {
    let mut world = World::with_line(Params::default(), 1, SettingsPatch::default(), ARRIVAL);
    assert_eq!([LineCommand::End { sku: SKU }, set(SKU, ARRIVAL)].map(|command| world.operate(command)), [Ok(false); 2]);
    world.crowd(SKU, "ann", 1, 1);
    assert_eq!(world.board().served, 1);
}

#[test]
fn an_ended_line_frees_its_places_and_never_begins_again() {
    let mut world = World::with_line(Params::default(), 1, SettingsPatch::default(), draw(2_000, None));
    world.crowd(SKU, "ann", 3, 1);
    assert_eq!([(); 2].map(|()| world.operate(LineCommand::End { sku: SKU })), [Ok(false), Ok(true)]);
    world.restart();
    assert_eq!((world.board().joined, world.state.gauges().places, world.state.next_deadline()), (3, 0, None));
    assert_eq!(world.operate(set(SKU, draw(2_000, None))), Err(SkuRefusal::LineFixed));
    assert_eq!(world.request(1, Request::Join(join(SKU, "ann-0", 1))), Outcome::Refused(Refusal::NoLine { sku: SKU }));
    assert!(matches!(world.request(1, Request::Order(order("bob", "k", &[(SKU, 1)]))), Outcome::Accepted { .. }));
}

#[test]
fn a_removed_sku_takes_its_line_with_it() {
    let mut world = World::with_line(Params::default(), 1, SettingsPatch::default(), draw(2_000, None));
    world.crowd(SKU, "ann", 3, 1);
    world.apply(Command::RemoveSku { sku: SKU, if_version: None });
    world.restart();
    assert_eq!((world.state.gauges().lines, world.state.place(place(0)), world.state.next_deadline()), (0, None, None));
}

#[test]
fn an_id_opens_only_the_place_of_its_buyer() {
    let mut world = World::with_line(Params::default(), 0, SettingsPatch::default(), ARRIVAL);
    world.crowd(SKU, "ann", 2, 1);
    let secret = world.state.secret();
    let [own, lost] = ["ann-1", "bob"].map(|buyer| seal_place(secret, place(1), buyer));
    assert_eq!([&own, &lost].map(|id| world.state.place_by_id(id).map(|place| place.at)), [Some(place(1)), None]);
    assert_eq!((unseal(secret, &own), unseal_place(&Secret([1; 16]), &own)), (None, None));
}

#[test]
fn when_time_is_set_back_a_line_keeps_its_pace_and_a_draw_its_date() {
    const YEAR: u64 = 365 * 86_400_000;
    let mut world = World::with_line(Params::default(), 9, SettingsPatch::default(), LineTerms { per_second: Some(1), ..ARRIVAL });
    let mug = world.create("mug", 1, SettingsPatch::default());
    world.clock += YEAR;
    assert_eq!(world.operate(set(mug, draw(YEAR + 9_000, None))), Ok(false));
    world.crowd(SKU, "ann", 3, 1);
    world.state.set_time_back(Millis(YEAR));
    world.restart();
    for (clock, served) in [(1_800, 1), (2_000, 2), (3_000, 3), (20_000, 3)] {
        world.clock = clock;
        world.apply(Command::Tick);
        assert_eq!(world.board().served, served, "at {clock}");
    }
    assert_eq!(world.state.board(mug).expect("a line").drawn, None);
}
