//! [`Level::L9_YEARS`]: cancels at any age, settings, retiring and erasing, case by case.

mod any_age;
mod dropping;
mod erasing;
mod fills;
mod retiring;
mod settings;

use holdfast_inventory::*;

use crate::world::{World, order, through_bytes};

const MINUTE: u64 = 60_000;

/// Parameters with which the state forgets a confirmed order's idempotency key after five minutes, and the order itself after an hour.
fn params() -> Params {
    let (idempotency_ttl, idempotency_after_end) = (Millis(5 * MINUTE), Millis(MINUTE));
    Params { idempotency_ttl, idempotency_after_end, cancel_window: Millis(60 * MINUTE), state_hash_every: 3, ..Params::default() }
}

fn line_of_arrival(sku: SkuId) -> Command<'static> {
    let terms = LineTerms { order: LineOrder::Arrival, offer_ttl: None, per_second: None, max_quantity: 1, max_places: 100_000 };
    Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) })
}

fn changed(order: OrderRef, status: Status) -> Outcome {
    Outcome::Transitioned(Transitioned { order, status, changed: true })
}

impl World {
    /// Creates a cluster at `L9_YEARS` with one SKU, `tee`, of ten units.
    fn of_years() -> (Self, SkuId) {
        let mut world = Self::new(params());
        world.raise(Level::L9_YEARS);
        let tee = world.create("tee", 10, SettingsPatch::default());
        (world, tee)
    }

    fn create_under(&mut self, name: &str, stock: u64, options: &[SkuOption]) -> SkuId {
        let create = CreateSku { name: SkuName::new(name).unwrap(), stock, settings: SettingsPatch::default() };
        match self.apply(Command::create_sku(create, options.iter().cloned().collect::<SkuOptions>())).outcome {
            CommandOutcome::Sku(Ok(done)) => done.sku,
            other => panic!("not created: {other:?}"),
        }
    }

    fn sell_to(&mut self, buyer: &str, sku: SkuId, units: u32) -> OrderRef {
        let key = self.state.last_index().to_string();
        match self.request(1, Request::Order(OrderRequest { confirm: true, ..order(buyer, &key, &[(sku, units)]) })) {
            Outcome::Accepted { order, .. } => order,
            other => panic!("not sold: {other:?}"),
        }
    }

    fn pass_minutes(&mut self, minutes: u64) {
        self.clock += minutes * MINUTE;
        self.apply(Command::Tick);
    }

    /// Builds the cancel that a node would propose after it has just read the order as confirmed. With `part`, it is a partial cancel with
    /// that idempotency key and number of units.
    fn read_for_cancel(&self, order: OrderRef, part: Option<(&str, u32)>) -> Request<'static> {
        let step = self.step(order, true);
        let request = match part {
            None => Request::Cancel(step),
            Some((key, units)) => {
                let lines = [OrderLine { units, ..self.contents[&order].lines[0] }].into_iter().collect();
                Request::CancelPart(Box::new(Part { step, caller: "shop".into(), key: key.to_owned().into(), lines }))
            }
        };
        request.with(OrderOption::Forgotten { read_at: self.state.last_index(), status: Status::Confirmed }.into())
    }

    fn cancel_at_any_age(&mut self, order: OrderRef, part: Option<(&str, u32)>) -> Outcome {
        self.request(1, self.read_for_cancel(order, part))
    }

    /// Applies an operator's command with an author, so that it leaves an audit entry.
    fn give(&mut self, command: OperatorCommand) -> Applied {
        self.apply(Command::Operate(Box::new(command)).by(Some(Who::new("olga.1"))))
    }

    fn keep_up(&mut self, command: OperatorCommand) -> Result<UpkeepDone, UpkeepRefusal> {
        let CommandOutcome::Upkeep(result) = self.give(command).outcome else { panic!("not the outcome of upkeep") };
        result
    }

    fn enter(&mut self, sku: SkuId, buyer: &str) -> PlaceRef {
        let join = Join { sku, buyer: buyer.to_owned().into(), quantity: 1, confirm: true, apply_before: Stamp(u64::MAX) };
        match self.request(1, Request::Join(join)) {
            Outcome::Placed { place, .. } => place,
            other => panic!("no place: {other:?}"),
        }
    }

    fn pool_and_confirmed(&self, sku: SkuId) -> (u64, u64) {
        self.state.sku_or_removed(sku).map(|sku| (sku.pool, sku.confirmed)).unwrap()
    }

    fn go_on_from_a_snapshot(&mut self) {
        self.state = through_bytes(&self.state);
    }
}

/// The description of the command in the audit entry that this log entry has written.
fn action(applied: &Applied) -> String {
    let Some(EventKind::Acted(act)) = applied.events.last().map(|event| &event.kind) else { panic!("no act") };
    act.action.to_string()
}

#[test]
fn below_its_level_nothing_of_it_has_an_effect() {
    let mut world = World::new(params());
    world.raise(Level::L8_MERCHANTS);
    let tee = world.create("tee", 10, SettingsPatch::default());
    let order = world.sell_to("ann", tee, 1);
    world.apply(Command::SetSale { sku: tee, open: false });
    world.pass_minutes(70);
    assert_eq!(world.read_for_cancel(order, None).level(), Level::L9_YEARS);
    assert_eq!(world.cancel_at_any_age(order, None), Outcome::Refused(Refusal::UnknownOrder));
    let upkeep = CommandOutcome::Upkeep(Err(UpkeepRefusal::Level));
    for (command, outcome) in [
        (OperatorCommand::SetParams(ParamsPatch { max_skus: Some(5), ..ParamsPatch::default() }), upkeep.clone()),
        (OperatorCommand::Erase(Erasure { orders: vec![order], places: Vec::new() }), upkeep.clone()),
        (OperatorCommand::NoteBackup { index: LogIndex(1) }, upkeep),
        (OperatorCommand::RetireSku { sku: tee, if_version: None }, CommandOutcome::Sku(Err(SkuRefusal::OutOfBounds))),
    ] {
        assert_eq!(command.level(), Level::L9_YEARS);
        let applied = world.give(command);
        assert_eq!((applied.outcome, applied.events), (outcome, Vec::new()));
    }
    assert_eq!((world.state.params(), world.state.erased().len(), world.pool_and_confirmed(tee)), (&params(), 0, (9, 1)));
}

#[test]
fn the_newest_backup_is_noted_and_keeps_its_age_when_time_is_set_back() {
    let (mut world, _) = World::of_years();
    world.pass_minutes(10);
    assert_eq!((action(&world.give(OperatorCommand::NoteBackup { index: LogIndex(4) })), world.clock), ("backup: index=4".into(), 601_000));
    world.pass_minutes(1);
    assert_eq!(world.keep_up(OperatorCommand::NoteBackup { index: LogIndex(3) }), Ok(UpkeepDone::default()));
    assert_eq!(world.keep_up(OperatorCommand::NoteBackup { index: LogIndex(99) }), Err(UpkeepRefusal::OutOfBounds));
    world.state.set_time_back(Millis(MINUTE));
    assert_eq!(through_bytes(&world.state).last_backup(), Some(EntryAt { index: LogIndex(4), stamp: Stamp(541_000) }));
}

#[test]
fn monitors_need_their_level_are_in_digest_and_snapshot_and_keep_their_age_when_time_is_set_back() {
    let monitor = |name: &str, due| Monitor { kind: MonitorKind::Webhook, name: name.into(), done: None, due: Stamp(due) };
    let after = |level, due| {
        let mut world = World::new(params());
        world.raise(level);
        (world.keep_up(OperatorCommand::SetMonitors(vec![monitor("b", 5), monitor("a", 7), monitor("b", due)])), world)
    };
    assert_eq!(after(Level::L12_CHAINS, 9).0, Err(UpkeepRefusal::Level));
    let (_, mut world) = after(Level::L13_JOURNALS, 9);
    assert_ne!(world.state.digest(), after(Level::L13_JOURNALS, 8).1.state.digest());
    assert_eq!(world.keep_up(OperatorCommand::SetMonitors(vec![monitor("c", 1), monitor("", 1)])), Err(UpkeepRefusal::OutOfBounds));
    world.state.set_time_back(Millis(2));
    assert_eq!(through_bytes(&world.state).monitors(), [monitor("a", 5), monitor("b", 7)]);
    assert_eq!(action(&world.give(OperatorCommand::RemoveMonitors("a".into()))), "monitor remove a");
    assert_eq!(world.state.monitors(), [monitor("b", 7)]);
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let tests: [Catch<Planted>; 9] = [
        (Planted::RecallDropped, dropping::a_cancel_that_was_read_before_the_drop_returns_nothing, "OrderChanged"),
        (Planted::IgnoreSlot, any_age::two_nodes_cancel_a_forgotten_order_once, "OrderChanged"),
        (Planted::SlotOnlyIfForgotten, any_age::an_order_that_is_cancelled_and_forgotten_after_the_read_returns_once, "OrderChanged"),
        (Planted::CancelWithoutEvent, any_age::a_forgotten_order_is_cancelled_with_an_event, "Changed"),
        (Planted::LowerLongestHold, settings::the_longest_hold_only_rises, "HoldLowered"),
        (Planted::ReturnSkipsRetired, retiring::units_of_retired_goods_return_to_their_record_and_their_sales, "(1, 1)"),
        (Planted::MaskOnlyAccepted, erasing::no_event_of_an_erased_order_keeps_a_text_or_a_hash_of_its_buyer, "is left in"),
        (Planted::EraseNewestFirst, erasing::pieces_have_places_first_and_then_the_oldest_orders, "oldest first"),
        (Planted::LoseReceipt, erasing::erased_places_leave_their_line_and_keep_their_receipts, "receipts"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
