//! The *books* of an order: its chain of replacements, with every record of a refund that the chain has.

use std::io;

use holdfast_inventory::{LogIndex, OrderOption, OrderRef, RefundId, Status};
use holdfast_storage::{OrderChange, StoredRefund};

use crate::app::MissingHistory;
use crate::gate::Caller;
use crate::limits::MAX_REFUSED_PAYMENTS;
use crate::orders::chain::Chain;
use crate::orders::find;
use crate::port::Port;
use crate::reply::Reply;

pub(in crate::orders) struct Books {
    pub(in crate::orders) chain: Chain,
    /// Oldest first.
    pub(super) records: Vec<StoredRefund>,
    /// The entry at which the order's own hold first ended, or at which it was sold without one. No payment was refused before that.
    unheld_at: Option<LogIndex>,
    /// They have everything up to this index.
    read_at: LogIndex,
}

impl Books {
    /// Fails while this node is still fetching history that may have a record.
    pub(in crate::orders) async fn read<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Self, Reply> {
        // The index is noted before the read, as for a cancel at any age.
        let read_at = caller.port.inventory().last_index().max(order.index);
        if !caller.port.await_applied(read_at).await {
            return Err(find::behind());
        }
        let (awaited, chain) = (MissingHistory::of(caller).awaited(), Chain::read(caller, order).await?);
        let orders: Vec<OrderRef> = chain.orders().map(|found| found.order.at).collect();
        if awaited.iter().any(|range| range.through >= orders.first().unwrap_or(&order).index) {
            return Err(find::behind());
        }
        let log = caller.port.orders().clone();
        let read = move || orders.into_iter().map(|at| Ok((at, log.order_history(at)?))).collect::<io::Result<Vec<_>>>();
        let (mut records, mut unheld_at) = (Vec::new(), None);
        for (at, history) in find::blocking(read).await?.into_iter().filter_map(|(at, history)| Some((at, history?))) {
            if at == order {
                let is_unheld = |change| matches!(change, OrderChange::Status(status) if !matches!(status, Status::Held { .. }));
                unheld_at = history.events.iter().find(|event| is_unheld(event.change)).map(|event| event.log_position.0);
            }
            records.extend(history.refunds);
        }
        records.sort_unstable_by_key(|stored| stored.log_position);
        Ok(Self { chain, records, unheld_at, read_at })
    }

    /// The option by which apply checks that the order has not changed since this read.
    pub(in crate::orders) fn as_option(&self) -> OrderOption {
        OrderOption::HistoryRead { read_at: self.read_at, status: self.chain.own.status }
    }

    pub(in crate::orders) fn find(&self, id: RefundId) -> Option<&StoredRefund> {
        self.records.iter().find(|stored| stored.refund.id == id)
    }

    /// The id of the record that pays for the one with this id: a later one that names it, or else itself.
    pub(in crate::orders) fn paying(&self, id: RefundId) -> RefundId {
        self.records.iter().find(|stored| stored.refund.earlier.contains(&id)).map_or(id, |stored| stored.refund.id)
    }

    /// Whether a confirm of any order of the chain has refused this payment, or may have: it named none, or got no record.
    pub(in crate::orders) fn may_have_refused<P: Port>(&self, caller: &Caller<P>, payment: &str) -> Result<bool, Reply> {
        let hashes = &caller.id_codec()?.hashes;
        let id_for = |order| hashes.refund_of_payment(order, Some(hashes.payment(payment)));
        let is_unnamed = self.unpaid().any(|stored| stored.refund.is_whole);
        Ok(is_unnamed || self.is_full() || self.chain.orders().any(|found| self.find(id_for(found.order.at)).is_some()))
    }

    /// Whether a payment for the order may have been refused before history had records of refunds.
    pub(in crate::orders) fn predates_records<P: Port>(&self, caller: &Caller<P>) -> bool {
        self.unheld_at.is_some_and(|at| Some(at) <= caller.port.inventory().refunds_begin())
    }

    /// The records that still wait for a payment.
    pub(super) fn unpaid(&self) -> impl Iterator<Item = &StoredRefund> {
        self.records.iter().filter(|stored| stored.refund.awaits_payment() && self.paying(stored.refund.id) == stored.refund.id)
    }

    /// Whether the order can gather no further refused payment.
    pub(super) fn is_full(&self) -> bool {
        let own = self.records.iter().filter(|stored| stored.refund.is_whole && stored.refund.order == self.chain.own.order.at);
        own.count() >= MAX_REFUSED_PAYMENTS
    }
}
