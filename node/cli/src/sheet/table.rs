//! Finds the table in a file, for every command that reads one: its sheet or separator, and its header below any title rows.

use std::collections::HashSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::Path;

use encoding_rs::Encoding;
use thiserror::Error;

use super::Row;
use super::cells::{shown, shown_list};
use super::encoding::Guessed;
use super::header::Mismatch;
use super::limits::{HEADER_WITHIN_ROWS, MAX_SHEET_BYTES};
use super::stream::{Stream, StreamError};
use super::text::{self, SEPARATORS};
use super::workbook::{Workbook, WorkbookError};

/// Why a whole file is refused.
#[derive(Debug, Error)]
pub(crate) enum TableError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Text(#[from] StreamError),
    #[error(transparent)]
    Workbook(#[from] WorkbookError),
    #[error(transparent)]
    Header(#[from] Mismatch),
    #[error("this is a workbook, and --encoding is for CSV")]
    EncodingOfWorkbook,
    #[error("this is CSV, and --sheet is for workbooks")]
    SheetOfText,
    #[error("the workbook is larger than {} MiB: save it as \"CSV UTF-8\", which may have any size", MAX_SHEET_BYTES >> 20)]
    LargeWorkbook,
    #[error("several sheets have {what}: choose one with --sheet. They are {}", shown_list(.names, "; "))]
    SeveralSheets { what: &'static str, names: Vec<String> },
    /// An error in one line that fails the whole file.
    #[error("line {line}: {fault}")]
    Line { line: u64, fault: String },
}

/// A file that allows several passes over its rows. A workbook is held in memory, while CSV is streamed.
pub(crate) struct Table {
    form: Form,
    /// The lines that a spreadsheet does not show.
    pub(crate) hidden: HashSet<u64>,
}

enum Form {
    Text { stream: Stream, separator: u8 },
    Workbook { bytes: Vec<u8>, sheet: Option<String> },
}

impl Table {
    /// Opens a file, or standard input for `-`. Call [`find_header`](Self::find_header) next.
    pub(crate) fn open(path: &Path, sheet: Option<&str>, encoding: Option<&'static Encoding>) -> Result<Self, TableError> {
        let (mut file, mut bytes) = (seekable(path)?, Vec::new());
        file.by_ref().take(4).read_to_end(&mut bytes)?;
        let form = match (Workbook::may_begin_with(&bytes), sheet, encoding) {
            (true, _, Some(_)) => return Err(TableError::EncodingOfWorkbook),
            (false, Some(_), _) => return Err(TableError::SheetOfText),
            (false, None, _) => Form::Text { stream: Stream::open(file, encoding)?, separator: b',' },
            (true, _, None) => {
                file.take(MAX_SHEET_BYTES as u64).read_to_end(&mut bytes)?;
                if bytes.len() > MAX_SHEET_BYTES {
                    return Err(TableError::LargeWorkbook);
                }
                Form::Workbook { bytes, sheet: sheet.map(str::to_owned) }
            }
        };
        Ok(Self { form, hidden: HashSet::new() })
    }

    /// Finds the first row that `read` accepts, which settles the separator or the sheet. `what` names the table's content for a message.
    pub(crate) fn find_header<H>(&mut self, what: &'static str, read: impl Fn(Row<'_>) -> Result<H, Mismatch>) -> Result<H, TableError> {
        match &mut self.form {
            Form::Text { stream, separator } => Ok(header_in_text(&stream.start()?, |row| {
                *separator = row.written.map_or(b',', |written| written.separator);
                read(row)
            })?),
            Form::Workbook { bytes, sheet } => {
                let mut workbook = Workbook::open(bytes)?.ok_or(WorkbookError::OtherArchive)?;
                let (name, header) = header_in_workbook(&mut workbook, sheet.as_deref(), what, read)?;
                self.hidden = workbook.hidden_rows(&name);
                *sheet = Some(name);
                Ok(header)
            }
        }
    }

    /// Visits all rows, also the header and those above it.
    pub(crate) fn each_row(&self, mut visit: impl FnMut(&Row<'_>) -> Result<(), TableError>) -> Result<(), TableError> {
        match &self.form {
            Form::Text { stream, separator } => stream.each_row(*separator, |row| visit(&row)),
            Form::Workbook { bytes, sheet } => {
                let mut workbook = Workbook::open(bytes)?.ok_or(WorkbookError::OtherArchive)?;
                workbook.rows(sheet.as_deref().unwrap_or_default())?.try_for_each(|row| visit(&row?))
            }
        }
    }

    /// Describes the file's format.
    pub(crate) fn format(&self) -> String {
        match &self.form {
            Form::Text { stream, .. } => format!("CSV in {}", stream.encoding.name()),
            Form::Workbook { sheet, .. } => format!("a workbook, on {}", shown(sheet.as_deref().unwrap_or_default())),
        }
    }

    /// The encoding, if it was only detected.
    pub(crate) fn guess(&self) -> Option<Guessed> {
        let Form::Text { stream, .. } = &self.form else { return None };
        stream.is_guessed.then(|| Guessed(stream.encoding.name()))
    }

    /// A note for the user about a guessed encoding or hidden rows.
    pub(crate) fn remark(&self) -> Option<String> {
        match &self.form {
            Form::Text { .. } => self.guess().map(|Guessed(name)| format!("{name} is a guess: --encoding confirms or corrects it.")),
            Form::Workbook { .. } => (!self.hidden.is_empty()).then(|| "Hidden and filtered rows count like the others.".to_owned()),
        }
    }
}

/// Finds the first row that `read` accepts. If there is none, the error describes the closest match.
pub(crate) fn header_among<'a, H>(
    rows: impl Iterator<Item = Row<'a>>,
    mut read: impl FnMut(Row<'a>) -> Result<H, Mismatch>,
) -> Result<H, Mismatch> {
    let mut closest = Mismatch { closeness: (0, 0), reason: "the file is empty".into() };
    for row in rows {
        match read(row) {
            Ok(header) => return Ok(header),
            Err(mismatch) if mismatch.closeness > closest.closeness => closest = mismatch,
            Err(_) => {}
        }
    }
    Err(closest)
}

/// Tries each line with every separator before it moves to the next line. Rows are parsed lazily, because one may be as large as the file.
pub(crate) fn header_in_text<'a, H>(text: &'a str, read: impl FnMut(Row<'a>) -> Result<H, Mismatch>) -> Result<H, Mismatch> {
    let mut candidates = SEPARATORS.map(|separator| text::rows(text, separator).take(HEADER_WITHIN_ROWS).peekable());
    let by_line = std::iter::from_fn(|| {
        let lines = candidates.iter_mut().filter_map(|rows| Some((rows.peek()?.line, rows)));
        lines.min_by_key(|(line, _)| *line)?.1.next()
    });
    header_among(by_line, read)
}

/// Finds the header in the `wanted` sheet, or in the only visible sheet that has one. Also returns the name of that sheet.
pub(crate) fn header_in_workbook<H>(
    workbook: &mut Workbook<'_>,
    wanted: Option<&str>,
    what: &'static str,
    read: impl Fn(Row<'_>) -> Result<H, Mismatch>,
) -> Result<(String, H), TableError> {
    let (mut found, mut closest) = (Vec::new(), Mismatch { closeness: (0, 0), reason: "the workbook is empty".into() });
    for name in workbook.worksheets(wanted)? {
        let mut damage = None;
        let rows = workbook.rows(&name)?.take(HEADER_WITHIN_ROWS).map_while(|row| row.map_err(|reason| damage = Some(reason)).ok());
        match header_among(rows, &read) {
            Ok(header) => found.push((name, header)),
            Err(Mismatch { closeness, reason }) if closeness > closest.closeness => {
                closest = Mismatch { closeness, reason: format!("in the sheet {}, {reason}", shown(&name)) };
            }
            Err(_) => {}
        }
        damage.map_or(Ok(()), Err)?;
    }
    if found.len() > 1 {
        return Err(TableError::SeveralSheets { what, names: found.into_iter().map(|(name, _)| name).collect() });
    }
    Ok(found.pop().ok_or(closest)?)
}

/// Opens a file for several passes. A pipe is first copied to a temporary file.
fn seekable(path: &Path) -> io::Result<File> {
    let mut pipe: Box<dyn io::Read> = if path == Path::new("-") {
        Box::new(io::stdin())
    } else {
        let file = File::open(path)?;
        if file.metadata()?.is_file() {
            return Ok(file);
        }
        Box::new(file)
    };
    let mut copy = tempfile::tempfile().map_err(in_temporary_file)?;
    io::copy(&mut pipe, &mut copy)?;
    copy.rewind().map(|()| copy)
}

#[allow(clippy::needless_pass_by_value, reason = "it is for `map_err`")]
pub(crate) fn in_temporary_file(error: io::Error) -> io::Error {
    io::Error::other(format!("cannot write a temporary file: {error}. The environment variable TMPDIR names another folder"))
}
