//! The export of orders: a row for each line of an order.

use holdfast_api::{LineInfo, OrderInfo, OrderPage, Time, UnknownOrder};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Serialize;

use crate::{Cell, name_list};

const HEADINGS: &str = "order status buyer reference sku units created_at expires_at payment seats from to retired replaces replaced_by";

/// The status of an order that may have changed in an accepted gap of history.
pub const UNKNOWN: &str = "unknown";

/// Which orders are exported, and how. Exports of adjacent periods have each order once.
#[derive(Debug, Default)]
pub struct Export {
    /// Orders were placed at this time or later.
    pub since: Option<Time>,
    /// Orders were placed before this time.
    pub until: Option<Time>,
    /// Adds a column with the time of each order there.
    pub zone: Option<Zone>,
}

/// A time zone.
#[derive(Clone, Debug)]
pub struct Zone(TimeZone);

/// An order, which is also its line of JSON.
#[derive(Serialize)]
#[serde(untagged)]
pub enum Record<'a> {
    /// Its status is known.
    Known(&'a OrderInfo),
    /// Its status is not.
    Unknown {
        /// The order.
        #[serde(flatten)]
        order: &'a UnknownOrder,
        /// Always [`UNKNOWN`].
        status: &'static str,
    },
}

impl Zone {
    /// The zone with this name of the IANA database. May read a file of the system.
    pub fn named(name: &str) -> Result<Self, String> {
        TimeZone::get(name).map(Self).map_err(|_| "write the name of a time zone, such as Europe/Berlin".to_owned())
    }

    fn wall_time(&self, time: Time) -> Option<String> {
        let instant = Timestamp::from_millisecond(time.0.try_into().ok()?).ok()?;
        Some(self.0.to_datetime(instant).strftime("%Y-%m-%d %H:%M:%S").to_string())
    }
}

impl Export {
    /// The first row.
    pub fn headings(&self) -> Vec<String> {
        let local = self.zone.as_ref().map(|zone| format!("created in {}", zone.0.iana_name().unwrap_or("UTC")));
        HEADINGS.split(' ').map(str::to_owned).chain(local).collect()
    }

    /// The orders of a page that lie in the period, each with its rows.
    pub fn records<'a>(&self, page: &'a OrderPage) -> impl Iterator<Item = (Record<'a>, Vec<Vec<Cell<'a>>>)> {
        let contains = |time| self.since.is_none_or(|since| since <= time) && self.until.is_none_or(|until| time < until);
        let known = page.orders.iter().filter(move |order| contains(order.created_at)).map(|order| {
            let texts = [&order.reference, &order.payment, &order.replaces, &order.replaced_by];
            let row = |line: &'a LineInfo| {
                let retired = if order.retired.contains(&line.sku) { "yes" } else { "" };
                self.row([&order.id, order.status.word(), &order.buyer, retired], texts, line, order.created_at, order.expires_at)
            };
            (Record::Known(order), order.lines.iter().map(row).collect())
        });
        let unknown = page.unknown.iter().filter(move |order| contains(order.created_at)).map(|order| {
            let texts = [&order.reference, &order.payment, &order.replaces, &order.replaced_by];
            let row = |line| self.row([&order.id, UNKNOWN, &order.buyer, UNKNOWN], texts, line, order.created_at, None);
            (Record::Unknown { order, status: UNKNOWN }, order.lines.iter().map(row).collect())
        });
        known.chain(unknown)
    }

    /// Whether later pages have only orders from before the period. Orders come newest first.
    pub fn ends_with(&self, page: &OrderPage) -> bool {
        let mut times = page.orders.iter().map(|order| order.created_at).chain(page.unknown.iter().map(|order| order.created_at));
        self.since.is_some_and(|since| times.any(|time| time < since))
    }

    fn row<'a>(
        &self,
        texts: [&'a str; 4],
        optional: [&'a Option<String>; 4],
        line: &'a LineInfo,
        created: Time,
        expires: Option<Time>,
    ) -> Vec<Cell<'a>> {
        let [id, status, buyer, retired] = texts.map(Cell::text);
        let text = |field: &'a Option<String>| Cell::text(field.as_deref().unwrap_or_default());
        let [reference, payment, replaces, replaced_by] = optional.map(text);
        let (sku, units) = (Cell::text(&line.sku), Cell::Number(line.quantity.into()));
        let (seats, from, to) = (Cell::text(name_list(&line.seats)), text(&line.from), text(&line.to));
        let local = self.zone.as_ref().map(|zone| Cell::optional(zone.wall_time(created)));
        let (created, expires) = (Cell::Time(created), expires.map_or(Cell::Empty, Cell::Time));
        let cells = [id, status, buyer, reference, sku, units, created, expires, payment, seats, from, to, retired, replaces, replaced_by];
        cells.into_iter().chain(local).collect()
    }
}
