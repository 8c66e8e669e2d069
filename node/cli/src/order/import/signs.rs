//! Reads the columns that are not imported, but show that a row is cancelled, is not wanted, or repeats its parent row.

use std::collections::BTreeMap;

use super::choices::Choices;
use crate::output::word;
use crate::sheet::Row;
use crate::sheet::cells::{flag, shown};
use crate::sheet::header::folded;

/// A heading with one of these, or a value in a second column of statuses, may mark a paid order as cancelled.
const ENDINGS: [&str; 7] = ["refund", "cancel", "void", "chargeback", "dispute", "storn", "erstatt"];
/// A heading with one of these states the terms of a refund, and not that one was made.
const TERMS: [&str; 5] = ["able", "policy", "deadline", "protection", "avoid"];
/// What exports write if nothing has happened, [`folded`].
const NEGATIONS: [&str; 7] = ["none", "null", "nan", "na", "n", "nein", "valid"];
/// The types of a product whose variant has a row of its own.
const PARENTS: [&str; 4] = ["configurable", "variable", "bundle", "parent"];

/// The indexes of such columns.
#[derive(Debug, Default)]
pub(super) struct Signs {
    /// The columns that may mark a cancel. For a column of statuses (`true`), only some values do.
    marks: Vec<(usize, bool, Meaning)>,
    /// The columns of `--unpaid-if`, each with its value if that is given.
    unpaid: Vec<(usize, Option<String>)>,
    /// The values that `--where` allows in each column.
    conditions: BTreeMap<usize, Vec<String>>,
    parents: Vec<usize>,
    types: Vec<usize>,
    prices: Vec<usize>,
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
    /// `headings` are [`folded`], and the columns in `used` are imported. Adds to `faults` each heading of an option that the file lacks.
    pub(super) fn of(headings: &[String], used: &[Option<usize>], choices: &Choices, faults: &mut Vec<String>) -> Self {
        let mut signs = Self::default();
        let mut column = |named: &str| {
            let found = headings.iter().position(|heading| *heading == folded(named));
            faults.extend(found.is_none().then(|| format!("no column {}", shown(named))));
            found
        };
        let paid: Vec<usize> = choices.paid_despite.iter().filter_map(|named| column(named)).collect();
        for named in &choices.unpaid_if {
            let (heading, value) = named.split_once('=').map_or((&**named, None), |(heading, value)| (heading, Some(folded(value))));
            signs.unpaid.extend(column(heading).map(|at| (at, value)));
        }
        for (at, value) in choices.conditions.iter().filter_map(|(heading, value)| Some((column(heading)?, value))) {
            signs.conditions.entry(at).or_default().push(value.clone());
        }
        for (at, heading) in headings.iter().enumerate().filter(|(at, _)| !used.contains(&Some(*at))) {
            let is_ending = has_any(heading, &ENDINGS) && !has_any(heading, &TERMS);
            let is_status = !is_ending && heading.ends_with("status");
            if is_ending || is_status {
                signs.marks.push((at, is_status, if paid.contains(&at) { Meaning::Paid } else { Meaning::Unknown }));
            }
            for (columns, word) in [(&mut signs.parents, "parent"), (&mut signs.types, "type"), (&mut signs.prices, "price")] {
                columns.extend(heading.contains(word).then_some(at));
            }
        }
        signs
    }

    /// The columns of this meaning that mark the row as cancelled.
    pub(super) fn marks(&self, row: &Row<'_>, wanted: Meaning) -> Vec<usize> {
        let is_marked = |at: usize, is_status: bool| is_set(row.cell(at)) && (!is_status || has_any(&folded(row.cell(at)), &ENDINGS));
        self.marks.iter().filter(|(at, is_status, meaning)| *meaning == wanted && is_marked(*at, *is_status)).map(|mark| mark.0).collect()
    }

    /// Whether the column `at` can keep a row out.
    pub(super) fn reads(&self, at: usize) -> bool {
        self.marks.iter().any(|mark| mark.0 == at) || self.unpaid.iter().any(|unpaid| unpaid.0 == at) || self.conditions.contains_key(&at)
    }

    /// The options that settle the mark in the column `at`.
    pub(super) fn options(&self, row: &Row<'_>, at: usize, heading: &str) -> String {
        let is_status = self.marks.iter().any(|mark| mark.0 == at && mark.1);
        let unpaid = if is_status { format!("{heading}={}", row.cell(at)) } else { heading.to_owned() };
        format!("--unpaid-if {} or --paid-despite {}", word(&unpaid), word(heading))
    }

    /// Whether `--unpaid-if` leaves the row out. `None` if it does not, but one of its cells for that is empty.
    pub(super) fn is_unpaid(&self, row: &Row<'_>) -> Option<bool> {
        let is_unpaid =
            self.unpaid.iter().any(|(at, value)| value.as_ref().map_or(is_set(row.cell(*at)), |it| *it == folded(row.cell(*at))));
        (is_unpaid || self.unpaid.iter().all(|(at, _)| !row.cell(*at).is_empty())).then_some(is_unpaid)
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

fn has_any(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| text.contains(word))
}

/// Whether a cell says anything but "no", or zero in any currency.
fn is_set(cell: &str) -> bool {
    if cell.contains(char::is_numeric) {
        return cell.contains(|c: char| c.is_numeric() && !matches!(c, '0' | '０'));
    }
    let word = folded(cell);
    let rest = ["not", "non", "no", "un", "nicht"].iter().find_map(|prefix| word.strip_prefix(prefix));
    let is_negated = rest.is_some_and(|rest| ENDINGS.iter().any(|ending| rest.starts_with(ending)));
    !["", "-", "–", "—"].contains(&cell) && flag(cell) != "0" && !is_negated && !NEGATIONS.contains(&word.as_str())
}
