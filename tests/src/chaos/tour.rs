//! The sale of the shop, with another in it, and what buyers do there. A sale needs the newest level, so rounds that begin below lack it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use holdfast_client::api::OrderStatus;
use holdfast_client::oracle::Step;
use rand::RngExt;
use tokio::time::Instant;

use super::buyer::{Bought, Buyer};
use super::crowd::Crowd;
use super::limits::{BRIEF_HOLD_MS, FANS};
use super::shop::{NO_LIMIT, Ware, ware};

/// The most units of the tour for one buyer.
const LIMIT: u32 = 4;

/// The top sale. Its capacity and that of the floor run out again and again.
pub const TOUR: Ware = Ware { is_sale: true, limit: Some(LIMIT), ..ware("tour", 44, 0, false) };
const FLOOR: Ware = Ware { is_sale: true, sale: Some(TOUR.sku), limit: Some(3), ..ware("floor", 36, 0, false) };
/// Goods that only their sales bound.
pub const ADULT: Ware = Ware { sale: Some(FLOOR.sku), confirms_late: true, ..ware("adult", NO_LIMIT, BRIEF_HOLD_MS, false) };
const CHILD: Ware = Ware { sku: "child", stock: 12, limit: Some(2), ..ADULT };
const BALCONY: Ware = Ware { sale: Some(TOUR.sku), ..ware("balcony", 12, 0, false) };

/// What buyers order.
pub const GOODS: [Ware; 3] = [ADULT, CHILD, BALCONY];
/// All its SKUs, each behind its sale.
pub const SKUS: [Ware; 5] = [TOUR, FLOOR, ADULT, CHILD, BALCONY];

/// A buyer who is at the tour's limit from before the first fault on, and has no `adult`.
pub const COLLECTOR: &str = "collector";

/// Orders that a buyer will confirm when their holds have expired.
pub type Unpaid = VecDeque<(Instant, Bought)>;

/// Places the order of the [`COLLECTOR`].
pub async fn collect(crowd: &Arc<Crowd>) -> Result<()> {
    let mut buyer = crowd.buyer(COLLECTOR.into(), u64::MAX / 5);
    let wish = buyer.wish(Some(COLLECTOR), &[(BALCONY.sku, LIMIT)], true);
    buyer.place(&wish).await.map(drop).context("the first order of the tour is not accepted")
}

/// Performs one random action. All units come back in the end.
pub async fn visit(buyer: &mut Buyer, unpaid: &mut Unpaid) -> Option<Bought> {
    if let Some((_, order)) = unpaid.pop_front_if(|(due, _)| *due <= Instant::now())
        && buyer.step(&order, Step::Confirm).await.is_some()
    {
        buyer.step(&order, Step::Cancel).await;
    }
    if buyer.random.random_range(0..8) == 0 {
        let sku = SKUS[buyer.random.random_range(0..SKUS.len())].sku;
        buyer.look(sku).await;
        return None;
    }
    let (first, count) = (buyer.random.random_range(0..GOODS.len()), buyer.random.random_range(0..3).max(1));
    let lines: Vec<_> =
        GOODS.iter().cycle().skip(first).take(count).map(|ware| (ware.sku, buyer.random.random_range(0..3).max(1))).collect();
    let (name, confirm) = (format!("fan-{}", buyer.random.random_range(0..FANS)), buyer.random.random_range(0..5) == 0);
    let wish = buyer.wish(Some(&name), &lines, confirm);
    if buyer.random.random_range(0..8) == 0 {
        buyer.place_twice(&wish).await;
    }
    let bought = buyer.place(&wish).await?;
    if lines.iter().map(|(_, units)| units).sum::<u32>() > 1 && buyer.random.random_range(0..3) == 0 {
        buyer.return_one(&bought, lines[0].0).await;
    }
    if bought.status == OrderStatus::Confirmed {
        buyer.step(&bought, Step::Cancel).await;
    } else if buyer.random.random() {
        buyer.step(&bought, Step::Release).await;
    } else {
        unpaid.push_back((Instant::now() + Duration::from_millis(BRIEF_HOLD_MS), bought.clone()));
    }
    Some(bought)
}
