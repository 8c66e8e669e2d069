//! The report of a successful check, as text and as JSON.

use std::collections::BTreeMap;

use holdfast_client::api::{OrderStatus, SkuKind};
use serde::Serialize;

use crate::failure::Failure;
use crate::output::{self, or_dash};
use crate::sku;

/// Number of orders by status, including statuses without orders.
pub type ByStatus = BTreeMap<&'static str, u64>;

/// All statuses, in the order of an order's life.
const STATUSES: [OrderStatus; 5] =
    [OrderStatus::Held, OrderStatus::Confirmed, OrderStatus::Released, OrderStatus::Expired, OrderStatus::Cancelled];

/// The result of a check that found no fault.
#[derive(Debug, Serialize)]
pub struct Report {
    /// Ids of the checked nodes.
    pub nodes: Vec<u64>,
    /// What was checked, in words.
    pub checked: String,
    /// The first log index that was replayed from a data directory. Absent if running nodes were compared.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first: Option<u64>,
    /// The log index of `digest`. For a data directory it is the last replayed entry; for running nodes, where they were compared.
    pub index: u64,
    /// Number of replayed log entries.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entries: Option<u64>,
    /// Log index of the newest snapshot in the checked data directory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<u64>,
    /// The rolling digest: 32 hexadecimal digits.
    pub digest: String,
    /// Orders by status; `null` if they were not counted.
    pub orders: Option<ByStatus>,
    /// Every SKU.
    pub skus: Vec<SkuReport>,
    /// The result in one sentence.
    pub result: String,
}

/// The units of one SKU. `stock` is the sum of `confirmed`, `held` and `available`.
#[derive(Debug, Serialize)]
pub struct SkuReport {
    /// Name of the SKU.
    pub sku: String,
    /// The kind of SKU: a sale or goods. The JSON omits it for goods. Do not add sales to a total: they repeat the units of their goods.
    #[serde(skip_serializing_if = "SkuKind::is_goods")]
    pub kind: SkuKind,
    /// The sale that this SKU directly belongs to, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sale: Option<String>,
    /// Whether the SKU's stock is unlimited. `stock`, `available` and `pool` are then huge numbers.
    #[serde(rename = "unlimited", skip_serializing_if = "std::ops::Not::not")]
    pub is_unlimited: bool,
    /// The log index at which the units were counted.
    pub index: u64,
    /// The total stock: all units that were added to the SKU, minus all that were removed.
    pub stock: u64,
    /// Units sold.
    pub confirmed: u64,
    /// Units in held orders.
    pub held: u64,
    /// Units on sale: pool and slices.
    pub available: u64,
    /// Units in the pool.
    pub pool: u64,
    /// Units in slices.
    pub sliced: u64,
    /// Adjustments of its stock; absent if the order log was not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub adjusted: Option<Adjusted>,
    /// Number of orders that contain the SKU, by status; absent if the order log was not read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub orders: Option<ByStatus>,
}

/// Adjustments of stock since the SKU was created.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Adjusted {
    /// Number of adjustments.
    pub times: u64,
    /// The net change of stock: the units that the adjustments added, minus the units that they removed.
    pub units: i64,
}

/// Adds a zero for every status without orders.
pub fn by_status(counts: &BTreeMap<&'static str, u64>) -> ByStatus {
    STATUSES.map(|status| (status.word(), counts.get(status.word()).copied().unwrap_or_default())).into()
}

/// The counts as text: `5: 3 held, 2 confirmed, 0 released, 0 expired, 0 cancelled`.
pub fn in_words(counts: &ByStatus) -> String {
    let each = STATUSES.map(|status| format!("{} {status}", counts.get(status.word()).copied().unwrap_or_default()));
    format!("{}: {}", counts.values().sum::<u64>(), each.join(", "))
}

impl Report {
    /// Prints the report.
    pub fn show(&self, json: bool) -> Result<(), Failure> {
        if json {
            return output::json(self);
        }
        output::fields(&[
            ("nodes", self.nodes.iter().map(u64::to_string).collect::<Vec<_>>().join(", ")),
            ("checked", self.checked.clone()),
            ("digest", format!("{} at index {}", self.digest, self.index)),
            ("orders", self.orders.as_ref().map_or_else(|| "not counted".to_owned(), in_words)),
        ])?;
        if !self.skus.is_empty() {
            output::line("")?;
            let rows: Vec<_> = self.skus.iter().map(SkuReport::row).collect();
            output::lines(&output::trimmed_table_lines(
                ["SKU", "INDEX", "STOCK", "SOLD", "HELD", "AVAILABLE", "ADJUSTED", "ORDERS", "SALE"],
                &rows,
            ))?;
        }
        output::line("")?;
        output::line(&self.result)
    }
}

impl SkuReport {
    fn row(&self) -> [String; 9] {
        let [index, sold, held] = [self.index, self.confirmed, self.held].map(|number| number.to_string());
        let [stock, available] = [self.stock, self.available].map(|number| output::units(number, self.is_unlimited));
        let adjusted = self.adjusted.map(|adjusted| format!("{:+} in {}", adjusted.units, adjusted.times));
        let orders = self.orders.as_ref().map(|orders| orders.values().sum::<u64>());
        [
            self.sku.clone(),
            index,
            stock,
            sold,
            held,
            available,
            or_dash(adjusted),
            or_dash(orders),
            sku::part(self.kind, self.sale.as_deref()),
        ]
    }
}
