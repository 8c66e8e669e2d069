//! Parses each row on its own. [`settle`](super::settle) then decides what depends on several rows.

use std::collections::HashMap;

use super::header::{Header, PlacedRule};
use super::hints::Hints;
use super::plan::{Action, Entry, NO_SKU, NO_SKU_IN_SHOPIFY};
use super::source::{BACKORDERS_ALLOWED, Effect, UNCOUNTED, UNLIMITED};
use super::sums;
use crate::sheet::cells::{self, SkuError, UNCALCULATED};
use crate::sheet::sums::is_label;
use crate::sheet::{Doubt, Row};

const VARIANTS_UNREAD: &str = "not for sale, but its list of variants is too long to be read: delete its row and theirs";

/// A row of the import whose number of units has not been parsed yet.
pub(super) struct Draft {
    pub(super) entry: Entry,
    /// The cell with the units.
    pub(super) units: String,
    /// The event's name, in a ticket shop's export of an event series. It is appended to the SKU name if two rows would get the same name.
    pub(super) event: String,
    /// The product that the row is a variant of.
    product: String,
}

/// Collects a `Draft` for each row while a sheet is read, and tracks what a product's row passes on to the rows of its variants.
pub(super) struct Drafts<'a> {
    header: &'a Header,
    hints: &'a Hints,
    all: Vec<Draft>,
    /// Title of the product that the current row belongs to.
    title: String,
    /// The product that `title` belongs to. It keeps a variant from getting the wrong title if the user has sorted the file, so that the
    /// variant follows another product's rows.
    titled: String,
    /// For each product that is not for sale, the reason. Only one of a product's rows has its status, and in a sorted file that row may
    /// come after the variants.
    off_sale: HashMap<String, &'static str>,
    pub(super) text_bytes: usize,
}

impl<'a> Drafts<'a> {
    pub(super) fn new(header: &'a Header, hints: &'a Hints) -> Self {
        Self { header, hints, all: Vec::new(), title: String::new(), titled: String::new(), off_sale: HashMap::new(), text_bytes: 0 }
    }

    /// Records a product's title and status, which also apply to the rows of its variants.
    pub(super) fn note_product(&mut self, row: &Row<'_>) {
        let (title, product) = (row.cell(self.header.title), row.cell(self.header.product));
        if !title.is_empty() || self.header.options.is_empty() || (!product.is_empty() && product != self.titled) {
            title.clone_into(&mut self.title);
            product.clone_into(&mut self.titled);
        }
        let Some(reason) = self.reason(row, Effect::OffSale).filter(|_| self.reason(row, Effect::Repeats).is_none()) else { return };
        for name in self.header.variants.iter().flat_map(|column| self.header.source.products_in(row.cell(*column))) {
            self.text_bytes += name.len() + size_of::<(String, &str)>();
            self.off_sale.insert(name, reason);
        }
    }

    /// Adds an entry whose action is already decided, such as a wrong row, so that its units need not be parsed later.
    pub(super) fn add_settled(&mut self, entry: Entry) {
        self.push(Draft { entry, units: String::new(), event: String::new(), product: String::new() });
    }

    /// Adds a row. Ignores rows that describe no item, such as an additional image.
    pub(super) fn add(&mut self, row: &Row<'_>, remark: Option<&str>) {
        let Header { stock, event, product, .. } = *self.header;
        if let Some(mut entry) = self.entry(row) {
            remark.inspect(|remark| entry.add_note(remark));
            self.push(Draft { entry, units: row.cell(stock).into(), event: row.cell(event).into(), product: row.cell(product).into() });
        }
    }

    pub(super) fn finish(mut self) -> Vec<Draft> {
        for draft in self.all.iter_mut().filter(|draft| draft.entry.action == Action::New) {
            if let Some(reason) = self.off_sale.get(&draft.product) {
                draft.entry.keep_off_sale(reason);
            }
        }
        self.all
    }

    fn push(&mut self, draft: Draft) {
        self.text_bytes += draft.entry.text_bytes() + draft.units.len() + draft.event.len() + draft.product.len();
        self.all.push(draft);
    }

    fn entry(&self, row: &Row<'_>) -> Option<Entry> {
        let (source, entry) = (self.header.source, Entry { title: self.title(row), ..Entry::new(row.line) });
        let Some(name) = self.name(row) else {
            let (action, reason) = match source {
                _ if row.cell(self.header.stock).is_empty() => return None,
                _ if row.cells.iter().any(|cell| is_label(cell)) => (Action::Skipped, sums::NOTE),
                _ if source.is_shopify() => (Action::Skipped, NO_SKU_IN_SHOPIFY),
                _ => (if source.is_shop() { Action::Skipped } else { Action::Wrong }, NO_SKU),
            };
            return Some(entry.with(action, reason));
        };
        Some(match name {
            Ok(sku) => self.with_action(row, Entry { sku, ..entry }),
            Err(error) => entry.with(Action::Wrong, error.to_string()),
        })
    }

    /// Reads the row's SKU name, or builds one for `--name-by-handle`. `None` if the row has no name.
    fn name(&self, row: &Row<'_>) -> Option<Result<String, SkuError>> {
        let name = row.cell(self.header.sku);
        if name.is_empty() {
            let handle = row.cell(self.header.product);
            let is_named = self.hints.name_by_handle && !handle.is_empty() && !row.cell(self.header.stock).is_empty();
            return is_named.then(|| cells::name(&self.with_options(handle, row, "-")));
        }
        Some(match row.doubt(self.header.sku) {
            Some(Doubt::Date) => Err(SkuError::Date { name: name.to_owned() }),
            Some(Doubt::NumberAsName) => Err(SkuError::Number { name: name.to_owned() }),
            Some(Doubt::Error) => Err(SkuError::Formula { name: name.to_owned() }),
            Some(Doubt::Uncalculated) => Err(SkuError::Uncalculated),
            None => cells::name(format!("{name} {}", row.cell(self.header.date)).trim_end()),
        })
    }

    fn with_action(&self, row: &Row<'_>, mut entry: Entry) -> Entry {
        if self.header.variants.iter().any(|column| row.is_cut(*column)) && self.reason(row, Effect::OffSale).is_some() {
            return entry.with(Action::Wrong, VARIANTS_UNREAD);
        }
        let units = row.cell(self.header.stock);
        if let Some(reason) = self.reason(row, Effect::Repeats).filter(|_| units.is_empty()).or_else(|| self.reason_without_units(row)) {
            return entry.with(Action::Skipped, reason);
        }
        // A product that is marked "sold out" although it has units was taken off sale on purpose. If it has no units, ignore the mark and
        // import it: it may get stock later.
        let has_units = cells::units(units, None).map_or(true, |units| units > 0);
        if let Some(reason) = self.reason(row, Effect::OffSale).or_else(|| self.reason(row, Effect::SoldOut).filter(|_| has_units)) {
            entry.keep_off_sale(reason);
        } else if row.doubt(self.header.stock) == Some(Doubt::Uncalculated) {
            return entry.with(Action::Wrong, UNCALCULATED);
        } else if BACKORDERS_ALLOWED.contains(&cells::flag(row.cell(self.header.backorders)).as_str()) {
            entry.add_note("the shop allows backorders; Holdfast stops at 0");
        }
        entry
    }

    fn reason_without_units(&self, row: &Row<'_>) -> Option<&'static str> {
        let units = row.cell(self.header.stock).to_lowercase();
        let of_units = match units.as_str() {
            _ if !self.header.source.is_shop() => None,
            "parent" => Some("shares the stock of its parent: order that SKU"),
            "not stocked" => Some("not stocked at this location"),
            units => UNCOUNTED.contains(&units).then_some(UNLIMITED),
        };
        self.reason(row, Effect::Uncounted).or(of_units)
    }

    /// Finds the first import rule with this `effect` that matches the row, and returns its explanation for the user.
    fn reason(&self, row: &Row<'_>, effect: Effect) -> Option<&'static str> {
        let is_waived = self.hints.include_off_sale && matches!(effect, Effect::OffSale | Effect::SoldOut);
        let applies = |placed: &&PlacedRule| {
            placed.rule.effect == effect && placed.rule.matches(row.cell(placed.column)) && cells::flag(row.cell(placed.unless)) != "1"
        };
        self.header.rules.iter().find(applies).filter(|_| !is_waived).map(|placed| placed.rule.reason)
    }

    fn title(&self, row: &Row<'_>) -> Option<String> {
        cells::title(&self.with_options(&self.title, row, " / "))
    }

    fn with_options(&self, start: &str, row: &Row<'_>, between: &str) -> String {
        let options = self
            .header
            .options
            .iter()
            .map(|column| row.cell(*column))
            .filter(|option| !option.eq_ignore_ascii_case(self.header.source.only_variant()));
        [start].into_iter().chain(options).filter(|part| !part.is_empty()).collect::<Vec<_>>().join(between)
    }
}
