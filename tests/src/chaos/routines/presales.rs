//! F34: one sale with a presale after another. Entitled and other buyers order before its opening and after it, and some pay too late.
//! Their calls are recorded like all others, so the oracle judges them.

use std::time::Duration;

use anyhow::{Context, Result};
use futures_util::future::join_all;
use holdfast_client::api::{OrderStatus, Time};
use holdfast_client::oracle::{Ledger, Names, PresaleTerms, Sales, Step, Terms};
use hyper::Method;
use rand::RngExt;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{Routines, admin};
use crate::chaos::fault::Made;
use crate::chaos::limits::{BETWEEN_FANS_ORDERS_MS, BETWEEN_PRESALES_MS, PRESALE_BUYERS, PRESALE_HOLD_MS, PRESALE_MS, PRESALE_THEN_MS};
use crate::http::Call;

const PRESALE: &str = "fans";
/// Stock and limit of a sale, and the lower bounds of its presale.
const STOCK: u64 = 14;
const LIMIT: u32 = 3;
const UP_TO: u64 = 8;
const PRESALE_LIMIT: u32 = 2;
/// The stock of each of its two goods.
const GOODS_STOCK: u64 = 9;

/// A sale whose presale was set.
#[derive(Debug)]
pub(super) struct Presale {
    sale: String,
    /// Cluster time of the presale's start, in milliseconds.
    from_ms: u64,
}

/// The sales that were begun, and why the next one failed.
pub(super) async fn sell(routines: &Routines) -> (Vec<Presale>, Result<()>) {
    let mut sales = Vec::new();
    while routines.next_turn(BETWEEN_PRESALES_MS).await {
        let sale = format!("presale-{}", sales.len());
        match Presale::open(routines, sale.clone()).await.context(sale) {
            Ok(presale) => {
                join_all((0..PRESALE_BUYERS).map(|number| presale.come(routines, number))).await;
                sales.push(presale);
            }
            Err(error) => return (sales, Err(error)),
        }
    }
    (sales, Ok(()))
}

impl Presale {
    async fn open(routines: &Routines, sale: String) -> Result<Presale> {
        let mut presale = Presale { sale, from_ms: 0 };
        routines.create(&json!({ "sku": presale.sale, "kind": "sale", "stock": STOCK, "per_buyer_limit": LIMIT })).await?;
        for sku in presale.goods() {
            let mut goods = json!({ "sku": sku, "sale": presale.sale, "stock": GOODS_STOCK, "hold_ttl_ms": PRESALE_HOLD_MS });
            goods["late_confirm"] = "reacquire".into();
            routines.create(&goods).await?;
        }
        presale.from_ms = routines.now_ms().await?;
        let terms = json!({ "name": PRESALE, "opens_at": Time(presale.from_ms), "up_to": UP_TO, "per_buyer_limit": PRESALE_LIMIT });
        let hours = json!({ "opens_at": Time(presale.opens_at_ms()), "presales": [terms], "any_name": routines.crowd.shop_key.is_none() });
        let call = Call::new(Method::PATCH, format!("/v1/skus/{}", presale.sale)).json(&hours).header("if-match", "*");
        routines.insist(admin, &call).await?.expect(200)?;
        Ok(presale)
    }

    /// Orders again and again. A hold is paid, released, or left to expire and paid then.
    async fn come(&self, routines: &Routines, number: u32) {
        let (until, name) = (Instant::now() + Duration::from_millis(PRESALE_MS + PRESALE_THEN_MS), self.buyer(number));
        let (mut buyer, goods) = (routines.crowd.buyer(name.clone(), self.from_ms + u64::from(number)), self.goods());
        while Instant::now() < until {
            sleep(Duration::from_millis(buyer.random.random_range(BETWEEN_FANS_ORDERS_MS))).await;
            let line = (&*goods[buyer.random.random_range(0..goods.len())], buyer.random.random_range(1..3));
            let mut wish = buyer.wish(Some(&name), &[line], false);
            if is_entitled(number) {
                wish = buyer.entitle(wish, PRESALE);
            }
            let Some(bought) = buyer.place(&wish).await else { continue };
            let step = if buyer.random.random_range(0..3) == 0 { Step::Release } else { Step::Confirm };
            if step == Step::Confirm && buyer.random.random() {
                sleep(Duration::from_millis(2 * PRESALE_HOLD_MS)).await;
            }
            if buyer.step(&bought, step).await == Some(OrderStatus::Confirmed) && buyer.random.random() {
                buyer.step(&bought, Step::Cancel).await;
            }
        }
    }

    /// Tells the oracle its SKUs, its hours and who is entitled.
    pub(super) fn add_to(&self, terms: &mut Vec<Terms>, sales: &mut Sales, names: &mut Names) {
        let (sale, name) = (names.number(&self.sale), names.number(PRESALE));
        terms.push(Terms { sku: sale, stock: STOCK, per_buyer_limit: Some(LIMIT), hold_ttl_ms: 0, is_always_open: true });
        for sku in self.goods().map(|sku| names.number(&sku)) {
            terms.push(Terms { sku, stock: GOODS_STOCK, per_buyer_limit: None, hold_ttl_ms: PRESALE_HOLD_MS, is_always_open: true });
            sales.put(sku, sale);
        }
        let mut presale = PresaleTerms::new(name, self.from_ms);
        (presale.up_to, presale.per_buyer_limit) = (Some(UP_TO), Some(PRESALE_LIMIT));
        sales.open_at(sale, self.opens_at_ms(), &[presale]);
        for number in (0..PRESALE_BUYERS).filter(|number| is_entitled(*number)) {
            sales.entitle(names.number(&self.buyer(number)), name);
        }
    }

    /// It has happened if the ledger has an order from before the opening.
    pub(super) fn made(&self, ledger: &Ledger, names: &mut Names) -> Made {
        let goods = self.goods().map(|sku| names.number(&sku));
        let orders = ledger.orders().iter().filter(|order| order.lines.iter().any(|line| goods.contains(&line.sku)));
        let (early, later): (Vec<_>, Vec<_>) = orders.partition(|order| order.at_ms < self.opens_at_ms());
        if early.is_empty() {
            return Made::not_run(format!("a fault outlasted {}", self.sale));
        }
        Made::fired("", format!("{}: {} orders before the opening, {} after it", self.sale, early.len(), later.len()))
    }

    fn opens_at_ms(&self) -> u64 {
        self.from_ms + PRESALE_MS
    }

    fn goods(&self) -> [String; 2] {
        ["seat", "standing"].map(|kind| format!("{}-{kind}", self.sale))
    }

    fn buyer(&self, number: u32) -> String {
        format!("{}-buyer-{number}", self.sale)
    }
}

fn is_entitled(buyer: u32) -> bool {
    !buyer.is_multiple_of(3)
}
