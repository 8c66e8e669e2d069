//! From the bytes of a file to rows of cells.

use csv_core::ReadFieldResult;
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

use super::limits::{MAX_CELL_BYTES, MAX_COLUMNS};

/// What spreadsheets put between cells.
pub(super) const SEPARATORS: [u8; 4] = [b',', b';', b'\t', b'|'];

/// A row that is not empty.
#[derive(Debug)]
pub(super) struct Row {
    /// The line of the file on which it begins.
    pub(super) line: u64,
    /// Without blanks around them.
    pub(super) cells: Vec<String>,
    /// A quotation mark is not closed, so one cell has swallowed the following lines.
    pub(super) has_open_quote: bool,
    /// It has text beyond [`MAX_COLUMNS`], which `cells` lacks.
    pub(super) is_too_wide: bool,
}

impl Row {
    /// Empty if the sheet has no such column, or the row ends before it.
    pub(super) fn cell(&self, column: impl Into<Option<usize>>) -> &str {
        column.into().and_then(|column| self.cells.get(column)).map_or("", String::as_str)
    }
}

/// The text, with `\n` at the end of each line, and the name of its encoding. A byte-order mark decides; else UTF-8, else Windows-1252.
pub(super) fn decode(bytes: &[u8]) -> Result<(String, &'static str), String> {
    if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xd0\xcf\x11\xe0") {
        return Err("this is a workbook or a ZIP archive: open it, and save the sheet as \"CSV UTF-8\"".into());
    }
    let assumed: &Encoding = if str::from_utf8(bytes).is_ok() { UTF_8 } else { WINDOWS_1252 };
    let (text, encoding, is_damaged) = assumed.decode(bytes);
    if is_damaged || text.contains('\0') {
        return Err("this is not text in a known encoding: save the sheet as \"CSV UTF-8\"".into());
    }
    Ok((with_line_feeds(text.into_owned()), encoding.name()))
}

/// Replaces `\r\n` and `\r` by `\n`, without a copy.
fn with_line_feeds(text: String) -> String {
    if !text.contains('\r') {
        return text;
    }
    let (mut bytes, mut follows_return) = (text.into_bytes(), false);
    bytes.retain_mut(|byte| {
        let is_second = std::mem::replace(&mut follows_return, *byte == b'\r') && *byte == b'\n';
        if follows_return {
            *byte = b'\n';
        }
        !is_second
    });
    // Only ASCII has changed.
    String::from_utf8(bytes).unwrap_or_default()
}

/// The rows of a decoded text.
pub(super) fn rows(text: &str, separator: u8) -> impl Iterator<Item = Row> {
    let parser = csv_core::ReaderBuilder::new().delimiter(separator).build();
    let mut reader = Reader { parser, text, at: 0, buffer: vec![0; 2 * MAX_CELL_BYTES] };
    std::iter::from_fn(move || reader.row()).filter(|row| row.is_too_wide || row.cells.iter().any(|cell| !cell.is_empty()))
}

/// Reads cell by cell. A reader of whole rows takes memory for each separator.
struct Reader<'a> {
    parser: csv_core::Reader,
    text: &'a str,
    at: usize,
    /// The first half takes the start of a cell, the second what is dropped.
    buffer: Vec<u8>,
}

impl Reader<'_> {
    fn row(&mut self) -> Option<Row> {
        let (start, line) = (self.at, self.parser.line());
        let (mut cells, mut is_too_wide) = (Vec::new(), false);
        loop {
            let (cell, is_last) = self.cell()?;
            if cells.len() < MAX_COLUMNS {
                cells.push(cell);
            } else {
                is_too_wide |= !cell.is_empty();
            }
            if is_last {
                break;
            }
        }
        let raw = self.text.get(start..self.at)?;
        let empty_lines = raw.len() - raw.trim_start_matches('\n').len();
        let has_open_quote = raw.trim_matches('\n').contains('\n') && raw.matches('"').count() % 2 == 1;
        Some(Row { line: line + empty_lines as u64, cells, has_open_quote, is_too_wide })
    }

    /// The next cell, and whether it ends its row. A cell that was cut ends with a NUL, so that it is no name and no number.
    fn cell(&mut self) -> Option<(String, bool)> {
        let mut length = 0;
        let is_last = loop {
            let room = &mut self.buffer[length.min(MAX_CELL_BYTES)..];
            let (result, read, written) = self.parser.read_field(&self.text.as_bytes()[self.at..], room);
            (self.at, length) = (self.at + read, length + written);
            match result {
                ReadFieldResult::Field { record_end } => break record_end,
                ReadFieldResult::End => return None,
                // The next turn has no input, which tells the parser that the text has ended.
                ReadFieldResult::InputEmpty | ReadFieldResult::OutputFull => {}
            }
        };
        let cell = String::from_utf8_lossy(&self.buffer[..length.min(MAX_CELL_BYTES)]);
        Some(([trimmed(&cell), if length > MAX_CELL_BYTES { "\0" } else { "" }].concat(), is_last))
    }
}

/// Pasted text brings invisible spaces along. After a blank, as in `a, "b"`, the reader takes quotation marks for text.
fn trimmed(cell: &str) -> &str {
    let bare = cell.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\u{200b}' | '\u{feff}'));
    let unquoted = bare.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    unquoted.filter(|_| cell.starts_with(' ')).unwrap_or(bare)
}
