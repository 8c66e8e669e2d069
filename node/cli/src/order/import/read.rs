//! Turns a sheet's rows into orders in two passes. The first pass finds the date format, the chains of replacements, and the orders whose
//! rows are not adjacent. The second pass builds the orders.
//!
//! If an order's rows are not adjacent, they are kept in memory until its last row is read.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::hash::BuildHasher as _;

use holdfast_api::Time;
use holdfast_api::limits::MAX_CHAIN_ORDERS;

use super::columns::{Header, Hints, Part};
use super::entry::{Action, Earlier, Entry, Spool};
use super::group;
use super::limits::{MAX_ORDER_ROWS, MAX_ORDERS, SAMPLED_PAYMENTS, SHOWN_NOTED};
use super::row::{Kind, OrderRow, Reader};
use super::sheet::Sheet;
use crate::sheet::Row;
use crate::sheet::cells::shown;
use crate::sheet::sums;
use crate::sheet::table::TableError;

/// The orders of a file.
pub(super) struct Orders {
    /// The orders that replace another order.
    pub(super) changes: Spool,
    pub(super) others: Spool,
    /// The first SKUs of the rows that `--sale` or `--where` leaves out.
    pub(super) outside: BTreeSet<String>,
}

#[derive(Default)]
struct Survey {
    /// For each order whose rows are not adjacent, by id: the line number of its last row.
    scattered: HashMap<String, u64>,
    /// For each order that another order replaces, by id: the id of the order that it had replaced in turn, and its own payment id.
    replaced: HashMap<String, (Option<String>, Option<String>)>,
}

/// Reads all orders of the sheet. `now` is the latest time at which an order may have been placed.
pub(super) fn orders(sheet: &Sheet, hints: &Hints, now: Time) -> Result<Orders, TableError> {
    let header = &sheet.header;
    header.check()?;
    let mut reader = Reader::new(header, hints, now);
    let survey = Survey::of(sheet, &mut reader)?;
    let mut orders = Orders { changes: Spool::new()?, others: Spool::new()?, outside: BTreeSet::new() };
    let (mut current, mut waiting) = (None::<(String, Vec<OrderRow>)>, HashMap::<String, Vec<OrderRow>>::new());
    let mut finish = |entry: Entry| if entry.earlier.is_empty() { &mut orders.others } else { &mut orders.changes }.push(&entry);
    let entry = |(id, rows)| survey.with_chain(group::entry(id, rows, header, hints));
    sheet.each_row(|row| {
        let at = |fault: String| TableError::Line { line: row.line, fault };
        let remark = check_shape(row, header).map_err(at)?;
        let Some(id) = id_of(&reader, row).map_err(at)? else {
            current.take().map(entry).map(&mut finish).transpose()?;
            return Ok(finish(Entry { line: row.line, action: Action::Skipped, note: "no order".into(), ..Entry::default() })?);
        };
        let mut read = reader.read(row).map_err(|error| at(error.to_string()))?;
        if read.kind == Kind::Outside && orders.outside.len() < SHOWN_NOTED {
            orders.outside.insert(shown(reader.cell(row, Part::Sku)));
        }
        if let Ok(content) = &mut read.content {
            content.note = content.note.take().or(remark);
        }
        current.take_if(|(open, _)| *open != id).map(entry).map(&mut finish).transpose()?;
        let last = survey.scattered.get(&id);
        let rows =
            if last.is_some() { waiting.entry(id.clone()).or_default() } else { &mut current.get_or_insert((id.clone(), Vec::new())).1 };
        rows.push(read);
        if rows.len() > MAX_ORDER_ROWS {
            return Err(at(format!("more than {MAX_ORDER_ROWS} rows have the id {}: see --id-column", shown(&id))));
        }
        if last == Some(&row.line) {
            waiting.remove_entry(&id).map(entry).map(&mut finish).transpose()?;
        }
        Ok(())
    })?;
    current.map(entry).map(&mut finish).transpose()?;
    match waiting.values().map(|rows| rows[0].line).min() {
        Some(line) => Err(TableError::Line { line, fault: "the file has changed while it was read".into() }),
        None => Ok(orders),
    }
}

impl Survey {
    fn of(sheet: &Sheet, reader: &mut Reader<'_>) -> Result<Self, TableError> {
        let (mut survey, mut seen, mut previous, mut payments) = (Self::default(), HashSet::new(), String::new(), Vec::new());
        sheet.each_row(|row| {
            // Skip rows without a valid id. The second pass, in `orders`, reports them.
            let Ok(Some(id)) = id_of(reader, row) else {
                previous.clear();
                return Ok(());
            };
            reader.dates.survey(row.cell(reader.header.column(Part::Date)));
            if !reader.cell(row, Part::ReplacedBy).is_empty() {
                let links = (reader.text(row, Part::Replaces), reader.visible(row, Part::Payment, "payment"));
                survey.replaced.insert(id.clone(), (links.0.unwrap_or_default(), links.1.unwrap_or_default()));
            }
            let is_next = id != previous;
            if !is_next {
                reader.header.signs.survey(row);
            }
            // An id that reappears after other ids belongs to an order with scattered rows. `seen` has only hashes of ids, but a collision
            // is harmless: an order that is wrongly taken as scattered is still read correctly.
            if (is_next && !seen.insert(reader.hasher.hash_one(&id))) || survey.scattered.contains_key(&id) {
                survey.scattered.insert(id.clone(), row.line);
            } else if is_next && payments.len() < SAMPLED_PAYMENTS && !reader.cell(row, Part::Payment).is_empty() {
                payments.push((row.line, reader.cell(row, Part::Payment).to_owned()));
            }
            previous = id;
            let too_many = || TableError::Line { line: row.line, fault: format!("a cluster can import {MAX_ORDERS} orders") };
            (seen.len() <= MAX_ORDERS).then_some(()).ok_or_else(too_many)
        })?;
        check_payments(&payments, reader.header).map(|()| survey)
    }

    /// Extends `entry.earlier`, the orders that this order replaces directly or indirectly, as far back as the file has them.
    fn with_chain(&self, mut entry: Entry) -> Entry {
        while entry.earlier.len() < MAX_CHAIN_ORDERS
            && let Some(last) = entry.earlier.last_mut()
            && let Some((before, payment)) = self.replaced.get(&last.id)
        {
            last.payment.clone_from(payment);
            let Some(id) = before.clone() else { break };
            entry.earlier.push(Earlier { id, payment: None });
        }
        entry
    }
}

/// Returns a row's order id, or `None` for a row of no order, such as a total. Any other row without an id fails the whole file: it may
/// belong to the order above, which would then be imported incomplete.
pub(super) fn id_of(reader: &Reader<'_>, row: &Row<'_>) -> Result<Option<String>, String> {
    let is_blank = |part| Some(reader.cell(row, part)).is_some_and(|cell| cell.is_empty() || sums::is_label(cell));
    let is_sum = || is_blank(Part::Id) || row.cells.iter().skip(1).all(String::is_empty) && reader.header.column(Part::Id) == Some(0);
    if [Part::Sku, Part::Buyer, Part::Seats].into_iter().all(is_blank) && is_sum() {
        return Ok(None);
    }
    let missing = || format!("the row has nothing under {}: write the order's id in each row", shown(reader.header.heading(Part::Id)));
    reader.id(row)?.ok_or_else(missing).map(Some)
}

/// Checks that the payment column contains ids. A column named `Payment` often has the method, status or amount instead.
pub(super) fn check_payments(payments: &[(u64, String)], header: &Header) -> Result<(), TableError> {
    let distinct: HashSet<&String> = payments.iter().map(|(_, payment)| payment).collect();
    let has_ids = 2 * distinct.iter().filter(|payment| is_payment_id(payment)).count() > payments.len();
    let Some((line, example)) = payments.first().filter(|_| !has_ids && !header.is_own && !header.is_payment_named) else { return Ok(()) };
    let heading = shown(header.heading(Part::Payment));
    let fault =
        format!("{} under {heading} looks like no id of a payment: name the column with --payment-column, or none with ''", shown(example));
    Err(TableError::Line { line: *line, fault })
}

pub(super) fn is_payment_id(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_digit()) && !is_amount(text)
}

fn is_amount(text: &str) -> bool {
    text.rsplit_once(['.', ',']).is_some_and(|(_, cents)| cents.bytes().take_while(u8::is_ascii_digit).count() == 2 && text.len() < 12)
}

/// Refuses a row whose cells may have slipped into the wrong columns. Returns a remark for the user if the row is accepted although its
/// quotation marks are suspicious.
fn check_shape(row: &Row<'_>, header: &Header) -> Result<Option<String>, String> {
    let is_heading = |part| row.cells.iter().any(|cell| cell.eq_ignore_ascii_case(header.heading(part)));
    if [Part::Id, Part::Buyer, Part::Sku].into_iter().all(is_heading) {
        return Err("a second header with other columns: make each table a file of its own".into());
    }
    let is_row = |line: &str, separator| line.split(separator).count() >= header.width;
    let remark = row.check_quotes(header.used(), is_row).map_err(|error| error.to_string())?;
    let Some(written) = row.written else { return Ok(remark) };
    if row.is_too_wide || row.cells.iter().skip(header.headings.len()).any(|cell| !cell.is_empty()) {
        return Err(format!("more cells than headings: put a cell that contains {:?} in quotation marks", char::from(written.separator)));
    }
    if row.cells.len() < header.width && row.cells.len() > 1 && !written.text.ends_with('\n') {
        return Err("the file ends in the middle of this row: export it again".into());
    }
    Ok(remark)
}
