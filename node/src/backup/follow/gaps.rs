//! Notes the times that a folder cannot restore although the patrol has seen no file vanish.

use holdfast_inventory::{Level, LogIndex};
use holdfast_node_cli::failure::Failure;
use holdfast_raft::backup::{Folder, Span};

use crate::backup::losses;

/// Notes what has vanished while the command was stopped: the oldest base, or a log file after the newest one.
pub(super) fn note_at_start(folder: &Folder) -> Result<(), Failure> {
    // Without the note, the first round would delete the log files of that base.
    if let (Some(log), Some(base)) = (folder.logs().first(), folder.bases().first())
        && log.through < *base
        && !losses::lacks_base(folder)
    {
        losses::note_missing(folder, &folder.base(log.after), "the oldest log files have no base")?;
    }
    let gap = folder.reach().and_then(|after| Some(Span { after, through: folder.logs().iter().find(|span| span.after > after)?.after }));
    note(folder, gap, "the folder has a gap")
}

/// Notes the entries between the folder's end and `next`, after which the log files go on. A folder that was written below level 12 has only bases.
pub(super) fn note_skipped(folder: &Folder, next: LogIndex) -> Result<(), Failure> {
    let has_logs = |end: &LogIndex| matches!(folder.state_at(*end), Ok(Some(state)) if state.level >= Level::CONTINUOUS_BACKUPS);
    let has_base = |end: &LogIndex| folder.bases().first().is_some_and(|base| base <= end);
    let end = folder.last_logged().or(folder.newest_base()).filter(|end| *end < next && has_base(end) && has_logs(end));
    note(folder, end.map(|after| Span { after, through: next }), "no node can continue the folder any more")
}

/// A gap may be the result of a loss that has its name already.
fn note(folder: &Folder, gap: Option<Span>, why: &str) -> Result<(), Failure> {
    gap.filter(|_| losses::of(folder).is_empty()).map_or(Ok(()), |gap| losses::note_missing(folder, &folder.log(gap), why))
}
