//! Reads the columns that are not imported, but show that a row is cancelled, is not wanted, or repeats its parent row.
//!
//! A cancel may concern an order, a row, or some units of a row. `--unpaid-if` must leave out no more than that, or paid units would stay
//! on sale. So it subtracts a column of units, and does not apply to a refund of only a part.

use std::cell::Cell;
use std::collections::BTreeMap;

use super::choices::Choices;
use crate::output::word;
use crate::sheet::Row;
use crate::sheet::cells::{FORMULA_ERRORS, flag, is_number, shown, unguarded};
use crate::sheet::header::folded;

/// A heading with one of these, or a value in a second column of statuses, may mark a paid order as cancelled.
const ENDINGS: [&str; 7] = ["refund", "cancel", "void", "chargeback", "dispute", "storn", "erstatt"];
/// A heading with one of these states the terms of a refund, and not that one was made.
const TERMS: [&str; 5] = ["able", "policy", "deadline", "protection", "avoid"];
/// What exports write if nothing has happened, [`folded`].
const NEGATIONS: [&str; 7] = ["none", "null", "nan", "na", "n", "nein", "valid"];
/// The types of a product whose variant has a row of its own.
const PARENTS: [&str; 4] = ["configurable", "variable", "bundle", "parent"];
/// A heading with one of these counts units.
pub(super) const COUNTS: [&str; 5] = ["qty", "quantity", "units", "menge", "anzahl"];
/// A heading with one of these has money.
const AMOUNTS: [&str; 4] = ["amount", "total", "betrag", "summe"];
/// A heading with one of these describes the row's item, and not its order.
const ITEMS: [&str; 6] = ["item", "orderline", "product", "ticket", "attendee", "position"];
/// The headings of what an order has cost.
const TOTALS: [&str; 7] = ["total", "grandtotal", "ordertotal", "ordertotalamount", "totalamount", "totalpaid", "gesamtbetrag"];

/// The indexes of such columns.
#[derive(Debug, Default)]
pub(super) struct Signs {
    marks: Vec<Mark>,
    unpaid: Vec<Unpaid>,
    /// The columns with the cancelled units of each row.
    pub(super) subtracted: Vec<usize>,
    /// The values that `--where` allows in each column.
    conditions: BTreeMap<usize, Vec<String>>,
    parents: Vec<usize>,
    types: Vec<usize>,
    prices: Vec<usize>,
    units: Option<usize>,
    total: Option<usize>,
}

/// A column that may mark a cancel.
#[derive(Debug)]
struct Mark {
    at: usize,
    form: Form,
    meaning: Meaning,
    is_of_item: bool,
    /// Whether another column has the units of such cancels, so that their amounts of money add nothing.
    is_counted: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    /// Any value but "no" marks a cancel.
    Any,
    Amount,
    /// Only some statuses mark a cancel.
    Status,
    /// The cancelled units.
    Count,
    /// The units that are left.
    Net,
}

/// How much of a row or an order is cancelled.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    Part,
    Whole,
}

/// One `--unpaid-if`.
#[derive(Debug)]
struct Unpaid {
    at: usize,
    value: Option<String>,
    /// Whether the heading, or a value in a later row of some order, shows that the column describes each row by itself.
    is_of_item: Cell<bool>,
}

/// What the user has said about a mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meaning {
    Unknown,
    Paid,
}

/// What distinguishes the row of a product from that of its variant: it names a parent, has a parent's type, or has a price.
pub(super) type Role = [bool; 3];

impl Signs {
    /// The columns in `used` are imported, among them `units`. Adds to `faults` each heading of an option that the file lacks.
    pub(super) fn of(
        written: &[String],
        used: &[Option<usize>],
        units: Option<usize>,
        choices: &Choices,
        faults: &mut Vec<String>,
    ) -> Self {
        let headings: Vec<String> = written.iter().map(|heading| folded(heading)).collect();
        let mut signs = Self { units, total: headings.iter().position(|heading| TOTALS.contains(&heading.as_str())), ..Self::default() };
        let mut column = |named: &str| {
            let found = headings.iter().position(|heading| *heading == folded(named));
            faults.extend(found.is_none().then(|| format!("no column {}", shown(named))));
            found
        };
        let paid: Vec<usize> = choices.paid_despite.iter().filter_map(|named| column(named)).collect();
        signs.subtracted = choices.subtract.iter().filter_map(|named| column(named)).collect();
        for named in &choices.unpaid_if {
            let (heading, value) = named.split_once('=').map_or((&**named, None), |(heading, value)| (heading, Some(folded(value))));
            let Some(at) = column(heading) else { continue };
            signs.subtracted.extend((value.is_none() && form(&written[at]) == Form::Count).then_some(at));
            signs.unpaid.push(Unpaid { at, value, is_of_item: Cell::new(has_any(&headings[at], &ITEMS)) });
        }
        signs.subtracted.sort_unstable();
        signs.subtracted.dedup();
        for (at, value) in choices.conditions.iter().filter_map(|(heading, value)| Some((column(heading)?, value))) {
            signs.conditions.entry(at).or_default().push(value.clone());
        }
        let counts = |at: &usize| {
            signs.subtracted.contains(at) || matches!(form(&written[*at]), Form::Count | Form::Net) && !has_any(&headings[*at], &TERMS)
        };
        let counted: String = (0..headings.len()).filter(counts).map(|at| headings[at].as_str()).collect();
        for (at, heading) in headings.iter().enumerate().filter(|(at, _)| !used.contains(&Some(*at))) {
            let form = form(&written[at]);
            // Such as `Order Total (- Refund)`, which every order has.
            let is_remainder = is_net(&written[at]) && form != Form::Net;
            if form == Form::Status || has_any(heading, &ENDINGS) && !has_any(heading, &TERMS) && !is_remainder {
                let meaning = if paid.contains(&at) { Meaning::Paid } else { Meaning::Unknown };
                let is_counted = ENDINGS.iter().any(|ending| heading.contains(ending) && counted.contains(ending));
                signs.marks.push(Mark { at, form, meaning, is_of_item: has_any(heading, &ITEMS), is_counted });
            }
            for (columns, word) in [(&mut signs.parents, "parent"), (&mut signs.types, "type"), (&mut signs.prices, "price")] {
                columns.extend(heading.contains(word).then_some(at));
            }
        }
        signs
    }

    /// Learns from a row that is not the first of its order.
    pub(super) fn survey(&self, later_row: &Row<'_>) {
        self.unpaid.iter().filter(|unpaid| !later_row.cell(unpaid.at).is_empty()).for_each(|unpaid| unpaid.is_of_item.set(true));
    }

    /// Whether the `--unpaid-if` with this number names a column that describes each row by itself.
    pub(super) fn is_of_item(&self, number: usize) -> bool {
        self.unpaid[number].is_of_item.get()
    }

    /// The columns of this meaning that mark the row as cancelled, wholly or in part.
    pub(super) fn marks(&self, row: &Row<'_>, wanted: Meaning) -> Vec<usize> {
        let open = self.marks.iter().filter(|mark| mark.meaning == wanted && !self.subtracted.contains(&mark.at));
        open.filter(|mark| self.extent(mark, row).is_some()).map(|mark| mark.at).collect()
    }

    fn extent(&self, mark: &Mark, row: &Row<'_>) -> Option<Extent> {
        let cell = row.cell(mark.at);
        let is_money = mark.form == Form::Amount || mark.form == Form::Any && is_amount(cell);
        match mark.form {
            Form::Net => (self.units.is_some() && number(cell)? < number(row.cell(self.units))?).then_some(Extent::Part),
            _ if !is_set(cell) => None,
            Form::Status if !has_any(&folded(cell), &ENDINGS) => None,
            Form::Count if is_number(cell) => Some(Extent::Part),
            _ if is_partial(cell) => Some(Extent::Part),
            _ => number(cell).filter(|_| is_money).map_or(Some(Extent::Whole), |amount| self.extent_of_amount(mark, row, amount)),
        }
    }

    fn extent_of_amount(&self, mark: &Mark, row: &Row<'_>, amount: f64) -> Option<Extent> {
        let total = if mark.is_of_item { self.total_of_item(mark, row) } else { number(row.cell(self.total)) };
        if total.is_some_and(|total| amount >= total) { Some(Extent::Whole) } else { (!mark.is_counted).then_some(Extent::Part) }
    }

    /// The most that the row may have cost: its highest price times its units.
    fn total_of_item(&self, mark: &Mark, row: &Row<'_>) -> Option<f64> {
        let prices = self.prices.iter().filter(|at| **at != mark.at).filter_map(|at| number(row.cell(*at)));
        let price = prices.reduce(f64::max).filter(|price| *price > 0.0 && !mark.is_counted)?;
        Some(price * number(row.cell(self.units))?)
    }

    /// Whether the column `at` can keep units out.
    pub(super) fn reads(&self, at: usize) -> bool {
        let is_named = self.unpaid.iter().any(|unpaid| unpaid.at == at) || self.subtracted.contains(&at);
        is_named || self.marks.iter().any(|mark| mark.at == at) || self.conditions.contains_key(&at)
    }

    /// The options that settle the mark in the column `at`.
    pub(super) fn options(&self, row: &Row<'_>, at: usize, heading: &str) -> String {
        let (named, mark) = (word(heading), self.marks.iter().find(|mark| mark.at == at));
        match mark.map(|mark| (mark.form, self.extent(mark, row))) {
            Some((Form::Count, Some(Extent::Part))) => format!("--subtract {named} or --paid-despite {named}"),
            Some((Form::Net, _)) => format!("--units-column {named} or --paid-despite {named}"),
            Some((_, Some(Extent::Part))) => format!("--paid-despite {named}, after you have lowered the units of partly refunded orders"),
            Some((Form::Status, _)) => format!("--unpaid-if {} or --paid-despite {named}", word(&format!("{heading}={}", row.cell(at)))),
            _ => format!("--unpaid-if {named} or --paid-despite {named}"),
        }
    }

    /// For each `--unpaid-if`: whether it leaves the row out, or `None` if its cell is empty.
    pub(super) fn unpaid(&self, row: &Row<'_>) -> Vec<Option<bool>> {
        let applies = |Unpaid { at, value, .. }: &Unpaid| {
            let cell = row.cell(*at);
            let is_unpaid = match (value, self.marks.iter().find(|mark| mark.at == *at && !matches!(mark.form, Form::Status))) {
                (Some(value), _) => *value == folded(cell),
                _ if self.subtracted.contains(at) => is_set(cell) && !is_number(cell),
                (None, Some(mark)) => self.extent(mark, row) == Some(Extent::Whole),
                (None, None) => is_set(cell) && !is_partial(cell),
            };
            (is_unpaid || !cell.is_empty()).then_some(is_unpaid)
        };
        self.unpaid.iter().map(applies).collect()
    }

    /// Whether the row fails `--where` only by empty cells.
    pub(super) fn is_undecided(&self, row: &Row<'_>) -> bool {
        !self.is_chosen(row)
            && self.conditions.iter().all(|(at, values)| row.cell(*at).is_empty() || values.contains(&row.cell(*at).to_lowercase()))
    }

    /// Whether the row meets `--where`.
    pub(super) fn is_chosen(&self, row: &Row<'_>) -> bool {
        self.conditions.iter().all(|(at, values)| values.contains(&row.cell(*at).to_lowercase()))
    }

    pub(super) fn role(&self, row: &Row<'_>) -> Role {
        let is_parent = self.types.iter().any(|at| PARENTS.iter().any(|word| word.eq_ignore_ascii_case(row.cell(*at))));
        let has = |columns: &[usize]| columns.iter().any(|at| is_set(row.cell(*at)));
        [has(&self.parents), is_parent, has(&self.prices)]
    }
}

fn form(written: &str) -> Form {
    let heading = folded(written);
    if heading.ends_with("status") && !has_any(&heading, &ENDINGS) {
        Form::Status
    } else if has_any(&heading, &AMOUNTS) {
        Form::Amount
    } else if has_any(&heading, &COUNTS) || heading.ends_with("items") || heading.ends_with("tickets") {
        if is_net(written) { Form::Net } else { Form::Count }
    } else {
        Form::Any
    }
}

/// Whether a heading names what is left after refunds, as `Quantity (- Refund)` does.
pub(super) fn is_net(written: &str) -> bool {
    written.contains("(-")
}

/// Whether a heading names cancelled units or money, and not those that were ordered.
pub(super) fn is_of_cancels(written: &str) -> bool {
    has_any(&folded(written), &ENDINGS) && !is_net(written)
}

/// Whether a status says that only a part was refunded or cancelled.
pub(super) fn is_partial(status: &str) -> bool {
    let status = folded(status);
    has_any(&status, &["partial", "partly", "teil"]) && has_any(&status, &ENDINGS)
}

pub(super) fn has_any(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| text.contains(word))
}

/// Whether a cell may be money, with or without a currency. A flag's `1`, a date such as `02.05.2025` and an id such as `re_12` are not.
fn is_amount(cell: &str) -> bool {
    let digits = cell.trim_matches(|c: char| !c.is_ascii_digit());
    let is_date =
        digits.matches('.').count() > 1 && digits.rsplit(['.', ',']).next().is_some_and(|end| end.len() != 3) && !digits.contains(',');
    unguarded(cell) != "1" && is_number(digits) && !is_date && !cell.contains('_')
}

/// The size of a number or an amount in any currency. It is only compared with another of its row. Three digits after the last mark are
/// taken as thousands.
fn number(cell: &str) -> Option<f64> {
    let text = cell.trim_matches(|c: char| !c.is_ascii_digit());
    let (whole, fraction) = text.rsplit_once(['.', ',']).filter(|(_, fraction)| fraction.len() != 3).unwrap_or((text, "0"));
    let whole = whole.replace(|c: char| c.is_whitespace() || ".,'’".contains(c), "");
    format!("{whole}.{fraction}").parse().ok().filter(|_| !whole.is_empty() && !FORMULA_ERRORS.contains(&cell))
}

/// Whether a cell says anything but "no", or zero in any currency.
pub(super) fn is_set(cell: &str) -> bool {
    if cell.contains(char::is_numeric) {
        return cell.contains(|c: char| c.is_numeric() && !matches!(c, '0' | '０'));
    }
    let word = folded(cell);
    let rest = ["not", "non", "no", "un", "nicht"].iter().find_map(|prefix| word.strip_prefix(prefix));
    let is_negated = rest.is_some_and(|rest| ENDINGS.iter().any(|ending| rest.starts_with(ending)));
    !["", "-", "–", "—"].contains(&cell) && flag(cell) != "0" && !is_negated && !NEGATIONS.contains(&word.as_str())
}
