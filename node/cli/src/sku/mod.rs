//! `holdfast sku`: creates, shows, changes and removes SKUs.

mod adjust;
mod audit;
mod create;
mod import;
mod list;
mod remove;
mod set;

use clap::{Args, Subcommand};
use holdfast_client::Client;
use holdfast_client::api::{SaleState, Sku};

use self::adjust::AdjustArgs;
use self::audit::AuditArgs;
pub(crate) use self::audit::{audits, conserved};
use self::create::CreateArgs;
use self::import::ImportArgs;
#[cfg(any(test, feature = "fuzzing"))]
pub use self::import::fuzz;
pub(crate) use self::list::all;
use self::remove::RemoveSkuArgs;
use self::set::SetArgs;
pub(crate) use self::set::patch;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, or_dash};

/// Create, show, change and remove SKUs.
#[derive(Debug, Args)]
pub(crate) struct SkuArgs {
    #[command(subcommand)]
    command: SkuCommand,
}

#[derive(Debug, Subcommand)]
enum SkuCommand {
    /// Create a SKU and put it on sale.
    Create(CreateArgs),
    /// Create SKUs from a spreadsheet: your own, or a shop's export. Shows what it would do until you add --apply.
    Import(ImportArgs),
    /// List all SKUs.
    List(EndpointsOnly),
    /// Show a SKU.
    Show(OneSku),
    /// Change the settings of a SKU. Those that you leave out stay as they are.
    #[command(override_usage = "holdfast sku set [OPTIONS] <SKU>")]
    Set(SetArgs),
    /// Add or remove stock.
    Adjust(AdjustArgs),
    /// Stop the sale of a SKU at once. Held orders can still be confirmed.
    Close(OneSku),
    /// Resume the sale of a SKU. Its opening hours still apply.
    Open(OneSku),
    /// Remove a SKU with all its stock, for example one that was created by mistake. Refused while held or confirmed orders have units of
    /// it, or buyers wait in its line.
    Remove(RemoveSkuArgs),
    /// Show where every unit of a SKU is and check that they add up. Without a name: of all SKUs.
    Audit(AuditArgs),
}

#[derive(Debug, Args)]
struct EndpointsOnly {
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct OneSku {
    /// Name of the SKU.
    sku: String,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl SkuArgs {
    pub(crate) fn json(&self) -> bool {
        self.command.endpoints().json
    }
}

impl SkuCommand {
    fn endpoints(&self) -> &Endpoints {
        match self {
            Self::Create(args) => &args.endpoints,
            Self::Import(args) => &args.endpoints,
            Self::List(args) => &args.endpoints,
            Self::Show(args) | Self::Close(args) | Self::Open(args) => &args.endpoints,
            Self::Remove(args) => &args.endpoints,
            Self::Set(args) => &args.endpoints,
            Self::Adjust(args) => &args.endpoints,
            Self::Audit(args) => &args.endpoints,
        }
    }
}

/// Runs the subcommand and prints the SKUs.
pub(crate) async fn run(args: SkuArgs) -> Result<(), Failure> {
    let json = args.json();
    let client = args.command.endpoints().client()?;
    let sku = match args.command {
        SkuCommand::Create(args) => client.create_sku(&args.into()).await?,
        SkuCommand::Show(args) => client.sku(&args.sku).await?,
        SkuCommand::Close(args) => client.close_sku(&args.sku).await?,
        SkuCommand::Open(args) => return open(&client, &args.sku, json).await,
        SkuCommand::Set(args) => args.send(&client).await?,
        SkuCommand::Adjust(args) => args.send(&client).await?,
        SkuCommand::Remove(args) => return args.run(&client).await,
        SkuCommand::Import(args) => return args.run(&client).await,
        SkuCommand::List(_) => return list::show(&all(&client).await?, json),
        SkuCommand::Audit(args) => return args.run(&client).await,
    };
    if json { output::json(&sku) } else { show(&sku) }
}

/// Opens a SKU, and warns if it is still not on sale.
async fn open(client: &Client, name: &str, json: bool) -> Result<(), Failure> {
    let sku = client.open_sku(name).await?;
    if json { output::json(&sku) } else { show(&sku) }?;
    let (cause, flag) = match (sku.state, sku.opens_at, sku.closes_at) {
        (SaleState::NotOpen, Some(opens_at), _) => (format!("opens at {opens_at}"), "--opens-at"),
        (SaleState::Closed, _, Some(closes_at)) => (format!("ended at {closes_at}"), "--closes-at"),
        _ => return Ok(()),
    };
    let way_out = format!("holdfast sku set {} {flag} none", output::word(&sku.sku));
    output::warning(&format!("warning: {} is not on sale, because its sale {cause}. To sell now: {way_out}", sku.sku));
    Ok(())
}

fn show(sku: &Sku) -> Result<(), Failure> {
    let longest = sku.max_hold_ttl_ms.map(|ms| format!("; orders may ask for up to {ms} ms"));
    output::fields(&[
        ("sku", sku.sku.clone()),
        ("title", or_dash(sku.title.as_ref())),
        ("state", sku.state.to_string()),
        ("mode", sku.mode.to_string()),
        ("stock", sku.stock.to_string()),
        ("available", sku.available.to_string()),
        ("held", sku.held.to_string()),
        ("confirmed", sku.confirmed.to_string()),
        ("per buyer", or_dash(sku.per_buyer_limit)),
        ("hold", format!("{} ms{}", sku.hold_ttl_ms, longest.unwrap_or_default())),
        ("opens", or_dash(sku.opens_at)),
        ("closes", or_dash(sku.closes_at)),
        ("late confirm", sku.late_confirm.to_string()),
        ("version", sku.version.to_string()),
        ("index", sku.index.to_string()),
    ])
}
