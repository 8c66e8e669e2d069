//! From a file to its plans, or to the places at which it is wrong.

use std::path::PathBuf;

use clap::Args;
use encoding_rs::Encoding;

use super::venue::{Draft, Fault, Point, Venue};
use super::{json, sheet};
use crate::failure::Failure;
use crate::sku::import::file::encoding;
use crate::sku::import::file::workbook::Workbook;
use crate::sku::import::read_file;

#[derive(Debug, Default, Args)]
pub(super) struct PlanFile {
    /// The JSON, CSV or .xlsx file, or - for standard input.
    file: PathBuf,
    /// The best place in a JSON plan, such as the middle of the stage: rows are sold by their distance from it. Default: in the order of the
    /// file.
    #[arg(long, value_name = "X,Y", value_parser = read_point, allow_hyphen_values = true)]
    pub(super) focus: Option<Point>,
    /// The sheet of a workbook to read. Required if several have rows and seats.
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Encoding of a file without a byte-order mark, such as windows-1251 or gbk. Default: detected.
    #[arg(long, value_name = "NAME", value_parser = encoding::named)]
    encoding: Option<&'static Encoding>,
}

impl PlanFile {
    pub(super) fn read(&self) -> Result<Venue, Failure> {
        let bytes = read_file(&self.file).map_err(|error| self.wrong(&error.to_string()))?;
        self.parse(&bytes).map_err(|reason| self.wrong(&reason))
    }

    /// The failure of a command that has refused this file.
    pub(super) fn wrong(&self, reason: &str) -> Failure {
        Failure::Failed(format!("{}: {reason}. Nothing was changed", self.file.display()))
    }

    pub(super) fn parse(&self, bytes: &[u8]) -> Result<Venue, String> {
        let is_plain = self.focus.is_none() && self.sheet.is_none() && self.encoding.is_none();
        if let Some(saved) = is_plain.then(|| Venue::saved(bytes)).flatten() {
            return Ok(saved);
        }
        let mut draft = Draft::default();
        let (outcome, text) = match Workbook::open(bytes)? {
            Some(_) if self.encoding.is_some() => return Err("this is a workbook, and --encoding is for text".into()),
            Some(workbook) => (sheet::read_workbook(workbook, self.sheet.as_deref(), &mut draft), String::new()),
            None if self.sheet.is_some() => return Err("this is text, and --sheet is for workbooks".into()),
            None => {
                let decoded = encoding::decode(bytes, self.encoding)?;
                let outcome = match decoded.guess {
                    _ if !decoded.text.trim_start().starts_with('{') => sheet::read_text(&decoded, &mut draft),
                    Some(_) => return Err("this JSON is not UTF-8: name its encoding with --encoding".into()),
                    None => json::read(&decoded.text, &mut draft).map_err(|fault| vec![fault]),
                };
                (outcome, decoded.text)
            }
        };
        let venue = outcome.and_then(|()| draft.finish(self.focus).map_err(|fault| vec![fault]));
        venue.map_err(|faults| faults.iter().map(|fault: &Fault| fault.shown(&text)).collect::<Vec<_>>().join("\n"))
    }
}

fn read_point(text: &str) -> Result<Point, String> {
    let number = |text: &str| text.trim().parse::<f64>().ok().filter(|number| number.is_finite());
    let point = text.split_once(',').and_then(|(x, y)| Some([number(x)?, number(y)?]));
    point.ok_or_else(|| "write two numbers in the units of the plan, such as 575,0".to_owned())
}
