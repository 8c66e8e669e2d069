//! What customers order first, and what they want instead.

use anyhow::Result;
use holdfast_client::api::{LineInfo, NewLine, OrderInfo, OrderStatus};

use super::{Changes, PAIRS, SIZES, SOCKS, VENUES};
use crate::seats::Venue;

/// The lines of an order, and how they were chosen.
pub(super) struct Wish {
    pub(super) lines: Vec<NewLine<'static>>,
    pub(super) way: &'static str,
    pub(super) is_house: bool,
    pub(super) is_transfer: bool,
}

impl Wish {
    fn new(lines: Vec<NewLine<'static>>, way: &'static str) -> Self {
        Self { lines, way, is_house: false, is_transfer: false }
    }
}

impl Changes {
    pub(super) async fn first_wish(&self, confirm: bool) -> Result<Wish> {
        let (actor, venue) = (&self.actor, self.actor.any(&VENUES));
        if actor.one_in(3) {
            return Ok(Wish::new(self.basket(), "shoes"));
        }
        if confirm && let Some(house) = self.add_seat(venue, Vec::new(), true).await? {
            return Ok(house);
        }
        self.theatre.wish(venue).await.map(|(lines, way)| Wish::new(lines, way))
    }

    pub(super) async fn next_wish(&self, old: &OrderInfo) -> Result<Wish> {
        let (actor, is_paid) = (&self.actor, old.status == OrderStatus::Confirmed);
        let mut same: Vec<NewLine<'static>> = old.lines.iter().map(asked_again).collect();
        let venue = match (actor.number(0..8), VENUES.iter().find(|venue| same[0].sku.starts_with(venue.sku))) {
            (0, _) => return Ok(Wish { way: "other goods", ..self.first_wish(is_paid).await? }),
            (1, _) => return Ok(Wish { is_transfer: true, ..Wish::new(same, "another buyer") }),
            (_, None) => return Ok(Wish::new(self.basket(), "another size or quantity")),
            (2 | 3, Some(venue)) if !venue.stops.is_empty() => {
                let from = actor.number(0..venue.stops.len() - 1);
                (same[0].from, same[0].to) = (Some(venue.stops[from].into()), Some((*actor.any(&venue.stops[from + 1..])).into()));
                return Ok(Wish::new(same, "another journey"));
            }
            (2..=5, Some(venue)) => {
                let kept = old.lines.iter().flat_map(|line| line.seats.clone()).skip(1).collect();
                if let Some(wish) = self.add_seat(venue, kept, is_paid && actor.one_in(2)).await? {
                    return Ok(wish);
                }
                venue
            }
            (_, Some(venue)) => venue,
        };
        self.theatre.wish(venue).await.map(|(lines, way)| Wish::new(lines, way))
    }

    fn basket(&self) -> Vec<NewLine<'static>> {
        let actor = &self.actor;
        let socks = actor.one_in(2).then(|| NewLine::new(SOCKS, actor.number(1..=8)));
        socks.into_iter().chain([NewLine::new(*actor.any(&SIZES), actor.number(1..=PAIRS))]).collect()
    }

    /// These seats of a hall, and one that its map shows as free, or as blocked for a house order. Returns without restock block seats.
    async fn add_seat(&self, venue: &Venue<'static>, mut seats: Vec<String>, is_house: bool) -> Result<Option<Wish>> {
        let map = if venue.stops.is_empty() { self.theatre.look(venue.sku, "").await? } else { None };
        let Some(shown) = map.and_then(|map| if is_house { map.blocked } else { Some(map.free) }) else { return Ok(None) };
        let names = venue.seats();
        let others = shown.iter().map(|seat| names[seat].clone()).filter(|name| !seats.contains(name));
        let Some(seat) = self.actor.shuffled(others).pop() else { return Ok(None) };
        seats.push(seat);
        let mut line = NewLine::new(venue.goods().pop().unwrap_or_else(|| venue.sku.into()), seats.len().try_into()?);
        line.seats = seats.into_iter().map(Into::into).collect();
        Ok(Some(Wish { is_house, ..Wish::new(vec![line], if is_house { "a house seat" } else { "one seat moved" }) }))
    }
}

fn asked_again(had: &LineInfo) -> NewLine<'static> {
    let mut line = NewLine::new(had.sku.clone(), had.quantity);
    line.seats = had.seats.iter().cloned().map(Into::into).collect();
    (line.from, line.to) = (had.from.clone().map(Into::into), had.to.clone().map(Into::into));
    line
}
