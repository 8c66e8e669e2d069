//! `holdfast history fill`: sends a running node the history that it lacks, from a backup.

use std::collections::BTreeSet;
use std::time::Duration;

use holdfast_api::alarms::in_words;
use holdfast_api::{Act, ActQuery, FillHistory, HistoryGap};
use holdfast_client::Client;
use holdfast_inventory::{Gap, LogIndex, codec};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::history::FillArgs;
use holdfast_node_cli::output;
use holdfast_node_cli::progress::Progress;
use holdfast_raft::backup::HistoryFill;
use holdfast_storage::{ClusterId, PageBlock};
use serde::Serialize;
use tokio::runtime::Handle;
use tokio::task::block_in_place;
use tokio::time::timeout;

const AUDIT_PAGE_TIME: Duration = Duration::from_secs(2);

#[derive(Serialize)]
struct Report {
    filled: Vec<HistoryGap>,
    /// The files that could not be used, each with the reason.
    unused: BTreeSet<String>,
}

/// Fails unless the node lacks nothing afterwards.
pub(crate) async fn run(args: FillArgs) -> Result<(), Failure> {
    crate::guest::spare_nodes(args.endpoints.json);
    let client = args.endpoints.client()?;
    let id = client.cluster().await?.cluster_id;
    let cluster = id.parse::<ClusterId>().map_err(|_| Failure::Failed(format!("the node names no cluster: {id}")))?;
    let request = |block: &PageBlock| FillHistory::new(id.clone(), &codec::encode(block));
    let before = client.fill_history(&request(&PageBlock::before(LogIndex(0)))).await?.lacks;
    let clusters = [vec![cluster], predecessors(&client, &before).await].concat();
    let (progress, mut lacks) = (Progress::of_time("searching the backup"), Ok(before.clone()));
    let mut send = |block: &PageBlock| {
        lacks = Handle::current().block_on(client.fill_history(&request(block))).map(|answer| answer.lacks);
        entries(lacks.as_deref().unwrap_or_default())
    };
    let refused = block_in_place(|| HistoryFill { clusters, gaps: entries(&before), send: &mut send }.search(&args.backup));
    drop(progress);
    let refused = refused.map_err(|error| Failure::Failed(format!("cannot read {}: {error}", args.backup.display())))?;
    let (lacks, unused) = (lacks?, refused.iter().map(ToString::to_string).collect::<BTreeSet<_>>());
    let mut notes: Vec<String> = unused.iter().map(|reason| format!("Not used: {reason}.")).collect();
    if let Some(at) = before.iter().filter(|gap| !lacks.contains(gap)).filter_map(|gap| gap.accepted_at).min() {
        notes.push(format!("The gap was accepted at {at}: repeat the erasures of buyers since then, which could not reach its orders."));
    }
    if !lacks.is_empty() {
        let (had, left) = (in_words(&before), in_words(&lacks));
        let advice = "Try a newer or another backup. The Raft log may still have recent entries: let `holdfast backup --follow` continue \
                      its folder, and fill again.";
        notes.insert(0, format!("the node lacked {had}, and still lacks {left}. {advice}"));
        return Err(Failure::Failed(notes.join(" ")));
    }
    let done = if before.is_empty() { "Nothing was filled".to_owned() } else { format!("Filled {}", in_words(&before)) };
    notes.insert(0, format!("{done}. The node lacks no history."));
    if args.endpoints.json { output::json(&Report { filled: before, unused }) } else { output::lines(&notes) }
}

/// The clusters that this one was restored from at a point after all `gaps`. Up to that point they have the same history.
async fn predecessors(client: &Client, gaps: &[HistoryGap]) -> Vec<ClusterId> {
    let end = gaps.iter().map(|gap| gap.through).max().unwrap_or(u64::MAX);
    let restored_from = |act: &Act| {
        let (cluster, index) = act.act.strip_prefix("restore ")?.split_once(": index=")?;
        cluster.parse::<ClusterId>().ok().filter(|_| index.parse().is_ok_and(|index: u64| index >= end))
    };
    let (mut found, mut before) = (Vec::new(), None);
    // The audit log fails where it reaches a gap. Do not wait for the retries of that.
    while let Ok(Ok(page)) = timeout(AUDIT_PAGE_TIME, client.act_page(ActQuery { before, limit: None })).await {
        found.extend(page.acts.iter().filter_map(restored_from));
        before = page.next;
        if before <= Some(end) {
            break;
        }
    }
    found
}

fn entries(gaps: &[HistoryGap]) -> Vec<Gap> {
    gaps.iter().map(|gap| Gap { from: LogIndex(gap.from), through: LogIndex(gap.through) }).collect()
}
