//! What an import does with each row. With `--json` this is its output.

use std::collections::HashMap;

use holdfast_api::{SaleState, SkuInfo, SkuKind};
use serde::Serialize;

use super::limits::MAX_SHOWN_TITLE_CHARS;
use super::source::Source;
use crate::failure::Failure;
use crate::output::{self, counted, or_dash};
use crate::sheet::cells::{is_digits, shown_list};
use crate::sheet::encoding::Guessed;
use crate::sku::create::Terms;
use crate::sku::stock::way_to_reopen;

pub(super) const NO_SKU_IN_SHOPIFY: &str = "the row has no SKU: --name-by-handle names it";
pub(super) const NO_SKU: &str = "the row has no SKU";
pub(super) const WITHOUT_SKUS: &str = "If the shop has no SKUs, name a column that tells its items apart, such as their titles";

#[derive(Debug, Serialize)]
pub(super) struct ImportPlan {
    pub(super) source: Source,
    pub(super) encoding: &'static str,
    #[serde(rename = "encoding_guessed")]
    pub(super) is_encoding_guessed: bool,
    /// The name of the worksheet that was read. `None` for a text file.
    pub(super) sheet: Option<String>,
    pub(super) sku_column: String,
    pub(super) stock_column: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) unread_columns: Vec<String>,
    /// Why the file may have been misread. The command then changes nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) warning: Option<String>,
    pub(super) entries: Vec<Entry>,
}

#[derive(Debug, Default, Serialize)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Entry {
    pub(super) line: u64,
    pub(super) action: Action,
    /// The SKU's name. Empty if the row has no valid name.
    pub(super) sku: String,
    pub(super) title: Option<String>,
    /// The stock in the file.
    pub(super) stock: Option<u64>,
    /// The stock in the cluster, if the SKU existed.
    pub(super) stock_before: Option<u64>,
    pub(super) note: String,
    /// Whether more units are held or sold than the file's stock. The import then closes the SKU.
    #[serde(rename = "short", skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_short: bool,
    /// The shop marks the row as not for sale.
    #[serde(skip)]
    pub(super) is_off_sale: bool,
    /// The row is hidden or filtered out in its workbook.
    #[serde(rename = "hidden")]
    pub(super) is_hidden: bool,
    /// The row is wrong in a way that hides or shifts other rows, so skipping it does not help.
    #[serde(skip)]
    pub(super) spoils_other_rows: bool,
    /// Whether the row seems to stand for several variants, as its `note` explains. It is then refused, unless its SKU already exists.
    #[serde(skip)]
    pub(super) is_doubtful: bool,
    /// The SKU's original name, if an event's name was appended to distinguish it from another row.
    #[serde(skip)]
    pub(super) shorter_name: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(into = "&str")]
pub(super) enum Action {
    #[default]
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
        Self { line, ..Self::default() }
    }

    pub(super) fn text_bytes(&self) -> usize {
        self.sku.len() + self.title.as_ref().map_or(0, String::len) + self.note.len()
    }

    pub(super) fn with(self, action: Action, note: impl Into<String>) -> Self {
        Self { action, note: note.into(), ..self }
    }

    pub(super) fn add_note(&mut self, note: &str) {
        self.note = if self.note.is_empty() { note.to_owned() } else { format!("{}; {note}", self.note) };
    }

    pub(super) fn leave_out(&mut self, action: Action, note: impl Into<String>) {
        (self.action, self.stock, self.note) = (action, None, note.into());
    }

    pub(super) fn keep_off_sale(&mut self, reason: &str) {
        self.leave_out(Action::Skipped, reason);
        self.is_off_sale = true;
    }

    fn row(&self) -> [String; 6] {
        let title = self.title.as_deref().map(|title| match title.char_indices().nth(MAX_SHOWN_TITLE_CHARS) {
            Some((end, _)) => format!("{}…", &title[..end]),
            None => title.to_owned(),
        });
        let line = format!("{}{}", self.line, if self.is_hidden { " (hidden)" } else { "" });
        [line, <&str>::from(self.action).to_owned(), self.sku.clone(), or_dash(self.stock), or_dash(title), self.note.clone()]
    }
}

impl ImportPlan {
    /// Chooses the action for each row whose SKU already exists.
    pub(super) fn compare(&mut self, existing: &[SkuInfo], update: bool, close_if_short: bool) {
        let spellings: HashMap<String, &str> = existing.iter().map(|sku| (spelling(&sku.sku), sku.sku.as_str())).collect();
        let existing: HashMap<&str, &SkuInfo> = existing.iter().map(|sku| (sku.sku.as_str(), sku)).collect();
        for entry in &mut self.entries {
            let sku = existing.get(entry.sku.as_str());
            if entry.is_doubtful && sku.is_none() {
                entry.leave_out(Action::Wrong, format!("{}. If the row is right, add --source own", entry.note));
            }
            if entry.is_off_sale && sku.is_some_and(|sku| sku.state != SaleState::Closed) {
                entry.add_note("but its sale here goes on until `holdfast sku close`");
            }
            let (Some(wanted), Some(sku)) = (entry.stock, sku) else {
                let other = [Some(&entry.sku), entry.shorter_name.as_ref()].into_iter().find_map(|name| spellings.get(&spelling(name?)));
                if let Some(other) = other.filter(|_| entry.action == Action::New) {
                    let cause = if is_digits(other) { ": a spreadsheet may have lost the leading zeros" } else { "" };
                    entry.add_note(&format!("a second SKU beside {other}{cause}"));
                }
                continue;
            };
            if sku.kind == SkuKind::Sale {
                entry.leave_out(Action::Wrong, "this is the name of a sale: `holdfast sale set` changes its capacity");
                continue;
            }
            if sku.seating.is_some() {
                entry.leave_out(Action::Wrong, "its stock is the seats of its plan: `holdfast sku block` takes some off sale");
                continue;
            }
            let (here, ordered) = (sku.stock, sku.held + sku.confirmed);
            let change = match (sku.unlimited, wanted > here) {
                (true, _) => format!("sets {wanted}"),
                (_, true) => format!("adds {}", wanted - here),
                (_, false) => format!("removes {}", here - wanted),
            };
            let shown = output::units(here, sku.unlimited);
            entry.stock_before = Some(here);
            (entry.action, entry.note) = if wanted == here {
                (Action::Same, String::new())
            } else if self.source.is_shop() {
                (Action::Exists, format!("keeps its stock of {shown}"))
            } else if wanted < ordered && close_if_short {
                entry.is_short = true;
                (Action::Update, format!("{ordered} are held or sold: removes all free units, and closes it"))
            } else if wanted < ordered {
                let action = if update { Action::Wrong } else { Action::Exists };
                (action, format!("{ordered} are held or sold already: the number must include them"))
            } else if update {
                (Action::Update, format!("from {shown}: {change}"))
            } else {
                (Action::Exists, format!("{shown} in the cluster: --update {change}"))
            };
        }
    }

    pub(super) fn count(&self, action: Action) -> u64 {
        self.entries.iter().filter(|entry| entry.action == action).count() as u64
    }

    /// Prints a table. Wrong lines come last, so that they stay on the screen.
    pub(super) fn show(&self) -> Result<(), Failure> {
        let Self { source, encoding, sheet, sku_column, stock_column, entries, .. } = self;
        let file = sheet.as_ref().map_or_else(|| (*encoding).to_owned(), |sheet| format!("a workbook, on {sheet:?}"));
        output::line(&format!("{} in {file}: SKUs from {sku_column:?}, units from {stock_column:?}", source.layout().name))?;
        let mut entries: Vec<&Entry> = entries.iter().collect();
        entries.sort_by_key(|entry| entry.action == Action::Wrong);
        output::table(["LINE", "ACTION", "SKU", "STOCK", "TITLE", "NOTE"], &entries.into_iter().map(Entry::row).collect::<Vec<_>>())
    }

    /// Skips wrong lines, except those whose error may affect other rows.
    pub(super) fn skip_wrong(&mut self) {
        for entry in self.entries.iter_mut().filter(|entry| entry.action == Action::Wrong && !entry.spoils_other_rows) {
            (entry.action, entry.note) = (Action::Skipped, format!("wrong: {}", entry.note));
        }
    }

    /// Why the import cannot be applied, as a phrase that follows the file's name.
    pub(super) fn fault(&self) -> Option<String> {
        let (wrong, skipped) = (self.count(Action::Wrong), self.count(Action::Skipped));
        let has_usable_row = wrong + skipped < self.entries.len() as u64;
        match wrong {
            0 if has_usable_row => self.doubt().map(|doubt| format!("was not imported: {doubt}")),
            0 if self.entries.iter().any(|entry| entry.note == NO_SKU_IN_SHOPIFY) => {
                Some("has no row to import: --name-by-handle names the variants that have no SKU".into())
            }
            _ if self.entries.iter().all(|entry| entry.note == NO_SKU) => {
                Some(format!("has no row to import, because its column of SKUs is empty. {WITHOUT_SKUS}, with --sku-column"))
            }
            0 => Some(format!("has no row to import{}", self.off_sale_advice().map_or_else(String::new, |advice| format!(": {advice}")))),
            _ => {
                let may_skip = has_usable_row && !self.entries.iter().any(|entry| entry.spoils_other_rows);
                let way_out = if may_skip { ". --skip-wrong-lines imports the others" } else { "" };
                let guess = if self.is_encoding_guessed { ". If names look garbled, add --encoding" } else { "" };
                Some(format!("has {}; nothing was changed{way_out}{guess}", counted(wrong, "wrong line")))
            }
        }
    }

    /// Why the changes may not be those that the file means. A title can be corrected, so only a SKU needs a certain encoding.
    fn doubt(&self) -> Option<String> {
        let changes = || self.entries.iter().filter(|entry| matches!(entry.action, Action::New | Action::Update));
        let is_guessed = self.is_encoding_guessed && changes().any(|entry| entry.action == Action::New && !entry.sku.is_ascii());
        let of_format = changes().next().and(self.warning.clone());
        of_format.or_else(|| is_guessed.then(|| Guessed(self.encoding).to_string()))
    }

    fn off_sale_advice(&self) -> Option<String> {
        let rows = self.entries.iter().filter(|entry| entry.is_off_sale).count() as u64;
        (rows > 0).then(|| format!("--include-off-sale imports {} that the shop does not sell", counted(rows, "row")))
    }

    /// Notes for the user about effects of the import that may be surprising.
    pub(super) fn remarks(&self, terms: &Terms, has_sale: bool) -> Vec<String> {
        let old = self.entries.iter().filter(|entry| entry.stock_before.is_some()).count() as u64;
        let differing = if self.source.is_shop() { 0 } else { self.count(Action::Exists) };
        let hidden = self.entries.iter().filter(|entry| entry.is_hidden && entry.action != Action::Skipped).count() as u64;
        let closed = self.entries.iter().filter(|entry| entry.is_short && entry.action == Action::Updated).count() as u64;
        let remarks = [
            (
                closed > 0,
                format!("{} closed, because orders have more than the file says. {}", counted(closed, "SKU"), way_to_reopen("SKU")),
            ),
            (
                !self.unread_columns.is_empty(),
                format!(
                    "Columns that were not read: {}. Hours and limits come from options, or from `holdfast sku set`.",
                    shown_list(&self.unread_columns, "; ")
                ),
            ),
            (hidden > 0, format!("The sheet has {}. Such rows count like the others.", counted(hidden, "hidden or filtered row"))),
            (self.is_encoding_guessed, format!("{} is a guess: if titles look wrong, add --encoding.", self.encoding)),
            (
                self.count(Action::New) > 0 && terms.opens_at.is_none() && !has_sale,
                "New SKUs are on sale at once, unless you add --opens-at.".to_owned(),
            ),
            (differing > 0, format!("The stock of {} differs from the file: add --update to change it.", counted(differing, "SKU"))),
            (
                old > 0 && *terms != Terms::default(),
                format!("The settings are not applied to {}: use `holdfast sku set`.", counted(old, "existing SKU")),
            ),
        ];
        remarks
            .into_iter()
            .filter_map(|(applies, text)| applies.then_some(text))
            .chain(self.off_sale_advice().map(|advice| advice + "."))
            .collect()
    }

    /// The summary that is printed last after a successful import or preview.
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

/// Normalizes case and leading zeros, to find names that probably differ only by mistake.
fn spelling(name: &str) -> String {
    if is_digits(name) { name.trim_start_matches('0').to_owned() } else { name.to_lowercase() }
}
