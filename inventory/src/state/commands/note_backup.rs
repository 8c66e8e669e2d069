//! `NoteBackup`: records that a node has sent a whole backup, so that every node can tell how old the newest one is.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{EntryAt, LogIndex, UpkeepDone, UpkeepRefusal};

impl Inventory {
    /// The log index of the newest backup that a `NoteBackup` command has recorded, and the cluster time of that command.
    pub fn last_backup(&self) -> Option<EntryAt> {
        self.latest.backup
    }

    pub(in crate::state) fn note_backup(&mut self, cx: &EntryContext, index: LogIndex) -> Result<UpkeepDone, UpkeepRefusal> {
        if index >= cx.index {
            return Err(UpkeepRefusal::OutOfBounds);
        }
        let changed = self.latest.backup.is_none_or(|last| last.index < index);
        // Validation is done: change the state.
        if changed {
            self.latest.backup = Some(EntryAt { index, stamp: cx.clock });
        }
        Ok(UpkeepDone { changed, ..UpkeepDone::default() })
    }
}
