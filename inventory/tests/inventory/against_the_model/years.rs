//! The cancels at any age, settings, retirements and erasures in a random test of the state against the model.

use holdfast_inventory::*;

use super::Run;
use super::model::ops::{BUYERS, Upkeep};

/// One version of an order in history: the index from which the version holds, the order's status and its content.
pub(super) type Revision = (LogIndex, Status, Order);

impl Run {
    /// Updates the test's copy of history after an entry: removes the personal data of erased orders, and adds a `Revision` for each order
    /// that has changed.
    pub(super) fn keep_revisions(&mut self, index: LogIndex) {
        for (at, order) in &mut self.contents {
            mask_order(order, self.state.erased());
            let (status, revisions) = (self.history[at], self.revisions.entry(*at).or_default());
            if revisions.last().is_none_or(|(_, last_status, last)| (*last_status, last) != (status, order)) {
                revisions.push((index, status, order.clone()));
            }
        }
    }

    /// Builds a cancel at any age for one of the oldest orders, mostly one that was confirmed. The request describes the order as a node
    /// read it `ago` entries ago, so it may be stale.
    pub(crate) fn any_age(&self, pick: u8, ago: u8, part: Option<(u8, u8)>) -> Request<'static> {
        let was_sold = |revisions: &&Vec<Revision>| pick >= 240 || revisions.iter().any(|(_, status, _)| *status == Status::Confirmed);
        let candidates: Vec<_> = self.revisions.values().filter(was_sold).take(12).collect();
        let Some(revisions) = candidates.get(usize::from(pick) % 12) else { return Request::Return { sku: SkuId(0), units: 0 } };
        let read_at = LogIndex(self.index.saturating_sub(ago.into())).max(revisions[0].0);
        let (_, status, order) = revisions.iter().rfind(|(since, ..)| *since <= read_at).expect("it was accepted by then");
        let content =
            Content { buyer: order.buyer.to_string().into(), lines: order.lines.clone(), created: order.created, node: order.node };
        let step = Transition { order: order.at, content: Some(content), apply_before: Stamp(u64::MAX) };
        let request = match part {
            None => Request::Cancel(step),
            Some((key, units)) => {
                let lines = [OrderLine { units: units.into(), ..order.lines[0] }].into_iter().collect();
                Request::CancelPart(Box::new(Part { step, caller: "shop".into(), key: format!("late-{key}").into(), lines }))
            }
        };
        request.with(OrderOption::Forgotten { read_at, status: *status }.into())
    }

    pub(super) fn keep_up(&mut self, upkeep: &Upkeep) {
        let command = match *upkeep {
            Upkeep::Set(patch) => OperatorCommand::SetParams(patch),
            Upkeep::SetWith { max_skus, more } => {
                OperatorCommand::SetParamsWith { patch: ParamsPatch { max_skus, ..ParamsPatch::default() }, more }
            }
            Upkeep::Retire { sku, stops } => {
                let sku = SkuId(u32::from(sku) % self.state.sku_numbers());
                if stops {
                    self.apply(Command::SetSale { sku, open: false });
                }
                OperatorCommand::RetireSku { sku, if_version: None }
            }
            Upkeep::Erase { buyer, oldest } => {
                let name = BUYERS[usize::from(buyer) % BUYERS.len()];
                let own = self.model.orders.values().filter(|known| *known.order.buyer == *name);
                let erasure = Erasure { orders: own.map(|known| known.order.at).take(oldest.into()).collect(), places: Vec::new() };
                let read = |order| Ok::<_, ()>(Some((self.contents[&order].clone(), Vec::new())));
                let is_of_older_release = buyer < 80 || self.state.level() < Level::ERASED_ORDERS_STAY;
                if is_of_older_release { OperatorCommand::Erase(erasure) } else { self.state.erasing(name, erasure, read).unwrap() }
            }
            Upkeep::Backup { ahead } => OperatorCommand::NoteBackup { index: LogIndex(self.index.saturating_add_signed(ahead.into())) },
            Upkeep::Drop { oldest } => {
                let first_kept = self.model.orders.keys().nth(oldest.into());
                OperatorCommand::DropHistory { index: first_kept.map_or(LogIndex(self.index), |order| order.index), at: Stamp(0) }
            }
        };
        self.apply(Command::Operate(Box::new(command)));
    }

    pub(super) fn check_years(&self) {
        let retired = (0..).map(SkuId).zip(&self.model.skus).filter(|(_, sku)| sku.retired);
        let modelled = retired.map(|(id, sku)| (id, sku.stock, self.model.pool(id), self.model.confirmed(id)));
        assert!(self.state.retired_skus().map(|sku| (sku.id, sku.stock, sku.pool, sku.confirmed)).eq(modelled));
        assert!(self.state.erased().iter().eq(self.model.years.erased.iter().copied()));
        assert_eq!((self.state.params(), self.state.last_backup()), (&self.model.params, self.model.years.backup));
        assert_eq!(self.state.erased().dropped_before(), self.model.years.begin);
        assert_eq!(self.state.more_params(), self.model.years.more);
        assert!(self.model.orders.iter().all(|(at, known)| self.history[at] == known.status), "history lacks a change");
    }
}

/// Checks that the random tests are thorough enough: they must catch planted bugs that need a forgotten order, a stale read or a return to
/// a retired SKU.
#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn random_runs_find_each_planted_bug_of_returns() {
    use holdfast_inventory::planted::{Planted, plant};
    use proptest::strategy::{Strategy, ValueTree};

    use super::model::ops::{op, pace};

    let fails = |ops: Vec<(super::Op, i64)>| {
        let steps = || {
            let mut run = Run::new().with_sales(true);
            for (op, pace) in ops {
                run.clock = run.clock.saturating_add_signed(pace);
                run.run(op);
                run.check();
            }
        };
        std::panic::catch_unwind(steps).is_err()
    };
    let runs = proptest::collection::vec((op(), pace()), 250);
    for bug in [Planted::IgnoreSlot, Planted::SlotOnlyIfForgotten, Planted::CancelWithoutEvent, Planted::ReturnSkipsRetired] {
        let mut runner = proptest::test_runner::TestRunner::deterministic();
        plant(Some(bug));
        let found = (0..800).map(|_| runs.new_tree(&mut runner).unwrap().current()).find(|ops| fails(ops.clone()));
        plant(None);
        assert!(found.is_some_and(|ops| !fails(ops)), "{bug:?} is not found");
    }
}
