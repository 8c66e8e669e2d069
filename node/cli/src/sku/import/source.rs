//! The programs whose exports are known, and their headings.

use clap::ValueEnum;
use serde::Serialize;

/// What wrote a sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Source {
    ShopifyProducts,
    ShopifyInventory,
    Woocommerce,
    Pretix,
    Own,
}

/// The headings that a column has in different versions and languages.
pub(super) type Headings = &'static [&'static str];

/// The columns of a source. It has none where the list is empty.
pub(super) struct Layout {
    pub(super) name: &'static str,
    /// Any of these shows that a sheet is from this source.
    pub(super) marks: Headings,
    pub(super) sku: Headings,
    pub(super) stock: Headings,
    pub(super) title: Headings,
    /// Columns that tell the variants of a product apart. Only a product's first row may have its title.
    pub(super) options: Headings,
    /// Tells equal names of an event series apart.
    pub(super) date: Headings,
    pub(super) location: Headings,
    /// Empty if the shop does not count the product, whatever its number says.
    pub(super) tracker: Headings,
    /// Whether the shop sells more than it has.
    pub(super) backorders: Headings,
}

/// What exports have in place of a number for a product that is not counted, in lower case.
pub(super) const UNCOUNTED: Headings = &["", "infinite", "unendlich", "infinito", "illimité", "onbeperkt", "oneindig"];
/// Values of [`Layout::backorders`] that allow them, in lower case.
pub(super) const BACKORDERS_ALLOWED: Headings = &["continue", "true", "1", "notify"];

const OWN: Layout = Layout {
    name: "own sheet",
    marks: &[],
    sku: &["SKU"],
    stock: &["Stock", "Units", "Quantity", "Qty"],
    title: &["Title", "Name"],
    options: &[],
    date: &[],
    location: &["Location"],
    tracker: &[],
    backorders: &[],
};

const SHOPIFY_PRODUCTS: Layout = Layout {
    name: "Shopify products",
    marks: &["Variant SKU", "Variant Inventory Qty", "URL handle"],
    sku: &["Variant SKU", "SKU"],
    stock: &["Variant Inventory Qty", "Inventory quantity"],
    options: &["Option1 Value", "Option2 Value", "Option3 Value"],
    tracker: &["Variant Inventory Tracker", "Inventory tracker"],
    backorders: &["Variant Inventory Policy", "Continue selling when out of stock"],
    ..OWN
};

const SHOPIFY_INVENTORY: Layout = Layout {
    name: "Shopify inventory",
    marks: &["Available (not editable)", "Option1 Value"],
    // Never `On hand`: it includes units that are sold and not yet shipped.
    stock: &["Available (not editable)", "Available"],
    options: SHOPIFY_PRODUCTS.options,
    ..OWN
};

const WOOCOMMERCE: Layout = Layout {
    name: "WooCommerce products",
    marks: &["Backorders allowed?", "Visibility in catalog", "stock_status"],
    stock: &["Stock"],
    backorders: &["Backorders allowed?"],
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
    ..OWN
};

impl Source {
    pub(super) fn layout(self) -> &'static Layout {
        match self {
            Self::ShopifyProducts => &SHOPIFY_PRODUCTS,
            Self::ShopifyInventory => &SHOPIFY_INVENTORY,
            Self::Woocommerce => &WOOCOMMERCE,
            Self::Pretix => &PRETIX,
            Self::Own => &OWN,
        }
    }

    /// A shop exports what is left, and lists products that it does not count too.
    pub(super) fn is_shop(self) -> bool {
        self != Self::Own
    }
}
