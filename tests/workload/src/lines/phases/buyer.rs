//! A buyer of a sale with phases. A fan joins both lines in advance. A winner who pays repeats her join, and may leave and join again. A
//! loser may ask to stay.
//!
//! A late join would take a new place once its buyer has given her order back or left it, and nobody would decide on that place's offer. So
//! a buyer does neither after an unanswered join.

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{LinePlace, OrderStatus, PlaceStatus, TicketFate};
use serde_json::json;
use tokio::time::Instant;

use super::{FANS, PRESALE, PRESALE_LIMIT, Period, Terms};
use crate::lines::Joiner;
use crate::{Actor, Request};

#[derive(Debug)]
pub(super) struct Buyer {
    pub(super) name: String,
    /// The places as her joins showed them.
    pub(super) joins: Vec<(Period, LinePlace)>,
    /// Whether every attempt to join was answered.
    pub(super) is_settled: bool,
    /// The ids of her paid orders.
    pub(super) paid: Vec<String>,
    /// Her join of the presale's line, and that of the others. A late one thus asks for the same as a new one.
    requests: [Request; 2],
    quantity: u32,
    /// The units of all her joins so far.
    asked: u32,
    came_us: u64,
}

impl Buyer {
    /// Returns when she has the result of all her places.
    pub(super) async fn come(actor: &Actor, [presale, public, _]: &[Terms; 3], number: u32) -> Result<Self> {
        let (name, is_fan, quantity) = (public.line.buyer(number), number < FANS, actor.number(0..=PRESALE_LIMIT).max(1));
        actor.pause(if is_fan { 0..45 } else { 20..90 }).await;
        let token = actor.token(&name, is_fan.then_some(PRESALE)).filter(|_| number.is_multiple_of(2));
        let request = |terms: &Terms| {
            // The last buyer waits for the best, and so keeps the cancels back until the sale has opened.
            let (goods, best) = (&actor.any(&terms.goods).0, &terms.line.sku);
            let choices = match number % 4 {
                0 => vec![goods],
                1 => vec![goods, best],
                _ => vec![best],
            };
            Request::post(terms.line.path(), &json!({ "buyer": name, "quantity": quantity, "choices": choices })).by(token.as_deref())
        };
        let requests = [request(presale).and("presale", PRESALE), request(public).and("public", true).and("stay", actor.one_in(3))];
        let came_us = actor.recorder.now_us();
        let mut buyer = Self { name, joins: Vec::new(), is_settled: true, paid: Vec::new(), requests, quantity, asked: 0, came_us };
        if !is_fan && token.is_some() {
            let answer = actor.insist(buyer.request(presale)).await?;
            ensure!(answer.status == 403, "I23: a buyer who is not entitled joins the presale's line, and gets {answer:?}");
            actor.count("a buyer kept out of a presale's line");
        }
        let early = if is_fan { buyer.enter(actor, presale).await? } else { None };
        let late = buyer.enter(actor, public).await?;
        for (terms, joiner) in [(presale, early), (public, late)] {
            if let Some(joiner) = joiner {
                Box::pin(buyer.follow(actor, terms, joiner)).await?;
            }
        }
        Ok(buyer)
    }

    fn request(&self, terms: &Terms) -> &Request {
        &self.requests[usize::from(terms.period != Period::Presale)]
    }

    /// Asks for a new place. `None` if her limit or the end of the presale forbids it.
    pub(super) async fn enter(&mut self, actor: &Actor, terms: &Terms) -> Result<Option<Joiner>> {
        self.asked += self.quantity;
        self.join(actor, terms, self.request(terms).clone()).await
    }

    async fn join(&mut self, actor: &Actor, terms: &Terms, request: Request) -> Result<Option<Joiner>> {
        let began = Instant::now();
        let answer = loop {
            let answer = actor.insist(&request).await?;
            self.is_settled &= answer.is_first;
            if !answer.is("not-open") || actor.driver.is_overdue(began) {
                break answer;
            }
            actor.pause(2..6).await;
        };
        if answer.is("buyer-limit") && self.asked > terms.limit || answer.is("closed") && answer.stamp >= Some(terms.hours.end) {
            return Ok(None);
        }
        let shown: LinePlace = answer.expect(202).with_context(|| format!("{} joins in {:?}", self.name, terms.period))?;
        let is_right = answer.stamp >= Some(terms.joins_at) && shown.presale.as_deref() == terms.line.presale;
        ensure!(is_right, "I54: a join gets {answer:?} under {terms:?}");
        self.joins.push((terms.period, shown.clone()));
        Ok(Some(Joiner { shown, token: request.credential, is_settled: self.is_settled }))
    }

    async fn follow(&mut self, actor: &Actor, terms: &Terms, mut joiner: Joiner) -> Result<()> {
        if !self.buy(actor, terms, &mut joiner).await? || !self.is_settled || actor.one_in(2) {
            return Ok(());
        }
        let left: LinePlace = actor.get(&joiner.request("DELETE")).await?;
        ensure!(left.finished && left.place.status == PlaceStatus::Served, "I55: leaving a paid place gives {left:?}");
        let Some(mut next) = self.enter(actor, terms).await? else { return Ok(()) };
        ensure!(next.shown.place.rank > left.place.rank, "I55: {left:?} is followed by {next:?}");
        actor.count("a new place after paying");
        self.buy(actor, terms, &mut next).await.map(drop)
    }

    /// Waits for the result of a place. Returns whether she has paid for an offer.
    async fn buy(&mut self, actor: &Actor, terms: &Terms, joiner: &mut Joiner) -> Result<bool> {
        let (from, stays) = (joiner.shown.place.index, joiner.shown.stays);
        joiner.watch(actor, from, |_| {}).await?;
        if joiner.shown.place.status != PlaceStatus::Served {
            return self.lose(actor, terms, &joiner.shown, stays).await.map(|()| false);
        }
        if terms.period == Period::Presale {
            actor.prove("an offer in a presale");
        }
        joiner.is_settled = self.is_settled;
        let decided = joiner.decide(actor).await?.and_then(|answer| answer.order()).context("I6: a served place shows no order")?;
        if decided.status != OrderStatus::Confirmed {
            return Ok(false);
        }
        self.paid.push(decided.id);
        // A join is a repeated one only while the cluster remembers the order.
        let mut again = self.request(terms).clone();
        again.how.keyed_us = Some(self.came_us);
        let repeated = actor.repeat(&again, false).await?;
        self.is_settled &= repeated.as_ref().is_some_and(|answer| answer.is_first);
        if let Some(answer) = repeated {
            let is_same = answer.expect::<LinePlace>(202).is_ok_and(|shown| shown.place.id == joiner.shown.place.id);
            ensure!(is_same, "I55: the repeated join of {joiner:?} gets {answer:?}");
            actor.count("a repeated join after paying");
        }
        Ok(true)
    }

    /// `stays` is what her join has shown.
    async fn lose(&mut self, actor: &Actor, terms: &Terms, lost: &LinePlace, stays: bool) -> Result<()> {
        if lost.place.status == PlaceStatus::OverLimit {
            ensure!(self.asked > terms.limit, "I11: {lost:?} is within her limit");
            actor.count("a place over the limit");
            return Ok(());
        }
        let may_lapse = terms.period == Period::Public && !stays;
        let has_lapsed = lost.fate == Some(TicketFate::Lapsed);
        ensure!(lost.place.status == PlaceStatus::Waiting || has_lapsed && may_lapse, "I54: a place has ended without an order: {lost:?}");
        if may_lapse
            && actor.one_in(3)
            && let Some(back) = self.join(actor, terms, self.request(terms).clone().and("stay", true)).await?
        {
            let is_back = back.shown.stays && back.shown.place.status == PlaceStatus::Waiting && back.shown.place.id == lost.place.id;
            ensure!(is_back, "I54: {lost:?} asks to stay, and becomes {back:?}");
            actor.count(if has_lapsed { "a lapsed place taken up again" } else { "a waiting buyer asked to stay" });
        }
        Ok(())
    }
}
