//! `holdfast sku`: creates, shows, changes, removes and retires SKUs.

mod adjust;
mod audit;
mod audits;
mod block;
mod create;
mod daylight;
pub(crate) mod hazards;
mod hours;
pub(crate) mod import;
mod list;
mod map;
mod mishaps;
mod open;
mod remove;
mod retire;
mod set;
mod stock;
mod switch;

use clap::{Args, Subcommand};
use holdfast_client::Client;
use holdfast_client::api::{SaleState, SkuInfo, SkuKind, SkuQuery};

use self::adjust::AdjustArgs;
use self::audit::AuditArgs;
pub(crate) use self::audit::conserved;
pub(crate) use self::audits::{audits, audits_of};
use self::block::BlockArgs;
use self::create::CreateArgs;
pub(crate) use self::create::{Terms, add_missing};
use self::import::ImportArgs;
#[cfg(any(test, feature = "fuzzing"))]
pub use self::import::fuzz;
pub(crate) use self::list::{all, availabilities, matching, path};
use self::map::MapArgs;
use self::mishaps::{PostponeArgs, ResumeArgs};
use self::remove::RemoveSkuArgs;
pub(crate) use self::retire::{RetireArgs, maybe_retired};
use self::set::SetArgs;
pub(crate) use self::set::{Change, Rules, patch, patch_by};
use self::switch::{OpenArgs, SwitchArgs};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, or_dash, units};
use crate::seats;

#[derive(Debug, Subcommand)]
#[allow(private_interfaces, reason = "only this module reads the arguments")]
pub(crate) enum SkuCommand {
    /// Create a SKU and put it on sale.
    Create(CreateArgs),
    /// Create SKUs from a spreadsheet: your own, or a shop's export. Shows what it would do until you add --apply.
    Import(ImportArgs),
    /// List all SKUs.
    List(EndpointsOnly),
    /// Show a SKU.
    Show(OneSku),
    /// Change the settings or the stock of a SKU. Those that you leave out stay as they are.
    #[command(override_usage = "holdfast sku set [OPTIONS] <SKU>")]
    Set(SetArgs),
    /// Add or remove stock.
    Adjust(AdjustArgs),
    /// Show which seats are free, taken and blocked.
    Map(MapArgs),
    /// Take free seats off sale, all of them or none. In a train they must be free on every leg.
    Block(BlockArgs),
    /// Put blocked seats on sale again, all of them or none.
    Unblock(BlockArgs),
    /// Stop the sale of SKUs, or of everything in a sale, at once. Held orders can still be confirmed, but go on expiring: to keep them,
    /// see `pause`.
    Close(SwitchArgs),
    /// Open SKUs that were closed. Their opening hours still apply. A pause lasts until `resume`, and a call-off until --end-call-off.
    Open(OpenArgs),
    /// Pause a SKU or a sale: it takes no order and makes no offer. Its holds and offers can be paid, and do not expire.
    Pause(OneSku),
    /// End a pause. Each hold and offer gets back the time that it had left.
    Resume(ResumeArgs),
    /// Put a sale off: its opening, closing and presales move together, unless they have passed. Its queue keeps every place, and the
    /// clock of each offer stands still until the new opening. The time of a draw does not move.
    Postpone(PostponeArgs),
    /// Remove a SKU with all its stock, for example one that was created by mistake. Refused while held or confirmed orders have units of
    /// it, or buyers wait in its queue. A sale must be empty. For a SKU that has sold, see `retire`.
    Remove(RemoveSkuArgs),
    /// Retire a SKU whose sale is over, for good: its name becomes free, and its orders stay. It must be closed and have no holds. Shows
    /// what it would do until you add --apply.
    Retire(RetireArgs),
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

impl SkuCommand {
    pub(crate) fn endpoints(&self) -> &Endpoints {
        match self {
            Self::Create(args) => &args.endpoints,
            Self::Import(args) => &args.endpoints,
            Self::List(args) => &args.endpoints,
            Self::Show(args) | Self::Pause(args) => &args.endpoints,
            Self::Resume(args) => &args.endpoints,
            Self::Postpone(args) => &args.endpoints,
            Self::Close(args) | Self::Open(OpenArgs { switch: args, .. }) => &args.endpoints,
            Self::Remove(args) => &args.endpoints,
            Self::Retire(args) => &args.endpoints,
            Self::Set(args) => &args.endpoints,
            Self::Adjust(args) => &args.endpoints,
            Self::Map(args) => &args.endpoints,
            Self::Block(args) | Self::Unblock(args) => &args.endpoints,
            Self::Audit(args) => &args.endpoints,
        }
    }
}

/// Runs the subcommand and prints the SKUs.
pub(crate) async fn run(command: SkuCommand) -> Result<(), Failure> {
    let endpoints = command.endpoints().clone();
    let (client, json) = (endpoints.client()?, endpoints.json);
    let changes_units = match &command {
        SkuCommand::Set(args) => args.has_stock(),
        command => matches!(command, SkuCommand::Create(_) | SkuCommand::Adjust(_) | SkuCommand::Unblock(_)),
    };
    let sku = match command {
        SkuCommand::Create(args) => client.add_sku(&args.into()).await?,
        SkuCommand::Show(args) => client.sku_info(&args.sku).await?,
        SkuCommand::Close(args) => return args.run(&client, None, false).await,
        SkuCommand::Open(args) => return args.run(&client).await,
        SkuCommand::Pause(args) => return mishaps::pause(&client, &args.sku, json).await,
        SkuCommand::Resume(args) => return args.run(&client).await,
        SkuCommand::Postpone(args) => return args.run(&client).await,
        SkuCommand::Set(args) => args.send(&client).await?,
        SkuCommand::Adjust(args) => args.send(&client).await?,
        SkuCommand::Map(args) => return args.run().await,
        SkuCommand::Block(args) => args.send(true).await?,
        SkuCommand::Unblock(args) => args.send(false).await?,
        SkuCommand::Remove(args) => return args.run(&client).await,
        SkuCommand::Retire(args) => return args.run(&client).await,
        SkuCommand::Import(args) => return args.run(&client).await,
        SkuCommand::List(_) => return list::show(&all(&client).await?, json),
        SkuCommand::Audit(args) => return args.run(&client).await,
    };
    show(&sku, json)?;
    if changes_units {
        hazards::warn(&[sku]);
    }
    Ok(())
}

/// The column `SALE` of a table: whether the SKU is a sale, and which sale it is in.
pub(crate) fn part(kind: SkuKind, sale: Option<&str>) -> String {
    match (kind, sale) {
        (SkuKind::Sale, Some(sale)) => format!("is a sale in {sale}"),
        (SkuKind::Sale, None) => "is a sale".to_owned(),
        (_, Some(sale)) => format!("in {sale}"),
        (_, None) => String::new(),
    }
}

/// A SKU's state as text. Adds "and closed" where the state would hide that an operator has closed it, such as before the opening.
pub(crate) fn state(sku: &SkuInfo) -> String {
    match &sku.halt {
        Some(halt) if halt.stays_closed => format!("{} and closed", halt.kind),
        Some(halt) => halt.kind.to_string(),
        None if sku.stopped && sku.state != SaleState::Closed => format!("{} and closed", sku.state),
        None => sku.state.to_string(),
    }
}

/// The available units as text. For a train they depend on the journey.
fn available(sku: &SkuInfo) -> String {
    let is_train = sku.seating.as_ref().is_some_and(|seating| !seating.stops.is_empty());
    if is_train { "by journey".to_owned() } else { units(sku.available, sku.unlimited) }
}

fn show(sku: &SkuInfo, json: bool) -> Result<(), Failure> {
    hours::warn_of_overrun(sku);
    if json {
        return output::json(sku);
    }
    let longest = sku.max_hold_ttl_ms.map(|ms| format!("; orders may ask for up to {ms} ms"));
    let is_sale = sku.kind == SkuKind::Sale;
    let presales: Vec<_> = sku.presales.iter().map(|presale| presale.name.as_str()).collect();
    let stops = sku.seating.as_ref().and_then(seats::stops);
    let fields = [
        ("sku", Some(sku.sku.clone())),
        ("title", Some(or_dash(sku.title.as_ref()))),
        ("kind", is_sale.then(|| format!("sale: `holdfast sale show {}` lists what is in it", output::word(&sku.sku)))),
        ("in sale", sku.sale.as_ref().map(|sale| format!("{sale}, whose capacity, limit and hours apply too"))),
        ("state", Some(state(sku))),
        ("since", sku.halt.as_ref().map(|halt| halt.since.to_string())),
        ("mode", Some(sku.mode.to_string())),
        ("plan", sku.seating.as_ref().map(seats::plan)),
        ("stops", stops.clone()),
        ("stock", stops.is_none().then(|| units(sku.stock, sku.unlimited))),
        ("available", Some(available(sku))),
        ("held", Some(sku.held.to_string())),
        ("confirmed", Some(sku.confirmed.to_string())),
        ("per buyer", Some(or_dash(sku.per_buyer_limit))),
        ("hold", (!is_sale).then(|| format!("{} ms{}", sku.hold_ttl_ms, longest.unwrap_or_default()))),
        ("opens", Some(or_dash(sku.opens_at))),
        ("closes", Some(or_dash(sku.closes_at))),
        ("presales", (!presales.is_empty()).then(|| presales.join(", "))),
        ("late confirm", (!is_sale).then(|| sku.late_confirm.to_string())),
        ("version", Some(sku.version.to_string())),
        ("index", Some(sku.index.to_string())),
    ];
    output::fields(&fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect::<Vec<_>>())
}

/// The SKUs under a sale at any depth, in order of creation.
pub(crate) async fn under(client: &Client, sale: &str) -> Result<Vec<SkuInfo>, Failure> {
    let mut query = SkuQuery::default();
    query.sale = Some(sale.to_owned());
    matching(client, query).await
}
