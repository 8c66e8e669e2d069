//! Finds the columns of a plain list that a user types or pastes into the console. Such a list may have no SKU column, no headings, or
//! headings that `holdfast sku import` does not know.
//!
//! Without headings a row is `title, units` or `SKU, title, units`. If a column may be a price, the user must choose the column that has
//! the units.

use thiserror::Error;

use super::draft::Draft;
use super::header::{self, Header};
use super::hints::Hints;
use super::plan::Action;
use crate::sheet::cells::{self, is_number};
use crate::sheet::header::{Mismatch, folded};
use crate::sheet::limits::HEADER_WITHIN_ROWS;
use crate::sheet::{Row, sample};

/// The headings of a SKU column, [`folded`] and separated by spaces.
const SKUS: &str = "sku artikelnummer";
const TITLES: &str = "title name itemname item size ticket kind titel größe";
const UNITS: &str = "stock units quantity qty available bestand menge anzahl";

const CURRENCIES: [&str; 9] = ["€", "$", "£", "¥", "₹", "EUR", "USD", "GBP", "CHF"];

/// Why the columns of a plain list are not known.
#[derive(Debug, Error)]
pub(super) enum ColumnsError {
    #[error("a column may be a price: choose the column of the units with --stock-column")]
    MayBePrice,
    #[error("no heading shows the units: choose the column of the units with --stock-column")]
    NoUnits,
    #[error("choose the column of the titles with --title-column")]
    NoTitles,
    #[error("the units need a column of their own: choose another --stock-column or --title-column")]
    SharedColumn,
    #[error(transparent)]
    Header(#[from] Mismatch),
}

/// The fields of the console's form that affect how a list is read.
#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct Form {
    /// Prefix for the SKU names that are generated from titles.
    #[arg(long, default_value = "")]
    prefix: String,
    /// Items may lack units, because the sale's capacity limits them.
    #[arg(long)]
    pub(super) units_optional: bool,
}

/// Finds the header among the first rows. Without known headings, a first row without numbers counts as the header.
pub(super) fn find_header(rows: &[Row<'_>], hints: &Hints) -> Option<usize> {
    let names_units = |cell: &String| has(UNITS, cell) || hints.stock_column.as_deref().is_some_and(|named| folded(named) == folded(cell));
    let is_known = |row: &Row<'_>| row.cells.len() > 1 && (row.cells.iter().any(names_units) || header::source(row).is_shop());
    let known = rows.iter().take(HEADER_WITHIN_ROWS).position(is_known);
    let top = &rows.first()?.cells;
    // A heading starts with a letter: `Price 2026` is one, and `80 pairs` is not.
    let is_word = |cell: &String| cell.starts_with(char::is_alphabetic) && !may_have_price(std::slice::from_ref(cell), 1);
    let is_words = top.len() > 1 && top[1..].iter().all(|cell| !is_number(cell)) && top.last().is_some_and(is_word);
    known.or(is_words.then_some(0))
}

/// Finds the columns of a plain list. `separator` is `None` for a workbook. Returns `None` for a shop's export.
pub(super) fn header(rows: &[Row<'_>], separator: Option<u8>, hints: &Hints) -> Option<Result<Header, ColumnsError>> {
    let (line, headings, usual) = match find_header(rows, hints).map(|at| &rows[at]) {
        Some(row) if header::source(row).is_shop() => return None,
        Some(row) => {
            let all = |words| row.cells.iter().filter(move |cell| has(words, cell)).cloned();
            let only = |words| all(words).next().filter(|_| all(words).count() == 1);
            (row.line, row.cells.clone(), [only(SKUS), all(TITLES).next(), only(UNITS)])
        }
        None => {
            let width = width(rows.first()?);
            let name = |column: usize| sample::numbered(width).into_iter().nth(column);
            let is_doubtful = width > 3 || rows.iter().any(|row| may_have_price(&row.cells, width));
            let usual = match width {
                _ if is_doubtful => [None, name(0), None],
                2 => [None, name(0), name(1)],
                _ => [name(0), name(1), name(2)],
            };
            (0, sample::numbered(width), usual)
        }
    };
    Some(with_columns(Row { line, cells: headings, ..Row::default() }, usual, hints).map(|header| Header { separator, ..header }))
}

/// Builds the header from the detected headings `sku`, `title` and `units`. Options such as `--sku-column` override them. An option with an
/// empty value means that the list has no such column.
fn with_columns(row: Row<'_>, [sku, title, units]: [Option<String>; 3], hints: &Hints) -> Result<Header, ColumnsError> {
    let chosen = |named: &Option<String>, usual| named.clone().or(usual).filter(|heading| !heading.is_empty());
    let (sku, title) = (chosen(&hints.sku_column, sku), chosen(&hints.title_column, title));
    let doubt = if row.line == 0 { ColumnsError::MayBePrice } else { ColumnsError::NoUnits };
    let units = chosen(&hints.stock_column, units).ok_or(doubt)?;
    let names = sku.clone().or_else(|| title.clone()).ok_or(ColumnsError::NoTitles)?;
    if [&sku, &title].into_iter().flatten().any(|other| folded(other) == folded(&units)) {
        return Err(ColumnsError::SharedColumn);
    }
    let resolved =
        Hints { sku_column: Some(names), stock_column: Some(units), title_column: title, source: hints.source, ..Hints::default() };
    let header = header::read(row, &resolved)?;
    Ok(Header { is_named_by_title: sku.is_none(), ..header })
}

fn has(words: &str, heading: &str) -> bool {
    words.split(' ').any(|word| word == folded(heading))
}

fn width(top: &Row<'_>) -> usize {
    let used = top.cells.iter().rposition(|cell| !cell.is_empty()).unwrap_or(0) + 1;
    match &top.cells[..] {
        [_, title, _] if used == 2 && !is_number(title) => 3,
        _ => used.max(2),
    }
}

/// Whether the row may contain a price: a cell looks like money, or the row has two numbers, either of which could be the units.
fn may_have_price(cells: &[String], width: usize) -> bool {
    let is_money = |cell: &String| {
        let bare = CURRENCIES.iter().fold(cell.clone(), |rest, sign| rest.replace(sign, ""));
        let has_cents = bare.rsplit_once(['.', ',']).is_some_and(|(_, cents)| cents.len() == 2 || cents.starts_with('-'));
        is_number(&bare) && (bare != *cell || has_cents)
    };
    cells.iter().any(is_money) || (width == 3 && cells.len() == 3 && cells[1..].iter().all(|cell| is_number(cell)))
}

impl Form {
    /// Generates SKU names for entries whose field `sku` still holds the title.
    pub(super) fn name_by_title(&self, drafts: &mut [Draft]) {
        for Draft { entry, .. } in drafts.iter_mut().filter(|draft| draft.entry.action == Action::New) {
            let title = entry.sku.to_lowercase();
            let words: Vec<&str> = title.split(|c: char| !is_kept(c)).filter(|word| !word.is_empty()).collect();
            let own = words.join("-").trim_matches(['-', '.']).to_owned();
            let name = if self.prefix.is_empty() { own.clone() } else { format!("{}-{own}", self.prefix) };
            match cells::name(&name) {
                _ if own.is_empty() => entry.leave_out(Action::Wrong, "the title has no letter or digit"),
                Ok(name) => entry.sku = name,
                Err(error) => entry.leave_out(Action::Wrong, error.to_string()),
            }
        }
    }
}

/// Whether a character stays in a generated SKU name. `.`, `+` and `½` stay, because they distinguish sizes.
fn is_kept(c: char) -> bool {
    c.is_alphanumeric() || ".+".contains(c) || unicode_normalization::char::is_combining_mark(c)
}
