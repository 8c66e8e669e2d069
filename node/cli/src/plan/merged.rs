//! Fills in the empty cells of a column with merged cells. A merged cell spans several lines, but only the first line has its text.

use thiserror::Error;

/// The empty cell in line `empty` was taken as merged with the cell above it. But a later line repeats the text above it, which shows that
/// the sheet's author does not merge cells in this column.
#[derive(Debug, Error)]
#[error("this line repeats its {what}, so the empty one in line {empty} is no merged cell: fill it in")]
pub(super) struct NotMerged {
    what: &'static str,
    empty: u64,
}

/// Fills each empty cell of one column from the cell above, assuming that the two were merged in the spreadsheet. If two consecutive lines
/// spell out the same text, the author evidently does not merge cells, and an empty cell is an error.
#[derive(Default)]
pub(super) struct Merged {
    above: String,
    /// Whether the cell above had its own text, rather than being filled in.
    is_written: bool,
    has_repeat: bool,
    /// The first line whose empty cell was filled in from the cell above.
    pub(super) first_filled: Option<u64>,
}

impl Merged {
    /// Whether an empty cell in the next line would be taken as merged with the cell above it, and so get that cell's text.
    pub(super) fn would_fill(&self) -> bool {
        !self.has_repeat && !self.above.is_empty()
    }

    /// Returns `cell`, or the text of the cell above if `cell` is empty and taken as merged with it. Any other empty cell stays empty.
    /// `what` names the column in errors.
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
