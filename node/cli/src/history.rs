//! `holdfast history`: shows and accepts gaps in the history of orders.

use clap::{Args, Subcommand};
use holdfast_api::alarms::in_words;
use holdfast_client::api::{ClusterHealth, HistoryGap, MemberHealth};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;

/// Show gaps in the history of orders, or accept those that no node can fill.
///
/// A node fetches missing history from the others by itself. If none has it, lists, export, feed and backup stop at the gap until it is
/// accepted. Stock and sales do not depend on history.
#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[command(subcommand)]
    command: HistoryCommand,
}

#[derive(Debug, Subcommand)]
enum HistoryCommand {
    /// Show which history each node lacks, and which is lost.
    Show(Endpoints),
    /// Accept the loss of the history that no node has, for good. Every member must be up.
    Accept(Endpoints),
}

impl HistoryArgs {
    pub(crate) fn json(&self) -> bool {
        let (HistoryCommand::Show(endpoints) | HistoryCommand::Accept(endpoints)) = &self.command;
        endpoints.json
    }
}

pub(crate) async fn run(args: HistoryArgs) -> Result<(), Failure> {
    match &args.command {
        HistoryCommand::Show(endpoints) => {
            let health = endpoints.client()?.health().await.map_err(Failure::of_newer_call)?;
            if endpoints.json { output::json(&health) } else { show(&health) }
        }
        HistoryCommand::Accept(endpoints) => {
            let accepted = endpoints.client()?.accept_gaps().await.map_err(Failure::of_newer_call)?;
            match &accepted.gaps[..] {
                _ if endpoints.json => output::json(&accepted),
                [] => output::line("no history is lost: nothing was accepted"),
                gaps => output::lines(&gaps.iter().map(lost).collect::<Vec<_>>()),
            }
        }
    }
}

/// The sentence by which a list, an export or a check names the gaps that it has passed. None without any.
pub(crate) fn passed(gaps: &[HistoryGap], what: &str) -> Option<String> {
    (!gaps.is_empty()).then(|| format!("INCOMPLETE: the history of {} is lost, and with it the {what} of that time", in_words(gaps)))
}

/// Adds the gaps of one more page.
pub(crate) fn gather(all: &mut Vec<HistoryGap>, more: Vec<HistoryGap>) {
    all.extend(more);
    all.sort_unstable_by_key(|gap| (gap.from, gap.through));
    all.dedup();
}

fn show(health: &ClusterHealth) -> Result<(), Failure> {
    let row = |member: &MemberHealth| {
        let lacks = match (member.ready, &member.gaps[..]) {
            (None, _) if member.answered => "unknown: it runs an older build".to_owned(),
            (None, _) => "unknown: it does not answer".to_owned(),
            (_, []) => "nothing".to_owned(),
            (_, gaps) => in_words(gaps),
        };
        [member.id.to_string(), lacks]
    };
    output::table(["NODE", "LACKS"], &health.members.iter().map(row).collect::<Vec<_>>())?;
    health.lost.iter().try_for_each(|gap| output::line(&lost(gap)))
}

fn lost(gap: &HistoryGap) -> String {
    match gap.accepted_at {
        Some(at) => format!("{gap} is lost; accepted at {at}"),
        None => format!("{gap} is lost; `holdfast history accept` accepts that"),
    }
}
