//! Checks partial returns. A unit that goes back twice is sold twice.

use holdfast_inventory::{Applied, EventKind, Inventory, LogIndex, Millis, OrderLines, OrderRef, SkuId, Stamp, Status, Transitioned};

use super::changes::Credit;
use super::history::{Attempt, History, Wish};
use super::ledger::{Ledger, Makers};
use super::sold::Sold;
use super::tally::{Seen, Tally};
use super::verdict::Court;
use super::violation::{Checked, hold};

/// A partial return that had an effect.
#[derive(Clone, Copy, Debug)]
pub(super) struct Returned {
    attempt: usize,
    index: LogIndex,
    stamp: Stamp,
}

impl Ledger {
    /// Notes a partial return. Its key may return units again only when it was forgotten.
    pub(super) fn note_part(&mut self, attempt: usize, applied: &Applied, ttl: Millis, history: &History) -> Checked {
        let Some(key) = history.part_key(&history.attempts[attempt]) else { return Ok(()) };
        let made = self.returned.entry(key).or_default();
        let is_forgotten = made.last().is_none_or(|last| last.stamp + ttl <= applied.stamp);
        hold!(OneLife, is_forgotten, "attempt {attempt} returns units at {}, and its key did at {:?}", applied.index, made.last());
        made.push(Returned { attempt, index: applied.index, stamp: applied.stamp });
        Ok(())
    }

    /// Takes the event of an order that goes on with fewer units.
    pub(super) fn reduce(
        &mut self,
        event: &EventKind,
        applied: &Applied,
        head: &Inventory,
        history: &History,
        makers: &Makers,
        tally: &mut Tally,
    ) -> Checked {
        let EventKind::Reduced { order, returned, left, status, .. } = event else { return Ok(()) };
        let Some(mut sold) = self.orders.remove(order) else {
            hold!(NoPhantom, false, "a part of {order} is returned, which was never accepted");
            return Ok(());
        };
        hold!(OneLife, status.is_live() && sold.status() == *status, "{order} is {:?} and returns a part as {status:?}", sold.status());
        let is_asked = makers.parts_of(*order, *status).any(|attempt| lines_of(&history.attempts[attempt]) == Some(returned));
        hold!(NoPhantom, is_asked, "nobody returned {returned:?} of {order}");
        let rest = without(sold.lines_now(), returned);
        let is_rest = !left.is_empty() && rest.as_ref() == Some(left);
        hold!(OneLife, is_rest, "{order} had {:?}, returned {returned:?} and keeps {left:?}", sold.lines_now());
        tally.saw(if *status == Status::Confirmed { Seen::PartCancelled } else { Seen::PartReleased });
        if returned.iter().any(|line| self.offers.at(applied.index).top(line.sku) != line.sku) {
            tally.saw(Seen::PartReturnedToSale);
        }
        self.count(applied, head, (Some(*status), Status::Released), &sold.buyer, (returned, &Credit::default()))?;
        sold.left.push((applied.index, left.clone()));
        self.orders.insert(*order, sold);
        Ok(())
    }
}

impl Makers {
    /// The attempts that returned a part of an order and left it in this status.
    fn parts_of(&self, order: OrderRef, status: Status) -> impl Iterator<Item = usize> {
        let is_of = move |step: &Transitioned| (step.order, step.status) == (order, status);
        self.parts.iter().filter(move |(step, _)| is_of(step)).map(|(_, attempt)| *attempt)
    }

    /// A partial return ends an order only if it returns all that is left.
    pub(super) fn end_whole(&self, order: OrderRef, sold: &Sold, to: Status, history: &History, tally: &mut Tally) -> Checked {
        // An order that was only now confirmed may lose a part in the same entry.
        for attempt in self.parts_of(order, to).filter(|_| !to.is_live()) {
            let rest = lines_of(&history.attempts[attempt]).and_then(|returned| without(sold.lines_now(), returned));
            hold!(OneLife, rest.is_some_and(|rest| rest.is_empty()), "attempt {attempt} ends {order}, which has {:?}", sold.lines_now());
            tally.saw(Seen::EndedInParts);
        }
        Ok(())
    }
}

impl Court<'_> {
    /// A replayed return is the key's own.
    pub(super) fn is_own_return(&self, attempt: &Attempt, order: OrderRef) -> Checked {
        let is_own = attempt.wish.order() == Some(order) && self.made_by(attempt).any(|made| self.is_same(made, attempt));
        hold!(OneOrderPerKey, is_own, "{:?} was replayed for {order}", attempt.wish);
        Ok(())
    }

    /// The key returned something else before.
    pub(super) fn is_reused_return(&self, attempt: &Attempt, index: LogIndex) -> Checked {
        let is_true = self.made_by(attempt).any(|made| made.index <= index && !self.is_same(made, attempt));
        hold!(HonestRefusal, is_true, "{:?} is told at {index} that its key returned something else", attempt.wish);
        Ok(())
    }

    /// While its key is remembered, a return that was made is not refused.
    pub(super) fn is_not_made(&self, attempt: &Attempt, index: LogIndex, stamp: Stamp) -> Checked {
        let is_known = |made: &&Returned| made.index <= index && stamp < made.stamp + self.params.idempotency_ttl;
        let made = self.made_by(attempt).filter(is_known).any(|made| self.is_same(made, attempt));
        hold!(OneOrderPerKey, !made, "{:?} was made before {index} and is refused", attempt.wish);
        Ok(())
    }

    /// The order had other lines than those that the request carried.
    pub(super) fn had_changed(&self, attempt: &Attempt, index: LogIndex) -> Checked {
        if self.ledger.refunds.was_outdated(attempt.apply_before) {
            return Ok(());
        }
        let sold = attempt.wish.order().and_then(|order| self.ledger.orders.get(&order));
        if sold.zip(attempt.content.as_ref()).is_some_and(|(sold, sent)| sold.name_at(index) != sent.buyer) {
            return Ok(());
        }
        if attempt.options.newest_order().is_some_and(|newest| self.ledger.changes.newest(newest, index) != newest) {
            return Ok(());
        }
        let sent = attempt.content.as_ref().map(|content| &content.lines);
        let had = self.lines_at(attempt, index);
        hold!(HonestRefusal, had.iter().any(|(_, lines)| Some(lines) != sent), "{:?} is told changed at {index}: {had:?}", attempt.wish);
        Ok(())
    }

    /// The order had so many units of the SKU, and fewer than the request returns.
    pub(super) fn had_less(&self, attempt: &Attempt, sku: SkuId, left: u32, index: LogIndex) -> Checked {
        let wanted = lines_of(attempt).map_or(0, |lines| units(lines, sku));
        let had = self.lines_at(attempt, index);
        let is_true = left < wanted && had.iter().any(|(_, lines)| units(lines, sku) == left);
        hold!(HonestRefusal, is_true, "{:?} is told that {left} of {sku} are left at {index}: {had:?}", attempt.wish);
        Ok(())
    }

    fn lines_at(&self, attempt: &Attempt, index: LogIndex) -> &[(LogIndex, OrderLines)] {
        let sold = attempt.wish.order().and_then(|order| self.ledger.orders.get(&order));
        sold.map_or_default(|sold| sold.lines_at(index))
    }

    /// The returns that were made under the key of an attempt.
    fn made_by(&self, attempt: &Attempt) -> impl Iterator<Item = &Returned> {
        self.history.part_key(attempt).and_then(|key| self.ledger.returned.get(&key)).into_iter().flatten()
    }

    fn is_same(&self, made: &Returned, attempt: &Attempt) -> bool {
        self.history.attempts[made.attempt].wish == attempt.wish
    }
}

/// The lines that an attempt returns.
fn lines_of(attempt: &Attempt) -> Option<&OrderLines> {
    if let Wish::Part { lines, .. } = &attempt.wish { Some(lines) } else { None }
}

/// Lines without the returned units; none if they have fewer.
fn without(lines: &OrderLines, returned: &OrderLines) -> Option<OrderLines> {
    let mut left = lines.clone();
    for line in returned {
        let kept = left.iter_mut().find(|kept| kept.sku == line.sku)?;
        kept.units = kept.units.checked_sub(line.units)?;
    }
    left.retain(|line| line.units > 0);
    Some(left)
}

fn units(lines: &OrderLines, sku: SkuId) -> u32 {
    lines.iter().find(|line| line.sku == sku).map_or(0, |line| line.units)
}
