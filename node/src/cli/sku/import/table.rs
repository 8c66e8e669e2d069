//! From the bytes of a file to rows of cells.

use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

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
    Ok((text.replace("\r\n", "\n").replace('\r', "\n"), encoding.name()))
}

/// The rows of a decoded text.
pub(super) fn rows(text: &str, separator: u8) -> impl Iterator<Item = Row> {
    let mut reader = csv::ReaderBuilder::new().has_headers(false).flexible(true).delimiter(separator).from_reader(text.as_bytes());
    let mut record = csv::StringRecord::new();
    let all = std::iter::from_fn(move || {
        let start = reader.position().clone();
        // A flexible reader of valid text in memory has no errors.
        reader.read_record(&mut record).ok().filter(|has_read| *has_read)?;
        let raw = text.get(usize::try_from(start.byte()).ok()?..usize::try_from(reader.position().byte()).ok()?)?;
        let empty_lines = raw.len() - raw.trim_start_matches('\n').len();
        Some(Row {
            line: start.line() + empty_lines as u64,
            cells: record.iter().map(|cell| trimmed(cell).to_owned()).collect(),
            has_open_quote: raw.trim_matches('\n').contains('\n') && raw.matches('"').count() % 2 == 1,
        })
    });
    all.filter(|row| row.cells.iter().any(|cell| !cell.is_empty()))
}

/// Pasted text brings invisible spaces along. After a blank, as in `a, "b"`, the reader takes quotation marks for text.
fn trimmed(cell: &str) -> &str {
    let bare = cell.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\u{200b}' | '\u{feff}'));
    let unquoted = bare.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    unquoted.filter(|_| cell.starts_with(' ')).unwrap_or(bare)
}
