//! The SKUs of a round, and the operator who restocks some of them.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use holdfast_workload::shop::{self, BRIEF, HELD, HOT, LIMITED, SHUT};
use holdfast_workload::{Request, Ware, tour};
use serde_json::Value;

use super::crowd::Crowd;

/// A buyer who is at the tour's limit from before the first fault on, with units of its last goods only.
pub const COLLECTOR: &str = "collector";

/// The SKUs that are restocked when half is sold. The last units of all other goods are bought at the end.
pub const KEPT: [&str; 5] = [HOT, HELD, BRIEF, LIMITED, SHUT];

/// All SKUs of the ordinary buyers.
pub fn wares(crowd: &Crowd) -> Vec<Ware> {
    shop::wares(&crowd.scale).into_iter().chain(crowd.tour.iter().flat_map(|tour| tour.wares.clone())).collect()
}

/// Creates them, and places the order of the [`COLLECTOR`].
pub async fn open(crowd: &Crowd) -> Result<()> {
    crowd.stock(&wares(crowd)).await?;
    if let Some(goods) = crowd.tour.as_ref().and_then(|tour| tour.goods().last()) {
        crowd.insist(&crowd.wish(Some(COLLECTOR), &[(&goods.sku, tour::LIMIT)], true)).await?.expect::<Value>(201)?;
    }
    Ok(())
}

/// Restocks SKUs until the round is over.
pub async fn keep(crowd: Arc<Crowd>) {
    let kept: Vec<Ware> = wares(&crowd).into_iter().filter(|ware| KEPT.contains(&&*ware.sku)).collect();
    for number in (0..u64::MAX).take_while(|_| !*crowd.wires.stop.borrow()) {
        for Ware { sku, stock, .. } in &kept {
            let shown = crowd.attempt(crowd.nodes.pick().id, &Request::get(format!("/v1/skus/{sku}")).admin()).await.ok();
            if shown.and_then(|shown| shown.expect::<Value>(200).ok()?["available"].as_u64()).is_some_and(|units| units < stock / 2) {
                crowd.ask(&crowd.delivery(sku, stock.cast_signed(), &format!("more-{sku}-{number}"))).await;
            }
        }
        // Only a pace: the stock lasts longer than this.
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
