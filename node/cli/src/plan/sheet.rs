//! Reads a sheet of seats. Each line has either one row of seats, with the best rows first, or a single seat. No line that names a row or
//! seats is dropped silently.

use std::fmt::Display;

use thiserror::Error;

use super::header::{CATEGORY, FIRST, Header, LAST, ROW, Reading, SEATS, STATUS, STEP, ZONE};
use super::limits::MAX_FAULTS;
use super::list::SeatList;
use super::merged::{Merged, NotMerged};
use super::venue::{Draft, Fault, FileLocation, NO_CATEGORY, OFF_SALE, Seat, plain};
use super::{doubts, names, ranges, status, unread};
use crate::output::word;
use crate::sheet::cells::{FORMULA_ERRORS, shown};
use crate::sheet::encoding::Decoded;
use crate::sheet::header::Mismatch;
use crate::sheet::limits::MAX_SHEET_ROWS;
use crate::sheet::quotes::QuotesError;
use crate::sheet::table::{TableError, header_in_text, header_in_workbook};
use crate::sheet::text;
use crate::sheet::workbook::{Workbook, WorkbookError};
use crate::sheet::{Doubt, Row};

/// The columns whose cells may be merged.
const NAMES: [(usize, &str); 3] = [(ROW, "row"), (ZONE, "zone"), (CATEGORY, "category")];

/// Why a line of a sheet is refused.
#[derive(Debug, Error)]
enum SheetRowError {
    #[error(transparent)]
    Quotes(#[from] QuotesError),
    #[error(transparent)]
    Name(#[from] names::BadName),
    #[error(transparent)]
    Range(#[from] ranges::RangeError),
    #[error(transparent)]
    Doubt(#[from] doubts::DoubtError),
    #[error(transparent)]
    Status(#[from] status::EmptyStatus),
    #[error(transparent)]
    Merged(#[from] NotMerged),
    #[error(transparent)]
    Unread(#[from] unread::Contradiction),
    /// An error that already has its location, or concerns the whole file.
    #[error(transparent)]
    Located(#[from] Fault),
    #[error("{} is not one seat, as on the first line: give each seat a line, or each line a list", shown(.seats))]
    NotOneSeat { seats: String },
    #[error("the column {} says {}, but is not read, so these seats would go on sale: name it with --status-column", shown(.heading), shown(.cell))]
    UnreadStatus { heading: String, cell: String },
    #[error("the status {} is not known: add --on-sale {value}, --blocked {value} or --off-sale {value}", shown(.cell))]
    UnknownStatus { cell: String, value: String },
    #[error("{} is too long", shown(.cell))]
    TooLong { cell: String },
    #[error("the spreadsheet has made the date {} of a cell: write a range as 1..12", shown(.cell))]
    Date { cell: String },
    #[error("the formula {} has no result", shown(.cell))]
    NoResult { cell: String },
    #[error("{} is the error of a formula", shown(.cell))]
    Formula { cell: String },
    #[error("write the value in place of a ditto mark")]
    Ditto,
    #[error("format the number {} as text", shown(.cell))]
    Number { cell: String },
    #[error("more cells than headings: put a cell that contains {separator:?} in quotation marks")]
    TooManyCells { separator: char },
    #[error("{} looks like seats, but is in the next column: put a cell that contains {separator:?} in quotation marks", shown(.cell))]
    SplitSeats { cell: String, separator: char },
}

impl SheetRowError {
    fn at(self, location: FileLocation) -> Fault {
        match self {
            Self::Located(fault) => fault,
            error => location.fault(error),
        }
    }
}

/// Reads the lines under a header.
struct Reader<'a> {
    header: &'a Header,
    draft: &'a mut Draft,
    /// The state of merged cells in each column of [`NAMES`].
    merged: [Merged; 3],
    /// Whether each line is one seat. The first line with seats decides that.
    is_list: Option<bool>,
    list: SeatList,
}

pub(super) fn read_text(decoded: &Decoded, reading: Reading<'_>, draft: &mut Draft) -> Result<(), Vec<Fault>> {
    let rows = |separator: u8| text::rows(&decoded.text, separator);
    let found = header_in_text(&decoded.text, |row| Ok((row.written.map_or(b',', |it| it.separator), as_header(row, reading)?)));
    let (separator, header) = found.map_err(|_| of_file(reading.no_header()))?;
    let advice = if decoded.is_guessed { " That is a guess: --encoding confirms or corrects it." } else { "" };
    draft.notes.extend((!decoded.text.is_ascii()).then(|| format!("The file was read as {}.{advice}", decoded.encoding.name())));
    Reader::new(&header, draft).read(rows(separator).map(Ok))
}

pub(super) fn read_workbook(
    workbook: &mut Workbook<'_>,
    wanted: Option<&str>,
    reading: Reading<'_>,
    draft: &mut Draft,
) -> Result<(), Vec<Fault>> {
    let found = header_in_workbook(workbook, wanted, "rows and seats", |row| as_header(row, reading));
    let (name, header) =
        found.map_err(|error| if let TableError::Header(_) = error { of_file(reading.no_header()) } else { of_file(error) })?;
    let has_hidden_rows = !workbook.hidden_rows(&name).is_empty();
    draft.notes.extend(has_hidden_rows.then(|| "Hidden and filtered lines count like the others.".to_owned()));
    Reader::new(&header, draft).read(workbook.rows(&name).map_err(of_file)?)
}

fn as_header(row: Row<'_>, reading: Reading<'_>) -> Result<Header, Mismatch> {
    Header::find(std::iter::once(row), reading).ok_or(Mismatch { closeness: (0, 0), reason: String::new() })
}

/// Converts full-width characters, which East Asian keyboards produce, to ASCII.
fn narrow(text: &str) -> String {
    text.chars()
        .filter_map(|c| if ('！'..='～').contains(&c) { char::from_u32(u32::from(c) - u32::from('！') + u32::from('!')) } else { Some(c) })
        .collect()
}

fn of_file(reason: impl Display) -> Vec<Fault> {
    vec![reason.to_string().into()]
}

impl<'a> Reader<'a> {
    fn new(header: &'a Header, draft: &'a mut Draft) -> Self {
        Self { header, draft, merged: Default::default(), is_list: None, list: SeatList::default() }
    }

    fn read<'r>(mut self, rows: impl Iterator<Item = Result<Row<'r>, WorkbookError>>) -> Result<(), Vec<Fault>> {
        let header = self.header;
        self.draft.notes.extend(header.unread_columns().map_err(|reason| vec![FileLocation::Line(header.line).fault(reason)])?);
        self.draft.signs.has_coaches = header.has_coaches();
        let mut faults = Vec::new();
        for (number, row) in rows.enumerate() {
            let mut row = row.map_err(of_file)?;
            if number == MAX_SHEET_ROWS {
                return Err(of_file(format!("the sheet has more than {MAX_SHEET_ROWS} lines")));
            }
            let repeats_header = header.used().all(|column| row.cell(column).eq_ignore_ascii_case(&header.headings[column]));
            if row.line > header.line && !repeats_header {
                let numbers = [ROW, SEATS, FIRST, LAST, STEP].map(|part| header.columns[part].filter(|_| !self.draft.is_as_released));
                for (_, cell) in row.cells.iter_mut().enumerate().filter(|(column, _)| numbers.contains(&Some(*column))) {
                    *cell = narrow(cell);
                }
                faults.extend(self.read_line(&row).err().map(|error| error.at(FileLocation::Line(row.line))));
            }
            if faults.len() == MAX_FAULTS {
                break;
            }
        }
        if !faults.is_empty() {
            return Err(faults);
        }
        for (merged, (_, what)) in self.merged.iter().zip(NAMES) {
            let note = |line| format!("An empty {what}, as in line {line}, is read as a merged cell: it is that of the line above.");
            self.draft.notes.extend(merged.first_filled.map(note));
        }
        if self.is_list == Some(true) { self.list.finish(self.draft).map_err(|fault| vec![fault]) } else { Ok(()) }
    }

    fn read_line(&mut self, row: &Row<'_>) -> Result<(), SheetRowError> {
        let (header, location) = (self.header, FileLocation::Line(row.line));
        let is_line = |line: &str, separator| line.split(separator).count() >= header.headings.len();
        let mut notes = vec![row.check_quotes(header.used(), is_line)?];
        header.check_shape(row)?;
        if header.used().all(|column| row.cell(column).is_empty()) {
            return Ok(());
        }
        let seats = header.cell(row, SEATS);
        let is_list = !seats.is_empty() && *self.is_list.get_or_insert_with(|| header.may_list_seats() && ranges::is_seat(seats));
        let is_on_sale = self.draft.on_sale.iter().any(|status| plain(status) == plain(header.cell(row, STATUS)));
        let is_blocked = !is_on_sale && self.is_blocked(row)?;
        let is_sold = is_on_sale || (!is_blocked && self.is_sold(row)?);
        let is_blocked = is_blocked && !self.draft.blocked.is_left_out;
        let [name, zone, category] = self.names(row, is_list, is_sold || is_blocked)?;
        let names = ranges::rows(&name)?;
        notes.extend([doubts::zone(&zone)?, doubts::row(&names[0])?]);
        let (runs, note) = header.runs(row, is_list)?;
        notes.push(note);
        for (column, (heading, cell)) in header.headings.iter().zip(&row.cells).enumerate() {
            if is_sold && !cell.is_empty() && header.used().all(|used| used != column) {
                unread::check(heading, cell, &runs, names.len())?;
            }
        }
        if runs.concat().len() == 1 && self.draft.ends_with_lone_seat(&names::row_name(&zone, &names[0])?) {
            notes.push(Some("this seat is not beside that of the line before: write neighbours in one line".into()));
        }
        for note in notes.into_iter().flatten() {
            self.draft.note(format!("Line {}: {note}.", row.line));
        }
        for name in names {
            let name = names::row_name(&zone, &name)?;
            self.draft.signs.note_zone(&name, &zone);
            for run in &runs {
                let seats = run.iter().map(|seat| names::name("seat", seat).map(|name| Seat { name, at: None, location }));
                let seats: Vec<Seat> = seats.collect::<Result<_, _>>()?;
                self.draft.blocked.seats.extend(seats.iter().filter(|_| is_blocked).map(|seat| format!("{name}-{}", seat.name)));
                if is_list {
                    seats.into_iter().try_for_each(|seat| self.list.add(&name, &category, seat))?;
                } else {
                    self.draft.add(&name, &category, seats)?;
                }
            }
        }
        Ok(())
    }

    /// Whether the line's seats must be blocked, because their status is one such as "sold" or "reserved". Fails if such a status, or an
    /// unknown one, is in a column that the import does not use, because ignoring it would put the seats on sale.
    fn is_blocked(&mut self, row: &Row<'_>) -> Result<bool, SheetRowError> {
        let (header, cell) = (self.header, self.header.cell(row, STATUS));
        if self.draft.blocked.is_named(cell) {
            return Ok(true);
        }
        let is_left_out = self.draft.blocked.is_left_out;
        let may_be_unsold = |heading: &str, cell: &str| {
            (!is_left_out && status::is_kept(heading, cell)) || matches!(status::is_sold(heading, cell), Ok(None))
        };
        let mut cells = header.headings.iter().zip(&row.cells).filter(|_| header.columns[STATUS].is_none());
        if let Some((heading, cell)) = cells.find(|(heading, cell)| status::is_heading(heading) && may_be_unsold(heading, cell)) {
            return Err(SheetRowError::UnreadStatus { heading: heading.clone(), cell: cell.clone() });
        }
        if is_left_out || self.draft.match_off_sale(cell) {
            return Ok(false);
        }
        // A seat without a category belongs to no plan, so it cannot be blocked.
        let has_category = header.columns[CATEGORY].is_none() || !header.cell(row, CATEGORY).is_empty() || self.merged[2].would_fill();
        Ok(has_category && status::is_kept(header.heading(STATUS), cell))
    }

    fn is_sold(&mut self, row: &Row<'_>) -> Result<bool, SheetRowError> {
        let cell = self.header.cell(row, STATUS);
        if self.draft.match_off_sale(cell) {
            return Ok(false);
        }
        let is_kept = !self.draft.blocked.is_left_out && status::is_kept(self.header.heading(STATUS), cell);
        let is_sold = if is_kept { Some(false) } else { status::is_sold(self.header.heading(STATUS), cell)? };
        if is_sold == Some(false) && !is_kept && !unread::is_gone(cell) {
            self.draft.blocked.other_status.get_or_insert_with(|| cell.to_owned());
        }
        is_sold.ok_or_else(|| SheetRowError::UnknownStatus { cell: cell.to_owned(), value: word(cell).to_string() })
    }

    /// The line's row, zone and category. The zone is empty if the sheet has no such column.
    fn names(&mut self, row: &Row<'_>, is_list: bool, is_sold: bool) -> Result<[String; 3], SheetRowError> {
        let (header, mut names) = (self.header, ["", "", NO_CATEGORY].map(String::from));
        for ((name, merged), (part, what)) in names.iter_mut().zip(&mut self.merged).zip(NAMES) {
            let cell = header.cell(row, part);
            if header.columns[part].is_none() || (part == CATEGORY && !is_sold && cell.is_empty()) {
                continue;
            }
            let text = if header.is_full && (part != ROW || is_list) { merged.fill(what, cell, row.line)? } else { cell.to_owned() };
            // The row's name is validated later, because it may be a range.
            *name = if part == ROW { text } else { self.draft.spelled(what, names::name(what, &text)?) };
        }
        if !is_sold {
            // If `--off-sale` names this category, mark it as found. Otherwise that value could be reported as a typo.
            self.draft.match_off_sale(&names[2]);
            OFF_SALE.clone_into(&mut names[2]);
        }
        Ok(names)
    }
}

impl Header {
    /// A cell's text, without the `.0` that some programs append to whole numbers.
    fn cell<'r>(&self, row: &'r Row<'_>, part: usize) -> &'r str {
        let cell = row.cell(self.columns[part]);
        doubts::whole_number(cell).filter(|_| self.is_full && part != CATEGORY).unwrap_or(cell)
    }

    /// Parses a line's seats into runs of adjacent seats. Also returns a note for the user if the cell may mean something else.
    fn runs(&self, row: &Row<'_>, is_list: bool) -> Result<(Vec<Vec<String>>, Option<String>), SheetRowError> {
        let [seats, first, last, step] = [SEATS, FIRST, LAST, STEP].map(|part| self.cell(row, part));
        if is_list {
            let other = || SheetRowError::NotOneSeat { seats: seats.to_owned() };
            return if ranges::is_seat(seats) { Ok((vec![vec![seats.to_owned()]], None)) } else { Err(other()) };
        }
        let seats = if self.columns[SEATS].is_some() { seats.to_owned() } else { ranges::between(first, last)? };
        Ok((ranges::stepped(&seats, step)?, doubts::seats(&seats)?))
    }

    /// Refuses a line whose cells may have slipped into the wrong columns, or were altered by a spreadsheet.
    fn check_shape(&self, row: &Row<'_>) -> Result<(), SheetRowError> {
        for column in self.used() {
            let cell = row.cell(column);
            match row.doubt(column) {
                _ if row.is_cut(column) => return Err(SheetRowError::TooLong { cell: cell.to_owned() }),
                Some(Doubt::Date) => return Err(SheetRowError::Date { cell: cell.to_owned() }),
                Some(Doubt::Error | Doubt::Uncalculated) => return Err(SheetRowError::NoResult { cell: cell.to_owned() }),
                _ if FORMULA_ERRORS.contains(&cell) => return Err(SheetRowError::Formula { cell: cell.to_owned() }),
                _ if ["\"", "''", "〃", "”", "ditto"].contains(&cell) => {
                    return Err(SheetRowError::Ditto);
                }
                Some(Doubt::NumberAsName) if !self.columns[CATEGORY..].contains(&Some(column)) => {
                    return Err(SheetRowError::Number { cell: cell.to_owned() });
                }
                _ => {}
            }
        }
        let Some(written) = row.written else { return Ok(()) };
        let behind_seats = row.cell(self.columns[SEATS].map(|seats| seats + 1).filter(|next| Some(*next) != self.columns[ROW]));
        let is_split = behind_seats.contains(['-', '.']) && ranges::seats(behind_seats).is_ok();
        let separator = char::from(written.separator);
        if row.is_too_wide || row.cells.iter().skip(self.headings.len()).any(|cell| !cell.is_empty()) {
            return Err(SheetRowError::TooManyCells { separator });
        }
        if is_split {
            return Err(SheetRowError::SplitSeats { cell: behind_seats.to_owned(), separator });
        }
        Ok(())
    }
}
