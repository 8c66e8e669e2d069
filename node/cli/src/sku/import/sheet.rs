//! What the rows of a sheet ask for. Every row with a SKU or a number gets an entry: none is dropped silently.

use std::collections::{BTreeSet, HashMap};

use super::cells::{self, shown_list};
use super::header::{self, Header, Hints};
use super::limits::{MAX_PLAN_TEXT_BYTES, MAX_SHEET_ROWS};
use super::plan::{Action, Entry, Plan};
use super::source::{BACKORDERS_ALLOWED, UNCOUNTED};
use super::table::{self, Row};

/// What people write before the sum of a column, in lower case.
const SUMS: [&str; 8] = ["total", "totals", "subtotal", "grand total", "sum", "summe", "gesamt", "totaal"];

/// The plan for a cluster without SKUs. An error concerns the whole file.
pub(super) fn read(bytes: &[u8], hints: &Hints) -> Result<Plan, String> {
    let (text, encoding) = table::decode(bytes)?;
    let header = header::find(&text, hints)?;
    let mut reader = Reader { header: &header, product: String::new(), first_lines: HashMap::new() };
    let (mut entries, mut locations) = (Vec::new(), BTreeSet::new());
    // Sheets that were joined repeat the header.
    let rows = table::rows(&text, header.separator).filter(|row| row.line > header.row.line && row.cells != header.row.cells);
    let mut text_bytes = 0;
    for (number, row) in rows.enumerate() {
        if number == MAX_SHEET_ROWS {
            return Err(format!("the sheet has more than {MAX_SHEET_ROWS} rows: split it"));
        }
        if let Err(reason) = check_shape(&row, &header) {
            entries.push(Entry::new(row.line).with(Action::Wrong, reason));
            continue;
        }
        reader.note_product(&row);
        let location = row.cell(header.location);
        locations.insert(location.to_owned());
        if header.location.is_none() || hints.location.as_ref().is_none_or(|wanted| is_same(wanted, location)) {
            entries.extend(reader.entry(&row).inspect(|entry| text_bytes += entry.text_bytes()));
        }
        if text_bytes > MAX_PLAN_TEXT_BYTES {
            return Err(format!("its names and titles have more than {} MiB: split it", MAX_PLAN_TEXT_BYTES >> 20));
        }
    }
    check_locations(locations, &header, hints)?;
    if entries.is_empty() {
        return Err(format!("there is no SKU below the header in line {}", header.row.line));
    }
    let [sku_column, stock_column] = [header.sku, header.stock].map(|column| header.row.cell(column).to_owned());
    Ok(Plan { source: header.source, encoding, sku_column, stock_column, entries })
}

fn is_same(one: &str, other: &str) -> bool {
    cells::title(&one.to_lowercase()) == cells::title(&other.to_lowercase())
}

/// Refuses a row whose cells may not be under their headings.
fn check_shape(row: &Row, header: &Header) -> Result<(), String> {
    if row.has_open_quote {
        return Err("a quotation mark is not closed".into());
    }
    let surplus = row.cells.get(header.row.cells.len()..).unwrap_or_default();
    // `1,200` without quotes is two cells, and what it pushes beyond the last column may be empty.
    let next = row.cell(header.stock + 1);
    let may_be_split = next.len() == 3 && cells::is_digits(next);
    if row.is_too_wide || surplus.iter().any(|cell| may_be_split || !cell.is_empty()) {
        return Err(format!("more cells than headings: put a cell that contains {:?} in quotation marks", char::from(header.separator)));
    }
    Ok(())
}

fn check_locations(locations: BTreeSet<String>, header: &Header, hints: &Hints) -> Result<(), String> {
    let locations: Vec<String> = locations.into_iter().filter(|location| !location.is_empty()).collect();
    let all = shown_list(&locations, "; ");
    match &hints.location {
        Some(wanted) if header.location.is_some() && !locations.iter().any(|location| is_same(wanted, location)) => {
            Err(format!("no row has the location {wanted:?}. The locations are {all}"))
        }
        None if header.source.is_shop() && locations.len() > 1 => {
            Err(format!("choose a location with --location. The locations are {all}"))
        }
        _ => Ok(()),
    }
}

struct Reader<'a> {
    header: &'a Header,
    /// Title of the product that the current row belongs to.
    product: String,
    first_lines: HashMap<String, u64>,
}

impl Reader<'_> {
    fn note_product(&mut self, row: &Row) {
        let title = row.cell(self.header.title);
        if !title.is_empty() || self.header.options.is_empty() {
            title.clone_into(&mut self.product);
        }
    }

    /// `None` for a row about something else, such as a further image.
    fn entry(&mut self, row: &Row) -> Option<Entry> {
        let (name, entry) = (row.cell(self.header.sku), Entry::new(row.line));
        if name.is_empty() {
            let action = if self.header.source.is_shop() { Action::Skipped } else { Action::Wrong };
            return (!row.cell(self.header.stock).is_empty()).then(|| entry.with(action, "the row has no SKU"));
        }
        Some(match cells::name(format!("{name} {}", row.cell(self.header.date)).trim_end()) {
            Ok(sku) => self.with_units(row, Entry { sku, title: self.title(row), ..entry }),
            Err(reason) => entry.with(Action::Wrong, reason),
        })
    }

    fn with_units(&mut self, row: &Row, entry: Entry) -> Entry {
        if let Some(reason) = self.reason_to_skip(row) {
            return entry.with(Action::Skipped, reason);
        }
        let first = *self.first_lines.entry(entry.sku.clone()).or_insert(row.line);
        if first != row.line {
            return entry.with(Action::Wrong, format!("line {first} has this SKU too: keep one of the two"));
        }
        let has_backorders = BACKORDERS_ALLOWED.contains(&row.cell(self.header.backorders).to_lowercase().as_str());
        match cells::units(row.cell(self.header.stock)) {
            Ok(units @ 0..) => {
                let note = if has_backorders { "the shop allows backorders; Holdfast stops at 0" } else { "" };
                Entry { stock: Some(units.unsigned_abs()), ..entry }.with(Action::New, note)
            }
            Ok(units) if self.header.source.is_shop() => {
                Entry { stock: Some(0), ..entry }.with(Action::New, format!("the shop has {units}"))
            }
            Ok(units) => entry.with(Action::Wrong, format!("{units} is less than 0")),
            Err(reason) => entry.with(Action::Wrong, reason),
        }
    }

    fn reason_to_skip(&self, row: &Row) -> Option<&'static str> {
        if !self.header.source.is_shop() {
            return SUMS.contains(&row.cell(self.header.sku).to_lowercase().trim_end_matches(':')).then_some("a sum, not a SKU");
        }
        let is_untracked = self.header.tracker.is_some_and(|column| row.cell(column).is_empty());
        match row.cell(self.header.stock).to_lowercase().as_str() {
            "parent" => Some("shares the stock of its parent: order that SKU"),
            "not stocked" => Some("not stocked at this location"),
            units => (is_untracked || UNCOUNTED.contains(&units)).then_some("the shop does not limit its units"),
        }
    }

    fn title(&self, row: &Row) -> Option<String> {
        let options = self.header.options.iter().map(|column| row.cell(*column));
        let parts: Vec<&str> =
            [self.product.as_str()].into_iter().chain(options).filter(|part| !matches!(*part, "" | "Default Title")).collect();
        cells::title(&parts.join(" / "))
    }
}
