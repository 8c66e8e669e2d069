//! One system that runs and is measured.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use anyhow::Result;
use holdfast_harness::limits::READY_WITHIN;
use holdfast_harness::{proc, wait};
use tokio::net::TcpStream;
use tokio::time::sleep;

use super::cell::{GENERATOR, Load, Measured};
use super::holdfast::{SKU, SOLD_OUT};
use super::limits::{REFUSAL_CONNECTIONS, SETTLES_WITHIN};
use super::recommended::LIMITED_SKU;
use super::wrk::{Told, Wrk};

/// Processes under a name each.
pub type Watched = Vec<(String, u32)>;

/// Where a running system is asked, and which processes do its work.
#[derive(Clone, Debug)]
pub struct Subject {
    /// Asked all at once.
    pub targets: Vec<SocketAddr>,
    /// Whose processor time counts.
    pub watched: Watched,
}

impl Subject {
    /// Asks it for `load` over HTTP, by `wrk`.
    pub async fn measure(&self, load: Load, seconds: u32) -> Result<Measured> {
        watch(&self.watched, self.wrk(load, seconds).run()).await
    }

    /// The run of `wrk` that asks it so.
    pub(super) fn wrk(&self, load: Load, seconds: u32) -> Wrk {
        let (script, sku, connections) = match load {
            Load::Orders(connections) => ("orders", SKU, connections),
            Load::Purchases(connections) => ("purchases", LIMITED_SKU, connections),
            Load::SoldOut => ("sold-out", SOLD_OUT, REFUSAL_CONNECTIONS),
            Load::Availability => ("availability", SKU, REFUSAL_CONNECTIONS),
        };
        Wrk { script, connections, seconds, targets: self.targets.clone(), words: vec![sku.to_owned()] }
    }
}

/// Waits until somebody listens there.
pub async fn listens(what: &str, address: SocketAddr) -> Result<()> {
    wait::until(what, READY_WITHIN, async || TcpStream::connect(address).await.ok().map(drop)).await
}

/// Runs a load and shares the processor time that it took among the answers; nothing else of this program runs meanwhile.
pub async fn watch(watched: &Watched, load: impl Future<Output = Result<Told>>) -> Result<Measured> {
    // Not synchronisation: background work of the load before has no end that could be waited for.
    sleep(SETTLES_WITHIN).await;
    let before = spent(watched);
    let Told { expected, unexpected, seconds, p50_ms, p99_ms } = load.await?;
    let each = |(name, after): (&str, f64)| (name.to_owned(), (after - before[name]) * 1e6 / expected.max(1) as f64);
    let processor_us = spent(watched).into_iter().map(each).collect();
    Ok(Measured { per_second: expected as f64 / seconds, p50_ms, p99_ms, unexpected, processor_us, ..Measured::default() })
}

/// Processor seconds of each watched process with its children: some servers are many processes. The generator is this program with its
/// ended children.
fn spent(watched: &Watched) -> BTreeMap<&str, f64> {
    let mut spent = BTreeMap::from([(GENERATOR, proc::processor_seconds(std::process::id()))]);
    for (name, id) in watched {
        *spent.entry(name.as_str()).or_default() += proc::children(*id).into_iter().chain([*id]).map(proc::processor_seconds).sum::<f64>();
    }
    spent
}
