//! Finds the header of a sheet, and with it the separator, the exporting program and the columns.

use clap::ValueEnum;

use super::hints::Hints;
use super::plan::WITHOUT_SKUS;
use super::source::{Effect, Headings, Rule, Source};
use crate::sheet::Row;
use crate::sheet::cells::shown_list;
use crate::sheet::header::{Mismatch, folded};
use crate::sheet::limits::MAX_COLUMNS;

/// A sheet's header row, and the positions of the columns in use. [`Layout`](super::source::Layout) explains what each column means.
#[derive(Clone, Debug)]
pub(super) struct Header {
    pub(super) line: u64,
    pub(super) headings: Vec<String>,
    /// The number of columns, up to the last one with a heading.
    pub(super) width: usize,
    /// The cell separator. `None` for a workbook.
    pub(super) separator: Option<u8>,
    pub(super) source: Source,
    pub(super) sku: usize,
    /// Whether `sku` is really the title column, because the list has no SKU names.
    pub(super) is_named_by_title: bool,
    pub(super) stock: usize,
    pub(super) title: Option<usize>,
    pub(super) options: Vec<usize>,
    pub(super) date: Option<usize>,
    pub(super) event: Option<usize>,
    pub(super) location: Option<usize>,
    pub(super) product: Option<usize>,
    pub(super) variants: Vec<usize>,
    pub(super) backorders: Option<usize>,
    pub(super) rules: Vec<PlacedRule>,
}

/// A `Rule` that keeps rows from being imported, with the positions in this sheet of the columns that it tests.
#[derive(Clone, Debug)]
pub(super) struct PlacedRule {
    pub(super) rule: &'static Rule,
    pub(super) column: usize,
    pub(super) unless: Option<usize>,
}

/// Words, [`folded`], by which a heading seems to name a SKU setting. The import does not read such a column, and tells the user so.
const SETTINGS: [&str; 8] = ["opensat", "closesat", "opening", "closing", "limit", "holdtime", "holdttl", "presale"];
/// A sheet with two of these headings, [`folded`], looks like a shop's export.
const OF_SHOPS: &str = "published visible visibility active enabled parent parentid parentsku variant variantid variation1type handle slug \
                        productid itemtype producttype taxclass image1 imageurl";
/// A sheet with this many columns looks like a shop's export.
const SHOP_COLUMNS: usize = 20;
const TRANSLATED: &str = "It looks like an export of WooCommerce in another language: add --source woocommerce, or else --source own";

impl Header {
    /// Says what to do if the sheet looks like the export of an unsupported shop, or is in an unsupported language.
    pub(super) fn warning(&self, hints: &Hints) -> Option<String> {
        let is_off_sale = |rule: &Rule| rule.effect == Effect::OffSale;
        if !self.source.is_shop() {
            let signs = self.headings.iter().filter(|heading| OF_SHOPS.split_whitespace().any(|word| word == folded(heading))).count();
            let warning = "This looks like the export of a shop that is not known here. Its numbers are what is left, so never use it with \
                           --update. Delete the rows of drafts and of parent products, and add --source own.";
            return (hints.source.is_none() && (signs > 1 || self.width >= SHOP_COLUMNS)).then(|| warning.to_owned());
        }
        let rule = self.source.layout().rules.iter().find(|rule| is_off_sale(rule))?;
        let is_blind = hints.source.is_some() && !hints.include_off_sale && !self.rules.iter().any(|placed| is_off_sale(placed.rule));
        is_blind.then(|| {
            format!(
                "No column is called {:?}, so drafts would go on sale. Give theirs that heading, or add --include-off-sale.",
                rule.column[0]
            )
        })
    }

    /// Returns the headings of unused columns, to report to the user. A shop's export has dozens, so for an export it returns only headings
    /// that look like SKU settings, such as an opening time.
    pub(super) fn unread(&self) -> Vec<String> {
        let single = [Some(self.sku), Some(self.stock), self.title, self.date, self.event, self.location, self.product, self.backorders];
        let of_rules = self.rules.iter().flat_map(|rule| [Some(rule.column), rule.unless]);
        let used: Vec<usize> =
            single.into_iter().chain(of_rules).flatten().chain(self.options.iter().chain(&self.variants).copied()).collect();
        let is_worth_saying = |heading: &str| !self.source.is_shop() || SETTINGS.iter().any(|word| folded(heading).contains(word));
        let unread = self.headings.iter().enumerate().filter(|(column, heading)| !used.contains(column) && !heading.is_empty());
        unread.map(|(_, heading)| heading.clone()).filter(|heading| is_worth_saying(heading)).collect()
    }

    /// Whether a row repeats the header, as in concatenated files.
    pub(super) fn is_repeated_in(&self, row: &Row<'_>) -> bool {
        (0..self.width).all(|column| row.cell(column).eq_ignore_ascii_case(&self.headings[column]))
    }

    /// Whether a row is a second header with a different column layout.
    pub(super) fn is_rearranged_in(&self, row: &Row<'_>) -> bool {
        [self.sku, self.stock].iter().all(|column| row.cells.iter().any(|cell| cell.eq_ignore_ascii_case(&self.headings[*column])))
    }
}

/// Detects from the header which program exported the sheet.
pub(super) fn source(row: &Row<'_>) -> Source {
    Columns::of(row).source().unwrap_or(Source::Own)
}

/// The headings of a row, [`folded`].
struct Columns(Vec<String>);

impl Columns {
    fn of(row: &Row<'_>) -> Self {
        Self(row.cells.iter().map(|cell| folded(cell)).collect())
    }

    fn all(&self, names: &[&str]) -> Vec<usize> {
        let names: Vec<String> = names.iter().map(|name| folded(name)).collect();
        (0..self.0.len()).filter(|column| names.contains(&self.0[*column])).collect()
    }

    fn first(&self, names: &[&str]) -> Option<usize> {
        self.all(names).first().copied()
    }

    fn named_or(&self, hint: Option<&str>, usual: Headings) -> Vec<usize> {
        hint.map_or_else(|| self.all(usual), |hint| self.all(&[hint]))
    }

    fn source(&self) -> Option<Source> {
        let has_all = |marks: Headings| !marks.is_empty() && marks.iter().all(|mark| self.first(&[mark]).is_some());
        Source::value_variants()
            .iter()
            .copied()
            .find(|source| self.first(source.layout().marks).is_some() || has_all(source.layout().joint_marks))
    }

    /// Detects a translated `WooCommerce` export: it begins with `ID`, and has several headings with question marks.
    fn is_like_woocommerce(&self, row: &Row<'_>) -> bool {
        self.0.first().is_some_and(|first| first == "id") && row.cells.iter().filter(|cell| cell.contains(['?', '？', '؟'])).count() > 1
    }

    /// The position of the column `Published` in a `WooCommerce` export. Newer versions have a barcode column before it.
    fn published_in_woocommerce(&self) -> usize {
        4 + usize::from(self.0.get(3).is_some_and(|heading| heading.contains("gtin")))
    }

    /// Finds the columns that may contain the units. If the sheet has no location column, `--location` selects a column by its heading,
    /// because some exports have one stock column per location.
    fn stocks(&self, source: Source, hints: &Hints) -> Vec<usize> {
        let layout = source.layout();
        let location = hints.location.as_deref().filter(|_| self.first(layout.location).is_none());
        match (layout.stock_at.filter(|_| hints.stock_column.is_none()), location) {
            (Some(prefix), Some(location)) => self.all(&[&format!("{prefix} {location}")]),
            (Some(prefix), None) => (0..self.0.len()).filter(|column| self.0[*column].starts_with(&folded(prefix))).collect(),
            (None, _) => self.named_or(location.or(hints.stock_column.as_deref()), layout.stock),
        }
    }

    fn rules(&self, source: Source, stock: usize, published: Option<usize>) -> Vec<PlacedRule> {
        let layout = source.layout();
        let location = layout.stock_at.and_then(|prefix| self.0[stock].strip_prefix(&folded(prefix))).unwrap_or_default();
        let placed = |rule: &'static Rule| {
            let at_location = format!("{} {location}", rule.column[0]);
            let column = if rule.is_by_location { self.first(&[&at_location]) } else { self.first(rule.column) };
            let column = column.or(published.filter(|_| rule.effect == Effect::OffSale))?;
            Some(PlacedRule { rule, column, unless: self.first(rule.unless) })
        };
        layout.rules.iter().filter_map(placed).collect()
    }
}

pub(super) fn read(row: Row<'_>, hints: &Hints) -> Result<Header, Mismatch> {
    let columns = Columns::of(&row);
    let source = hints.source.or_else(|| columns.source()).unwrap_or(Source::Own);
    let layout = source.layout();
    let (location, product) = (columns.first(layout.location), columns.first(layout.product));
    let (skus, stocks) = (columns.named_or(hints.sku_column.as_deref(), layout.sku), columns.stocks(source, hints));
    let title = columns.named_or(hints.title_column.as_deref(), layout.title).first().copied();

    let is_translated = columns.source().is_none() && columns.is_like_woocommerce(&row);
    let is_unknown = is_translated && hints.source.is_none();
    let published = (is_translated && source == Source::Woocommerce && skus == [2]).then(|| columns.published_in_woocommerce());

    let mismatch = |what: &str| {
        let advice = if is_unknown { format!(". {TRANSLATED}") } else { String::new() };
        Mismatch {
            closeness: (skus.len() + stocks.len(), row.cells.len()),
            reason: format!("line {} has {what}{advice}. Its headings are {}", row.line, shown_list(&row.cells, ", ")),
        }
    };
    let (sku, stock) = match (skus.as_slice(), stocks.as_slice()) {
        _ if row.is_too_wide => return Err(mismatch(&format!("more than {MAX_COLUMNS} columns"))),
        ([], []) => return Err(mismatch("no columns of SKUs and units: name them with --sku-column and --stock-column")),
        ([], _) => return Err(mismatch(&format!("no column of SKUs: name it with --sku-column. {WITHOUT_SKUS}"))),
        (_, []) if hints.location.is_some() && location.is_none() => return Err(mismatch("no column for --location")),
        (_, []) if source == Source::ShopifyProducts => {
            return Err(mismatch("no column of units: in Shopify, export the inventory instead"));
        }
        (_, []) => return Err(mismatch("no column of units: name it with --stock-column")),
        _ if title.is_none() && hints.title_column.is_some() => return Err(mismatch("no column for --title-column")),
        _ if hints.name_by_handle && !(source.is_shopify() && product.is_some()) => {
            return Err(mismatch("no column of Shopify's handles for --name-by-handle"));
        }
        _ if is_unknown => return Err(mismatch("headings that are not understood")),
        ([sku], [stock]) => (*sku, *stock),
        ([_], several) if layout.stock_at.is_some() => {
            let headings: Vec<String> = several.iter().map(|column| row.cells[*column].clone()).collect();
            return Err(mismatch(&format!("the units of several locations, {}: choose one with --location", shown_list(&headings, "; "))));
        }
        ([_], _) => return Err(mismatch("several columns of units: choose one with --stock-column, or rename the others")),
        _ => return Err(mismatch("several columns of SKUs: choose one with --sku-column, or rename the others")),
    };
    Ok(Header {
        line: row.line,
        separator: row.written.map(|written| written.separator),
        width: row.cells.iter().rposition(|heading| !heading.is_empty()).unwrap_or(0).max(stock) + 1,
        headings: row.cells,
        source,
        sku,
        is_named_by_title: false,
        stock,
        title,
        options: columns.all(layout.options),
        date: columns.first(layout.date),
        event: columns.first(layout.event),
        location,
        product,
        variants: columns.all(layout.variants),
        backorders: columns.first(layout.backorders),
        rules: columns.rules(source, stock, published),
    })
}
