//! `holdfast buyer`: erases a buyer.

use clap::{Args, Subcommand};
use holdfast_client::api::{EraseBuyer, Erasure};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::history;
use crate::output::{self, counted, word};

/// Erase a buyer's personal data.
#[derive(Debug, Args)]
pub(crate) struct BuyerArgs {
    #[command(subcommand)]
    command: BuyerCommand,
}

#[derive(Debug, Subcommand)]
enum BuyerCommand {
    /// Remove a buyer's name, references, payments and metadata from all orders and places, for good. The units stay sold. Shows what it
    /// would do until you add --apply.
    Erase(EraseArgs),
}

#[derive(Debug, Args)]
struct EraseArgs {
    /// The buyer, exactly as the shop names them in orders.
    buyer: String,
    /// Erase the buyer. This cannot be undone.
    #[arg(long)]
    apply: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl BuyerArgs {
    pub(crate) fn json(&self) -> bool {
        let BuyerCommand::Erase(args) = &self.command;
        args.endpoints.json
    }
}

pub(crate) async fn run(args: BuyerArgs) -> Result<(), Failure> {
    let BuyerCommand::Erase(args) = args.command;
    let mut request = EraseBuyer::new(args.buyer);
    request.dry_run = !args.apply;
    let client = args.endpoints.patient_client()?;
    let erasure = client.erase_buyer(&request).await;
    let erasure = erasure.map_err(|error| Failure::of_change(error, "Repeat the command: it erases what is left"))?;
    if args.endpoints.json { output::json(&erasure) } else { output::lines(&report(&request.buyer, &erasure)) }
}

fn report(buyer: &str, erasure: &Erasure) -> Vec<String> {
    const NOT_FOUND: &str = "No order and no place has this name. Either the buyer is erased, or the name is spelled differently.";
    const ON_DISKS: &str = "The disks keep the texts until each node is scrubbed: `holdfast status` names those that are not. Older backups and exports keep them too.";
    let what = format!("{} and {}", counted(erasure.orders, "order"), counted(erasure.places, "place"));
    let mut lines = match (erasure.orders + erasure.places, erasure.applied) {
        (0, false) => vec![NOT_FOUND.to_owned(), "The disks may have it from a queue that is gone: repeat with --apply.".to_owned()],
        (0, true) => vec![NOT_FOUND.to_owned(), ON_DISKS.to_owned()],
        (_, false) => vec![format!("{what} to erase. Nothing was changed: repeat with --apply.")],
        (_, true) => vec![format!("{what} erased."), ON_DISKS.to_owned()],
    };
    if !erasure.later_orders.is_empty() {
        lines.push("Orders were passed on to other buyers, and may have copies of this buyer's reference or metadata:".to_owned());
        lines.extend(erasure.later_orders.iter().map(|id| format!("  holdfast order show {id}")));
        lines.push("Only erasing their buyers removes those. Keep this list: it cannot be made again after the erasure.".to_owned());
    }
    lines.extend(history::passed(&erasure.gaps, "orders"));
    if erasure.is_refused {
        lines.push(format!("The name stays among the refused buyers. To take it off that list: holdfast access accept {}", word(buyer)));
    }
    lines
}
