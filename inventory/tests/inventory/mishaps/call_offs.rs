//! Tests the rules of [`Level::CALL_OFFS_FINISH`] against a model: which decision holds for which goods, and which steps it allows.

use std::collections::{BTreeMap, BTreeSet};

use holdfast_inventory::*;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;

use crate::changes::{adding, cart, paid};
use crate::seats::{Venue, best};

const RUNS: usize = 150;

/// Its numbers pick from the sale and its two sizes, from the orders, or from the decisions.
#[derive(Clone, Debug)]
enum Step {
    Buy {
        sizes: Vec<usize>,
        is_paid: bool,
    },
    CallOff(usize),
    End(usize),
    Decide {
        sku: usize,
        spared: Option<Vec<usize>>,
        whole_orders: bool,
    },
    /// The leader takes all orders back by this decision, counted from the newest.
    Work {
        age: usize,
        in_part: bool,
    },
    GiveUp,
    Move(usize),
    Retire(usize),
    Restart,
}

struct Model {
    venue: Venue,
    skus: [SkuId; 3],
    outside: BTreeSet<SkuId>,
    called_off: BTreeSet<SkuId>,
    /// For goods: who has decided, in which entry, and what.
    rulings: BTreeMap<SkuId, (SkuId, LogIndex, Ruling)>,
    stuck: BTreeSet<SkuId>,
    decisions: Vec<LogIndex>,
    /// How many steps of the leader were refused, and how many applied.
    steps: [usize; 2],
}

fn step() -> impl Strategy<Value = Step> {
    let sizes = |least: usize| prop::sample::subsequence(vec![1_usize, 2], least..=2);
    let sku = || prop::sample::select(vec![0_usize, 0, 1, 2]);
    prop_oneof![
        12 => (sizes(1), any::<bool>()).prop_map(|(sizes, is_paid)| Step::Buy { sizes, is_paid }),
        4 => sku().prop_map(Step::CallOff),
        6 => sku().prop_map(Step::End),
        8 => (sku(), prop::option::weighted(0.8, sizes(0)), any::<bool>())
            .prop_map(|(sku, spared, whole_orders)| Step::Decide { sku, spared, whole_orders }),
        8 => (prop::sample::select(vec![0_usize, 0, 1]), any::<bool>()).prop_map(|(age, in_part)| Step::Work { age, in_part }),
        1 => Just(Step::GiveUp),
        3 => (1_usize..3).prop_map(Step::Move),
        1 => (1_usize..3).prop_map(Step::Retire),
        1 => Just(Step::Restart),
    ]
}

impl Model {
    fn new() -> Self {
        let (mut venue, skus) = Venue::shoes(40);
        venue.apply(Command::RaiseLevel { to: Level::L16_DEFAULTS });
        let (outside, called_off, rulings, stuck, decisions) = Default::default();
        Self { venue, skus, outside, called_off, rulings, stuck, decisions, steps: [0; 2] }
    }

    fn covers(&self, sku: SkuId, goods: SkuId) -> bool {
        sku == goods || sku == self.skus[0] && !self.outside.contains(&goods)
    }

    fn is_called_off(&self, goods: SkuId) -> bool {
        self.called_off.iter().any(|sku| self.covers(*sku, goods))
    }

    /// The live orders, each with whether it is paid, and its lines.
    fn orders(&self) -> Vec<(OrderRef, bool, OrderLines)> {
        let live = self.venue.statuses.iter().filter(|(_, status)| status.is_live());
        live.map(|(at, status)| (*at, *status == Status::Confirmed, self.venue.world.contents[at].lines.clone())).collect()
    }

    /// The held and the paid units.
    fn units(&self, goods: SkuId) -> [usize; 2] {
        let has = |lines: &OrderLines| lines.iter().any(|line| line.sku == goods);
        [false, true].map(|paid| self.orders().iter().filter(|(_, is_paid, lines)| *is_paid == paid && has(lines)).count())
    }

    fn left(&self, goods: SkuId) -> usize {
        let [held, paid] = self.units(goods);
        self.rulings.get(&goods).map_or(0, |(.., ruling)| match ruling {
            Ruling::Keep => 0,
            Ruling::Spare => held,
            Ruling::Refund | Ruling::RefundWhole | Ruling::Settled | Ruling::SettledWhole => held + paid,
        })
    }

    fn take(&mut self, step: &Step) {
        match step {
            Step::Buy { sizes, is_paid } => {
                let lines: Vec<_> = sizes.iter().map(|size| (self.skus[*size], 1)).collect();
                let request = self.venue.request(if *is_paid { paid("ann", &lines) } else { cart("ann", &lines) });
                let _may_be_closed = self.venue.ask(request);
            }
            Step::CallOff(sku) => {
                let sku = self.skus[*sku];
                self.called_off.extend(self.venue.halt(sku, HaltChange::CallOff).ok().map(|()| sku));
            }
            Step::End(sku) => self.end(self.skus[*sku]),
            Step::Decide { sku, spared, whole_orders } => {
                let spared = spared.as_ref().map(|sizes| sizes.iter().map(|size| self.skus[*size]).collect::<Vec<_>>());
                self.decide(self.skus[*sku], spared.as_deref(), *whole_orders);
            }
            Step::Work { age, in_part } => self.work(*age, *in_part),
            Step::GiveUp => self.give_up(),
            Step::Move(size) => self.move_over(self.skus[*size]),
            Step::Retire(size) => self.retire(self.skus[*size]),
            Step::Restart => self.venue.restart(),
        }
    }

    fn end(&mut self, sku: SkuId) {
        if self.called_off.remove(&sku) {
            self.venue.set_sale(sku, true);
            self.rulings.retain(|_, (by, ..)| *by != sku);
            self.forget_uncovered();
        }
    }

    fn forget_uncovered(&mut self) {
        let covered = self.skus.map(|goods| self.is_called_off(goods).then_some(goods));
        self.rulings.retain(|goods, _| covered.contains(&Some(*goods)));
    }

    fn decide(&mut self, sku: SkuId, spared: Option<&[SkuId]>, whole_orders: bool) {
        let decision = spared.map_or(Decision::Keep, |spared| Decision::Refund { spared: spared.to_vec(), whole_orders });
        let done = self.venue.give(OperatorCommand::DecideCallOff { sku, decision });
        assert_eq!(done.is_ok(), self.called_off.contains(&sku), "{done:?}");
        let Ok(done) = done else { return };
        let ruling = |goods: SkuId| match spared {
            None => Ruling::Keep,
            Some(spared) if spared.contains(&goods) => Ruling::Spare,
            Some(_) if whole_orders => Ruling::RefundWhole,
            Some(_) => Ruling::Refund,
        };
        let has_own = |goods: SkuId| goods != sku && self.rulings.get(&goods).is_some_and(|(by, ..)| *by == goods);
        let is_meant = |goods: &SkuId| self.covers(sku, *goods) && self.units(*goods) != [0, 0] && (spared.is_some() || !has_own(*goods));
        let meant: Vec<SkuId> = self.skus[1..].iter().copied().filter(is_meant).collect();
        let is_known = |goods: &SkuId| {
            !self.stuck.contains(goods) && self.rulings.get(goods).is_some_and(|(by, _, old)| (*by, *old) == (sku, ruling(*goods)))
        };
        assert_eq!(done.replayed, meant.iter().all(is_known), "a repeated decision");
        if !done.replayed {
            self.decisions.push(done.index);
            for goods in meant {
                self.rulings.insert(goods, (sku, done.index, ruling(goods)));
                self.stuck.remove(&goods);
            }
        }
    }

    fn work(&mut self, age: usize, in_part: bool) {
        let Some(&decided) = self.decisions.iter().rev().nth(age) else { return };
        for (order, is_paid, lines) in self.orders() {
            let ruling = |line: &OrderLine| self.rulings.get(&line.sku).filter(|(_, at, _)| *at == decided).map(|(.., ruling)| *ruling);
            let refunds = |line: &OrderLine| matches!(ruling(line), Some(Ruling::Refund | Ruling::RefundWhole));
            let (request, is_due) = match (is_paid, in_part) {
                (false, _) => (self.venue.step(order, Request::Release), lines.iter().filter_map(ruling).any(|it| it != Ruling::Keep)),
                (true, true) => (self.venue.part(order, 1, best(lines[0].sku)), refunds(&lines[0])),
                (true, false) => (self.venue.step(order, Request::Cancel), lines.iter().any(refunds)),
            };
            let result = self.venue.ask(adding(request, OrderOption::ForCallOff(decided)));
            assert_eq!(result, if is_due { Ok(order) } else { Err(Refusal::OrderChanged) }, "a step of a call-off");
            let is_record = |event: &&Event| matches!(&event.kind, EventKind::RefundDue(due) if due.reason == RefundReason::CallOff);
            assert_eq!(self.venue.events.iter().filter(is_record).count(), usize::from(is_due && is_paid), "its records");
            self.steps[usize::from(is_due)] += 1;
        }
    }

    fn give_up(&mut self) {
        let Some(&decided) = self.decisions.last() else { return };
        let stuck = Stuck { obstacle: Obstacle::Lost, orders: Vec::new() };
        self.venue.apply(Command::Operate(Box::new(OperatorCommand::NoteCallOffStuck { decided, stuck })));
        let open = self.rulings.iter().filter(|(goods, (_, at, _))| *at == decided && self.left(**goods) > 0);
        let open: Vec<SkuId> = open.map(|(goods, _)| *goods).collect();
        self.stuck.extend(open);
    }

    /// Runs `act` while the goods are closed, unless they are retired.
    fn while_closed(&mut self, goods: SkuId, act: impl FnOnce(&mut Venue) -> Result<SkuDone, SkuRefusal>) -> Result<SkuDone, SkuRefusal> {
        self.venue.give(OperatorCommand::SetSale { sku: goods, open: false })?;
        let done = act(&mut self.venue);
        let _may_be_retired = self.venue.give(OperatorCommand::EndClose { sku: goods });
        done
    }

    fn move_over(&mut self, goods: SkuId) {
        let sale = self.outside.contains(&goods).then_some(self.skus[0]);
        if self.while_closed(goods, |venue| venue.change(goods, SkuOption::InSale(sale))).is_ok() {
            self.rulings.remove(&goods);
            if !self.outside.remove(&goods) {
                self.outside.insert(goods);
            }
        }
    }

    fn retire(&mut self, goods: SkuId) {
        let [held, paid] = self.units(goods);
        let stay_sold = self.rulings.get(&goods).is_some_and(|(.., ruling)| matches!(ruling, Ruling::Keep | Ruling::Spare));
        let is_free = held == 0 && (paid == 0 || stay_sold || !self.is_called_off(goods));
        let done = self.while_closed(goods, |venue| venue.give(OperatorCommand::RetireSku { sku: goods, if_version: None }));
        assert!(done == Err(SkuRefusal::Unknown) || done.is_ok() == is_free, "the retirement of goods: {done:?}");
        if done.is_ok() && self.called_off.remove(&goods) {
            self.forget_uncovered();
        }
    }

    fn check(&mut self) {
        self.stuck.retain(|goods| self.rulings.contains_key(goods));
        let (state, mut work) = (self.venue.state(), BTreeMap::<LogIndex, Vec<SkuId>>::new());
        for &goods in &self.skus[1..] {
            let ruling = self.rulings.get(&goods).copied();
            assert_eq!(state.decided(goods).map(|it| (it.by, it.index, it.ruling)), ruling, "the rulings");
            let (units, left, is_stuck) = (state.call_off_units(goods), self.left(goods), self.stuck.contains(&goods));
            let undecided = if ruling.is_none() && self.is_called_off(goods) { self.units(goods)[1] } else { 0 };
            let due = if is_stuck { [undecided, 0, left] } else { [undecided, left, 0] };
            assert_eq!([units.undecided, units.running, units.stuck], due.map(|units| units as u64), "the progress");
            if let Some((_, decided, _)) = ruling.filter(|_| left > 0 && !is_stuck) {
                work.entry(decided).or_default().push(goods);
            }
        }
        assert_eq!(state.call_off_work(), work, "the leader's work");
        assert!(state.called_off_skus().map(|sku| sku.id).eq(self.called_off.iter().copied()));
    }
}

#[test]
fn a_call_off_takes_back_only_what_its_latest_decision_says() {
    let (mut runner, mut steps) = (TestRunner::deterministic(), [0; 2]);
    for _ in 0..RUNS {
        let mut model = Model::new();
        for step in prop::collection::vec(step(), 60).new_tree(&mut runner).unwrap().current() {
            model.take(&step);
            model.check();
        }
        steps = [0, 1].map(|kind| steps[kind] + model.steps[kind]);
    }
    assert!(steps.iter().all(|count| *count >= 100), "refused and applied steps: {steps:?}");
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let test = a_call_off_takes_back_only_what_its_latest_decision_says;
    let tests: [Catch<Planted>; 4] = [
        (Planted::RefundSpared, test, "the rulings"),
        (Planted::CancelAfterCallOff, test, "a step of a call-off"),
        (Planted::DecisionOutlastsCallOff, test, "the rulings"),
        (Planted::DecisionMovesAlong, test, "the rulings"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
