//! A sale is closed and retired while its buyers still order. Orders of retired SKUs are cancelled, and a freed name is used again. An odd
//! sale keeps one SKU and stays, so that the oracle compares its audit with the ledger.

use std::cell::Cell;

use anyhow::{Result, ensure};
use futures_util::future::{join_all, try_join_all};
use holdfast_client::api::Time;
use holdfast_client::oracle::{Deed, Step};
use serde_json::json;

use super::cancels::OldOrder;
use crate::closing::Feed;
use crate::ware::{audit, close};
use crate::{Actor, Answer, Request, Ware, lock};

/// The start of the names of all SKUs that may be retired.
pub const SEASON: &str = "season-";

/// The stock of a SKU that takes a freed name.
pub const HEIR_STOCK: u64 = 5;

/// It opens so much later, so that a delayed order for the retired one is refused.
const HEIR_OPENS_IN_MS: u64 = 86_400_000;

const BUYERS: u32 = 4;

#[derive(Debug)]
pub(crate) struct Season {
    /// Two goods, and their sale.
    skus: [String; 3],
    stays: bool,
}

impl Season {
    pub(crate) async fn open(actor: &Actor, number: u64) -> Result<Self> {
        let skus = ["-home", "-away", ""].map(|end| format!("{SEASON}{number}{end}"));
        let goods = |sku| Ware::goods(sku, 24, actor.scale.ticket_hold_ms).under(&skus[2]);
        actor.stock(&[Ware::sale(&skus[2], 40), goods(&skus[0]), goods(&skus[1])].map(Ware::closing)).await?;
        Ok(Self { skus, stays: number % 2 == 1 })
    }

    pub(crate) async fn play(&self, actor: &Actor) -> Result<()> {
        let (is_over, first) = (Cell::new(false), &self.skus[0]);
        let ending = async { (self.end(actor).await, is_over.set(true)).0 };
        let (ended, sold) = tokio::join!(ending, join_all((0..BUYERS).map(|_| self.come(actor, &is_over))));
        ended?;
        actor.create(&Ware::goods(first, HEIR_STOCK, 0).with("opens_at", json!(Time(actor.now_ms().await? + HEIR_OPENS_IN_MS)))).await?;
        let cancel = async |(turn, order): (usize, &OldOrder)| {
            let node = actor.driver.pick(actor);
            if turn % 3 == 0 {
                order.cancel(actor, node).await?;
            } else if turn % 3 == 1 {
                let answer = order.cancel_part(actor, node, 0, 1).await?;
                ensure!(answer.iter().all(Answer::is_ok), "a part of a retired SKU is not cancelled: {answer:?}");
            }
            Ok(())
        };
        if !try_join_all(sold.iter().flatten().enumerate().map(cancel)).await?.is_empty() {
            actor.prove(if self.stays { "a SKU" } else { "a whole sale" });
        }
        let heir = actor.must(&audit(first)).await?;
        ensure!(heir["stock"] == HEIR_STOCK && heir["conserved"] == true && heir["confirmed"] == 0, "I2: the name's new SKU has {heir}");
        Ok(())
    }

    /// The feed tells the retired goods from the other ones, and from the new SKU of their name.
    pub(crate) fn check(&self, feed: &Feed) -> Result<()> {
        for order in feed.seasons.iter().filter_map(|event| event.change.order()).filter(|order| self.skus.contains(&order.lines[0].sku)) {
            let sku = &order.lines[0].sku;
            ensure!(order.retired.contains(sku) == (*sku == self.skus[0] || !self.stays), "`retired` is wrong in the feed: {order:?}");
        }
        Ok(())
    }

    /// Orders until the sale is over. Returns the confirmed orders.
    async fn come(&self, actor: &Actor, is_over: &Cell<bool>) -> Vec<OldOrder> {
        let mut sold = Vec::new();
        while !is_over.get() {
            actor.pause(0..9).await;
            if let Some(bought) = actor.place(&actor.wish(None, &[(actor.any(&self.skus[..2]).as_str(), 2)], false)).await
                && actor.one_in(2)
            {
                sold.extend(actor.step(&bought, Step::Confirm).await.map(OldOrder::new));
            }
        }
        sold
    }

    async fn end(&self, actor: &Actor) -> Result<()> {
        let early = ask(actor, &self.skus[0]).await?;
        ensure!(early.is("sku-active"), "an open SKU is retired: {early:?}");
        actor.pause(25..35).await;
        actor.must(&close(&self.skus[2])).await?;
        for sku in &self.skus[..if self.stays { 1 } else { 3 }] {
            retire(actor, sku).await?;
        }
        Ok(())
    }
}

/// Retires a closed SKU as soon as its holds have ended.
pub(crate) async fn retire(actor: &Actor, sku: &str) -> Result<()> {
    let is_over = async || {
        let answer = ask(actor, sku).await?;
        ensure!(!answer.is("sku-active"), "{sku} stays active: {answer:?}");
        Ok(answer)
    };
    lock(&actor.notes).retired.insert(sku.to_owned());
    let answer = actor.eventually(is_over).await?;
    // An attempt without an answer may have retired it.
    ensure!(answer.is_ok() || answer.is("unknown-sku"), "{sku} is not retired: {answer:?}");
    Ok(())
}

async fn ask(actor: &Actor, sku: &str) -> Result<Answer> {
    let deed = Deed::Retire { sku: actor.recorder.name(sku) };
    actor.insist(&Request::post(format!("/v1/skus/{sku}/retire"), &json!({})).admin().doing([deed])).await
}
