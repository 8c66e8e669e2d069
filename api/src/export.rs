//! Exports as CSV, a page at a time.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{HistoryBegin, HistoryGap, OrderStatus, Time};

/// Query of `GET /v1/exports/orders`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct OrderExportQuery {
    /// Only orders with a line of this SKU, or of any goods under this sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Option<String>,
    /// Only rows with this status. Units that were returned from an order that goes on have a row of their own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<OrderStatus>,
    /// Only orders that were placed at this time or later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Time>,
    /// Only orders that were placed before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
    /// Adds a column with the time of each order in this zone, such as `Europe/Berlin`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// Between the cells. Default: `comma`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub separator: Option<Separator>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cursor: Option<String>,
}

/// Query of `GET /v1/exports/stock`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct StockExportQuery {
    /// Only this SKU, or the goods under this sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Option<String>,
    /// Between the cells. Default: `comma`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub separator: Option<Separator>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-9]{1,9}$")]
    pub cursor: Option<String>,
}

/// Query of `GET /v1/exports/places`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct PlaceExportQuery {
    /// The SKU that has the queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(required = true, value_type = String, max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Option<String>,
    /// The presale whose queue is meant. Default: the SKU's own queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[a-zA-Z0-9._-]{1,64}$")]
    pub presale: Option<String>,
    /// Between the cells. Default: `comma`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub separator: Option<Separator>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-9]{1,9}$")]
    pub cursor: Option<String>,
}

/// Query of `GET /v1/exports/refunds`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct RefundExportQuery {
    /// The sale, or single goods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(required = true, value_type = String, max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Option<String>,
    /// Between the cells. Default: `comma`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub separator: Option<Separator>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-7][0-9a-hjkmnp-tv-z]{25}$")]
    pub cursor: Option<String>,
}

/// Query of `GET /v1/exports/payments`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct PaymentExportQuery {
    /// Only payments that came, and refunds that became due, at this time or later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Time>,
    /// Only those before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
    /// Between the cells. Default: `comma`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub separator: Option<Separator>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-9]{1,14}-[0-9]{1,4}$")]
    pub cursor: Option<String>,
}

/// Query of `GET /v1/exports/report`. Its pages are empty until the report is ready.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct ReportExportQuery {
    /// The sale, or single goods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(required = true, value_type = String, max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Option<String>,
    /// Between the cells. Default: `comma`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(inline)]
    pub separator: Option<Separator>,
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-9]{1,3}$")]
    pub cursor: Option<String>,
}

/// What stands between the cells of CSV.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Separator {
    /// `,`
    #[default]
    Comma,
    /// `;`, which Excel expects where numbers have a decimal comma.
    Semicolon,
    /// A tab.
    Tab,
}

/// A page of an export. The texts of all pages together are the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ExportPage {
    /// Its rows, of which no cell is a formula. The first page begins with a byte-order mark and the headings.
    pub csv: String,
    /// The number of its rows, without the headings.
    pub rows: u32,
    /// Cursor of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
    /// The accepted gaps in history that may have taken orders of this page.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<HistoryGap>,
    /// Where history begins, if an operator has dropped its oldest part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history_begin: Option<HistoryBegin>,
    /// Of refunds, while a call-off is unfinished: the units that orders still have. The file lacks their refunds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub units_left: Option<u64>,
}

impl Separator {
    /// The character.
    pub fn byte(self) -> u8 {
        match self {
            Self::Comma => b',',
            Self::Semicolon => b';',
            Self::Tab => b'\t',
        }
    }
}
