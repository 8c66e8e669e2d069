//! `holdfast line`: manages the waiting line or draw of a SKU, a sale or a presale.

mod buyers_file;
mod draw;
mod fates;
mod list;
mod remove;
mod set;
mod show;
mod verify;
mod which;

use clap::{Args, Subcommand};
use holdfast_client::api::{LineBoard, LinePlace, NewPlace, PlaceStatus, SetNotice};
use holdfast_client::limits::LONGEST_POLL;
use holdfast_client::{Client, Holdfast, LineName};

pub(crate) use self::set::warn_of_presales;
use self::which::{WhichLine, arguments};
use crate::endpoints::Endpoints;
use crate::failure::Failure;

/// Run a queue that is first come first served, or a raffle that anybody can check.
#[derive(Debug, Args)]
pub(crate) struct LineArgs {
    #[command(subcommand)]
    command: LineCommand,
}

#[derive(Debug, Subcommand)]
enum LineCommand {
    /// Give a SKU, a sale or a presale a queue, or change its queue. Settings that you leave out stay as they are.
    Set(set::SetArgs),
    /// Show the board of a queue, or one place.
    Show(ShowArgs),
    /// Join a queue. A buyer who has a place gets that place again.
    Join(JoinArgs),
    /// Leave a queue. A paid order stays, and its buyer can then join again.
    Leave(LeaveArgs),
    /// Lower the quantity of a waiting place. It keeps its turn.
    Lower(LowerArgs),
    /// List the places of a queue by ticket, or find a buyer's place.
    List(list::ListArgs),
    /// Write the places of a queue as a spreadsheet: buyers, their choices, and who has won or lost.
    Export(list::ExportArgs),
    /// Show the largest groups of places that share a tag, to find bots.
    Tags(list::TagsArgs),
    /// Post a notice that all waiting buyers see, or clear it.
    Notice(NoticeArgs),
    /// Remove the place of a buyer, or remove many buyers for good. The public record shows it.
    Remove(remove::RemoveArgs),
    /// Hold the draw, with its round of drand or the public number that its beacon names. This cannot be undone.
    Draw(draw::DrawArgs),
    /// Recompute a raffle from public data, check who was served, and show how each turn ended. Needs only --api, and no key.
    Verify(verify::VerifyArgs),
    /// End a queue: deletes its places, and direct orders are accepted again. Orders stay; `verify` works no more.
    End(EndArgs),
}

#[derive(Debug, Args)]
struct ShowArgs {
    /// Name of the SKU.
    #[arg(required_unless_present = "place")]
    sku: Option<String>,
    /// The queue of this presale, instead of the SKU's own.
    #[arg(long, value_name = "NAME", conflicts_with = "place")]
    presale: Option<String>,
    /// Id of a place to show instead.
    #[arg(long, value_name = "ID", conflicts_with = "sku")]
    place: Option<String>,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
struct JoinArgs {
    #[command(flatten)]
    line: WhichLine,
    /// Id of the buyer.
    #[arg(long)]
    buyer: String,
    /// In the queue of a sale: a SKU that the buyer would take, or a sale for the best that is left of it. Give it up to four times, best
    /// first.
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
    /// With a token that names a presale: join the queue of the public sale.
    #[arg(long, conflicts_with = "presale")]
    public: bool,
    /// Stay for the waiting list. A buyer who has a place keeps its rank.
    #[arg(long)]
    stay: bool,
    /// Wait until the place is served or ends, or until all its choices are sold out. Ctrl-C keeps the place.
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct NoticeArgs {
    #[command(flatten)]
    line: WhichLine,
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
    /// Also leave a place that joined with --confirm and has got its order.
    #[arg(long)]
    keep_order: bool,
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
    #[command(flatten)]
    line: WhichLine,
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
        LineCommand::Show(ShowArgs { sku, presale, .. }) => {
            show::board(&client.line_board(LineName::new(sku.as_deref().unwrap_or_default(), presale.as_deref())).await?, json)
        }
        LineCommand::Join(args) => show::place(&join(&client, args).await?, json),
        LineCommand::Leave(args) if args.keep_order => show::place(&client.finish_place(&args.place).await?, json),
        LineCommand::Leave(args) => show::place(&client.leave_place(&args.place).await?, json),
        LineCommand::Lower(args) => show::place(&client.lower_place(&args.place, args.quantity).await?, json),
        LineCommand::List(args) => args.run(&client).await,
        LineCommand::Tags(args) => args.run(&client).await,
        LineCommand::Notice(NoticeArgs { line, text: Some(text), clear: false, .. }) => {
            show::board(&client.set_notice(line.name(), &SetNotice::new(text)).await?, json)
        }
        LineCommand::Notice(args) => show::board(&client.clear_notice(args.line.name()).await?, json),
        LineCommand::Export(args) => args.run(&client).await,
        LineCommand::Remove(args) => args.run(&client).await,
        LineCommand::Draw(args) => show::board(&args.send(&client).await?, json),
        LineCommand::Verify(args) => args.run(&client).await,
        LineCommand::End(args) => show::board(&end(&client, &args).await?, json),
    }
}

async fn end(client: &Client, args: &EndArgs) -> Result<LineBoard, Failure> {
    if !args.drop_waiting
        && let waiting @ 1.. = client.line_board(args.line.name()).await?.board.waiting
    {
        return Err(Failure::would_drop(waiting, "ends the queue"));
    }
    Ok(Holdfast::from(client.clone()).lines().end(args.line.name()).await?)
}

async fn join(client: &Client, args: JoinArgs) -> Result<LinePlace, Failure> {
    let JoinArgs { line, buyer, choices, quantity, confirm, tag, public, stay, wait, .. } = args;
    let mut wanted = NewPlace::new(buyer);
    (wanted.choices, wanted.quantity, wanted.confirm, wanted.tag) = (choices, quantity, confirm, tag);
    (wanted.presale, wanted.public, wanted.stay) = (line.presale, public, stay);
    let mut shown = client.take_place(&line.sku, &wanted).await?;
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
