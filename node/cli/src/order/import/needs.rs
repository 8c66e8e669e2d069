//! Finds all options that a file needs. Reading stops at the first fault of a file or an order, so the user would otherwise learn of one
//! option in each run. This pass runs only after a failure, and tolerates everything. It reads the rows by the columns of `suggest`.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::BuildHasher as _;

use holdfast_api::Time;

use super::columns::{Hints, Part};
use super::dates::{DateError, DateOrder, Dates};
use super::ledger::Ledger;
use super::limits::{SAMPLED_PAYMENTS, SHOWN_NOTED};
use super::read::{check_payments, id_of};
use super::row::{Reader, status_options};
use super::sheet::Sheet;
use super::signs::{Meaning, Role};
use super::suggest::Suggestion;
use crate::output::word;
use crate::sheet::Row;
use crate::sheet::cells::{self, DecimalMark};

/// What the rows need so far.
#[derive(Default)]
struct Needs {
    options: BTreeSet<String>,
    /// The top sales of the file's SKUs, and whether a paid row has a SKU that Holdfast lacks.
    sales: BTreeSet<String>,
    has_foreign: bool,
    /// The role and the hash of the first row with each order, SKU and units.
    items: HashMap<u64, (Role, u64)>,
}

/// The missing options: first those for columns, then the others in alphabetical order. `ledger` is `None` if the cluster has not answered.
pub(super) fn of(sheet: &Sheet, hints: &Hints, ledger: Option<&Ledger>) -> Vec<String> {
    let suggestion = Suggestion::of(sheet, hints, ledger);
    let header = suggestion.header();
    let mut reader = Reader::new(&header, &suggestion.hints, Time(u64::MAX));
    // The caller reports the error of a file that cannot be read to its end.
    drop(sheet.each_row(|row| {
        reader.dates.survey(row.cell(header.column(Part::Date)));
        Ok(())
    }));
    let (mut needs, mut seen, mut payments, mut is_paid) = (Needs::default(), HashSet::new(), Vec::new(), true);
    drop(sheet.each_row(|row| {
        let id = match id_of(&reader, row) {
            Ok(None) => return Ok(()),
            id => id.unwrap_or_default(),
        };
        let is_first = seen.insert(reader.hasher.hash_one(&id));
        let mut found = of_date(&reader, reader.cell(row, Part::Date));
        is_paid = reader.status(row).unwrap_or(Some(true)).unwrap_or(is_paid && !is_first);
        if is_paid && !header.signs.unpaid(row).contains(&Some(true)) {
            // A row of other goods may have the status, the buyer or the refund of its whole order.
            found.extend(of_order(&reader, row, is_first));
            if !reader.is_outside(row) {
                found.extend(needs.of_item(&reader, row, id.as_deref(), ledger));
            }
        }
        if is_first && payments.len() < SAMPLED_PAYMENTS && !reader.cell(row, Part::Payment).is_empty() {
            payments.push((row.line, reader.cell(row, Part::Payment).to_owned()));
        }
        if needs.options.len() < SHOWN_NOTED {
            needs.options.extend(found);
        }
        Ok(())
    }));
    needs.options.extend(check_payments(&payments, &header).err().map(|_| ignored(Part::Payment)));
    let sales = needs.sales().filter(|_| hints.choices.sale.is_empty() && !header.is_own);
    suggestion.options.iter().cloned().chain(needs.options).chain(sales).collect()
}

impl Needs {
    fn of_item(&mut self, reader: &Reader<'_>, row: &Row<'_>, id: Option<&str>, ledger: Option<&Ledger>) -> Vec<String> {
        let (cell, hints) = (|part| reader.cell(row, part), reader.hints);
        let sku = reader.text(row, Part::Sku).unwrap_or_default();
        let sale = ledger.zip(sku.as_deref()).and_then(|(ledger, sku)| ledger.top(sku));
        self.sales.extend(sale.filter(|_| self.sales.len() <= SHOWN_NOTED).map(str::to_owned));
        self.has_foreign |= sale.is_none() && (sku.is_some() || !cell(Part::Units).is_empty());
        let is_seatless = sale.is_some() && ledger.zip(sku.as_deref()).is_some_and(|(ledger, sku)| ledger.seating(sku).is_none());

        let own = (reader.header.signs.role(row), reader.hasher.hash_one(&row.cells));
        let item = reader.hasher.hash_one((id, &sku, cell(Part::Units), cell(Part::Seats)));
        let is_repeat = self.items.get(&item).is_some_and(|first| first.0 != own.0 || first.1 == own.1);
        self.items.entry(item).or_insert(own);
        let may_repeat = sku.is_some() && !hints.one_unit_per_row && hints.choices.same_sku.is_none();

        let is_doubtful = |units: &str| cells::units(units, None).is_err() && cells::units(units, Some(DecimalMark::Point)).is_ok();
        let plain = [
            (is_repeat && may_repeat, "--same-sku once or add"),
            (hints.decimal_mark.is_none() && is_doubtful(cell(Part::Units)), "--decimal-mark point or comma"),
        ];
        let stray = [Part::Seats, Part::From, Part::To].into_iter().filter(|part| is_seatless && !cell(*part).is_empty());
        let stray = stray.map(|part| format!("{}, if Holdfast is to keep no seats or journeys", ignored(part)));
        plain.into_iter().filter(|(applies, _)| *applies).map(|(_, option)| option.to_owned()).chain(stray).collect()
    }

    /// The advice for rows without a SKU of Holdfast. If no row has one, `--sale` would leave everything out.
    fn sales(&self) -> Option<String> {
        let named = match self.sales.len() {
            0 => return None,
            1..=SHOWN_NOTED => self.sales.iter().map(|sale| format!("--sale {}", word(sale))).collect::<Vec<_>>().join(" "),
            _ => "--sale NAME for each of its sales".to_owned(),
        };
        self.has_foreign.then(|| format!("{named}, if the rows without a SKU of Holdfast are to stay out"))
    }
}

fn ignored(part: Part) -> String {
    format!("{} ''", part.option())
}

fn of_date(reader: &Reader<'_>, cell: &str) -> Vec<String> {
    let zone = || "--time-zone ZONE".to_owned();
    let lacks_zone = |order| matches!(Dates::new(reader.hints.time_zone.clone(), Some(order)).read(cell), Err(DateError::NoZone(_)));
    match reader.dates.read(cell) {
        Err(DateError::NoZone(_)) => vec![zone()],
        Err(DateError::Ambiguous(_)) => {
            let zone = [DateOrder::Dmy, DateOrder::Mdy].into_iter().any(lacks_zone).then(zone);
            zone.into_iter().chain(["--date-order dmy or mdy or ymd".to_owned()]).collect()
        }
        _ => Vec::new(),
    }
}

fn of_order(reader: &Reader<'_>, row: &Row<'_>, is_first: bool) -> Vec<String> {
    let header = reader.header;
    let is_guest = is_first && !reader.hints.choices.guests && !header.is_own && reader.buyer(row) == Ok(None);
    let unread = [(Part::Payment, reader.visible(row, Part::Payment, "payment").is_err()), (Part::Metadata, reader.metadata(row).is_err())];
    let unread = unread.into_iter().filter(|(_, is_unread)| *is_unread && !header.is_own).map(|(part, _)| ignored(part));
    let marks = header.signs.marks(row, Meaning::Unknown).into_iter().map(|at| header.signs.options(row, at, &header.headings[at]));
    let status = reader.status(row).err().map(|_| status_options(reader.cell(row, Part::Status)));
    is_guest.then(|| "--guests".to_owned()).into_iter().chain(unread).chain(marks).chain(status).collect()
}
