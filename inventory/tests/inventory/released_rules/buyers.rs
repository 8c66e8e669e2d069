//! The requests of a run: every caller that asks whether goods sell, and every way in which units come back.

use holdfast_inventory::*;

use super::{ALONE, Run, SALE};
use crate::world::order;

impl Run {
    pub(super) fn request(&mut self) -> Request<'static> {
        let old = self.some_order();
        match (self.below(16), old) {
            (0..=2, _) => self.join(),
            (3..=5, _) | (_, None) => self.order(None),
            (6..=10, Some(old)) => self.order(Some(old)),
            (11..=13, Some(old)) => self.step(old, Request::Confirm, OrderOptions::NONE),
            (14, Some(old)) => {
                let kind = self.pick::<fn(_) -> _>(&[Request::Release, Request::Extend]);
                self.step(old, kind, OrderOptions::NONE)
            }
            (_, Some(old)) => self.give_back(old),
        }
    }

    pub(super) fn some_order(&mut self) -> Option<OrderRef> {
        let recent: Vec<OrderRef> = self.world.contents.keys().rev().take(6).copied().collect();
        (!recent.is_empty()).then(|| self.pick(&recent))
    }

    pub(super) fn buyer(&mut self) -> String {
        format!("buyer-{}", self.below(12))
    }

    fn join(&mut self) -> Request<'static> {
        let sku = self.pick(&[SALE, SALE, ALONE]);
        let choices = self.pick::<&[u32]>(&[&[1], &[2], &[3], &[1, 2], &[3, 1]]).iter().copied().map(SkuId).collect();
        let quantity = self.pick(&[1, 2, 3]);
        let join = Join { sku, buyer: self.buyer().into(), quantity, confirm: self.one_in(4), apply_before: Stamp(u64::MAX) };
        Request::Join(join).with((sku == SALE).then_some(OrderOption::Choices(choices)).into_iter().collect())
    }

    fn order(&mut self, old: Option<OrderRef>) -> Request<'static> {
        let mut lines = vec![(self.goods(), self.pick(&[1, 1, 2]))];
        if self.one_in(5) {
            lines.push((self.goods(), 1));
        }
        let mut request = OrderRequest { confirm: self.one_in(2), ..order(&self.buyer(), &self.key(), &lines) };
        let mut options = OrderOptions::NONE;
        if let Some(old) = old {
            let former = &self.world.contents[&old];
            request.buyer = former.buyer.to_string().into();
            request.confirm = self.world.state.order(old).is_some_and(|now| now.status.status == Status::Confirmed);
            options.set(OrderOption::Replaces(old));
            options.set(Former::option(former, self.seats.get(&old).map_or(&[], |seats| seats), None));
        }
        if self.one_in(3) {
            options.set(OrderOption::Presale("fans".into()));
        }
        if request.confirm && self.one_in(2) {
            let rules = [Passes::HOURS, Passes::LIMIT, Passes::PRESALE, Passes::LINE];
            let passes = rules.into_iter().filter(|_| self.one_in(2)).fold(Passes::default(), |all, rule| all | rule);
            let import = self.one_in(2).then(|| KeyHash(self.below(u64::MAX).into()));
            options
                .set(Entered { passes, placed_at: None, import, adds_units: import.is_some() && old.is_none() && self.one_in(2) }.into());
        }
        Request::Order(request).with(options)
    }

    pub(super) fn give_back(&mut self, order: OrderRef) -> Request<'static> {
        let mut options: OrderOptions = self.one_in(3).then_some(OrderOption::WriteOff).into_iter().collect();
        let first = OrderLine { units: 1, ..self.world.contents[&order].lines[0] };
        let status = self.world.state.order(order).map_or(Status::Confirmed, |now| now.status.status);
        if let Some(import) = self.imports.get(&order).copied().filter(|_| self.one_in(2)) {
            options = OrderOption::TakeBack(TakeBack { import, units: [first].into_iter().collect(), seats: [].into() }.into()).into();
            options.set(OrderOption::Forgotten { read_at: self.world.state.last_index(), status });
        } else if self.one_in(2) {
            let key = self.key().into();
            let part = |step| Box::new(Part { step, caller: "shop".into(), key, lines: [first].into_iter().collect() });
            let kind = if status == Status::Confirmed { Request::CancelPart } else { Request::ReleasePart };
            return self.step(order, |step| kind(part(step)), options);
        }
        self.step(order, Request::Cancel, options)
    }

    pub(super) fn step(
        &self,
        order: OrderRef,
        kind: impl FnOnce(Transition<'static>) -> Request<'static>,
        mut options: OrderOptions,
    ) -> Request<'static> {
        options.set_seats(self.seats.get(&order).map_or(&[], |seats| seats));
        kind(self.world.step(order, true)).with(options)
    }
}
