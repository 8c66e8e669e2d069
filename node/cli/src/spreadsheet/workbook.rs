//! Writes rows into an `.xlsx` file. Unlike in CSV, a cell can be marked as text, so Excel keeps the zeros of `00123` and does not run
//! `=1+1` as a formula.

use std::fs::File;
use std::io::{self, Read as _, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use rust_xlsxwriter::{DocProperties, Format, XlsxError};
use zip::ZipArchive;

use super::Cell;
use crate::limits::{EXPORT_START_BYTES, MAX_WORKSHEET_ROWS};

const DAY_MS: f64 = 86_400_000.0;
/// 1970-01-01 in Excel's count of days.
const EPOCH_DAYS: f64 = 25_569.0;
/// The width of each column in characters. An order id or a time fits.
const COLUMN_WIDTH: u8 = 29;

/// A workbook that is being written. Its rows are buffered in temporary files. When a worksheet is full, a new one is begun.
pub(super) struct Workbook {
    book: rust_xlsxwriter::Workbook,
    headings: Vec<String>,
    /// The last row that is written on the last worksheet. The header is row 0.
    last_row: u32,
    rows_per_worksheet: u32,
    /// The cell format "text", so that a value stays text even when somebody edits it.
    text: Format,
    time: Format,
}

impl Workbook {
    /// Creates a workbook that keeps its temporary files in `folder`, because the system's temporary folder may be in memory.
    pub(super) fn new(headings: &[impl AsRef<str>], folder: &Path) -> io::Result<Self> {
        let mut workbook = Self {
            book: rust_xlsxwriter::Workbook::new(),
            headings: headings.iter().map(|heading| heading.as_ref().to_owned()).collect(),
            last_row: 0,
            rows_per_worksheet: MAX_WORKSHEET_ROWS,
            text: Format::new().set_num_format("@"),
            time: Format::new().set_num_format("yyyy-mm-dd hh:mm:ss.000 \"UTC\""),
        };
        workbook.book.set_properties(&DocProperties::new().set_author(author(headings[0].as_ref())));
        without_panic(|| {
            workbook.book.set_tempdir(folder)?;
            workbook.add_worksheet()
        })?;
        Ok(workbook)
    }

    #[cfg(test)]
    pub(super) fn with_rows_per_worksheet(self, rows_per_worksheet: u32) -> Self {
        Self { rows_per_worksheet, ..self }
    }

    pub(super) fn row(&mut self, cells: &[Cell<'_>]) -> io::Result<()> {
        without_panic(|| {
            if self.last_row + 1 == self.rows_per_worksheet {
                self.add_worksheet()?;
            }
            self.last_row += 1;
            let last = self.book.worksheets_mut().len() - 1;
            let (sheet, row) = (self.book.worksheet_from_index(last)?, self.last_row);
            for (column, cell) in (0..).zip(cells) {
                match cell {
                    Cell::Text(text) => sheet.write_string_with_format(row, column, &**text, &self.text)?,
                    Cell::Number(number) => sheet.write_number(row, column, *number as f64)?,
                    Cell::Time(time) => sheet.write_number_with_format(row, column, EPOCH_DAYS + time.0 as f64 / DAY_MS, &self.time)?,
                    Cell::Empty => continue,
                };
            }
            Ok(())
        })
    }

    pub(super) fn save(&mut self, mut out: impl Write + Send) -> io::Result<()> {
        without_panic(|| self.book.save_to_writer(&mut out))?;
        out.flush()
    }

    fn add_worksheet(&mut self) -> Result<(), XlsxError> {
        let sheet = self.book.add_worksheet_with_constant_memory()?;
        sheet.set_freeze_panes(1, 0)?;
        for (column, heading) in (0..).zip(&self.headings) {
            sheet.set_column_width(column, COLUMN_WIDTH)?.write_string_with_format(0, column, heading, &Format::new().set_bold())?;
        }
        self.last_row = 0;
        Ok(())
    }
}

/// Turns a panic into an error: the library panics if it cannot write a temporary file.
fn without_panic(work: impl FnOnce() -> Result<(), XlsxError>) -> io::Result<()> {
    let outcome = catch_unwind(AssertUnwindSafe(work)).map_err(|_| io::Error::other("a temporary file beside it could not be written"))?;
    outcome.map_err(io::Error::other)
}

fn author(first_heading: &str) -> String {
    format!("Holdfast {first_heading} export")
}

/// Whether `path` is an unedited workbook that Holdfast exported with `first_heading` as its first column. This checks the property "last
/// modified by", which a spreadsheet program overwrites when it saves the file.
pub(super) fn is_export(path: &Path, first_heading: &str) -> bool {
    let properties = || -> io::Result<String> {
        let mut text = String::new();
        ZipArchive::new(File::open(path)?)?.by_name("docProps/core.xml")?.take(EXPORT_START_BYTES).read_to_string(&mut text)?;
        Ok(text)
    };
    properties().is_ok_and(|text| text.contains(&format!("<cp:lastModifiedBy>{}<", author(first_heading))))
}
