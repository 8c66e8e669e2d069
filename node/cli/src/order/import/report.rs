//! Reports the result of an import. A file or JSON gets every order. The printed table shows only the first few, and orders with a note or
//! an error.

use std::collections::BTreeMap;

use holdfast_api::Time;
use holdfast_node_export::Cell;
use serde_json::json;

use super::entry::{Action, Entry};
use super::judge::Plan;
use super::ledger::Balance;
use super::limits::{SHOWN_ALIKE, SHOWN_NOTED, SHOWN_PLAIN};
use super::places::Change;
use crate::failure::Failure;
use crate::order::show;
use crate::output::{self, counted, or_dash};
use crate::progress::Progress;
use crate::spreadsheet::{Export, Target};

const HEADINGS: [&str; 8] = ["line", "id", "action", "order", "buyer", "items", "placed_at", "note"];

pub(super) struct Report<'a> {
    export: Option<Export<'a>>,
    is_json: bool,
    progress: Progress,
    counts: BTreeMap<Action, u64>,
    /// The entries to print, in four groups: plain, with a note, differing, and wrong. Errors come last, so that they stay on the screen.
    shown: [Vec<Entry>; 4],
    /// How many orders have each note, and each kind of difference.
    notes: BTreeMap<String, usize>,
    differences: BTreeMap<String, u64>,
    /// The first waiting places that the orders lower or end, and how many there are.
    places: (Vec<[String; 5]>, usize),
    /// When the first and the last order were entered.
    period: Option<(Time, Time)>,
    sale: Option<String>,
}

impl<'a> Report<'a> {
    /// Starts the report. Opens the output file now, so that an unwritable file stops the import before any order is entered.
    pub(super) fn begin(target: &'a Target, is_json: bool, plan: &Plan) -> Result<Self, Failure> {
        let export = (is_json || target.is_given()).then(|| target.begin(&HEADINGS, is_json).map(Export::without_progress)).transpose()?;
        let progress = Progress::of_items("importing", Some(plan.entries.count));
        let (counts, shown, notes, differences, places) = Default::default();
        Ok(Self { export, is_json, progress, counts, shown, notes, differences, places, period: None, sale: plan.sale.clone() })
    }

    pub(super) fn add(&mut self, entry: Entry) -> Result<(), Failure> {
        self.progress.add(1);
        *self.counts.entry(entry.action).or_default() += 1;
        if let Some(export) = &mut self.export {
            export.record(&entry, std::iter::once_with(|| cells(&entry)))?;
        }
        for kind in &entry.differences {
            *self.differences.entry(kind.clone()).or_default() += 1;
        }
        for change in entry.places.iter().filter(|_| matches!(entry.action, Action::New | Action::Entered)) {
            self.places.0.extend((self.places.1 < SHOWN_NOTED).then(|| place_row(&entry, change)));
            self.places.1 += 1;
        }
        if let Some(at) = entry.entered_at {
            self.period = Some(self.period.map_or((at, at), |(first, last)| (first.min(at), last.max(at))));
        }
        let (list, most) = match entry.action {
            Action::Wrong | Action::Refused => (3, SHOWN_NOTED),
            Action::Differs | Action::Double => (2, SHOWN_NOTED),
            _ if entry.note.is_empty() || (entry.replaces.is_some() && entry.action != Action::Skipped) => (0, SHOWN_PLAIN),
            Action::Skipped => (1, SHOWN_NOTED),
            _ => (1, if self.count_notes(&entry.note) { SHOWN_NOTED } else { 0 }),
        };
        if self.shown[list].len() < most {
            self.shown[list].push(entry);
        }
        Ok(())
    }

    /// Counts an order's notes. Returns whether one of them still needs an example, so that a frequent note hides no rare one.
    fn count_notes(&mut self, notes: &str) -> bool {
        let mut is_example = false;
        for note in notes.split("; ") {
            let has_room = self.notes.len() < SHOWN_NOTED || self.notes.contains_key(note);
            let count = self.notes.entry(if has_room { note } else { "another note" }.to_owned()).or_default();
            *count += 1;
            is_example |= *count <= SHOWN_ALIKE;
        }
        is_example
    }

    /// The counts of notes and differences, and how to undo this run.
    fn remarks(&self) -> Vec<String> {
        let notes = self.notes.iter().map(|(note, count)| format!("Note on {}: {note}.", counted(*count as u64, "order")));
        let kinds: Vec<String> = self.differences.iter().map(|(kind, count)| format!("{kind} {count}")).collect();
        let sale = self.sale.as_ref().map_or_default(|sale| format!(" --sale {}", output::word(sale)));
        let undo = |(first, last): (Time, Time)| {
            format!("To undo this run: holdfast order take-back{sale} --since {first} --until {}", Time(last.0 + 1))
        };
        notes.chain((!kinds.is_empty()).then(|| format!("Differences: {}.", kinds.join(", ")))).chain(self.period.map(undo)).collect()
    }

    pub(super) fn count(&self, action: Action) -> u64 {
        self.counts.get(&action).copied().unwrap_or(0)
    }

    /// Whether any order of the file is or will be in the cluster.
    pub(super) fn has_usable(&self) -> bool {
        [Action::New, Action::Entered, Action::Exists].into_iter().any(|action| self.count(action) > 0)
    }

    /// Completes the output file and prints the summary. With JSON, the last line has the counts, the stock and the remarks.
    pub(super) fn finish(mut self, method: &str, stock: &[Balance], remarks: &[String], is_preview: bool) -> Result<(), Failure> {
        self.progress.clear();
        let (export, remarks) = (self.export.take(), [remarks.to_vec(), self.remarks()].concat());
        if self.is_json {
            export.map_or(Ok(()), |export| export.finish("order"))?;
            return output::line(
                &json!({ "counts": self.counts, "differences": self.differences, "stock": stock, "remarks": remarks }).to_string(),
            );
        }
        let rows: Vec<_> = self.shown.iter().flatten().map(row).collect();
        let unshown = self.counts.values().sum::<u64>() - rows.len() as u64;
        let mut lines = vec![method.to_owned()];
        lines.extend(output::trimmed_table_lines(["LINE", "ID", "ACTION", "ORDER", "BUYER", "ITEMS", "PLACED", "NOTE"], &rows));
        lines.extend((unshown > 0).then(|| format!("and {unshown} more{}", if export.is_none() { ": --out FILE lists all" } else { "" })));
        output::lines(&[lines, stock_lines(stock), self.place_lines(), remarks].concat())?;
        export.map_or(Ok(()), |export| export.finish("row"))?;
        output::line(&self.summary(is_preview))
    }

    fn place_lines(&self) -> Vec<String> {
        let (rows, count) = &self.places;
        let table = (*count > 0).then(|| output::table_lines(["WAITING BUYER", "QUEUE", "TICKET", "PLACE", "BY ORDER"], rows));
        let more = (*count > rows.len()).then(|| format!("and {} more: the notes in --out FILE mark their orders", count - rows.len()));
        table.into_iter().flatten().chain(more).collect()
    }

    fn summary(&self, is_preview: bool) -> String {
        let (new, entered) = (self.count(Action::New), self.count(Action::Entered));
        let others = [
            (if is_preview { 0 } else { new }, "still to enter"),
            (self.count(Action::Exists), "here already"),
            (self.count(Action::Differs), "different here"),
            (self.count(Action::Double), "imported before"),
            (self.count(Action::Missing), "missing in the file"),
            (self.count(Action::Unpaid), "not paid"),
            (self.count(Action::Outside), "of other goods"),
            (self.count(Action::Skipped), "skipped"),
            (self.count(Action::Wrong), "wrong"),
            (self.count(Action::Refused), "refused"),
        ];
        let others: String =
            others.iter().filter(|(count, _)| *count > 0).flat_map(|(count, what)| [format!(", {count} "), (*what).into()]).collect();
        if !is_preview {
            return format!("{} entered{others}.", counted(entered, "order"));
        }
        let is_ready = new > 0 && self.count(Action::Wrong) + self.count(Action::Double) == 0;
        format!("{} to enter{others}.{}", counted(new, "order"), if is_ready { " Nothing was changed: repeat with --apply." } else { "" })
    }
}

/// The table of the changes of stock, if there are any.
pub(super) fn stock_lines(stock: &[Balance]) -> Vec<String> {
    let pair = |pair: Option<[u64; 2]>| or_dash(pair.map(|[before, after]| format!("{before} -> {after}")));
    let rows: Vec<_> = stock.iter().map(|it| [it.sku.clone(), it.units.to_string(), pair(it.stock), pair(it.available)]).collect();
    if rows.is_empty() { Vec::new() } else { output::table_lines(["SKU", "UNITS", "STOCK", "AVAILABLE"], &rows) }
}

fn place_row(entry: &Entry, Change { sku, ticket, units: [before, after] }: &Change) -> [String; 5] {
    let after = if *after == 0 { "ends".to_owned() } else { after.to_string() };
    [entry.buyer.clone(), sku.clone(), ticket.to_string(), format!("{before} -> {after}"), entry.id.clone()]
}

fn items(entry: &Entry) -> String {
    [show::lines(&entry.lines)]
        .into_iter()
        .chain(show::seated(&entry.lines).map(|seats| format!("({seats})")))
        .collect::<Vec<_>>()
        .join(" ")
}

fn cells(entry: &Entry) -> Vec<Cell<'_>> {
    let texts = [&entry.id, entry.action.word(), entry.order.as_deref().unwrap_or_default(), &entry.buyer].map(Cell::text);
    let rest = [Cell::text(items(entry)), entry.placed_at.map_or(Cell::Empty, Cell::Time), Cell::text(&entry.note)];
    [Cell::Number(entry.line)].into_iter().chain(texts).chain(rest).collect()
}

fn row(entry: &Entry) -> [String; 8] {
    let [id, buyer, items] =
        [entry.id.clone(), entry.buyer.clone(), items(entry)].map(|text| or_dash(Some(text).filter(|it| !it.is_empty())));
    let (order, placed) = (or_dash(entry.order.as_ref()), or_dash(entry.placed_at));
    [entry.line.to_string(), id, entry.action.word().to_owned(), order, buyer, items, placed, entry.note.clone()]
}
