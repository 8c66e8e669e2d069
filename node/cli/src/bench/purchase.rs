//! The options of `holdfast bench purchase`.

use clap::Args;
use holdfast_client::api::limits::MAX_BATCH_CONFIRMS;
use holdfast_client::bench::limits::{JOINED_BUYERS, MAX_OPEN_HOLDS, PURCHASE_CONNECTIONS};
use holdfast_client::bench::{joined, purchase};

use super::numbers::{connections, rate, within};
use super::{Common, Load};
use crate::endpoints::credential_in;

/// Environment variable with the shop's API key, with which `--joined`, `overload` and browsers buy. It is separate from `HOLDFAST_KEY`,
/// because the benchmark also needs a key that may create a SKU, which a shop's key may not.
pub(super) const SHOP_KEY_VARIABLE: &str = "HOLDFAST_SHOP_KEY";

#[derive(Debug, Args)]
pub(super) struct PurchaseArgs {
    /// Number of connections. Each makes one purchase after the other.
    #[arg(long, default_value_t = PURCHASE_CONNECTIONS, value_parser = connections)]
    connections: usize,
    /// Pay later: place this many holds first, keep as many open, and confirm them in random order. Default: each hold is paid at once.
    #[arg(long, value_name = "HOLDS", value_parser = |text: &str| within(text, MAX_OPEN_HOLDS))]
    open_holds: Option<usize>,
    /// Purchases per second. Default: each connection sends its next request after an answer.
    #[arg(long, value_parser = rate)]
    rate: Option<f64>,
    /// Join concurrent calls into few requests, with the key in `HOLDFAST_SHOP_KEY` if it is set. Each thread buys through one Rust client.
    /// With --open-holds, --rate, --purchases or --per-request, the requests are written directly, without the client's overhead.
    #[arg(long, conflicts_with_all = ["connections", "check"])]
    joined: bool,
    /// Number of buyers with --joined. Each makes one purchase after the other.
    #[arg(long, default_value_t = JOINED_BUYERS, value_parser = connections, requires = "joined")]
    buyers: usize,
    /// With --joined, each confirm says what was paid.
    #[arg(long, requires = "joined")]
    amounts: bool,
    /// Calls in each request with --joined. Default: 256. With --rate, the default is chosen so that about 500 requests are sent a second.
    #[arg(long, value_name = "CALLS", value_parser = |text: &str| within(text, MAX_BATCH_CONFIRMS), requires = "joined")]
    per_request: Option<usize>,
    /// With --joined, end after this many purchases instead of after --seconds.
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..), requires = "joined", conflicts_with_all = ["rate", "seconds"])]
    purchases: Option<u64>,
    #[command(flatten)]
    pub(super) common: Common,
}

impl PurchaseArgs {
    pub(super) fn load(&self) -> Load {
        if self.joined {
            let mut plan = joined::Plan::default();
            (plan.buyers, plan.key) = (self.buyers, credential_in(SHOP_KEY_VARIABLE));
            (plan.open_holds, plan.rate) = (self.open_holds.unwrap_or(0), self.rate);
            (plan.per_request, plan.purchases, plan.amounts) = (self.per_request, self.purchases, self.amounts);
            return Load::Joined(plan);
        }
        let mut plan = purchase::Plan::default();
        (plan.connections, plan.open_holds, plan.rate) = (self.connections, self.open_holds.unwrap_or(0), self.rate);
        Load::Purchases(plan)
    }
}
