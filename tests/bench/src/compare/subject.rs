//! One system that runs and is measured.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use anyhow::Result;
use holdfast_harness::proc;
use tokio::time::sleep;

use super::bare::SOLD_OUT;
use super::cell::{GENERATOR, Load, Measured, System};
use super::holdfast::SKU;
use super::limits::SETTLES_WITHIN;
use super::recommended::LIMITED_SKU;
use super::row::USUAL_CONNECTIONS;
use super::wrk::{Told, Wrk};

/// Processes under a name each.
pub type Watched = Vec<(String, u32)>;

/// Where a running system is asked, and which processes do its work.
#[derive(Clone, Debug)]
pub struct Subject {
    /// Who it is.
    pub system: System,
    /// Asked all at once.
    pub targets: Vec<SocketAddr>,
    /// Whose processor time counts.
    pub watched: Watched,
}

impl Subject {
    /// Asks it for `load` over HTTP, by `wrk`, with so many connections at the plateau.
    pub async fn measure(&self, load: Load, plateau: u32, seconds: u32) -> Result<Measured> {
        let wrk = self.wrk(load, plateau, seconds);
        let mut measured = self.watch_wrk(&wrk, wrk.run()).await?;
        // A pair is two requests.
        if load == Load::Pairs {
            measured = per_pair(measured);
        }
        if matches!(load, Load::Plateau | Load::Purchases(_)) {
            measured.how = format!("{} connections", wrk.connections);
        }
        Ok(measured)
    }

    /// The run of `wrk` that asks it so.
    pub(super) fn wrk(&self, load: Load, plateau: u32, seconds: u32) -> Wrk {
        let (script, words) = script(self.system, load);
        Wrk { script, connections: connections(load, plateau), seconds, targets: self.targets.clone(), words }
    }

    /// Measures it while `load` runs this `wrk`.
    pub(super) async fn watch_wrk(&self, wrk: &Wrk, load: impl Future<Output = Result<Told>>) -> Result<Measured> {
        Ok(Measured { wrk_threads: Some(wrk.threads()), ..watch(&self.watched, load).await? })
    }
}

/// Script and what it is told.
fn script(system: System, load: Load) -> (&'static str, Vec<String>) {
    let (script, words) = match (system, load) {
        (System::Etcd, _) => ("etcd", String::new()),
        (_, Load::Purchases(_)) => ("purchases", LIMITED_SKU.to_owned()),
        (_, Load::BarePurchases(_)) => ("purchases", format!("{LIMITED_SKU} bare")),
        (_, Load::SoldOut) => ("sold-out", SOLD_OUT.to_owned()),
        (_, Load::Availability) => ("availability", SKU.to_owned()),
        (_, Load::Pairs) => ("pairs", SKU.to_owned()),
        (_, Load::ReadOrders) => ("pairs", format!("{SKU} read")),
        (_, Load::ManySkus(skus)) => ("orders", format!("{SKU} {skus}")),
        _ => ("orders", SKU.to_owned()),
    };
    (script, words.split_whitespace().map(str::to_owned).collect())
}

fn connections(load: Load, plateau: u32) -> u32 {
    match load {
        Load::Orders(connections) | Load::Purchases(connections) | Load::BarePurchases(connections) => connections,
        Load::Plateau => plateau,
        Load::Single => 1,
        _ => USUAL_CONNECTIONS,
    }
}

fn per_pair(mut measured: Measured) -> Measured {
    measured.per_second /= 2.0;
    measured.processor_us.values_mut().for_each(|each| *each *= 2.0);
    measured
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
