//! Reads from a backup the pages of history that a running node lacks.
//!
//! A base has pages as they are. Log files have only entries, so their pages come from a replay, which needs the memory of a node. No page of
//! a log file is sent before the digest at its end has been confirmed.

use std::io;
use std::path::Path;

use holdfast_inventory::{Applied, Gap, Inventory, LogIndex, codec};
use holdfast_storage::{ClusterId, PageBlock};

use super::file::Kind;
use super::folder::open;
use super::log_file::LogReader;
use super::recover::apply;
use super::{Backup, BackupError, Folder, Manifest, read};
use crate::adapter::types::{log_index, to_state_entry};
use crate::limits::BACKUP_PAGES_BYTES;

/// A search for missing history.
pub struct HistoryFill<'a> {
    /// The clusters that have the node's history in the gaps.
    pub clusters: Vec<ClusterId>,
    /// What the node lacks. The search ends when this is empty.
    pub gaps: Vec<Gap>,
    /// Gives the node a block, and returns what it still lacks.
    pub send: &'a mut dyn FnMut(&PageBlock) -> Vec<Gap>,
}

impl HistoryFill<'_> {
    /// Searches a backup file or the folder of a continuous backup. Returns the errors of the files that could not be used. Blocks.
    pub fn search(&mut self, path: &Path) -> io::Result<Vec<BackupError>> {
        if !path.metadata()?.is_dir() {
            return Ok(Vec::from_iter(self.copy_pages(path).err().map(|error| error.of(path))));
        }
        let folder = Folder::read(path)?;
        let mut refused = Vec::from_iter(folder.bases.is_empty().then(|| BackupError::NoBase.of(path)));
        for base in folder.bases.iter().rev().map(|index| folder.base(*index)) {
            refused.extend(self.copy_pages(&base).err().map(|error| error.of(&base)));
        }
        for base in folder.bases.iter().rev() {
            refused.extend(self.replay(&folder, *base).err());
        }
        Ok(refused)
    }

    fn lacks(&self, from: LogIndex, through: LogIndex) -> bool {
        self.gaps.iter().any(|gap| gap.common(Gap { from, through }).is_some())
    }

    /// Sends a block in pieces of bounded size. One entry may have megabytes of pages.
    fn offer(&mut self, mut block: PageBlock) {
        while block.from < block.end() && self.lacks(block.from.0, block.end().0) {
            let mut bytes = 0;
            let fitting = block.pages.iter().take_while(|(_, page)| {
                bytes += page.len();
                bytes <= BACKUP_PAGES_BYTES
            });
            let count = fitting.count().max(1).min(block.pages.len());
            let pages = block.pages.drain(..count).collect();
            let end = block.pages.first().map_or(block.end(), |(first, _)| *first);
            self.gaps = (self.send)(&PageBlock { from: block.from, next: Some(end), through: block.through, pages });
            block.from = end;
        }
    }

    fn accept(&self, manifest: &Manifest) -> Result<(), BackupError> {
        if !self.clusters.contains(&manifest.cluster) {
            return Err(BackupError::OtherCluster(manifest.cluster));
        }
        manifest.log_end.map_or(Ok(()), |_| Err(BackupError::OfStoppedNode))
    }

    fn copy_pages(&mut self, base: &Path) -> Result<(), BackupError> {
        let (mut parts, manifest) = read::open(open(base)?)?;
        self.accept(&manifest)?;
        while self.lacks(LogIndex(0), manifest.index) {
            match parts.part()? {
                (Kind::Pages, body) => self.offer(codec::decode(&body).map_err(|error| parts.damaged(error))?),
                (Kind::End, _) => break,
                _ => {}
            }
        }
        Ok(())
    }

    fn replay(&mut self, folder: &Folder, base: LogIndex) -> Result<(), BackupError> {
        let (chain, path, after) = (folder.chain_after(base), folder.base(base), |index: LogIndex| LogIndex(index.0 + 1));
        let Some(end) = chain.last().map(|span| span.through).filter(|end| self.lacks(after(base), *end)) else { return Ok(()) };
        let read = open(&path).map_err(Into::into).and_then(Backup::read);
        let mut state = read.and_then(|backup| self.accept(&backup.manifest).map(|()| backup.state)).map_err(|error| error.of(&path))?;
        for span in chain {
            let (path, next) = (folder.log(span), after(state.last_index()));
            if !self.lacks(next, end) {
                break;
            }
            let again = self.lacks(next, span.through).then(|| state.clone());
            apply_file(&mut state, &path, &mut |_| Ok(())).map_err(|error| error.of(&path))?;
            again.map_or(Ok(()), |before| self.send_file(before, &path)).map_err(|error| error.of(&path))?;
        }
        Ok(())
    }

    fn send_file(&mut self, mut state: Inventory, path: &Path) -> Result<(), BackupError> {
        let mut block = PageBlock::before(LogIndex(state.last_index().0 + 1));
        apply_file(&mut state, path, &mut |applied| {
            if block.pages.iter().map(|(_, page)| page.len()).sum::<usize>() >= BACKUP_PAGES_BYTES / 2 {
                self.offer(std::mem::replace(&mut block, PageBlock::before(applied.index)));
            }
            block.push(applied.index, applied.stamp, &applied.events)
        })?;
        self.offer(block);
        Ok(())
    }
}

/// Applies the entries of a log file that `state` lacks, and compares the digest after them.
fn apply_file(state: &mut Inventory, path: &Path, visit: &mut dyn FnMut(&Applied) -> io::Result<()>) -> Result<(), BackupError> {
    let (mut reader, began) = (LogReader::open(open(path)?)?, state.last_index());
    while let Some(entries) = reader.entries()? {
        for entry in entries.iter().filter(|entry| log_index(&entry.log_id) > began) {
            visit(&apply(state, log_index(&entry.log_id), &to_state_entry(entry).map_err(|error| reader.damaged(error))?)?)?;
        }
    }
    if state.digest() == reader.head.digest { Ok(()) } else { Err(BackupError::OtherHistory) }
}
