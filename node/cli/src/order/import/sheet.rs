//! Opens a file of orders, finds its header, and allows several passes over its rows. A workbook is held in memory, while CSV is streamed.

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::Path;

use thiserror::Error;

use super::columns::{Header, Hints};
use super::entry::in_temporary_file;
use crate::sku::import::cells::{shown, shown_list};
use crate::sku::import::file::Row;
use crate::sku::import::file::encoding::Guess;
use crate::sku::import::file::stream::{Stream, StreamError};
use crate::sku::import::file::text::{self, SEPARATORS};
use crate::sku::import::file::workbook::{Workbook, WorkbookError};
use crate::sku::import::header::Mismatch;
use crate::sku::import::limits::{HEADER_WITHIN_ROWS, MAX_SHEET_BYTES};

/// Why a whole file of orders is refused.
#[derive(Debug, Error)]
pub(super) enum SheetError {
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
    #[error("several sheets have orders: choose one with --sheet. They are {}", shown_list(.names, "; "))]
    SeveralSheets { names: Vec<String> },
    /// An error in one line that fails the whole file: for example, skipping it could leave an order incomplete, or the file needs an
    /// option such as `--time-zone`.
    #[error("line {line}: {fault}")]
    Line { line: u64, fault: String },
}

pub(super) struct Sheet {
    pub(super) header: Header,
    form: Form,
}

enum Form {
    Text(Stream),
    Workbook { bytes: Vec<u8>, name: String, has_hidden_rows: bool },
}

impl Sheet {
    pub(super) fn open(path: &Path, hints: &Hints) -> Result<Self, SheetError> {
        let (mut file, mut bytes) = (seekable(path)?, Vec::new());
        file.by_ref().take(4).read_to_end(&mut bytes)?;
        if Workbook::may_begin_with(&bytes) {
            file.by_ref().take(MAX_SHEET_BYTES as u64).read_to_end(&mut bytes)?;
            return if bytes.len() > MAX_SHEET_BYTES { Err(SheetError::LargeWorkbook) } else { Self::of_workbook(bytes, hints) };
        }
        if hints.sheet.is_some() {
            return Err(SheetError::SheetOfText);
        }
        let stream = Stream::open(file, hints.encoding)?;
        let start = stream.start()?;
        let rows = SEPARATORS.into_iter().flat_map(|separator| text::rows(&start, separator).take(HEADER_WITHIN_ROWS));
        Ok(Self { header: Header::find(rows, hints)?, form: Form::Text(stream) })
    }

    fn of_workbook(bytes: Vec<u8>, hints: &Hints) -> Result<Self, SheetError> {
        if hints.encoding.is_some() {
            return Err(SheetError::EncodingOfWorkbook);
        }
        let mut workbook = Workbook::open(&bytes)?.ok_or(WorkbookError::OtherArchive)?;
        let (mut found, mut closest) = (Vec::new(), Mismatch { closeness: (0, 0), reason: "the workbook is empty".into() });
        for name in workbook.worksheets(hints.sheet.as_deref())? {
            let rows: Vec<Row<'_>> = workbook.rows(&name)?.take(HEADER_WITHIN_ROWS).collect::<Result<_, _>>()?;
            match Header::find(rows.into_iter(), hints) {
                Ok(header) => found.push((name, header)),
                Err(Mismatch { closeness, reason }) if closeness > closest.closeness => {
                    closest = Mismatch { closeness, reason: format!("in the sheet {}, {reason}", shown(&name)) };
                }
                Err(_) => {}
            }
        }
        if found.len() > 1 {
            return Err(SheetError::SeveralSheets { names: found.into_iter().map(|(name, _)| name).collect() });
        }
        let (name, header) = found.pop().ok_or(closest)?;
        let has_hidden_rows = !workbook.hidden_rows(&name).is_empty();
        drop(workbook);
        Ok(Self { header, form: Form::Workbook { bytes, name, has_hidden_rows } })
    }

    /// Visits the rows below the header. Skips repeated headers, which concatenated files have.
    pub(super) fn each_row(&self, mut visit: impl FnMut(&Row<'_>) -> Result<(), SheetError>) -> Result<(), SheetError> {
        let header = &self.header;
        let mut visit = |row: Row<'_>| {
            let repeats_header = || (0..header.width).all(|at| row.cell(at).eq_ignore_ascii_case(&header.headings[at]));
            if row.line <= header.line || repeats_header() { Ok(()) } else { visit(&row) }
        };
        match &self.form {
            Form::Text(stream) => stream.each_row(header.separator, visit),
            Form::Workbook { bytes, name, .. } => {
                Workbook::open(bytes)?.ok_or(WorkbookError::OtherArchive)?.rows(name)?.try_for_each(|row| visit(row?))
            }
        }
    }

    pub(super) fn guess(&self) -> Option<Guess> {
        if let Form::Text(stream) = &self.form { stream.guess } else { None }
    }

    /// Describes the file's format and the columns that are used.
    pub(super) fn method(&self) -> String {
        match &self.form {
            Form::Text(stream) => format!("CSV in {}: {}", stream.encoding.name(), self.header.method()),
            Form::Workbook { name, .. } => format!("a workbook, on {}: {}", shown(name), self.header.method()),
        }
    }

    /// Notes for the user about unread columns, a guessed encoding and hidden rows.
    pub(super) fn remarks(&self) -> Vec<String> {
        let unread = self.header.unread();
        let of_form = match &self.form {
            Form::Text(stream) => {
                stream.guess.map(|_| format!("{} is a guess: if texts look wrong, add --encoding.", stream.encoding.name()))
            }
            Form::Workbook { has_hidden_rows, .. } => has_hidden_rows.then(|| "Hidden and filtered rows count like the others.".to_owned()),
        };
        (!unread.is_empty())
            .then(|| format!("Columns that were not read: {}.", shown_list(&unread, "; ")))
            .into_iter()
            .chain(of_form)
            .collect()
    }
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
