//! Tells a cell of several lines from rows that stray quotation marks have joined. The parser accepts both.
//!
//! Two stray marks can make valid CSV, and the lines of a note can look like rows. So a well-formed cell in a column that is not read is
//! believed, with a remark. The console has the same rules, in `sheet/read.js`.

use thiserror::Error;

use super::Row;

/// How quotation marks have damaged a row. `last` is the last line that they take in.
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
    /// It has several lines, and each of its two marks could be a cell by itself.
    Ditto,
    /// It has several lines, and text follows its closing mark.
    Stray,
    /// The file ends inside it.
    Open,
}

impl Quotes {
    /// Judges a cell as it is written, with the empty lines before it and the separator after it.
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
    /// Refuses a row that has swallowed others, and gives a remark if it may have. `read` are the columns that are used, and `is_row` says
    /// whether a line with this separator could be a row by itself.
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
