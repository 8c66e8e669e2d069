//! Reads CSV files and workbooks for every command that takes one: from the bytes of a file to rows of cells. `spreadsheet` writes them.
//!
//! | file | purpose |
//! |---|---|
//! | `table` | finds the sheet, the separator and the header |
//! | `encoding`, `text` | decodes a text file, and splits it |
//! | `stream` | the same for a text file of any size, a block at a time |
//! | `sample` | the first rows of any file |
//! | `quotes` | distinguishes multi-line cells from rows merged by stray quotation marks |
//! | `archive`, `workbook`, `hidden` | bounds an `.xlsx` file, reads its cells, and finds its hidden rows |
//! | `header`, `cells`, `sums` | compares headings; parses single cells; recognizes a row of totals |

mod archive;
pub(crate) mod cells;
pub(crate) mod encoding;
pub(crate) mod header;
mod hidden;
pub(crate) mod limits;
pub(crate) mod quotes;
pub(crate) mod sample;
pub(crate) mod stream;
pub(crate) mod sums;
pub(crate) mod table;
pub(crate) mod text;
pub(crate) mod workbook;

use std::io;
use std::path::Path;

use holdfast_node_process::bounded_file;

use self::limits::{MAX_CELL_BYTES, MAX_SHEET_BYTES};
use self::quotes::Quotes;

/// A row that is not empty.
#[derive(Debug, Default)]
pub(crate) struct Row<'a> {
    /// The line of the file on which it begins, or its number in a worksheet.
    pub(crate) line: u64,
    /// The cells, trimmed.
    pub(crate) cells: Vec<String>,
    /// Whether the row has text beyond [`MAX_COLUMNS`](limits::MAX_COLUMNS), which `cells` lacks.
    pub(crate) is_too_wide: bool,
    /// The row's raw text. `None` in a workbook.
    pub(crate) written: Option<Written<'a>>,
    /// The cells of a worksheet whose value may not be what somebody entered, by column.
    pub(crate) doubts: Vec<(usize, Doubt)>,
}

/// A row in a text file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Written<'a> {
    /// The raw text, including the line feed.
    pub(crate) text: &'a str,
    pub(crate) separator: u8,
    /// The most suspicious quoting among the row's cells.
    quotes: Quotes,
}

/// What is suspect about the value of a cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// A date, which may have been typed as a name or range: spreadsheets convert `3-12` and `MAR1`.
    Date,
    /// A number that is unsafe as a name: it has lost digits, or its display format adds characters.
    NumberAsName,
    /// The error of a formula.
    Error,
    /// A formula that no spreadsheet has calculated yet.
    Uncalculated,
}

impl Row<'_> {
    /// The text in `column`. Empty if the sheet has no such column, or the row ends before it.
    pub(crate) fn cell(&self, column: impl Into<Option<usize>>) -> &str {
        column.into().and_then(|column| self.cells.get(column)).map_or("", String::as_str)
    }

    /// Whether the cell was too long and has been truncated. [`kept`] marks such a cell with a final NUL.
    pub(crate) fn is_cut(&self, column: usize) -> bool {
        self.cell(column).ends_with('\0')
    }

    pub(crate) fn doubt(&self, column: usize) -> Option<Doubt> {
        self.doubts.iter().find(|(of, _)| *of == column).map(|(_, doubt)| *doubt)
    }

    fn is_empty(&self) -> bool {
        !self.is_too_wide && self.cells.iter().all(String::is_empty)
    }
}

/// Reads a whole file, or standard input for `-`.
pub(crate) fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    let read = if path == Path::new("-") {
        bounded_file::read_from(io::stdin(), MAX_SHEET_BYTES)
    } else {
        bounded_file::read(path, MAX_SHEET_BYTES)
    };
    read.map_err(|error| match error.kind() {
        io::ErrorKind::FileTooLarge => io::Error::other(format!("the file is larger than {} MiB: split it", MAX_SHEET_BYTES >> 20)),
        _ => error,
    })
}

/// Returns the text to store for a cell of `length` bytes that begins with `start`. If the cell was truncated, a NUL is appended, so that
/// the text cannot parse as a name or a number.
fn kept(start: &str, length: usize) -> String {
    [start, if length > MAX_CELL_BYTES { "\0" } else { "" }].concat()
}

/// Trims whitespace, including the zero-width characters that pasted text often has.
fn trimmed(cell: &str) -> &str {
    cell.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\u{200b}' | '\u{feff}'))
}
