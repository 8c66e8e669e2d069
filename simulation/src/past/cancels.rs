//! Clerks cancel forgotten orders at several nodes at once, whole or unit by unit. In the end each unit has returned once at most.

use std::cell::Cell;

use futures_util::future::try_join_all;
use holdfast_client::api::{AuditInfo, ChangeEvent, FeedChange, OrderInfo, OrderStatus, paths};
use serde_json::json;

use super::{Checked, ERASED, MATINEE, POSTER, Past, SEASON};
use crate::call::Call;
use crate::plan::{Fault, Target};

/// An order of the past, and what clerks have asked and heard.
pub(super) struct OldOrder {
    pub(super) accepted: OrderInfo,
    whole: Tries,
    /// Each returns one unit of the first line, which has at least two.
    parts: Tries,
}

#[derive(Debug, Default)]
struct Tries {
    asked: Cell<u32>,
    done: Cell<u32>,
}

impl OldOrder {
    pub(super) fn new(accepted: OrderInfo) -> Self {
        Self { accepted, whole: Tries::default(), parts: Tries::default() }
    }

    pub(super) fn is_to_be_erased(&self) -> bool {
        self.accepted.buyer.starts_with(ERASED)
    }

    fn path(&self) -> String {
        format!("{}/{}/cancel", paths::ORDERS, self.accepted.id)
    }

    /// Whether it may look like this after the clerks' calls.
    fn may_be(&self, now: &OrderInfo) -> bool {
        let all = units(&self.accepted, |_| true);
        match now.status {
            OrderStatus::Cancelled => self.whole.asked.get() > 0 || self.parts.asked.get() == all,
            OrderStatus::Confirmed => {
                let returned = all.checked_sub(units(now, |_| true));
                self.whole.done.get() == 0
                    && returned.is_some_and(|units| (self.parts.done.get()..=self.parts.asked.get()).contains(&units))
            }
            _ => false,
        }
    }
}

fn units(order: &OrderInfo, of: impl Fn(&str) -> bool) -> u32 {
    order.lines.iter().filter(|line| of(&line.sku)).map(|line| line.quantity).sum()
}

impl Past<'_> {
    pub(super) async fn cancel_during_faults(&self, order: &OldOrder) -> Checked {
        self.wait(0..90).await;
        let (parts, whole) =
            [(0, 0), (0, 3), (0, 3), (1, 0), (2, 0), (2, 1), (1, 2)][usize::try_from(self.number(0..7)).unwrap_or_default()];
        if parts + whole == 0 {
            return self.cancel_as_ever(order).await;
        }
        if self.strikes.get() > 0 && self.number(0..8) == 0 {
            self.strikes.set(self.strikes.get() - 1);
            self.strike(0..25, if self.number(0..2) == 0 { Fault::Kill } else { Fault::PowerCut }, Target::Leader);
            self.count("past-leader-killed-in-cancel");
        }
        let parts = try_join_all((0..parts).map(|clerk| self.cancel_part(order, clerk)));
        tokio::try_join!(parts, try_join_all((0..whole).map(|_| self.cancel_whole(order)))).map(drop)
    }

    /// Without `any_age` an old order is refused.
    async fn cancel_as_ever(&self, order: &OldOrder) -> Checked {
        match self.insist(&Call::post(order.path(), &json!({}))).await {
            Some(answer) if answer.status == 404 && answer.body.contains("/any_age") => self.count("past-refused-as-too-old"),
            Some(answer) => return Err(format!("I12: a cancel of {:?} without any_age comes to {answer:?}", order.accepted)),
            None => {}
        }
        Ok(())
    }

    /// Whether it was acknowledged.
    async fn cancel_whole(&self, order: &OldOrder) -> Checked<bool> {
        order.whole.asked.update(|asked| asked + 1);
        let Some(answer) = self.insist(&Call::post(order.path(), &json!({ "any_age": true }))).await else { return Ok(false) };
        let Some(now) = serde_json::from_str(&answer.body).ok().filter(|now: &OrderInfo| now.status == OrderStatus::Cancelled) else {
            return Err(format!("I12: a cancel of {:?} at any age comes to {answer:?}", order.accepted));
        };
        order.whole.done.update(|done| done + 1);
        self.count(if now.erased { "past-erased-order-cancelled" } else { "past-cancelled" });
        Ok(true)
    }

    async fn cancel_part(&self, order: &OldOrder, clerk: u32) -> Checked {
        order.parts.asked.update(|asked| asked + 1);
        let body = json!({ "any_age": true, "lines": [{ "sku": order.accepted.lines[0].sku, "quantity": 1 }] });
        let call = Call::post(order.path(), &body).header("idempotency-key", format!("{}-{clerk}", order.accepted.id));
        match self.insist(&call).await {
            Some(answer) if answer.status == 200 => {
                order.parts.done.update(|done| done + 1);
                self.count("past-part-cancelled");
            }
            Some(answer) if answer.body.contains(":order-state") && order.whole.asked.get() > 0 => self.count("past-part-overtaken"),
            Some(answer) if answer.body.contains(":order-erased") && order.is_to_be_erased() => self.count("past-part-of-erased-order"),
            Some(answer) => return Err(format!("I12: a cancel of a part of {:?} comes to {answer:?}", order.accepted)),
            None => {}
        }
        Ok(())
    }

    /// Without faults a cancel succeeds, also of an erased order of a retired SKU.
    pub(super) async fn cancel_one_for_sure(&self) -> Checked {
        let is_left = |order: &&OldOrder| order.whole.done.get() == 0 && order.accepted.lines[0].sku == MATINEE.sku;
        match self.orders.iter().find(is_left) {
            Some(order) if !self.cancel_whole(order).await? => Err(format!("I20: {:?} cannot be cancelled", order.accepted)),
            _ => Ok(()),
        }
    }

    /// The SKUs count exactly the units that a node shows as left of the orders.
    pub(super) async fn check_units(&self, node: u64) -> Checked {
        let read = async |order: &OldOrder| {
            let now: OrderInfo = self.read(node, &Call::get(format!("{}/{}", paths::ORDERS, order.accepted.id))).await?;
            if order.may_be(&now) { Ok(now) } else { Err(format!("I12: {now:?} is left after {:?} and {:?}", order.whole, order.parts)) }
        };
        let orders = try_join_all(self.orders.iter().map(read)).await?;
        for ware in [SEASON, POSTER] {
            let audit: AuditInfo = self.read(node, &Call::get(paths::fill(paths::AUDIT, ware.sku)).admin()).await?;
            let sold = orders.iter().filter(|order| order.status == OrderStatus::Confirmed);
            let left: u32 = sold.map(|order| units(order, |sku| (sku == POSTER.sku) != ware.is_sale)).sum();
            if !audit.conserved || (audit.stock, audit.confirmed) != (ware.stock, left.into()) {
                return Err(format!("I12: the orders have {left} units of {audit:?}"));
            }
        }
        Ok(())
    }

    /// A node's feed has every order of the past, cancelled once at most, and no erased text.
    pub(crate) fn check_feed(&self, feed: &str) -> Checked {
        let lines = feed.lines().filter_map(|line| line.strip_prefix("data:")).filter(|data| super::is_of_the_past(data));
        let events: Vec<ChangeEvent> = lines.filter_map(|data| serde_json::from_str(data).ok()).collect();
        for order in &self.orders {
            let own: Vec<&ChangeEvent> =
                events.iter().filter(|event| event.change.order().is_some_and(|of| of.id == order.accepted.id)).collect();
            let cancels = own.iter().filter(|event| matches!(event.change, FeedChange::OrderCancelled { .. })).count();
            if own.is_empty() || cancels > 1 || cancels == 0 && order.whole.done.get() > 0 {
                return Err(format!("I12: after {:?} the feed has {own:?} of {:?}", order.whole, order.accepted));
            }
        }
        super::erasing::is_free_of_erased("the feed", feed)
    }
}
