//! `holdfast sale add` and `take-out`: move goods into a sale, and out of it.
//!
//! Each SKU moves by a call of its own. So all are read first, and a mistake that shows there changes nothing.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::{SaleState, SkuInfo, SkuKind, SkuPatch};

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

impl GoodsArgs {
    pub(super) async fn add(&self, client: &Client) -> Result<(), Failure> {
        let sale = super::find(client, &self.sale).await?.sku;
        self.move_all(client, self.read(client).await?, Some(sale)).await
    }

    pub(super) async fn take_out(&self, client: &Client) -> Result<(), Failure> {
        let under = super::under(client, &super::find(client, &self.sale).await?.sku).await?;
        let goods = self.read(client).await?;
        for sku in &goods {
            if let Some(other) = sku.sale.as_ref().filter(|_| under.iter().all(|one| one.sku != sku.sku)) {
                return Err(unchanged(&format!("{} is not in {}, but in {other}", sku.sku, self.sale)));
            }
        }
        self.move_all(client, goods, None).await
    }

    async fn read(&self, client: &Client) -> Result<Vec<SkuInfo>, Failure> {
        let mut goods = Vec::new();
        for name in &self.skus {
            goods.push(client.sku_info(name).await?);
        }
        Ok(goods)
    }

    async fn move_all(&self, client: &Client, mut goods: Vec<SkuInfo>, to: Option<String>) -> Result<(), Failure> {
        if let Some(obstacle) = goods.iter().find_map(|sku| obstacle(sku, to.as_deref())) {
            return Err(unchanged(&obstacle));
        }
        let mut patch = SkuPatch::default();
        patch.sale = Some(to.clone());
        for sku in &mut goods {
            if sku.sale != to {
                *sku = sku::patch(client, &sku.sku, &patch).await?;
            }
            if !self.endpoints.json {
                output::line(&format!("{} is in {}", sku.sku, to.as_deref().unwrap_or("no sale")))?;
            }
            if to.is_none() && sku.state == SaleState::Open {
                output::warning(&format!(
                    "warning: {} is on sale by itself now. To stop that: holdfast sku close {}",
                    sku.sku,
                    word(&sku.sku)
                ));
            }
        }
        if self.endpoints.json { output::json(&goods) } else { Ok(()) }
    }
}

/// Why a SKU should not move to this sale, or out of all.
fn obstacle(sku: &SkuInfo, to: Option<&str>) -> Option<String> {
    let (name, typed) = (&sku.sku, word(&sku.sku));
    match sku.held + sku.confirmed {
        _ if sku.sale.as_deref() == to => None,
        _ if sku.kind == SkuKind::Sale => {
            Some(format!("{name} is a sale, and a sale never moves: `holdfast sale create --sale` creates one inside another"))
        }
        ordered @ 1.. => Some(format!(
            "orders have {} of {name}, so it cannot move: `holdfast order list --sku {typed}` shows them",
            counted(ordered, "unit")
        )),
        0 if to.is_none() && sku.unlimited => Some(format!(
            "{name} has no stock of its own, so by itself it would be sold without limit: first run `holdfast sku set {typed} --stock UNITS`"
        )),
        0 => None,
    }
}

fn unchanged(reason: &str) -> Failure {
    Failure::Failed(format!("{reason}. Nothing was changed"))
}
