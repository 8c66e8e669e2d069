//! Writes an export: CSV, a workbook or lines of JSON, to a file or to standard output. It keeps no rows in memory.
//!
//! The crate `holdfast-node-export` makes the rows and their CSV. The module `workbook` writes `.xlsx` files, whose cells have types, so
//! that a spreadsheet program does not mistake text for a number or a formula.

#[cfg(test)]
mod tests;
mod workbook;

use std::fs::File;
use std::io::{self, BufWriter, IsTerminal as _, Read as _, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::api::Separator;
use holdfast_node_export::Cell;
use holdfast_node_export::csv::{self, BYTE_ORDER_MARK};
use holdfast_node_process::terminal;
use serde::Serialize;
use thiserror::Error;

use self::workbook::Workbook;
use crate::failure::Failure;
use crate::limits::{EXPORT_BUFFER_BYTES, EXPORT_START_BYTES};
use crate::output::{self, counted};
use crate::progress::Progress;
use crate::whole_file::{WholeFile, folder_of};

/// The value of `--separator` is not a known separator.
#[derive(Debug, Error)]
#[error("must be comma, semicolon or tab")]
struct UnknownSeparator;

#[derive(Debug, Default, Args)]
pub(crate) struct Target {
    /// Write to this file, which appears only when it is complete. A name that ends with .xlsx gives a workbook. Default: standard output.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Between the cells of CSV: comma, semicolon or tab. Excel expects semicolons where numbers have a decimal comma. Default: comma.
    #[arg(long, value_parser = read_separator, conflicts_with = "json")]
    separator: Option<u8>,
}

/// An export that is being written. Dropping it leaves no file.
pub(crate) struct Export<'a> {
    format: Format,
    /// The path and the unfinished file that the export is written to. `None` if it goes to standard output.
    file: Option<(&'a Path, WholeFile<'a>)>,
    /// Text that is not written yet. The header waits here, so that an export whose first request fails prints nothing.
    pending: String,
    records: u64,
    is_unread: bool,
    progress: Progress,
}

enum Format {
    Json,
    Csv { separator: u8 },
    Workbook(Box<Workbook>),
}

impl Target {
    /// A target that writes to the file `out`, or to standard output if `out` is `None`.
    pub(crate) fn of(out: Option<PathBuf>) -> Self {
        Self { out, separator: None }
    }

    #[cfg(test)]
    pub(crate) fn file(path: &Path) -> Self {
        Self::of(Some(path.to_owned()))
    }

    /// Whether `--out` or `--separator` was given.
    pub(crate) fn is_given(&self) -> bool {
        self.out.is_some() || self.separator.is_some()
    }

    /// Checks in advance that `begin` would succeed, by beginning an export and discarding it. Leaves no file and prints nothing.
    pub(crate) fn check_writable(&self, headings: &[impl AsRef<str>], json: bool) -> Result<(), Failure> {
        self.begin(headings, json).map(drop)
    }

    /// Begins an export. With `json` it has one JSON value on each line.
    pub(crate) fn begin(&self, headings: &[impl AsRef<str>], json: bool) -> Result<Export<'_>, Failure> {
        let out = self.out.as_deref();
        self.open(headings, json).map_err(|error| unwritable(out, error))
    }

    fn open(&self, headings: &[impl AsRef<str>], json: bool) -> io::Result<Export<'_>> {
        let file = self.out.as_deref().map(|path| WholeFile::create(path).map(|whole| (path, whole))).transpose()?;
        let ends_with = |end: &str| self.out.as_deref().and_then(Path::extension).is_some_and(|found| found.eq_ignore_ascii_case(end));
        let format = match &self.out {
            _ if ends_with("xls") || ends_with("ods") => return Err(io::Error::other("let the name end with .xlsx or .csv")),
            _ if ends_with("xlsx") && (json || self.separator.is_some()) => {
                return Err(io::Error::other("--json and --separator are not for a workbook"));
            }
            Some(path) if ends_with("xlsx") => Format::Workbook(Box::new(Workbook::new(headings, folder_of(path))?)),
            _ if json => Format::Json,
            _ => Format::Csv { separator: self.separator.unwrap_or(b',') },
        };
        let mut pending = String::new();
        if let Some(path) = &self.out {
            refuse_other_file(path, headings[0].as_ref())?;
        }
        if let Format::Csv { separator } = format {
            pending.extend(file.is_some().then_some(BYTE_ORDER_MARK));
            csv::headings(&mut pending, headings, separator);
        }
        let fills_terminal = file.is_none() && io::stdout().is_terminal();
        let progress = if fills_terminal { Progress::hidden() } else { Progress::of_items("exporting", None) };
        Ok(Export { format, file, pending, records: 0, is_unread: false, progress })
    }
}

impl Export<'_> {
    /// Hides the export's progress bar, for a command that has its own.
    pub(crate) fn without_progress(self) -> Self {
        Self { progress: Progress::hidden(), ..self }
    }

    /// Writes one record: `value` if the export is JSON, or `rows` if it is CSV or a workbook.
    pub(crate) fn record<'c>(&mut self, value: &impl Serialize, rows: impl IntoIterator<Item = Vec<Cell<'c>>>) -> Result<(), Failure> {
        self.records += 1;
        self.progress.add(1);
        let mut rows = rows.into_iter();
        let added = match &mut self.format {
            Format::Json => serde_json::to_string(value).map_err(io::Error::from).map(|json| {
                self.pending.extend([&terminal::one_line(&json), "\n"]);
            }),
            Format::Csv { separator } => {
                rows.for_each(|row| csv::row(&mut self.pending, &row, *separator));
                Ok(())
            }
            Format::Workbook(workbook) => rows.try_for_each(|row| workbook.row(&row)),
        };
        let is_due = self.pending.len() >= EXPORT_BUFFER_BYTES;
        added.and_then(|()| if is_due { self.flush() } else { Ok(()) }).map_err(|error| unwritable(self.path(), error))
    }

    /// What is between its cells. `None` unless the export is CSV.
    pub(crate) fn separator(&self) -> Option<Separator> {
        let Format::Csv { separator } = self.format else { return None };
        [Separator::Comma, Separator::Semicolon, Separator::Tab].into_iter().find(|known| known.byte() == separator)
    }

    /// Writes so many `rows` of CSV that a node has made with that separator.
    pub(crate) fn add_csv(&mut self, text: &str, rows: u32) -> Result<(), Failure> {
        self.records += u64::from(rows);
        self.progress.set(self.records);
        self.pending.push_str(text);
        self.flush().map_err(|error| unwritable(self.path(), error))
    }

    /// Whether the reader of standard output has closed the pipe, as `head` does.
    pub(crate) fn is_unread(&self) -> bool {
        self.is_unread
    }

    /// Completes the export. For a CSV file or a workbook, prints how many records were written. `noun` names a record, such as "order".
    pub(crate) fn finish(mut self, noun: &str) -> Result<(), Failure> {
        self.flush().map_err(|error| unwritable(self.path(), error))?;
        let Self { mut format, file, records, progress, .. } = self;
        let Some((path, mut whole)) = file else { return Ok(()) };
        let saved = match &mut format {
            Format::Workbook(workbook) => workbook.save(BufWriter::new(whole.file())),
            Format::Json | Format::Csv { .. } => Ok(()),
        };
        saved.and_then(|()| whole.finish()).map_err(|error| unwritable(Some(path), error))?;
        drop(progress);
        if matches!(format, Format::Json) {
            return Ok(());
        }
        output::line(&format!("{} written to {}", counted(records, noun), path.display()))
    }

    fn path(&self) -> Option<&Path> {
        self.file.as_ref().map(|(path, _)| *path)
    }

    fn flush(&mut self) -> io::Result<()> {
        let pending = std::mem::take(&mut self.pending);
        let written = match &mut self.file {
            Some((_, whole)) => return whole.file().write_all(pending.as_bytes()),
            // Escape control characters only for a terminal: a program or a spreadsheet must get the text unchanged.
            None if io::stdout().is_terminal() => io::stdout().write_all(terminal::lines(&pending).as_bytes()),
            None => io::stdout().write_all(pending.as_bytes()),
        };
        self.is_unread |= written.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::BrokenPipe);
        if self.is_unread { Ok(()) } else { written }
    }
}

fn unwritable(path: Option<&Path>, error: io::Error) -> Failure {
    match path {
        Some(path) => Failure::Failed(format!("cannot write {}: {error}", path.display())),
        None => error.into(),
    }
}

/// Refuses to overwrite anything but an earlier export, so that a typo cannot destroy a stock sheet or a backup.
fn refuse_other_file(path: &Path, first_heading: &str) -> io::Result<()> {
    let (sheet, mut start) = (format!("{BYTE_ORDER_MARK}\"{first_heading}\""), Vec::new());
    if path.try_exists()? {
        File::open(path)?.take(EXPORT_START_BYTES).read_to_end(&mut start)?;
    }
    // Recognize an earlier JSON export by its first field: `id` in an export of orders, and `first_heading` in any other export.
    let is_json = ["id", first_heading].iter().any(|field| start.starts_with(format!("{{\"{field}\":").as_bytes()));
    if start.is_empty() || start.starts_with(sheet.as_bytes()) || is_json || workbook::is_export(path, first_heading) {
        return Ok(());
    }
    Err(io::Error::other("it exists, and is not an earlier export: name another file"))
}

fn read_separator(text: &str) -> Result<u8, UnknownSeparator> {
    match text {
        "comma" | "," => Ok(b','),
        "semicolon" | ";" => Ok(b';'),
        "tab" | "\t" => Ok(b'\t'),
        _ => Err(UnknownSeparator),
    }
}
