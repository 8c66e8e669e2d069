//! Suggests the columns that a file's header leaves open, by their headings and their first cells.
//!
//! A suggestion is only advice, and nothing is imported by it. It lets the same run judge the rows, which may need further options.

use std::collections::HashSet;

use holdfast_inventory::check_visible;

use super::columns::{Header, Hints, Part};
use super::dates::{DateError, DateOrder, Dates};
use super::ledger::Ledger;
use super::limits::{SAMPLED_ROWS, SHOWN_RIVALS};
use super::read::is_payment_id;
use super::row::{PAID, UNPAID, telephone};
use super::sheet::Sheet;
use super::signs::{COUNTS, has_any, is_net, is_of_cancels};
use crate::output::word;
use crate::sheet::Row;
use crate::sheet::cells::{self, DecimalMark, unguarded};
use crate::sheet::header::folded;

const NO_SKUS: &str = "--sku-column HEADING, unless you first create the SKUs: no cell has the name of one";

/// The options of the user with the suggested ones.
pub(super) struct Suggestion<'a> {
    pub(super) hints: Hints,
    /// The suggested options, as the user would type them.
    pub(super) options: Vec<String>,
    header: &'a Header,
    rows: Vec<Vec<String>>,
}

impl<'a> Suggestion<'a> {
    /// `ledger` is `None` if the cluster has not answered.
    pub(super) fn of(sheet: &'a Sheet, hints: &Hints, ledger: Option<&Ledger>) -> Self {
        let mut all = Self { hints: hints.clone(), options: Vec::new(), header: &sheet.header, rows: Vec::new() };
        // The caller reports the error of a file that cannot be read to its end.
        drop(sheet.each_row(|row| {
            all.rows.extend((all.rows.len() < SAMPLED_ROWS).then(|| row.cells.clone()));
            Ok(())
        }));
        if !all.header.is_own {
            all.id();
            all.status();
            all.buyer();
            all.sku(ledger);
            all.units(ledger);
            all.optional();
        }
        all
    }

    /// The file's header as these options read it.
    pub(super) fn header(&self) -> Header {
        Header::of(Row { line: self.header.line, cells: self.header.headings.clone(), ..Row::default() }, &self.hints)
    }

    fn id(&mut self) {
        let is_id = |heading: &str| has_any(heading, &["order", "bestell", "increment", "invoice", "sale"]);
        let is_number =
            |heading: &str| ["id", "number", "no", "nr", "nummer", "code", "ref", "reference"].iter().any(|it| heading.ends_with(it));
        if let Some(mut columns) = self.open(Part::Id, |heading| is_id(heading) && is_number(heading) && !heading.contains("item")) {
            // A plain `ID` is often that of the row.
            columns.sort_by_key(|at| folded(&self.header.headings[*at]) == "id");
            self.choose(Part::Id, &columns, "--id-column HEADING");
        }
    }

    fn status(&mut self) {
        let is_known = |cell: &str| PAID.split(' ').chain(UNPAID.split_whitespace()).any(|known| known == folded(cell));
        let is_status = |heading: &str| heading.ends_with("status") && !has_any(heading, &["fulfil", "shipping", "delivery"]);
        if let Some(columns) = self.open(Part::Status, |heading| is_status(heading) || heading == "state").filter(|_| !self.hints.all_paid)
        {
            let mut columns = self.ranked(columns, is_known);
            // The other columns of statuses still mark cancels.
            columns.sort_by_key(|at| !has_any(&folded(&self.header.headings[*at]), &["payment", "financial"]));
            columns.retain(|at| is_status(&folded(&self.header.headings[*at])) || self.count(*at, is_known) > 0);
            self.hints.all_paid = columns.is_empty() && self.header.column(Part::Status).is_none();
            self.choose(Part::Status, &columns, "--all-paid, if the file has only paid orders");
        }
    }

    fn buyer(&mut self) {
        let is_name = |cell: &str| check_visible(cell).is_ok() || telephone(unguarded(cell)).is_some();
        let usual = self.header.candidates(Part::Buyer);
        let is_fit = |at: &usize| 2 * self.count(*at, is_name) >= self.count(*at, |_| true);
        if self.hints.named()[Part::Buyer as usize] == Some("") || usual.len() == 1 && usual.iter().all(is_fit) {
            return;
        }
        let others = self.columns(|heading| has_any(heading, &["mail", "phone", "telefon", "mobile"]));
        let others = others.filter(|at| !usual.contains(at) && self.count(*at, |cell| cell.contains('@') || is_phone(cell)) > 0);
        let columns = self.ranked(usual.iter().copied().chain(others).filter(is_fit).collect(), |cell| cell.contains('@'));
        self.hints.choices.guests |= columns.is_empty();
        self.choose(Part::Buyer, &columns, "--buyer-column '' --guests");
    }

    fn sku(&mut self, ledger: Option<&Ledger>) {
        let is_known = |cell: &str| ledger.is_some_and(|ledger| ledger.top(unguarded(cell)).is_some());
        let usual = self.header.candidates(Part::Sku);
        let known = self.ranked((0..self.header.width).filter(|at| self.count(*at, is_known) > 0).collect(), is_known);
        if let [only] = usual[..] {
            if !known.contains(&only) && !known.is_empty() {
                self.choose(Part::Sku, &known, "");
            } else if known.is_empty() && (ledger.is_some() || self.count(only, |_| true) == 0) {
                self.options.push(NO_SKUS.to_owned());
            }
        } else if known.is_empty() {
            let columns = self.open(Part::Sku, |heading| heading.contains("sku")).unwrap_or_default();
            self.choose(Part::Sku, &columns, NO_SKUS);
        } else {
            self.choose(Part::Sku, &known, "");
        }
    }

    fn units(&mut self, ledger: Option<&Ledger>) {
        let is_units = |cell: &str| cells::units(cell, Some(DecimalMark::Point)).is_ok();
        let Some(mut columns) = self.open(Part::Units, |heading| has_any(heading, &COUNTS) && !heading.contains("total")) else { return };
        columns.retain(|at| !is_of_cancels(&self.header.headings[*at]) && self.count(*at, is_units) > 0);
        let is_ordered = |heading: &str| is_net(heading) || folded(heading).contains("ordered") && !folded(heading).contains("back");
        columns.sort_by_key(|at| !is_ordered(&self.header.headings[*at]));
        // Seats give the units, unless the file's SKUs have none.
        let are_seats_stray = ledger.is_some_and(|ledger| {
            let mut skus = self.rows.iter().flatten().filter(|cell| ledger.top(cell).is_some()).peekable();
            skus.peek().is_some() && skus.all(|sku| ledger.seating(sku).is_none())
        });
        let has_seats = self.header.column(Part::Seats).is_some() && !are_seats_stray;
        if !self.hints.one_unit_per_row && (self.header.column(Part::Units).is_some() || !has_seats) {
            self.hints.one_unit_per_row = columns.is_empty();
            self.choose(Part::Units, &columns, "--one-unit-per-row");
        }
    }

    /// Chooses among the columns that a file need not have, and drops those whose cells do not fit.
    fn optional(&mut self) {
        let is_date = |cell: &str| {
            let read = |order| Dates::new(None, Some(order)).read(cell);
            [DateOrder::Dmy, DateOrder::Mdy, DateOrder::Ymd].into_iter().any(|order| !matches!(read(order), Err(DateError::Malformed(_))))
        };
        for part in [Part::Seats, Part::Reference, Part::Payment, Part::Date] {
            let usual = self.header.candidates(part);
            let is_fit = |at: &usize| match part {
                Part::Payment => 2 * self.distinct(*at, is_payment_id) > self.distinct(*at, |_| true) || self.count(*at, |_| true) == 0,
                Part::Date => 2 * self.count(*at, is_date) >= self.count(*at, |_| true),
                _ => true,
            };
            let fit = self.ranked(usual.iter().copied().filter(is_fit).collect(), |_| true);
            if self.hints.named()[part as usize].is_none() && (usual.len() > 1 || fit.len() < usual.len()) {
                self.choose(part, &fit, &format!("{} ''", part.option()));
            }
        }
    }

    /// The columns among which the user must choose: those with a usual heading, or else with a `likely` one. `None` if exactly one fits.
    fn open(&self, part: Part, likely: impl Fn(&str) -> bool) -> Option<Vec<usize>> {
        match self.header.candidates(part) {
            usual if usual.is_empty() => Some(self.columns(likely).collect()),
            usual => Some(usual).filter(|usual| usual.len() > 1),
        }
    }

    fn columns(&self, likely: impl Fn(&str) -> bool) -> impl Iterator<Item = usize> {
        (0..self.header.width).filter(move |at| likely(&folded(&self.header.headings[*at])))
    }

    /// Suggests the first of `columns`, and names the next ones. Without any, it suggests `otherwise`, and reads no column.
    fn choose(&mut self, part: Part, columns: &[usize], otherwise: &str) {
        let headings: Vec<&String> = columns.iter().take(1 + SHOWN_RIVALS).map(|at| &self.header.headings[*at]).collect();
        let named: Vec<_> = headings.iter().map(|heading| word(heading)).collect();
        *self.hints.columns()[part as usize] = Some(headings.first().map_or_default(|heading| (*heading).clone()));
        self.options.push(if named.is_empty() { otherwise.to_owned() } else { format!("{} {}", part.option(), named.join(" or ")) });
    }

    /// Sorts columns by the number of their cells that fit, most first.
    fn ranked(&self, mut columns: Vec<usize>, fits: impl Fn(&str) -> bool) -> Vec<usize> {
        columns.sort_by_cached_key(|at| std::cmp::Reverse(self.count(*at, &fits)));
        columns
    }

    fn cells(&self, at: usize) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(move |row| row.get(at)).map(String::as_str).filter(|cell| !cell.is_empty())
    }

    fn count(&self, at: usize, fits: impl Fn(&str) -> bool) -> usize {
        self.cells(at).filter(|cell| fits(cell)).count()
    }

    fn distinct(&self, at: usize, fits: impl Fn(&str) -> bool) -> usize {
        self.cells(at).filter(|cell| fits(cell)).collect::<HashSet<_>>().len()
    }
}

fn is_phone(cell: &str) -> bool {
    telephone(&format!("{} ", unguarded(cell))).is_some()
}
