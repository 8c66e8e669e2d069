//! What an import does with each row. With `--json` this is its output.

use std::collections::HashMap;

use holdfast_api::Sku;
use serde::Serialize;

use super::source::Source;
use crate::failure::Failure;
use crate::output::{self, counted, or_dash};
use crate::sku::create::Terms;

#[derive(Debug, Serialize)]
pub(super) struct Plan {
    pub(super) source: Source,
    pub(super) encoding: &'static str,
    pub(super) sku_column: String,
    pub(super) stock_column: String,
    pub(super) entries: Vec<Entry>,
}

#[derive(Debug, Serialize)]
pub(super) struct Entry {
    pub(super) line: u64,
    pub(super) action: Action,
    /// Empty if the row has no valid name.
    pub(super) sku: String,
    pub(super) title: Option<String>,
    /// The stock in the file.
    pub(super) stock: Option<u64>,
    /// The stock in the cluster, if the SKU existed.
    pub(super) stock_before: Option<u64>,
    pub(super) note: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(into = "&str")]
pub(super) enum Action {
    New,
    Created,
    Update,
    Updated,
    /// The SKU exists with the file's stock.
    Same,
    /// The SKU exists with another stock, which it keeps.
    Exists,
    Skipped,
    Wrong,
}

impl From<Action> for &'static str {
    fn from(action: Action) -> Self {
        match action {
            Action::New => "new",
            Action::Created => "created",
            Action::Update => "update",
            Action::Updated => "updated",
            Action::Same => "same",
            Action::Exists => "exists",
            Action::Skipped => "skipped",
            Action::Wrong => "wrong",
        }
    }
}

impl Entry {
    pub(super) fn new(line: u64) -> Self {
        Self { line, action: Action::New, sku: String::new(), title: None, stock: None, stock_before: None, note: String::new() }
    }

    pub(super) fn text_bytes(&self) -> usize {
        self.sku.len() + self.title.as_ref().map_or(0, String::len) + self.note.len()
    }

    pub(super) fn with(self, action: Action, note: impl Into<String>) -> Self {
        Self { action, note: note.into(), ..self }
    }
}

impl Plan {
    /// Decides about the SKUs that exist already.
    pub(super) fn compare(&mut self, existing: &[Sku], update: bool) {
        let spellings: HashMap<String, &str> = existing.iter().map(|sku| (sku.sku.to_lowercase(), sku.sku.as_str())).collect();
        let existing: HashMap<&str, &Sku> = existing.iter().map(|sku| (sku.sku.as_str(), sku)).collect();
        for entry in &mut self.entries {
            let (Some(wanted), Some(sku)) = (entry.stock, existing.get(entry.sku.as_str())) else {
                if let Some(other) = spellings.get(&entry.sku.to_lowercase()).filter(|_| entry.action == Action::New) {
                    let and = if entry.note.is_empty() { "" } else { "; " };
                    entry.note = format!("a second SKU beside {other}{and}{}", entry.note);
                }
                continue;
            };
            let (here, ordered) = (sku.stock, sku.held + sku.confirmed);
            let change = format!("{} {}", if wanted > here { "adds" } else { "removes" }, wanted.abs_diff(here));
            entry.stock_before = Some(here);
            (entry.action, entry.note) = if wanted == here {
                (Action::Same, String::new())
            } else if self.source.is_shop() {
                (Action::Exists, format!("keeps its stock of {here}"))
            } else if wanted < ordered {
                let action = if update { Action::Wrong } else { Action::Exists };
                (action, format!("{ordered} are held or sold already: the number must include them"))
            } else if update {
                (Action::Update, format!("from {here}: {change}"))
            } else {
                (Action::Exists, format!("{here} in the cluster: --update {change}"))
            };
        }
    }

    pub(super) fn count(&self, action: Action) -> u64 {
        self.entries.iter().filter(|entry| entry.action == action).count() as u64
    }

    /// Prints a table. Wrong lines come last, so that they stay on the screen.
    pub(super) fn show(&self) -> Result<(), Failure> {
        let Self { source, encoding, sku_column, stock_column, entries } = self;
        output::line(&format!("{} in {encoding}: SKUs from {sku_column:?}, units from {stock_column:?}", source.layout().name))?;
        let mut entries: Vec<&Entry> = entries.iter().collect();
        entries.sort_by_key(|entry| entry.action == Action::Wrong);
        let row = |entry: &Entry| {
            [entry.line.to_string(), <&str>::from(entry.action).to_owned(), entry.sku.clone(), or_dash(entry.stock), entry.note.clone()]
        };
        output::table(["LINE", "ACTION", "SKU", "STOCK", "NOTE"], &entries.into_iter().map(row).collect::<Vec<_>>())
    }

    /// What the user may not expect.
    pub(super) fn remarks(&self, terms: &Terms) -> Vec<String> {
        let old = self.entries.iter().filter(|entry| entry.stock_before.is_some()).count() as u64;
        let differing = if self.source.is_shop() { 0 } else { self.count(Action::Exists) };
        let remarks = [
            (
                self.count(Action::New) > 0 && terms.opens_at.is_none(),
                "New SKUs are on sale at once, unless you add --opens-at.".to_owned(),
            ),
            (differing > 0, format!("The stock of {} differs from the file: add --update to change it.", counted(differing, "SKU"))),
            (
                old > 0 && *terms != Terms::default(),
                format!("The settings are not applied to {}: use PATCH /v1/skus/NAME.", counted(old, "existing SKU")),
            ),
        ];
        remarks.into_iter().filter_map(|(applies, text)| applies.then_some(text)).collect()
    }

    /// The last line of an import that did not fail.
    pub(super) fn summary(&self) -> String {
        let skipped = self.count(Action::Skipped);
        match [Action::New, Action::Update, Action::Created, Action::Updated].map(|action| self.count(action)) {
            [0, 0, 0, 0] => format!("Nothing was changed; {skipped} skipped."),
            [0, 0, created, updated] => format!("{created} created, {updated} updated, {skipped} skipped."),
            [new, update, ..] => {
                format!("{new} to create, {update} to update, {skipped} skipped. Nothing was changed: repeat with --apply.")
            }
        }
    }
}
