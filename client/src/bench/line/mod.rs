//! The same sale twice: by button, where everybody orders at the opening, and by a drawn line, which they join before it.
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
    /// Whether to run the sale by button too.
    pub with_button: bool,
}

/// Both sales.
#[derive(Clone, Debug, Serialize)]
pub struct Comparison {
    /// Buyers of each sale.
    pub buyers: u32,
    /// Units of each sale.
    pub units: u32,
    /// The sale by button.
    pub button: Option<Sale>,
    /// The sale by line.
    pub line: Sale,
    /// What helps to read the figures.
    pub notes: Vec<String>,
}

/// The figures of one sale.
#[derive(Clone, Debug, Serialize)]
pub struct Sale {
    /// Its SKU.
    pub sku: String,
    /// Requests of buyers, with repetitions.
    pub requests: u64,
    /// Requests in the busiest second. By button that is what the cluster could take: all buyers were due at once.
    pub peak_per_second: u64,
    /// Seconds from the opening until every buyer has a true answer.
    pub answered_after_s: f64,
    /// Percentage of the winners who are among the quickest tenth of the buyers.
    pub quickest_tenth_percent: f64,
    /// Processor time of all nodes for each buyer, in microseconds.
    pub cpu_us_per_buyer: Option<f64>,
    /// What is wrong with the stock after the sale.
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
