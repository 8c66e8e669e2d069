//! One run of joined purchases that are paid later, with the nodes' snapshots, sealings, memory and writes.
//!
//! No metric of release 0.5.0 counts snapshots or sealings, so this watches the nodes' files.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::pin::pin;

use anyhow::Result;
use holdfast_harness::{proc, wait};
use tokio::time::{sleep, timeout};

use super::side::WRITER;
use crate::compare::cell::{Measured, System};
use crate::compare::holdfast::Holdfast;
use crate::compare::limits::{FILES_LISTED_EVERY, FIXED_RATE_BUYERS, JOINED_BUYERS, SEALED_WITHIN, SLOWEST_JOINED_RATE, TRAILING};
use crate::compare::run::Compare;
use crate::compare::{disk, space};
use crate::generator::{self, NODES, figure};

pub(super) const MEMORY: &str = "bytes of a node's memory an order, at the end";
pub(super) const PEAK_MEMORY: &str = "bytes of a node's memory an order, at the peak";
pub(super) const WRITTEN: &str = "bytes that a node writes to disk an order";
pub(super) const SNAPSHOTS: &str = "snapshots, fewest of a node";
pub(super) const SEALINGS: &str = "sealings, fewest of a node";

/// Makes `--purchases` purchases with these `options` of the generator. Processor time counts until the nodes have written their history
/// and finished any sealing.
pub(super) async fn measure(asked: &Compare, holdfast: &Holdfast, options: &str, rate: Option<u32>) -> Result<Measured> {
    let (pids, empty) = (holdfast.subject(System::Spread)?.watched, space::memory(holdfast)?);
    let mut files: Vec<_> = (1..=pids.len()).map(|id| NodeFiles::new(holdfast.data().join(format!("node-{id}")))).collect();
    let seconds = asked.purchases.div_ceil(rate.unwrap_or(SLOWEST_JOINED_RATE));
    let pace = match rate {
        Some(rate) => format!("--buyers {FIXED_RATE_BUYERS} --rate {rate} --seconds {seconds}"),
        None => format!("--buyers {JOINED_BUYERS} --purchases {}", asked.purchases),
    };
    let line = format!("purchase {options} --open-holds {} {pace}", asked.open_holds);
    let nodes = holdfast.nodes(if asked.leader { System::Leader } else { System::Spread });
    let written_before = disk::written_bytes().await?;
    let mut load = pin!(generator::run_within(&asked.holdfast, &nodes, &line, seconds));
    let report = loop {
        let ended = timeout(FILES_LISTED_EVERY, &mut load).await;
        files.iter_mut().for_each(NodeFiles::list);
        if let Ok(report) = ended {
            break report?;
        }
    };
    let sum = |seconds: fn(u32) -> f64| pids.iter().map(|(_, id)| seconds(*id)).sum::<f64>();
    let (at_end, writers) = (sum(proc::processor_seconds), || sum(|id| proc::thread_seconds(id, WRITER)));
    wait::until("the nodes to write and seal their history", SEALED_WITHIN, async || {
        let before = writers();
        sleep(TRAILING).await;
        files.iter_mut().for_each(NodeFiles::list);
        (writers() <= before && files.iter().all(|node| node.databases_now <= 1)).then_some(())
    })
    .await?;

    let mut measured = generator::read_purchases(&report)?;
    let trailing_us = (sum(proc::processor_seconds) - at_end) * 1e6 / figure(&report, "/points/0/counts/steps")?;
    *measured.processor_us.entry(NODES.to_owned()).or_default() += trailing_us;
    let orders = figure(&report, "/points/0/counts/acknowledged")? + f64::from(asked.open_holds);
    let peak = figure(&report, "/points/0/nodes/peak_memory_bytes")? / pids.len() as f64;
    let fewest = |count: fn(&NodeFiles) -> usize| files.iter().map(count).min().unwrap_or(0) as f64;
    measured.more.extend([
        ("µs each after the load", trailing_us),
        (MEMORY, (space::memory(holdfast)? - empty) / orders),
        (PEAK_MEMORY, (peak - empty) / orders),
        (SNAPSHOTS, fewest(|node| node.snapshots.len())),
        (SEALINGS, fewest(|node| node.databases.len() - node.databases_now)),
    ]);
    if let (Some(before), Some(after)) = (written_before, disk::written_bytes().await?) {
        measured.more.insert(WRITTEN, (after - before) / pids.len() as f64 / orders);
    }
    holdfast.moved().await?.inspect(|moved| eprintln!("  {moved}"));
    Ok(measured)
}

/// The snapshots and order databases that a node has had. A sealing ends when its database is removed.
struct NodeFiles {
    dir: PathBuf,
    snapshots: BTreeSet<PathBuf>,
    databases: BTreeSet<PathBuf>,
    databases_now: usize,
}

impl NodeFiles {
    fn new(dir: PathBuf) -> Self {
        Self { dir, snapshots: BTreeSet::new(), databases: BTreeSet::new(), databases_now: 0 }
    }

    fn list(&mut self) {
        let entries = |dir: &Path| dir.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
        self.snapshots.extend(entries(&self.dir.join("snapshots")).filter(|file| file.extension().is_some_and(|end| end == "snap")));
        let orders = self.dir.join("orders");
        let databases: Vec<_> = entries(&orders).chain([orders]).filter(|dir| dir.join("conf").exists()).collect();
        self.databases_now = databases.len();
        self.databases.extend(databases);
    }
}
