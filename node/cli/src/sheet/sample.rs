//! The first rows of a file, uninterpreted. If the file is refused, the console uses them to let the user choose columns and sheets.

use encoding_rs::Encoding;
use holdfast_api::FileOutline;

use super::limits::{HEADER_WITHIN_ROWS, MAX_OUTLINE_CHARS, MAX_OUTLINE_ENTRIES};
use super::workbook::Workbook;
use super::{Row, encoding, text};

/// The candidate separators in order of preference. The comma is last, because it most often occurs inside a cell.
const SEPARATORS: [u8; 4] = *b"\t;|,";

#[derive(Default)]
pub(crate) struct Sample {
    sheets: Vec<String>,
    pub(crate) rows: Vec<Row<'static>>,
}

impl Sample {
    /// Reads the first rows. The sample is empty for JSON and for unreadable files.
    pub(crate) fn of(bytes: &[u8], encoding: Option<&'static Encoding>, sheet: Option<&str>) -> Self {
        match Workbook::open(bytes) {
            Ok(Some(mut workbook)) => {
                let wanted = workbook.worksheets(sheet).unwrap_or_default().into_iter().next().unwrap_or_default();
                let rows = workbook.rows(&wanted).into_iter().flatten().map_while(Result::ok).take(HEADER_WITHIN_ROWS).collect();
                Self { rows, sheets: workbook.worksheets(None).unwrap_or_default() }
            }
            Ok(None) => {
                let decoded = encoding::decode(bytes, encoding).map(|decoded| decoded.text);
                let text = decoded.ok().filter(|text| !text.trim_start().starts_with('{')).unwrap_or_default();
                let rows = text::rows(&text, separator(&text)).take(HEADER_WITHIN_ROWS);
                Self { rows: rows.map(|row| Row { line: row.line, cells: row.cells, ..Row::default() }).collect(), sheets: Vec::new() }
            }
            Err(_) => Self::default(),
        }
    }

    /// The headings, example cells and sheet names for the console. `header` is the index of the header row, if there is one.
    pub(crate) fn outline(&self, header: Option<usize>) -> FileOutline {
        let cells = |at: usize| self.rows.get(at).into_iter().flat_map(|row| &row.cells);
        let mut outline = FileOutline::default();
        outline.examples = bounded(cells(header.map_or(0, |header| header + 1)));
        outline.headings = header.map_or_else(|| numbered(outline.examples.len()), |header| bounded(cells(header)));
        outline.sheets = bounded(self.sheets.iter());
        outline
    }
}

pub(crate) fn bounded<'a>(texts: impl Iterator<Item = &'a String>) -> Vec<String> {
    texts.take(MAX_OUTLINE_ENTRIES).map(|text| text.chars().take(MAX_OUTLINE_CHARS).collect()).collect()
}

/// The names of columns that have no headings.
pub(crate) fn numbered(count: usize) -> Vec<String> {
    (1..=count).map(|number| format!("Column {number}")).collect()
}

/// Guesses the cell separator: tries each candidate on the first rows, and takes the one that splits the most rows into several cells.
pub(crate) fn separator(text: &str) -> u8 {
    let split = |separator: &u8| text::rows(text, *separator).take(HEADER_WITHIN_ROWS).filter(|row| row.cells.len() > 1).count();
    SEPARATORS.into_iter().rev().max_by_key(split).unwrap_or(b',')
}
