//! The options of `holdfast bench overload`.

use std::time::Duration;

use clap::Args;
use holdfast_client::api::limits::{MAX_BATCH_CONFIRMS, MAX_STOCK};
use holdfast_client::bench::limits::{CROWD_CONNECTIONS, MAX_CONNECTIONS};
use holdfast_client::bench::overload::Plan;

use super::Common;
use super::numbers::{connections, rate, rates, seconds, within};
use super::purchase::SHOP_KEY_VARIABLE;
use crate::endpoints::credential_in;
use crate::list::{self, List};
use crate::values::read_millis;

#[derive(Debug, Args)]
pub(super) struct OverloadArgs {
    /// The cluster's capacity, in purchases per second. Default: measured first, with --buyers.
    #[arg(long, value_name = "RATE", value_parser = rate)]
    capacity: Option<f64>,
    /// The rate of each crowd, in percent of the capacity.
    #[arg(long, value_name = "PERCENT", default_value = "50,100,200,500", value_parser = rates)]
    at: Vec<List<u32>>,
    /// Measure the capacity, and send no crowd.
    #[arg(long, conflicts_with_all = ["capacity", "at", "connections", "patience_ms", "after", "stock"])]
    only_capacity: bool,
    /// Join calls into few requests, as the SDKs do.
    #[arg(long)]
    joined: bool,
    /// Holds in each request with --joined.
    #[arg(long, value_name = "CALLS", default_value_t = MAX_BATCH_CONFIRMS, requires = "joined")]
    #[arg(value_parser = |text: &str| within(text, MAX_BATCH_CONFIRMS))]
    per_request: usize,
    /// Buyers who measure the capacity. Each makes one purchase after the other. Default: 512, or 4096 with --joined.
    #[arg(long, value_parser = connections)]
    buyers: Option<usize>,
    /// Connections for a crowd's holds. Its confirms get as many.
    #[arg(long, default_value_t = CROWD_CONNECTIONS, value_parser = |text: &str| within(text, MAX_CONNECTIONS / 2))]
    connections: usize,
    /// A hold that finds no free connection for this long counts as unsent. In milliseconds, or a time such as 2s. Default: 500.
    #[arg(long, value_name = "MS", value_parser = read_millis)]
    patience_ms: Option<u64>,
    /// After each crowd, let --buyers buy for this long, to show when the cluster has recovered. Not with --stock.
    #[arg(long, value_name = "SECONDS", value_parser = seconds, conflicts_with = "stock")]
    after: Option<u64>,
    /// Units on sale for each crowd, to show when they are sold out. Default: enough for everybody.
    #[arg(long, value_name = "UNITS", value_parser = clap::value_parser!(u64).range(1..=MAX_STOCK))]
    stock: Option<u64>,
    #[command(flatten)]
    pub(super) common: Common,
}

impl OverloadArgs {
    pub(super) fn plan(&self) -> Plan {
        let mut plan = Plan::default();
        (plan.capacity, plan.buyers, plan.connections, plan.stock) = (self.capacity, self.buyers, self.connections, self.stock);
        plan.percents = if self.only_capacity { Vec::new() } else { list::all(&self.at) };
        plan.per_request = self.joined.then_some(self.per_request);
        plan.patience = self.patience_ms.map_or(plan.patience, Duration::from_millis);
        plan.after = self.after.map_or(plan.after, Duration::from_secs);
        plan.key = credential_in(SHOP_KEY_VARIABLE);
        plan
    }
}
