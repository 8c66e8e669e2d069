//! Judges a line from outside: by what buyers heard, by its board and roll, and by a node's feed. The client's shuffle gives the order.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{Change, Event, LineBoard, Order, Party, Place, RollPage, TicketFate};
use holdfast_client::draw::{Examiner, Shuffle};

use super::{LineSale, SKU};
use crate::limits::LINE_UNITS;

/// A place that a node acknowledged.
#[derive(Debug)]
pub(super) struct Heard {
    pub(super) place: Place,
    pub(super) fate: Fate,
}

/// What its buyer did then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Stays,
    Left,
    Removed,
    /// It may have left, been removed, or lowered its quantity to 1.
    Unknown,
}

/// The line as the feed tells it, up to some event.
struct Replay<'a> {
    heard: &'a [Heard],
    shuffle: Option<Shuffle>,
    is_serving: bool,
    /// Whether the units are certainly kept for the draw.
    is_guarded: bool,
    free: u32,
    served: BTreeSet<u32>,
    /// An order that the line made, until the next event names its place.
    offer: Option<&'a Order>,
}

/// Whether an event is judged here, and not by the oracle.
pub(crate) fn is_of_the_line(event: &Event) -> bool {
    match &event.change {
        Change::OrderHeld { order } | Change::OrderExpired { order } => order.lines.iter().any(|line| line.sku == SKU),
        Change::SoldOut { sku } | Change::PlaceServed { sku, .. } | Change::LineDrawn { sku, .. } => sku == SKU,
        _ => false,
    }
}

impl LineSale<'_> {
    /// Gives the number of served places, or the first violation.
    pub(crate) fn judge(&self, board: &LineBoard, page: &RollPage, feed: &[Event]) -> Result<usize> {
        let heard = self.heard.borrow();
        ensure!(!heard.is_empty(), "no join was acknowledged");
        if self.is_drawn {
            let mut examiner = Examiner::new(board)?;
            examiner.read(page)?;
            examiner.finish()?;
        }
        let shuffle = board.board.draw.as_ref().and_then(Shuffle::of);
        let mut replay = Replay {
            heard: &heard,
            shuffle,
            is_serving: !self.is_drawn,
            is_guarded: self.has_format,
            free: LINE_UNITS,
            served: BTreeSet::new(),
            offer: None,
        };
        for entry in feed.chunk_by(|one, next| one.index == next.index) {
            let index = entry[0].index;
            entry.iter().try_for_each(|event| replay.take(event)).with_context(|| format!("at index {index}"))?;
            let idle = replay.waiting(index).find(|place| replay.is_serving && place.quantity <= replay.free);
            ensure!(idle.is_none(), "{} units are free at index {index}, and {idle:?} waits", replay.free);
        }
        for Heard { place, fate } in heard.iter() {
            ensure!(page.roll.receipts.get(place.ticket as usize) == Some(&place.receipt), "the roll has lost {place:?}");
            let is_served = replay.served.contains(&place.ticket);
            ensure!(*fate == Fate::Unknown || is_served == (*fate == Fate::Stays), "served: {is_served}, but {fate:?}: {place:?}");
            let told = page.record.iter().find(|told| told.ticket == place.ticket).with_context(|| format!("no record of {place:?}"))?;
            // What happened before the level has no record of its end or of its author.
            let is_true = match (told.fate, told.by) {
                (TicketFate::Expired, None) => is_served,
                (TicketFate::Served, None) => is_served && !self.has_format,
                (TicketFate::Left, by) => matches!(fate, Fate::Left | Fate::Unknown) && (by.is_some() || !self.has_format),
                (TicketFate::Removed, Some(Party::Shop | Party::Operator)) => matches!(fate, Fate::Removed | Fate::Unknown),
                _ => false,
            };
            ensure!(is_true, "the record has {told:?} for {place:?}: {fate:?}");
        }
        Ok(replay.served.len())
    }
}

impl<'a> Replay<'a> {
    /// The places that certainly had joined by an entry, and still wait.
    fn waiting(&self, index: u64) -> impl Iterator<Item = &Place> {
        let staying = self.heard.iter().filter(|heard| heard.fate == Fate::Stays).map(|heard| &heard.place);
        staying.filter(move |place| place.index <= index && !self.served.contains(&place.ticket))
    }

    fn take(&mut self, event: &'a Event) -> Result<()> {
        match &event.change {
            Change::LineDrawn { .. } => ensure!(!std::mem::replace(&mut self.is_serving, true), "a second draw"),
            Change::OrderExpired { order } => self.free += units(order),
            Change::OrderHeld { order } => {
                self.free = self.free.checked_sub(units(order)).context("oversold")?;
                if order.node == 0 {
                    ensure!(self.is_serving && self.offer.replace(order).is_none(), "an offer before the draw, or without a place");
                } else {
                    ensure!(self.is_serving || !self.is_guarded, "{} buys before the draw", order.buyer);
                    let passed = self.waiting(event.index - 1).next();
                    ensure!(passed.is_none(), "{} buys past {passed:?}", order.buyer);
                }
            }
            Change::PlaceServed { ticket, order_id, .. } => {
                let order = self.offer.take().filter(|order| order.id == *order_id).context("a place is served without an order")?;
                self.serve(*ticket, order, event.index)?;
            }
            _ => {}
        }
        Ok(())
    }

    fn serve(&mut self, ticket: u32, order: &Order, index: u64) -> Result<()> {
        ensure!(self.served.insert(ticket), "ticket {ticket} is served twice");
        let mut owners = self.heard.iter().filter(|heard| heard.place.ticket == ticket);
        let has_its_units = |heard: &Heard| heard.place.quantity == units(order) || heard.fate == Fate::Unknown && units(order) == 1;
        ensure!(owners.all(|heard| heard.place.buyer == order.buyer && has_its_units(heard)), "ticket {ticket} gets {order:?}");
        let rank = |ticket| self.shuffle.as_ref().map_or(ticket, |shuffle| shuffle.rank(ticket));
        let passed = self.waiting(index).find(|place| place.quantity <= self.free + units(order) && rank(place.ticket) < rank(ticket));
        ensure!(passed.is_none(), "ticket {ticket} overtakes {passed:?}");
        Ok(())
    }
}

fn units(order: &Order) -> u32 {
    order.lines.iter().map(|line| line.quantity).sum()
}
