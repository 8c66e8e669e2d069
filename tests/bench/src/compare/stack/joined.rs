//! Redis in its joined form: buyers in this program call the scripts of the usual stack directly, and concurrent calls are pipelined.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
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
pub struct JoinedRedis(Redis);

impl Peer for JoinedRedis {
    const SYSTEM: System = System::JoinedRedis;
    const LADDER: &'static [u32] = &JOINED_REDIS_LADDER;

    async fn why_not() -> Option<String> {
        Redis::why_not().await
    }

    async fn start(site: &Site<'_>) -> Result<JoinedRedis> {
        Redis::start(site).await.map(JoinedRedis)
    }

    async fn measure(&self, clients: u32, seconds: u32) -> Result<Measured> {
        let shop = Arc::new(Shop::connect(self.0.at).await?);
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
