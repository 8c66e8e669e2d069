//! `holdfast order`: shows orders and changes their status.

pub(crate) mod amounts;
mod cancel_all;
mod export;
mod give_back;
mod honour;
mod import;
pub mod list;
mod payments;
pub(crate) mod refunds;
mod show;

use clap::{Args, Subcommand};
use holdfast_client::Holdfast;
use holdfast_client::api::{ConfirmOrder, Time};

use self::amounts::Amounts;
pub(crate) use self::cancel_all::call_off::CallOffArgs;
use self::export::ExportArgs;
use self::give_back::{CancelArgs, ReleaseArgs};
use self::honour::HonourArgs;
use self::import::ImportArgs;
use self::import::take_back::TakeBackArgs;
use self::list::ListArgs;
use self::payments::PaymentsArgs;
use self::refunds::RefundsArgs;
pub(crate) use self::show::show;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;
use crate::values::read_time;

/// Show, confirm, release, cancel, extend, honour, export or import orders, and list their payments and refunds.
#[derive(Debug, Args)]
pub struct OrderArgs {
    #[command(subcommand)]
    command: OrderCommand,
}

#[derive(Debug, Subcommand)]
enum OrderCommand {
    /// Show an order and its refunds.
    Show(OneOrder),
    /// Confirm a held order.
    Confirm {
        #[command(flatten)]
        order: OneOrder,
        /// Id of the payment. An order keeps the first payment id that it gets, and refuses any other.
        #[arg(long, value_name = "ID")]
        payment: Option<String>,
        /// The number of units that were paid for. If the order has another number, the payment is refused and its refund is due. For a
        /// hold that has released units, --payment needs this or --price.
        #[arg(long, value_name = "N")]
        if_units: Option<u32>,
        #[command(flatten)]
        amounts: Amounts,
        /// If the hold has expired and its seats are taken, accept the best other seats side by side. Not for a buyer who named her seats.
        #[arg(long)]
        reseat: bool,
    },
    /// For staff: confirm an expired order, at any age, for a payment that your shop has not passed on. A later notice of that payment then
    /// asks for no refund.
    Honour(HonourArgs),
    /// Release a held order, or some of its units: they return to sale.
    Release(ReleaseArgs),
    /// Cancel a confirmed order, or some of its units: they return to sale. With --sku or --sale: all orders of a SKU or a sale.
    Cancel(CancelArgs),
    /// Extend the hold of an order: once, or until a time.
    Extend {
        #[command(flatten)]
        order: OneOrder,
        /// Hold it at least until this time, such as 2027-03-14T19:30:00Z. That works for an offer too, and more than once. The latest
        /// time is the end of the SKU's longest hold, plus one extension: 70 minutes by default.
        #[arg(long, value_name = "TIME", value_parser = read_time)]
        until: Option<Time>,
    },
    /// List the refunds that are due, newest first. Refund each once, by its id. With --out or --separator: as a spreadsheet. With --json:
    /// one refund on each line.
    Refunds(RefundsArgs),
    /// Write the payments and refunds of a period as CSV, oldest first, to compare them with your provider's.
    Payments(PaymentsArgs),
    /// List orders, newest first.
    List(ListArgs),
    /// Write all orders as CSV or as a workbook, newest first, with a row for each line of an order. With --json: one order on each line.
    Export(ExportArgs),
    /// Enter the paid orders of a CSV or .xlsx file, each only once. Shows what it would do until you add --apply.
    Import(Box<ImportArgs>),
    /// Undo an import: restore the stock without a refund, so that a corrected file can enter. Shows what it would do until you add --apply.
    TakeBack(TakeBackArgs),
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
            Self::Show(one) | Self::Confirm { order: one, .. } | Self::Extend { order: one, .. } => &one.endpoints,
            Self::Honour(args) => &args.endpoints,
            Self::Refunds(args) => &args.endpoints,
            Self::Payments(args) => &args.endpoints,
            Self::Release(args) => &args.endpoints,
            Self::Cancel(args) => &args.endpoints,
            Self::Export(args) => &args.endpoints,
            Self::Import(args) => &args.endpoints,
            Self::TakeBack(args) => &args.endpoints,
            Self::List(list) => &list.endpoints,
        }
    }
}

/// Runs the subcommand and prints the orders.
pub(crate) async fn run(args: OrderArgs) -> Result<(), Failure> {
    let json = args.json();
    let client = args.command.endpoints().client()?;
    let holdfast = Holdfast::from(client.clone());
    let order = match args.command {
        OrderCommand::Show(one) if json => client.order_info(&one.id).await?,
        OrderCommand::Show(one) => {
            let order = client.order_info(&one.id).await?;
            return show::with_refunds(&order, &refunds::of_order(one.endpoints.glancing_client()?, &order.id).await);
        }
        OrderCommand::Confirm { order, payment, if_units, amounts, reseat } => {
            let mut confirm = ConfirmOrder::default();
            (confirm.payment, confirm.if_units, confirm.paid, confirm.reseat) = (payment, if_units, amounts.paid(), reseat);
            holdfast.orders().settle(&order.id, &confirm).await?
        }
        OrderCommand::Honour(args) => args.send().await?,
        OrderCommand::Refunds(args) => return args.run().await,
        OrderCommand::Payments(args) => return args.run(&client).await,
        OrderCommand::Release(args) => args.part.read()?.release(&client, &args.id).await?,
        OrderCommand::Cancel(CancelArgs { id: Some(id), part, any_age, no_restock, restock, payment, all, .. }) => {
            part.read()?.restocking(!no_restock, restock).settled(all.is_settled(), payment).cancel(&client, &id, any_age).await?
        }
        OrderCommand::Cancel(args) => return args.all.run(&client, json).await,
        OrderCommand::Extend { order, until: Some(until) } => holdfast.orders().extend_until(&order.id, until).await?,
        OrderCommand::Extend { order, until: None } => client.extend_info(&order.id).await?,
        OrderCommand::Export(args) => return args.run().await,
        OrderCommand::Import(args) => return Box::pin(args.run()).await,
        OrderCommand::TakeBack(args) => return Box::pin(args.run()).await,
        OrderCommand::List(args) => return list::show(&list::collect(&client, args).await?, json),
    };
    if json { output::json(&order) } else { show(&order) }
}
