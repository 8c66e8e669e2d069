//! Splits a decoded text into rows of cells.

use csv_core::ReadFieldResult;

use super::limits::{MAX_CELL_BYTES, MAX_COLUMNS};
use super::quotes::Quotes;
use super::{Row, Written, kept, trimmed};

/// What spreadsheets put between cells.
pub(crate) const SEPARATORS: [u8; 4] = *b",;\t|";

/// The rows of a decoded text.
pub(crate) fn rows(text: &str, separator: u8) -> impl Iterator<Item = Row<'_>> {
    all_rows(text, separator).filter(|row| !row.is_empty())
}

/// Like [`rows`], but includes rows whose cells are all empty.
pub(super) fn all_rows(text: &str, separator: u8) -> impl Iterator<Item = Row<'_>> {
    let parser = csv_core::ReaderBuilder::new().delimiter(separator).build();
    let mut reader = Reader { parser, text, separator, at: 0, buffer: vec![0; 2 * MAX_CELL_BYTES] };
    std::iter::from_fn(move || reader.row())
}

/// Reads CSV cell by cell. Reading whole rows would let a line of separators use unbounded memory.
struct Reader<'a> {
    parser: csv_core::Reader,
    text: &'a str,
    separator: u8,
    at: usize,
    /// The parser's output for one cell. The first half holds the bytes that are kept. The rest of an overlong cell goes into the second
    /// half, and is discarded.
    buffer: Vec<u8>,
}

impl<'a> Reader<'a> {
    fn row(&mut self) -> Option<Row<'a>> {
        let (start, line) = (self.at, self.parser.line());
        let (mut cells, mut is_too_wide, mut quotes) = (Vec::new(), false, Quotes::Sound);
        loop {
            let cell_start = self.at;
            let (cell, is_last) = self.cell()?;
            quotes = quotes.max(Quotes::of(self.text.get(cell_start..self.at)?, self.separator.into()));
            if cells.len() < MAX_COLUMNS {
                cells.push(cell);
            } else {
                is_too_wide |= !cell.is_empty();
            }
            if is_last {
                break;
            }
        }
        let text = self.text.get(start..self.at)?.trim_start_matches('\n');
        let empty_lines = self.at - start - text.len();
        let written = Some(Written { text, separator: self.separator, quotes });
        Some(Row { line: line + empty_lines as u64, cells, is_too_wide, written, doubts: Vec::new() })
    }

    /// The next cell, and whether it ends its row.
    fn cell(&mut self) -> Option<(String, bool)> {
        let mut length = 0;
        let is_last = loop {
            let room = &mut self.buffer[length.min(MAX_CELL_BYTES)..];
            let (result, read, written) = self.parser.read_field(&self.text.as_bytes()[self.at..], room);
            (self.at, length) = (self.at + read, length + written);
            match result {
                ReadFieldResult::Field { record_end } => break record_end,
                ReadFieldResult::End => return None,
                // The cell is not complete, so call the parser again. If the text is used up, the empty input tells it to end the cell.
                ReadFieldResult::InputEmpty | ReadFieldResult::OutputFull => {}
            }
        };
        let cell = String::from_utf8_lossy(&self.buffer[..length.min(MAX_CELL_BYTES)]);
        Some((kept(unquoted(&cell), length), is_last))
    }
}

/// Trims a cell, and removes quotation marks that the parser has kept because a space precedes them, as in `a, "b"`.
fn unquoted(cell: &str) -> &str {
    let bare = trimmed(cell);
    let inside = bare.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    inside.filter(|_| cell.starts_with(' ')).unwrap_or(bare)
}
