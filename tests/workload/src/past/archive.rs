//! The oldest orders of a run are dropped, while clerks cancel them and their payment notices are repeated. No unit may return twice, and no
//! notice may call for a refund.
//!
//! Open it before any other workload: it drops all history before the end of its opening.

use std::cell::Cell;

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{AuditInfo, HistoryDrop, OrderInfo, OrderPage, Time, paths};
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::closing::Feed;
use crate::limits::{LONG_HOLD_MS, POLL_EVERY, SLOW_ATTEMPT_WITHIN};
use crate::ware::audit;
use crate::{Actor, Answer, Cue, Request, Ware};

/// Its SKU. The feeds of a run leave out its events, because only some of its backups have them.
pub(crate) const ARCHIVED: &str = "aside-archive";
const ORDERS: usize = 24;
/// Clerks cancel this many of them.
const CANCELLED: usize = 8;

#[derive(Debug)]
pub(crate) struct Archive {
    orders: Vec<OrderInfo>,
    before: Time,
    /// The cancels that were acknowledged.
    returned: Cell<usize>,
}

impl Archive {
    pub(crate) async fn open(actor: &Actor) -> Result<Self> {
        actor.create(&Ware::goods(ARCHIVED, ORDERS as u64, LONG_HOLD_MS)).await?;
        let buy = async |number: usize| {
            let order = json!({ "buyer": format!("archived-{number}"), "lines": [{ "sku": ARCHIVED, "quantity": 1 }], "confirm": true });
            actor.insist(&Request::post(paths::ORDERS, &order).keyed(ARCHIVED)).await?.expect::<OrderInfo>(201)
        };
        let orders = try_join_all((0..ORDERS).map(buy)).await?;
        let before = Time(orders.iter().map(|order| order.created_at.0).max().unwrap_or(0) + 1);
        sleep(POLL_EVERY).await;
        Ok(Self { orders, before, returned: Cell::new(0) })
    }

    /// The cluster has forgotten the orders by now.
    pub(crate) async fn play(&self, actor: &Actor) -> Result<()> {
        actor.turn(0..30).await;
        let request = Request::post(paths::HISTORY_DROP, &json!({ "before": self.before })).admin().within(SLOW_ATTEMPT_WITHIN);
        let refused = actor.insist(&request).await?;
        ensure!(refused.is("history-in-use") && refused.body.contains(ARCHIVED), "I5: paid orders are dropped unasked: {refused:?}");
        let dropping = async {
            actor.pause(0..10).await;
            actor.driver.cue(Cue::Erasing, actor);
            let dropped: HistoryDrop = actor.get(&request.and("skus", json!([ARCHIVED]))).await?;
            actor.driver.cue(Cue::Erased, actor);
            ensure!(dropped.history_begin.is_some_and(|begin| begin.at == self.before), "{dropped:?} does not begin at {}", self.before);
            actor.prove("history dropped");
            Ok(())
        };
        let (cancelled, paid) = self.orders.split_at(CANCELLED);
        let cancels = try_join_all(cancelled.iter().map(|order| self.cancel(actor, order)));
        tokio::try_join!(dropping, cancels, try_join_all(paid.iter().map(|order| pay_again(actor, order))))?;
        while actor.turn(0..20).await {
            pay_again(actor, actor.any(paid)).await?;
        }
        Ok(())
    }

    /// Cancels an order twice, at any nodes.
    async fn cancel(&self, actor: &Actor, order: &OrderInfo) -> Result<()> {
        let mut is_returned = false;
        for _ in 0..2 {
            let answer = step(actor, order, "cancel", &json!({ "any_age": true })).await?;
            is_returned |= answer.is_ok();
        }
        self.returned.set(self.returned.get() + usize::from(is_returned));
        Ok(())
    }

    pub(crate) async fn check(&self, actor: &Actor, node: u64, feed: &Feed) -> Result<()> {
        for order in &self.orders {
            let read = actor.insist(&Request::get(paths::fill(paths::ORDER, &order.id)).at(node)).await?;
            ensure!(read.is("order-dropped"), "I5: a dropped order reads {read:?}");
        }
        let page: OrderPage = actor.get(&Request::get(format!("{}?sku={ARCHIVED}", paths::ORDERS)).admin().at(node)).await?;
        let begin = page.history_begin.map(|begin| begin.at);
        ensure!(
            page.orders.is_empty() && [begin, feed.dropped_before] == [Some(self.before); 2],
            "I5: {page:?}, and {:?}",
            feed.dropped_before
        );
        let AuditInfo { pool, slices, conserved, .. } = actor.get(&audit(ARCHIVED).at(node)).await?;
        let free = usize::try_from(pool + slices.iter().map(|slice| slice.units).sum::<u64>())?;
        ensure!(
            conserved && (self.returned.get()..=CANCELLED).contains(&free),
            "I12: {:?} cancels have returned {free} units",
            self.returned
        );
        Ok(())
    }
}

async fn pay_again(actor: &Actor, order: &OrderInfo) -> Result<()> {
    step(actor, order, "confirm", &json!({})).await.map(drop)
}

/// It succeeds, or finds the order dropped.
async fn step(actor: &Actor, order: &OrderInfo, step: &str, body: &Value) -> Result<Answer> {
    actor.pause(0..12).await;
    let answer = actor.insist(&Request::post(format!("{}/{}/{step}", paths::ORDERS, order.id), body)).await?;
    ensure!(answer.is_ok() || answer.is("order-dropped") && !answer.body.contains("refund_required"), "I12: a {step} gets {answer:?}");
    actor.count(if answer.is_ok() { "a step before the drop" } else { "a step after the drop" });
    Ok(answer)
}
