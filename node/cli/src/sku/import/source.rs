//! The programs whose exports are known, and their headings.

use clap::ValueEnum;
use serde::Serialize;

use crate::sheet::cells::{flag, is_digits};

/// The program that exported a sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Source {
    ShopifyProducts,
    ShopifyInventory,
    Woocommerce,
    MagentoProducts,
    MagentoSources,
    Square,
    Pretix,
    Own,
}

/// The headings that a column has in different versions and languages.
pub(super) type Headings = &'static [&'static str];

/// The headings of one program's export. An empty list means that it has no such column.
pub(super) struct Layout {
    pub(super) name: &'static str,
    /// Headings that each suffice to identify a sheet as this program's export.
    pub(super) marks: Headings,
    /// Headings that identify the source only if all are present. A hand-made sheet may have some of them.
    pub(super) joint_marks: Headings,
    pub(super) sku: Headings,
    pub(super) stock: Headings,
    /// Set if each location has its own stock column. The heading is this prefix and the location's name.
    pub(super) stock_at: Option<&'static str>,
    pub(super) title: Headings,
    /// The columns, such as size or colour, that tell the variants of a product apart. In an export with such columns, the product's title
    /// may be only in its first row.
    pub(super) options: Headings,
    /// The column with each event's date in an event series. The date tells apart rows that have the same name.
    pub(super) date: Headings,
    /// The column with the name of each event in a series.
    pub(super) event: Headings,
    pub(super) location: Headings,
    /// The column that names the product that a variant belongs to.
    pub(super) product: Headings,
    /// The columns of a parent product's row that link it to its variants. Another row is one of those variants if its `product` cell
    /// matches a name in these columns.
    pub(super) variants: Headings,
    /// The column that says whether the shop accepts orders beyond its stock.
    pub(super) backorders: Headings,
    pub(super) rules: &'static [Rule],
}

/// Values of a column that keep a row from being imported.
#[derive(Debug)]
pub(super) struct Rule {
    pub(super) column: Headings,
    /// Whether the export has this rule's column once for each location, headed by `column` followed by the location's name.
    pub(super) is_by_location: bool,
    /// The values to match, normalized by [`flag`].
    values: &'static [&'static str],
    is_for_others: bool,
    /// The rule does not apply if this column says `1`.
    pub(super) unless: Headings,
    pub(super) effect: Effect,
    pub(super) reason: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// The shop does not track this row's stock, so its number is meaningless.
    Uncounted,
    /// The product is not for sale, and neither are its variants.
    OffSale,
    /// The shop marks the row as sold out. If the row has units nevertheless, they are not for sale.
    SoldOut,
    /// The row only adds texts, such as translations, to the product of an earlier row.
    Repeats,
}

impl Rule {
    const fn new(column: Headings, values: &'static [&'static str], effect: Effect, reason: &'static str) -> Self {
        Self { column, is_by_location: false, values, is_for_others: false, unless: &[], effect, reason }
    }

    /// Creates a rule that matches any non-empty cell that is not in `values`. So an unknown status keeps a product off sale.
    const fn other_than(column: Headings, values: &'static [&'static str], effect: Effect, reason: &'static str) -> Self {
        Self { is_for_others: true, ..Self::new(column, values, effect, reason) }
    }

    pub(super) fn matches(&self, cell: &str) -> bool {
        let value = flag(cell);
        let is_listed = self.values.contains(&value.as_str());
        if self.is_for_others { !is_listed && !value.is_empty() } else { is_listed }
    }
}

pub(super) const UNLIMITED: &str = "the shop does not limit its units";
const DRAFT: &str = "a draft in the shop";
const ARCHIVED: &str = "archived in the shop";
const UNPUBLISHED: &str = "not published in the shop";
const DISABLED: &str = "disabled in the shop";
const MARKED_SOLD_OUT: &str = "marked as sold out in the shop";

/// What exports write in the stock column of a product whose stock is not tracked, in lower case.
pub(super) const UNCOUNTED: Headings = &["", "infinite", "unendlich", "infinito", "illimité", "onbeperkt", "oneindig"];
/// The values of [`Layout::backorders`] that allow backorders, normalized by [`flag`].
pub(super) const BACKORDERS_ALLOWED: Headings = &["continue", "1", "2", "notify"];

const OWN: Layout = Layout {
    name: "own sheet",
    marks: &[],
    joint_marks: &[],
    sku: &["SKU"],
    stock: &["Stock", "Units", "Quantity", "Qty"],
    stock_at: None,
    title: &["Title", "Name"],
    options: &[],
    date: &[],
    event: &[],
    location: &["Location"],
    product: &[],
    variants: &[],
    backorders: &[],
    rules: &[],
};

const HANDLE: Headings = &["Handle", "URL handle"];

const SHOPIFY_PRODUCTS: Layout = Layout {
    name: "Shopify products",
    marks: &["Variant SKU", "Variant Inventory Qty", "URL handle"],
    sku: &["Variant SKU", "SKU"],
    stock: &["Variant Inventory Qty", "Inventory quantity"],
    options: &["Option1 Value", "Option2 Value", "Option3 Value"],
    product: HANDLE,
    variants: HANDLE,
    backorders: &["Variant Inventory Policy", "Continue selling when out of stock"],
    rules: &[
        Rule::new(&["Variant Inventory Tracker", "Inventory tracker"], &[""], Effect::Uncounted, UNLIMITED),
        Rule::new(&["Status"], &["archived"], Effect::OffSale, ARCHIVED),
        Rule::new(&["Status"], &["draft"], Effect::OffSale, DRAFT),
        Rule::other_than(&["Status"], &["active", "unlisted"], Effect::OffSale, "not active in the shop"),
        Rule::other_than(&["Published", "Published on online store"], &["1"], Effect::OffSale, UNPUBLISHED),
    ],
    ..OWN
};

const SHOPIFY_INVENTORY: Layout = Layout {
    name: "Shopify inventory",
    marks: &["Available (not editable)", "Option1 Value"],
    // Do not read the column `On hand`: it includes units that are sold and not yet shipped.
    stock: &["Available (not editable)", "Available"],
    options: SHOPIFY_PRODUCTS.options,
    product: HANDLE,
    ..OWN
};

const WOOCOMMERCE: Layout = Layout {
    name: "WooCommerce products",
    marks: &["Backorders allowed?", "Visibility in catalog", "stock_status"],
    stock: &["Stock"],
    product: &["Parent"],
    variants: &["SKU", "ID"],
    backorders: &["Backorders allowed?"],
    rules: &[
        Rule::new(&["Published", "post_status"], &["-1", "draft", "pending"], Effect::OffSale, DRAFT),
        Rule::other_than(&["Published", "post_status"], &["1", "publish", "published"], Effect::OffSale, UNPUBLISHED),
        Rule::new(&["In stock?", "stock_status"], &["0", "outofstock"], Effect::SoldOut, MARKED_SOLD_OUT),
    ],
    ..OWN
};

const MAGENTO_PRODUCTS: Layout = Layout {
    name: "Magento products",
    marks: &["store_view_code", "attribute_set_code", "product_online", "is_in_stock", "use_config_manage_stock"],
    stock: &["qty"],
    product: &["sku"],
    variants: &["configurable_variations"],
    backorders: &["allow_backorders"],
    rules: &[
        Rule::other_than(&["store_view_code", "_store"], &[], Effect::Repeats, "only the texts of a store view"),
        Rule::new(&["product_type", "_type"], &["configurable", "bundle", "grouped"], Effect::Uncounted, "its parts have the units"),
        Rule { unless: &["use_config_manage_stock"], ..Rule::new(&["manage_stock"], &["0"], Effect::Uncounted, UNLIMITED) },
        Rule::other_than(&["product_online", "status"], &["1", "enabled"], Effect::OffSale, DISABLED),
        Rule::new(&["is_in_stock"], &["0"], Effect::SoldOut, MARKED_SOLD_OUT),
    ],
    ..OWN
};

const MAGENTO_SOURCES: Layout = Layout {
    name: "Magento stock sources",
    joint_marks: &["source_code", "quantity"],
    stock: &["quantity"],
    location: &["source_code"],
    rules: &[Rule::other_than(&["status"], &["1", "in stock"], Effect::SoldOut, MARKED_SOLD_OUT)],
    ..OWN
};

const SQUARE: Layout = Layout {
    name: "Square items",
    marks: &["Square Online Item Visibility"],
    joint_marks: &["Token", "Variation Name"],
    stock_at: Some("Current Quantity"),
    title: &["Item Name"],
    options: &["Variation Name"],
    location: &[],
    rules: &[
        Rule::new(&["Archived"], &["1"], Effect::OffSale, ARCHIVED),
        Rule::new(&["Sellable"], &["0"], Effect::OffSale, "not sellable in the shop"),
        Rule::new(&["Square Online Item Visibility"], &["unavailable"], Effect::OffSale, UNPUBLISHED),
        Rule { is_by_location: true, ..Rule::new(&["Enabled"], &["0"], Effect::OffSale, "not sold at this location") },
    ],
    ..OWN
};

const PRETIX_STOCK: Headings = &[
    "Current availability",
    "Aktuell verfügbar",
    "Disponibilidad actual",
    "Disponibilité actuelle",
    "Disponibilità attuale",
    "Huidige beschikbaarheid",
];

const PRETIX: Layout = Layout {
    name: "pretix quotas",
    marks: PRETIX_STOCK,
    sku: &["Quota name", "Bezeichnung", "Nombre de la cuota", "Nom du quota", "Nome quota", "Naam quotum", "Naam van het quotum"],
    stock: PRETIX_STOCK,
    date: &["Start date", "Beginn", "Fecha de inicio", "Date de début", "Data di inizio", "Startdatum", "Begindatum"],
    event: &["Date", "Termin", "Fecha", "Data", "Datum"],
    ..OWN
};

impl Source {
    pub(super) fn layout(self) -> &'static Layout {
        match self {
            Self::ShopifyProducts => &SHOPIFY_PRODUCTS,
            Self::ShopifyInventory => &SHOPIFY_INVENTORY,
            Self::Woocommerce => &WOOCOMMERCE,
            Self::MagentoProducts => &MAGENTO_PRODUCTS,
            Self::MagentoSources => &MAGENTO_SOURCES,
            Self::Square => &SQUARE,
            Self::Pretix => &PRETIX,
            Self::Own => &OWN,
        }
    }

    /// Whether this is a shop's export. Such an export has the remaining units instead of the total, and also lists products without stock
    /// tracking.
    pub(super) fn is_shop(self) -> bool {
        self != Self::Own
    }

    pub(super) fn is_shopify(self) -> bool {
        matches!(self, Self::ShopifyProducts | Self::ShopifyInventory)
    }

    /// Whether this program's export may list one article several times, so that rows with the same SKU describe the same stock.
    pub(super) fn repeats_articles(self) -> bool {
        !matches!(self, Self::Own | Self::Pretix)
    }

    /// The placeholder name that the shop gives to a product's only variant.
    pub(super) fn only_variant(self) -> &'static str {
        if self == Self::Square { "Regular" } else { "Default Title" }
    }

    /// Parses a parent product's cell in a column of [`Layout::variants`]. Returns the values that its variants may have in their `product`
    /// column.
    pub(super) fn products_in(self, cell: &str) -> Vec<String> {
        match self {
            _ if cell.is_empty() => Vec::new(),
            // The cell may be the parent's numeric id. If the parent has no SKU, its variants refer to it as `id:123`.
            Self::Woocommerce if is_digits(&flag(cell)) => vec![cell.to_owned(), format!("id:{}", flag(cell))],
            // The cell looks like `sku=tee-s,size=S|sku=tee-m,size=M`.
            Self::MagentoProducts => cell.split(['|', ',']).filter_map(|pair| pair.strip_prefix("sku=")).map(str::to_owned).collect(),
            _ => vec![cell.to_owned()],
        }
    }
}
