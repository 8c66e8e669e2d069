//! Judges a sale with phases by the change feed. The time of an order says which line's terms it must keep, and whose places it must not
//! pass. No line has a pace, so each serves all that it can in every entry.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{ChangeEvent, FeedChange, LineBoard, LinePlace, OrderInfo, PlaceStatus, Time};
use holdfast_client::draw::Shuffle;

use super::{Period, Sold, Terms};
use crate::buyer::units;

/// The sale as the feed tells it, up to some event.
struct Replay<'a> {
    sold: &'a Sold,
    /// By period, from the verified boards.
    shuffles: [Option<Shuffle>; 3],
    list_began: Option<Time>,
    drawn: Vec<Period>,
    /// The held and paid orders, by id.
    live: BTreeMap<&'a str, &'a OrderInfo>,
    /// The most units that each buyer has had at once.
    peaks: BTreeMap<&'a str, u32>,
    /// The ids of the served places.
    served: Vec<&'a str>,
    /// An order that a line made, until the next event names its place.
    offer: Option<&'a OrderInfo>,
    seen: Vec<&'static str>,
}

/// Returns the cases that it has seen. `presale` is the board of the presale's line.
pub(super) fn judge(sold: &Sold, presale: &LineBoard, feed: &[ChangeEvent]) -> Result<Vec<&'static str>> {
    let shuffle = |shown: &LineBoard| shown.board.draw.as_ref().and_then(Shuffle::of);
    let (shuffles, list_began) = ([shuffle(presale), shuffle(&sold.public), None], sold.public.waiting_list.and_then(|list| list.began_at));
    let (drawn, live, peaks, served, offer, seen) = Default::default();
    let mut replay = Replay { sold, shuffles, list_began, drawn, live, peaks, served, offer, seen };
    let is_of_sale = |event: &&ChangeEvent| match &event.change {
        FeedChange::PlaceServed { sku, .. } | FeedChange::LineDrawn { sku, .. } => *sku == presale.board.sku,
        change => change
            .order()
            .is_some_and(|order| sold.terms[1].goods.iter().any(|(goods, _)| order.lines.iter().any(|line| line.sku == *goods))),
    };
    let events: Vec<&ChangeEvent> = feed.iter().filter(is_of_sale).collect();
    for entry in events.chunk_by(|one, next| one.index == next.index) {
        let (first, terms) = (entry[0], sold.terms_at(entry[0]));
        for &event in entry {
            replay.take(terms, event).with_context(|| format!("{event:?} under {terms:?}"))?;
        }
        ensure!(replay.offer.is_none(), "I7: {:?} has no place", replay.offer);
        let idle = replay.waiting(terms, first).into_iter().find(|shown| replay.sells(terms, first) && replay.best(terms, shown).is_some());
        ensure!(idle.is_none(), "I18: units are free at index {}, and {idle:?} waits", first.index);
    }
    Ok(replay.seen)
}

impl Sold {
    fn terms_at(&self, event: &ChangeEvent) -> &Terms {
        let [presale, public, again] = &self.terms;
        match self.ended {
            _ if event.at.0 < public.hours.start => presale,
            Some(ended) if ended < event.index => again,
            _ => public,
        }
    }

    fn joins(&self) -> impl Iterator<Item = &(Period, LinePlace)> {
        self.buyers.iter().flat_map(|buyer| &buyer.joins)
    }
}

impl<'a> Replay<'a> {
    fn take(&mut self, terms: &Terms, event: &'a ChangeEvent) -> Result<()> {
        match &event.change {
            FeedChange::LineDrawn { presale, .. } => self.drawn.push(if presale.is_some() { Period::Presale } else { Period::Public }),
            FeedChange::OrderHeld { order, .. } => ensure!(self.offer.replace(order).is_none(), "I7: the offer before has no place"),
            FeedChange::PlaceServed { place, ticket, order_id, .. } => {
                let order = self.offer.take().filter(|order| order.id == *order_id).context("I7: a place is served without an order")?;
                self.check_turn(terms, event, (place.as_str(), *ticket), order)?;
                self.served.push(place);
                self.add(terms, event, order)?;
            }
            FeedChange::OrderConfirmed { order, .. } if !self.live.contains_key(order.id.as_str()) => {
                let passed = self.waiting(terms, event);
                ensure!(passed.is_empty(), "I54: an order passes {passed:?}");
                self.add(terms, event, order)?;
            }
            FeedChange::OrderReleased { order, .. } | FeedChange::OrderCancelled { order, .. } => _ = self.live.remove(order.id.as_str()),
            _ => {}
        }
        Ok(())
    }

    /// Counts a new order, which must keep the terms of its phase.
    fn add(&mut self, terms: &Terms, event: &ChangeEvent, order: &'a OrderInfo) -> Result<()> {
        ensure!(self.sells(terms, event), "I54: {order:?} comes outside the hours, or before the draw or the joins");
        let goods = terms.goods.iter().find(|(goods, _)| *goods == order.lines[0].sku);
        ensure!(goods.is_some_and(|goods| units(order) <= self.room(terms, goods)), "I2: the phase has no room for {order:?}");
        self.live.insert(&order.id, order);
        let bought = self.taken(|other| other.buyer == order.buyer);
        ensure!(bought <= terms.limit, "I11: {} has {bought} units", order.buyer);
        let peak = self.peaks.entry(&order.buyer).or_default();
        *peak = bought.max(*peak);
        Ok(())
    }

    /// The place is of this phase, has its turn, and gets the best goods that it asked for.
    fn check_turn(&mut self, terms: &Terms, event: &ChangeEvent, (id, ticket): (&str, u32), order: &OrderInfo) -> Result<()> {
        ensure!(!self.served.contains(&id), "I29: the place is served twice");
        let rank = |ticket: u32| self.shuffles[terms.period as usize].as_ref().map_or(ticket, |shuffle| shuffle.rank(ticket));
        let mut earlier = self.waiting(terms, event).into_iter().filter(|shown| rank(shown.place.ticket) < rank(ticket));
        let passed = earlier.find(|shown| self.best(terms, shown).is_some());
        ensure!(passed.is_none(), "I16: the place overtakes {passed:?}");

        let buyer = self.sold.buyers.iter().find(|buyer| buyer.name == order.buyer).context("I7: its buyer has not joined")?;
        let Some((period, shown)) = buyer.joins.iter().rfind(|(_, shown)| shown.place.id == id) else {
            // A late join of the line that has ended reaches the new one.
            ensure!(terms.period == Period::Again && !buyer.is_settled, "I55: {order:?} is for a place that no join has shown");
            return Ok(());
        };
        ensure!(*period == terms.period, "I54: {shown:?} is served in another phase");
        let best = self.best(terms, shown);
        let is_best = best == Some(order.lines[0].sku.as_str()) && units(order) == shown.place.quantity;
        ensure!(is_best, "I29: {shown:?} has room in {best:?}, and gets {order:?}");
        match period {
            Period::Public if self.list_began.is_some_and(|began| began < event.at) => {
                // A late join asks to stay.
                ensure!(shown.stays || !buyer.is_settled, "I54: {shown:?} has not asked to stay, and is served from the waiting list");
                self.seen.push("an offer of the waiting list");
            }
            Period::Again => self.seen.push("an offer of a line that was set again"),
            _ => {}
        }
        Ok(())
    }

    fn sells(&self, terms: &Terms, event: &ChangeEvent) -> bool {
        terms.hours.contains(&event.at.0) && terms.joins_at <= event.at.0 && (terms.draw_at.is_none() || self.drawn.contains(&terms.period))
    }

    /// The places that certainly wait in the line. One whose buyer has ever lacked room in her limit may have lost its turn then.
    fn waiting(&self, terms: &Terms, event: &ChangeEvent) -> Vec<&'a LinePlace> {
        let waits = |shown: &&LinePlace| {
            let (place, is_before_list) = (&shown.place, self.list_began.is_none_or(|began| event.at < began));
            place.status == PlaceStatus::Waiting
                && place.index < event.index
                && !self.served.contains(&place.id.as_str())
                && self.peaks.get(place.buyer.as_str()).is_none_or(|peak| peak + place.quantity <= terms.limit)
                && (terms.period != Period::Public || event.index <= self.sold.public.board.index && (shown.stays || is_before_list))
        };
        self.sold.joins().filter(|(period, _)| *period == terms.period).map(|(_, shown)| shown).filter(waits).collect()
    }

    /// The goods that the place would get now.
    fn best<'t>(&self, terms: &'t Terms, shown: &LinePlace) -> Option<&'t str> {
        shown.choices.iter().find_map(|choice| {
            let mut chosen = terms.goods.iter().filter(|(goods, _)| goods == choice || *choice == terms.line.sku);
            chosen.find(|goods| shown.place.quantity <= self.room(terms, goods)).map(|(goods, _)| goods.as_str())
        })
    }

    fn room(&self, terms: &Terms, (goods, stock): &(String, u32)) -> u32 {
        stock.saturating_sub(self.taken(|order| order.lines[0].sku == *goods)).min(terms.ceiling.saturating_sub(self.taken(|_| true)))
    }

    fn taken(&self, counts: impl Fn(&OrderInfo) -> bool) -> u32 {
        self.live.values().copied().filter(|order| counts(order)).map(units).sum()
    }
}
