//! `holdfast order`: shows orders and changes their status.

mod export;
mod give_back;
pub mod list;
mod show;

use clap::{Args, Subcommand};

use self::export::ExportArgs;
use self::give_back::GiveBackArgs;
use self::list::ListArgs;
pub(crate) use self::show::show;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;

/// Show, confirm, release, cancel, extend or export orders.
#[derive(Debug, Args)]
pub struct OrderArgs {
    #[command(subcommand)]
    command: OrderCommand,
}

#[derive(Debug, Subcommand)]
enum OrderCommand {
    /// Show an order.
    Show(OneOrder),
    /// Confirm a held order.
    Confirm(OneOrder),
    /// Release a held order, or some of its units: they return to sale.
    Release(GiveBackArgs),
    /// Cancel a confirmed order, or some of its units: they return to sale.
    Cancel(GiveBackArgs),
    /// Extend the hold of an order. Possible once per order.
    Extend(OneOrder),
    /// List orders, newest first.
    List(ListArgs),
    /// Write all orders as CSV, newest first, with a row for each line of an order. With --json: one order on each line.
    Export(ExportArgs),
}

#[derive(Debug, Args)]
struct OneOrder {
    /// Id of the order.
    id: String,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl OrderArgs {
    pub(crate) fn json(&self) -> bool {
        self.command.endpoints().json
    }
}

impl OrderCommand {
    fn endpoints(&self) -> &Endpoints {
        match self {
            Self::Show(one) | Self::Confirm(one) | Self::Extend(one) => &one.endpoints,
            Self::Release(args) | Self::Cancel(args) => &args.endpoints,
            Self::Export(args) => &args.endpoints,
            Self::List(list) => &list.endpoints,
        }
    }
}

/// Runs the subcommand and prints the orders.
pub(crate) async fn run(args: OrderArgs) -> Result<(), Failure> {
    let json = args.json();
    let client = args.command.endpoints().client()?;
    let order = match args.command {
        OrderCommand::Show(one) => client.order(&one.id).await?,
        OrderCommand::Confirm(one) => client.confirm(&one.id).await?,
        OrderCommand::Release(args) => args.release(&client).await?,
        OrderCommand::Cancel(args) => args.cancel(&client).await?,
        OrderCommand::Extend(one) => client.extend(&one.id).await?,
        OrderCommand::Export(args) => return args.run(&client).await,
        OrderCommand::List(args) => return list::show(&list::collect(&client, args).await?, json),
    };
    if json { output::json(&order) } else { show(&order) }
}
