//! Compares two ways to sell the same stock. In the sale *by button*, all buyers order directly at the opening. In the sale *by line*, they
//! join a waiting line before the opening, and a draw picks the winners.
//!
//! Buyers are numbered from the quickest to the slowest, and come in that order in both sales. In the line only the winners ask a node
//! after the opening. The others read the board from a cache, which is not part of the measurement.

mod crowd;
mod errands;
mod sales;

use std::time::Duration;

use serde::Serialize;
use tokio::sync::watch;

use super::session::Session;
use super::{BenchError, Settings, Watcher};
use crate::ClientError;

/// The size of the sale.
#[derive(Clone, Copy, Debug)]
pub struct Plan {
    /// Buyers, who want one unit each.
    pub buyers: u32,
    /// Units on sale: from 1 to `buyers`.
    pub units: u32,
    /// The buyers join the line evenly within this time.
    pub joining: Duration,
    /// Connections that the buyers share.
    pub connections: usize,
    /// Whether to also run the sale without a waiting line, in which all buyers order at once.
    pub with_button: bool,
}

/// The results of the same sale with and without a waiting line.
#[derive(Clone, Debug, Serialize)]
pub struct Comparison {
    /// Buyers of each sale.
    pub buyers: u32,
    /// Units of each sale.
    pub units: u32,
    /// The sale without a waiting line, in which all buyers order at once; `None` if it was not run.
    pub button: Option<Sale>,
    /// The sale through a waiting line with a draw.
    pub line: Sale,
    /// Notes that help to interpret the figures.
    pub notes: Vec<String>,
}

/// The figures of one sale.
#[derive(Clone, Debug, Serialize)]
pub struct Sale {
    /// Its SKU.
    pub sku: String,
    /// The number of requests that buyers sent, including retries.
    pub requests: u64,
    /// Requests in the busiest second. Without a waiting line all buyers order at once, so this is the most that the cluster could take.
    pub peak_per_second: u64,
    /// Seconds from the opening until every buyer can know whether they got a unit.
    pub answered_after_s: f64,
    /// Percentage of the winners who were among the first tenth of the buyers to arrive. A fair draw gives about 10.
    pub quickest_tenth_percent: f64,
    /// Processor time of all nodes for each buyer, in microseconds.
    pub cpu_us_per_buyer: Option<f64>,
    /// Describes a mismatch between stock, orders and winners after the sale; `None` if they agree.
    pub violation: Option<String>,
}

/// Runs the sales and closes their SKUs. Fails when `stop` becomes true, because half a sale has no figures.
pub async fn compare(
    settings: &Settings,
    plan: Plan,
    watcher: &dyn Watcher,
    stop: watch::Receiver<bool>,
) -> Result<Comparison, BenchError> {
    if !(1..=plan.buyers).contains(&plan.units) || plan.connections == 0 {
        return Err(ClientError::Usage { detail: "a sale needs a connection, a unit, and at least as many buyers as units".into() }.into());
    }
    let mut stopping = stop.clone();
    let mut session = Session::open(settings, watcher, stop).await?;
    let both = async {
        let button = if plan.with_button { Some(sales::by_button(&mut session, plan).await?) } else { None };
        Ok((button, sales::by_line(&mut session, plan).await?))
    };
    let sold = tokio::select! {
        biased;
        true = async { stopping.wait_for(|stop| *stop).await.is_ok() } => Err(BenchError::Generator("the run was stopped".into())),
        sold = Box::pin(both) => sold,
    };
    session.close().await;
    let (button, line) = sold?;
    Ok(Comparison { buyers: plan.buyers, units: plan.units, button, line, notes: session.notes })
}
