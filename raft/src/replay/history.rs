//! Compares the order log of a stopped node with its state.

use std::io;

use holdfast_inventory::{ErasedOrders, Event, EventKind, Inventory, LogIndex, RefundDue, Status, mask};
use holdfast_storage::{DataDir, OpenError, OrderLog};

use super::ReplayError;
use super::ledger::Ledger;

/// How far the order log was compared with the state.
pub enum History {
    /// The whole order log was compared, and the state agrees with these sums.
    Whole(Ledger),
    /// The order log lacks entries in this range, for example because the node installed a snapshot instead of applying them. A running
    /// node fetches them from a peer.
    Missing {
        /// The first missing entry.
        from: LogIndex,
        /// The last missing entry. Some entries between `from` and this one may be present.
        through: LogIndex,
        /// Whether an operator has accepted the loss of all missing entries.
        is_accepted: bool,
    },
    /// The order log ends before the newest snapshot. Either the snapshot came from a peer or the order log lost its end; a start fetches
    /// the entries in between from a peer in both cases.
    Behind {
        /// The last entry in the order log.
        reached: Option<LogIndex>,
        /// Index of the snapshot.
        snapshot: LogIndex,
    },
    /// An operator has dropped the oldest part of the order log, so the rest does not add up to the stock. The order log begins at this
    /// index, and has no gap.
    Dropped(LogIndex),
    /// The order log reaches this index, which is beyond the end of the Raft log.
    Ahead(LogIndex),
}

impl History {
    /// The sums of the whole order log, if it is complete.
    pub fn ledger(&self) -> Option<&Ledger> {
        match self {
            Self::Whole(ledger) => Some(ledger),
            Self::Missing { .. } | Self::Behind { .. } | Self::Dropped(_) | Self::Ahead(_) => None,
        }
    }
}

/// The index that the order log must have reached. The Raft log purges an entry only when the order log is durable up to it, apart from
/// recorded gaps. Likewise, a node makes a snapshot only when its order log has reached the snapshot's index. That does not hold for a
/// snapshot from a peer, and the two kinds cannot be told apart. So `snapshot` is taken into account only in a single-node cluster.
pub(super) fn certainly_reached(data: &DataDir, purged: LogIndex, snapshot: Option<LogIndex>) -> Result<LogIndex, OpenError> {
    let is_founder_alone = data.peek()?.is_some_and(|own| own.cluster.is_some_and(|roster| roster.members.keys().eq([&own.node])));
    let is_alone = is_founder_alone && data.members()?.is_none_or(|known| known.records.iter().count() == 1);
    Ok(snapshot.filter(|_| is_alone).map_or(purged, |snapshot| snapshot.max(purged)))
}

/// Tells the order log which orders the newest snapshot has as erased. If the order log ends before that snapshot, records the entries in
/// between as missing and returns `History::Behind`. A starting node does the same.
pub(super) fn jump(orders: &OrderLog, snapshot: Option<&Inventory>) -> io::Result<Option<History>> {
    snapshot.map_or(Ok(()), |state| orders.erase_as_of(state.erased(), state.last_index()))?;
    let (reached, snapshot) = (orders.appended_index(), snapshot.map(Inventory::last_index));
    let Some(snapshot) = snapshot.filter(|snapshot| reached < Some(*snapshot)) else { return Ok(None) };
    orders.jump_to(snapshot)?;
    Ok(Some(History::Behind { reached, snapshot }))
}

/// Checks that the order log can be read, and that it has not lost its end.
pub(super) fn check(orders: &OrderLog, certainly_reached: LogIndex) -> Result<(), ReplayError> {
    if orders.was_reset() {
        return Err(ReplayError::OrderLog(
            "it cannot be opened; a start will set it aside, and its history must come from a peer or a backup".into(),
        ));
    }
    let reached = orders.appended_index();
    if reached.unwrap_or_default() < certainly_reached {
        let reached = reached.map_or_else(|| "nothing".to_owned(), |reached| format!("index {reached}"));
        return Err(ReplayError::OrderLog(format!("it reaches {reached}, but had reached index {certainly_reached} before")));
    }
    orders.check().map_err(damaged)
}

/// Checks that the order log has every order that the state remembers, unless the order is in a range recorded as missing. The order's
/// status, buyer, lines and seats must also be the same in both. That comparison is skipped if the order log has a missing range or reaches
/// beyond the state's last entry, because either may contain a later change of the order.
pub(super) fn check_remembered(orders: &OrderLog, inventory: &Inventory) -> Result<(), ReplayError> {
    let is_level = orders.missing().is_empty() && orders.reached_index().map_err(damaged)? <= Some(inventory.last_index());
    // The orders of one entry follow each other, so the pages of each entry are read once.
    let mut entry: Option<(LogIndex, bool)> = None;
    for at in inventory.orders() {
        let has_events = match entry.filter(|(index, _)| *index == at.index) {
            Some((_, has_events)) => has_events,
            None => orders.events_of(at.index).map_err(damaged)?.is_some(),
        };
        entry = Some((at.index, has_events));
        if !has_events {
            continue;
        }
        let place = format!("the order of index {}, position {}", at.index, at.position);
        let Some(stored) = orders.order(at).map_err(damaged)? else {
            return Err(ReplayError::OrderLog(format!("{place} is missing from it")));
        };
        let recorded = stored.status.status;
        // The state reports a hold as expired as soon as its deadline has passed. The order log has it as held until a later log entry ends
        // the hold.
        let agrees = inventory.order(at).is_some_and(|now| match now.content {
            Some(_) => matches!(recorded, Status::Held { .. }),
            None => now.status.status == recorded,
        });
        if !agrees && is_level {
            return Err(ReplayError::OrderLog(format!("{place} is {} in it, and has another status in the state", recorded.word())));
        }
        if is_level && inventory.is_current(&stored.order, stored.options.seats()) == Some(false) {
            return Err(ReplayError::OrderLog(format!("{place} has another buyer or other lines or seats in it than in the state")));
        }
        if is_level && !stored.order.is_erased() && inventory.has_payment(at) != stored.options.payment().is_some() {
            return Err(ReplayError::OrderLog(format!("{place} has a payment either in it or in the state, and not in both")));
        }
    }
    Ok(())
}

/// Whether the events `kept` in the order log equal those that replaying the entry has `produced`. Buyers' texts may be removed in `kept`:
/// a scrub, or the peer that supplied the events, may have known erasures that the replay has not reached yet.
pub(super) fn has_events(kept: &[Event], produced: &[Event]) -> bool {
    let is_masked = |kept: &Event, produced: &Event| {
        let (own, previous) = match &produced.kind {
            EventKind::Accepted { order, .. } => (order.at, order.previous),
            EventKind::Changed { order, content, .. } => (*order, content.as_ref().and_then(|content| content.previous)),
            EventKind::Reduced { order, content, .. } => (*order, content.as_deref().and_then(|content| content.previous)),
            EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund) => return is_masked_refund(kept, produced, refund),
            EventKind::BuyerForgotten { latest: order, .. } | EventKind::Served { order, .. } => (*order, None),
            other => match other.options() {
                Some((order, _)) => (order, None),
                None => return false,
            },
        };
        [[None, previous], [Some(own), None], [Some(own), previous]].into_iter().any(|erased| {
            let mut masked = produced.clone();
            mask(&mut masked.kind, &erased.into_iter().flatten().collect::<ErasedOrders>());
            masked == *kept
        })
    };
    kept.len() == produced.len() && kept.iter().zip(produced).all(|(kept, produced)| kept == produced || is_masked(kept, produced))
}

/// A refund names the payments of several orders, of which any may be erased.
fn is_masked_refund(kept: &Event, produced: &Event, refund: &RefundDue) -> bool {
    let Some(left) = kept.kind.refund() else { return false };
    let gone = refund.payments.iter().filter(|paid| !left.payments.contains(paid)).map(|paid| paid.order);
    let mut masked = produced.clone();
    mask(&mut masked.kind, &gone.chain((left.key != refund.key).then_some(refund.order)).collect::<ErasedOrders>());
    masked == *kept
}

/// Adds up the order log and compares it with the state, if it is complete and not ahead of the state.
pub(super) fn compare(orders: &OrderLog, inventory: &Inventory) -> Result<History, String> {
    if let [first, .., last] | [first @ last] = &orders.missing()[..] {
        let is_accepted = orders.missing().iter().all(|range| inventory.accepted_gaps().since(range.entries()).is_some());
        return Ok(History::Missing { from: first.from.0, through: last.through, is_accepted });
    }
    if let Some(ahead) = orders.reached_index().map_err(|error| error.to_string())?.filter(|reached| *reached > inventory.last_index()) {
        return Ok(History::Ahead(ahead));
    }
    if orders.begin() > LogIndex(0) {
        return Ok(History::Dropped(orders.begin()));
    }
    let ledger = Ledger::read(orders, inventory)?;
    ledger.agrees_with(inventory)?;
    Ok(History::Whole(ledger))
}

pub(super) fn damaged(error: impl std::fmt::Display) -> ReplayError {
    ReplayError::OrderLog(error.to_string())
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{KeyHash, OrderLines, OrderRef, Paid, RefundId, RefundReason};

    use super::*;

    #[test]
    fn a_refund_may_lack_the_payments_of_erased_orders_and_nothing_else() {
        let orders = [1, 2].map(|index| OrderRef { index: LogIndex(index), position: 0 });
        let payments = orders.map(|order| Paid { order, payment: format!("pay-{order}").into() }).into();
        let due = RefundDue {
            id: RefundId(2),
            order: orders[1],
            reason: RefundReason::Return,
            payments,
            is_whole: false,
            lines: OrderLines::new(),
            seats: [].into(),
            earlier: Vec::new(),
            doubt: None,
            key: Some(KeyHash(1)),
            sums: None,
        };
        let events = |due: RefundDue| [Event { position: 0, kind: EventKind::RefundDue(due.into()) }];
        for erased in [&orders[..1], &orders[1..], &orders] {
            let mut kept = events(due.clone());
            assert!(mask(&mut kept[0].kind, &erased.iter().copied().collect()) && has_events(&kept, &events(due.clone())));
        }
        for wrong in [RefundDue { payments: Vec::new(), ..due.clone() }, RefundDue { id: RefundId(4), ..due.clone() }] {
            assert!(!has_events(&events(wrong), &events(due.clone())));
        }
    }
}
