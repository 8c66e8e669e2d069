//! `holdfast order export`: writes all orders as a spreadsheet, a page at a time.

use std::io;

use clap::Args;
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{OrderSearch, OrderStatus, Time};
use holdfast_client::{Client, ClientConfig};
use holdfast_node_export::orders::{Export, Zone};

use super::list::read_status;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::PAGE_ATTEMPT;
use crate::spreadsheet::Target;
use crate::values::read_time;
use crate::{history, output};

#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    #[command(flatten)]
    target: Target,
    /// Only orders that contain this SKU or, if it is a sale, any SKU in it. Each order is exported whole. Alias: --sale.
    #[arg(long, alias = "sale")]
    sku: Option<String>,
    /// Only orders of this buyer.
    #[arg(long)]
    buyer: Option<String>,
    /// Only rows with this status: held, confirmed, released, expired or cancelled. A partial return has a row of its own.
    #[arg(long, value_parser = read_status)]
    status: Option<OrderStatus>,
    /// Only orders that were placed at this time or later, for example 2026-11-20T00:00:00+01:00.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    since: Option<Time>,
    /// Only orders that were placed before this time.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Time>,
    /// Add a column with the time of each order in this zone, such as Europe/Berlin. All other times are UTC.
    #[arg(long, value_name = "ZONE", value_parser = Zone::named, conflicts_with = "json")]
    time_zone: Option<Zone>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl ExportArgs {
    /// Writes the export. Warnings about gaps in history go to standard error, because the export itself may go to standard output.
    pub(super) async fn run(self) -> Result<(), Failure> {
        if self.since.zip(self.until).is_some_and(|(since, until)| since >= until) {
            return Err(Failure::Usage("--since must be before --until".into()));
        }
        let client = Client::new(ClientConfig { attempt_timeout: PAGE_ATTEMPT, ..self.endpoints.config() })?;
        let orders = Export { since: self.since, until: self.until, zone: self.time_zone, status: self.status };
        let mut export = self.target.begin(&orders.headings(), self.endpoints.json)?;
        let mut query = OrderSearch::default();
        (query.sku, query.buyer, query.limit, query.facts) = (self.sku, self.buyer, Some(MAX_PAGE), true);
        // JSON has one record per order, so the node can filter by status. A spreadsheet gives returned units their own row and status, so
        // a confirmed order can have a cancelled row. To find cancelled or released rows, orders of every status must be listed.
        query.status = if self.endpoints.json { self.status } else { orders.listed_status() };
        let mut gaps = Vec::new();
        let mut page = client.search_orders(&query).await?;
        loop {
            query.cursor = page.next.take().filter(|_| !orders.ends_with(&page));
            // The node reads the next page while this one is written.
            let next = query.cursor.is_some().then(|| {
                let (client, query) = (client.clone(), query.clone());
                tokio::spawn(async move { client.search_orders(&query).await })
            });
            orders.records(&page).try_for_each(|(order, rows)| export.record(&order, rows))?;
            history::gather(&mut gaps, page.gaps);
            let Some(next) = next.filter(|_| !export.is_unread()) else { break };
            page = next.await.map_err(io::Error::from)??;
        }
        export.finish("order")?;
        history::passed(&gaps, "orders").inspect(|passed| output::warning(passed));
        let begin = page.history_begin.filter(|begin| orders.since.is_none_or(|since| since < begin.at));
        history::begins(begin).inspect(|begins| output::warning(begins));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::OrderPage;
    use serde_json::{Value, json};

    use super::*;

    const ORDER: &str = r#"{"id":"a","buyer":"ann","lines":[{"sku":"tee","quantity":2}],"created_at":"1970-01-01T00:00:00.005Z""#;

    fn page() -> OrderPage {
        serde_json::from_str(&format!(r#"{{"orders":[],"unknown":[{ORDER}}}]}}"#)).unwrap()
    }

    fn exported(period: &Export, json: bool) -> String {
        written(&page(), period, json)
    }

    fn written(page: &OrderPage, period: &Export, json: bool) -> String {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("orders");
        let target = Target::file(&path);
        let mut export = target.begin(&period.headings(), json).unwrap();
        period.records(page).try_for_each(|(order, rows)| export.record(&order, rows)).unwrap();
        export.finish("order").unwrap();
        std::fs::read_to_string(path).unwrap()
    }

    #[test]
    fn an_order_of_unknown_status_is_written_as_that() {
        assert!(exported(&Export::default(), false).contains("\n\"a\",\"unknown\",\"ann\",\"\",\"tee\",\"2\",\"1970"));
        assert_eq!(exported(&Export::default(), true), format!("{ORDER},\"status\":\"unknown\"}}\n"));
    }

    #[test]
    fn payment_seats_journey_retirement_and_links_keep_their_columns() {
        let order = ORDER.replace(":2}", r#":2,"seats":["1-A","1-B"],"from":"Jinan","to":"Nanjing"}"#);
        let page = serde_json::from_str(&format!(
            r#"{{"orders":[{order},"status":"confirmed","node":1,"index":2,"payment":"pay-1","retired":["tee"],"replaces":"b","replaced_by":"c"}}]}}"#
        ));
        assert!(
            written(&page.unwrap(), &Export::default(), false)
                .trim_end()
                .ends_with(r#"Z","","pay-1","1-A, 1-B","Jinan","Nanjing","yes","b","c","","","","","","","","","""#)
        );
    }

    #[test]
    fn the_values_of_an_orders_rows_add_up_to_its_prices() {
        let line = |sku: &str, quantity: u32| json!({ "sku": sku, "quantity": quantity });
        let prices = json!([{ "sku": "tee", "quantity": 3, "amount": 11 }, { "sku": "cap", "quantity": 2, "amount": 5 }]);
        let returned = |lines: Value| json!({ "at": Time(6), "status": "cancelled", "lines": lines });
        let page = json!({
            "orders": [{ "id": "a", "status": "confirmed", "buyer": "ann", "lines": [line("tee", 2)], "created_at": Time(5), "node": 1,
                         "index": 2, "paid": { "amount": 30, "lines": prices }, "paid_with": "cash" }],
            "facts": [{ "id": "a", "returns": [returned(json!([line("tee", 1), line("cap", 1)])), returned(json!([line("cap", 1)]))] }],
        });
        let text = written(&serde_json::from_str(&page.to_string()).unwrap(), &Export::default(), false).replace('"', "");
        let money: Vec<_> = text.lines().map(|row| row.splitn(22, ',').last().unwrap()).collect();
        assert_eq!(money, ["amount,value,paid_with", "30,8,cash", ",3,cash", ",2,cash", ",3,cash"]);
    }

    #[test]
    fn a_period_includes_its_start_and_not_its_end() {
        for (since, until, is_written, is_last) in [(5, 6, true, false), (4, 5, false, false), (6, 7, false, true)] {
            let period = Export { since: Some(Time(since)), until: Some(Time(until)), ..Export::default() };
            assert_eq!((!exported(&period, true).is_empty(), period.ends_with(&page())), (is_written, is_last), "{period:?}");
        }
    }

    #[test]
    fn a_time_zone_adds_a_column_behind_the_links() {
        let period = Export { zone: Some(Zone::named("asia/kolkata").unwrap()), ..Export::default() };
        let text = exported(&period, false);
        assert!(
            text.contains(r#""replaced_by","created in Asia/Kolkata","paid_at""#)
                && text.trim_end().ends_with(r#","1970-01-01 05:30:00","","","","","","","","","""#),
            "{text}"
        );
        assert!(Zone::named("../../etc/passwd").is_err());
    }
}
