//! A line of one SKU. Buyers join, and some leave or are removed. If it lapses, they want several units, some lower their quantity or try to
//! buy past the line, and all who stay must be served in the end. Otherwise each wants one unit, and some give their offer back.

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{Board, FeedChange, OrderStatus, Party, Place, PlaceStatus, RollPage, TicketFate};
use holdfast_client::draw::Shuffle;
use holdfast_client::oracle::Step;
use serde_json::json;

use super::fairness::{Fate, Joined, Sale};
use super::{Joiner, Line};
use crate::buyer::change;
use crate::closing::Feed;
use crate::{Actor, Request, Ware};

/// Offers that are given back.
const RETURNS: usize = 4;

#[derive(Debug)]
pub(crate) struct Queue {
    sale: Sale,
    /// Of a draw: the board from before the number.
    frozen: Option<Board>,
}

impl Queue {
    pub(crate) async fn open(actor: &Actor, number: u64) -> Result<Self> {
        let line = Line::new(actor, "line", number, actor.one_in(2));
        let (units, most) = if line.lapses { (4_u32, 3) } else { (16, 1) };
        actor.create(&Ware::goods(&line.sku, units.into(), line.offer_ms())).await?;
        line.set(actor, most).await?;
        Ok(Self { sale: Sale { line, units, buyers: Vec::new(), returned: Vec::new() }, frozen: None })
    }

    pub(crate) async fn play(&mut self, actor: &Actor) -> Result<()> {
        let Sale { line, units, buyers, returned } = &mut self.sale;
        let coming = try_join_all((0..if line.lapses { 30 } else { 40 }).map(|number| come(actor, line, number)));
        (*buyers, self.frozen) = tokio::try_join!(coming, line.draw(actor))?;
        if line.lapses {
            let is_current = |board: &Board| buyers.iter().all(|joined| joined.place.index <= board.index);
            return line.board_when(actor, None, |board| is_current(board) && board.waiting == 0 && board.held == 0).await.map(drop);
        }
        line.board_when(actor, None, |board| board.served >= *units).await?;
        let settled = buyers.iter().filter(|joined| joined.is_settled);
        let places: Vec<Place> = try_join_all(settled.map(async |joined| actor.get(&reading(&joined.place)).await)).await?;
        *returned = places.into_iter().filter_map(|place| Some(place.order?.id)).take(RETURNS).collect();
        try_join_all(returned.iter().map(async |id| actor.must(&change(id, Step::Release, &json!({}))).await)).await?;
        line.board_when(actor, None, |board| board.served as usize >= *units as usize + returned.len()).await.map(drop)
    }

    /// The node has each acknowledged place, its feed shows a fair sale, and its public record is true.
    pub(crate) async fn check(&self, actor: &Actor, node: u64, feed: &Feed) -> Result<()> {
        let Sale { line, units, buyers, .. } = &self.sale;
        let (shown, page) = line.examine(actor, Some(node), feed.end, self.frozen.as_ref()).await?;
        let (board, shuffle) = (&shown.board, shown.board.draw.as_ref().and_then(Shuffle::of));
        let served = self.sale.judge(&|ticket| shuffle.as_ref().map_or(ticket, |shuffle| shuffle.rank(ticket)), &feed.aside)?;
        let (joined, held) = if line.lapses { (page.record.len(), 0) } else { (buyers.len(), u64::from(*units)) };
        let counts = (board.joined as usize, board.served as usize, board.held, board.available);
        ensure!(counts == (joined, served.len(), held, u64::from(*units) - held), "the board differs from the feed: {board:?}");
        let check = async |joined: &Joined| {
            let now = actor.get(&reading(&joined.place).at(node)).await?;
            self.check_place(joined, &now, self.offer(feed, joined.place.ticket), &page)
        };
        try_join_all(buyers.iter().map(check)).await.map(drop)
    }

    /// What the feed says has become of a ticket's offer. A place shows it only until the order is forgotten.
    fn offer(&self, feed: &Feed, of: u32) -> Option<OrderStatus> {
        let Sale { line, returned, .. } = &self.sale;
        let id = feed.aside.iter().find_map(|event| match &event.change {
            FeedChange::PlaceServed { sku, ticket, order_id, .. } if (sku, *ticket) == (&line.sku, of) => Some(order_id),
            _ => None,
        })?;
        let unreturned = if line.lapses { OrderStatus::Expired } else { OrderStatus::Held };
        Some(if returned.contains(id) { OrderStatus::Released } else { unreturned })
    }

    fn check_place(&self, joined: &Joined, now: &Place, order: Option<OrderStatus>, page: &RollPage) -> Result<()> {
        let (Joined { place, fate, .. }, Line { lapses, .. }, is_served) = (joined, &self.sale.line, order.is_some());
        ensure!(page.roll.receipts.get(place.ticket as usize) == Some(&place.receipt), "I6: the roll has lost {place:?}");
        let unserved = if *fate == Fate::Stays { PlaceStatus::Waiting } else { PlaceStatus::Left };
        let status = if is_served { PlaceStatus::Served } else { unserved };
        let is_same = (now.ticket, &now.receipt, &now.buyer, now.status) == (place.ticket, &place.receipt, &place.buyer, status);
        ensure!(is_same || *lapses && !joined.is_settled, "I6: {place:?} should be {status}, and is {now:?}");
        let shown = now.order.as_ref().map(|order| order.status);
        let is_shown = shown == order || shown.is_none() && order != Some(OrderStatus::Held);
        ensure!(is_shown || *lapses, "I6: {now:?} should have an order that is {order:?}");
        let told = page.record.iter().find(|told| told.ticket == place.ticket);
        let is_true = match told.map(|told| (told.fate, told.by)) {
            None => status == PlaceStatus::Waiting,
            Some((TicketFate::Expired, None)) => is_served && *lapses,
            Some((TicketFate::Held, None)) => order == Some(OrderStatus::Held),
            Some((TicketFate::Returned, by)) => order == Some(OrderStatus::Released) && by != Some(Party::Buyer),
            Some((TicketFate::Left, Some(_))) => matches!(fate, Fate::Left | Fate::Unknown),
            Some((TicketFate::Removed, Some(Party::Shop | Party::Operator))) => matches!(fate, Fate::Removed | Fate::Unknown),
            _ => false,
        };
        ensure!(is_true, "I6: the record has {told:?} for {joined:?}, which is {now:?}");
        Ok(())
    }
}

fn reading(place: &Place) -> Request {
    Request::get(format!("/v1/places/{}", place.id))
}

async fn come(actor: &Actor, line: &Line, number: u32) -> Result<Joined> {
    let (buyer, quantity) = (line.buyer(number), if line.lapses { actor.number(0..4).max(1) } else { 1 });
    let request = line.arrival(actor, number, json!({ "quantity": quantity })).await;
    if line.lapses && number.is_multiple_of(6) {
        // The feed shows what came of it.
        let order = Request::post("/v1/orders", &json!({ "buyer": buyer, "lines": [{ "sku": line.sku, "quantity": 1 }] }));
        drop(actor.attempt(actor.driver.pick(actor), &order.keyed("past")).await);
    }
    let (began_us, joiner) = (actor.recorder.now_us(), Joiner::join(actor, &request).await?);
    let (ended_us, mut place, mut is_settled) = (actor.recorder.now_us(), joiner.shown.place.clone(), joiner.is_settled);
    if !line.lapses {
        let again = Joiner::join(actor, &request).await?;
        ensure!((&again.shown.place.id, again.shown.place.ticket) == (&place.id, place.ticket), "two places: {place:?} and {again:?}");
        is_settled &= again.is_settled;
    }
    let (mut fate, change) = match number {
        _ if !is_settled && !line.lapses => (Fate::Stays, None),
        _ if number.is_multiple_of(5) => (Fate::Left, Some(joiner.request("DELETE"))),
        _ if number % 7 == 2 => (Fate::Removed, Some(Request::new("DELETE", format!("{}/places?buyer={buyer}", line.path())))),
        _ => (Fate::Stays, (number % 4 == 3 && quantity > 1).then(|| joiner.request("PATCH").and("quantity", 1))),
    };
    if let Some(change) = change {
        let answer = actor.insist(&change).await?;
        ensure!(answer.is_ok() || answer.is("place-state"), "{change:?} gets {answer:?}");
        match (fate, answer.is_ok()) {
            _ if !is_settled => fate = Fate::Unknown,
            (Fate::Stays, true) => place = answer.expect(200)?,
            (Fate::Stays, false) => fate = Fate::Unknown,
            (_, true) => actor.count(if fate == Fate::Left { "a buyer left" } else { "a buyer removed" }),
            // It was served first.
            (_, false) => fate = Fate::Stays,
        }
    }
    Ok(Joined { place, fate, began_us, ended_us, is_settled })
}
