//! A chain of replacements: the orders that have replaced one another. Only the order log has their links.

use holdfast_api::limits::MAX_CHAIN_ORDERS;
use holdfast_inventory::books::Link;
use holdfast_inventory::{Millis, OrderRef, Stamp};

use super::find::{self, Found};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::MAX_LOG_READS;
use crate::port::Port;
use crate::reply::Reply;

/// The predecessors or the successors of an order in its chain, nearest first.
pub(super) struct Side {
    pub(super) orders: Vec<Found>,
    /// Whether `orders` reaches the end of the chain. It does not if an order is in lost or dropped history, or if the chain is longer than
    /// `MAX_CHAIN_ORDERS`, which was possible before cluster level 12.
    pub(super) is_whole: bool,
}

/// One order with the orders before and after it.
pub(super) struct Chain {
    pub(super) own: Found,
    pub(super) earlier: Side,
    pub(super) later: Side,
}

impl Side {
    /// The orders that `order` has replaced.
    pub(super) async fn before<P: Port>(caller: &Caller<P>, order: &Found) -> Result<Self, Reply> {
        Self::back_from(caller, order.replaces()).await
    }

    /// `first` and the orders that it has replaced.
    pub(super) async fn back_from<P: Port>(caller: &Caller<P>, first: Option<OrderRef>) -> Result<Self, Reply> {
        Self::walk(caller, first, Found::replaces).await
    }

    /// When the first order was accepted, for the side before `order`. If that order is lost it is time 0, so that the longest hold counts as
    /// used up.
    pub(super) fn began(&self, order: &Found) -> Stamp {
        if self.is_whole { self.orders.last().unwrap_or(order).order.created } else { Stamp(0) }
    }

    async fn walk<P: Port>(caller: &Caller<P>, first: Option<OrderRef>, link: fn(&Found) -> Option<OrderRef>) -> Result<Self, Reply> {
        let (mut orders, mut next) = (Vec::new(), first);
        while let Some(order) = next.filter(|_| orders.len() < MAX_CHAIN_ORDERS) {
            match find::find_whole(caller, order).await {
                Ok(found) => {
                    next = link(&found);
                    orders.push(found);
                }
                Err(_) if find::is_lost(caller, order) => break,
                Err(behind) => return Err(behind),
            }
        }
        Ok(Self { orders, is_whole: next.is_none() })
    }
}

impl Chain {
    /// Reads the chain of an order as this node has it. A pending exchange follows the order that it is to replace.
    pub(super) async fn read<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Self, Reply> {
        for _ in 0..MAX_LOG_READS {
            let own = find::find_whole(caller, order).await?;
            let mut later = Side::walk(caller, own.options().replaced_by(), |found| found.options().replaced_by()).await?;
            let last = later.orders.last().unwrap_or(&own).order.at;
            let lacks_link = later.is_whole && caller.port.inventory().is_replaced(last);
            // If the state says that `last` was replaced, the link to its successor is missing. Either the link is lost in a gap, or `last`
            // was replaced just after the read. In the second case, read again.
            if !lacks_link || find::is_lost(caller, last) {
                later.is_whole &= !lacks_link;
                return Ok(Self { earlier: Side::back_from(caller, own.replaces().or(own.pending())).await?, own, later });
            }
        }
        Err(find::behind())
    }

    /// An order whose links cannot be read.
    pub(super) fn alone(own: Found) -> Self {
        let none = || Side { orders: Vec::new(), is_whole: true };
        Self { own, earlier: none(), later: none() }
    }

    /// The last order of the chain. `None` if the chain could not be read to its end.
    pub(super) fn newest(&self) -> Option<&Found> {
        self.later.is_whole.then(|| self.later.orders.last().unwrap_or(&self.own))
    }

    /// The orders that could be read, oldest first.
    pub(super) fn orders(&self) -> impl Iterator<Item = &Found> {
        self.earlier.orders.iter().rev().chain([&self.own]).chain(&self.later.orders)
    }
}

/// The order as its books have it.
pub(super) fn link<P: Port>(app: &App<P>, found: &Found) -> Link {
    let at = found.order.at;
    let remembered = app.port.inventory().remembered(at);
    Link {
        at,
        public: app.port.restores().public(at),
        status: found.status,
        lines: found.order.lines.clone(),
        accepted: found.accepted_lines().into(),
        options: found.options().clone(),
        is_erased: found.order.is_erased(),
        is_lost: find::is_lost(app, at),
        is_exchange: found.pending().is_some() || found.replaces().is_some() && found.accepted_hold() == Some(Millis(0)),
        remembered,
    }
}
