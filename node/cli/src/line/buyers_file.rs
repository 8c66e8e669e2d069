//! Reads a file of buyers: one name on each line, or a table with a column of buyers, as `line export` writes it.

use std::collections::HashSet;
use std::path::Path;

use clap::{Args, ValueEnum};
use encoding_rs::Encoding;
use holdfast_inventory::check_visible;
use holdfast_node_export::csv;

use crate::limits::MAX_FILE_BUYERS;
use crate::sheet::cells::{FORMULA_ERRORS, is_rounded, shown, shown_list};
use crate::sheet::header::{BUYER_HEADINGS, Mismatch, folded};
use crate::sheet::sums;
use crate::sheet::table::{Table, TableError};
use crate::sheet::text::SEPARATORS;
use crate::sheet::{Row, encoding};

const NAME_COLUMN: &str = "If this is a table, name its column with --buyer-column";

#[derive(Debug, Default, Args)]
pub(super) struct Reading {
    /// With --file: heading of the column with the buyers. Default: Buyer, or else Customer, Email or the like.
    #[arg(long, value_name = "HEADING", conflicts_with_all = ["buyer", "tag"])]
    buyer_column: Option<String>,
    /// With --file: the sheet of a workbook to read. Required if several have buyers.
    #[arg(long, value_name = "NAME", conflicts_with_all = ["buyer", "tag"])]
    sheet: Option<String>,
    /// With --file: `skip` or `include` the rows that a workbook hides or filters out. Required if it has such rows.
    #[arg(long, value_name = "WHAT", hide_possible_values = true, conflicts_with_all = ["buyer", "tag"])]
    hidden_rows: Option<HiddenRows>,
    /// With --file: encoding of a text file without a byte-order mark, such as windows-1251. Default: detected.
    #[arg(long, value_name = "NAME", value_parser = encoding::named, conflicts_with_all = ["buyer", "tag"])]
    encoding: Option<&'static Encoding>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum HiddenRows {
    Skip,
    Include,
}

pub(super) struct Buyers {
    /// In the file's order, each once.
    pub(super) names: Vec<String>,
    /// For a table: which sheet and column were read.
    pub(super) method: Option<String>,
}

struct Header {
    line: u64,
    column: usize,
    headings: Vec<String>,
}

impl Reading {
    pub(super) fn buyers(&self, path: &Path) -> Result<Buyers, TableError> {
        let mut table = Table::open(path, self.sheet.as_deref(), self.encoding)?;
        let header = match table.find_header("buyers", |row| self.header(row)) {
            Err(TableError::Header(Mismatch { closeness: (0, _), .. })) if self.buyer_column.is_none() => {
                table.find_header("rows", |_| Ok(None))?
            }
            found => Some(found?),
        };
        let (mut seen, mut names) = (HashSet::new(), Vec::new());
        table.each_row(|row| {
            let (at, is_hidden) = (|fault| TableError::Line { line: row.line, fault }, table.hidden.contains(&row.line));
            if is_hidden && self.hidden_rows == Some(HiddenRows::Skip) {
                return Ok(());
            }
            let name = header.as_ref().map_or_else(|| listed(row), |header| self.cell(row, header)).map_err(at)?;
            if name.is_empty() {
                return Ok(());
            }
            check_visible(&name).map_err(|error| at(format!("the buyer {} {error}. {NAME_COLUMN}", shown(&name))))?;
            if is_hidden && self.hidden_rows.is_none() {
                return Err(at("the row is hidden or filtered out: add --hidden-rows skip or --hidden-rows include".into()));
            }
            names.extend(seen.insert(name.clone()).then_some(name));
            if names.len() > MAX_FILE_BUYERS { Err(at(format!("more than {MAX_FILE_BUYERS} buyers: split the file"))) } else { Ok(()) }
        })?;
        let has_columns = |separator| names.len() > 1 && names.iter().all(|name| name.contains(separator));
        let reason = if names.is_empty() {
            "it names no buyer".to_owned()
        } else if header.is_none() && [',', ';'].into_iter().any(has_columns) {
            format!("each line has several cells. {NAME_COLUMN}")
        } else {
            let method = header.map(|header| format!("{}: buyer from {}", table.format(), shown(&header.headings[header.column])));
            return Ok(Buyers { names, method });
        };
        Err(Mismatch { closeness: (0, 0), reason }.into())
    }

    fn header(&self, row: Row<'_>) -> Result<Header, Mismatch> {
        let headed = |words: &str| -> Vec<usize> {
            // With the wrong separator, `buyer;` and `Customer,Email` would be headings too.
            let is_whole = |cell: &str| !cell.contains(SEPARATORS.map(char::from)) || self.buyer_column.as_deref() == Some(cell);
            let fits = |cell: &str| is_whole(cell) && words.split(' ').any(|word| word == folded(cell));
            (0..row.cells.len()).filter(|at| fits(row.cell(*at))).collect()
        };
        let usual = || Some(headed("buyer buyers")).filter(|found| !found.is_empty()).unwrap_or_else(|| headed(BUYER_HEADINGS));
        let found = self.buyer_column.as_deref().map_or_else(usual, |named| headed(&folded(named)));
        let what = match found[..] {
            [column] => return Ok(Header { line: row.line, column, headings: row.cells }),
            [] => "no column for --buyer-column",
            _ => "several columns of buyers: choose with --buyer-column",
        };
        let reason = format!("line {} has {what}. Its headings are {}", row.line, shown_list(&row.cells, ", "));
        Err(Mismatch { closeness: (found.len(), row.cells.len()), reason })
    }

    /// The name in a row of a table. Empty for a title, a header, and the end of a Markdown block.
    fn cell(&self, row: &Row<'_>, header: &Header) -> Result<String, String> {
        let (cell, width) = (row.cell(header.column), header.headings.len());
        // A buyer who is called `email` must not turn the names above her into a title.
        if row.line < header.line && width == 1 && self.buyer_column.is_none() && check_visible(cell).is_ok() {
            return Err(format!("{} may be a buyer, or a title above the heading in line {}. {NAME_COLUMN}", shown(cell), header.line));
        }
        if row.line <= header.line || row.cells == header.headings || row.cells == ["```"] {
            return Ok(String::new());
        }
        if header.column == 0 && sums::is_label(cell) {
            return Err(format!("{} looks like a row of sums: delete it. A buyer of that name goes into a plain list", shown(cell)));
        }
        row.check_quotes([header.column], |line, separator| line.split(separator).count() >= width).map_err(|error| error.to_string())?;
        if row.written.is_some() && row.cells.iter().skip(width).any(|cell| !cell.is_empty()) {
            return Err("more cells than headings: put a cell that contains the separator in quotation marks".into());
        }
        certain(row, header.column).map(|()| if row.written.is_some() { csv::unguarded(cell) } else { cell.to_owned() })
    }
}

/// The name in a row of a list. In a text it is the whole line, because a name may contain commas or other separators.
fn listed(row: &Row<'_>) -> Result<String, String> {
    certain(row, 0)?;
    match row.written {
        Some(written) if row.cells.len() > 1 => Ok(written.text.trim().to_owned()),
        _ if row.cells.iter().skip(1).any(|cell| !cell.is_empty()) => Err(format!("the row has several cells. {NAME_COLUMN}")),
        _ => Ok(row.cell(0).to_owned()),
    }
}

fn certain(row: &Row<'_>, column: usize) -> Result<(), String> {
    let cell = row.cell(column);
    let is_altered = row.doubt(column).is_some() || is_rounded(cell) || FORMULA_ERRORS.contains(&cell);
    if is_altered { Err(format!("a spreadsheet may have altered {}: format the column as text", shown(cell))) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(reading: &Reading, bytes: impl AsRef<[u8]>) -> Result<Vec<String>, String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, bytes).unwrap();
        reading.buyers(file.path()).map(|buyers| buyers.names).map_err(|error| error.to_string())
    }

    #[test]
    fn a_list_and_a_table_give_each_name_once() {
        for file in [
            "\u{feff}ann\r\n\r\n a,b;c \r\n\"+4917\"\r\nann\r\n",
            "\"place\",\"Buyer\",Email\n\"p1\",\"ann\",x\n\"p2\",\"a,b;c\"\n\"p3\",\"\"\n\"p4\",\"'+4917\"\n",
            "Bots of May\n\nE-Mail;\nann;\nE-Mail;\n\"a,b;c\";\n+4917;\n```\n",
        ] {
            assert_eq!(names(&Reading::default(), file).unwrap(), ["ann", "a,b;c", "+4917"]);
        }
    }

    #[test]
    fn a_file_that_could_be_misread_is_refused_whole() {
        for (file, cause) in [
            ("ann\nbob smith\n", "line 2: the buyer"),
            ("buyer\n", "it names no buyer"),
            ("user,score\nann,9\n", "--buyer-column"),
            ("Customer,Email\n7,ann\n", "choose with --buyer-column"),
            ("ann\nemail\nbob\n", "may be a buyer"),
            ("buyer,score\nann,9\nTotal,9\n", "row of sums"),
            ("buyer\n4.9E+12\n", "altered"),
        ] {
            assert!(names(&Reading::default(), file).unwrap_err().contains(cause), "{file}");
        }
        assert_eq!(names(&Reading { buyer_column: Some("User".into()), ..Reading::default() }, "user,score\nann,9\n").unwrap(), ["ann"]);
    }

    #[test]
    fn the_rows_that_a_filter_hides_are_not_removed_unasked() {
        let mut workbook = rust_xlsxwriter::Workbook::new();
        workbook.add_worksheet().write(0, 0, "Notes").unwrap();
        workbook.add_worksheet().write_column(0, 0, ["Our suspects", "buyer", "fan", "bot"]).unwrap().set_row_hidden(2).unwrap();
        let bytes = workbook.save_to_buffer().unwrap();
        let read = |hidden_rows| names(&Reading { hidden_rows, ..Reading::default() }, &bytes);
        assert!(read(None).unwrap_err().starts_with("line 3: the row is hidden"));
        assert_eq!(read(Some(HiddenRows::Skip)).unwrap(), ["bot"]);
        assert_eq!(read(Some(HiddenRows::Include)).unwrap(), ["fan", "bot"]);
    }
}
