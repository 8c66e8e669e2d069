//! Parses a file into seating plans, or reports where it is invalid.

use std::fmt::Display;
use std::path::PathBuf;

use clap::Args;
use encoding_rs::Encoding;
use thiserror::Error;

use super::blocked::Blocked;
use super::header::{Columns, Reading};
use super::pretix::Aisles;
use super::venue::{Category, Draft, Fault, Point, Ranking, Venue};
use super::{json, picture, sheet};
use crate::failure::Failure;
use crate::sheet::encoding;
use crate::sheet::read_file;
use crate::sheet::workbook::{Workbook, WorkbookError};

/// Why a file cannot be parsed into seating plans.
#[derive(Debug, Error)]
pub(super) enum FileError {
    #[error(transparent)]
    Workbook(#[from] WorkbookError),
    #[error(transparent)]
    Encoding(#[from] encoding::EncodingError),
    #[error("this is a workbook, and --encoding is for text")]
    EncodingOfWorkbook,
    #[error("this is text, and --sheet is for workbooks")]
    SheetOfText,
    #[error("this JSON is not UTF-8: name its encoding with --encoding")]
    JsonNotUtf8,
    #[error("this is JSON, which has no columns to name")]
    ColumnsOfJson,
    #[error("this is a sheet, and --aisle is for plans of pretix: write | at an aisle")]
    AisleOfSheet,
    #[error("{}", .0.iter().map(Fault::to_string).collect::<Vec<_>>().join("\n"))]
    Faults(Vec<Fault>),
}

/// Why the value of an option is refused.
#[derive(Debug, Error)]
enum OptionError {
    #[error("write a short name, or none")]
    Stage,
    #[error("write a number above 0, in the units of the plan")]
    Width,
    #[error("write two numbers in the units of the plan, such as 575,0")]
    Point,
}

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct PlanFile {
    /// The JSON, CSV or .xlsx file, or - for standard input.
    file: PathBuf,
    /// The best place in a JSON plan, such as the middle of the stage: the nearest rows are sold first. Default for a pretix plan: its
    /// stage, or else a point centred in front of its first row.
    #[arg(long, value_name = "X,Y", value_parser = read_point, allow_hyphen_values = true)]
    pub(super) focus: Option<Point>,
    /// Sell the parts of rows in the order of the file instead of from the middle. The plans then have the ids that they had before 0.5.0.
    #[arg(long, conflicts_with = "focus")]
    pub(super) file_order: bool,
    /// If set, parse as an earlier release did, with this way of detecting aisles.
    #[arg(skip)]
    released: Option<Aisles>,
    /// Whether to join the two sides of a row, as releases before 0.9.0 did.
    #[arg(skip)]
    joins_sides: bool,
    /// Whether the plan omits the seats that the file marks as sold or reserved, instead of including them as blocked seats.
    #[arg(skip)]
    omits_blocked: bool,
    /// What the picture calls the stage, such as Screen or Pitch, or `none`. Default: Stage, and none in a train.
    #[arg(long, value_name = "TEXT", value_parser = read_stage)]
    pub(super) stage: Option<String>,
    /// In a plan of pretix: a gap of this width or more is an aisle, and all pieces of a row are joined. Default: 1.5 times the usual gap
    /// of each row.
    #[arg(long, value_name = "WIDTH", value_parser = read_width)]
    aisle: Option<f64>,
    /// Sell the seats with this status. May be repeated. Default: a status that is not known is refused.
    #[arg(long, value_name = "STATUS")]
    on_sale: Vec<String>,
    /// Leave out the seats with this category or status. May be repeated.
    #[arg(long, value_name = "NAME")]
    off_sale: Vec<String>,
    /// Also block the seats with this status, besides sold, held and house seats. May be repeated. `plan add` leaves such seats out
    /// instead.
    #[arg(long, value_name = "STATUS")]
    blocked: Vec<String>,
    #[command(flatten)]
    columns: Columns,
    /// The sheet of a workbook to read. Required if several have rows and seats.
    #[arg(long, value_name = "NAME")]
    pub(super) sheet: Option<String>,
    /// Encoding of a file without a byte-order mark, such as windows-1251 or gbk. Default: detected.
    #[arg(long, value_name = "NAME", value_parser = encoding::named)]
    pub(super) encoding: Option<&'static Encoding>,
}

impl PlanFile {
    pub(super) fn read(&self) -> Result<Venue, Failure> {
        self.parse(&self.bytes()?).map_err(|reason| self.wrong(reason))
    }

    pub(super) fn bytes(&self) -> Result<Vec<u8>, Failure> {
        read_file(&self.file).map_err(|error| self.wrong(error))
    }

    pub(super) fn without_blocked(&self) -> Self {
        Self { omits_blocked: true, ..self.clone() }
    }

    /// Parses the file as an earlier release did, so that repeating an import made with that release gives the same plan ids.
    ///
    /// `stored` has plan ids from the cluster, and `venue` is the file as parsed today. Returns `None` if the older rules produce no stored
    /// id beyond those that `venue` has.
    pub(super) fn as_imported(&self, bytes: &[u8], venue: &Venue, stored: &[&str]) -> Option<Venue> {
        let has = |venue: &Venue, plan: &str| venue.categories.iter().any(|category| category.id == plan);
        let others: Vec<&&str> = stored.iter().filter(|plan| !has(venue, plan)).collect();
        let joined = Self { joins_sides: true, ..self.clone() };
        let read = |aisles| Self { file_order: true, released: Some(aisles), ..joined.without_blocked() };
        let readings = [joined.clone(), self.without_blocked(), joined.without_blocked(), read(Aisles::Judged), read(Aisles::Usual)];
        let earlier = readings.into_iter().filter(|_| !others.is_empty()).filter_map(|file| file.parse(bytes).ok());
        // Several releases may reproduce the same plan. Take the release that reproduces the most stored plans.
        let known = |earlier: &Venue| others.iter().filter(|plan| has(earlier, plan)).count();
        earlier.rev().max_by_key(known).filter(|earlier| known(earlier) > 0)
    }

    /// Builds the error with which a command refuses this file for `reason`.
    pub(super) fn wrong(&self, reason: impl Display) -> Failure {
        Failure::Failed(format!("{}: {reason}. Nothing was changed", self.file.display()))
    }

    /// Refuses to store names that depend on a guessed encoding, because a plan never changes.
    pub(super) fn refuse_guess(&self, venue: &Venue) -> Result<(), Failure> {
        let is_ascii = |category: &Category| {
            category.name.is_ascii()
                && category.plan.rows.iter().flat_map(|row| row.seats.iter().chain([&row.name])).all(|name| name.is_ascii())
        };
        let guess = venue.guessed_encoding.filter(|_| !venue.categories.iter().all(is_ascii));
        guess.map_or(Ok(()), |name| Err(self.wrong(encoding::Guessed(name))))
    }

    pub(super) fn parse(&self, bytes: &[u8]) -> Result<Venue, FileError> {
        let mut workbook = match Workbook::open(bytes)? {
            Some(_) if self.encoding.is_some() => return Err(FileError::EncodingOfWorkbook),
            Some(workbook) => workbook,
            None if self.sheet.is_some() => return Err(FileError::SheetOfText),
            None => return self.parse_text(bytes),
        };
        self.parse_sheet(|reading, draft| sheet::read_workbook(&mut workbook, self.sheet.as_deref(), reading, draft))
    }

    fn parse_text(&self, bytes: &[u8]) -> Result<Venue, FileError> {
        let decoded = encoding::decode(bytes, self.encoding)?;
        if !decoded.text.trim_start().starts_with('{') {
            let venue = self.parse_sheet(|reading, draft| sheet::read_text(&decoded, reading, draft))?;
            return Ok(Venue { guessed_encoding: decoded.is_guessed.then(|| decoded.encoding.name()), ..venue });
        }
        if decoded.is_guessed {
            return Err(FileError::JsonNotUtf8);
        }
        if self.columns.names_any() || !self.blocked.is_empty() || !self.on_sale.is_empty() {
            return Err(FileError::ColumnsOfJson);
        }
        let is_plain = self.focus.is_none() && self.stage.is_none() && self.aisle.is_none() && self.off_sale.is_empty();
        let read = || self.parse_json(&decoded.text, self.aisle.map(Aisles::Wide).or(self.released).unwrap_or(Aisles::Judged));
        is_plain.then(|| Venue::saved(decoded.text.as_bytes())).flatten().map_or_else(read, Ok)
    }

    fn parse_json(&self, text: &str, aisles: Aisles) -> Result<Venue, FileError> {
        self.venue(text, Ranking::Stage, |draft| json::read(text, aisles, draft).map_err(|fault| vec![fault]))
    }

    fn parse_sheet(&self, mut read: impl FnMut(Reading<'_>, &mut Draft) -> Result<(), Vec<Fault>>) -> Result<Venue, FileError> {
        if self.aisle.is_some() {
            return Err(FileError::AisleOfSheet);
        }
        let is_plain = !self.columns.names_any() && self.on_sale.is_empty() && self.off_sale.is_empty() && self.blocked.is_empty();
        let basic = is_plain.then(|| self.venue("", Ranking::Middle, |draft| read(Reading::Basic, draft)).ok()).flatten();
        basic.map_or_else(|| self.venue("", Ranking::Middle, |draft| read(Reading::Full(&self.columns), draft)), Ok)
    }

    /// Builds the venue with `read`. `text` is the JSON source, for converting the byte offsets of errors to line numbers.
    fn venue(&self, text: &str, ranking: Ranking, read: impl FnOnce(&mut Draft) -> Result<(), Vec<Fault>>) -> Result<Venue, FileError> {
        let mut draft = Draft::new(&self.off_sale);
        draft.on_sale.clone_from(&self.on_sale);
        draft.ranking = if self.file_order || self.focus.is_some() { Ranking::File } else { ranking };
        draft.blocked = Blocked::new(&self.blocked, self.omits_blocked);
        draft.is_as_released = self.released.is_some();
        draft.joins_sides = self.joins_sides;
        let venue = read(&mut draft).and_then(|()| draft.finish(self.focus, self.stage.as_deref()).map_err(|fault| vec![fault]));
        venue.map_err(|faults| FileError::Faults(faults.into_iter().map(|fault| fault.in_text(text)).collect()))
    }
}

fn read_stage(text: &str) -> Result<String, OptionError> {
    picture::text(text).ok_or(OptionError::Stage)
}

fn read_width(text: &str) -> Result<f64, OptionError> {
    text.parse().ok().filter(|width: &f64| width.is_finite() && *width > 0.0).ok_or(OptionError::Width)
}

fn read_point(text: &str) -> Result<Point, OptionError> {
    let number = |text: &str| text.trim().parse::<f64>().ok().filter(|number| number.is_finite());
    let point = text.split_once(',').and_then(|(x, y)| Some([number(x)?, number(y)?]));
    point.ok_or(OptionError::Point)
}
