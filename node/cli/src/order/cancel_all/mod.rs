//! `holdfast order cancel --sku`: returns the units of a SKU or a sale from all its orders, as when an event is called off.
//! `call_off` is the command that also lists all refunds.
//!
//! The command keeps no state: what is left to do is what the cluster lists as held or confirmed. So it can be repeated at any time, also by
//! two people at once.
//!
//! It cancels orders of any age.

pub(crate) mod call_off;
mod items;
mod links;
mod report;
#[cfg(test)]
mod tests;

use clap::Args;
use futures_util::{StreamExt as _, future, stream};
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{LineInfo, OrderInfo, OrderSearch, OrderStatus, Problem, ProblemKind, ProblemType, SkuInfo, SkuKind, SkuUnits};
use holdfast_client::{Client, ClientError};
use holdfast_node_process::stop;
use tokio_util::sync::CancellationToken;

use self::items::Items;
use self::report::{Action, Entry, Report};
use super::give_back::Return;
use crate::failure::Failure;
use crate::limits::{CANCEL_ATTEMPTS, CANCELS_AT_ONCE, MAX_CANCELLED_ORDERS};
use crate::output::counted;
use crate::progress::Progress;
use crate::{history, output, sku};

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
    /// With --sku: cancel confirmed orders completely, including their other SKUs. Default: they keep those. Held orders are always
    /// released whole.
    #[arg(long)]
    whole_orders: bool,
}

impl AllOrders {
    pub(super) async fn run(&self, client: &Client, json: bool) -> Result<(), Failure> {
        let sku = client.sku_info(self.sku.as_deref().unwrap_or_default()).await?;
        let (under, retired) = contents(client, &sku).await?;
        if let Some(names) = Items::read(client, &sku, &under, &[]).await.undecided() {
            let way = format!("To keep their orders, use `holdfast sku call-off {}`", output::word(&sku.sku));
            output::warning(&format!("warning: this also cancels the orders of items that are over: {names}. {way}"));
        }
        let goods = goods_of(&sku, under);
        if self.apply {
            // End the sale first, or the returned units would be sold again.
            client.call_off_sku(&sku.sku, &holdfast_client::api::CallOff::default()).await?;
        }
        let job = Job { client, sku: &sku.sku, goods: &goods, retired: &retired, whole_orders: self.whole_orders };
        let mut report = job.plan().await.map_err(|failure| if self.apply { broken_off(&sku.sku, &failure) } else { failure })?;
        let outcome = if self.apply { job.carry_out(&mut report).await } else { Ok(()) };
        report.is_applied = self.apply;
        if json { output::json(&report) } else { report.show(&sku, &goods) }.and(outcome)
    }
}

/// The goods and inner sales under a sale, and its retired goods with paid units. Both are empty if `sku` is no sale.
async fn contents(client: &Client, sku: &SkuInfo) -> Result<(Vec<SkuInfo>, Vec<SkuUnits>), Failure> {
    if sku.kind != SkuKind::Sale {
        return Ok(Default::default());
    }
    let (under, mut retired) = (sku::under(client, &sku.sku).await?, client.audit_info(&sku.sku).await?.skus);
    retired.retain(|sku| sku.retired && sku.kind == SkuKind::Goods && sku.confirmed > 0);
    Ok((under, retired))
}

/// The goods `under` a sale, or else just `sku`.
fn goods_of(sku: &SkuInfo, under: Vec<SkuInfo>) -> Vec<SkuInfo> {
    under.into_iter().chain([sku.clone()]).filter(|sku| sku.kind == SkuKind::Goods).collect()
}

/// Rewords a failure that came after the sale was closed. Its usual message might wrongly say that nothing was done.
fn broken_off(sku: &str, failure: &Failure) -> Failure {
    Failure::Failed(format!("{}. The sale of {sku} is closed. {GO_ON}", failure.detail().trim_end_matches('.')))
}

struct Job<'a> {
    client: &'a Client,
    sku: &'a str,
    /// The SKUs whose units are cancelled: the goods under `sku` if that is a sale, and otherwise just `sku`.
    goods: &'a [SkuInfo],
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
        let mut report = Report { sku: self.sku.to_owned(), ..Report::default() };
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
                self.spare_namesakes(&mut report);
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

    /// Avoids cancelling the units of another sale's retired SKU that has the same name as a retired SKU of this sale. Orders that might
    /// contain such units are marked as refused.
    ///
    /// A name is safe only if all orders could be read, and their units of that name add up to no more than this sale has sold.
    fn spare_namesakes(&self, report: &mut Report) {
        for name in self.retired.iter().map(|sku| &sku.sku).filter(|_| !self.whole_orders) {
            let sold: u64 = self.retired.iter().filter(|sku| sku.sku == *name).map(|sku| sku.confirmed).sum();
            let units = |entry: &Entry| entry.retired_returns().find(|line| line.sku == *name).map_or(0, |line| u64::from(line.quantity));
            if !report.has_more
                && report.gaps.is_empty()
                && report.history_begin.is_none()
                && report.orders.iter().map(units).sum::<u64>() <= sold
            {
                continue;
            }
            // An order without other goods of this sale is listed only if its retired SKU is one of them.
            let has_others = |entry: &Entry| entry.returns.len() > 1 || entry.keeps.iter().any(|line| entry.retired.contains(&line.sku));
            for entry in report.orders.iter_mut().filter(|entry| has_others(entry) && units(entry) > 0) {
                (entry.action, entry.note) =
                    (Action::Refused, format!("its retired {name} may be of another sale: cancel its units by its id"));
            }
        }
    }

    /// Records in `entry` whether to release or cancel the order, and which of its lines. Returns false if it has no units to return.
    fn decide(&self, entry: &mut Entry, status: OrderStatus, lines: &[LineInfo], retired: &[String]) -> bool {
        let is_ours = |line: &LineInfo| {
            if retired.contains(&line.sku) {
                self.retired.iter().any(|sku| sku.sku == line.sku)
            } else {
                self.goods.iter().any(|sku| sku.sku == line.sku)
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

    async fn carry_out(&self, report: &mut Report) -> Result<(), Failure> {
        let failure = self.return_all(&mut report.orders, &stop::on_signal()?).await.err().map(Failure::from);
        if let unnamed @ 1.. = report.orders.iter().filter(|entry| entry.action == Action::Cancelled && entry.payment.is_none()).count() {
            output::warning(&format!(
                "note: cancelled without a payment id: {unnamed}. If your shop refunds by records, leave these alone until their \
                 payment's notice comes. Only a shop on the older rules refunds them by order"
            ));
        }
        match (failure, report.count(Action::Refused)) {
            (Some(failure), _) => Err(broken_off(self.sku, &failure)),
            _ if report.count(Action::Cancel) + report.count(Action::Release) > 0 => {
                Err(Failure::Interrupted(format!("interrupted. {GO_ON}")))
            }
            _ if report.has_more => Err(Failure::Failed(format!("there are more orders than one run takes. {GO_ON}"))),
            (None, 0) => self.check_nothing_is_left().await,
            (None, refused) => Err(Failure::Failed(format!("{} could not be cancelled: see the notes", counted(refused, "order")))),
        }
    }

    /// Releases or cancels the orders in `entries`, and then any orders that have replaced them meanwhile. After a failure or a signal it
    /// starts no further request but waits for those in flight, so that the report is complete.
    async fn return_all(&self, entries: &mut Vec<Entry>, stop: &CancellationToken) -> Result<(), ClientError> {
        let mut first = 0;
        for round in 1..=CANCEL_ATTEMPTS {
            let progress = Progress::of_items("cancelling", Some((entries.len() - first) as u64));
            let started = stream::iter(&mut entries[first..]).take_while(|_| future::ready(!stop.is_cancelled()));
            let (mut ended, mut failure) = (started.map(|entry| self.return_units(entry)).buffer_unordered(CANCELS_AT_ONCE), None);
            while let Some(outcome) = ended.next().await {
                progress.add(1);
                if let Err(error) = outcome {
                    failure.get_or_insert(error);
                    stop.cancel();
                }
            }
            drop(ended);
            failure.map_or(Ok(()), Err)?;
            let successors = if round < CANCEL_ATTEMPTS { links::successors(self.client, entries, first).await? } else { Vec::new() };
            if successors.is_empty() {
                break;
            }
            first = entries.len();
            entries.extend(self.entries(&successors).await?);
        }
        Ok(())
    }

    /// Checks with an audit that no units are still held or sold. The list of orders cannot prove that: it may be stale, or lack orders
    /// whose history is lost.
    async fn check_nothing_is_left(&self) -> Result<(), Failure> {
        let audit = self.client.audit_info(self.sku).await.map_err(|error| broken_off(self.sku, &error.into()))?;
        let is_spared = |sku: &&SkuUnits| sku.retired && sku.kind == SkuKind::Goods && self.retired.iter().all(|own| own.sku != sku.sku);
        let spared = audit.skus.iter().filter(is_spared);
        let left = match (audit.held + audit.confirmed).saturating_sub(spared.map(|sku| sku.confirmed).sum()) {
            0 => return Ok(()),
            left => counted(left, "unit"),
        };
        // Some units are still in orders. List the orders again, to learn whether another run could cancel them or their history is gone.
        let again = self.plan().await.map_err(|failure| broken_off(self.sku, &failure))?;
        let is_final = again.orders.is_empty() && audit.held == 0;
        let advice = "Look for their buyers in your shop's records";
        if is_final && !again.gaps.is_empty() {
            return Err(Failure::Failed(format!("orders whose history is lost still have {left}, and cannot be cancelled. {advice}")));
        }
        if is_final && again.history_begin.is_some() {
            output::warning(&format!("dropped orders still have {left}, and cannot be cancelled or listed. {advice}"));
            return Ok(());
        }
        Err(Failure::Failed(format!("orders that were not listed still have {left}. {GO_ON}")))
    }

    /// Releases or cancels one order's units. After a refusal it rereads the order, which may have changed, and tries again.
    ///
    /// Each attempt may safely use a new idempotency key. A partial return takes all of the order's units of a SKU, so a duplicate finds
    /// none left and is refused.
    async fn return_units(&self, entry: &mut Entry) -> Result<(), ClientError> {
        for _ in 0..CANCEL_ATTEMPTS {
            let units = entry.returns.iter().filter(|_| !entry.keeps.is_empty()).map(|line| LineInfo::new(line.sku.clone(), line.quantity));
            let part = Return::of(units.collect());
            let (outcome, done) = match entry.action {
                Action::Release => (part.release(self.client, &entry.order).await, Action::Released),
                Action::Cancel => (part.cancel(self.client, &entry.order, true).await, Action::Cancelled),
                _ => return Ok(()),
            };
            let problem = match outcome {
                Ok(OrderInfo { replaced_by: Some(successor), .. }) => {
                    entry.end_as_replaced(successor);
                    return Ok(());
                }
                Ok(order) => {
                    (entry.action, entry.note) = (if order.status == OrderStatus::Expired { Action::Gone } else { done }, String::new());
                    return if done == Action::Cancelled { links::complete_payments(self.client, entry, order).await } else { Ok(()) };
                }
                Err(ClientError::Refused(problem)) if concerns_one_order(&problem) => problem,
                Err(error) => {
                    if matches!(error, ClientError::Unknown { .. }) {
                        entry.note = "the outcome is unknown: see `holdfast order show`".into();
                    }
                    return Err(error);
                }
            };
            entry.note = problem.detail.to_string();
            if problem.kind() == Some(ProblemType::UnknownOrder) || problem.any_kind() == Some(ProblemKind::OrderDropped) {
                break;
            }
            let order = self.client.order_info(&entry.order).await?;
            if let Some(successor) = order.replaced_by {
                entry.end_as_replaced(successor);
                return Ok(());
            }
            entry.buyer = order.buyer;
            entry.set_payment(order.payment);
            if !self.decide(entry, order.status, &order.lines, &order.retired) {
                (entry.action, entry.note) = (Action::Gone, format!("its units were returned meanwhile; it is {}", order.status));
                return Ok(());
            }
        }
        entry.action = Action::Refused;
        Ok(())
    }
}

/// Whether a refusal concerns only one order. Others, such as an invalid API key, would recur for every order.
fn concerns_one_order(problem: &Problem) -> bool {
    use ProblemType::{HoldExpired, MoreThanLeft, OrderState, UnknownOrder};
    matches!(
        problem.any_kind(),
        Some(
            ProblemKind::Released(UnknownOrder | OrderState | HoldExpired | MoreThanLeft)
                | ProblemKind::OrderErased
                | ProblemKind::OrderDropped
                | ProblemKind::OrderReplaced
        )
    )
}
