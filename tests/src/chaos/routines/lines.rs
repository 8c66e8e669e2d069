//! F30: one sale by line after another, by arrival and by draw in turn. Buyers join, some leave, and some give their offer back.
//! A draw has a format, which raises the level; the shop removes some of its places, and its public record is checked.
//!
//! The oracle knows only orders that a buyer placed. So the events of these SKUs bypass it, and [`fairness`](super::fairness) judges them.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{Board, Change, Event, LineBoard, OrderStatus, Party, Place, PlaceStatus, RollPage, TicketFate, Time};
use holdfast_client::draw::Examiner;
use hyper::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::fairness::{Joined, Sale};
use super::{Routines, admin, api};
use crate::chaos::fault::Made;
use crate::chaos::limits::{
    BETWEEN_LINES_MS, DRAWN_AFTER_MS, INSISTED_FOR, JOINED_WITHIN_MS, LINE_BUYERS, LINE_LEAVES_EVERY, LINE_RETURNS, LINE_UNITS,
    OFFERS_PER_SECOND,
};
use crate::http::{self, Call, Connection};
use crate::keys::token;
use crate::limits::POLL_EVERY;
use crate::nodes::Node;

/// The start of the names of the SKUs.
pub(super) const PREFIX: &str = "line-";

/// Longer than a round: no offer expires.
pub(super) const OFFER_MS: u64 = 3_600_000;

/// Whether an event belongs to one of these sales.
pub(super) fn is_about_a_line(event: &Event) -> bool {
    match &event.change {
        Change::OrderHeld { order }
        | Change::OrderConfirmed { order }
        | Change::OrderReleased { order }
        | Change::OrderExpired { order }
        | Change::OrderCancelled { order } => order.lines.iter().any(|line| line.sku.starts_with(PREFIX)),
        Change::StockAdjusted { sku, .. }
        | Change::SoldOut { sku }
        | Change::BackInStock { sku }
        | Change::PlaceServed { sku, .. }
        | Change::LineDrawn { sku, .. } => sku.starts_with(PREFIX),
        _ => false,
    }
}

pub(super) async fn sell(routines: &Routines) -> Result<Vec<Sale>> {
    let mut sales = Vec::new();
    while routines.next_turn(BETWEEN_LINES_MS).await {
        let sku = format!("{PREFIX}{}", sales.len());
        sales.push(Seller { routines, sku: &sku }.sell(sales.len() % 2 == 1).await.context(sku.clone())?);
    }
    Ok(sales)
}

/// The operator of the line of one SKU.
pub(super) struct Seller<'a> {
    pub(super) routines: &'a Routines,
    pub(super) sku: &'a str,
}

impl Seller<'_> {
    async fn sell(&self, is_draw: bool) -> Result<Sale> {
        self.routines.create(&json!({ "sku": self.sku, "stock": LINE_UNITS, "hold_ttl_ms": OFFER_MS })).await?;
        self.set_line(is_draw, 1).await?;
        let buyers = try_join_all((0..LINE_BUYERS).map(|number| self.join(number, is_draw))).await?;
        let frozen = if is_draw { Some(self.draw().await?) } else { None };
        self.board_when("all units are offered", |board| board.served >= LINE_UNITS).await?;
        let returned = self.give_back(&buyers).await?;
        let offers = LINE_UNITS + u32::try_from(returned.len())?;
        self.board_when("the returned units are offered", |board| board.served >= offers).await?;
        Ok(Sale { sku: self.sku.to_owned(), units: LINE_UNITS, buyers, returned, frozen })
    }

    pub(super) fn path(&self) -> String {
        format!("/v1/skus/{}/line", self.sku)
    }

    pub(super) async fn set_line(&self, is_draw: bool, max_quantity: u32) -> Result<()> {
        let deadline = Instant::now() + INSISTED_FOR;
        loop {
            let mut line = json!({ "order": "arrival", "per_second": OFFERS_PER_SECOND, "max_quantity": max_quantity });
            if is_draw {
                let now = self.routines.now_ms().await?;
                line["order"] = "draw".into();
                line["draw_at"] = json!(Time(now + DRAWN_AFTER_MS));
                line["beacon"] = "a number of the test".into();
                line["beacon_format"] = "decimal:0".into();
                line["any_name"] = true.into();
            }
            let (set, is_first) = self.routines.insist_counting(admin, &Call::new(Method::PUT, self.path()).json(&line)).await?;
            if set.status < 300 {
                return Ok(());
            }
            // A fault may have lasted beyond the time of the draw.
            ensure!(is_draw && set.status != 500 && Instant::now() < deadline, "the line is not set (first attempt: {is_first}): {set:?}");
            sleep(POLL_EVERY).await;
        }
    }

    /// Joins, and asks for the same place again. Every other buyer has a token, if the round has keys.
    async fn join(&self, number: u32, is_draw: bool) -> Result<Joined> {
        sleep(Duration::from_millis(rand::random_range(JOINED_WITHIN_MS))).await;
        let (crowd, buyer) = (&self.routines.crowd, format!("{}-buyer-{number}", self.sku));
        let token = crowd.shop_key.as_ref().filter(|_| number.is_multiple_of(2)).and_then(|key| token(key, &buyer));
        let call = Call::post(self.path(), &json!({ "buyer": buyer })).key_if(token.as_deref());
        let began_us = crowd.recorder.now_us();
        let (answer, is_first) = self.routines.insist_counting(api, &call).await?;
        let (ended_us, place) = (crowd.recorder.now_us(), read::<Place>(answer.expect(202)?)?);
        let (answer, is_first_again) = self.routines.insist_counting(api, &call).await?;
        let again: Place = read(answer.expect(202)?)?;
        ensure!((&again.id, again.ticket) == (&place.id, place.ticket), "{buyer} has two places: {place:?} and {again:?}");
        let mut joined = Joined { place, began_us, ended_us, has_left: false, is_settled: is_first && is_first_again };
        if joined.is_settled && number % LINE_LEAVES_EVERY == 1 {
            let leave = if is_draw && is_removed(&buyer) {
                Call::new(Method::DELETE, format!("{}/places?buyer={buyer}", self.path()))
            } else {
                Call::new(Method::DELETE, format!("/v1/places/{}", joined.place.id)).key_if(token.as_deref())
            };
            let left = self.routines.insist(api, &leave).await?;
            joined.has_left = left.status < 300;
            ensure!(joined.has_left || left.problem().as_deref() == Some("place-state"), "{buyer} cannot leave: {left:?}");
        }
        Ok(joined)
    }

    /// Enters the number once the list is frozen. Returns the board from before.
    pub(super) async fn draw(&self) -> Result<Board> {
        let frozen = self.board_when("the list is frozen", |board| board.draw.as_ref().is_some_and(|draw| draw.roll.is_some())).await?;
        let call = Call::post(format!("{}/draw", self.path()), &json!({ "beacon": rand::random::<u32>().to_string() }));
        let (drawn, is_first) = self.routines.insist_counting(admin, &call).await?;
        ensure!(drawn.status < 300 || !is_first, "the line is not drawn: {drawn:?}");
        Ok(frozen)
    }

    /// Releases some offers. Returns their orders.
    async fn give_back(&self, buyers: &[Joined]) -> Result<Vec<String>> {
        let mut returned = Vec::new();
        for joined in buyers.iter().filter(|joined| joined.is_settled) {
            let place: Place = read(self.routines.insist(api, &Call::get(format!("/v1/places/{}", joined.place.id))).await?.expect(200)?)?;
            if let Some(order) = place.order {
                self.routines.insist(api, &Call::post(format!("/v1/orders/{}/release", order.id), &json!({}))).await?.expect(200)?;
                returned.push(order.id);
            }
            if returned.len() == LINE_RETURNS {
                break;
            }
        }
        Ok(returned)
    }

    async fn board_when(&self, what: &str, holds: impl Fn(&Board) -> bool) -> Result<Board> {
        let deadline = Instant::now() + INSISTED_FOR;
        loop {
            let answer = self.routines.insist(api, &Call::get(self.path())).await?;
            // A board may be a second old, and so from before the line.
            if let Some(board) = answer.expect(200).and_then(read::<Board>).ok().filter(&holds) {
                return Ok(board);
            }
            ensure!(Instant::now() < deadline, "I20: not true after {INSISTED_FOR:?}: {what}: {answer:?}");
            sleep(4 * POLL_EVERY).await;
        }
    }
}

/// Whether the shop removes this buyer from a draw, instead of the buyer leaving it.
fn is_removed(buyer: &str) -> bool {
    buyer.ends_with('1')
}

pub(super) fn read<T: serde::de::DeserializeOwned>(body: Value) -> Result<T> {
    Ok(serde_json::from_value(body)?)
}

/// After the last fault: every node has each acknowledged place, and the feed shows a fair sale.
pub(super) async fn check(nodes: &[Node], sales: &[Sale], events: &[Event]) -> Result<Vec<Made>> {
    let mut made = Vec::new();
    for sale in sales {
        let mut told = None;
        for node in nodes {
            told = Some(check_at(*node, sale, events).await.with_context(|| format!("{} at node {}", sale.sku, node.id))?);
        }
        made.extend(told);
    }
    Ok(made)
}

async fn check_at(node: Node, sale: &Sale, events: &[Event]) -> Result<Made> {
    let (mut connection, path) = (Connection::to(node.api), format!("/v1/skus/{}/line", sale.sku));
    let shown: LineBoard = read(http::read(&mut connection, &path).await?)?;
    let page: RollPage = read(http::read(&mut connection, &format!("{path}/roll")).await?)?;
    let (board, roll) = (&shown.board, &page.roll);
    let mut ranks: Vec<u32> = (0..board.joined).collect();
    if let Some(frozen) = &sale.frozen {
        let mut examiner = Examiner::new(&shown)?;
        examiner.compare(&frozen.clone().into())?;
        examiner.read(&page)?;
        ranks = ranks.into_iter().map(|rank| examiner.shuffle().ticket(rank)).collect();
        examiner.finish()?;
    }
    let winners = sale.judge(&ranks, events)?;
    let counts = (board.joined as usize, board.served as usize, board.held, board.available);
    ensure!(counts == (sale.buyers.len(), winners.len(), sale.units.into(), 0), "the board differs from the feed: {board:?}");
    for Joined { place: known, has_left, .. } in &sale.buyers {
        let place: Place = read(http::read(&mut connection, &format!("/v1/places/{}", known.id)).await?)?;
        let waits = if *has_left { PlaceStatus::Left } else { PlaceStatus::Waiting };
        let status = if winners.contains(&known.ticket) { PlaceStatus::Served } else { waits };
        let is_same = (place.ticket, &place.receipt, &place.buyer, place.status) == (known.ticket, &known.receipt, &known.buyer, status);
        ensure!(is_same, "I6: {known:?} should be {status}, and is {place:?}");
        ensure!(roll.receipts.get(known.ticket as usize) == Some(&known.receipt), "I6: the roll lacks the receipt of {known:?}");
        let fate = match status {
            PlaceStatus::Served if place.order.is_some_and(|order| order.status == OrderStatus::Held) => Some(TicketFate::Held),
            PlaceStatus::Served => Some(TicketFate::Returned),
            PlaceStatus::Left => Some(if is_removed(&known.buyer) { TicketFate::Removed } else { TicketFate::Left }),
            _ => None,
        };
        let told = page.record.iter().find(|told| told.ticket == known.ticket);
        // Only a buyer who leaves may have used a token.
        let is_by_another = told.is_none_or(|told| told.fate == TicketFate::Left || told.by != Some(Party::Buyer));
        let is_true = told.map(|told| told.fate) == fate && is_by_another;
        ensure!(is_true || sale.frozen.is_none(), "I6: {known:?} should be {fate:?}, and the record has {told:?}");
    }
    let left = sale.buyers.iter().filter(|joined| joined.has_left).count();
    let told = format!("{}: {} joined, {left} left, {} gave back; served {winners:?}", sale.sku, board.joined, sale.returned.len());
    Ok(match board.draw.as_ref().and_then(|draw| draw.drawn) {
        None => Made::fired("first come", told),
        Some(drawn) if drawn > 1 => Made::fired("a draw", format!("{told}, of {drawn} in the draw")),
        Some(_) => Made::not_run(format!("a fault kept the buyers out of the draw of {told}")),
    })
}
