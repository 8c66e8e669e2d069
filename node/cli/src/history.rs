//! `holdfast history`: shows, fills and accepts gaps in the history of orders, and drops its oldest part.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use holdfast_api::alarms::in_words;
use holdfast_client::api::{ClusterHealth, DropHistory, HistoryBegin, HistoryDrop, HistoryGap, MemberHealth, Time};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;

/// Show gaps in the history of orders, fill them from a backup or accept them, or drop old history.
///
/// A node fetches missing history from the others by itself. If none has it, lists, export, feed and backup stop at the gap until it is
/// filled or accepted. Stock and sales do not depend on history.
#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[command(subcommand)]
    command: HistoryCommand,
}

#[derive(Debug, Subcommand)]
enum HistoryCommand {
    /// Show which history each node lacks, and which is lost.
    Show(Endpoints),
    /// Copy missing history from a backup into the cluster, while it sells. Changes no other order.
    Fill(FillArgs),
    /// Accept the loss of the history that no node has, for good. Every member must be up.
    Accept(Endpoints),
    /// Delete the orders, events and audit entries before a date, for good, and free their space. Stock and sold counts stay. Shows what it
    /// would do until you add --apply.
    Drop(DropArgs),
}

/// The arguments of `history fill`.
#[derive(Clone, Debug, Args)]
pub struct FillArgs {
    /// The backup: a file, or the folder of `holdfast backup --follow`.
    #[arg(value_name = "BACKUP")]
    pub backup: PathBuf,
    /// The cluster.
    #[command(flatten)]
    pub endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct DropArgs {
    /// The first day to keep, such as 2025-01-01 (UTC), or an exact time.
    #[arg(long, value_name = "DATE", value_parser = date_or_time)]
    before: Time,
    /// Also drop the confirmed orders of this SKU or sale, although it is not retired. Repeat it for several.
    #[arg(long)]
    sku: Vec<String>,
    /// Also drop the confirmed orders of all SKUs that are not retired.
    #[arg(long, conflicts_with = "sku")]
    all_skus: bool,
    /// Drop the history. This cannot be undone.
    #[arg(long)]
    apply: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, thiserror::Error)]
#[error("must be a date from 1970 on, like 2025-01-01, or a time with its offset from UTC, like 2025-01-01T00:00:00+01:00")]
struct NotADate;

fn date_or_time(text: &str) -> Result<Time, NotADate> {
    Time::read(&format!("{text}T00:00:00Z")).or_else(|_| Time::read(text)).map_err(|_| NotADate)
}

impl HistoryArgs {
    pub(crate) fn fill(&self) -> Option<&FillArgs> {
        if let HistoryCommand::Fill(args) = &self.command { Some(args) } else { None }
    }

    pub(crate) fn json(&self) -> bool {
        let (HistoryCommand::Show(endpoints)
        | HistoryCommand::Accept(endpoints)
        | HistoryCommand::Fill(FillArgs { endpoints, .. })
        | HistoryCommand::Drop(DropArgs { endpoints, .. })) = &self.command;
        endpoints.json
    }
}

pub(crate) async fn run(args: HistoryArgs) -> Result<(), Failure> {
    match &args.command {
        HistoryCommand::Show(endpoints) => {
            let health = endpoints.client()?.health().await?;
            if endpoints.json { output::json(&health) } else { show(&health) }
        }
        HistoryCommand::Accept(endpoints) => {
            let accepted = endpoints.client()?.accept_gaps().await?;
            match &accepted.gaps[..] {
                _ if endpoints.json => output::json(&accepted),
                [] => output::line("no history is lost: nothing was accepted"),
                gaps => output::lines(&gaps.iter().map(lost).collect::<Vec<_>>()),
            }
        }
        HistoryCommand::Fill(_) => Err(Failure::usage("this program cannot read backups")),
        HistoryCommand::Drop(args) => drop_history(args).await,
    }
}

async fn drop_history(args: &DropArgs) -> Result<(), Failure> {
    let mut request = DropHistory::new(args.before);
    (request.skus, request.all_skus, request.dry_run) = (args.sku.clone(), args.all_skus, !args.apply);
    let dropped = args.endpoints.patient_client()?.drop_history(&request).await;
    let dropped = dropped.map_err(|error| Failure::of_change(error, "Repeat the command: that drops nothing twice"))?;
    if args.endpoints.json { output::json(&dropped) } else { output::lines(&drop_report(&dropped)) }
}

fn drop_report(dropped: &HistoryDrop) -> Vec<String> {
    let freed = match dropped.freed_bytes / 1_000_000 {
        0 => String::new(),
        megabytes => format!(" That frees at least {megabytes} MB on each node."),
    };
    let mut lines = vec![match dropped.history_begin {
        Some(begin) if dropped.changed && dropped.applied => format!("History now begins at {begin}.{freed}"),
        Some(begin) if dropped.changed => format!("History would begin at {begin}.{freed}"),
        Some(begin) => format!("There is nothing to drop: history begins at {begin}."),
        None => "There is nothing to drop.".to_owned(),
    }];
    if dropped.changed && dropped.lacking_bytes > 0 {
        let megabytes = dropped.lacking_bytes.div_ceil(1_000_000);
        lines.push(format!("A part of it stays on the disks until each node has about {megabytes} MB more free, to rewrite one file."));
    }
    if dropped.is_shortened {
        lines.push(
            "Some history before your date stays: an order of that time is held, within its cancel window, or has a live idempotency key."
                .into(),
        );
    }
    if !dropped.blocking_skus.is_empty() {
        lines.push(format!(
            "These SKUs are not retired, and have confirmed orders or their payments in that history: {}.",
            dropped.blocking_skus.join(", ")
        ));
        lines.push(
            "Only history knows who bought them. Retire them, choose an earlier date, or agree with --sku NAME or --all-skus.".into(),
        );
    } else if dropped.changed && dropped.applied {
        lines.push("The nodes delete it now, and scrub their other files within a day. Older backups and exports keep it.".into());
    } else if dropped.changed {
        lines.push("Dropped orders can no longer be read or cancelled, so their units and seats stay sold.".into());
        lines.push("Nothing was changed. Export what you must keep, and repeat with --apply.".into());
    }
    lines
}

/// The note that a list or an export omits dropped history. `None` if no history was dropped.
pub(crate) fn begins(begin: Option<HistoryBegin>) -> Option<String> {
    begin.map(|begin| format!("History begins at {begin}: older entries were dropped, and are not included."))
}

/// The warning that a list, an export or a check has skipped these gaps. `None` if there are none.
pub(crate) fn passed(gaps: &[HistoryGap], what: &str) -> Option<String> {
    (!gaps.is_empty()).then(|| format!("INCOMPLETE: the history of {} is lost, and with it the {what} of that time", in_words(gaps)))
}

/// Merges the history gaps `more` into `all`, sorted and without duplicates.
pub(crate) fn gather(all: &mut Vec<HistoryGap>, more: Vec<HistoryGap>) {
    all.extend(more);
    all.sort_unstable_by_key(|gap| (gap.from, gap.through));
    all.dedup();
}

fn show(health: &ClusterHealth) -> Result<(), Failure> {
    let row = |member: &MemberHealth| {
        let lacks = match (member.ready, &member.gaps[..]) {
            (None, _) if member.answered => "unknown: it does not say".to_owned(),
            (None, _) => "unknown: it does not answer".to_owned(),
            (_, []) => "nothing".to_owned(),
            (_, gaps) => in_words(gaps),
        };
        [member.id.to_string(), lacks]
    };
    output::table(["NODE", "LACKS"], &health.members.iter().map(row).collect::<Vec<_>>())?;
    output::lines(&begins(health.history_begin).into_iter().chain(health.lost.iter().map(lost)).collect::<Vec<_>>())
}

fn lost(gap: &HistoryGap) -> String {
    match gap.accepted_at {
        Some(at) => format!("{gap} is lost; accepted at {at}"),
        None => format!("{gap} is lost; `holdfast history fill BACKUP` gets it back, and `holdfast history accept` gives it up"),
    }
}
