//! The export of orders: a row for each line of an order, and for each line of its partial returns.

use holdfast_api::{
    Channel, LineInfo, Metadata, OrderFacts, OrderInfo, OrderPage, OrderStatus, PartialReturn, PaymentMethod, Time, UnknownOrder,
};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Serialize;

use crate::{Cell, csv, name_list};

const HEADINGS: &str = "order status buyer reference sku units created_at expires_at payment seats from to retired replaces replaced_by";
/// They follow the column of a time zone, which keeps its place.
const FACTS: [&str; 9] = ["paid_at", "ended_at", "presale", "channel", "placed_at", "metadata", "amount", "value", "paid_with"];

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
    /// Rows have this status, or an unknown one.
    pub status: Option<OrderStatus>,
}

/// A time zone.
#[derive(Clone, Debug)]
pub struct Zone(TimeZone);

/// An order, which is also its line of JSON.
#[derive(Serialize)]
#[serde(untagged)]
pub enum Record<'a> {
    /// Its status is known.
    #[allow(missing_docs, reason = "the fields are those of `OrderFacts`")]
    Known {
        #[serde(flatten)]
        order: &'a OrderInfo,
        #[serde(skip_serializing_if = "Option::is_none")]
        paid_at: Option<Time>,
        #[serde(skip_serializing_if = "Option::is_none")]
        ended_at: Option<Time>,
        #[serde(skip_serializing_if = "Option::is_none")]
        presale: Option<&'a str>,
        #[serde(skip_serializing_if = "<[_]>::is_empty")]
        returns: &'a [PartialReturn],
    },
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

    /// With the offset if the clocks show this time twice.
    fn wall_time(&self, time: Time) -> Option<String> {
        let instant = Timestamp::from_millisecond(time.0.try_into().ok()?).ok()?;
        let is_repeated = self.0.to_ambiguous_timestamp(self.0.to_datetime(instant)).is_ambiguous();
        let format = if is_repeated { "%Y-%m-%d %H:%M:%S%:z" } else { "%Y-%m-%d %H:%M:%S" };
        Some(instant.to_zoned_datetime(self.0.clone()).strftime(format).to_string())
    }
}

impl Export {
    /// The first row.
    pub fn headings(&self) -> Vec<String> {
        let local = self.zone.as_ref().map(|zone| format!("created in {}", zone.0.iana_name().unwrap_or("UTC")));
        HEADINGS.split(' ').map(str::to_owned).chain(local).chain(FACTS.map(str::to_owned)).collect()
    }

    /// The status by which to list orders. Cancelled and released units may be in an order of any status.
    pub fn listed_status(&self) -> Option<OrderStatus> {
        self.status.filter(|status| !matches!(status, OrderStatus::Cancelled | OrderStatus::Released))
    }

    /// The orders of a page that lie in the period and have any rows, each with these.
    pub fn records<'a>(&self, page: &'a OrderPage) -> impl Iterator<Item = (Record<'a>, Vec<Vec<Cell<'a>>>)> {
        let contains = |time| self.since.is_none_or(|since| since <= time) && self.until.is_none_or(|until| time < until);
        let known = page.orders.iter().enumerate().filter(move |(_, order)| contains(order.created_at));
        let unknown = page.unknown.iter().filter(move |order| contains(order.created_at)).map(|order| {
            let texts = [&order.reference, &order.payment, &order.replaces, &order.replaced_by];
            let row = |line| self.row([&order.id, UNKNOWN, &order.buyer, UNKNOWN], texts, line, order.created_at, Later::default());
            (Record::Unknown { order, status: UNKNOWN }, order.lines.iter().map(row).collect())
        });
        known.map(|(place, order)| self.known(order, page.facts.get(place))).filter(|(_, rows)| !rows.is_empty()).chain(unknown)
    }

    /// Whether later pages have only orders from before the period. Orders come newest first.
    pub fn ends_with(&self, page: &OrderPage) -> bool {
        let mut times = page.orders.iter().map(|order| order.created_at).chain(page.unknown.iter().map(|order| order.created_at));
        self.since.is_some_and(|since| times.any(|time| time < since))
    }

    fn known<'a>(&self, order: &'a OrderInfo, facts: Option<&'a OrderFacts>) -> (Record<'a>, Vec<Vec<Cell<'a>>>) {
        let (paid_at, ended_at) = facts.map_or((None, None), |facts| (facts.paid_at, facts.ended_at));
        let (presale, returns) = facts.map_or((None, &[][..]), |facts| (facts.presale.as_deref(), &facts.returns));
        let mut rows = Vec::new();
        // Only the first row has the payment's amount, so that the column adds up.
        let mut amount = order.paid.as_ref().map(|paid| paid.amount);
        let mut add = |status: OrderStatus, lines: &'a [LineInfo], texts, later: Later<'a>, kept: &dyn Fn(&str) -> bool| {
            for line in lines.iter().filter(|_| self.status.is_none_or(|wanted| wanted == status)) {
                let retired = if order.retired.contains(&line.sku) { "yes" } else { "" };
                let value = value_of(order, line, kept(&line.sku)).filter(|_| status != OrderStatus::Released);
                let later = Later { amount: amount.take(), value, paid_with: order.paid_with, ..later };
                rows.push(self.row([&order.id, status.word(), &order.buyer, retired], texts, line, order.created_at, later));
            }
        };
        let (channel, placed, metadata) = (order.channel, order.placed_at, order.metadata.as_ref());
        let later =
            Later { expires: order.expires_at, paid: paid_at, ended: ended_at, presale, channel, placed, metadata, ..Later::default() };
        // A pending exchange has replaced nothing.
        let replaces = if order.pending_exchange { &None } else { &order.replaces };
        add(order.status, &order.lines, [&order.reference, &order.payment, replaces, &order.replaced_by], later, &|_| false);
        for (place, part) in returns.iter().enumerate() {
            // A later replacement did not take these units over, and a later payment did not pay for them.
            let is_paid = part.status == OrderStatus::Cancelled;
            let later = Later { expires: None, paid: paid_at.filter(|_| is_paid), ended: Some(part.at), ..later };
            let kept = |sku: &str| returns[place + 1..].iter().flat_map(|next| &next.lines).chain(&order.lines).any(|line| line.sku == sku);
            add(part.status, &part.lines, [&order.reference, if is_paid { &order.payment } else { &None }, replaces, &None], later, &kept);
        }
        (Record::Known { order, paid_at, ended_at, presale, returns }, rows)
    }

    fn row<'a>(
        &self,
        texts: [&'a str; 4],
        optional: [&'a Option<String>; 4],
        line: &'a LineInfo,
        created: Time,
        later: Later<'a>,
    ) -> Vec<Cell<'a>> {
        let [id, status, buyer, retired] = texts.map(Cell::text);
        let text = |field: &'a Option<String>| Cell::text(field.as_deref().unwrap_or_default());
        let [reference, payment, replaces, replaced_by] = optional.map(text);
        let (sku, units) = (Cell::text(&line.sku), Cell::Number(line.quantity.into()));
        let (seats, from, to) = (Cell::text(name_list(&line.seats)), text(&line.from), text(&line.to));
        let local = self.zone.as_ref().map(|zone| Cell::optional(zone.wall_time(created)));
        let times = [Some(created), later.expires, later.paid, later.ended, later.placed];
        let [created, expires, paid, ended, placed] = times.map(|time| time.map_or(Cell::Empty, Cell::Time));
        let cells = [id, status, buyer, reference, sku, units, created, expires, payment, seats, from, to, retired, replaces, replaced_by];
        let (channel, metadata) = (later.channel.map(|channel| channel.to_string()), later.metadata.map(json));
        let facts = [paid, ended, Cell::optional(later.presale), Cell::optional(channel), placed, Cell::optional(metadata)];
        let money = [Cell::amount(later.amount), Cell::amount(later.value), Cell::optional(later.paid_with.map(|how| how.to_string()))];
        cells.into_iter().chain(local).chain(facts).chain(money).collect()
    }
}

/// What these units of an order cost. As in its records, the last unit of a SKU has the remainder, so these lack it if others were `kept`.
fn value_of(order: &OrderInfo, line: &LineInfo, kept: bool) -> Option<u64> {
    let price = order.value.iter().chain(order.paid.iter().flat_map(|paid| &paid.lines)).find(|price| price.sku == line.sku)?;
    let (each, remainder) = (price.amount.checked_div(price.quantity.into())?, price.amount % u64::from(price.quantity));
    Some(each.saturating_mul(line.quantity.into()).saturating_add(if kept { 0 } else { remainder }))
}

/// An import must not take an apostrophe of the metadata for one that guards a formula.
fn json(metadata: &Metadata) -> String {
    let text = serde_json::to_string(metadata).unwrap_or_default();
    if csv::unguarded(&csv::guarded(&text)) == text { text } else { text.replace('\'', "\\u0027") }
}

/// The cells of a row that an order of unknown status lacks.
#[derive(Clone, Copy, Default)]
struct Later<'a> {
    expires: Option<Time>,
    paid: Option<Time>,
    ended: Option<Time>,
    presale: Option<&'a str>,
    channel: Option<Channel>,
    placed: Option<Time>,
    metadata: Option<&'a Metadata>,
    amount: Option<u64>,
    value: Option<u64>,
    paid_with: Option<PaymentMethod>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_time_in_the_repeated_hour_has_its_offset() {
        let berlin = Zone::named("Europe/Berlin").unwrap();
        let wall = |utc: &str| berlin.wall_time(Time(utc.parse::<Timestamp>().unwrap().as_millisecond().try_into().unwrap())).unwrap();
        assert_eq!(
            ["2026-10-24T23:59:59Z", "2026-10-25T00:30:00Z", "2026-10-25T01:30:00Z", "2026-10-25T02:00:00Z"].map(wall),
            ["2026-10-25 01:59:59", "2026-10-25 02:30:00+02:00", "2026-10-25 02:30:00+01:00", "2026-10-25 03:00:00"]
        );
    }
}
