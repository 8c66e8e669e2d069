//! `holdfast line`: manages the waiting line or draw of a SKU or a sale.

mod buyers_file;
mod draw;
mod fates;
mod list;
mod remove;
mod set;
mod show;
mod verify;

use clap::{Args, Subcommand};
use holdfast_client::Client;
use holdfast_client::api::{Board, LinePlace, NewPlace, PlaceStatus, SetNotice};
use holdfast_client::limits::LONGEST_POLL;

use crate::endpoints::Endpoints;
use crate::failure::Failure;

/// Run a waiting room: a queue that is first come first served, or a raffle (draw) that anybody can check.
#[derive(Debug, Args)]
pub(crate) struct LineArgs {
    #[command(subcommand)]
    command: LineCommand,
}

#[derive(Debug, Subcommand)]
enum LineCommand {
    /// Give a SKU or a sale a line, or change its line. Settings that you leave out stay as they are.
    Set(set::SetArgs),
    /// Show the board of a line, or one place.
    Show(ShowArgs),
    /// Join a line. A buyer who has a place gets that place again.
    Join(JoinArgs),
    /// Leave a line.
    Leave(LeaveArgs),
    /// Lower the quantity of a waiting place. It keeps its turn.
    Lower(LowerArgs),
    /// List the places of a line by ticket, or find a buyer's place.
    List(list::ListArgs),
    /// Write the places of a line as a spreadsheet: buyers, their choices, and who has won or lost.
    Export(list::ExportArgs),
    /// Show the largest groups of places that share a tag, to find bots.
    Tags(list::TagsArgs),
    /// Post a notice that all waiting buyers see, or clear it.
    Notice(NoticeArgs),
    /// Remove the place of a buyer, or remove many buyers for good. The public record shows it.
    Remove(remove::RemoveArgs),
    /// Hold the draw, with its round of drand or the public number that its beacon names. This cannot be undone.
    Draw(draw::DrawArgs),
    /// Recompute a draw from public data, check who was served, and show how each turn ended. Needs only --api, and no key.
    Verify(verify::VerifyArgs),
    /// End a line for ever: frees the memory of its places, and the SKU takes direct orders again. Orders stay; `verify` works no more.
    End(EndArgs),
}

#[derive(Debug, Args)]
struct ShowArgs {
    /// Name of the SKU.
    #[arg(required_unless_present = "place")]
    sku: Option<String>,
    /// Id of a place to show instead.
    #[arg(long, value_name = "ID", conflicts_with = "sku")]
    place: Option<String>,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct JoinArgs {
    /// Name of the SKU.
    sku: String,
    /// Id of the buyer.
    #[arg(long)]
    buyer: String,
    /// In the line of a sale: a SKU that the buyer would take. Give it up to four times, best first.
    #[arg(long = "choice", value_name = "SKU")]
    choices: Vec<String>,
    /// Number of units, which are served together.
    #[arg(long, default_value_t = 1, value_name = "UNITS")]
    quantity: u32,
    /// Confirm the order when the turn comes, instead of holding it.
    #[arg(long)]
    confirm: bool,
    /// Groups places so that you can find bots, such as a hash of the buyer's network.
    #[arg(long)]
    tag: Option<String>,
    /// Wait until the place is served or ends, or until all its choices are sold out. Ctrl-C keeps the place.
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct NoticeArgs {
    /// Name of the SKU.
    sku: String,
    /// One paragraph of plain text, with up to 500 characters. Anybody can read it.
    #[arg(required_unless_present = "clear")]
    text: Option<String>,
    /// Take the notice down.
    #[arg(long, conflicts_with = "text")]
    clear: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct LeaveArgs {
    /// Id of the place.
    place: String,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct LowerArgs {
    /// Id of the place.
    place: String,
    /// The new number of units.
    #[arg(long, value_name = "UNITS")]
    quantity: u32,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct EndArgs {
    /// Name of the SKU.
    sku: String,
    /// End it although buyers wait. They lose their places.
    #[arg(long)]
    drop_waiting: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl LineArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints().json
    }

    fn endpoints(&self) -> &Endpoints {
        match &self.command {
            LineCommand::Set(args) => &args.endpoints,
            LineCommand::Show(args) => &args.endpoints,
            LineCommand::Join(args) => &args.endpoints,
            LineCommand::Leave(args) => &args.endpoints,
            LineCommand::Lower(args) => &args.endpoints,
            LineCommand::List(args) => &args.endpoints,
            LineCommand::Tags(args) => &args.endpoints,
            LineCommand::Notice(args) => &args.endpoints,
            LineCommand::Export(args) => &args.endpoints,
            LineCommand::Remove(args) => &args.endpoints,
            LineCommand::Draw(args) => &args.endpoints,
            LineCommand::Verify(args) => &args.endpoints,
            LineCommand::End(args) => &args.endpoints,
        }
    }
}

/// Runs the subcommand and prints the board or the place.
pub(crate) async fn run(args: LineArgs) -> Result<(), Failure> {
    let (json, client) = (args.json(), args.endpoints().client()?);
    match args.command {
        LineCommand::Set(args) => show::board(&args.send().await?, json),
        LineCommand::Show(ShowArgs { place: Some(id), .. }) => show::place(&client.read_place(&id, std::time::Duration::ZERO).await?, json),
        LineCommand::Show(args) => show::board(&client.line_board(&args.sku.unwrap_or_default()).await?, json),
        LineCommand::Join(args) => show::place(&join(&client, args).await?, json),
        LineCommand::Leave(args) => show::place(&client.leave_place(&args.place).await?, json),
        LineCommand::Lower(args) => show::place(&client.lower_place(&args.place, args.quantity).await?, json),
        LineCommand::List(args) => args.run(&client).await,
        LineCommand::Tags(args) => args.run(&client).await,
        LineCommand::Notice(NoticeArgs { sku, text: Some(text), clear: false, .. }) => {
            show::board(&client.set_notice(&sku, &SetNotice::new(text)).await?, json)
        }
        LineCommand::Notice(args) => show::board(&client.clear_notice(&args.sku).await?, json),
        LineCommand::Export(args) => args.run(&client).await,
        LineCommand::Remove(args) => args.run(&client).await,
        LineCommand::Draw(args) => show::board(&args.send(&client).await?, json),
        LineCommand::Verify(args) => args.run(&client).await,
        LineCommand::End(args) => show::board(&end(&client, &args).await?.into(), json),
    }
}

async fn end(client: &Client, args: &EndArgs) -> Result<Board, Failure> {
    if !args.drop_waiting
        && let waiting @ 1.. = client.line_board(&args.sku).await?.board.waiting
    {
        return Err(Failure::would_drop(waiting, "ends the line"));
    }
    Ok(client.end_line(&args.sku).await?)
}

async fn join(client: &Client, JoinArgs { sku, buyer, choices, quantity, confirm, tag, wait, .. }: JoinArgs) -> Result<LinePlace, Failure> {
    let mut wanted = NewPlace::new(buyer);
    (wanted.choices, wanted.quantity, wanted.confirm, wanted.tag) = (choices, quantity, confirm, tag);
    let mut shown = client.take_place(&sku, &wanted).await?;
    // With `--wait`, poll while the place is waiting. If everything that it wants is sold (`is_final`), stop only in the line of a sale,
    // where places have choices. In the line of a single SKU, users' scripts rely on waiting on, because a cancel may still free units.
    while wait && shown.place.status == PlaceStatus::Waiting && (!shown.is_final || shown.choices.is_empty()) {
        let read = client.read_place(&shown.place.id, LONGEST_POLL).await;
        shown = read.map_err(|error| {
            Failure::Failed(format!("place {} is kept, but cannot be read: {}", shown.place.id, Failure::from(error).detail()))
        })?;
    }
    Ok(shown)
}
