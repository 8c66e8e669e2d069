//! Distinguishes multi-line cells from rows that stray quotation marks have merged. The CSV parser accepts both.
//!
//! That is not always possible: two stray marks can make valid CSV, and the lines of a real multi-line cell can look like rows. In doubt, a
//! correctly quoted cell in a column that the import does not use is accepted with a remark.

use thiserror::Error;

use super::Row;

/// How quotation marks have corrupted a row. `last` is the last line that was merged into it.
#[derive(Debug, Error)]
pub(crate) enum QuotesError {
    #[error("a quotation mark is not closed; is the file cut off?")]
    CutOff,
    #[error("a quotation mark is not closed, so the lines up to {last} are read as one")]
    NotClosed { last: u64 },
    #[error("quotation marks join the lines up to {last}: write the values in place of ditto marks")]
    Ditto { last: u64 },
    #[error("quotation marks join the lines up to {last}, which look like rows: remove the marks or the line breaks")]
    JoinedRows { last: u64 },
}

/// How a cell is quoted, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Quotes {
    Sound,
    /// The cell spans several lines, but its opening and closing `"` may really be two separate cells that mean "same as above".
    Ditto,
    /// The cell spans several lines, and text follows its closing quotation mark.
    Stray,
    /// The file ends before the cell's closing quotation mark.
    Open,
}

impl Quotes {
    /// Classifies the quoting of a cell. `cell` is raw text from the file, with any empty lines before the cell and the separator after it.
    pub(super) fn of(cell: &str, separator: char) -> Self {
        let Some(rest) = cell.trim_start_matches('\n').strip_prefix('"') else { return Self::Sound };
        let mut marks = rest.match_indices('"').map(|(at, _)| at).peekable();
        let (inside, after) = loop {
            let Some(at) = marks.next() else { return Self::Open };
            if marks.next_if_eq(&(at + 1)).is_none() {
                break (&rest[..at], &rest[at + 1..]);
            }
        };
        if !inside.contains('\n') {
            Self::Sound
        } else if !after.trim_end_matches(separator).trim().is_empty() {
            Self::Stray
        } else if inside.starts_with(separator) || (inside.starts_with('\n') && inside.ends_with(separator)) {
            Self::Ditto
        } else {
            Self::Sound
        }
    }
}

impl Row<'_> {
    /// Fails if stray quotation marks have merged several rows into this one. Returns a remark instead if that is uncertain. `read` lists
    /// the columns in use. `is_row` says whether a line could be a row by itself.
    pub(crate) fn check_quotes(
        &self,
        read: impl IntoIterator<Item = usize>,
        is_row: impl Fn(&str, char) -> bool,
    ) -> Result<Option<String>, QuotesError> {
        let Some(written) = self.written else { return Ok(None) };
        let text = written.text.trim_end_matches('\n');
        let last = self.line + text.matches('\n').count() as u64;
        let mut rows = text.lines().map(|line| is_row(line, written.separator.into()));
        let has_rows = last > self.line && rows.next() == Some(true) && rows.any(|is_row| is_row);
        let not_closed = || Err(QuotesError::NotClosed { last });
        match written.quotes {
            Quotes::Open if last == self.line => Err(QuotesError::CutOff),
            Quotes::Open => not_closed(),
            Quotes::Stray if has_rows || text.matches('"').count() % 2 == 1 => not_closed(),
            _ if !has_rows => Ok(None),
            Quotes::Ditto => Err(QuotesError::Ditto { last }),
            _ if read.into_iter().any(|column| self.cell(column).contains('\n')) => Err(QuotesError::JoinedRows { last }),
            _ => Ok(Some(format!("a quoted cell goes on to line {last}, so these lines are one row"))),
        }
    }
}
