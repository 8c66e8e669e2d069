//! A sneaker drop: one pair a person in twelve sizes, with the leader killed at the opening.
//!
//! Each buyer wants one size and would take a neighbouring one. So few want the largest size that some of it is left. That is the hard case of
//! a draw: the front must pass everybody before the losers can know.

mod button;
mod draw;

use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, Result, ensure};
use holdfast_client::api::Time;
use holdfast_harness::cluster::Cluster;
use holdfast_harness::http::{self, Connection};
use holdfast_harness::operator;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;
use serde_json::{Value, json};

pub use button::by_button;
pub use draw::by_draw;

use crate::crowd;

const SALE: &str = "drop";

/// Percent of the pairs in each size.
const SIZES: [u32; 12] = [3, 5, 8, 11, 14, 15, 14, 11, 8, 5, 3, 3];

/// One buyer in so many wants the largest size.
const RARE: u32 = 10_000;

/// The size of the drop.
#[derive(Clone, Copy, Debug)]
pub struct DropPlan {
    /// Buyers, numbered from 0.
    pub buyers: u32,
    /// Pairs of all sizes.
    pub pairs: u32,
}

/// A cluster with the sale.
struct Stage {
    cluster: Cluster,
    plan: DropPlan,
    opening: Instant,
    opens_at: Time,
    /// A node that stays up.
    survivor: u64,
}

fn name_of(size: usize) -> String {
    format!("shoe-{}", 36 + size)
}

/// The sizes that a buyer wants, best first.
fn wishes(buyer: u32) -> [usize; 2] {
    let chance = (buyer.wrapping_mul(0x9e37_79b9) >> 16) as usize;
    match chance % (SIZES.len() - 2) {
        _ if buyer % RARE == RARE - 1 => [SIZES.len() - 1, SIZES.len() - 2],
        size if chance & 1024 == 0 => [size, size + 1],
        size => [size + 1, size],
    }
}

impl Stage {
    async fn set(turn: &Turn, program: &str, plan: DropPlan, opens_in: Duration) -> Result<Self> {
        let cluster = Cluster::start(turn, ClusterOptions::new(program)).await?;
        let (opening, now) = (Instant::now() + opens_in, SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?);
        let opens_at = Time((now + opens_in).as_millis().try_into()?);
        let sale = json!({ "sku": SALE, "kind": "sale", "stock": plan.pairs, "per_buyer_limit": 1, "opens_at": opens_at });
        operator::create_sku_with(cluster.admin(1), &sale).await?;
        for (size, percent) in SIZES.into_iter().enumerate() {
            let goods = json!({ "sku": name_of(size), "sale": SALE, "stock": u64::from(plan.pairs) * u64::from(percent) / 100 });
            operator::create_sku_with(cluster.admin(1), &goods).await?;
        }
        Ok(Self { cluster, plan, opening, opens_at, survivor: 1 })
    }

    /// Waits for the opening, and kills the leader.
    async fn open(&mut self) -> Result<()> {
        tokio::time::sleep(self.opening.saturating_duration_since(Instant::now() + Duration::from_secs(1))).await;
        let leader = self.cluster.leader().await?;
        ensure!(Instant::now() < self.opening, "the opening came too soon");
        tokio::time::sleep_until(self.opening.into()).await;
        self.survivor = leader % 3 + 1;
        self.cluster.kill(leader).await
    }

    async fn read(&self, path: &str) -> Result<Value> {
        http::read(&mut Connection::to(self.cluster.admin(self.survivor)), path).await
    }

    /// Compares the cluster's orders with the size that each winner was told, and ends the cluster.
    async fn judge(self, told: &BTreeMap<u32, String>) -> Result<String> {
        let (mut sold, mut cursor) = (BTreeMap::new(), Some(String::new()));
        while let Some(from) = cursor {
            let page = self.read(&format!("/v1/orders?sku={SALE}&limit=1000{from}")).await?;
            for order in page["orders"].as_array().context("no list of orders")? {
                let (buyer, size) = (crowd::number_of(&order["buyer"])?, order["lines"][0]["sku"].as_str().context("no SKU")?);
                ensure!(wishes(buyer).map(name_of).iter().any(|wanted| wanted == size), "buyer {buyer} did not want {size}");
                ensure!(sold.insert(buyer, size.to_owned()).is_none() && order["lines"][0]["quantity"] == 1, "buyer {buyer} has two pairs");
            }
            cursor = page["next"].as_str().map(|cursor| format!("&cursor={cursor}"));
        }
        ensure!(sold == *told, "{} buyers have a pair, but {} were told so, or of other sizes", sold.len(), told.len());
        let (audit, mut left) = (self.read(&format!("/v1/skus/{SALE}/audit")).await?, 0);
        ensure!(audit["conserved"] == true && audit["confirmed"] == sold.len(), "the sale does not add up: {audit}");
        for (size, goods) in audit["skus"].as_array().context("no sizes")?.iter().enumerate().filter(|(_, goods)| goods["available"] != 0) {
            let loser = (0..self.plan.buyers).find(|buyer| wishes(*buyer).contains(&size) && !sold.contains_key(buyer));
            ensure!(loser.is_none(), "{} is left, although buyer {loser:?} wanted it", name_of(size));
            left += goods["available"].as_u64().context("no number")?;
        }
        self.cluster.end().await?;
        Ok(format!("{} pairs sold, nobody has two, {left} left that no loser wanted", sold.len()))
    }
}
