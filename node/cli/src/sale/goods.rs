//! `holdfast sale add` and `take-out`: move goods into a sale, and out of it.
//!
//! Each SKU is moved by a separate call. So all are checked first for what can never move. A refusal by the cluster stops the
//! command, which can then be repeated.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::{SkuInfo, SkuKind, SkuPatch};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted, word};
use crate::sku;

#[derive(Debug, Args)]
pub(super) struct GoodsArgs {
    /// Name of the sale.
    sale: String,
    /// Names of the SKUs.
    #[arg(required = true, value_name = "SKU")]
    skus: Vec<String>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Debug, Args)]
pub(super) struct AddArgs {
    #[command(flatten)]
    pub(super) goods: GoodsArgs,
    /// Their seats are of another date, hall or train than the seats with the same names in the sale.
    #[arg(long)]
    separate_seats: bool,
}

impl AddArgs {
    pub(super) async fn add(&self, client: &Client) -> Result<(), Failure> {
        let sale = super::find(client, &self.goods.sale).await?;
        self.goods.move_all(client, self.goods.read(client).await?, Some(sale.sku), self.separate_seats).await
    }
}

impl GoodsArgs {
    pub(super) async fn take_out(&self, client: &Client) -> Result<(), Failure> {
        let under = super::under(client, &super::find(client, &self.sale).await?.sku).await?;
        let goods = self.read(client).await?;
        for sku in &goods {
            if let Some(other) = sku.sale.as_ref().filter(|_| under.iter().all(|one| one.sku != sku.sku)) {
                return Err(unchanged(&format!("{} is not in {}, but in {other}", sku.sku, self.sale)));
            }
        }
        self.move_all(client, goods, None, false).await
    }

    async fn read(&self, client: &Client) -> Result<Vec<SkuInfo>, Failure> {
        let mut goods = Vec::new();
        for name in &self.skus {
            goods.push(client.sku_info(name).await?);
        }
        Ok(goods)
    }

    /// Moves the goods into the sale `to`, or into none.
    async fn move_all(&self, client: &Client, mut goods: Vec<SkuInfo>, to: Option<String>, separate_seats: bool) -> Result<(), Failure> {
        if let Some(obstacle) = goods.iter().find_map(|sku| obstacle(sku, to.as_deref())) {
            return Err(unchanged(&obstacle));
        }
        let mut patch = SkuPatch::default();
        (patch.sale, patch.separate_seats) = (Some(to.clone()), separate_seats);
        for sku in &mut goods {
            if sku.sale != to {
                *sku = sku::patch(client, &sku.sku, &patch).await?;
            }
            if !self.endpoints.json {
                output::line(&format!("{} is in {}", sku.sku, to.as_deref().unwrap_or("no sale")))?;
            }
        }
        if self.endpoints.json { output::json(&goods) } else { Ok(()) }
    }
}

/// Why a SKU cannot move into the sale `to`, or `None` if only the cluster can tell.
fn obstacle(sku: &SkuInfo, to: Option<&str>) -> Option<String> {
    let (name, typed) = (&sku.sku, word(&sku.sku));
    match sku.held + sku.confirmed {
        _ if sku.sale.as_deref() == to => None,
        _ if sku.kind == SkuKind::Sale => {
            Some(format!("{name} is a sale, and a sale never moves: `holdfast sale create --sale` creates one inside another"))
        }
        0 => None,
        ordered => Some(format!(
            "orders have {} of {name}, so it cannot move: `holdfast order list --sku {typed}` shows them",
            counted(ordered, "unit")
        )),
    }
}

fn unchanged(reason: &str) -> Failure {
    Failure::Failed(format!("{reason}. Nothing was changed"))
}
