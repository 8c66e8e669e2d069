//! Erases buyers as a node does, by the chains of their orders in its masked order log, and checks what is left of them.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;

use holdfast_inventory::{Erasure, EventKind, Inventory, KeyHash, LogIndex, OrderRef, UpkeepDone, UpkeepRefusal, mask};

use super::order_log::order_of;
use crate::World;
use crate::history::{LineWish, Wish};
use crate::ledger::Ledger;
use crate::tally::{Operation, Seen, Tally};
use crate::violation::{Checked, hold};

/// A part of every name, reference, metadata and payment id in a run.
const TEXTS: [&str; 4] = ["buyer-", "web-", "gift", "pay-"];

impl World {
    /// Erases a buyer. Often the erasure is broken off after a few orders, as one of thousands may be after any of its commands.
    pub(crate) fn erase(&mut self) {
        let at = self.random.place(self.nodes.len());
        let Some(buyer) = self.past_buyer() else { return };
        self.write_pages(at);
        let node = &self.nodes[at];
        if !node.is_running(self.now)
            || node.orders.reached != node.inventory.last_index()
            || self.lacks(at, LogIndex(0), LogIndex(u64::MAX))
        {
            return;
        }
        let orders = self.orders_of(at, &buyer);
        let checked = self.ledger.are_all_of(&buyer, &orders, node.orders.reached, &mut self.tally);
        let whole = Erasure { orders: orders.into_iter().collect(), places: node.inventory.tickets_of(&buyer) };
        let pieces = whole.pieces();
        let places: Vec<_> = pieces.iter().flat_map(|piece| piece.places.iter().copied()).collect();
        let mut orders: Vec<_> = pieces.into_iter().flat_map(|piece| piece.orders).collect();
        let is_free = |order: &&OrderRef| node.inventory.find_key(self.ledger.orders[*order].key).is_none();
        let free = orders.iter().take_while(is_free).count();
        let some = self.random.place(free + 1);
        orders.truncate(self.random.one([usize::MAX, free, free, some]));
        self.check(checked);
        if orders.len() + places.len() > 0 {
            let read = |order| Ok::<_, Infallible>(self.stored(at, order).map(|(order, _, seats)| (order, seats)));
            let Ok(command) = self.nodes[at].inventory.erasing(&buyer, Erasure { orders, places }, read);
            self.operate_with(Operation::Erase, command);
        }
    }

    /// Somebody who has asked for an order or a place.
    fn past_buyer(&mut self) -> Option<String> {
        match &self.intents.get(self.random.place(self.intents.len()))?.wish {
            Wish::Order { buyer, .. } | Wish::Line(LineWish::Join { buyer, .. }) => Some(buyer.clone()),
            wish => Some(self.ledger.orders.get(&wish.order()?)?.buyer.clone()),
        }
    }

    /// The orders that a node finds of a buyer. A chain begins in the state, or where the state forgot the buyer.
    fn orders_of(&self, at: usize, buyer: &str) -> BTreeSet<OrderRef> {
        let state = &self.nodes[at].inventory;
        let (mut next, mut previous) = (Vec::from_iter(state.buyer_latest(buyer)), BTreeMap::new());
        for kind in self.events_at(at, LogIndex(0), |kind| matches!(kind, EventKind::Accepted { .. } | EventKind::BuyerForgotten { .. })) {
            match kind {
                EventKind::Accepted { order, .. } if !order.is_erased() => _ = previous.insert(order.at, order.previous),
                EventKind::BuyerForgotten { buyer: hash, latest } if hash == state.buyer_hash(buyer) => next.push(latest),
                _ => {}
            }
        }
        let mut found = BTreeSet::new();
        while let Some(order) = next.pop() {
            if let Some(before) = previous.remove(&order) {
                found.insert(order);
                next.extend(before);
            }
        }
        found
    }

    /// The mask leaves no text of an erased order and no way to it, and takes nothing else.
    pub(super) fn history_is_masked(&self) -> Checked {
        let is_erased = |order: OrderRef| self.ledger.orders.get(&order).is_some_and(|sold| sold.erased_at.is_some());
        for event in self.record.feed.iter().flat_map(|(_, _, events)| events).filter(|_| !self.head.erased().is_empty()) {
            let mut masked = event.kind.clone();
            mask(&mut masked, self.head.erased());
            let content = match &masked {
                EventKind::Accepted { order, .. } => Some(order),
                EventKind::Changed { content, .. } => content.as_ref(),
                EventKind::Reduced { content, .. } => content.as_deref(),
                _ => None,
            };
            hold!(ErasedIsGone, !content.and_then(|order| order.previous).is_some_and(is_erased), "{masked:?} leads to an erased order");
            if order_of(&masked).is_some_and(is_erased) {
                let told = format!("{masked:?}");
                let has_hash = matches!(masked, EventKind::BuyerForgotten { buyer, .. } if buyer.0 != 0)
                    || content.is_some_and(|order| order.key != KeyHash(0));
                hold!(ErasedIsGone, !has_hash && !TEXTS.iter().any(|text| told.contains(text)), "{told} is of an erased order");
            } else {
                let is_kept = content.map_or(masked == event.kind, |order| *order.buyer == self.ledger.orders[&order.at].buyer);
                hold!(ErasedIsGone, is_kept, "{:?} is not erased, and reads {masked:?}", event.kind);
            }
        }
        Ok(())
    }
}

impl Ledger {
    /// A node that has applied so much finds exactly those orders of a buyer that are not erased. So a repeated erasure finishes.
    fn are_all_of(&self, buyer: &str, found: &BTreeSet<OrderRef>, applied: LogIndex, tally: &mut Tally) -> Checked {
        let own = self.orders.iter().filter(|(order, sold)| sold.buyer == buyer && order.index <= applied);
        let (erased, left): (Vec<_>, Vec<_>) = own.partition(|(_, sold)| sold.erased_at.is_some_and(|at| at <= applied));
        let left: BTreeSet<OrderRef> = left.into_iter().map(|(order, _)| *order).collect();
        hold!(ErasureFinishes, *found == left, "at {applied} the orders {left:?} of {buyer} are left, and {found:?} are found");
        if !erased.is_empty() && !left.is_empty() {
            tally.saw(Seen::ErasureResumed);
        }
        Ok(())
    }

    /// Takes an erasure, after the keys that its entry forgot.
    pub(super) fn note_erasure(
        &mut self,
        erasure: &Erasure,
        result: Result<UpkeepDone, UpkeepRefusal>,
        head: &Inventory,
        tally: &mut Tally,
    ) -> Checked {
        let has_key = |order: &OrderRef| self.owners.values().any(|owned| owned == order);
        let before = self.orders.values().filter(|sold| sold.erased_at.is_some()).count();
        let after = self.orders.iter().filter(|(order, sold)| sold.erased_at.is_some() || erasure.orders.contains(order)).count();
        let fits = after == before || after as u64 <= self.years.more.max_erased_orders;
        match result {
            Err(UpkeepRefusal::TooManyErased) => {
                hold!(HonestRefusal, !fits, "{erasure:?} is refused, and {after} orders fit {:?}", self.years.more);
                tally.saw(Seen::ErasureWithoutRoom);
            }
            Ok(done) => {
                hold!(SettingsHold, fits, "{after} orders are erased with {:?}", self.years.more);
                hold!(KeysKept, !erasure.orders.iter().any(has_key), "{erasure:?} is done, and an order has its key");
                let mut new = 0;
                for order in &erasure.orders {
                    let Some(sold) = self.orders.get_mut(order).filter(|sold| sold.erased_at.is_none()) else { continue };
                    sold.erased_at = Some(head.last_index());
                    new += 1;
                    tally.saw(Seen::OrderErased);
                }
                hold!(ErasedIsGone, done.orders == new, "{erasure:?} erases {new} orders, and comes to {done:?}");
            }
            Err(UpkeepRefusal::OrderChanged) => {
                hold!(
                    HonestRefusal,
                    erasure.orders.iter().any(|order| self.orders[order].left.len() > 1),
                    "no order of {erasure:?} has changed"
                );
            }
            Err(refusal) => {
                let is_true = matches!(refusal, UpkeepRefusal::BuyerActive { order } if has_key(&order));
                hold!(HonestRefusal, is_true, "{erasure:?} is refused: {refusal:?}");
                tally.saw(Seen::BuyerActive);
            }
        }
        let erased = || self.orders.iter().filter(|(_, sold)| sold.erased_at.is_some()).map(|(order, _)| *order);
        hold!(ErasedIsGone, erased().eq(head.erased().iter()), "the state has {:?} as erased", head.erased());
        let (remembered, counted) = (head.orders().count() as u64, self.remembered(head));
        hold!(Bounded, remembered == counted, "the state has {remembered} orders, and counts {counted}");
        Ok(())
    }
}
