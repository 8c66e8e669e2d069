//! Turns a file into the list of changes to import. Every row with a SKU or a number gets an entry, so none is dropped silently.

use std::collections::BTreeSet;

use holdfast_api::limits::MAX_UPLOAD_ROWS;
use thiserror::Error;

use super::draft::Drafts;
use super::header::{self, Header};
use super::hints::Hints;
use super::limits::MAX_PLAN_TEXT_BYTES;
use super::plan::{Action, Entry, ImportPlan};
use super::{list, settle, shape};
use crate::sheet::cells::{self, shown_list};
use crate::sheet::header::Mismatch;
use crate::sheet::limits::MAX_SHEET_ROWS;
use crate::sheet::table::{TableError, header_in_text, header_in_workbook};
use crate::sheet::workbook::{Workbook, WorkbookError};
use crate::sheet::{Row, encoding, sample, text};

/// Why a whole file of SKUs is refused.
#[derive(Debug, Error)]
pub(super) enum SheetError {
    #[error(transparent)]
    Workbook(#[from] WorkbookError),
    #[error(transparent)]
    Encoding(#[from] encoding::EncodingError),
    #[error(transparent)]
    Header(#[from] Mismatch),
    #[error(transparent)]
    Columns(#[from] list::ColumnsError),
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("choose the sheet with the items with --sheet")]
    NoSheetChosen,
    #[error("the sheet has more than {MAX_SHEET_ROWS} rows: split it")]
    TooManyRows,
    #[error("its names and titles have more than {} MiB: split it", MAX_PLAN_TEXT_BYTES >> 20)]
    TooMuchText,
    #[error("there is no SKU below the header in line {}", .line)]
    NoSku { line: u64 },
    #[error("no row has the location {wanted:?}. The locations are {}", shown_list(.locations, "; "))]
    UnknownLocation { wanted: String, locations: Vec<String> },
    #[error("choose a location with --location. The locations are {}", shown_list(.locations, "; "))]
    NoLocationChosen { locations: Vec<String> },
}

/// The header and locations found so far. The console's preview shows them even if the file is then refused.
#[derive(Default)]
pub(super) struct Found {
    pub(super) header: Option<Header>,
    pub(super) locations: BTreeSet<String>,
}

/// Reads a file as if the cluster had no SKUs yet. An error concerns the whole file.
pub(super) fn read(bytes: &[u8], hints: &Hints) -> Result<ImportPlan, SheetError> {
    read_finding(bytes, hints, &mut Found::default())
}

pub(super) fn read_finding(bytes: &[u8], hints: &Hints, found: &mut Found) -> Result<ImportPlan, SheetError> {
    match Workbook::open(bytes)? {
        Some(_) if hints.encoding.is_some() => Err(TableError::EncodingOfWorkbook.into()),
        Some(workbook) => read_workbook(workbook, hints, found),
        None if hints.sheet.is_some() => Err(TableError::SheetOfText.into()),
        None => read_text(bytes, hints, found),
    }
}

fn read_text(bytes: &[u8], hints: &Hints, found: &mut Found) -> Result<ImportPlan, SheetError> {
    let decoded = encoding::decode(bytes, hints.encoding)?;
    let usual = header_in_text(&decoded.text, |row| header::read(row, hints));
    let header = usual.or_else(|mismatch| {
        let of_list = hints.form.as_ref().and_then(|_| {
            let separator = sample::separator(&decoded.text);
            list::header(&text::rows(&decoded.text, separator).take(MAX_UPLOAD_ROWS).collect::<Vec<_>>(), Some(separator), hints)
        });
        of_list.unwrap_or(Err(mismatch.into()))
    })?;
    let plan = plan(text::rows(&decoded.text, header.separator.unwrap_or(b',')).map(Ok), &header, hints, found)?;
    Ok(ImportPlan { encoding: decoded.encoding.name(), is_encoding_guessed: decoded.is_guessed, ..plan })
}

fn read_workbook(mut workbook: Workbook<'_>, hints: &Hints, found: &mut Found) -> Result<ImportPlan, SheetError> {
    let (name, header) = match header_in_workbook(&mut workbook, hints.sheet.as_deref(), "SKUs and units", |row| header::read(row, hints)) {
        Err(TableError::Header(closest)) if hints.form.is_some() => {
            let names = workbook.worksheets(hints.sheet.as_deref())?;
            let [name] = &names[..] else { return Err(SheetError::NoSheetChosen) };
            let rows: Vec<Row<'_>> = workbook.rows(name)?.take(MAX_UPLOAD_ROWS).collect::<Result<_, _>>()?;
            (name.clone(), list::header(&rows, None, hints).ok_or(closest)??)
        }
        usual => usual?,
    };
    let (hidden, mut plan) = (workbook.hidden_rows(&name), plan(workbook.rows(&name)?, &header, hints, found)?);
    plan.entries.iter_mut().for_each(|entry| entry.is_hidden = hidden.contains(&entry.line));
    Ok(ImportPlan { sheet: Some(name), ..plan })
}

fn plan<'a>(
    rows: impl Iterator<Item = Result<Row<'a>, WorkbookError>>,
    header: &Header,
    hints: &Hints,
    found: &mut Found,
) -> Result<ImportPlan, SheetError> {
    found.header = Some(header.clone());
    let (mut drafts, locations) = (Drafts::new(header, hints), &mut found.locations);
    let is_data = |row: &Row<'_>| row.line > header.line && !header.is_repeated_in(row);
    for (number, row) in rows.filter(|row| row.as_ref().map_or(true, is_data)).enumerate() {
        let row = row?;
        if number == MAX_SHEET_ROWS {
            return Err(SheetError::TooManyRows);
        }
        let remark = match shape::check(&row, header) {
            Ok(remark) => remark,
            Err(entry) => {
                drafts.add_settled(*entry);
                continue;
            }
        };
        drafts.note_product(&row);
        let location = row.cell(header.location);
        if locations.insert(location.to_owned()) {
            drafts.text_bytes += location.len();
        }
        match hints.location.as_deref().filter(|_| header.location.is_some()) {
            // A row with an empty location may still belong to the wanted location, because a merged cell has text only in its first row.
            // So report the row instead of ignoring it.
            Some(_) if location.is_empty() && !row.cell(header.sku).is_empty() => {
                let action = if header.source.is_shop() { Action::Skipped } else { Action::Wrong };
                drafts.add_settled(Entry::new(row.line).with(action, "the row has no location"));
            }
            Some(wanted) if !is_same(wanted, location) => {}
            _ => drafts.add(&row, remark.as_deref()),
        }
        if drafts.text_bytes > MAX_PLAN_TEXT_BYTES {
            return Err(SheetError::TooMuchText);
        }
    }
    check_locations(locations, header, hints)?;
    let entries = settle::entries(drafts.finish(), header, hints);
    if entries.is_empty() {
        return Err(SheetError::NoSku { line: header.line });
    }
    let [sku_column, stock_column] = [header.sku, header.stock].map(|column| header.headings[column].clone());
    Ok(ImportPlan {
        source: header.source,
        encoding: "UTF-8",
        is_encoding_guessed: false,
        sheet: None,
        sku_column,
        stock_column,
        unread_columns: header.unread(),
        warning: header.warning(hints),
        entries,
    })
}

fn is_same(one: &str, other: &str) -> bool {
    cells::title(&one.to_lowercase()) == cells::title(&other.to_lowercase())
}

fn check_locations(locations: &BTreeSet<String>, header: &Header, hints: &Hints) -> Result<(), SheetError> {
    let locations: Vec<String> = locations.iter().filter(|location| !location.is_empty()).cloned().collect();
    match &hints.location {
        Some(wanted) if header.location.is_some() && !locations.iter().any(|location| is_same(wanted, location)) => {
            Err(SheetError::UnknownLocation { wanted: wanted.clone(), locations })
        }
        None if header.source.is_shop() && locations.iter().any(|location| !is_same(location, &locations[0])) => {
            Err(SheetError::NoLocationChosen { locations })
        }
        _ => Ok(()),
    }
}
