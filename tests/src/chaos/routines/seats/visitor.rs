//! A visitor orders seats in every way, and takes each order through a life of its own. Each order has a new buyer.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use holdfast_client::api::{NewLine, OrderInfo, OrderStatus, ProblemKind, ProblemType, ReturnLine};
use holdfast_client::oracle::{Asked, Heard, Line, Step};
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{random_range, random_ratio};
use serde_json::json;
use tokio::time::{Instant, sleep, timeout};

use super::venues::{VENUES, Venue};
use super::{Theatre, api};
use crate::chaos::limits::{BETWEEN_VISITS_MS, KEPT_BY_VISITOR, KEY_USED_FOR, LARGEST_PARTY, SEAT_HOLD_MS};
use crate::chaos::routines::forgotten_ms;
use crate::http::Call;

/// The beginning of the names of these buyers.
pub(in crate::chaos) const VISITOR: &str = "visitor-";

pub(super) async fn come(theatre: &Theatre<'_>, number: u32) -> Result<()> {
    let (mut kept, mut old, mut turn) = (VecDeque::new(), None, 0);
    while theatre.routines.next_turn(BETWEEN_VISITS_MS).await {
        turn += 1;
        let sold = theatre.visit(&VENUES[random_range(0..VENUES.len())], &format!("{VISITOR}{number}-{turn}")).await?;
        let now_ms = theatre.routines.now_ms().await?;
        match sold {
            // One order is kept until the cluster has forgotten it.
            Some(order) if old.is_none() => old = Some((forgotten_ms(now_ms), order)),
            sold => kept.extend(sold),
        }
        if let Some((_, order)) = old.take_if(|(due_ms, _)| *due_ms <= now_ms) {
            theatre.return_one(&order, "cancel", "old", "an old cancel of a part").await?;
            theatre.step(&order, Step::Cancel, OrderStatus::Cancelled, "an old cancel").await;
        }
        if (kept.len() > KEPT_BY_VISITOR || random_ratio(1, 4))
            && let Some(order) = kept.pop_front()
        {
            theatre.return_one(&order, "cancel", "sold", "a partial cancel").await?;
            theatre.step(&order, Step::Cancel, OrderStatus::Cancelled, "a cancel").await;
        }
    }
    Ok(())
}

impl Theatre<'_> {
    /// Returns the order if it is confirmed, and no part of it was returned.
    async fn visit(&self, venue: &Venue<'_>, key: &str) -> Result<Option<OrderInfo>> {
        let (lines, way) = self.wish(venue).await?;
        let Some(order) = self.place(key, &lines, way).await? else { return Ok(None) };
        if order.status != OrderStatus::Held {
            return Ok((order.status == OrderStatus::Confirmed).then_some(order));
        }
        match random_range(0..4) {
            0 => {
                self.return_one(&order, "release", "held", "a partial release").await?;
                self.step(&order, Step::Release, OrderStatus::Released, "a hold released").await;
                return Ok(None);
            }
            1 => {
                sleep(Duration::from_millis(SEAT_HOLD_MS + random_range(0..SEAT_HOLD_MS))).await;
                let read = Asked::Read { order: self.routines.crowd.recorder.name(&order.id) };
                let heard = self.ask(read, &Call::get(format!("/v1/orders/{}", order.id)), Instant::now()).await;
                if matches!(heard, Some((Heard::Order { status: OrderStatus::Expired, .. }, _))) {
                    self.count("a hold expired");
                    return Ok(self.step(&order, Step::Confirm, OrderStatus::Confirmed, "a late confirm").await.then_some(order));
                }
            }
            _ => {}
        }
        Ok(self.step(&order, Step::Confirm, OrderStatus::Confirmed, "a hold confirmed").await.then_some(order))
    }

    /// The lines of one party, and the name of this way to order.
    async fn wish<'v>(&self, venue: &Venue<'v>) -> Result<(Vec<NewLine<'v>>, &'static str)> {
        let size = random_range(1..=LARGEST_PARTY);
        let mut lines = match venue.goods {
            [adult, child] if size > 1 => vec![NewLine::new(*adult, 1), NewLine::new(*child, size - 1)],
            goods => vec![NewLine::new(goods.first().copied().unwrap_or(venue.sku), size)],
        };
        let mut journey = String::new();
        if !venue.stops.is_empty() && random_ratio(7, 8) {
            let from = random_range(0..venue.stops.len() - 1);
            let [from, to] = [from, random_range(from + 1..venue.stops.len())].map(|stop| venue.stops[stop]);
            (lines[0].from, lines[0].to, journey) = (Some(from.into()), Some(to.into()), format!("&from={from}&to={to}"));
            let path = format!("/v1/skus/{}/availability?consistency=linearizable{journey}", venue.sku);
            let availability = serde_json::from_value(self.routines.insist(api, &Call::get(path)).await?.expect(200)?)?;
            self.note(|book| book.counted(availability));
        }
        let [in_hall, on_train] = match random_range(0..6) {
            0 => {
                for line in &mut lines {
                    line.apart = true;
                }
                ["best available or apart", "best available or apart, on a train"]
            }
            1 | 2 => {
                let map = self.look(venue.sku, &journey).await?.filter(|_| random_ratio(3, 4)).unwrap_or_default();
                let mut seats: Vec<(usize, String)> = venue.seats().into_iter().enumerate().collect();
                seats.shuffle(&mut rand::rng());
                seats.sort_by_key(|(number, _)| !map.free.contains(*number));
                let mut seats = seats.into_iter().map(|(_, name)| name.into());
                for line in &mut lines {
                    line.seats = seats.by_ref().take(line.quantity as usize).collect();
                }
                ["chosen seats", "chosen seats, on a train"]
            }
            _ => ["best available", "best available, on a train"],
        };
        Ok((lines, if venue.stops.is_empty() { in_hall } else { on_train }))
    }

    /// Places an order, and sometimes asks for it again.
    async fn place(&self, key: &str, lines: &[NewLine<'_>], way: &'static str) -> Result<Option<OrderInfo>> {
        let (recorder, confirm, since) = (&self.routines.crowd.recorder, random_ratio(1, 4), Instant::now());
        let units: Vec<Line> = lines.iter().map(|line| Line { sku: recorder.name(&line.sku), units: line.quantity }).collect();
        let name = recorder.name(key);
        let asked = Asked::Order { key: name, body: recorder.book().history.body(name, &units, confirm), apply_before: None };
        self.note(|book| book.ask(key, key, lines));
        let call = Call::post("/v1/orders", &json!({ "buyer": key, "lines": lines, "confirm": confirm })).header("idempotency-key", key);
        let Some((heard, answer)) = self.ask(asked, &call, since).await else { return Ok(None) };
        self.count(match heard.problem() {
            None => way,
            Some(ProblemKind::SeatTaken) => "refused: seat-taken",
            Some(ProblemKind::NotTogether) => "refused: not-together",
            Some(ProblemKind::Released(ProblemType::SoldOut | ProblemType::InsufficientStock)) => "refused: too few seats",
            Some(_) => bail!("{call:?} gets {answer:?}"),
        });
        if answer.status >= 300 {
            return Ok(None);
        }
        if random_ratio(1, 3) && self.ask(asked, &call, since).await.is_some() {
            self.count("a repeated key");
        }
        Ok(Some(serde_json::from_slice(&answer.body)?))
    }

    /// Returns whether the order got the status `to`. Then it counts as this act.
    async fn step(&self, order: &OrderInfo, step: Step, to: OrderStatus, act: &'static str) -> bool {
        let (word, body) = match step {
            Step::Confirm => ("confirm", json!({})),
            Step::Release => ("release", json!({})),
            Step::Cancel => ("cancel", json!({ "any_age": true })),
            Step::Extend => ("extend", json!({})),
        };
        let asked = Asked::Step { order: self.routines.crowd.recorder.name(&order.id), step };
        let heard = self.ask(asked, &Call::post(format!("/v1/orders/{}/{word}", order.id), &body), Instant::now()).await;
        let is_done = matches!(heard, Some((Heard::Order { status, .. }, _)) if status == to);
        if is_done {
            self.count(act);
        } else if matches!(heard, Some((Heard::Refused { problem: ProblemType::HoldExpired, .. }, _))) {
            self.count("refused: a late confirm");
        }
        is_done
    }

    /// Returns one seat of a party, by name or the last of its line. The oracle of units knows it from the feed alone.
    async fn return_one(&self, order: &OrderInfo, word: &str, key: &str, act: &'static str) -> Result<()> {
        let is_party = order.lines.iter().map(|line| line.quantity).sum::<u32>() > 1;
        let Some(line) = order.lines.choose(&mut rand::rng()).filter(|_| is_party) else { return Ok(()) };
        let mut returned = ReturnLine::new(&*line.sku, 1);
        returned.seats =
            line.seats.choose(&mut rand::rng()).filter(|_| rand::random()).map(|seat| seat.as_str().into()).into_iter().collect();
        let mut body = json!({ "lines": [returned] });
        if word == "cancel" {
            body["any_age"] = true.into();
        }
        self.note(|book| book.ask_return(&order.id, &[returned]));
        let call = Call::post(format!("/v1/orders/{}/{word}", order.id), &body).header("idempotency-key", format!("{}-{key}", order.id));
        let Ok(Ok(answer)) = timeout(KEY_USED_FOR, self.routines.insist(api, &call)).await else { return Ok(()) };
        let has_expired = word == "release" && matches!(answer.problem().as_deref(), Some("order-state" | "hold-expired"));
        ensure!(answer.status == 200 || has_expired, "{call:?} gets {answer:?}");
        if answer.status == 200 {
            let left: OrderInfo = serde_json::from_slice(&answer.body)?;
            let seats = |order: &OrderInfo| order.lines.iter().map(|line| line.seats.len()).sum::<usize>();
            ensure!(seats(&left) + 1 == seats(order), "I5: one seat of {order:?} is returned, and {left:?} is left");
            self.note(|book| book.shown(left));
            self.count(act);
        }
        Ok(())
    }
}
