//! Finds the header of a sheet, and with it the separator, the source and the columns.

use clap::{Args, ValueEnum};
use unicode_normalization::UnicodeNormalization;

use super::cells::shown_list;
use super::limits::{HEADER_WITHIN_ROWS, MAX_COLUMNS};
use super::source::Source;
use super::table::{self, Row, SEPARATORS};

// What the user says about a sheet.
#[derive(Debug, Default, Args)]
pub(super) struct Hints {
    /// Heading of the column with the names of the SKUs. Default: SKU, or that of a known export.
    #[arg(long, value_name = "HEADING")]
    pub(super) sku_column: Option<String>,
    /// Heading of the column with the units. Default: Stock, Units, Quantity or Qty, or that of a known export.
    #[arg(long, value_name = "HEADING")]
    pub(super) stock_column: Option<String>,
    /// Heading of the column with the titles. Default: Title or Name, if there is one.
    #[arg(long, value_name = "HEADING")]
    pub(super) title_column: Option<String>,
    /// Take the units of this location only. Required if a Shopify export has several.
    #[arg(long, value_name = "NAME")]
    pub(super) location: Option<String>,
    /// What wrote the file, if its headings do not show it: shopify-products, shopify-inventory, woocommerce, pretix or own.
    #[arg(long, hide_possible_values = true)]
    pub(super) source: Option<Source>,
}

/// The header, and the positions of the columns that [`Layout`](super::source::Layout) explains.
#[derive(Debug)]
pub(super) struct Header {
    pub(super) row: Row,
    pub(super) separator: u8,
    pub(super) source: Source,
    pub(super) sku: usize,
    pub(super) stock: usize,
    pub(super) title: Option<usize>,
    pub(super) options: Vec<usize>,
    pub(super) date: Option<usize>,
    pub(super) location: Option<usize>,
    pub(super) tracker: Option<usize>,
    pub(super) backorders: Option<usize>,
}

/// Why a row is not the header.
struct Mismatch {
    /// Columns found, then cells. The user hears about the row that came closest.
    closeness: (usize, usize),
    reason: String,
}

/// The first row that names a column of SKUs and one of units, under any separator.
pub(super) fn find(text: &str, hints: &Hints) -> Result<Header, String> {
    let mut candidates = SEPARATORS.map(|separator| (table::rows(text, separator).take(HEADER_WITHIN_ROWS).peekable(), separator));
    // In the order of their lines, and few at a time: each may be as large as the file.
    let by_line = std::iter::from_fn(|| {
        let lines = candidates.iter_mut().filter_map(|candidate| Some((candidate.0.peek()?.line, candidate)));
        let (_, (rows, separator)) = lines.min_by_key(|(line, _)| *line)?;
        Some((rows.next()?, *separator))
    });
    let mut closest = Mismatch { closeness: (0, 0), reason: "the file is empty".into() };
    for (row, separator) in by_line {
        match read(row, separator, hints) {
            Ok(header) => return Ok(header),
            Err(mismatch) if mismatch.closeness > closest.closeness => closest = mismatch,
            Err(_) => {}
        }
    }
    Err(closest.reason)
}

fn read(row: Row, separator: u8, hints: &Hints) -> Result<Header, Mismatch> {
    let headings: Vec<String> = row.cells.iter().map(|cell| folded(cell)).collect();
    let all = |names: &[&str]| -> Vec<usize> {
        let names: Vec<String> = names.iter().map(|name| folded(name)).collect();
        (0..headings.len()).filter(|column| names.contains(&headings[*column])).collect()
    };
    let first = |names: &[&str]| all(names).first().copied();
    let named_or = |hint: Option<&str>, usual: &[&str]| hint.map_or_else(|| all(usual), |hint| all(&[hint]));

    let marked = Source::value_variants().iter().copied().find(|source| first(source.layout().marks).is_some());
    let source = hints.source.or(marked).unwrap_or(Source::Own);
    let layout = source.layout();
    let location = first(layout.location);
    // Without a column of locations each location is a column, as in Shopify's short export.
    let location_as_column = hints.location.as_deref().filter(|_| location.is_none());
    let skus = named_or(hints.sku_column.as_deref(), layout.sku);
    let stocks = named_or(location_as_column.or(hints.stock_column.as_deref()), layout.stock);
    let title = named_or(hints.title_column.as_deref(), layout.title).first().copied();

    let mismatch = |what: &str| Mismatch {
        closeness: (skus.len() + stocks.len(), row.cells.len()),
        reason: format!("line {} has {what}. Its headings are {}", row.line, shown_list(&row.cells, ", ")),
    };
    let (sku, stock) = match (skus.as_slice(), stocks.as_slice()) {
        _ if row.is_too_wide => return Err(mismatch(&format!("more than {MAX_COLUMNS} columns"))),
        ([], []) => return Err(mismatch("no columns of SKUs and units: name them with --sku-column and --stock-column")),
        ([], _) => return Err(mismatch("no column of SKUs: name it with --sku-column")),
        (_, []) if location_as_column.is_some() => return Err(mismatch("no column for --location")),
        (_, []) if source == Source::ShopifyProducts => {
            return Err(mismatch("no column of units: in Shopify, export the inventory instead"));
        }
        (_, []) => return Err(mismatch("no column of units: name it with --stock-column")),
        _ if title.is_none() && hints.title_column.is_some() => return Err(mismatch("no column for --title-column")),
        ([sku], [stock]) => (*sku, *stock),
        ([_], _) => return Err(mismatch("several columns of units: choose one with --stock-column, or rename the others")),
        _ => return Err(mismatch("several columns of SKUs: choose one with --sku-column, or rename the others")),
    };
    let (options, date, tracker, backorders) = (all(layout.options), first(layout.date), first(layout.tracker), first(layout.backorders));
    Ok(Header { row, separator, source, sku, stock, title, options, date, location, tracker, backorders })
}

/// Headings are equal whatever their case, blanks and punctuation.
fn folded(heading: &str) -> String {
    let letters: String = heading.nfc().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect();
    if letters.is_empty() { heading.to_owned() } else { letters }
}
