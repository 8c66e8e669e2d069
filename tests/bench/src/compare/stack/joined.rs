//! Redis in its joined form: buyers in this program call the scripts of the usual stack directly, and concurrent calls are pipelined.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use tokio::process::Command;
use tokio::task::JoinSet;

use super::replies::Reply;
use super::server::Redis;
use super::shop::Shop;
use crate::compare::bare::{Line, Order};
use crate::compare::cell::{Measured, System};
use crate::compare::limits::JOINED_REDIS_LADDER;
use crate::compare::peer::{Peer, Site};
use crate::compare::recommended::LIMITED_SKU;
use crate::compare::subject::watch;
use crate::compare::wrk::Told;

/// The usual stack, whose service nobody asks. Dropped: killed.
#[derive(Debug)]
pub struct JoinedRedis<const REPLICAS: usize = 0, const IS_DURABLE: bool = true>(Redis);

/// Three copies as they are usually run: an answer waits neither for a sync nor for a replica, so a failover can lose it.
pub type UsualRedis = JoinedRedis<2, false>;

/// Three copies, as durable as they can be: an answer waits until the primary and a replica have synced. It needs Redis 7.2.
pub type DurableRedis = JoinedRedis<2, true>;

impl<const REPLICAS: usize, const IS_DURABLE: bool> Peer for JoinedRedis<REPLICAS, IS_DURABLE> {
    const SYSTEM: System = System::JoinedRedis;
    const LADDER: &'static [u32] = &JOINED_REDIS_LADDER;

    async fn why_not() -> Option<String> {
        if let Some(reason) = Redis::why_not().await {
            return Some(reason);
        }
        (IS_DURABLE && REPLICAS > 0 && !has_waitaof().await).then(|| "redis-server is older than 7.2, and lacks WAITAOF".to_owned())
    }

    async fn start(site: &Site<'_>) -> Result<Self> {
        Redis::start_copies(site, REPLICAS, IS_DURABLE).await.map(Self)
    }

    async fn measure(&self, clients: u32, seconds: u32) -> Result<Measured> {
        let shop = Arc::new(Shop::connect(self.0.at, IS_DURABLE && REPLICAS > 0).await?);
        let load = async {
            let began = Instant::now();
            let buyers: JoinSet<_> = (0..clients).map(|_| buy(Arc::clone(&shop), began + Duration::from_secs(seconds.into()))).collect();
            let mut calls = buyers.join_all().await.into_iter().collect::<Result<Vec<_>>>()?.concat();
            let seconds = began.elapsed().as_secs_f64();
            calls.sort_unstable();
            let [p50_ms, p99_ms] = [50, 99].map(|percent| calls.get(calls.len() * percent / 100).map(|call| call.as_secs_f64() * 1e3));
            Ok(Told { expected: calls.len() as u64 / 2, unexpected: 0, seconds, p50_ms, p99_ms })
        };
        watch(&self.0.subject.watched, load).await
    }

    async fn end(self) -> Result<()> {
        self.0.end().await
    }
}

async fn has_waitaof() -> bool {
    let told = Command::new("redis-server").arg("--version").output().await.map_or_default(|told| told.stdout);
    let told = String::from_utf8_lossy(&told);
    let version = told.split_once("v=").map_or("", |(_, version)| version);
    version.split('.').take(2).map(|part| part.parse().unwrap_or(0)).collect::<Vec<u32>>() >= vec![7, 2]
}

/// The purchases of `purchases.lua`, one after the other. Returns the time of each call, and fails at the first refusal.
async fn buy(shop: Arc<Shop>, until: Instant) -> Result<Vec<Duration>> {
    let mut calls = Vec::new();
    while Instant::now() < until {
        let (key, buyer, payment) = (uuid(), uuid(), format!("pi_{}", uuid()));
        let reference = format!("WEB-{}", &key[..13]);
        let notes = format!(r#""reference":"{reference}","metadata":{{"channel":"web","price":12900}}"#);
        let record = format!(r#"{{"buyer":"{buyer}","lines":[{{"sku":"{LIMITED_SKU}","quantity":1}}],{notes}}}"#);
        let order = Order { buyer: &buyer, lines: vec![Line { sku: LIMITED_SKU, quantity: 1 }], reference: Some(&reference) };
        let began = Instant::now();
        let number = match shop.sell(&order, key.as_bytes(), record.as_bytes()).await? {
            Reply::Number(number @ 1..) => number.unsigned_abs(),
            other => bail!("Redis refuses a hold: {other:?}"),
        };
        let held = Instant::now();
        let confirmed = shop.confirm(number, &payment).await?;
        calls.extend([held - began, held.elapsed()]);
        ensure!(confirmed == Reply::Text(record), "Redis refuses a confirm: {confirmed:?}");
    }
    Ok(calls)
}

fn uuid() -> String {
    let hex = format!("{:032x}", rand::random::<u128>());
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
}
