//! Reads the rows of an `.xlsx` file, cell by cell. Loading a whole worksheet at once would use memory for every empty cell too.

use std::collections::HashSet;
use std::io::Cursor;

use calamine::{DataRef, Reader as _, SheetType, SheetVisible, Xlsx, XlsxCellReader};
use thiserror::Error;

use super::archive::{self, damaged};
use super::cells::{is_digits, shown, shown_list};
use super::limits::{MAX_ARCHIVE_PARTS, MAX_CELL_BYTES, MAX_COLUMNS, MAX_SHEET_ROWS, MAX_UNPACKED_BYTES, MAX_WORKSHEETS};
use super::{Doubt, Row, hidden, kept, trimmed};

/// Numbers of this size or larger are rounded, because a spreadsheet keeps only 15 digits.
const FIRST_ROUNDED: f64 = 1e15;

const OLD_START: &[u8] = b"\xd0\xcf\x11\xe0";
const ZIP_START: &[u8] = b"PK\x03\x04";

/// Row and column, from 0.
type Position = (u32, u32);

/// Why a workbook cannot be read.
#[derive(Debug, Error)]
pub(crate) enum WorkbookError {
    #[error("this is an .xls workbook, or one with a password: save the sheet as .xlsx or as \"CSV UTF-8\"")]
    OldFormat,
    #[error("the workbook has more than {MAX_WORKSHEETS} sheets: choose one with --sheet")]
    TooManySheets,
    #[error("there is no sheet {}. The sheets are {}", shown(.wanted), shown_list(.names, "; "))]
    NoSuchSheet { wanted: String, names: Vec<String> },
    #[error("its formulas have no results yet: open the workbook in a spreadsheet, and save it")]
    Uncalculated,
    #[error("this is a ZIP archive, but no .xlsx workbook: unpack it, or save the sheet as .xlsx or as \"CSV UTF-8\"")]
    OtherArchive,
    #[error("the workbook has more than {MAX_ARCHIVE_PARTS} parts: copy the sheet into a new one")]
    TooManyParts,
    #[error("the workbook has too many styles or names: copy the values into a new one")]
    TooManyStyles,
    #[error("the workbook unpacks to more than {} MiB: split it", MAX_UNPACKED_BYTES >> 20)]
    TooLarge,
    #[error("the workbook cannot be read, {}: save it again as .xlsx or as \"CSV UTF-8\"", shown(.cause))]
    Damaged { cause: String },
}

pub(crate) struct Workbook<'a> {
    bytes: &'a [u8],
    book: Xlsx<Cursor<&'a [u8]>>,
    is_uncalculated: bool,
}

impl<'a> Workbook<'a> {
    /// Whether these first four bytes of a file are those of a workbook.
    pub(crate) fn may_begin_with(start: &[u8]) -> bool {
        [OLD_START, ZIP_START].contains(&start)
    }

    /// Checks a workbook's size and opens it. `None` for a file that is not a workbook.
    pub(crate) fn open(bytes: &'a [u8]) -> Result<Option<Self>, WorkbookError> {
        if bytes.starts_with(OLD_START) {
            return Err(WorkbookError::OldFormat);
        }
        if !bytes.starts_with(ZIP_START) {
            return Ok(None);
        }
        let is_uncalculated = archive::survey(bytes)?.is_uncalculated;
        Ok(Some(Self { bytes, book: Xlsx::new(Cursor::new(bytes)).map_err(damaged)?, is_uncalculated }))
    }

    /// The name of the `wanted` worksheet, or the names of all that are not hidden.
    pub(crate) fn worksheets(&self, wanted: Option<&str>) -> Result<Vec<String>, WorkbookError> {
        let all = || self.book.sheets_metadata().iter().filter(|sheet| sheet.typ == SheetType::WorkSheet);
        let Some(wanted) = wanted else {
            let visible: Vec<String> =
                all().filter(|sheet| sheet.visible == SheetVisible::Visible).map(|sheet| sheet.name.clone()).collect();
            return if visible.len() > MAX_WORKSHEETS { Err(WorkbookError::TooManySheets) } else { Ok(visible) };
        };
        let names: Vec<String> = all().map(|sheet| sheet.name.clone()).collect();
        match names.iter().find(|name| name.trim().to_lowercase() == wanted.trim().to_lowercase()) {
            Some(name) => Ok(vec![name.clone()]),
            None => Err(WorkbookError::NoSuchSheet { wanted: wanted.to_owned(), names }),
        }
    }

    /// Iterates over the rows of a worksheet, including hidden ones. The iterator ends after its first error.
    pub(crate) fn rows(
        &mut self,
        worksheet: &str,
    ) -> Result<impl Iterator<Item = Result<Row<'static>, WorkbookError>> + use<'_, 'a>, WorkbookError> {
        let uncalculated = if self.is_uncalculated { self.formulas_without_result(worksheet)? } else { HashSet::new() };
        let cells = self.book.worksheet_cells_reader(worksheet).map_err(damaged)?;
        let mut reader = Reader { cells, uncalculated, row: Row::default(), last: None, bytes: 0, has_ended: false };
        Ok(std::iter::from_fn(move || reader.row().inspect_err(|_| reader.has_ended = true).transpose()))
    }

    /// The numbers of the rows that a spreadsheet does not show.
    pub(crate) fn hidden_rows(&self, worksheet: &str) -> HashSet<u64> {
        hidden::rows(self.bytes, worksheet).unwrap_or_default()
    }

    /// Finds formulas that may never have been calculated. Libraries write 0 or nothing as their result.
    fn formulas_without_result(&mut self, worksheet: &str) -> Result<HashSet<Position>, WorkbookError> {
        let (mut cells, mut found) = (self.book.worksheet_cells_reader(worksheet).map_err(damaged)?, HashSet::new());
        while let Some(cell) = cells.next_cell_with_formula_metadata().map_err(damaged)? {
            if cell.formula.is_some() && [DataRef::Empty, DataRef::Float(0.0)].contains(&cell.value) {
                found.insert(cell.pos);
            }
            if found.len() > MAX_SHEET_ROWS {
                return Err(WorkbookError::Uncalculated);
            }
        }
        Ok(found)
    }
}

struct Reader<'a, 'b> {
    cells: XlsxCellReader<'b, Cursor<&'a [u8]>>,
    uncalculated: HashSet<Position>,
    /// The row that is being assembled. It contains the cell that was read most recently, whose position is `last`.
    row: Row<'static>,
    last: Option<Position>,
    /// How many bytes the rows read so far would take as CSV. This is limited, because a small workbook can expand hugely: many cells can
    /// refer to one long string, and empty cells take no space in the file.
    bytes: u64,
    has_ended: bool,
}

impl Reader<'_, '_> {
    /// Reads the next non-empty row, or `None` at the end. A row is known to be complete only when a cell of a later row is read.
    fn row(&mut self) -> Result<Option<Row<'static>>, WorkbookError> {
        while !self.has_ended {
            let Some((cell, style)) = self.cells.next_cell_with_style_id().map_err(damaged)? else {
                self.has_ended = true;
                return Ok(Some(std::mem::take(&mut self.row)).filter(|row| !row.is_empty()));
            };
            let position = cell.get_position();
            if self.last.replace(position).is_some_and(|last| last >= position) {
                return Err(damaged("its cells are out of order"));
            }
            let line = u64::from(position.0) + 1;
            let complete = (line != self.row.line).then(|| std::mem::replace(&mut self.row, Row { line, ..Row::default() }));
            let format = self.cells.styles().get(style).and_then(|style| style.number_format.as_ref());
            let (text, doubt) = if self.uncalculated.contains(&position) {
                ("=…".into(), Some(Doubt::Uncalculated))
            } else {
                value(cell.get_value(), format.map_or("General", |format| &format.format_code))
            };
            self.put(position.1 as usize, text, doubt)?;
            if let Some(row) = complete.filter(|row| !row.is_empty()) {
                return Ok(Some(row));
            }
        }
        Ok(None)
    }

    fn put(&mut self, column: usize, text: String, doubt: Option<Doubt>) -> Result<(), WorkbookError> {
        if text.is_empty() {
            return Ok(());
        }
        if column >= MAX_COLUMNS {
            self.row.is_too_wide = true;
            return Ok(());
        }
        self.bytes += (column - self.row.cells.len() + text.len()) as u64;
        if self.bytes > MAX_UNPACKED_BYTES {
            return Err(WorkbookError::TooLarge);
        }
        self.row.cells.resize(column, String::new());
        self.row.cells.push(text);
        self.row.doubts.extend(doubt.map(|doubt| (column, doubt)));
        Ok(())
    }
}

/// Converts a cell to text, using its number `format`. Also returns a `Doubt` if the text may differ from what was entered.
fn value(value: &DataRef<'_>, format: &str) -> (String, Option<Doubt>) {
    let text = |text: &str| kept(trimmed(&text[..text.floor_char_boundary(MAX_CELL_BYTES)]), text.len());
    match value {
        DataRef::Empty => (String::new(), None),
        DataRef::String(string) => (text(string), None),
        DataRef::SharedString(string) => (text(string), None),
        DataRef::Bool(is_true) => (is_true.to_string().to_uppercase(), None),
        DataRef::Int(int) => number(*int as f64, format),
        DataRef::Float(float) => number(*float, format),
        DataRef::DateTime(time) => {
            let (year, month, day, hour, minute, second, milli) = time.to_ymd_hms_milli();
            let fraction = if milli == 0 { String::new() } else { format!(".{milli:03}") };
            (format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}{fraction}"), Some(Doubt::Date))
        }
        DataRef::DateTimeIso(time) | DataRef::DurationIso(time) => (text(time), Some(Doubt::Date)),
        DataRef::Error(error) => (text(&error.to_string()), Some(Doubt::Error)),
    }
}

fn number(number: f64, format: &str) -> (String, Option<Doubt>) {
    // Round to 15 digits, as a spreadsheet does: 1.1 × 100 is 110, not 110.00000000000001.
    let number = format!("{number:.14e}").parse().unwrap_or(number);
    let digits = number.to_string();
    if number.abs() >= FIRST_ROUNDED || !digits.trim_start_matches('-').bytes().all(|digit| digit.is_ascii_digit()) {
        // Write 1.234 as `1.2340`, so that the point is not later taken for a thousands separator.
        let has_three_decimals = digits.split_once('.').is_some_and(|(_, decimals)| decimals.len() == 3);
        return (if has_three_decimals { digits + "0" } else { digits }, Some(Doubt::NumberAsName));
    }
    // Apply a format such as `00000`, which people use to keep the leading zeros of 00417.
    if is_digits(&digits) && format.len() <= 32 && format.bytes().all(|sign| sign == b'0') {
        return (format!("{digits:0>width$}", width = format.len()), None);
    }
    let shows_digits_only = format.eq_ignore_ascii_case("General") || matches!(format, "@" | "#" | "0.00" | "#,##0" | "0.00E+00");
    (digits, (!shows_digits_only).then_some(Doubt::NumberAsName))
}
