//! `holdfast audit`: shows the audit log.

use clap::{Args, Subcommand};
use holdfast_client::Client;
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{Act, ActPage, ActQuery};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::MAX_LISTED_ORDERS;
use crate::{history, output};

/// Show the audit log: which operator changed what.
///
/// The cluster records changes in the access modes `keys` and `observe`: see `holdfast access`. A merchant's key shows those of sales.
#[derive(Debug, Args)]
pub(crate) struct AuditArgs {
    #[command(subcommand)]
    command: AuditCommand,
}

#[derive(Debug, Subcommand)]
enum AuditCommand {
    /// List the changes that operators asked for, newest first.
    Log(LogArgs),
}

#[derive(Debug, Args)]
struct LogArgs {
    /// Most changes to list.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_LISTED_ORDERS)))]
    limit: u32,
    /// Only changes before this log index.
    #[arg(long, value_name = "INDEX")]
    before: Option<u64>,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl AuditArgs {
    pub(crate) fn json(&self) -> bool {
        let AuditCommand::Log(args) = &self.command;
        args.endpoints.json
    }
}

pub(crate) async fn run(args: AuditArgs) -> Result<(), Failure> {
    let AuditCommand::Log(args) = args.command;
    let found = collect(&args.endpoints.client()?, args.limit, args.before).await?;
    if args.endpoints.json {
        return output::json(&found);
    }
    let rows: Vec<_> = found.acts.iter().map(row).collect();
    output::table(["INDEX", "AT", "WHO", "ACT", "RESULT"], &rows)?;
    [history::passed(&found.gaps, "acts"), history::begins(found.history_begin)]
        .iter()
        .flatten()
        .try_for_each(|remark| output::line(remark))
}

/// Reads pages until it has `limit` audit entries. A page may be short although more follow.
async fn collect(client: &Client, limit: u32, before: Option<u64>) -> Result<ActPage, Failure> {
    let (mut found, mut left) = (ActPage::default(), limit);
    found.next = before;
    loop {
        let query = ActQuery { before: found.next, limit: Some(left.min(MAX_PAGE)) };
        let page = client.act_page(query).await?;
        left = left.saturating_sub(u32::try_from(page.acts.len()).unwrap_or(u32::MAX));
        found.acts.extend(page.acts);
        history::gather(&mut found.gaps, page.gaps);
        (found.next, found.history_begin) = (page.next, page.history_begin);
        if found.next.is_none() || left == 0 {
            return Ok(found);
        }
    }
}

fn row(act: &Act) -> [String; 5] {
    let result = act.refused.as_ref().map_or_else(|| "done".to_owned(), |why| format!("refused: {why}"));
    [act.index.to_string(), act.at.to_string(), act.who.clone(), act.act.clone(), result]
}
