//! `holdfast line remove`: removes one place, or all buyers in a file for good.
//!
//! The file has one name on each line, or is a table with a column `buyer`, as `line export` writes it.

use std::collections::{BTreeMap, HashSet};
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::limits::MAX_LISTED_NAMES;
use holdfast_client::api::{RemovalResult, RemoveBuyers};
use holdfast_inventory::check_visible;
use holdfast_node_export::csv::guarded;
use serde::Serialize;

use super::show;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::WINNERS_SHOWN;
use crate::output::{self, counted};
use crate::progress::Progress;
use crate::sku::import::file::workbook::Workbook;
use crate::sku::import::file::{Row, encoding, sample, text};
use crate::sku::import::read_file;

#[derive(Debug, Args)]
pub(super) struct RemoveArgs {
    /// Name of the SKU.
    sku: String,
    /// Id of one buyer to remove. The buyer can join again at the end of the line. In a line with a draw, that is possible only after the
    /// draw has closed.
    #[arg(long, required_unless_present = "file", conflicts_with_all = ["file", "undo", "apply"])]
    buyer: Option<String>,
    /// File of buyers to ban from this waiting line: a text file with one name per row, or a spreadsheet with a column `buyer`. `-` reads
    /// standard input. Shows what it would do until you add --apply.
    #[arg(long)]
    file: Option<PathBuf>,
    /// With --file: undo the removal. In a draw, buyers get their old places back only if the draw has not closed yet. Without a draw, they
    /// do only if their turn has not come yet.
    #[arg(long)]
    undo: bool,
    /// With --file: make the changes.
    #[arg(long)]
    apply: bool,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Serialize)]
struct Report {
    applied: bool,
    /// The buyers' names, grouped by the result of their removal.
    buyers: BTreeMap<RemovalResult, Vec<String>>,
}

impl RemoveArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let Some(file) = &self.file else {
            return show::place(&client.remove_place(&self.sku, &self.buyer.unwrap_or_default()).await?, self.endpoints.json);
        };
        let buyers = read(file).map_err(|reason| Failure::Failed(format!("{}: {reason}. Nothing was changed", file.display())))?;
        let progress = Progress::of_items("buyers", Some(buyers.len() as u64));
        let mut report = Report { applied: self.apply, buyers: BTreeMap::new() };
        for (number, piece) in buyers.chunks(MAX_LISTED_NAMES).enumerate() {
            let mut request = RemoveBuyers::new(piece.to_vec());
            (request.undo, request.dry_run) = (self.undo, !self.apply);
            let answer = client.remove_buyers(&self.sku, &request).await.map_err(Failure::of_newer_call);
            let results = answer.map_err(|failure| if self.apply && number > 0 { broken_off(&failure, number) } else { failure })?.results;
            request.buyers.into_iter().zip(results).for_each(|(buyer, result)| report.buyers.entry(result).or_default().push(buyer));
            progress.add(piece.len());
        }
        drop(progress);
        if self.endpoints.json { output::json(&report) } else { self.show(&report) }
    }

    fn show(&self, report: &Report) -> Result<(), Failure> {
        let line = |(result, buyers): (&RemovalResult, &Vec<String>)| {
            let more = if buyers.len() > WINNERS_SHOWN { " … (--json lists all)" } else { "" };
            let first = buyers[..buyers.len().min(WINNERS_SHOWN)].join(" ");
            format!("{} {}: {first}{more}", counted(buyers.len() as u64, "buyer"), self.words(*result))
        };
        let last = (!self.apply).then(|| "Nothing was changed: repeat with --apply.".to_owned());
        output::lines(&report.buyers.iter().map(line).chain(last).collect::<Vec<_>>())
    }

    fn words(&self, result: RemovalResult) -> &'static str {
        match (result, self.apply) {
            (RemovalResult::Removed, true) => "removed for good",
            (RemovalResult::Removed, false) => "to remove for good",
            (RemovalResult::Restored, true) => "back in place",
            (RemovalResult::Restored, false) => "to put back in place",
            (RemovalResult::MayJoin, _) => "free to join again, without a place",
            (RemovalResult::Unchanged, _) if self.undo => "not removed",
            (RemovalResult::Unchanged, _) => "removed already",
            (RemovalResult::Served, _) => "served already, whose orders stay",
            (RemovalResult::NotInLine, _) => "never in this line, and free to join it",
            _ => "with a result that this program does not know",
        }
    }
}

fn broken_off(failure: &Failure, pieces: usize) -> Failure {
    let (detail, done) = (failure.detail(), pieces * MAX_LISTED_NAMES);
    Failure::Failed(format!("{}. The first {done} buyers are done. Repeating the command does no harm", detail.trim_end_matches('.')))
}

fn read(file: &Path) -> Result<Vec<String>, String> {
    names(&read_file(file).map_err(|error| error.to_string())?)
}

/// Reads the buyers' names from a text file or a workbook, in the file's order and without duplicates.
fn names(bytes: &[u8]) -> Result<Vec<String>, String> {
    let cells = match Workbook::open(bytes).map_err(|error| error.to_string())? {
        Some(workbook) => of_workbook(workbook)?,
        None => of_text(&encoding::decode(bytes, None).map_err(|error| error.to_string())?.text),
    };
    let (mut seen, mut names) = (HashSet::new(), Vec::new());
    for (line, name) in cells.into_iter().filter(|(_, name)| !name.is_empty()) {
        check_visible(&name).map_err(|error| format!("in line {line} the buyer {error}. A table needs a column `buyer`"))?;
        names.extend(seen.insert(name.clone()).then_some(name));
    }
    if names.is_empty() { Err("it names no buyer".into()) } else { Ok(names) }
}

fn of_text(text: &str) -> Vec<(u64, String)> {
    let mut rows = text::rows(text, sample::separator(text));
    if let Some(column) = rows.next().as_ref().and_then(buyer_column) {
        return rows.map(|row| (row.line, unguarded(row.cell(column)))).collect();
    }
    // Take each whole line as one name, because a name may contain commas or other separators.
    let unquoted = |line: &str| line.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).map(|name| name.replace("\"\"", "\""));
    (1..).zip(text.lines().map(str::trim)).map(|(number, line)| (number, unquoted(line).unwrap_or_else(|| line.to_owned()))).collect()
}

fn of_workbook(mut workbook: Workbook<'_>) -> Result<Vec<(u64, String)>, String> {
    let sheets = workbook.worksheets(None).map_err(|error| error.to_string())?;
    let [sheet] = &sheets[..] else { return Err("it must have exactly one sheet".into()) };
    let rows = workbook.rows(sheet).and_then(Iterator::collect::<Result<Vec<_>, _>>).map_err(|error| error.to_string())?;
    let headed = rows.first().and_then(buyer_column);
    let (column, rows) = (headed.unwrap_or(0), &rows[usize::from(headed.is_some())..]);
    match rows.iter().find(|row| row.doubt(column).is_some() || headed.is_none() && row.cells.iter().skip(1).any(|cell| !cell.is_empty())) {
        Some(row) => Err(format!("row {} has no certain name. Give the sheet a column `buyer`, and format it as text", row.line)),
        None => Ok(rows.iter().map(|row| (row.line, row.cell(column).to_owned())).collect()),
    }
}

fn buyer_column(row: &Row<'_>) -> Option<usize> {
    row.cells.iter().position(|cell| cell.eq_ignore_ascii_case("buyer") || cell.eq_ignore_ascii_case("buyers"))
}

/// Removes the apostrophe with which our exports escape formula characters, such as the `+` of a telephone number.
fn unguarded(cell: &str) -> String {
    let plain = ["=", "+", "-", "@"].into_iter().fold(cell.to_owned(), |text, sign| text.replace(&format!("'{sign}"), sign));
    if guarded(&plain) == cell { plain } else { cell.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_and_an_export_give_each_name_once() {
        let list = "\u{feff}ann\r\n\r\n a,b;c \r\n\"+4917\"\r\nann\r\n";
        let export = "\"place\",\"Buyer\"\n\"p1\",\"ann\"\n\"p2\",\"a,b;c\"\n\"p3\",\"\"\n\"p4\",\"'+4917\"\n";
        for file in [list, export] {
            assert_eq!(names(file.as_bytes()).unwrap(), ["ann", "a,b;c", "+4917"]);
        }
    }

    #[test]
    fn a_file_without_valid_names_is_refused_whole() {
        assert!(names(b"ann\nbob smith\n").unwrap_err().starts_with("in line 2 the buyer"));
        assert_eq!(names(b"buyer\n").unwrap_err(), "it names no buyer");
    }
}
