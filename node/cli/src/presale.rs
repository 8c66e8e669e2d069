//! `holdfast presale`: opens a sale earlier for entitled buyers.
//!
//! The API replaces the whole list of presales. So each command reads the list, edits it, and retries after a concurrent change.

use clap::{Args, Subcommand};
use holdfast_client::Client;
use holdfast_client::api::{AvailabilityInfo, Consistency, Presale, PresaleInfo, SkuInfo, SkuPatch, Time};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, or_dash, word};
use crate::values::{OrNone, or_none, read_limit, read_stock, read_time};
use crate::{line, sku};

/// Let entitled buyers order before the opening.
///
/// A buyer is entitled by the two fields `presale` and `presale_of` of a token that your shop signs. Orders with a shop's key name the presale themselves.
#[derive(Debug, Args)]
pub(crate) struct PresaleArgs {
    #[command(subcommand)]
    command: PresaleCommand,
}

#[derive(Debug, Subcommand)]
enum PresaleCommand {
    /// Add a presale, or change one. Settings that you leave out stay as they are.
    Set(SetArgs),
    /// Remove a presale. Its orders stay.
    Remove(OnePresale),
    /// List presales, with the units that each can still sell.
    List(ListArgs),
}

#[derive(Debug, Args)]
struct OnePresale {
    /// Name of the sale, or of a SKU that is in no sale.
    sale: String,
    /// Name of the presale: up to 64 letters, digits, points, hyphens and underscores.
    name: String,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct SetArgs {
    /// Start of the presale, before the opening of the sale. A new presale needs it.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    opens_at: Option<Time>,
    /// End of the presale. Default: `none`, it ends when the sale opens.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| or_none(text, read_time))]
    closes_at: Option<OrNone<Time>>,
    /// The presale stops when this many units of the sale are held or sold, including those of other presales. Default: `none`, all units.
    #[arg(long, value_name = "UNITS", value_parser = read_stock)]
    up_to: Option<OrNone<u64>>,
    /// Most units that one buyer may have when ordering in this presale. Default: `none`, only the sale's limit applies.
    #[arg(long, value_name = "UNITS", value_parser = read_limit)]
    per_buyer_limit: Option<OrNone<u32>>,
    /// Sell only these goods, or the goods of these inner sales.
    #[arg(long, value_name = "SKU", num_args = 1..)]
    goods: Vec<String>,
    /// Sell all goods, which is the default.
    #[arg(long, conflicts_with = "goods")]
    all_goods: bool,
    /// Allow a new presale outside mode `keys`, although everybody who knows its name can then order in it.
    #[arg(long)]
    any_name: bool,
    #[command(flatten)]
    which: OnePresale,
}

#[derive(Debug, Args)]
struct ListArgs {
    /// Name of the sale or SKU. Default: all.
    sale: Option<String>,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl PresaleArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints().json
    }

    fn endpoints(&self) -> &Endpoints {
        match &self.command {
            PresaleCommand::Set(SetArgs { which, .. }) | PresaleCommand::Remove(which) => &which.endpoints,
            PresaleCommand::List(args) => &args.endpoints,
        }
    }
}

/// Prints the presales, or with `--json` the SKUs that have them.
pub(crate) async fn run(args: PresaleArgs) -> Result<(), Failure> {
    let (json, client) = (args.json(), args.endpoints().admin_client()?);
    let sale = match &args.command {
        PresaleCommand::Set(args) => sku::patch_by(&client, &args.which.sale, |sale| args.patch(sale)).await?,
        PresaleCommand::Remove(which) => sku::patch_by(&client, &which.sale, |sale| which.removal(sale)).await?,
        PresaleCommand::List(args) => return list(&client, args.sale.as_deref(), json).await,
    };
    line::warn_of_presales(&client, &sale.sku).await;
    if json {
        return output::json(&sale);
    }
    if sale.presales.is_empty() {
        return output::line(&format!("{} has no presale", sale.sku));
    }
    // The change is made, so a failure of this read must not fail the command.
    let availability = client.availability_info(&sale.sku, Consistency::Linearizable).await.ok();
    output::lines(&table(&[(&sale, availability.as_ref())]))
}

async fn list(client: &Client, name: Option<&str>, json: bool) -> Result<(), Failure> {
    let mut sales = match name {
        Some(name) => sku::path(client, client.sku_info(name).await?).await?,
        None => sku::all(client).await?,
    };
    sales.retain(|sale| !sale.presales.is_empty());
    if json {
        return output::json(&sales);
    }
    let availabilities = sku::availabilities(client, &sales, Consistency::Linearizable).await?;
    output::lines(&table(&sales.iter().zip(availabilities.iter().map(Some)).collect::<Vec<_>>()))
}

/// Formats these SKUs' presales as a table. The columns `STATE`, `AVAILABLE` and `IN LINE` are filled only for SKUs that come with
/// an `AvailabilityInfo`.
pub(crate) fn table(sales: &[(&SkuInfo, Option<&AvailabilityInfo>)]) -> Vec<String> {
    let row = |sale: &SkuInfo, availability: Option<&AvailabilityInfo>, presale: &PresaleInfo| {
        let now = availability.and_then(|availability| availability.presales.iter().find(|now| now.name == presale.name));
        let is_unlimited = presale.up_to.is_none() && availability.is_some_and(|availability| availability.unlimited);
        [
            presale.name.clone(),
            sale.sku.clone(),
            or_dash(now.map(|now| now.state)),
            presale.opens_at.to_string(),
            or_dash(presale.closes_at.into_iter().chain(sale.opens_at).min()),
            or_dash(presale.up_to),
            or_dash(presale.per_buyer_limit),
            or_dash(now.map(|now| output::units(now.available, is_unlimited))),
            or_dash(now.and_then(|now| now.waiting)),
            if presale.goods.is_empty() { "all".to_owned() } else { presale.goods.join(", ") },
        ]
    };
    let rows: Vec<_> = sales.iter().flat_map(|(sale, now)| sale.presales.iter().map(|presale| row(sale, *now, presale))).collect();
    output::table_lines(["PRESALE", "OF", "STATE", "OPENS", "CLOSES", "UP TO", "PER BUYER", "AVAILABLE", "IN QUEUE", "GOODS"], &rows)
}

impl SetArgs {
    fn patch(&self, sale: &SkuInfo) -> Result<SkuPatch, Failure> {
        let (name, mut presales) = (&self.which.name, presales(sale));
        if presales.iter().all(|presale| presale.name != *name) {
            let missing = || Failure::Usage(format!("{} has no presale {name} yet: a new one needs --opens-at", sale.sku));
            presales.push(Presale::new(name.as_str(), self.opens_at.ok_or_else(missing)?));
        }
        for presale in presales.iter_mut().filter(|presale| presale.name == *name) {
            presale.opens_at = self.opens_at.unwrap_or(presale.opens_at);
            presale.closes_at = self.closes_at.map_or(presale.closes_at, |time| time.0);
            presale.up_to = self.up_to.map_or(presale.up_to, |units| units.0);
            presale.per_buyer_limit = self.per_buyer_limit.map_or(presale.per_buyer_limit, |limit| limit.0);
            presale.goods = (self.all_goods || !self.goods.is_empty()).then(|| self.goods.clone());
        }
        let mut patch = SkuPatch::default();
        (patch.presales, patch.any_name) = (Some(presales), self.any_name);
        Ok(patch)
    }
}

impl OnePresale {
    fn removal(&self, sale: &SkuInfo) -> Result<SkuPatch, Failure> {
        let (mut patch, mut presales) = (SkuPatch::default(), presales(sale));
        presales.retain(|presale| presale.name != self.name);
        if presales.len() == sale.presales.len() {
            let way_out = format!("`holdfast presale list {}` shows those that apply to it", word(&sale.sku));
            return Err(Failure::Failed(format!("{} has no presale {}: {way_out}", sale.sku, self.name)));
        }
        patch.presales = Some(presales);
        Ok(patch)
    }
}

fn presales(sale: &SkuInfo) -> Vec<Presale> {
    sale.presales.iter().cloned().map(Presale::from).collect()
}
