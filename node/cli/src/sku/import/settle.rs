//! Finishes a sheet's entries with the steps that need all rows: detecting the decimal mark, rows of totals, and duplicate SKU names.

use std::collections::HashMap;

use super::draft::Draft;
use super::header::Header;
use super::hints::Hints;
use super::plan::{Action, Entry};
use super::source::Source;
use super::{sums, variants};
use crate::sheet::cells::{self, DecimalMark};
use crate::sheet::encoding::is_decoded_twice;

pub(super) fn entries(mut drafts: Vec<Draft>, header: &Header, hints: &Hints) -> Vec<Entry> {
    let source = header.source;
    let mark = hints.decimal_mark.or_else(|| DecimalMark::of_column(drafts.iter().map(|draft| draft.units.as_str())));
    sums::find(&mut drafts, source, mark);
    hints.form.as_ref().filter(|_| header.is_named_by_title).inspect(|form| form.name_by_title(&mut drafts));
    add_events(&mut drafts);
    let may_lack_units = hints.form.as_ref().is_some_and(|form| form.units_optional);
    let candidates: Vec<usize> = (0..drafts.len()).filter(|at| drafts[*at].entry.action == Action::New).collect();
    let entry = |draft: Draft| if may_lack_units && draft.units.is_empty() { draft.entry } else { with_units(draft, source, mark) };
    let mut entries: Vec<Entry> = drafts.into_iter().map(entry).collect();
    for rows in repeats(candidates.into_iter().map(|at| (at, entries[at].sku.as_str()))) {
        settle_repeats(&mut entries, &rows, source);
    }
    variants::find(&mut entries, !source.is_shop() && hints.source.is_none());
    entries
}

fn with_units(Draft { mut entry, units, .. }: Draft, source: Source, mark: Option<DecimalMark>) -> Entry {
    if entry.action != Action::New {
        return entry;
    }
    match cells::units(&units, mark) {
        Ok(units @ 0..) => entry.stock = Some(units.unsigned_abs()),
        Ok(units) if source.is_shop() => entry = Entry { stock: Some(0), ..entry }.with(Action::New, format!("the shop has {units}")),
        Ok(units) => return entry.with(Action::Wrong, format!("{units} is less than 0")),
        Err(error) => return entry.with(Action::Wrong, error.to_string()),
    }
    if entry.sku.contains("??") {
        entry.add_note("a spreadsheet saves letters that its encoding lacks as question marks: check the name");
    }
    if entry.title.as_deref().is_some_and(|title| title.contains(char::REPLACEMENT_CHARACTER) || is_decoded_twice(title)) {
        entry.add_note("the title is garbled");
    }
    entry
}

/// Appends the event's name to duplicate SKU names. Unique names stay unchanged, so that they match earlier imports.
fn add_events(drafts: &mut [Draft]) {
    let of_events = drafts.iter().enumerate().filter(|(_, draft)| !draft.event.is_empty() && !draft.entry.sku.is_empty());
    for at in repeats(of_events.map(|(at, draft)| (at, draft.entry.sku.as_str()))).concat() {
        let Draft { entry, event, .. } = &mut drafts[at];
        match cells::name(&format!("{} {event}", entry.sku)) {
            Ok(longer) => entry.shorter_name = Some(std::mem::replace(&mut entry.sku, longer)),
            Err(error) => (entry.action, entry.note) = (Action::Wrong, error.to_string()),
        }
    }
}

/// The positions of each name that occurs more than once.
fn repeats<'a>(names: impl Iterator<Item = (usize, &'a str)>) -> Vec<Vec<usize>> {
    let (mut firsts, mut repeats) = (HashMap::new(), HashMap::new());
    for (at, name) in names {
        let first = *firsts.entry(name).or_insert(at);
        if first != at {
            repeats.entry(first).or_insert_with(|| vec![first]).push(at);
        }
    }
    repeats.into_values().collect()
}

/// Handles rows with the same SKU. In a shop's export, rows with equal units count once, because an article may be listed under several
/// products. Otherwise all the rows are marked wrong, because any one of them, or their sum, could be meant.
fn settle_repeats(entries: &mut [Entry], rows: &[usize], source: Source) {
    let (first_line, second_line, stock) = (entries[rows[0]].line, entries[rows[1]].line, entries[rows[0]].stock);
    let other = rows.iter().map(|at| &entries[*at]).find(|entry| entry.stock != stock).map(|entry| entry.line);
    if other.is_none() && stock.is_some() && source.repeats_articles() {
        for at in &rows[1..] {
            entries[*at].leave_out(Action::Skipped, format!("line {first_line} has this SKU with the same units: they count once"));
        }
        return;
    }
    for at in rows {
        let entry = &mut entries[*at];
        let note = match other {
            Some(other) => format!("line {} has this SKU too, with other units", if entry.stock == stock { other } else { first_line }),
            None => format!("line {} has this SKU too", if *at == rows[0] { second_line } else { first_line }),
        };
        if entry.action == Action::New {
            entry.leave_out(Action::Wrong, format!("{note}: keep one row"));
        }
    }
}
