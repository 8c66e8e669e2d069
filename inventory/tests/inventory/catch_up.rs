//! Tests the catch-up of a restored state. Its model is the cluster that was never restored.

use std::collections::BTreeSet;

use holdfast_inventory::catch_up::{CatchUpCommand, Change, Later, Operated, Returned, Step};
use holdfast_inventory::*;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use crate::changes::{Draft, adding, cart, paid, word};
use crate::seats::{HOLD, HOUR, Venue, best};
use crate::world::order;

/// What to do, and two numbers that pick the order or the units.
type Act = (u8, u8, u8);

/// A cluster with a hall and a SKU without seats, and the ids of its refund records.
struct Run {
    venue: Venue,
    skus: [SkuId; 2],
    refunds: BTreeSet<RefundId>,
}

impl Venue {
    fn with_catch_ups(mut self) -> Self {
        self.apply(Command::RaiseLevel { to: Level::CATCH_UPS });
        self
    }

    fn catch_up(&mut self, command: CatchUpCommand) -> CommandOutcome {
        self.apply(Command::Operate(Box::new(OperatorCommand::CatchUp(command))))
    }

    fn end_catch_up(&mut self) {
        self.keep_up(OperatorCommand::CatchUp(CatchUpCommand::End { discard_later: false })).unwrap();
    }

    fn add_stock(&mut self, sku: SkuId, delta: i64) {
        let adjust = AdjustStock { sku, delta, reason: "count".into(), reference: None, key: self.key().into() };
        self.apply(Command::AdjustStock(adjust).by(Some(Who::anyone())));
    }

    /// Carries a step out as a node does.
    fn repeat(&mut self, Step { event, change, .. }: &Step) {
        let (restores, event) = (self.state().restores().clone(), *event);
        let request = match change {
            Change::Begin(begun) => {
                let (lines, confirm) = (begun.lines.clone(), begun.options.hold_ttl().is_none());
                let request = Request::Order(OrderRequest { lines, confirm, ..order(&begun.buyer, &event.to_string(), &[]) });
                adding(request.with(begun.options.clone()), OrderOption::Was(begun.order))
            }
            Change::Pay { order, options, .. } => {
                let order = restores.current(*order);
                let honour = match self.status(order) {
                    Status::Expired => Some(OrderOption::Honour(Passes::ALL)),
                    Status::Held { .. } => None,
                    _ => return,
                };
                options.iter().cloned().chain(honour).chain([self.history_read(order)]).fold(self.step(order, Request::Confirm), adding)
            }
            Change::Return(returned) if returned.part.is_none() && !self.status(restores.current(returned.order)).is_live() => return,
            Change::Return(returned) => self.return_again(restores.current(returned.order), returned, event),
            Change::Extend { order, left } => {
                return drop(self.catch_up(CatchUpCommand::Extend { order: restores.current(*order), event, left: *left }));
            }
            Change::Expire(order) => {
                return drop(self.catch_up(CatchUpCommand::Expire { order: restores.current(*order), event: Some(event) }));
            }
            Change::Operate(change) => return drop(self.catch_up(CatchUpCommand::Repeat { event, change: change.clone() })),
            Change::Record(refund) => self.recording(refund.with_orders(|order| restores.current(order))),
            Change::TakeBack(_) => unreachable!("nothing is imported"),
        };
        self.ask(adding(request, OrderOption::Repeats(Some(event)))).unwrap();
    }

    fn return_again(&self, order: OrderRef, returned: &Returned, event: OrderRef) -> Request<'static> {
        let Some((lines, seats)) = returned.part.clone() else {
            return self.step(order, if returned.is_cancel { Request::Cancel } else { Request::Release });
        };
        let part = |step| Box::new(Part { step, caller: "".into(), key: event.to_string().into(), lines });
        let request =
            self.step(order, |step| if returned.is_cancel { Request::CancelPart(part(step)) } else { Request::ReleasePart(part(step)) });
        let mut options = request.options().clone();
        options.set_seat_preferences(seats.iter().map(|seated| SeatPreference { journey: None, ..seated.as_preference() }));
        request.with(options)
    }

    fn recording(&self, refund: RefundDue) -> Request<'static> {
        let request = adding(self.step(refund.order, Request::Confirm), self.history_read(refund.order));
        adding(request, OrderOption::Refund(refund.into()))
    }
}

impl Run {
    fn after(acts: &[Act]) -> Self {
        let (venue, hall) = Venue::hall(&[5, 5], &[]);
        let mut venue = venue.with_catch_ups();
        let cap = venue.create("cap", 10, &[]).unwrap();
        let mut run = Self { venue, skus: [hall, cap], refunds: BTreeSet::new() };
        run.act(acts);
        run
    }

    /// Any request may be refused.
    fn act(&mut self, acts: &[Act]) {
        for &(kind, which, units) in acts {
            let venue = &mut self.venue;
            let (buyer, lines) = (format!("b{which}"), [(self.skus[usize::from(which % 2)], u32::from(units % 3) + 1)]);
            let order = venue.statuses.keys().rev().nth(usize::from(which % 4)).copied();
            let request = match (kind, order) {
                (0, _) => Some(venue.request(paid(&buyer, &lines))),
                (1 | 2, _) | (_, None) => Some(venue.request(cart(&buyer, &lines))),
                (3 | 4, Some(order)) if venue.statuses[&order] == Status::Confirmed => Some(venue.step(order, Request::Cancel)),
                (3 | 4, Some(order)) => Some(venue.paying(order, &format!("p{order}"), &[venue.history_read(order)])),
                (5, Some(order)) => Some(venue.step(order, if units < 128 { Request::Release } else { Request::Extend })),
                (6, Some(order)) => Some(venue.part(order, 1, best(venue.world.contents[&order].lines[0].sku))),
                (7, Some(order)) => {
                    let refund = RefundDue::new(RefundId(venue.state().last_index().0.into()), order, RefundReason::Late);
                    Some(venue.recording(RefundDue { is_whole: true, ..refund }))
                }
                _ => None,
            };
            match request {
                Some(request) => _ = venue.ask(request),
                None if kind == 8 => venue.add_stock(self.skus[1], i64::from(units % 5) - 2),
                None => venue.wait(3 * HOLD / 5 + 7),
            }
            self.note_refunds();
        }
    }

    fn note_refunds(&mut self) {
        self.refunds.extend(self.venue.events.iter().filter_map(|event| Some(event.kind.refund()?.id)));
    }

    /// Returns how many events the steps have made.
    fn repeat(&mut self, steps: &[Step]) -> usize {
        let mut events = 0;
        for step in steps {
            if !matches!(&step.change, Change::Record(refund) if self.refunds.contains(&refund.id)) {
                self.venue.events.clear();
                self.venue.repeat(step);
                events += self.venue.events.len();
                self.note_refunds();
            }
        }
        events
    }

    /// The order that is known by this position.
    fn show(&self, public: OrderRef) -> String {
        let (venue, order) = (&self.venue, self.venue.state().restores().current(public));
        let (content, payment) = (&venue.world.contents[&order], venue.state().is_paid_by(order, &format!("p{public}")));
        let id = venue.state().order_id(order);
        format!("{id} {} {:?} {:?} {:?} {payment:?}", word(&venue.status(order)), &*content.buyer, content.lines, venue.seats_of(order))
    }
}

fn catch_up(before: &[Act], after: &[Act], cut: usize) {
    let mut lost = Run::after(before);
    lost.venue.world.later = Some(Later::default());
    lost.act(after);
    let steps = lost.venue.world.later.take().unwrap().steps;

    let mut restored = Run::after(before);
    restored.venue.world.restore(true);
    restored.repeat(&steps[..cut % (steps.len() + 1)]);
    let held = restored.skus.map(|sku| restored.venue.numbers(sku));
    restored.venue.pass(20 * HOLD);
    assert_eq!(restored.skus.map(|sku| restored.venue.numbers(sku)), held, "no hold expires meanwhile");
    restored.venue.restart();
    restored.venue.world.restore(true);
    restored.repeat(&steps);
    assert_eq!(restored.repeat(&steps), 0, "a second run changes nothing");
    restored.venue.end_catch_up();

    for order in lost.venue.statuses.keys() {
        assert_eq!(restored.show(*order), lost.show(*order));
    }
    let units = |run: &Run| (run.skus.map(|sku| run.venue.numbers(sku)), run.venue.picture(run.skus[0], 0));
    assert_eq!(units(&restored), units(&lost));
    assert_eq!(restored.refunds, lost.refunds, "the records");
}

#[test]
fn a_catch_up_that_breaks_off_and_is_restored_again_ends_like_the_cluster_that_was_lost() {
    let acts = |most| prop::collection::vec((0..10_u8, any::<u8>(), any::<u8>()), 0..most);
    let config = Config { cases: 96, failure_persistence: None, max_shrink_iters: 0, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let outcome = runner.run(&(acts(15_usize), acts(45), any::<usize>()), |(before, after, cut)| {
        catch_up(&before, &after, cut);
        Ok(())
    });
    outcome.unwrap();
}

#[test]
fn holds_gain_the_time_of_the_catch_up() {
    let (venue, cap) = Venue::caps(5);
    let mut venue = venue.with_catch_ups();
    let kept = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    let was = OrderRef { index: LogIndex(kept.index.0 + 1), position: 0 };
    venue.world.restore(true);
    venue.pass(HOUR);
    let options = [OrderOption::HoldTtl(Millis(HOLD)), OrderOption::Was(was), OrderOption::Repeats(None)];
    let back = venue.buy(options.into_iter().fold(cart("bob", &[(cap, 1)]), Draft::with)).unwrap();
    venue.pass(HOUR);
    venue.end_catch_up();
    let held = Status::Held { until: venue.state().clock() + Millis(HOLD) + MAX_OUTAGE_BONUS, extended: false };
    assert_eq!([kept, back].map(|order| venue.status(order)), [held; 2], "the time left");
    venue.wait(MAX_OUTAGE_BONUS.0 + 2 * HOLD);
    assert_eq!((venue.numbers(cap), venue.state().last_outage()), ([5, 5, 0, 0], None));
}

#[test]
fn a_line_serves_only_after_the_end_and_not_those_whose_offers_came_back() {
    let (venue, cap) = Venue::caps(0);
    let mut venue = venue.with_catch_ups();
    venue.open_line(cap, LineOrder::Arrival, None);
    let [ann, bob] = ["ann", "bob"].map(|buyer| venue.join(cap, buyer, (cap, 1), false));
    let backup = venue.state().clone();
    venue.world.later = Some(Later::default());
    venue.add_stock(cap, 1);
    let (offer, steps) = (venue.offer(ann).unwrap(), venue.world.later.take().unwrap().steps);

    venue.world.state = backup;
    venue.world.restore(true);
    for step in &steps {
        venue.repeat(step);
    }
    venue.add_stock(cap, 1);
    assert_eq!((venue.offer(bob), venue.state().next_deadline()), (None, None));
    venue.end_catch_up();
    let offers = [ann, bob].map(|place| venue.offer(place).map(|order| venue.state().restores().public(order)));
    assert!(offers[0] == Some(offer) && offers[1].is_some(), "each has one offer: {offers:?}");
}

#[test]
fn an_operators_change_is_judged_by_its_own_time() {
    let (venue, cap) = Venue::caps(5);
    let mut venue = venue.with_catch_ups();
    let (backup, soon) = (venue.state().clone(), venue.state().clock() + Millis(HOUR / 2));
    venue.world.later = Some(Later::default());
    venue.open_line(cap, LineOrder::Draw { at: soon, beacon: None }, None);
    venue.operate(Command::Operate(Box::new(OperatorCommand::Postpone { sku: cap, opens_at: soon, if_version: None }))).unwrap();
    let steps = venue.world.later.take().unwrap().steps;

    venue.world.state = backup;
    venue.world.restore(true);
    venue.pass(HOUR);
    for step in &steps {
        venue.repeat(step);
    }
    let state = venue.state();
    assert_eq!((state.has_open_line(cap), state.sku(cap).unwrap().settings.opens_at), (true, Some(soon)));
    assert!(state.clock() > soon, "the clock is put back only for the change");
}

#[test]
fn a_removal_is_repeated_although_the_backup_has_a_buyer_in_the_line() {
    let (venue, cap) = Venue::caps(0);
    let mut venue = venue.with_catch_ups();
    venue.open_line(cap, LineOrder::Arrival, None);
    venue.join(cap, "ann", (cap, 1), false);
    let event = OrderRef { index: LogIndex(venue.state().last_index().0 + 1), position: u16::MAX };
    let change = Operated::new(&OperatorCommand::RemoveSku { sku: cap, if_version: None }, 1, venue.state().clock()).unwrap();
    venue.world.restore(true);
    let outcome = venue.catch_up(CatchUpCommand::Repeat { event, change });
    assert!(venue.state().sku(cap).is_none(), "{outcome:?}");
}

#[test]
fn only_a_lost_position_comes_back_and_only_holds_in_the_way_are_named() {
    let (venue, cap) = Venue::caps(5);
    let mut venue = venue.with_catch_ups();
    let holds = [1, 2, 1].map(|units| venue.buy(cart("ann", &[(cap, units)])).unwrap());
    venue.world.restore(true);
    let back = |was| paid("bob", &[(cap, 1)]).with(OrderOption::Was(was)).with(OrderOption::Repeats(None));
    assert_eq!(venue.buy(back(holds[0])), Err(Refusal::UnknownOrder));
    let in_the_way = |units| venue.state().holds_in_the_way(&[OrderLine { sku: cap, units }], &[], Some(holds[0]));
    assert_eq!([1, 3, 4, 5].map(in_the_way), [vec![], vec![holds[1]], holds[1..].to_vec(), vec![]]);
    venue.end_catch_up();
    let late = venue.catch_up(CatchUpCommand::Expire { order: holds[0], event: None });
    assert!(matches!(late, CommandOutcome::Upkeep(Err(UpkeepRefusal::NotCatchingUp))), "{late:?}");
}

#[test]
fn a_later_erasure_is_repeated_also_for_an_order_that_was_still_held() {
    let (venue, cap) = Venue::caps(5);
    let mut venue = venue.with_catch_ups();
    let held = venue.buy(cart("ann", &[(cap, 2)])).unwrap();
    let backup = venue.state().clone();
    venue.world.later = Some(Later::default());
    venue.pay(held, "pay-ann", &[]).unwrap();
    let lost = venue.buy(paid("ann", &[(cap, 1)])).unwrap();
    venue.forget_all();
    venue.keep_up(OperatorCommand::Erase(Erasure { orders: vec![held, lost], places: Vec::new() })).unwrap();
    let mut later = venue.world.later.take().unwrap();
    later.mask(venue.state());
    let steps = format!("{:?}", later.steps);
    assert!(later.steps.len() == 2 && !steps.contains("ann"), "{steps}");

    assert!(backup.erased_with(&later.erasures).iter().eq([held]));
    venue.world.state = backup;
    venue.world.restore(true);
    venue.world.state.erase_again(&later.erasures, |_| Err("a hold needs no history")).unwrap();
    venue.restart();
    assert!(venue.state().order(held).unwrap().content.unwrap().is_erased());
    venue.catch_up(CatchUpCommand::Expire { order: held, event: None });
    assert_eq!((venue.numbers(cap), venue.bought("ann", cap)), ([5, 5, 0, 0], 0));
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let model = a_catch_up_that_breaks_off_and_is_restored_again_ends_like_the_cluster_that_was_lost;
    let tests: [Catch<Planted>; 5] = [
        (Planted::CatchUpTakesHolds, holds_gain_the_time_of_the_catch_up, "the time left"),
        (Planted::CatchUpRepeatsTwice, model, "a second run"),
        (Planted::CatchUpDropsRefusals, model, "the records"),
        (Planted::CatchUpRenamesRefund, model, "the records"),
        (Planted::CatchUpKeepsPlace, a_line_serves_only_after_the_end_and_not_those_whose_offers_came_back, "each has one offer"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
