//! `holdfast sale add` and `take-out`: move goods into a sale, and out of it.
//!
//! Each SKU is moved by a separate call. So all are checked first, and nothing changes if one fails the check.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::{SaleState, SkuInfo, SkuKind, SkuPatch};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted, word};
use crate::sku;
use crate::sku::hazards::{self, is_limitless};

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
        let sale = super::find(client, &self.sale).await?;
        self.move_all(client, self.read(client).await?, &sku::path(client, sale).await?).await
    }

    pub(super) async fn take_out(&self, client: &Client) -> Result<(), Failure> {
        let under = super::under(client, &super::find(client, &self.sale).await?.sku).await?;
        let goods = self.read(client).await?;
        for sku in &goods {
            if let Some(other) = sku.sale.as_ref().filter(|_| under.iter().all(|one| one.sku != sku.sku)) {
                return Err(unchanged(&format!("{} is not in {}, but in {other}", sku.sku, self.sale)));
            }
        }
        self.move_all(client, goods, &[]).await
    }

    async fn read(&self, client: &Client) -> Result<Vec<SkuInfo>, Failure> {
        let mut goods = Vec::new();
        for name in &self.skus {
            goods.push(client.sku_info(name).await?);
        }
        Ok(goods)
    }

    /// Moves the goods. `above` is the target sale followed by its parent sales, or empty for no sale.
    async fn move_all(&self, client: &Client, mut goods: Vec<SkuInfo>, above: &[SkuInfo]) -> Result<(), Failure> {
        let (to, mut paths) = (above.first().map(|sale| sale.sku.clone()), Vec::new());
        for sku in &goods {
            let path = sku::path(client, sku.clone()).await?;
            if let Some(obstacle) = obstacle(sku, &path[1..], above) {
                return Err(unchanged(&obstacle));
            }
            paths.push(path);
        }
        let mut patch = SkuPatch::default();
        patch.sale = Some(to.clone());
        for (sku, path) in goods.iter_mut().zip(paths) {
            if sku.sale != to {
                *sku = sku::patch(client, &sku.sku, &patch).await?;
            }
            if !self.endpoints.json {
                output::line(&format!("{} is in {}", sku.sku, to.as_deref().unwrap_or("no sale")))?;
            }
            for left in path[1..].iter().filter(|old| old.sku != self.sale && above.iter().all(|new| new.sku != old.sku)) {
                let (name, units) = (&sku.sku, if left.seating.is_some() { "seats" } else { "capacity" });
                output::warning(&format!(
                    "warning: {name} has left the sale {}, whose {units}, limit and hours no longer apply. To undo that: holdfast sale add {} {}",
                    left.sku,
                    word(&path[1].sku),
                    word(name)
                ));
            }
            if to.is_none() && sku.state == SaleState::Open {
                output::warning(&format!(
                    "warning: {} is on sale by itself now. To stop that: holdfast sku close {}",
                    sku.sku,
                    word(&sku.sku)
                ));
            }
        }
        hazards::warn(&self.endpoints, &goods).await;
        if self.endpoints.json { output::json(&goods) } else { Ok(()) }
    }
}

/// Why a SKU must not be moved, or `None` if it may. `old` and `new` are the sales above it before and after the move.
fn obstacle(sku: &SkuInfo, old: &[SkuInfo], new: &[SkuInfo]) -> Option<String> {
    let to = new.first().map(|sale| sale.sku.as_str());
    let loses_limit = is_limitless(sku) && new.iter().all(is_limitless) && (new.is_empty() || !old.iter().all(is_limitless));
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
        0 if loses_limit => Some(format!(
            "{name} has no stock of its own, so in {} it would be sold without limit: first run `holdfast sku set {typed} --stock UNITS`",
            to.unwrap_or("no sale")
        )),
        0 => None,
    }
}

fn unchanged(reason: &str) -> Failure {
    Failure::Failed(format!("{reason}. Nothing was changed"))
}
