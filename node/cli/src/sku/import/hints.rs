//! The options that say how to read a sheet.

use clap::Args;
use encoding_rs::Encoding;

use super::list::Form;
use super::source::Source;
use crate::sheet::cells::DecimalMark;
use crate::sheet::encoding;

#[derive(Debug, Default, Args)]
pub(super) struct Hints {
    /// Heading of the column with the names of the SKUs. Default: SKU, or that of a known export.
    #[arg(long, value_name = "HEADING")]
    pub(super) sku_column: Option<String>,
    /// Heading of the column with the units. Default: Stock, Units, Quantity or Qty, or that of a known export.
    #[arg(long, value_name = "HEADING")]
    pub(super) stock_column: Option<String>,
    /// Heading of the column with the titles. Default: Title or Name, if there is one.
    #[arg(long, value_name = "HEADING")]
    pub(super) title_column: Option<String>,
    /// Take the units of this location only. Required if a shop's export has several.
    #[arg(long, value_name = "NAME")]
    pub(super) location: Option<String>,
    /// What wrote the file, if its headings do not show it: shopify-products, shopify-inventory, woocommerce, magento-products,
    /// magento-sources, square, pretix or own.
    #[arg(long, hide_possible_values = true)]
    pub(super) source: Option<Source>,
    /// The sheet of a workbook to read. Required if several have SKUs and units.
    #[arg(long, value_name = "NAME")]
    pub(super) sheet: Option<String>,
    /// Encoding of a CSV file without a byte-order mark, such as windows-1251 or gbk. Default: detected.
    #[arg(long, value_name = "NAME", value_parser = encoding::named)]
    pub(super) encoding: Option<&'static Encoding>,
    /// How to read 1.200 and 1,200: the decimal mark is a point or a comma. Default: such numbers are refused, unless the other numbers of
    /// their column reveal the mark.
    #[arg(long, value_name = "MARK", hide_possible_values = true)]
    pub(super) decimal_mark: Option<DecimalMark>,
    /// Name a variant of Shopify that has no SKU by its handle and options, like tour-shirt-M. Default: it is skipped.
    #[arg(long)]
    pub(super) name_by_handle: bool,
    /// Also import what the shop marks as not for sale, such as drafts.
    #[arg(long)]
    pub(super) include_off_sale: bool,
    /// The fields of the console's upload form, or `None` on the command line. If set, the file may also be a plain list of items without
    /// known headings.
    #[arg(skip)]
    pub(super) form: Option<Form>,
}
