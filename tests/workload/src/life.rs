//! Random actions of ordinary buyers: an order and what follows.

use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join_all;
use holdfast_client::oracle::Step;
use serde_json::json;
use tokio::time::Instant;

use crate::buyer::{Bought, way_back};
use crate::shop::{BRIEF, HELD, HOT, LIMITED, SHUT, SMALL, TINY};
use crate::tour::{Tour, Unpaid};
use crate::{Actor, Request};

/// Most orders that a buyer will confirm late.
const MEANT_TO: usize = 16;

/// Most orders in a batch.
const BATCH_ORDERS: usize = 12;

/// Orders in a batch of a rush.
pub const RUSH_ORDERS: usize = 50;

/// The prefix of their buyers' names.
pub const RUSHER: &str = "rusher";

/// The length of the text in their metadata.
const RUSH_NOTE_BYTES: usize = 900;

/// Buyers who come at once, so that their calls are joined.
const CROWD: usize = 8;

/// Orders to confirm after their hold has expired, and the last order.
#[derive(Debug, Default)]
pub struct Memory {
    late: Unpaid,
    of_tour: Unpaid,
    last: Option<Bought>,
}

/// Performs one random action.
pub async fn live(buyer: &Actor, memory: &mut Memory, tour: Option<&Tour>) {
    if let Some((_, order)) = memory.late.pop_front_if(|(due, _)| *due <= Instant::now()) {
        // The hold has expired: the server takes the units again if there are any.
        buyer.step(&order, Step::Confirm).await;
        return;
    }
    let bought = match (buyer.number(0..100), tour) {
        (0..10, Some(tour)) => tour.visit(buyer, &mut memory.of_tour).await,
        (0..32, _) => at_once(buyer, HOT).await,
        (32..35, _) => return batch(buyer).await,
        (35..38, _) => at_once(buyer, SHUT).await,
        (38, _) => return drop(join_all((0..CROWD).map(|_| hold(buyer, HELD))).await),
        (39..60, _) => hold(buyer, HELD).await,
        (60..63, _) => hold(buyer, BRIEF).await,
        (63..68, _) => abandon(buyer, memory).await,
        (68..77, _) => limited(buyer, &format!("regular-{}", buyer.number(0..buyer.scale.regulars)), !buyer.one_in(8)).await,
        (77..89, _) => race(buyer).await,
        (89..94, _) => basket(buyer).await,
        (94..97, _) => return drop(buyer.ask(&buyer.looking(buyer.any::<&str>(&[HOT, HELD, BRIEF, LIMITED, TINY[1], TINY[3]]))).await),
        _ => match memory.last.take() {
            Some(order) => return buyer.read(&order).await,
            None => None,
        },
    };
    memory.last = bought.or(memory.last.take());
}

async fn at_once(buyer: &Actor, sku: &str) -> Option<Bought> {
    let units = buyer.number(1..4);
    let wish = buyer.wish(None, &[(sku, units)], false);
    match buyer.number(0..30) {
        0 => buyer.place_twice(&wish).await,
        1 => {
            let bought = buyer.place(&wish).await?;
            let mut other = buyer.order(wish.key.as_ref()?, &bought.order.buyer, &[(sku, units + 1)], false);
            other.how.keyed_us = wish.how.keyed_us;
            buyer.place(&other).await;
            // The original request still gets its order.
            buyer.place(&wish).await;
            buyer.step(&bought, Step::Cancel).await;
            return Some(bought);
        }
        2..7 => drop(buyer.place(&wish).await),
        _ => {}
    }
    buyer.place(&wish).await
}

/// Sends many orders in one call, for large and small SKUs.
async fn batch(buyer: &Actor) {
    let wish = |_| {
        let sku = *buyer.any(&[HOT, HELD, BRIEF, SHUT, SMALL, TINY[3]]);
        buyer.wish(None, &[(sku, buyer.number(1..3))], ![SMALL, TINY[3]].contains(&sku) && buyer.one_in(2))
    };
    let wishes: Vec<Request> = (0..buyer.number(1..=BATCH_ORDERS)).map(wish).collect();
    buyer.place_batch(&wishes, buyer.one_in(4)).await;
}

/// Sends a large batch of orders with long metadata.
pub async fn rush(buyer: &Actor) {
    let wish = |_| {
        let name = format!("{RUSHER}-{}", buyer.wishes.fetch_add(1, Ordering::Relaxed));
        buyer.order(&name, &name, &[(HOT, 1)], true).and("metadata", json!({ "note": "x".repeat(RUSH_NOTE_BYTES) }))
    };
    let wishes: Vec<Request> = (0..RUSH_ORDERS).map(wish).collect();
    buyer.place_batch(&wishes, false).await;
}

async fn hold(buyer: &Actor, sku: &str) -> Option<Bought> {
    let bought = buyer.place(&buyer.wish(None, &[(sku, buyer.number(1..4))], buyer.one_in(10))).await?;
    let steps: &[Step] = match buyer.number(0..10) {
        0..4 => &[Step::Confirm],
        // Repeating a step in the same state succeeds.
        4 | 5 => &[Step::Confirm, Step::Cancel, Step::Cancel],
        // The second step is refused.
        6..9 => &[Step::Release, Step::Confirm],
        _ => &[Step::Extend],
    };
    for step in steps {
        buyer.step(&bought, *step).await;
    }
    Some(bought)
}

/// Lets a hold expire.
async fn abandon(buyer: &Actor, memory: &mut Memory) -> Option<Bought> {
    let bought = buyer.place(&buyer.wish(None, &[(if buyer.one_in(4) { TINY[2] } else { BRIEF }, 1)], false)).await?;
    if memory.late.len() < MEANT_TO && bought.order.lines[0].sku == BRIEF && buyer.one_in(2) {
        memory.late.push_back((Instant::now() + Duration::from_millis(buyer.scale.brief_hold_ms * 9 / 8), bought.clone()));
    }
    Some(bought)
}

/// Orders for a buyer with a limit.
pub async fn limited(buyer: &Actor, name: &str, gives_back: bool) -> Option<Bought> {
    let wish = buyer.wish(Some(name), &[(LIMITED, buyer.number(1..3))], false);
    if buyer.one_in(8) {
        buyer.place_twice(&wish).await;
    }
    if gives_back { give_back(buyer, &wish).await } else { buyer.place(&wish).await }
}

/// Orders a SKU with very few units. They come back soon, so that others can get them.
pub async fn race(buyer: &Actor) -> Option<Bought> {
    let sku = if buyer.one_in(8) { SMALL } else { *buyer.any(&TINY) };
    give_back(buyer, &buyer.wish(None, &[(sku, 1 + u32::from(buyer.one_in(6)))], buyer.one_in(3))).await
}

async fn basket(buyer: &Actor) -> Option<Bought> {
    let all = [(HOT, 1), (HELD, 2), (*buyer.any(&TINY[1..]), 1), (BRIEF, 1), (HOT, 1)];
    give_back(buyer, &buyer.wish(None, &all[buyer.number(0..3)..][..buyer.number(2..4)], buyer.one_in(4))).await
}

async fn give_back(buyer: &Actor, wish: &Request) -> Option<Bought> {
    let bought = buyer.place(wish).await?;
    buyer.step(&bought, way_back(&bought.order)).await;
    Some(bought)
}
