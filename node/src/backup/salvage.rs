//! `holdfast backup --data`: backs up a stopped node as far as its disk allows, and says what that leaves out.

use std::path::{Path, PathBuf};

use holdfast_inventory::LogIndex;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::ServeError;
use holdfast_raft::backup::{BackupChunks, Manifest};
use holdfast_raft::{EarlyEnd, EndCause};
use holdfast_storage::DataDir;
use serde::Serialize;

use super::draft::Draft;
use super::later::LaterFile;
use super::left_out::LeftOut;
use super::summary::Summary;
use crate::failure::of_node;
use crate::verify;

#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    backup: Summary,
    /// The files that had read errors.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unreadable: Vec<PathBuf>,
    #[serde(skip_serializing_if = "Option::is_none")]
    left_out: Option<Rest>,
}

/// The entries of the node's log that the backup lacks.
#[derive(Serialize)]
struct Rest {
    from: u64,
    through: u64,
    reason: String,
    /// What that means for acknowledged orders.
    orders: &'static str,
    /// The file with the steps that the node's history has for them.
    later: Option<PathBuf>,
}

/// Blocks.
pub(super) fn run(data: &Path, before: Option<LogIndex>, out: &Path, json: bool) -> Result<(), Failure> {
    crate::guest::spare_nodes(json);
    let draft = Draft::of(out)?;
    // The outer error is a fault of the directory, the inner one of the file.
    let (unreadable, rest) = verify::on_copy(data, |place| {
        let (copy, unreadable) = DataDir::copy_remains(data, place)?;
        let (chunks, rest) =
            BackupChunks::of_stopped(&copy, before, |end, orders, state| Ok((end, LeftOut::in_history(orders, state, end.through)?)))?;
        // `--may-lack-orders` accepts a log that is behind. Giving up entries of the log needs a consent of its own.
        if let Some((end, left_out)) = rest.as_ref().filter(|(end, _)| end.cause != EndCause::Unwritten && before != Some(end.before)) {
            let (from, through, cause, orders) = (end.before.0, end.through.0, end.cause, meaning(*end, left_out));
            let way = format!("Add --before {from} to leave out entries {from} to {through}; {orders}");
            let retry = if unreadable.is_empty() { "" } else { " There were read errors, so a later attempt may get more." };
            return Ok(Err(of_node(ServeError::Disk(format!("no backup was written, because of entry {from}: {cause}.{retry} {way}")))));
        }
        for chunk in chunks {
            if let Err(failure) = draft.write(&chunk?) {
                return Ok(Err(failure));
            }
        }
        Ok(Ok((unreadable, rest)))
    })??;
    let (checked, manifest) = draft.check(Manifest::of_whole)?;
    let left_out = rest.map(|(end, left_out)| Rest::write(end, left_out, out, &manifest)).transpose()?;
    checked.keep(out)?;
    let report = Report { backup: Summary::of(out, &manifest)?, unreadable, left_out };
    if json { output::json(&report) } else { output::fields(&report.fields()) }
}

/// What an early end means for acknowledged orders.
fn meaning(end: EarlyEnd, left_out: &LeftOut) -> &'static str {
    match (end.cause, left_out.is_partial, left_out.through) {
        (EndCause::Poisoned, true, None) => "if every node stops at that entry, no order in them was acknowledged",
        (EndCause::Asked, true, None) => {
            "unless every node stops at that entry, THEY MAY HAVE ACKNOWLEDGED ORDERS: try the other nodes and the continuous backup"
        }
        (_, true, _) => "THEY MAY HAVE ACKNOWLEDGED ORDERS that this disk cannot list: try the other nodes and the continuous backup",
        (_, false, None) => "they have no order",
        (_, false, Some(_)) => "after a restore, `holdfast catch-up run` repeats what they have changed",
    }
}

impl Rest {
    /// Writes the later steps into a file beside the backup `out`, if the node's history has any.
    fn write(end: EarlyEnd, left_out: LeftOut, out: &Path, manifest: &Manifest) -> Result<Self, Failure> {
        let orders = meaning(end, &left_out);
        let later = LaterFile::write(out, manifest, left_out)?;
        Ok(Self { from: end.before.0, through: end.through.0, reason: end.cause.to_string(), orders, later })
    }
}

impl Report {
    fn fields(&self) -> Vec<(&'static str, String)> {
        let mut fields = self.backup.fields();
        fields.extend(self.unreadable.iter().map(|file| ("read errors", format!("in {}; a later attempt may get more", file.display()))));
        if let Some(Rest { from, through, reason, orders, later }) = &self.left_out {
            fields.push(("STOPS BEFORE", format!("entry {from}: {reason}")));
            fields.push(("leaves out", format!("entries {from} to {through}; {orders}")));
            fields.extend(later.iter().map(|file| ("later", format!("{}: keep it beside the backup", file.display()))));
        }
        fields
    }
}
