//! `holdfast scrub`: removes the texts of erased buyers from the order log of a stopped node.

use std::path::PathBuf;
use std::time::Instant;

use clap::Args;
use holdfast_api::Time;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output::{self, counted};
use holdfast_node_cli::progress::Progress;
use holdfast_node_server::ServeError;
use holdfast_raft::{ScrubError, ScrubStep, Scrubbed, scrub};
use holdfast_storage::Disk;
use serde::Serialize;

use crate::failure::{of_node, of_replay};
use crate::stopped;

/// Remove the texts of erased buyers from the disk of a stopped node.
///
/// From level 12 on a running node does this by itself. Rewrites the order log, and deletes what was set aside as damaged. Below level 12 it needs
/// free space for a copy of the order log. It may be interrupted at any point. Scrub one node at a time, and start it again before you stop the next.
#[derive(Debug, Args)]
pub(crate) struct ScrubArgs {
    /// Data directory of a stopped node.
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

impl ScrubArgs {
    pub(crate) fn json(&self) -> bool {
        self.json
    }
}

/// What the command prints.
#[derive(Serialize)]
struct Summary {
    /// The scrub covers all erasures up to this entry.
    index: u64,
    last_erasure_index: Option<u64>,
    last_erasure_at: Option<Time>,
    erased_orders: u64,
    masked_pages: u64,
    removed: Vec<String>,
    is_log_clean: bool,
    took_ms: u128,
}

/// Scrubs the directory. Blocks: the program has no other work.
pub(crate) fn run(args: &ScrubArgs, disk: Disk) -> Result<(), Failure> {
    let began = Instant::now();
    crate::guest::spare_nodes(args.json());
    let data = stopped::open(&args.data, "scrub")?.on_disk(disk);
    let (mut progress, mut is_copying) = (Progress::of_time("reading the state"), false);
    let scrubbed = scrub(&data, &mut |step| match step {
        ScrubStep::Copied(bytes) => {
            if !std::mem::replace(&mut is_copying, true) {
                progress.clear();
                progress = Progress::of_bytes("copying the order log", None);
            }
            progress.add(bytes);
        }
        ScrubStep::Written(bytes) => {
            progress.clear();
            progress = Progress::of_bytes("checking the copy", Some(bytes));
        }
        ScrubStep::Checked(bytes) => progress.add(bytes),
    });
    drop(progress);
    let Scrubbed { index, last_erasure, erased_orders, orders, is_log_clean } = scrubbed.map_err(failure)?;
    let summary = Summary {
        index: index.0,
        last_erasure_index: last_erasure.map(|last| last.index.0),
        last_erasure_at: last_erasure.map(|last| Time(last.stamp.0)),
        erased_orders: erased_orders as u64,
        masked_pages: orders.pages,
        removed: orders.removed,
        is_log_clean,
        took_ms: began.elapsed().as_millis(),
    };
    if args.json { output::json(&summary) } else { summary.show() }
}

fn failure(error: ScrubError) -> Failure {
    match error {
        ScrubError::Replay(error) => of_node(of_replay(error)),
        ScrubError::NoRoom(_) => Failure::Failed(error.to_string()),
        ScrubError::Damage(_) | ScrubError::Copy(_) => of_node(ServeError::Disk(error.to_string())),
    }
}

impl Summary {
    fn show(&self) -> Result<(), Failure> {
        let Some((index, at)) = self.last_erasure_index.zip(self.last_erasure_at) else {
            let next = "If a buyer was erased later, start the node, let it catch up, and scrub again.";
            return output::line(&format!("Nothing to scrub: this node knows of no erasure up to index {}. {next}", self.index));
        };
        let log = if self.is_log_clean { "clean" } else { "the node cleans them within a minute of its next start" };
        let mut fields = vec![
            ("erased", format!("{}; the last erasure was at {at}, index {index}", counted(self.erased_orders, "order"))),
            (
                "order log",
                format!("scrubbed up to index {}: {} masked in {} ms", self.index, counted(self.masked_pages, "page"), self.took_ms),
            ),
            ("log, snapshots", log.to_owned()),
        ];
        if !self.removed.is_empty() {
            fields.push(("removed", self.removed.join(", ")));
        }
        output::fields(&fields)
    }
}
