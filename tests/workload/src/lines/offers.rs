//! A winner changes her offer in two tabs at once, and then pays for it or gives it back. The oracle judges the changes in the feed.

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{LinePlace, NewLine, OrderInfo, OrderStatus};
use holdfast_client::oracle::Step;
use holdfast_client::oracle::inherited_deadlines;
use serde_json::json;

use super::Joiner;
use crate::buyer::change;
use crate::{Actor, Answer, Request};

const REFUSALS: [&str; 7] = ["in-line", "sold-out", "insufficient-stock", "seat-taken", "not-together", "order-state", "order-replaced"];

impl Joiner {
    /// Asks for any mix of `goods`, and mostly for some of `seats`. `asks` gets the idempotency key, buyer and lines of each request.
    pub(crate) async fn change_offer(
        &self,
        actor: &Actor,
        (goods, seats): (&[String], &[String]),
        asks: impl Fn(&str, &str, &[NewLine<'_>]),
    ) -> Result<()> {
        let Some(offer) = self.shown.place.order.as_ref().filter(|order| order.status == OrderStatus::Held) else { return Ok(()) };
        let (most, mut old) = (self.shown.place.quantity, offer.id.clone());
        for _ in 0..actor.number(0..=2_u8) {
            let tab = |_| {
                let units = if actor.one_in(4) { actor.number(1..=most + 1) } else { most };
                let (key, lines) = (format!("change-{}", actor.number(0..u64::MAX)), mix(actor, units, goods, seats));
                asks(&key, &offer.buyer, &lines);
                let body = json!({ "buyer": offer.buyer, "replaces": old, "if_held": true, "lines": lines });
                Request::post("/v1/orders", &body).keyed(&key).by(self.token.as_deref())
            };
            let requests: Vec<Request> = (0..actor.number(1..=2_u8)).map(tab).collect();
            let answers = try_join_all(requests.iter().map(|request| actor.insist_hastily(request))).await?;
            for answer in &answers {
                ensure!(answer.is_ok() || REFUSALS.iter().any(|problem| answer.is(problem)), "a change of {offer:?} gets {answer:?}");
                actor.count(if answer.is_ok() { "an offer changed" } else { "refused: a change of an offer" });
            }
            let mut changed = answers.iter().filter_map(Answer::order);
            if let Some(new) = changed.next() {
                let units: u32 = new.lines.iter().map(|line| line.quantity).sum();
                let deadlines = inherited_deadlines(offer.expires_at, new.created_at.0.saturating_sub(offer.created_at.0));
                ensure!(units <= most && new.node == 0 && deadlines.contains(&new.expires_at), "I7: {offer:?} has become {new:?}");
                ensure!(changed.next().is_none(), "I7: {old} is replaced twice");
                old = new.id;
            }
        }
        Ok(())
    }

    /// Like [`decide`](Self::decide), for an offer that may have been replaced. Begins with the order that the place has last shown, as an
    /// old checkout would.
    pub(crate) async fn decide_newest(&mut self, actor: &Actor) -> Result<Option<Answer>> {
        while let Some(id) = self.shown.place.order.as_ref().map(|order| order.id.clone()) {
            let answer = actor.insist(&change(&id, self.decision(), &json!({}))).await?;
            if answer.order().is_some_and(|order: OrderInfo| order.replaced_by.is_none()) {
                return Ok(Some(answer));
            }
            ensure!(self.decision() == Step::Release || answer.body.contains(r#""refund_required":true"#), "paying {id} gets {answer:?}");
            let newer = async || {
                let now: LinePlace = actor.get(&self.request("GET")).await?;
                let has_moved = now.place.index > self.shown.place.index && now.place.order.as_ref().is_none_or(|order| order.id != id);
                ensure!(has_moved, "I6: {now:?} stays with an order that gets {answer:?}");
                Ok(now)
            };
            self.shown = actor.eventually(newer).await?;
        }
        Ok(None)
    }
}

fn mix(actor: &Actor, units: u32, goods: &[String], seats: &[String]) -> Vec<NewLine<'static>> {
    let (first, mut seats) = (actor.number(1..=units), actor.shuffled(seats.iter().cloned()));
    if actor.one_in(3) {
        seats.clear();
    }
    let line = |(sku, quantity): (String, u32)| {
        let mut line = NewLine::new(sku, quantity);
        line.seats = (0..quantity).map_while(|_| seats.pop()).map(Into::into).collect();
        line
    };
    actor.shuffled(goods.iter().cloned()).into_iter().zip([first, units - first]).filter(|(_, quantity)| *quantity > 0).map(line).collect()
}
