//! `holdfast order export`: writes all orders as a spreadsheet, a page at a time.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{LineInfo, OrderPage, OrderQuery, OrderStatus, Time, UnknownOrder};
use serde::Serialize;

use super::list::{UNKNOWN, read_status};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::spreadsheet::{Cell, Export, Target};
use crate::values::read_time;
use crate::{history, output, seats};

const HEADINGS: [&str; 15] = [
    "order",
    "status",
    "buyer",
    "reference",
    "sku",
    "units",
    "created_at",
    "expires_at",
    "payment",
    "seats",
    "from",
    "to",
    "retired",
    "replaces",
    "replaced_by",
];

#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    #[command(flatten)]
    target: Target,
    /// Only orders that contain this SKU, with all their lines. Also --sale: any SKU of this sale.
    #[arg(long, alias = "sale")]
    sku: Option<String>,
    /// Only orders of this buyer.
    #[arg(long)]
    buyer: Option<String>,
    /// Only orders with this status: held, confirmed, released, expired or cancelled.
    #[arg(long, value_parser = read_status)]
    status: Option<OrderStatus>,
    #[command(flatten)]
    period: Period,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

// Exports of adjacent periods have each order once.
#[derive(Debug, Default, Args)]
struct Period {
    /// Only orders that were placed at this time or later, for example 2026-11-20T00:00:00+01:00.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    since: Option<Time>,
    /// Only orders that were placed before this time.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Time>,
}

impl ExportArgs {
    /// Names accepted gaps on standard error, because standard output may be the export.
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        if self.period.since.zip(self.period.until).is_some_and(|(since, until)| since >= until) {
            return Err(Failure::Usage("--since must be before --until".into()));
        }
        let mut export = self.target.begin(&HEADINGS, self.endpoints.json)?;
        let mut query =
            OrderQuery { sku: self.sku, buyer: self.buyer, status: self.status, limit: Some(MAX_PAGE), ..OrderQuery::default() };
        let mut gaps = Vec::new();
        loop {
            let page = client.order_page(&query).await?;
            write(&mut export, &page, &self.period)?;
            let is_last = export.is_unread() || self.period.begins_in(&page);
            history::gather(&mut gaps, page.gaps);
            query.cursor = page.next;
            if is_last || query.cursor.is_none() {
                export.finish("order")?;
                history::passed(&gaps, "orders").inspect(|passed| output::warning(passed));
                return Ok(());
            }
        }
    }
}

impl Period {
    fn contains(&self, time: Time) -> bool {
        self.since.is_none_or(|since| since <= time) && self.until.is_none_or(|until| time < until)
    }

    /// Whether later pages have only orders from before the period. Orders come newest first.
    fn begins_in(&self, page: &OrderPage) -> bool {
        let mut times = page.orders.iter().map(|order| order.created_at).chain(page.unknown.iter().map(|order| order.created_at));
        self.since.is_some_and(|since| times.any(|time| time < since))
    }
}

fn write(export: &mut Export<'_, { HEADINGS.len() }>, page: &OrderPage, period: &Period) -> Result<(), Failure> {
    #[derive(Serialize)]
    struct Unknown<'a> {
        #[serde(flatten)]
        order: &'a UnknownOrder,
        status: &'static str,
    }
    for order in page.orders.iter().filter(|order| period.contains(order.created_at)) {
        let texts =
            texts([&order.id, order.status.word(), &order.buyer], [&order.reference, &order.payment, &order.replaces, &order.replaced_by]);
        let retired = |line: &LineInfo| if order.retired.contains(&line.sku) { "yes" } else { "" };
        export.record(
            order,
            with_seats(&order.lines).iter().map(|line| row(texts, line, retired(line.0), order.created_at, order.expires_at)),
        )?;
    }
    for order in page.unknown.iter().filter(|order| period.contains(order.created_at)) {
        let texts = texts([&order.id, UNKNOWN, &order.buyer], [&order.reference, &order.payment, &order.replaces, &order.replaced_by]);
        export.record(
            &Unknown { order, status: UNKNOWN },
            with_seats(&order.lines).iter().map(|line| row(texts, line, UNKNOWN, order.created_at, None)),
        )?;
    }
    Ok(())
}

/// The texts that all rows of an order share.
fn texts<'a>([id, status, buyer]: [&'a str; 3], optional: [&'a Option<String>; 4]) -> [&'a str; 7] {
    let [reference, payment, replaces, replaced_by] = optional.map(|field| text(field.as_ref()));
    [id, status, buyer, reference, payment, replaces, replaced_by]
}

fn text(field: Option<&String>) -> &str {
    field.map_or("", String::as_str)
}

fn with_seats(lines: &[LineInfo]) -> Vec<(&LineInfo, String)> {
    lines.iter().map(|line| (line, seats::list(&line.seats))).collect()
}

fn row<'a>(
    texts: [&'a str; 7],
    (line, seats): &'a (&LineInfo, String),
    retired: &'a str,
    created: Time,
    expires: Option<Time>,
) -> [Cell<'a>; HEADINGS.len()] {
    let [id, status, buyer, reference, payment, replaces, replaced_by] = texts.map(Cell::Text);
    let (sku, units) = (Cell::Text(&line.sku), Cell::Number(line.quantity.into()));
    let [seats, from, to] = [seats.as_str(), text(line.from.as_ref()), text(line.to.as_ref())].map(Cell::Text);
    let (created, expires) = (Cell::Time(created), expires.map_or(Cell::Empty, Cell::Time));
    [id, status, buyer, reference, sku, units, created, expires, payment, seats, from, to, Cell::Text(retired), replaces, replaced_by]
}

#[cfg(test)]
mod tests {
    use super::*;

    const ORDER: &str = r#"{"id":"a","buyer":"ann","lines":[{"sku":"tee","quantity":2}],"created_at":"1970-01-01T00:00:00.005Z""#;

    fn page() -> OrderPage {
        serde_json::from_str(&format!(r#"{{"orders":[],"unknown":[{ORDER}}}]}}"#)).unwrap()
    }

    fn exported(period: &Period, json: bool) -> String {
        written(&page(), period, json)
    }

    fn written(page: &OrderPage, period: &Period, json: bool) -> String {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("orders");
        let target = Target::file(&path);
        let mut export = target.begin(&HEADINGS, json).unwrap();
        write(&mut export, page, period).unwrap();
        export.finish("order").unwrap();
        std::fs::read_to_string(path).unwrap()
    }

    #[test]
    fn an_order_of_unknown_status_is_written_as_that() {
        assert!(exported(&Period::default(), false).contains("\n\"a\",\"unknown\",\"ann\",\"\",\"tee\",\"2\",\"1970"));
        assert_eq!(exported(&Period::default(), true), format!("{ORDER},\"status\":\"unknown\"}}\n"));
    }

    #[test]
    fn payment_seats_journey_retirement_and_links_are_the_last_columns() {
        let order = ORDER.replace(":2}", r#":2,"seats":["1-A","1-B"],"from":"Jinan","to":"Nanjing"}"#);
        let page = serde_json::from_str(&format!(
            r#"{{"orders":[{order},"status":"confirmed","node":1,"index":2,"payment":"pay-1","retired":["tee"],"replaces":"b","replaced_by":"c"}}]}}"#
        ));
        assert!(
            written(&page.unwrap(), &Period::default(), false)
                .trim_end()
                .ends_with(r#"Z","","pay-1","1-A, 1-B","Jinan","Nanjing","yes","b","c""#)
        );
    }

    #[test]
    fn a_period_includes_its_start_and_not_its_end() {
        for (since, until, is_written, is_last) in [(5, 6, true, false), (4, 5, false, false), (6, 7, false, true)] {
            let period = Period { since: Some(Time(since)), until: Some(Time(until)) };
            assert_eq!((!exported(&period, true).is_empty(), period.begins_in(&page())), (is_written, is_last), "{period:?}");
        }
    }
}
