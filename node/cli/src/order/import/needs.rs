//! Finds all options that the rows of a file need. Reading stops at the first fault of a file or an order, so the user would otherwise
//! learn of one option in each run. This pass runs only after a failure, and tolerates everything.

use std::collections::{BTreeSet, HashSet};
use std::hash::BuildHasher as _;

use holdfast_api::Time;

use super::columns::{Hints, Part};
use super::dates::{DateError, DateOrder, Dates};
use super::ledger::Ledger;
use super::limits::{SAMPLED_PAYMENTS, SHOWN_NOTED};
use super::read::check_payments;
use super::row::Reader;
use super::sheet::Sheet;
use super::signs::Meaning;
use crate::output::word;
use crate::sheet::Row;
use crate::sheet::cells::{self, DecimalMark};

/// The missing options, in alphabetical order. `ledger` is `None` if the cluster has not answered.
pub(super) fn of(sheet: &Sheet, hints: &Hints, ledger: Option<&Ledger>) -> Vec<String> {
    let mut reader = Reader::new(sheet, hints, Time(u64::MAX));
    // The caller reports the error of a file that cannot be read to its end.
    drop(sheet.each_row(|row| {
        reader.dates.survey(row.cell(sheet.header.column(Part::Date)));
        Ok(())
    }));
    let (mut needs, mut seen, mut payments, mut previous) = (BTreeSet::new(), HashSet::new(), Vec::new(), None);
    let mut is_paid = true;
    drop(sheet.each_row(|row| {
        let cell = |part| reader.cell(row, part);
        if [Part::Buyer, Part::Sku, Part::Status].into_iter().all(|part| cell(part).is_empty()) && cell(Part::Id).is_empty() {
            return Ok(());
        }
        let is_first = seen.insert(reader.hasher.hash_one(cell(Part::Id)));
        let mut found = of_date(&reader, cell(Part::Date));
        is_paid = reader.is_paid(row).unwrap_or(Some(true)).unwrap_or(is_paid && !is_first);
        if is_paid && !reader.is_outside(row) {
            found.extend(of_paid(&reader, row, is_first, ledger));
            let (item, role) = (reader.hasher.hash_one([Part::Id, Part::Sku, Part::Units].map(cell)), sheet.header.signs.role(row));
            let repeats_item = previous.replace((item, role)).is_some_and(|earlier| earlier.0 == item && earlier.1 != role);
            let may_repeat = cell(Part::Seats).is_empty() && !hints.one_unit_per_row && hints.choices.same_sku.is_none();
            found.extend((repeats_item && may_repeat).then(|| "--same-sku add or once".to_owned()));
        }
        if is_first && payments.len() < SAMPLED_PAYMENTS && !cell(Part::Payment).is_empty() {
            payments.push((row.line, cell(Part::Payment).to_owned()));
        }
        if needs.len() < SHOWN_NOTED {
            needs.extend(found);
        }
        Ok(())
    }));
    needs.extend(check_payments(&payments, &sheet.header).err().map(|_| "--payment-column HEADING or ''".to_owned()));
    needs.into_iter().collect()
}

fn of_date(reader: &Reader<'_>, cell: &str) -> Vec<String> {
    let zone = || "--time-zone ZONE".to_owned();
    let lacks_zone = |order| matches!(Dates::new(reader.hints.time_zone.clone(), Some(order)).read(cell), Err(DateError::NoZone(_)));
    match reader.dates.read(cell) {
        Err(DateError::NoZone(_)) => vec![zone()],
        Err(DateError::Ambiguous(_)) => {
            let zone = [DateOrder::Dmy, DateOrder::Mdy].into_iter().any(lacks_zone).then(zone);
            zone.into_iter().chain(["--date-order dmy, mdy or ymd".to_owned()]).collect()
        }
        _ => Vec::new(),
    }
}

fn of_paid(reader: &Reader<'_>, row: &Row<'_>, is_first: bool, ledger: Option<&Ledger>) -> Vec<String> {
    let (header, choices, units) = (reader.header, &reader.hints.choices, reader.cell(row, Part::Units));
    let is_foreign = match reader.text(row, Part::Sku) {
        Ok(Some(sku)) => ledger.is_some_and(|ledger| ledger.top(&sku).is_none()),
        sku => sku.is_ok() && header.column(Part::Sku).is_some() && !units.is_empty(),
    };
    let is_guest = is_first && header.column(Part::Buyer).is_some() && reader.text(row, Part::Buyer) == Ok(None);
    let is_read_with = |mark| cells::units(units, mark).is_ok();
    let plain = [
        (is_foreign && choices.sale.is_empty(), "--sale NAME, if the rows without a SKU of Holdfast are to stay out"),
        (is_guest && !choices.guests && !header.is_own, "--guests"),
        (
            reader.hints.decimal_mark.is_none() && !is_read_with(None) && is_read_with(Some(DecimalMark::Point)),
            "--decimal-mark point or comma",
        ),
    ];
    let marks = header.signs.marks(row, Meaning::Unknown).into_iter();
    let marks = marks.map(|at| header.signs.options(row, at, &header.headings[at]));
    let status = reader.is_paid(row).err().map(|_| format!("--paid {0} or --unpaid {0}", word(reader.cell(row, Part::Status))));
    plain.into_iter().filter(|(applies, _)| *applies).map(|(_, option)| option.to_owned()).chain(marks).chain(status).collect()
}
