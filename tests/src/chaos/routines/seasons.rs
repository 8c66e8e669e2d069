//! F38: one sale after another is closed and retired while its buyers still order. Orders of retired SKUs are cancelled, and a freed name is
//! used again. Every other sale keeps one SKU and stays, so that the oracle compares its audit with the ledger.

use std::cell::Cell;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::join_all;
use holdfast_client::api::{OrderStatus, Time};
use holdfast_client::oracle::{Deed, Names, Sales, Step, Terms};
use rand::RngExt;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{Routines, admin};
use crate::chaos::buyer::Bought;
use crate::chaos::fault::Made;
use crate::chaos::limits::{BETWEEN_FANS_ORDERS_MS, BETWEEN_SEASONS_MS, INSISTED_FOR, PRESALE_HOLD_MS, SEASON_BUYERS, SEASON_MS};
use crate::chaos::recorder::Recorder;
use crate::http::{self, Answer, Call};
use crate::limits::{POLL_EVERY, READY_WITHIN};

/// The start of the names of the SKUs.
pub(super) const PREFIX: &str = "season-";

/// The stock of a sale, of each of its two goods, and of the SKU that takes a freed name.
const STOCK: u64 = 40;
const GOODS_STOCK: u64 = 24;
const HEIR_STOCK: u64 = 5;

/// Units of each order.
const UNITS: u32 = 2;

/// The SKU that takes a freed name opens so much later, so that a delayed order for the retired one is refused.
const HEIR_OPENS_IN_MS: u64 = 86_400_000;

/// A sale that was begun.
#[derive(Debug)]
pub(super) struct Season {
    pub(super) sale: String,
    /// Whether the sale itself is not retired.
    pub(super) stays: bool,
}

/// The sales that were begun, and what came of them.
pub(super) async fn retire(routines: &Routines) -> (Vec<Season>, Result<Vec<Made>>) {
    let (mut seasons, mut made) = (Vec::new(), Vec::new());
    while routines.next_turn(BETWEEN_SEASONS_MS).await {
        let season = Season { sale: format!("{PREFIX}{}", seasons.len()), stays: seasons.len() % 2 == 1 };
        let played = season.play(routines).await.context(season.sale.clone());
        seasons.push(season);
        match played {
            Ok(played) => made.push(played),
            Err(error) => return (seasons, Err(error)),
        }
    }
    (seasons, Ok(made))
}

impl Season {
    async fn play(&self, routines: &Routines) -> Result<Made> {
        let (goods, is_over) = (self.goods(), Cell::new(false));
        routines.create(&json!({ "sku": self.sale, "kind": "sale", "stock": STOCK })).await?;
        for sku in &goods {
            routines.create(&json!({ "sku": sku, "sale": self.sale, "stock": GOODS_STOCK, "hold_ttl_ms": PRESALE_HOLD_MS })).await?;
        }
        let ending = async {
            let ended = self.end(routines).await;
            is_over.set(true);
            ended
        };
        let (ended, sold) = tokio::join!(ending, join_all((0..SEASON_BUYERS).map(|number| self.come(routines, number, &is_over))));
        ended?;
        let opens_at = Time(routines.now_ms().await? + HEIR_OPENS_IN_MS);
        routines.create(&json!({ "sku": goods[0], "stock": HEIR_STOCK, "opens_at": opens_at })).await?;
        let sold: Vec<(Bought, usize)> = sold.into_iter().flatten().collect();
        for (turn, (order, sku)) in sold.iter().enumerate() {
            let node = routines.crowd.nodes.pick();
            if turn % 3 == 0 {
                routines.cancel_any_age(node, &order.id).await?;
            } else if turn % 3 == 1 {
                let answer = routines.cancel_part(node, &order.id, &order.id, (&goods[*sku], 1)).await;
                answer.map(|answer| answer.expect(200)).transpose().context("a part of a retired SKU is not cancelled")?;
            }
        }
        let heir = routines.insist(admin, &Call::get(format!("/v1/skus/{}/audit", goods[0]))).await?.expect(200)?;
        ensure!(heir["stock"] == HEIR_STOCK && heir["conserved"] == true && heir["confirmed"] == 0, "I2: the name's new SKU has {heir}");
        let told =
            format!("{} retired with {} orders, and {} cancelled whole or in part", goods[0], sold.len(), sold.len() - sold.len() / 3);
        Ok(if sold.is_empty() { Made::not_run(told) } else { Made::fired(if self.stays { "a SKU" } else { "a whole sale" }, told) })
    }

    /// Orders until the sale is over. Returns the confirmed orders, each with the number of its goods.
    async fn come(&self, routines: &Routines, number: u32, is_over: &Cell<bool>) -> Vec<(Bought, usize)> {
        let (mut buyer, goods, mut sold) =
            (routines.crowd.buyer(format!("{}-{number}", self.sale), rand::random()), self.goods(), Vec::new());
        while !is_over.get() {
            sleep(Duration::from_millis(buyer.random.random_range(BETWEEN_FANS_ORDERS_MS))).await;
            let sku = buyer.random.random_range(0..goods.len());
            let wish = buyer.wish(None, &[(&goods[sku], UNITS)], false);
            let Some(bought) = buyer.place(&wish).await else { continue };
            if buyer.random.random() && buyer.step(&bought, Step::Confirm).await == Some(OrderStatus::Confirmed) {
                sold.push((bought, sku));
            }
        }
        sold
    }

    /// Closes the sale, and retires each SKU as soon as its holds have ended.
    async fn end(&self, routines: &Routines) -> Result<()> {
        let [first, second] = self.goods();
        let early = ask(routines, &first).await?;
        ensure!(early.problem().as_deref() == Some("sku-active"), "an open SKU is retired: {early:?}");
        sleep(Duration::from_millis(SEASON_MS)).await;
        routines.insist(admin, &Call::post(format!("/v1/skus/{}/close", self.sale), &json!({}))).await?.expect(200)?;
        for sku in [&first, &second, &self.sale].into_iter().take(if self.stays { 1 } else { 3 }) {
            let deadline = Instant::now() + INSISTED_FOR;
            loop {
                let answer = ask(routines, sku).await?;
                // An attempt without an answer may have retired it.
                if answer.status == 200 || answer.problem().as_deref() == Some("unknown-sku") {
                    break;
                }
                ensure!(answer.problem().as_deref() == Some("sku-active") && Instant::now() < deadline, "{sku} is not retired: {answer:?}");
                sleep(4 * POLL_EVERY).await;
            }
        }
        Ok(())
    }

    /// Tells the oracle its SKUs.
    pub(super) fn add_to(&self, terms: &mut Vec<Terms>, sales: &mut Sales, names: &mut Names) {
        let sale = names.number(&self.sale);
        terms.push(Terms { sku: sale, stock: STOCK, per_buyer_limit: None, hold_ttl_ms: 0, is_always_open: false });
        for sku in self.goods().map(|sku| names.number(&sku)) {
            terms.push(Terms { sku, stock: GOODS_STOCK, per_buyer_limit: None, hold_ttl_ms: PRESALE_HOLD_MS, is_always_open: false });
            sales.put(sku, sale);
        }
    }

    fn goods(&self) -> [String; 2] {
        ["home", "away"].map(|kind| format!("{}-{kind}", self.sale))
    }
}

async fn ask(routines: &Routines, sku: &str) -> Result<Answer> {
    let deed = Deed::Retire { sku: routines.crowd.recorder.name(sku) };
    routines.act(&Call::post(format!("/v1/skus/{sku}/retire"), &json!({})), &[deed]).await
}

/// No SKU that was retired by `index` is back in a restored cluster.
pub(super) async fn check_restored(admin: SocketAddr, recorder: &Recorder, index: u64) -> Result<()> {
    for sku in recorder.done_by(index, |deed| if let Deed::Retire { sku } = deed { Some(*sku) } else { None }) {
        let answer = http::definite(admin, &Call::get(format!("/v1/skus/{sku}")), READY_WITHIN).await?;
        ensure!(answer.status == 404 || answer.expect(200)?["stock"] == HEIR_STOCK, "the retired {sku} is back: {answer:?}");
    }
    Ok(())
}
