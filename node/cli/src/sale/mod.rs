//! `holdfast sale`: gives many SKUs one limit, one capacity and one opening.

mod goods;
mod report;
mod show;

use clap::{Args, Subcommand};
use holdfast_client::Client;
use holdfast_client::api::{NewSku, SkuInfo, SkuKind, Time};

use self::goods::{AddArgs, GoodsArgs};
use self::report::ReportArgs;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;
use crate::seats::PlanFlags;
use crate::sku::{self, Change, RetireArgs, Rules, hazards, under};
use crate::values::{OrNone, read_limit, read_stock, read_time};

/// Sell many SKUs as one: sizes or ticket kinds with one limit per buyer, one capacity and one opening.
///
/// A sale is a SKU with other SKUs under it. So `holdfast sale close`, `open`, `pause`, `resume`, `postpone`, `call-off`, `adjust`,
/// `audit` and `remove` are the commands of `holdfast sku`.
#[derive(Debug, Args)]
pub(crate) struct SaleArgs {
    #[command(subcommand)]
    command: SaleCommand,
}

#[derive(Debug, Subcommand)]
enum SaleCommand {
    /// Create a sale. Then fill it with `holdfast sku create --sale`, `holdfast sku import --sale` or `holdfast sale add`.
    Create(CreateArgs),
    /// Put SKUs that exist into a sale, and so out of any other. Refused while held or confirmed orders have units of them.
    Add(AddArgs),
    /// Take SKUs out of a sale: they are then sold by their own settings alone, so close them first. Refused while held or confirmed orders have units of them.
    TakeOut(GoodsArgs),
    /// Show a sale, everything in it and its presales, with the units that buyers can get.
    Show(ShowArgs),
    /// Show how a sale went: units over time, holds and payments, presales, the queue, and the orders that one node has refused.
    Report(ReportArgs),
    /// List all sales.
    List(Endpoints),
    /// Change the capacity or the settings of a sale. Those that you leave out stay as they are.
    #[command(override_usage = "holdfast sale set [OPTIONS] <SALE>")]
    Set(SetArgs),
    /// Retire a sale that is over with everything in it, for good: the names become free, and the orders stay. It must be closed and have
    /// no holds. Shows what it would do until you add --apply.
    Retire(RetireArgs),
}

#[derive(Debug, Args)]
struct CreateArgs {
    /// Name of the sale, like that of a SKU. No SKU or sale may have it already.
    #[arg(value_name = "SALE")]
    name: String,
    /// Put it into this sale, for example the floor into a concert.
    #[arg(long, value_name = "SALE")]
    sale: Option<String>,
    /// Its capacity: most units of all its SKUs together. Default: `none`, no limit.
    #[arg(long, value_name = "UNITS", value_parser = read_stock, conflicts_with = "plan")]
    stock: Option<OrNone<u64>>,
    #[command(flatten)]
    seats: PlanFlags,
    /// Most units that one buyer may order of all its SKUs together. Default: `none`, no limit.
    #[arg(long, value_name = "UNITS", value_parser = read_limit)]
    per_buyer_limit: Option<OrNone<u32>>,
    /// Start of the sale, for example 2026-11-20T12:00:00Z. Default: now.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    opens_at: Option<Time>,
    /// End of the sale. Default: none.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    closes_at: Option<Time>,
    /// Display title.
    #[arg(long)]
    title: Option<String>,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct ShowArgs {
    /// Name of the sale.
    sale: String,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
#[command(mut_group("Rules", |group| group.required(true)))]
struct SetArgs {
    /// Name of the sale.
    sale: String,
    #[command(flatten)]
    rules: Rules,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl SaleArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints().json
    }

    fn endpoints(&self) -> &Endpoints {
        match &self.command {
            SaleCommand::Create(args) => &args.endpoints,
            SaleCommand::Add(AddArgs { goods: args, .. }) | SaleCommand::TakeOut(args) => &args.endpoints,
            SaleCommand::Show(args) => &args.endpoints,
            SaleCommand::Report(args) => &args.endpoints,
            SaleCommand::List(endpoints) => endpoints,
            SaleCommand::Retire(args) => &args.endpoints,
            SaleCommand::Set(args) => &args.endpoints,
        }
    }
}

pub(crate) async fn run(args: SaleArgs) -> Result<(), Failure> {
    let (json, client) = (args.json(), args.endpoints().admin_client()?);
    let endpoints = args.endpoints().clone();
    let sale = match args.command {
        SaleCommand::Create(args) => client.add_sku(&args.into()).await?,
        SaleCommand::Add(args) => return args.add(&client).await,
        SaleCommand::TakeOut(args) => return args.take_out(&client).await,
        SaleCommand::Show(args) => return show::one(&client, &args.sale, &endpoints).await,
        SaleCommand::Report(args) => return args.run(&client).await,
        SaleCommand::List(_) => return show::all(&client, json).await,
        SaleCommand::Retire(args) => {
            let sale = find(&client, &args.name).await.map_err(sku::maybe_retired)?;
            return args.run_for_sale(&client, sale, under(&client, &args.name).await?).await;
        }
        SaleCommand::Set(args) => Change::from(args.rules).send(&client, &find(&client, &args.sale).await?.sku).await?,
    };
    if json { output::json(&sale) } else { output::fields(&show::fields(&sale, None)) }?;
    hazards::warn(&[sale]);
    Ok(())
}

/// Reads the sale `name` from the cluster. Fails if that SKU is not a sale.
pub(crate) async fn find(client: &Client, name: &str) -> Result<SkuInfo, Failure> {
    let sku = client.sku_info(name).await?;
    match (sku.kind, &sku.sale) {
        (SkuKind::Sale, _) => Ok(sku),
        (_, Some(sale)) => Err(Failure::Failed(format!("{name} is not a sale, but a SKU in the sale {sale}"))),
        _ => Err(Failure::Failed(format!("{name} is not a sale, but a SKU: `holdfast sale list` shows the sales"))),
    }
}

impl From<CreateArgs> for NewSku {
    fn from(args: CreateArgs) -> Self {
        let mut sale = Self::sale(args.name);
        (sale.sale, sale.title) = (args.sale, args.title);
        (sale.stock, sale.per_buyer_limit) = (args.stock.and_then(|stock| stock.0), args.per_buyer_limit.and_then(|limit| limit.0));
        (sale.opens_at, sale.closes_at) = (args.opens_at, args.closes_at);
        args.seats.add_to(sale)
    }
}
