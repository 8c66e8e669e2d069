//! Whether millions of orders, and many SKUs, make an order dearer; what they take of memory and disk; how soon a cluster is back.

use std::time::Instant;

use anyhow::{Context, Result};
use futures_util::stream::{self, StreamExt, TryStreamExt};
use holdfast_harness::operator::{self, Audit};
use holdfast_harness::turn::Turn;
use serde_json::json;

use super::bares::Bares;
use super::cell::{Load, System};
use super::extra::{Extra, Pairs};
use super::floor::over_bare;
use super::holdfast::{Holdfast, SKU};
use super::limits::{CREATED_AT_ONCE, UNITS_EACH};
use super::row::{Target, USUAL_CONNECTIONS};
use super::space;
use super::spread::Spread;
use crate::generator;

/// One order of a batch, as long as the generator's.
const ORDER: &str =
    r#"{"idempotency_key":"k00000000-1-100000","buyer":"b00000000-1-100000","lines":[{"sku":"bench-00000000-1","quantity":1}]},"#;

/// How much it grows.
#[derive(Clone, Copy, Debug)]
pub struct Growth {
    /// Orders stored.
    pub orders: u64,
    /// SKUs on sale.
    pub skus: u64,
    /// How often orders are counted, before it grows and after.
    pub rounds: u32,
    /// How long each cell is.
    pub seconds: u32,
}

impl Growth {
    /// Everything, on one cluster that grows and on another.
    pub async fn measure(self, turn: &Turn, program: &str, bares: &Bares) -> Result<Vec<Extra>> {
        let mut extra = self.many_orders(turn, program, bares).await?;
        let name = format!("orders of {} SKUs ÷ of one", self.skus);
        extra.push(Extra::new(name, self.many_skus(turn, program).await?, Some(Target::AtLeast(0.9))));
        Ok(extra)
    }

    async fn many_orders(self, turn: &Turn, program: &str, bares: &Bares) -> Result<Vec<Extra>> {
        let holdfast = Holdfast::start(turn, program).await?;
        let empty = Spread::of(&self.ratios(bares, &holdfast).await?).context("nothing was measured")?.median;
        let before = space::memory(&holdfast)?;
        let missing = self.orders as f64 - stored(&holdfast).await?;
        let filled = holdfast.with_testimony(generator::fill(program, &holdfast.nodes(System::Spread), missing).await).await?;
        let after = space::memory(&holdfast)?;
        let grown = self.ratios(bares, &holdfast).await?.into_iter().map(|ratio| ratio / empty).collect();
        let all = stored(&holdfast).await? + filled;
        let disk = space::disk(holdfast.data())? / f64::from(Holdfast::NODES) / all;
        let killed = Instant::now();
        let holdfast = holdfast.restart(turn, program).await?;
        let again = killed.elapsed().as_secs_f64();
        holdfast.end().await?;
        let million = format!("{:.1} M stored", all / 1e6);
        let mut rows = vec![
            Extra::new(format!("orders ÷ bare, {million} ÷ the same, empty"), grown, Some(Target::AtLeast(0.95))),
            Extra::new("bytes of disk per order ÷ bytes of its JSON", vec![disk / ORDER.len() as f64], Some(Target::AtMost(3.0))),
            Extra::new(format!("seconds from a kill of all nodes to ready, {million}"), vec![again], Some(Target::AtMost(10.0))),
        ];
        // Not told if no more were to be stored than the first cell sold.
        if filled > 0.0 {
            let bytes = (after - before) / filled;
            rows.push(Extra::new(format!("bytes of memory per confirmed order, buyer and key each, {million}"), vec![bytes], None));
        }
        Ok(rows)
    }

    /// Orders on the leader ÷ bare, now, once for each round.
    async fn ratios(self, bares: &Bares, holdfast: &Holdfast) -> Result<Vec<f64>> {
        over_bare(bares, holdfast, USUAL_CONNECTIONS, self.rounds, self.seconds).await
    }

    /// On a new cluster: orders of many SKUs in turn ÷ orders of one, once for each round.
    async fn many_skus(self, turn: &Turn, program: &str) -> Result<Vec<f64>> {
        let holdfast = Holdfast::start(turn, program).await?;
        let admin = holdfast.admin();
        let name = |n: u64| format!("{SKU}-{n}");
        let each = |n: u64| async move { operator::create_sku_with(admin, &json!({ "sku": name(n), "stock": UNITS_EACH })).await };
        stream::iter((0..self.skus).map(each)).buffer_unordered(CREATED_AT_ONCE).try_collect::<()>().await?;
        // Each node has its part of the last, and so of all before.
        operator::granted(admin, &name(self.skus - 1), Holdfast::NODES.into()).await?;
        let leader = holdfast.subject(System::Leader)?;
        let loads = [Load::ManySkus(self.skus), Load::Orders(USUAL_CONNECTIONS)];
        let pairs = Pairs::measure(self.rounds, async |side| leader.measure(loads[side], 0, self.seconds).await).await?;
        holdfast.end().await.map(|()| pairs.ratios())
    }
}

/// Orders that the cluster holds, of the SKU that is sold.
async fn stored(holdfast: &Holdfast) -> Result<f64> {
    Ok(Audit::of(holdfast.admin(), SKU).await?.sold() as f64)
}
