//! [`Level::L10_SEATS`]: plans, maps and the seats of orders, case by case and against a model.

mod commands;
pub(crate) mod desk;
mod lines;
mod model;
mod moves;
mod orders;
mod plans;
mod room;
mod steps;
mod total;

use std::collections::BTreeMap;

use holdfast_inventory::*;

use crate::world::{World, order, through_bytes};

pub(crate) const HOLD: u64 = 1_000;
pub(crate) const HOUR: u64 = 3_600_000;

/// A test cluster (`World`) that also tracks the seats and status of each order from its events, as an order log does.
pub(crate) struct Venue {
    pub(crate) world: World,
    pub(crate) seats: BTreeMap<OrderRef, Seats>,
    pub(crate) statuses: BTreeMap<OrderRef, Status>,
    /// Maps each replaced order to the order that replaced it.
    pub(crate) successors: BTreeMap<OrderRef, OrderRef>,
    /// The events of the last applied entry.
    pub(crate) events: Vec<Event>,
}

/// Rows `r0`, `r1`, … of these lengths, with seats from 1.
pub(crate) fn rows(lengths: &[usize]) -> Vec<Row> {
    let seats = |length: usize| (1..=length).map(|seat| seat.to_string().into()).collect();
    lengths.iter().enumerate().map(|(row, length)| Row { name: format!("r{row}").into(), seats: seats(*length), at: Vec::new() }).collect()
}

pub(crate) fn stops(legs: u8) -> SkuOption {
    SkuOption::Stops((0..=legs).map(|stop| format!("s{stop}").into()).collect())
}

pub(crate) fn best(sku: SkuId) -> SeatPreference {
    SeatPreference { sku, journey: None, seats: SeatList::new(), apart: false }
}

pub(crate) fn chosen(sku: SkuId, seats: &[u32]) -> SeatPreference {
    SeatPreference { seats: seats.iter().copied().map(Seat).collect(), ..best(sku) }
}

pub(crate) fn riding(sku: SkuId, from: u8, to: u8) -> SeatPreference {
    SeatPreference { journey: Some(Journey { from, to }), ..best(sku) }
}

pub(crate) fn refused<T>(sku: SkuId, why: SeatRefusal) -> Result<T, Refusal> {
    Err(Refusal::Seats { sku, why })
}

fn numbers(seats: &[Seated]) -> Vec<u32> {
    seats.iter().flat_map(|seated| &seated.seats).map(|seat| seat.0).collect()
}

fn preferring(request: Request<'static>, preferences: &[SeatPreference]) -> Request<'static> {
    let mut options = request.options().clone();
    options.set_seat_preferences(preferences.iter().cloned());
    request.with(options)
}

impl Venue {
    /// Creates a venue whose state forgets an order within two hours after the order has ended or was confirmed.
    pub(crate) fn new() -> Self {
        let [idempotency_ttl, idempotency_after_end, cancel_window] = [Millis(HOUR); 3];
        Self::of(Params { idempotency_ttl, idempotency_after_end, cancel_window, state_hash_every: 5, ..Params::default() })
    }

    pub(crate) fn of(params: Params) -> Self {
        let mut world = World::new(params);
        world.raise(Level::L10_SEATS);
        Self { world, seats: BTreeMap::new(), statuses: BTreeMap::new(), successors: BTreeMap::new(), events: Vec::new() }
    }

    /// Creates a venue with one SKU whose seat plan has rows of these lengths.
    pub(crate) fn with(lengths: &[usize], more: &[SkuOption]) -> (Self, SkuId) {
        let mut venue = Self::new();
        let plan = venue.add_plan(lengths);
        let sku = venue.create("seated", 0, &[&[plan], more].concat()).unwrap();
        (venue, sku)
    }

    pub(crate) fn state(&self) -> &Inventory {
        &self.world.state
    }

    pub(crate) fn apply(&mut self, command: Command<'_>) -> CommandOutcome {
        let applied = self.world.apply(command);
        for (at, event) in applied.events.iter().enumerate() {
            let (order, status) = match &event.kind {
                EventKind::Accepted { order, status } => (order.at, *status),
                EventKind::Changed { order, status, .. } | EventKind::Reduced { order, status, .. } => (*order, *status),
                _ => continue,
            };
            self.statuses.insert(order, status);
            match seats_behind(&applied.events, at) {
                Some(seats) => drop(self.seats.insert(order, seats.clone())),
                None => assert!(self.seats_of(order).is_empty(), "{event:?} has no seats behind it"),
            }
        }
        self.events = applied.events;
        self.follow_links();
        applied.outcome
    }

    /// Records the replacements in the last entry. Checks that the old and the new order name each other, and that the old one has ended.
    fn follow_links(&mut self) {
        let annotations = || self.events.iter().filter_map(|event| event.kind.options());
        let links: Vec<_> = annotations().filter_map(|(old, options)| Some((old, options.replaced_by()?))).collect();
        assert!(annotations().filter_map(|(new, options)| Some((options.replaces()?, new))).eq(links.iter().copied()), "{links:?}");
        for (old, new) in links {
            assert_eq!(self.successors.insert(old, new), None, "{old:?} has two successors");
            assert!(!self.statuses[&old].is_live(), "{old:?} lives beside its successor");
        }
    }

    pub(crate) fn operate(&mut self, command: Command<'_>) -> Result<SkuDone, SkuRefusal> {
        let CommandOutcome::Sku(result) = self.apply(command.by(Some(Who::anyone()))) else { panic!("no command on a SKU") };
        result
    }

    pub(crate) fn add_plan(&mut self, lengths: &[usize]) -> SkuOption {
        let plan = Plan::new(rows(lengths)).unwrap();
        assert!(matches!(self.apply(plan.command()), CommandOutcome::Upkeep(Ok(_))));
        SkuOption::Plan(plan.id())
    }

    /// Creates a SKU. Unless it is a sale, it gets the hold time [`HOLD`] and allows late confirms.
    pub(crate) fn create(&mut self, name: &str, stock: u64, options: &[SkuOption]) -> Result<SkuId, SkuRefusal> {
        let options: SkuOptions = options.iter().cloned().collect();
        let of_goods =
            SettingsPatch { hold_ttl: Some(Millis(HOLD)), late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() };
        let settings = if options.is_sale() { SettingsPatch::default() } else { of_goods };
        self.operate(Command::create_sku(CreateSku { name: SkuName::new(name).unwrap(), stock, settings }, options)).map(|done| done.sku)
    }

    /// Creates the goods `adult` and `child`, two kinds of tickets, in `sale`.
    pub(crate) fn tickets(&mut self, sale: SkuId) -> [SkuId; 2] {
        ["adult", "child"].map(|name| self.create(name, 100_000, &[SkuOption::InSale(Some(sale))]).unwrap())
    }

    pub(crate) fn change(&mut self, sku: SkuId, option: SkuOption) -> Result<SkuDone, SkuRefusal> {
        let patch = PatchSku { sku, if_version: self.state().sku(sku).unwrap().version, settings: SettingsPatch::default() };
        self.operate(Command::patch_sku(patch, option))
    }

    fn block_as(&mut self, key: &str, sku: SkuId, seats: &[u32], blocked: bool) -> Result<SkuDone, SkuRefusal> {
        let block = Block {
            sku,
            seats: seats.iter().copied().map(Seat).collect(),
            blocked,
            reason: "camera".into(),
            reference: None,
            key: key.into(),
        };
        self.operate(Command::Operate(Box::new(OperatorCommand::Block(block))))
    }

    pub(crate) fn block(&mut self, sku: SkuId, seats: &[u32], blocked: bool) -> Result<(), SkuRefusal> {
        self.block_as(&self.key(), sku, seats, blocked).map(drop)
    }

    pub(crate) fn key(&self) -> String {
        self.state().last_index().to_string()
    }

    pub(crate) fn batch(&mut self, requests: Vec<Request<'_>>) -> Vec<Outcome> {
        let session = self.state().session_of(NodeId(1)).unwrap();
        match self.apply(Command::Batch(Batch { session: session.id, seq: Seq(session.last_seq.0 + 1), requests })) {
            CommandOutcome::Batch(BatchApplied { result: BatchResult::Judged(judged), .. }) => judged.outcomes.clone(),
            other => panic!("not judged: {other:?}"),
        }
    }

    /// Applies one request. Returns the order that it created or refers to, or its refusal.
    pub(crate) fn ask(&mut self, request: Request<'_>) -> Result<OrderRef, Refusal> {
        match self.batch(vec![request])[0] {
            Outcome::Accepted { order, .. } | Outcome::Replayed { order } | Outcome::Transitioned(Transitioned { order, .. }) => Ok(order),
            Outcome::Refused(refusal) => Err(refusal),
            other => panic!("no order: {other:?}"),
        }
    }

    fn hold(&mut self, lines: &[(SkuId, u32)], preferences: &[SeatPreference]) -> Result<OrderRef, Refusal> {
        self.ask(preferring(Request::Order(order("ann", &self.key(), lines)), preferences))
    }

    fn sell(&mut self, lines: &[(SkuId, u32)], preferences: &[SeatPreference]) -> Result<OrderRef, Refusal> {
        self.ask(preferring(Request::Order(OrderRequest { confirm: true, ..order("ann", &self.key(), lines) }), preferences))
    }

    /// Holds `units` seats in an order with one line, and returns the numbers of the seats that it got.
    fn get(&mut self, units: u32, preference: SeatPreference) -> Result<Vec<u32>, Refusal> {
        let order = self.hold(&[(preference.sku, units)], &[preference])?;
        Ok(self.seats_of(order))
    }

    pub(crate) fn seats_of(&self, order: OrderRef) -> Vec<u32> {
        self.seats.get(&order).map_or_default(|seats| numbers(seats))
    }

    /// Builds a request of the given `kind`, such as a confirm, that carries the order's content and seats. A cancel is built so that it
    /// works even if the state has forgotten the order.
    pub(crate) fn step(&self, order: OrderRef, kind: impl FnOnce(Transition<'static>) -> Request<'static>) -> Request<'static> {
        let (request, mut options) = (kind(self.world.step(order, true)), OrderOptions::NONE);
        options.set_seats(self.seats.get(&order).map_or(&[], |seats| seats));
        if matches!(request, Request::Cancel(_) | Request::CancelPart(_)) {
            options.set(OrderOption::Forgotten { read_at: self.state().last_index(), status: Status::Confirmed });
            options.extend((self.state().level() >= Level::REFUND_RECORDS).then(|| OrderOption::Payments(ChainPayments::default().into())));
        }
        request.with(options)
    }

    pub(crate) fn take_step(&mut self, order: OrderRef, kind: fn(Transition<'static>) -> Request<'static>) -> Result<(), Refusal> {
        self.ask(self.step(order, kind)).map(drop)
    }

    pub(crate) fn part(&self, order: OrderRef, units: u32, preference: SeatPreference) -> Request<'static> {
        let is_held = self.state().order(order).is_some_and(|now| now.content.is_some());
        let lines = [OrderLine { sku: preference.sku, units }].into_iter().collect();
        let part = |step| Box::new(Part { step, caller: "shop".into(), key: self.key().into(), lines });
        let request = self.step(order, |step| if is_held { Request::ReleasePart(part(step)) } else { Request::CancelPart(part(step)) });
        if preference.seats.is_empty() { request } else { preferring(request, &[preference]) }
    }

    pub(crate) fn give_back(&mut self, order: OrderRef, units: u32, preference: SeatPreference) -> Result<(), Refusal> {
        self.ask(self.part(order, units, preference)).map(drop)
    }

    pub(crate) fn pass(&mut self, millis: u64) {
        self.world.clock += millis;
        self.apply(Command::Tick);
    }

    pub(crate) fn expire_all(&mut self) {
        self.pass(3 * HOLD);
    }

    pub(crate) fn forget_all(&mut self) {
        self.expire_all();
        (0..2).for_each(|_| self.pass(2 * HOUR));
        assert_eq!(self.state().gauges().orders, 0);
    }

    pub(crate) fn restart(&mut self) {
        self.world.state = through_bytes(self.state());
    }

    /// Draws the seat map for one leg as text: `.` for a free seat, `h` for a held one, `x` for a blocked one and `S` for a sold one.
    pub(crate) fn picture(&self, sku: SkuId, leg: u8) -> String {
        let map = self.state().seat_map(sku, Journey { from: leg, to: leg + 1 }).unwrap();
        let letter = |seat| match (map.is_free(seat), map.is_held(seat), map.is_blocked(seat)) {
            (true, false, false) => '.',
            (false, true, false) => 'h',
            (false, false, true) => 'x',
            (false, false, false) => 'S',
            uses => panic!("{seat:?} has several uses: {uses:?}"),
        };
        (0..self.state().seating(sku).unwrap().plan.seat_count()).map(Seat).map(letter).collect()
    }

    /// The description of the command in the audit entry that the last log entry has written.
    pub(crate) fn action(&self) -> String {
        let Some(EventKind::Acted(act)) = self.events.last().map(|event| &event.kind) else { panic!("no act") };
        act.action.to_string()
    }
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let tests: [Catch<Planted>; 13] = [
        (Planted::SkipLastLeg, orders::a_seat_is_sold_again_from_the_stop_where_its_passenger_leaves, "SoldOut"),
        (Planted::JoinOverAisle, orders::a_party_sits_in_one_row_or_says_apart, "NotTogether"),
        (Planted::StrandSingle, orders::a_hall_fills_from_the_middle_and_strands_no_single_seat, "strands"),
        (Planted::SameSeatTwice, orders::a_wrong_wish_is_refused_and_changes_nothing, "conservation of the seats"),
        (Planted::LateConfirmTakesSold, steps::a_late_confirm_gets_the_same_seats_or_none, "one use on each leg"),
        (Planted::LateConfirmWithoutSeats, steps::a_late_confirm_gets_the_same_seats_or_none, "conservation of the seats"),
        (Planted::ReturnOtherSeat, steps::a_partial_return_frees_the_named_seats_or_the_last_ones, "frees"),
        (Planted::ReturnUnitsOnly, steps::a_partial_return_frees_the_named_seats_or_the_last_ones, "conservation of the seats"),
        (Planted::SnapshotForgetsBlocks, commands::blocked_seats_leave_the_stock_and_come_back, "after a restart"),
        (Planted::KeepFailedSearch, desk::a_full_journey_writes_no_entry_until_a_seat_comes_back, "accepted"),
        (Planted::DeskSkipsMap, desk::a_full_journey_writes_no_entry_until_a_seat_comes_back, "writes no entry"),
        (Planted::SwapPastLine, moves::moves_in_a_full_hall_give_no_seat_twice_and_pass_nobody_in_line, "a move differs"),
        (Planted::SeatsStayFree, moves::moves_in_a_full_hall_give_no_seat_twice_and_pass_nobody_in_line, "leg 0"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
