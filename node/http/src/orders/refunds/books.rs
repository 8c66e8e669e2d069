//! Reads the [books](Books) of an order from history and the state.

use std::io;
use std::sync::Arc;

use holdfast_inventory::books::Books;
use holdfast_inventory::history::Ending;
use holdfast_inventory::{LogIndex, OrderOption, OrderRef, Status};
use holdfast_storage::{OrderChange, OrderEvent, StoredOrderHistory, StoredRefund};

use crate::app::{App, MissingHistory};
use crate::gate::Caller;
use crate::orders::chain::{self, Chain};
use crate::orders::{facts, find};
use crate::port::Port;
use crate::reply::Reply;

/// The books of an order, with what a node needs to act on their verdict.
pub(in crate::orders) struct Reading {
    pub(in crate::orders) books: Books,
    pub(in crate::orders) chain: Chain,
    /// The records of the books, in the same sequence.
    pub(in crate::orders) records: Vec<StoredRefund>,
    /// They have everything up to this index.
    pub(in crate::orders) read_at: LogIndex,
}

impl Reading {
    /// Fails while this node is still fetching history that may have a record.
    pub(in crate::orders) async fn of<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Self, Reply> {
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
        let histories = find::blocking(move || orders.into_iter().map(|at| log.order_history(at)).collect::<io::Result<Vec<_>>>()).await?;
        Self::new(caller, chain, &histories, read_at)
    }

    /// Like [`of`](Self::of), but also for a hold whose history is lost for good. Its payment needs an answer nevertheless.
    pub(in crate::orders) async fn for_payment<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Self, Reply> {
        match Self::of(caller, order).await {
            Err(_) if find::is_lost(caller, order) => {
                let found = find::find_noted(caller, order).await?;
                let read_at = found.index;
                Self::new(caller, Chain::alone(found), &[], read_at)
            }
            read => read,
        }
    }

    /// `histories` are those of the chain's orders, in the same sequence.
    fn new<P: Port>(app: &App<P>, chain: Chain, histories: &[Option<StoredOrderHistory>], read_at: LogIndex) -> Result<Self, Reply> {
        let mut records: Vec<StoredRefund> = histories.iter().flatten().flat_map(|history| history.refunds.iter().cloned()).collect();
        records.sort_unstable_by_key(|stored| stored.log_position);
        let (own, hashes) = (chain.earlier.orders.len(), app.id_codec()?.hashes);
        let events = |at: usize| histories.get(at).and_then(Option::as_ref).into_iter().flat_map(|history| &history.events);
        // No payment was refused before the order's hold first ended, or before it was sold without one.
        let unheld =
            events(own).find(|event| matches!(event.change, OrderChange::Status(status) if !matches!(status, Status::Held { .. })));
        let cancel = events(own + chain.later.orders.len()).find(|event| is_plain_cancel(event));
        let sold = events(own).find(|event| event.change == OrderChange::Status(Status::Confirmed)).map(|event| event.lines.clone());
        let orders = chain.orders().map(|found| chain::link(app, found)).collect();
        let inventory = app.port.inventory();
        let books = Books {
            orders,
            own,
            has_first: chain.earlier.is_whole,
            has_last: chain.later.is_whole,
            records: records.iter().map(|stored| Arc::clone(&stored.refund)).collect(),
            sold,
            has_history: !histories.is_empty(),
            ends_in_call_off: chain.newest().zip(cancel).is_some_and(|(last, cancel)| {
                last.status == Status::Cancelled && facts::is_in_call_off(&inventory, &last.order.lines, cancel.log_position.0)
            }),
            is_called_off: chain.own.order.lines.iter().any(|line| inventory.is_under_call_off(line.sku)),
            predates_records: unheld.is_some_and(|event| Some(event.log_position.0) <= inventory.refunds_begin()),
            may_have_lost: inventory.restores().may_have_lost(chain.own.order.at),
            is_entered_elsewhere: false,
            level: inventory.level(),
            hashes,
        };
        Ok(Self { books, chain, records, read_at })
    }

    /// The option by which apply checks that the own order has not changed since this read.
    pub(in crate::orders) fn as_option(&self) -> OrderOption {
        OrderOption::HistoryRead { read_at: self.read_at, status: self.chain.own.status }
    }
}

fn is_plain_cancel(event: &OrderEvent) -> bool {
    match Ending::of(Status::Cancelled, &event.options) {
        Some(Ending::Cancelled) => event.change == OrderChange::Status(Status::Cancelled),
        Some(Ending::Replaced(_) | Ending::TakenBack | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) | None => false,
    }
}
