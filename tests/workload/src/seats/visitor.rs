//! A visitor orders seats in every way, and takes each order through a life of its own. Each order has a new buyer.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{NewLine, OrderInfo, OrderStatus, ReturnLine};
use holdfast_client::oracle::Step;
use serde_json::json;
use tokio::time::sleep;

use super::{Theatre, VENUES, Venue};
use crate::Request;
use crate::buyer::{change, units, way_back};
use crate::past::Aging;

/// The beginning of the names of these buyers.
pub const VISITOR: &str = "visitor-";

/// Most seats of an order.
pub(super) const LARGEST_PARTY: u32 = 4;

/// Confirmed orders that a visitor keeps, beside an old one.
const KEPT: usize = 1;

impl Theatre {
    pub(super) async fn come(&self, number: u32) -> Result<()> {
        let (actor, mut kept, mut old, mut turn) = (&self.actor, VecDeque::new(), Aging::of([]), 0);
        while actor.turn(0..4).await {
            turn += 1;
            match self.visit(actor.any(&VENUES), &format!("{VISITOR}{number}-{turn}")).await? {
                // One order is kept until the cluster has forgotten it.
                Some(order) if old.is_empty() && actor.scale.remembers_ms.is_some() => old.push(actor, order).await?,
                sold => kept.extend(sold),
            }
            if let Some(order) = old.pop(actor).await? {
                self.give_back(&order, true, "an old cancel").await?;
            }
            if (kept.len() > KEPT || actor.one_in(4))
                && let Some(order) = kept.pop_front()
            {
                self.give_back(&order, actor.one_in(2), "a cancel").await?;
            }
        }
        Ok(())
    }

    /// Returns the order if it is confirmed, and no part of it was returned.
    async fn visit(&self, venue: &Venue<'static>, key: &str) -> Result<Option<OrderInfo>> {
        let (actor, (lines, way)) = (&self.actor, self.wish(venue).await?);
        let Some(order) = self.place(key, &lines, way).await? else { return Ok(None) };
        let (confirm, hold_ms) = (actor.stepping(&order.id, Step::Confirm), actor.scale.ticket_hold_ms);
        match (order.status, actor.number(0..5)) {
            (OrderStatus::Held, 0) => self.give_back(&order, false, "a hold released").await.map(|()| None),
            (OrderStatus::Held, 1 | 2) => {
                sleep(Duration::from_millis(actor.number(hold_ms..2 * hold_ms))).await;
                let is_late = self.ask(&actor.reading(&order.id), "a read").await?.is_some_and(|now| now.status == OrderStatus::Expired);
                self.ask(&confirm, if is_late { "a late confirm" } else { "a hold confirmed" }).await
            }
            (OrderStatus::Held, _) => self.ask(&confirm, "a hold confirmed").await,
            (status, _) => Ok((status == OrderStatus::Confirmed).then_some(order)),
        }
    }

    /// The lines of one party, and the name of this way to order.
    pub(crate) async fn wish(&self, venue: &Venue<'static>) -> Result<(Vec<NewLine<'static>>, &'static str)> {
        let (actor, size, mut journey) = (&self.actor, self.actor.number(1..=LARGEST_PARTY), String::new());
        let mut lines = match &venue.goods()[..] {
            [adult, child] if size > 1 => vec![NewLine::new(adult.clone(), 1), NewLine::new(child.clone(), size - 1)],
            goods => vec![NewLine::new(goods.first().map_or(venue.sku, String::as_str).to_owned(), size)],
        };
        if !venue.stops.is_empty() && !actor.one_in(8) {
            let from = actor.number(0..venue.stops.len() - 1);
            let (from, to) = (venue.stops[from], *actor.any(&venue.stops[from + 1..]));
            (lines[0].from, lines[0].to, journey) = (Some(from.into()), Some(to.into()), format!("&from={from}&to={to}"));
            let availability = actor.get(&Request::get(actor.looking(venue.sku).path + &journey)).await?;
            self.book.borrow_mut().counted(availability);
        }
        let [in_hall, on_train] = match actor.number(0..6) {
            0 => {
                for line in &mut lines {
                    line.apart = true;
                }
                ["best available or apart", "best available or apart, on a train"]
            }
            1 | 2 => {
                let map = self.look(venue.sku, &journey).await?.filter(|_| !actor.one_in(4)).unwrap_or_default();
                let mut seats = actor.shuffled(venue.seats().into_iter().enumerate());
                seats.sort_by_key(|(number, _)| !map.free.contains(*number));
                for line in &mut lines {
                    line.seats = seats.drain(..line.quantity as usize).map(|(_, name)| name.into()).collect();
                }
                ["chosen seats", "chosen seats, on a train"]
            }
            _ => ["best available", "best available, on a train"],
        };
        Ok((lines, if venue.stops.is_empty() { in_hall } else { on_train }))
    }

    /// Places an order, and sometimes asks for it again.
    async fn place(&self, key: &str, lines: &[NewLine<'_>], way: &'static str) -> Result<Option<OrderInfo>> {
        let (actor, units): (_, Vec<_>) = (&self.actor, lines.iter().map(|line| (&*line.sku, line.quantity)).collect());
        let request = actor.order(key, key, &units, actor.one_in(4)).and("lines", json!(lines));
        self.book.borrow_mut().ask(key, key, lines);
        let ask = async || actor.ask(&request).await.inspect(|answer| self.book.borrow_mut().answered(key, answer.for_oracle()));
        let Some(answer) = ask().await else { return Ok(None) };
        let Some(order) = answer.order() else {
            let refusal = ["seat-taken", "not-together", "sold-out", "insufficient-stock"].into_iter().find(|problem| answer.is(problem));
            actor.count(refusal.with_context(|| format!("{request:?} gets {answer:?}"))?);
            return Ok(None);
        };
        actor.prove(way);
        if actor.one_in(3) && ask().await.is_some() {
            actor.count("a repeated key");
        }
        Ok(Some(order))
    }

    /// The order after a request that succeeded, which then counts as `act`. It may be refused only for being late.
    async fn ask(&self, request: &Request, act: &'static str) -> Result<Option<OrderInfo>> {
        let Some(answer) = self.actor.repeat(request, false).await? else { return Ok(None) };
        let is_late = if request.path.ends_with("cancel") {
            answer.is("unknown-order") && !request.how.has_any_age
        } else {
            answer.is("order-state") || answer.is("hold-expired")
        };
        ensure!(answer.is_ok() || is_late, "{request:?} gets {answer:?}");
        self.actor.count(if is_late { "refused: too late" } else { act });
        Ok(answer.order().inspect(|order| self.book.borrow_mut().shown(order.clone())))
    }

    /// Returns one seat of a party, by name or the last of its line, and then the rest. The oracle of units knows the part from the feed.
    async fn give_back(&self, order: &OrderInfo, any_age: bool, act: &'static str) -> Result<()> {
        let (actor, step, aged) = (&self.actor, way_back(order), |request: Request| if any_age { request.at_any_age() } else { request });
        if units(order) > 1 {
            let line = actor.any(&order.lines);
            let mut returned = ReturnLine::new(&*line.sku, 1);
            returned.seats = actor.shuffled(&line.seats).into_iter().take(actor.number(0..2)).map(|seat| seat.as_str().into()).collect();
            let request = actor.with_new_key(aged(change(&order.id, step, &json!({ "lines": [returned] }))), &order.id);
            self.book.borrow_mut().ask_return(&order.id, &[returned]);
            if let Some(left) = self.ask(&request, "a seat returned").await? {
                let seats = |order: &OrderInfo| order.lines.iter().map(|line| line.seats.len()).sum::<usize>();
                ensure!(seats(&left) + 1 == seats(order), "I5: one seat of {order:?} is returned, and {left:?} is left");
            }
        }
        if self.ask(&aged(actor.stepping(&order.id, step)), act).await?.is_none() && step == Step::Cancel {
            self.ask(&actor.stepping(&order.id, step).at_any_age(), act).await?;
        }
        Ok(())
    }
}
