//! `holdfast order list`: finds orders.

use clap::Args;
use holdfast_client::api::{LineInfo, OrderInfo, OrderPage, OrderSearch, OrderStatus, UnknownOrder};
use holdfast_client::{Client, IdempotencyKey};
use holdfast_node_export::orders::UNKNOWN;

use super::show::{lines, links, marked_lines, seated};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::MAX_LISTED_ORDERS;
use crate::progress::Progress;
use crate::values::{NotOneOf, read_key};
use crate::{history, output};

#[derive(Debug, Args)]
#[allow(missing_docs, reason = "clap would show them as help")]
pub struct ListArgs {
    /// Only orders that contain this SKU. Also --sale: any SKU of this sale.
    #[arg(long, alias = "sale")]
    sku: Option<String>,
    /// Only orders of this buyer.
    #[arg(long)]
    buyer: Option<String>,
    /// Only orders with this reference, as `holdfast buy --reference` notes it.
    #[arg(long, value_name = "TEXT")]
    reference: Option<String>,
    /// Only orders whose buyer, reference or payment contains this text, ignoring case, or with a seat name that ends in it. The search
    /// reads the orders one by one, so --sku makes it faster.
    #[arg(long, value_name = "TEXT", conflicts_with = "key")]
    find: Option<String>,
    /// Only the order that was placed with this idempotency key. Requires --buyer, because each buyer has keys of its own.
    #[arg(long, value_name = "KEY", value_parser = read_key, requires = "buyer", conflicts_with = "cursor")]
    key: Option<IdempotencyKey>,
    /// Only orders with this status: held, confirmed, released, expired or cancelled.
    #[arg(long, value_parser = read_status)]
    status: Option<OrderStatus>,
    /// Most orders to list.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_LISTED_ORDERS)))]
    limit: u32,
    /// Continue an earlier list: the cursor that it printed at its end.
    #[arg(long)]
    cursor: Option<String>,
    #[command(flatten)]
    pub endpoints: Endpoints,
}

/// Reads pages until `list.limit` orders are found. A page may be short although more follow.
pub async fn collect(client: &Client, list: ListArgs) -> Result<OrderPage, Failure> {
    let mut found = OrderPage::default();
    found.next = list.cursor;
    let mut left = list.limit;
    let mut query = OrderSearch::default();
    (query.sku, query.buyer, query.reference, query.status) = (list.sku, list.buyer, list.reference, list.status);
    (query.key, query.q) = (list.key.as_ref().map(ToString::to_string), list.find);
    let progress = if query.q.is_some() { Progress::of_items("searching orders", None) } else { Progress::hidden() };
    loop {
        (query.cursor, query.limit) = (found.next.take(), Some(left.min(1_000)));
        let page = client.search_orders(&query).await?;
        found.searched = page.searched.map(|searched| searched + found.searched.unwrap_or(0));
        found.searched_back_to = page.searched_back_to.or(found.searched_back_to);
        progress.set(found.searched.unwrap_or(0));
        left = left.saturating_sub(u32::try_from(page.orders.len() + page.unknown.len()).unwrap_or(u32::MAX));
        found.orders.extend(page.orders);
        found.unknown.extend(page.unknown);
        history::gather(&mut found.gaps, page.gaps);
        (found.next, found.history_begin) = (page.next, page.history_begin);
        if left == 0 || found.next.is_none() {
            return Ok(found);
        }
    }
}

/// Prints a list as a table, or as JSON.
pub(super) fn show(list: &OrderPage, json: bool) -> Result<(), Failure> {
    if json {
        return output::json(list);
    }
    let seats = |lines: &[LineInfo]| seated(lines).collect::<Vec<_>>().join("; ");
    let row = |order: &OrderInfo| {
        let (id, status, buyer) = (order.id.clone(), order.status.to_string(), output::buyer(&order.buyer));
        let links = match &order.replaces {
            Some(old) if order.pending_exchange => format!("unpaid exchange for {old}"),
            old => links(old.as_ref(), order.replaced_by.as_ref()),
        };
        [id, status, buyer, marked_lines(&order.lines, &order.retired), order.created_at.to_string(), seats(&order.lines), links]
    };
    let unknown = |order: &UnknownOrder| {
        let (id, buyer) = (order.id.clone(), output::buyer(&order.buyer));
        let links = links(order.replaces.as_ref(), order.replaced_by.as_ref());
        [id, UNKNOWN.to_owned(), buyer, lines(&order.lines), order.created_at.to_string(), seats(&order.lines), links]
    };
    let rows: Vec<_> = list.orders.iter().map(row).chain(list.unknown.iter().map(unknown)).collect();
    let seats = if rows.iter().any(|[.., seats, _]| !seats.is_empty()) { "SEATS" } else { "" };
    output::lines(&output::trimmed_table_lines(["ORDER", "STATUS", "BUYER", "LINES", "CREATED", seats, "NOTE"], &rows))?;
    history::passed(&list.gaps, "orders").map_or(Ok(()), |passed| output::line(&passed))?;
    history::begins(list.history_begin).map_or(Ok(()), |begins| output::line(&begins))?;
    if let Some((searched, back_to)) = list.searched.zip(list.searched_back_to) {
        output::line(&format!("Searched {}, back to {back_to}.", output::counted(searched, "order")))?;
    }
    match &list.next {
        Some(next) => output::line(&format!("There may be more orders: continue with --cursor {next}")),
        None => Ok(()),
    }
}

pub(super) fn read_status(text: &str) -> Result<OrderStatus, NotOneOf> {
    let all = [OrderStatus::Held, OrderStatus::Confirmed, OrderStatus::Released, OrderStatus::Expired, OrderStatus::Cancelled];
    let found = all.into_iter().find(|status| status.word() == text);
    found.ok_or_else(|| NotOneOf(all.map(OrderStatus::word).into()))
}
