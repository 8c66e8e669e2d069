//! The draws of level 15: outages, payments, refund records, extensions until a time and changed choices.

use std::sync::Arc;

use holdfast_inventory::*;

use super::{ALONE, Run, SALE};
use crate::world::order;

impl Run {
    pub(super) fn of_payments(&mut self) -> Command<'static> {
        match self.below(24) {
            0 => {
                self.world.clock += self.pick(&[11_000, 13_000, 700_000]);
                if self.one_in(4) { Command::SkipTime { until: Stamp(self.world.clock) } } else { Command::Tick }
            }
            1 => Command::Operate(Box::new(OperatorCommand::EndClose { sku: SkuId(self.pick(&[0, 1, 2, 3, 4])) })),
            _ => {
                let request = self.request_of_payments();
                self.batch_of(vec![request])
            }
        }
    }

    fn request_of_payments(&mut self) -> Request<'static> {
        match (self.below(16), self.some_order()) {
            (0..=2, _) => self.choose(),
            (3, _) => self.enter(),
            (4 | 5, _) | (_, None) => self.hold(),
            (6 | 7, Some(old)) => self.pay(old),
            (8 | 9, Some(old)) => {
                let late = self.some_expired().unwrap_or(old);
                self.pay(late)
            }
            (10 | 11, Some(old)) => self.honour(old),
            (12, Some(old)) => self.record_refund(old),
            (13, Some(old)) => {
                let until = OrderOption::Until { until: self.soon() + Millis(300), began: self.world.contents[&old].created };
                self.step(old, Request::Extend, until.into())
            }
            (_, Some(old)) => self.cancel_with_payments(old),
        }
    }

    fn some_expired(&mut self) -> Option<OrderRef> {
        let state = &self.world.state;
        let is_expired = |order: &OrderRef| state.order(*order).is_some_and(|now| now.status.status == Status::Expired);
        let expired: Vec<OrderRef> = state.orders().filter(is_expired).collect();
        (!expired.is_empty()).then(|| self.pick(&expired))
    }

    fn choose(&mut self) -> Request<'static> {
        let place = PlaceRef { sku: SALE, ticket: Ticket(self.pick(&[0, 1, 2, 3, 4, 5])) };
        let choices = self.pick::<&[u32]>(&[&[1], &[2], &[1, 2], &[2, 3], &[3, 1, 2]]).iter().copied().map(SkuId).collect();
        let change = ChangePlace { place, change: PlaceChange::Choose, apply_before: Stamp(u64::MAX) };
        Request::ChangePlace(change).with(OrderOption::Choices(choices).into())
    }

    fn enter(&mut self) -> Request<'static> {
        let request = OrderRequest { confirm: true, ..order(&self.buyer(), &self.key(), &[(self.goods(), 1)]) };
        let entered = Entered { passes: Passes::ALL, placed_at: None, import: None, adds_units: false };
        Request::Order(request).with([entered.into()].into_iter().chain(self.one_in(2).then_some(OrderOption::SettlesPlace)).collect())
    }

    /// A hold that may name its seat.
    fn hold(&mut self) -> Request<'static> {
        let sku = self.goods();
        let seats = [Seat(self.pick(&[5, 6]))].into_iter().collect();
        let mut options = OrderOptions::NONE;
        options.set_seat_preferences((sku != ALONE && self.one_in(2)).then_some(SeatPreference {
            sku,
            journey: None,
            seats,
            apart: false,
        }));
        Request::Order(order(&self.buyer(), &self.key(), &[(sku, 1)])).with(options)
    }

    fn pay(&mut self, order: OrderRef) -> Request<'static> {
        let mut options: OrderOptions = OrderOption::Payment(self.pick(&["p", "q"]).into()).into();
        options.extend(self.one_in(2).then_some(OrderOption::Reseat));
        options.extend(self.one_in(2).then(|| self.history_read(order)));
        self.step(order, Request::Confirm, options)
    }

    fn honour(&mut self, order: OrderRef) -> Request<'static> {
        let passes = self.pick(&[Passes::default(), Passes::LINE, Passes::ALL]);
        let options = [OrderOption::Payment(self.pick(&["p", "q"]).into()), self.history_read(order), OrderOption::Honour(passes)];
        self.step(order, Request::Confirm, options.into_iter().collect())
    }

    fn record_refund(&mut self, order: OrderRef) -> Request<'static> {
        let refund = RefundDue {
            id: RefundId(8),
            order,
            reason: RefundReason::Late,
            payments: vec![Paid { order, payment: "p".into() }],
            is_whole: true,
            lines: self.world.contents[&order].lines.clone(),
            seats: Seats::default(),
            earlier: Vec::new(),
            doubt: None,
            key: None,
            sums: None,
        };
        let options = [self.history_read(order), OrderOption::Refund(Arc::new(refund))];
        self.step(order, Request::Confirm, options.into_iter().collect())
    }

    /// Turns any cancel or return of the older draws into one that carries the payments of its chain.
    fn cancel_with_payments(&mut self, order: OrderRef) -> Request<'static> {
        let payments = if self.one_in(2) {
            ChainPayments { paid: vec![Paid { order, payment: "p".into() }], ..ChainPayments::default() }
        } else {
            ChainPayments { unpaid: vec![order], ..ChainPayments::default() }
        };
        let request = self.give_back(order);
        let mut options = request.options().clone();
        options.set(OrderOption::Payments(payments.into()));
        request.with(options)
    }

    /// A read of the order's history, which is sometimes outdated.
    fn history_read(&mut self, order: OrderRef) -> OrderOption {
        let status = self.world.state.order(order).map_or(Status::Expired, |now| now.status.status);
        OrderOption::HistoryRead { read_at: if self.one_in(5) { order.index } else { self.world.state.last_index() }, status }
    }
}
