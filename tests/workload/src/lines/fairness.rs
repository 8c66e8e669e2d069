//! Judges a line of one SKU by what its buyers heard and by the change feed. The client's shuffle gives the order of a draw.

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::api::{ChangeEvent, FeedChange, OrderInfo, Place};

use super::{Line, Turns};

/// What the buyers of one sale heard.
#[derive(Debug)]
pub(super) struct Sale {
    pub(super) line: Line,
    pub(super) units: u32,
    pub(super) buyers: Vec<Joined>,
    /// The offers that were released.
    pub(super) returned: Vec<String>,
}

/// An acknowledged place.
#[derive(Debug)]
pub(super) struct Joined {
    pub(super) place: Place,
    pub(super) fate: Fate,
    /// From the first attempt until the answer, in microseconds of the recorder.
    pub(super) began_us: u64,
    pub(super) ended_us: u64,
    pub(super) is_settled: bool,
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
    sale: &'a Sale,
    rank: &'a dyn Fn(u32) -> u32,
    is_serving: bool,
    free: u32,
    served: Vec<u32>,
    /// An order that the line made, until the next event names its place.
    offer: Option<&'a OrderInfo>,
}

impl Sale {
    /// Returns the tickets that were served, in order. `rank` gives the rank of a ticket.
    pub(super) fn judge(&self, rank: &dyn Fn(u32) -> u32, feed: &[ChangeEvent]) -> Result<Vec<u32>> {
        self.check_tickets()?;
        let is_serving = self.line.turns == Turns::Arrival;
        let mut replay = Replay { sale: self, rank, is_serving, free: self.units, served: Vec::new(), offer: None };
        for entry in feed.chunk_by(|one, next| one.index == next.index) {
            let index = entry[0].index;
            entry.iter().try_for_each(|event| replay.take(event)).with_context(|| format!("at index {index}"))?;
            ensure!(replay.offer.is_none(), "I7: {:?} has no place", replay.offer);
            let idle = replay.waiting(index).find(|place| self.line.lapses && replay.is_serving && place.quantity <= replay.free);
            ensure!(idle.is_none(), "I18: {} units are free at index {index}, and {idle:?} waits", replay.free);
        }
        let mut due: Vec<u32> = self.buyers.iter().filter(|joined| joined.fate == Fate::Stays).map(|joined| joined.place.ticket).collect();
        due.sort_by_key(|ticket| rank(*ticket));
        let is_right = if self.line.lapses {
            due.iter().all(|ticket| replay.served.contains(ticket))
        } else {
            due.truncate(self.units as usize + self.returned.len());
            replay.served == due
        };
        ensure!(is_right, "the tickets {:?} were served instead of {due:?}", replay.served);
        Ok(replay.served)
    }

    /// Tickets have no gaps, each has one buyer, and a buyer who came after another had joined has a later one.
    fn check_tickets(&self) -> Result<()> {
        let mut all: Vec<&Joined> = self.buyers.iter().collect();
        all.sort_by_key(|joined| joined.place.ticket);
        // An attempt without an answer may have had a ticket whose offer has expired.
        let (has_gaps, mut latest_start) = (self.line.lapses && all.iter().any(|joined| !joined.is_settled), 0);
        for (ticket, joined) in (0..).zip(all) {
            ensure!(joined.place.ticket == ticket || has_gaps, "ticket {ticket} is missing, or one was given twice: {joined:?}");
            ensure!(joined.ended_us >= latest_start, "I16: a buyer who came later has a ticket before {joined:?}");
            latest_start = latest_start.max(joined.began_us);
        }
        Ok(())
    }
}

impl<'a> Replay<'a> {
    /// The places that certainly had joined by an entry, and still wait.
    fn waiting(&self, index: u64) -> impl Iterator<Item = &Place> {
        let staying = self.sale.buyers.iter().filter(|joined| joined.fate == Fate::Stays).map(|joined| &joined.place);
        staying.filter(move |place| place.index <= index && !self.served.contains(&place.ticket))
    }

    fn take(&mut self, event: &'a ChangeEvent) -> Result<()> {
        let Sale { line, returned, .. } = self.sale;
        let units = |order: &OrderInfo| order.lines.iter().filter(|of| of.sku == line.sku).map(|of| of.quantity).sum::<u32>();
        match &event.change {
            FeedChange::LineDrawn { sku, .. } if *sku == line.sku => {
                ensure!(!std::mem::replace(&mut self.is_serving, true), "a second draw");
            }
            FeedChange::OrderHeld { order, .. } if units(order) > 0 => {
                self.free = self.free.checked_sub(units(order)).context("I2: oversold")?;
                if order.node == 0 {
                    ensure!(self.is_serving && self.offer.replace(order).is_none(), "I7: an offer before the draw, or without a place");
                } else {
                    ensure!(line.lapses && (self.is_serving || line.turns < Turns::Format), "{} buys units of the line", order.buyer);
                    let passed = self.waiting(event.index - 1).next();
                    ensure!(passed.is_none(), "I16: {} buys past {passed:?}", order.buyer);
                }
            }
            FeedChange::PlaceServed { sku, place, ticket, order_id, .. } if *sku == line.sku => {
                let order = self.offer.take().filter(|order| order.id == *order_id).context("a place is served without an order")?;
                self.serve((place, *ticket), &order.buyer, units(order), event.index)?;
            }
            FeedChange::OrderExpired { order, .. } if line.lapses => self.free += units(order),
            FeedChange::OrderReleased { order, .. } if returned.contains(&order.id) => self.free += units(order),
            FeedChange::OrderReleased { order, .. } | FeedChange::OrderExpired { order, .. } | FeedChange::OrderConfirmed { order, .. }
                if units(order) > 0 =>
            {
                bail!("I7: nobody asked for this: {event:?}");
            }
            _ => {}
        }
        Ok(())
    }

    fn serve(&mut self, (id, ticket): (&str, u32), buyer: &str, units: u32, index: u64) -> Result<()> {
        ensure!(!self.served.contains(&ticket), "ticket {ticket} is served twice");
        self.served.push(ticket);
        for Joined { place, fate, .. } in self.sale.buyers.iter().filter(|joined| joined.place.ticket == ticket) {
            ensure!(matches!(fate, Fate::Stays | Fate::Unknown), "{place:?} is served, and was {fate:?}");
            let has_its_units = place.quantity == units || *fate == Fate::Unknown && units == 1;
            ensure!(place.id == id && place.buyer == buyer && has_its_units, "{buyer} gets {units} units for {place:?}");
        }
        let passed =
            self.waiting(index).find(|place| place.quantity <= self.free + units && (self.rank)(place.ticket) < (self.rank)(ticket));
        ensure!(passed.is_none(), "I16: ticket {ticket} overtakes {passed:?}");
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::Time;
    use serde_json::{from_value, json};

    use super::*;

    /// Four buyers one after another for one unit. Ticket 1 leaves, and ticket 0 gives its offer back.
    fn sale() -> Sale {
        let joined = |ticket: u32| {
            let place = json!({ "id": format!("p{ticket}"), "status": "waiting", "sku": "x", "buyer": format!("b{ticket}"), "quantity": 1,
                "confirm": false, "ticket": ticket, "receipt": "", "index": 1 });
            let (began_us, fate) = (u64::from(ticket) * 10, if ticket == 1 { Fate::Left } else { Fate::Stays });
            Joined { place: from_value(place).unwrap(), began_us, ended_us: began_us + 5, fate, is_settled: true }
        };
        let line = Line { sku: "x".into(), presale: None, turns: Turns::Arrival, lapses: false };
        Sale { line, units: 1, buyers: (0..4).map(joined).collect(), returned: vec!["o0".into()] }
    }

    /// `+` serves a ticket, `-` releases its order.
    fn feed(steps: &[(char, u32)]) -> Vec<ChangeEvent> {
        let changes = steps.iter().flat_map(|&(step, ticket)| {
            let status = if step == '+' { "held" } else { "released" };
            let order = json!({ "id": format!("o{ticket}"), "status": status, "buyer": format!("b{ticket}"),
                "lines": [{ "sku": "x", "quantity": 1 }], "created_at": Time(0), "node": 0, "index": 1 });
            let served = (step == '+').then(|| FeedChange::place_served("x".into(), format!("p{ticket}"), ticket, format!("o{ticket}")));
            [FeedChange::of_status(from_value(order).unwrap())].into_iter().chain(served)
        });
        changes.map(|change| ChangeEvent::new(holdfast_client::api::EventId { index: 1, position: 0 }, Time(0), change)).collect()
    }

    #[test]
    fn units_go_by_rank_past_those_who_left_and_anything_else_is_told() {
        let told = |sale: &Sale, ranks: &[u32], steps: &[(char, u32)]| {
            format!("{:#}", sale.judge(&|ticket| ranks[ticket as usize], &feed(steps)).unwrap_err())
        };
        let (arrival, fair) = ([0, 1, 2, 3], [('+', 0), ('-', 0), ('+', 2)]);
        assert_eq!(sale().judge(&|ticket| ticket, &feed(&fair)).unwrap(), [0, 2]);
        assert!(told(&sale(), &[0, 3, 2, 1], &fair).contains("ticket 2 overtakes"));
        assert!(told(&sale(), &arrival, &[('+', 0), ('-', 0), ('+', 1)]).contains("is served, and was Left"));
        assert!(told(&sale(), &arrival, &fair[..2]).contains("instead of [0, 2]"));
        assert!(told(&sale(), &arrival, &[('+', 0), ('+', 2), ('-', 0)]).contains("oversold"));
        assert!(told(&sale(), &arrival, &[('+', 0), ('-', 0), ('+', 2), ('-', 2)]).contains("nobody asked"));
        let (mut overtaken, mut shared) = (sale(), sale());
        (overtaken.buyers[2].began_us, overtaken.buyers[2].ended_us) = (40, 45);
        assert!(told(&overtaken, &arrival, &fair).contains("came later"));
        shared.buyers[3].place.ticket = 2;
        assert!(told(&shared, &arrival, &fair).contains("given twice"));
    }
}
