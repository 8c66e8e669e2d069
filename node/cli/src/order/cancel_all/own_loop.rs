//! Cancels the orders of a call-off one by one, for a cluster below level 16, which does not do that itself.
//!
//! It keeps no state: what is left to do is what the cluster lists as held or confirmed. So it can be repeated at any time, also by two
//! people at once. It cancels orders of any age.

use futures_util::{StreamExt as _, future, stream};
use holdfast_client::ClientError;
use holdfast_client::api::{LineInfo, OrderInfo, OrderStatus, Problem, ProblemKind, ProblemType, SkuKind, SkuUnits};
use holdfast_node_process::stop;
use tokio_util::sync::CancellationToken;

use super::report::{Action, Entry, Report};
use super::{GO_ON, Job, broken_off, links};
use crate::failure::Failure;
use crate::limits::{CANCEL_ATTEMPTS, CANCELS_AT_ONCE};
use crate::order::give_back::Return;
use crate::output::{self, counted};
use crate::progress::Progress;

impl Job<'_> {
    /// Avoids cancelling the units of another sale's retired SKU that has the same name as a retired SKU of this sale. Orders that might
    /// contain such units are marked as refused.
    ///
    /// A name is safe only if all orders could be read, and their units of that name add up to no more than this sale has sold.
    pub(super) fn spare_namesakes(&self, report: &mut Report) {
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

    /// Releases or cancels the orders of `report`, and succeeds only if no order has units left.
    pub(super) async fn carry_out(&self, report: &mut Report) -> Result<(), Failure> {
        let failure = self.return_all(&mut report.orders, &stop::on_signal()?).await.err().map(Failure::from);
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
    pub(super) async fn return_all(&self, entries: &mut Vec<Entry>, stop: &CancellationToken) -> Result<(), ClientError> {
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
    pub(super) async fn check_nothing_is_left(&self) -> Result<(), Failure> {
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
                    return if done == Action::Cancelled {
                        links::complete_payments(self.client, entry, order.payment, order.index).await
                    } else {
                        Ok(())
                    };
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
