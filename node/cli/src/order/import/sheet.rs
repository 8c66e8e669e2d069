//! A file of orders with its header.

use std::path::Path;

use super::columns::{Header, Hints};
use crate::sheet::Row;
use crate::sheet::cells::shown_list;
use crate::sheet::table::{Table, TableError};

pub(super) struct Sheet {
    pub(super) header: Header,
    pub(super) table: Table,
}

impl Sheet {
    /// If no row has all required headings, the closest one serves as the header, so that the other options that the file needs can be
    /// found. [`Header::check`] then fails.
    pub(super) fn open(path: &Path, hints: &Hints) -> Result<Self, TableError> {
        let mut table = Table::open(path, hints.sheet.as_deref(), hints.encoding)?;
        let mut find = |tolerated: Option<(usize, usize)>| {
            table.find_header("orders", |row| {
                let header = Header::of(row, hints);
                match header.check() {
                    Err(mismatch) if Some(mismatch.closeness) != tolerated => Err(mismatch),
                    _ => Ok(header),
                }
            })
        };
        let header = match find(None) {
            Err(TableError::Header(closest)) if closest.closeness.0 > 0 => find(Some(closest.closeness)).map_err(|_| closest)?,
            found => found?,
        };
        Ok(Self { header, table })
    }

    /// Visits the rows below the header. Skips repeated headers, which concatenated files have.
    pub(super) fn each_row(&self, mut visit: impl FnMut(&Row<'_>) -> Result<(), TableError>) -> Result<(), TableError> {
        let header = &self.header;
        self.table.each_row(|row| {
            let repeats_header = || (0..header.width).all(|at| row.cell(at).eq_ignore_ascii_case(&header.headings[at]));
            if row.line <= header.line || repeats_header() { Ok(()) } else { visit(row) }
        })
    }

    /// Describes the file's format and the columns that are used.
    pub(super) fn method(&self) -> String {
        format!("{}: {}", self.table.format(), self.header.method())
    }

    /// Notes for the user about unread columns, a guessed encoding and hidden rows.
    pub(super) fn remarks(&self) -> Vec<String> {
        let unread = self.header.unread();
        let unread = (!unread.is_empty()).then(|| format!("Columns that were not read: {}.", shown_list(&unread, "; ")));
        unread.into_iter().chain(self.table.remark()).collect()
    }
}
