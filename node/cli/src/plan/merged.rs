//! Fills a column whose cells are merged: such a cell has its text in its first line only.

use thiserror::Error;

/// The line `empty` was filled like a merged cell, but its column has none.
#[derive(Debug, Error)]
#[error("this line repeats its {what}, so the empty one in line {empty} is no merged cell: fill it in")]
pub(super) struct NotMerged {
    what: &'static str,
    empty: u64,
}

/// One column. If it ever repeats a text in the next line, it is not merged, and an empty cell is a mistake.
#[derive(Default)]
pub(super) struct Merged {
    above: String,
    /// Whether the line above has its text itself.
    is_written: bool,
    has_repeat: bool,
    /// The first line that was filled.
    pub(super) first_filled: Option<u64>,
}

impl Merged {
    /// Whether an empty cell in the next line would count as merged.
    pub(super) fn would_fill(&self) -> bool {
        !self.has_repeat && !self.above.is_empty()
    }

    /// The text that counts for this line. It is empty if it is missing.
    pub(super) fn fill(&mut self, what: &'static str, cell: &str, line: u64) -> Result<String, NotMerged> {
        let follows_written = std::mem::replace(&mut self.is_written, !cell.is_empty());
        if cell.is_empty() {
            if !self.would_fill() {
                return Ok(String::new());
            }
            self.first_filled.get_or_insert(line);
            return Ok(self.above.clone());
        }
        self.has_repeat |= follows_written && cell == self.above;
        cell.clone_into(&mut self.above);
        match self.first_filled.take_if(|_| self.has_repeat) {
            Some(empty) => Err(NotMerged { what, empty }),
            None => Ok(cell.to_owned()),
        }
    }
}
