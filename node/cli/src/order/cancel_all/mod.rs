//! `holdfast order cancel --sku`: calls a SKU or a sale off, and reports each order that this run has cancelled. `call_off` is the command
//! that lists all refunds instead.
//!
//! Both read a `scope`, let the merchant choose the fates of its `items`, and `follow` the cluster while it cancels the orders. Below
//! level 16 they do that work themselves, in `own_items` and `own_loop`.

pub(crate) mod call_off;
mod follow;
mod items;
mod links;
mod own_items;
mod own_loop;
mod report;
mod scope;
#[cfg(test)]
mod tests;

use clap::Args;
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{LineInfo, OrderInfo, OrderSearch, OrderStatus, SkuInfo, SkuUnits};
use holdfast_client::{Client, ClientError};

use self::items::{Choices, Items};
use self::report::{Action, Entry, Report};
use self::scope::Scope;
use crate::failure::Failure;
use crate::limits::MAX_CANCELLED_ORDERS;
use crate::output::word;
use crate::progress::Progress;
use crate::{history, output};

const GO_ON: &str = "Repeat the command to continue: it does nothing twice";

// The options for cancelling all orders of a SKU instead of one order.
#[derive(Debug, Args)]
pub(super) struct AllOrders {
    /// Instead of one order: call off this SKU or sale, and return its units from all confirmed and held orders, however old. Shows what it
    /// would do until you add --apply. Alias: --sale.
    #[arg(long, alias = "sale", conflicts_with = "key")]
    sku: Option<String>,
    /// With --sku: make the changes.
    #[arg(long)]
    apply: bool,
    #[command(flatten)]
    choices: Choices,
}

impl AllOrders {
    /// Whether `--settled` is given, which the cancel of one order takes too.
    pub(super) fn is_settled(&self) -> bool {
        self.choices.settled
    }

    pub(super) async fn run(&self, client: &Client, json: bool) -> Result<(), Failure> {
        let sku = client.sku_info(self.sku.as_deref().unwrap_or_default()).await?;
        let mut scope = Scope::read(client, sku, &self.choices).await?;
        let (report, outcome) = if self.apply {
            scope.resolve(!json).await?;
            scope.cancel_listed().await?
        } else {
            (scope.plan().await?, Ok(()))
        };
        if report.count(Action::Cancelled) > 0 {
            let sku = word(&report.sku);
            output::warning(&format!("note: `holdfast order refunds --sku {sku}` shows what is due, and what needs a person"));
        }
        if json { output::json(&report) } else { report.show(&scope.sku, &scope.goods) }.and(outcome)
    }
}

/// Rewords a failure that came after the sale was closed. Its usual message might wrongly say that nothing was done.
fn broken_off(sku: &str, failure: &Failure) -> Failure {
    Failure::Failed(format!("{}. The sale of {sku} is closed. {GO_ON}", failure.detail().trim_end_matches('.')))
}

struct Job<'a> {
    client: &'a Client,
    sku: &'a str,
    /// The goods under `sku` if that is a sale, and otherwise just `sku`.
    goods: &'a [SkuInfo],
    items: &'a Items,
    /// The sale's retired goods whose orders are cancelled too. Their names may have been reused by other SKUs.
    retired: &'a [SkuUnits],
    whole_orders: bool,
}

impl Job<'_> {
    /// Finds the orders to cancel. It reads one list of all statuses. With separate lists of confirmed and held orders, an order that is
    /// confirmed between the two reads could be missing from both.
    async fn plan(&self) -> Result<Report, Failure> {
        let progress = Progress::of_items("reading orders", None);
        let mut query = OrderSearch::default();
        (query.sku, query.limit) = (Some(self.sku.to_owned()), Some(MAX_PAGE));
        let mut report = Report { sku: self.sku.to_owned(), undecided: self.items.undecided(), ..Report::default() };
        loop {
            let page = self.client.search_orders(&query).await?;
            progress.add(page.orders.len());
            report.orders.extend(self.entries(&page.orders).await?);
            let unknown = page.unknown.into_iter().map(|order| Entry::new(order.id, order.buyer, order.reference));
            report.orders.extend(unknown.map(|entry| entry.refused("its status is unknown, because history is lost")));
            history::gather(&mut report.gaps, page.gaps);
            (query.cursor, report.history_begin) = (page.next, page.history_begin);
            report.has_more = query.cursor.is_some();
            if !report.has_more || report.orders.len() >= MAX_CANCELLED_ORDERS {
                return Ok(report);
            }
        }
    }

    /// Builds a report entry for each of `orders` that has units to return.
    async fn entries(&self, orders: &[OrderInfo]) -> Result<Vec<Entry>, ClientError> {
        let decided = |order: &OrderInfo| {
            let mut entry = Entry::of(order);
            self.decide(&mut entry, order.status, &order.lines, &order.retired).then_some(entry)
        };
        let mut entries: Vec<Entry> = orders.iter().filter_map(decided).collect();
        links::find_payments(self.client, &mut entries).await?;
        Ok(entries)
    }

    /// Records in `entry` whether to release or cancel the order, and which of its lines. Returns false if it has no units to return.
    fn decide(&self, entry: &mut Entry, status: OrderStatus, lines: &[LineInfo], retired: &[String]) -> bool {
        let is_ours = |line: &LineInfo| {
            if retired.contains(&line.sku) {
                self.retired.iter().any(|sku| sku.sku == line.sku)
            } else {
                self.goods.iter().any(|sku| sku.sku == line.sku) && (status == OrderStatus::Held || !self.items.leaves(&line.sku, false))
            }
        };
        entry.action = match status {
            _ if !lines.iter().any(is_ours) => return false,
            OrderStatus::Held => Action::Release,
            OrderStatus::Confirmed => Action::Cancel,
            OrderStatus::Released | OrderStatus::Expired | OrderStatus::Cancelled => return false,
        };
        // Release a held order completely, even its other SKUs. The buyer may be paying the full price right now. After a partial release
        // the confirm would still succeed, and the shop would not know that it must refund the missing units.
        let is_whole = self.whole_orders || status == OrderStatus::Held;
        (entry.returns, entry.keeps) = lines.iter().cloned().partition(|line| is_whole || is_ours(line));
        entry.retired = retired.to_vec();
        if entry.buyer.is_empty() && !entry.keeps.is_empty() {
            (entry.action, entry.note) =
                (Action::Refused, "its buyer is erased, so it can only be cancelled whole: add --whole-orders".into());
        }
        true
    }
}
