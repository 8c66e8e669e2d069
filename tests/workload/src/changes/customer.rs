//! A customer has one order, and goes on with whichever order replaces it. In each turn its replacements, its payments and its return race
//! at different nodes. Some replacements of a paid order are pending exchanges, which she pays, releases or lets expire.

use anyhow::{Result, ensure};
use futures_util::FutureExt;
use futures_util::future::try_join_all;
use holdfast_client::api::{OrderInfo, OrderStatus};
use holdfast_client::oracle::Step;
use serde_json::{Value, json};

use super::Changes;
use super::wishes::Wish;
use crate::buyer::{change, units, way_back};
use crate::payments::{is_refunded, notice};
use crate::{Answer, Request};

impl Changes {
    pub(super) async fn come(&self) -> Result<()> {
        let (actor, mut current) = (&self.actor, None);
        while actor.turn(0..5).await {
            let veteran = (current.is_none() && actor.one_in(2)).then(|| self.veterans.borrow_mut().pop()).flatten();
            let is_forgotten = veteran.is_some() && actor.scale.forgets && !actor.scale.keeps_orders;
            current = match current.or(veteran) {
                Some(order) => self.race(&order, is_forgotten).await?,
                None => self.buy(actor.one_in(4)).await?,
            };
        }
        Ok(())
    }

    pub(super) async fn buy(&self, confirm: bool) -> Result<Option<OrderInfo>> {
        let (wish, key) = (self.first_wish(confirm).await?, self.new_key());
        let body = json!({ "buyer": key, "confirm": confirm });
        let order = self.place(&key, &wish, body, self.actor.driver.pick(&self.actor)).await?;
        Ok(order.inspect(|_| self.actor.count(wish.way)))
    }

    /// Returns the live order that the customer has afterwards.
    async fn race(&self, order: &OrderInfo, is_forgotten: bool) -> Result<Option<OrderInfo>> {
        let (actor, nodes) = (&self.actor, self.actor.shuffled(self.actor.driver.nodes()));
        let (node, pays) = (|number: usize| nodes[number % nodes.len()], actor.one_in(3));
        let replacements = (0..*actor.any(&[0, 1, 1, 1, 3, 3])).map(|number| self.replace(order, is_forgotten, node(number)).boxed_local());
        let payment = pays.then(|| self.pay(order, "card", node(1)).boxed_local());
        let back =
            actor.one_in(if order.status == OrderStatus::Held { 6 } else { 3 }).then(|| self.give_back(order, node(2)).boxed_local());
        let start = async |act| {
            actor.pause(0..u64::from(actor.one_in(3))).await;
            act.await
        };
        try_join_all(actor.shuffled(replacements.chain(payment).chain(back)).into_iter().map(start)).await?;
        if pays {
            self.pay(order, if actor.one_in(3) { "wallet" } else { "card" }, node(0)).await?;
        }
        let mut now = self.read(&order.id).await?;
        if let Some(next) = &now.replaced_by {
            if actor.one_in(3) {
                self.give_back(order, node(0)).await?;
            }
            now = self.read(next).await?;
        }
        Ok(matches!(now.status, OrderStatus::Held | OrderStatus::Confirmed).then_some(now))
    }

    async fn replace(&self, old: &OrderInfo, is_forgotten: bool, node: u64) -> Result<()> {
        let (actor, wish, key) = (&self.actor, self.next_wish(old).await?, self.new_key());
        let (is_paid, buyer) = (old.status == OrderStatus::Confirmed, if wish.is_transfer { &key } else { &old.buyer });
        let (any_age, restock) = (is_paid && (is_forgotten || actor.one_in(2)) && !actor.one_in(8), !is_paid || !actor.one_in(4));
        let waits = is_paid && !wish.is_house && !wish.is_transfer && actor.one_in(3);
        let mut body = json!({ "buyer": buyer, "confirm": is_paid && !waits, "if_held": !is_paid, "replaces": old.id, "any_age": any_age });
        if !waits {
            body["restock"] = restock.into();
        }
        if !actor.one_in(4) {
            body["if_units"] = units(old).into();
        }
        let Some(new) = self.place(&key, &wish, body, node).await? else { return Ok(()) };
        if waits {
            return self.decide(&new, node).await;
        }
        actor.prove(if is_paid { "a paid order replaced" } else { "a hold replaced" });
        let also = [(true, wish.way), (is_forgotten, "a forgotten order replaced"), (!restock, "replaced without restock")];
        also.into_iter().filter(|(is_so, _)| *is_so).for_each(|(_, what)| actor.count(what));
        Ok(())
    }

    /// Pays the surcharge of a pending exchange, releases it, or leaves it to expire.
    async fn decide(&self, pending: &OrderInfo, node: u64) -> Result<()> {
        let actor = &self.actor;
        actor.count(if pending.lines[0].seats.is_empty() { "a pending exchange" } else { "a pending exchange of seats" });
        actor.pause(0..2).await;
        match actor.number(0..4) {
            0 => Ok(()),
            1 => self.send(&change(&pending.id, Step::Release, &json!({}))).await.map(drop),
            _ => self.pay(pending, "card", node).await,
        }
    }

    /// Orders with the other fields in `body`, and sometimes asks again. The key is also the order's reference.
    async fn place(&self, key: &str, wish: &Wish, mut body: Value, node: u64) -> Result<Option<OrderInfo>> {
        let (actor, book) = (&self.actor, &self.theatre.book);
        (body["lines"], body["reference"], body["house"]) = (json!(wish.lines), key.into(), wish.is_house.into());
        let request = actor.with_new_key(Request::post("/v1/orders", &body), key);
        book.borrow_mut().ask(key, body["buyer"].as_str().unwrap_or_default(), &wish.lines);
        let Some(answer) = self.send(&request.clone().first_at(node)).await? else { return Ok(None) };
        // The book does not know the seats that a change brings with it, so it cannot judge the refusal of one.
        if answer.is_ok() || body["replaces"].is_null() && !wish.is_house {
            book.borrow_mut().answered(key, answer.for_oracle());
        }
        if answer.is_ok() && actor.one_in(3) {
            let again = self.send(&request).await?;
            ensure!(again.iter().all(Answer::is_ok), "I8: {request:?} has an order, and gets {again:?}");
            actor.count("a repeated key");
        }
        if answer.is("order-replaced") {
            actor.count("refused: another replacement was first");
        }
        Ok(answer.order())
    }

    /// From level 16 on, a reduced hold refuses a notice without `if_units`.
    async fn pay(&self, order: &OrderInfo, kind: &str, node: u64) -> Result<()> {
        let mut request = notice(&order.id, &format!("{kind}-of-{}", order.id)).first_at(node);
        if self.actor.one_in(2) {
            request = request.and("if_units", units(order));
        }
        if let Some(answer) = self.send(&request).await? {
            let refused = if is_refunded(&answer) { "a payment refunded" } else { "a late notice without a refund" };
            self.actor.count(if answer.is_ok() { "a payment" } else { refused });
        }
        Ok(())
    }

    /// Returns the order or one unit. All cancels of an order agree on `restock`, because the feed does not tell which one was applied.
    async fn give_back(&self, order: &OrderInfo, node: u64) -> Result<()> {
        let (actor, step, line) = (&self.actor, way_back(order), self.actor.any(&order.lines));
        let restock = step == Step::Release || line.from.is_some() || order.created_at.0 % 2 == 1;
        let mut request =
            change(&order.id, step, &if step == Step::Cancel { json!({ "any_age": true, "restock": restock }) } else { json!({}) });
        if actor.one_in(3) {
            request = actor.with_new_key(request.and("lines", json!([{ "sku": line.sku, "quantity": 1 }])), &self.new_key());
        }
        let first = request.clone().first_at(node);
        if let (Some(answer), _) = tokio::try_join!(self.send(&first), self.send(&request))?
            && answer.is_ok()
        {
            actor.count(if restock { "a return" } else { "a cancel without restock" });
        }
        Ok(())
    }

    async fn read(&self, id: &str) -> Result<OrderInfo> {
        let answer = self.send(&Request::get(format!("/v1/orders/{id}"))).await?;
        answer.as_ref().and_then(Answer::order).ok_or_else(|| anyhow::anyhow!("I6: the read of {id} gets {answer:?}"))
    }
}
