//! A line over a sale with a plan. Winners pay or give their seats back, until every other party has learnt that no row has room for it.

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use serde_json::json;

use super::visitor::LARGEST_PARTY;
use super::{Theatre, Venue};
use crate::Actor;
use crate::limits::LONG_HOLD_MS;
use crate::lines::{Joiner, Line};

const PARTIES: u32 = 9;

#[derive(Debug)]
pub(crate) struct SeatLine {
    pub(crate) theatre: Theatre,
    line: Line,
    /// Whether winners change their offers.
    changes: bool,
}

fn venue(line: &Line) -> Venue<'_> {
    Venue { sku: &line.sku, is_sale: true, rows: &[("A", 1, 5), ("B", 1, 3), ("B", 4, 6)], stops: &[] }
}

impl SeatLine {
    pub(crate) async fn open(actor: &Actor, number: u64, changes: bool) -> Result<Self> {
        let line = Line::new(actor, if changes { "seated-choosy" } else { "seated" }, number, false);
        let theatre = Theatre::of(actor, &[venue(&line)], LONG_HOLD_MS).await?;
        line.set(actor, LARGEST_PARTY).await.map(|()| Self { theatre, line, changes })
    }

    pub(crate) async fn play(&self, actor: &Actor) -> Result<()> {
        let (venue, book) = (venue(&self.line), &self.theatre.book);
        let come = async |number| {
            let wish = json!({ "quantity": actor.number(1..=LARGEST_PARTY), "choices": [actor.any(&venue.goods())] });
            let mut party = Joiner::join(actor, &self.line.arrival(actor, number, wish).await).await?;
            party.learn_result(actor, 0, |_| {}).await?;
            if party.shown.place.order.is_some() {
                let offer = serde_json::from_value(actor.must(&party.request("GET")).await?["order"].take())?;
                let decided = if self.changes {
                    let (goods, seats) = (venue.goods(), venue.seats());
                    party.change_offer(actor, (&goods, &seats), |key, buyer, lines| book.borrow_mut().ask(key, buyer, lines)).await?;
                    party.decide_newest(actor).await?
                } else {
                    party.decide(actor).await?
                };
                let decided = decided.and_then(|answer| answer.order());
                [offer, decided].into_iter().flatten().for_each(|order| book.borrow_mut().shown(order));
            }
            Ok(party)
        };
        let (parties, _) = tokio::try_join!(try_join_all((0..PARTIES).map(come)), self.line.draw(actor))?;
        let map = self.theatre.look(venue.sku, "&consistency=linearizable").await?.context("no map")?;
        let (mut is_free, mut room) = ((0..map.seats as usize).map(|seat| map.free.contains(seat)), 0);
        for row in venue.plan() {
            let row: Vec<bool> = is_free.by_ref().take(row.seats.len()).collect();
            room = row.split(|is_free| !is_free).map(<[bool]>::len).fold(room, usize::max);
        }
        for loser in parties.iter().filter(|party| party.shown.place.order.is_none()) {
            let now = actor.must(&loser.request("GET")).await?;
            ensure!(now["order"].is_null(), "I17: a place was final, and is served: {now}");
            ensure!(room < loser.shown.place.quantity as usize, "I18: {room} seats side by side idle, and {now} waits");
        }
        Ok(())
    }
}
