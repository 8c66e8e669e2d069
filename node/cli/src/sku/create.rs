//! `holdfast sku create`: creates a SKU.

use clap::Args;
use holdfast_client::api::limits::MAX_STOCK;
use holdfast_client::api::{LateConfirm, NewSku, Time};
use holdfast_client::{Client, ClientError};

use crate::endpoints::Endpoints;
use crate::seats::PlanFlags;
use crate::values::{OrNone, read_limit, read_millis, read_stock, read_time, read_word};

#[derive(Debug, Args)]
pub(super) struct CreateArgs {
    /// Name of the SKU: visible text of 1 to 128 bytes, which may have spaces inside, but is not . or .. by itself. No other SKU may have it.
    sku: String,
    /// Number of units on sale. Leave it out to share the seats or the capacity of the sale in --sale. In a sale, `none` means no limit.
    #[arg(long, value_name = "UNITS", value_parser = read_stock, required_unless_present_any = ["sale", "plan"], conflicts_with = "plan")]
    #[arg(requires_if("none", "sale"))]
    stock: Option<OrNone<u64>>,
    #[command(flatten)]
    seats: PlanFlags,
    /// Put it into this sale, whose capacity, limit per buyer and hours then apply too.
    #[arg(long)]
    sale: Option<String>,
    #[command(flatten)]
    terms: Terms,
    /// Display title.
    #[arg(long)]
    title: Option<String>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

// The options for a new SKU's settings that `sku create` shares with the imports. An import applies them to every SKU that it creates.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(crate) struct Terms {
    /// Most units that one buyer may order. Default: `none`, no limit.
    #[arg(long, value_name = "UNITS", value_parser = read_limit)]
    per_buyer_limit: Option<OrNone<u32>>,
    /// How long an order is held before it expires: milliseconds, or a time such as 10m. 0 confirms orders at once. Default: set by the
    /// cluster.
    #[arg(long, value_name = "MS", value_parser = read_millis)]
    hold_ttl_ms: Option<u64>,
    /// Longest hold that a single order may ask for, as with `holdfast buy --hold-ttl-ms`: milliseconds, or a time such as 3d. Default: the
    /// SKU's usual hold time, and at least an hour for `holdfast order extend --until`.
    #[arg(long, value_name = "MS", value_parser = read_millis)]
    max_hold_ttl_ms: Option<u64>,
    /// Start of the sale, for example 2026-11-20T12:00:00Z. Default: now.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    pub(super) opens_at: Option<Time>,
    /// End of the sale. Default: none.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    closes_at: Option<Time>,
    /// What a confirm does after the hold has expired: refuse, or reacquire the units if there are still enough. The flag alone means
    /// reacquire.
    #[arg(long, value_name = "RULE", value_parser = read_word::<LateConfirm>, num_args = 0..=1, default_missing_value = "reacquire")]
    late_confirm: Option<LateConfirm>,
}

impl Terms {
    pub(crate) fn of(&self, name: String, stock: Option<u64>, title: Option<String>, sale: Option<String>) -> NewSku {
        let mut sku = NewSku::goods(name);
        (sku.stock, sku.title, sku.sale) = (stock, title, sale);
        sku.per_buyer_limit = self.per_buyer_limit.and_then(|limit| limit.0);
        (sku.hold_ttl_ms, sku.max_hold_ttl_ms) = (self.hold_ttl_ms, self.max_hold_ttl_ms);
        (sku.opens_at, sku.closes_at) = (self.opens_at, self.closes_at);
        sku.late_confirm = self.late_confirm;
        sku
    }
}

impl From<CreateArgs> for NewSku {
    fn from(args: CreateArgs) -> Self {
        let stock = args.stock.map(|stock| stock.0.unwrap_or(MAX_STOCK));
        args.seats.add_to(args.terms.of(args.sku, stock, args.title, args.sale))
    }
}

/// Creates a SKU. If the outcome is unknown, for example after a failover, it succeeds if a matching SKU exists now.
pub(crate) async fn add_missing(client: &Client, wanted: &NewSku) -> Result<(), ClientError> {
    let Err(error) = client.add_sku(wanted).await else { return Ok(()) };
    let is_there = matches!(error, ClientError::Unknown { .. })
        && client.sku_info(&wanted.sku).await.is_ok_and(|sku| {
            let has_units = wanted.stock.is_none_or(|stock| stock == sku.stock) && sku.seating.map(|seating| seating.plan) == wanted.plan;
            has_units && sku.sale == wanted.sale && sku.per_buyer_limit == wanted.per_buyer_limit
        });
    if is_there { Ok(()) } else { Err(error) }
}
