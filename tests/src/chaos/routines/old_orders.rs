//! F36: orders that the cluster has forgotten are cancelled at all nodes at once, whole and in part. The oracle judges the calls.

use std::collections::VecDeque;

use anyhow::{Context, Result, ensure};
use futures_util::future::{join_all, try_join_all};
use holdfast_client::oracle::{Asked, Deed, Heard, Line, Step};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{Routines, api, forgotten_ms};
use crate::chaos::buyer::{Bought, Buyer};
use crate::chaos::fault::Made;
use crate::chaos::limits::{BETWEEN_OLD_ORDERS_MS, INSISTED_FOR, KEY_USED_FOR, VETERANS, VETERANS_ORDERS};
use crate::chaos::recorder::Attempted;
use crate::chaos::shop::{Ware, ware};
use crate::http::{Answer, Call, Connection};
use crate::limits::POLL_EVERY;
use crate::nodes::Node;

/// The SKU of these orders.
pub(super) const OLD: Ware = ware("old", 100_000, 0, false);

/// Units of each order.
const UNITS: u32 = 3;

/// Sells the orders of the past.
pub(super) async fn sell(routines: &Routines) -> Result<Vec<Bought>> {
    routines.stock(OLD).await?;
    let buy = async |number: u64| {
        let (mut buyer, mut sold) = (routines.crowd.buyer(format!("veteran{number}"), u64::MAX / 8 - number), Vec::new());
        for _ in 0..VETERANS_ORDERS {
            let wish = buyer.wish(None, &[(OLD.sku, UNITS)], true);
            sold.extend(buyer.place(&wish).await);
        }
        sold
    };
    Ok(join_all((0..VETERANS).map(buy)).await.concat())
}

/// Buys an order in each turn, and cancels a forgotten one: first those of the past.
pub(super) async fn cancel(routines: &Routines, past: Vec<Bought>) -> Result<Vec<Made>> {
    let mut sold: VecDeque<(u64, Bought)> = past.into_iter().map(|order| (0, order)).collect();
    let (mut buyer, mut made) = (routines.crowd.buyer("veteran".into(), u64::MAX / 6), Vec::new());
    while routines.next_turn(BETWEEN_OLD_ORDERS_MS).await {
        let wish = buyer.wish(None, &[(OLD.sku, UNITS)], true);
        let bought = buyer.place(&wish).await;
        let now_ms = routines.now_ms().await?;
        sold.extend(bought.map(|order| (forgotten_ms(now_ms), order)));
        if let Some((_, order)) = sold.pop_front_if(|(due_ms, _)| *due_ms <= now_ms) {
            made.push(race(routines, &mut buyer, &order, made.len()).await.context(order.id)?);
        }
    }
    Ok(made)
}

/// Sends a cancel to each node, and reads the order afterwards. The ways take turns.
async fn race(routines: &Routines, buyer: &mut Buyer, order: &Bought, turn: usize) -> Result<Made> {
    let (nodes, id) = (routines.crowd.nodes.all(), &*order.id);
    let part = async |node: Node, key: u64, units: u32| {
        let answer = routines.cancel_part(node, id, &format!("{id}-{key}"), (OLD.sku, units)).await;
        let is_expected = |answer: &Answer| ["more-than-left", "order-state"].contains(&&*answer.problem().unwrap_or_default());
        ensure!(answer.as_ref().is_none_or(|answer| answer.status == 200 || is_expected(answer)), "a partial cancel gets {answer:?}");
        Ok(answer.is_some_and(|answer| answer.status == 200))
    };
    let whole = async |node: Node| routines.cancel_any_age(node, id).await.map(|()| true);
    let (variant, answers) = match turn % 4 {
        0 => {
            ensure!(buyer.plain_step(order, Step::Cancel).await.is_none(), "it is cancelled without any_age");
            ("whole", try_join_all(nodes.iter().map(|node| whole(*node))).await?)
        }
        1 => ("a part, by one key", try_join_all(nodes.iter().map(|node| part(*node, 0, 1))).await?),
        2 => ("the same units, by several keys", try_join_all(nodes.iter().map(|node| part(*node, node.id, UNITS - 1))).await?),
        _ => {
            let any =
                async |node: &Node| if *node == nodes[turn % nodes.len()] { whole(*node).await } else { part(*node, node.id, 1).await };
            ("whole and in part", try_join_all(nodes.iter().map(any)).await?)
        }
    };
    buyer.read(order).await;
    let told = format!("{id}, {variant}: acknowledged {answers:?}");
    Ok(if answers.contains(&true) { Made::fired(variant, told) } else { Made::not_run(told) })
}

impl Routines {
    /// Cancels a confirmed order with `any_age`, at `node` and then at any, until that is acknowledged.
    pub(super) async fn cancel_any_age(&self, mut node: Node, id: &str) -> Result<()> {
        let (recorder, deadline) = (&self.crowd.recorder, Instant::now() + INSISTED_FOR);
        let asked = Asked::Step { order: recorder.name(id), step: Step::Cancel };
        let call = Call::post(format!("/v1/orders/{id}/cancel"), &json!({ "any_age": true }));
        loop {
            let attempted = recorder.attempt_any_age(&mut Connection::to(node.api), node.id, asked, &call).await;
            if matches!(attempted, Attempted::Heard(Heard::Order { .. }, _)) {
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "I20: {id} is not cancelled after {INSISTED_FOR:?}: {attempted:?}");
            sleep(4 * POLL_EVERY).await;
            node = self.crowd.nodes.pick();
        }
    }

    /// The same for some units, until the answer is definite. `None` if its key grew too old for that.
    pub(super) async fn cancel_part(&self, node: Node, id: &str, key: &str, (sku, units): (&str, u32)) -> Option<Answer> {
        let name = |text: &str| self.crowd.recorder.name(text);
        let deed = Deed::CancelPart { order: name(id), key: name(key), lines: vec![Line { sku: name(sku), units }] };
        let body = json!({ "any_age": true, "lines": [{ "sku": sku, "quantity": units }] });
        let call = Call::post(format!("/v1/orders/{id}/cancel"), &body).header("idempotency-key", key);
        self.act_within((node, api), &call, &[deed], KEY_USED_FOR).await.ok()
    }
}
