//! What one buyer and her shop do. Any request may be refused or stay without an answer, because the judge goes by the feed. Only the
//! notice of a payment must get a verdict.

use std::cell::RefCell;
use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{LineInfo, OrderInfo, OrderStatus, paths};
use holdfast_client::oracle::Step;
use serde_json::{Value, from_value, json};
use tokio::time::sleep;

use super::account::{Account, GOODS, Payment, Quote, Returns, priced, worth};
use crate::buyer::{change, units, way_back};
use crate::limits::KEY_USED_FOR;
use crate::payments::notice;
use crate::{Actor, Answer, Request};

/// How often she pays for a hold whose payments are refused.
const CHECKOUTS: u32 = 3;
const MOST_FEE: u64 = 200;

pub(super) struct Customer<'a> {
    actor: &'a Actor,
    gig: &'a RefCell<String>,
    account: RefCell<Account>,
    began_us: u64,
}

impl<'a> Customer<'a> {
    pub(super) fn new(actor: &'a Actor, gig: &'a RefCell<String>, account: Account) -> Self {
        Self { actor, gig, account: account.into(), began_us: actor.recorder.now_us() }
    }

    /// Places her first order. If that is confirmed at once, the notice of its payment comes later.
    pub(super) async fn buy(&self, confirm: bool) -> Result<()> {
        let lines = self.basket();
        let quote = Quote::of(&lines, self.fee(), confirm);
        let Some(order) = self.place(quote, json!({ "lines": lines, "confirm": confirm })).await? else { return Ok(()) };
        self.account.borrow_mut().first = Some(order.id.clone());
        if confirm { self.charge(&order, true) } else { Box::pin(self.check_out(order)).await }
    }

    /// Returns and exchanges, with notices between them, and perhaps a cancel.
    pub(super) async fn live_on(self) -> Result<Account> {
        let actor = self.actor;
        for left in (0..actor.number(2..=6_u32)).rev() {
            if !actor.turn(0..2).await {
                break;
            }
            let Some(form) = self.newest().await? else { break };
            let act = async {
                match actor.number(0..6_u32) {
                    // The node is behind.
                    _ if form.status == OrderStatus::Held => Ok(()),
                    0..3 if left == 0 => self.cancel(&form).await,
                    0 | 1 => self.give_back(&form).await.map(drop),
                    2 | 3 => Box::pin(self.exchange_at_once(&form)).await,
                    _ => Box::pin(self.exchange_when_paid(&form)).await,
                }
            };
            tokio::try_join!(Box::pin(act), self.notify(|_| actor.one_in(3)))?;
        }
        self.leave().await
    }

    /// Sends every notice that is still to come, and repeats some.
    pub(super) async fn leave(self) -> Result<Account> {
        self.notify(|payment| !payment.is_noticed || self.actor.one_in(3)).await?;
        let took = Duration::from_micros(self.actor.recorder.now_us() - self.began_us);
        let mut account = self.account.into_inner();
        account.may_be_forgotten |= self.actor.scale.forgets && took > KEY_USED_FOR;
        Ok(account)
    }

    /// Pays for her hold. It may lose a unit before the notice or at the same time, and the money may leave again.
    async fn check_out(&self, mut held: OrderInfo) -> Result<()> {
        let actor = self.actor;
        for _ in 0..CHECKOUTS {
            let (quote, way) = (Quote::of(&held.lines, self.fee(), false), actor.number(0..8_u32));
            self.account.borrow_mut().quotes.insert(held.reference.clone().unwrap_or_default(), quote);
            let is_reduced = way == 0 && self.give_back(&held).await?;
            self.charge(&held, !is_reduced)?;
            let disputes = way > 5 && self.account.borrow().returns == Returns::Disputed;
            let beside = async {
                match way {
                    1 | 2 => self.give_back(&held).await.map(drop),
                    _ if disputes => self.cancel(&held).await,
                    _ => Ok(()),
                }
            };
            tokio::try_join!(beside, self.notify(|payment| !payment.is_noticed))?;
            if disputes || self.account.borrow().payments.iter().any(|payment| payment.is_accepted) {
                break;
            }
            held = self.read(&held.id).await?;
            if held.status != OrderStatus::Held {
                break;
            }
        }
        Ok(())
    }

    /// The notice of its surcharge comes later. The help desk may take a unit back at the same time.
    async fn exchange_at_once(&self, form: &OrderInfo) -> Result<()> {
        let desk = async { if self.actor.one_in(4) { self.give_back(form).await } else { Ok(false) } };
        let (new, _) = tokio::try_join!(self.exchange(form, false), desk)?;
        new.map_or(Ok(()), |new| self.charge_surcharge(&new))
    }

    /// Her surcharge races with a release, a return or a cancel, comes after the hold's end, or never.
    async fn exchange_when_paid(&self, form: &OrderInfo) -> Result<()> {
        let Some(held) = self.exchange(form, true).await? else { return Ok(()) };
        let (actor, way) = (self.actor, self.actor.number(0..7_u32));
        let beside = async {
            match way {
                0 => self.send(&change(&held.id, Step::Release, &json!({}))).await.map(drop),
                1 => self.give_back(form).await.map(drop),
                2 => self.cancel(form).await,
                _ => Ok(()),
            }
        };
        let pay = async {
            if way == 3 {
                sleep(Duration::from_millis(actor.scale.ticket_hold_ms)).await;
            }
            if matches!(way, 0 | 3) && actor.one_in(2) {
                return Ok(());
            }
            self.charge(&held, true)?;
            self.notify(|payment| payment.order == held.id).await
        };
        tokio::try_join!(beside, pay).map(drop)
    }

    /// Asks for another basket with its value, or for one unit less without a value. A pending exchange always costs something.
    async fn exchange(&self, form: &OrderInfo, waits: bool) -> Result<Option<OrderInfo>> {
        let (actor, mut basis) = (self.actor, self.account.borrow().quote(form)?.basis.clone());
        let (before, mut lines) = (worth(&form.lines, &basis), form.lines.clone());
        let mut body = json!({ "replaces": form.id, "if_units": units(form), "any_age": true, "confirm": !waits });
        if lines[0].quantity > 1 && actor.one_in(4) {
            lines[0].quantity -= 1;
        } else {
            lines = self.basket();
            basis.clone_from(&lines);
            body["value"] = json!(priced(&lines));
        }
        body["lines"] = json!(lines);
        if waits {
            body["hold_ttl_ms"] = actor.scale.ticket_hold_ms.into();
        }
        let fee = self.fee() + u64::from(waits);
        let due = worth(&lines, &basis).saturating_sub(before) + fee;
        self.place(Quote { basis, due, fee, is_announced: !waits && due > 0 && actor.one_in(2) }, body).await
    }

    /// Releases or cancels one unit, unless it is the last. Returns whether that has succeeded.
    async fn give_back(&self, order: &OrderInfo) -> Result<bool> {
        if units(order) < 2 {
            return Ok(false);
        }
        let (step, unit) = (way_back(order), LineInfo::new(self.actor.any(&order.lines).sku.clone(), 1));
        let request = if step == Step::Cancel { self.cancelling(order) } else { change(&order.id, step, &json!({})) };
        let request = self.actor.with_new_key(request.and("lines", json!([unit])), &self.new_key());
        Ok(self.send(&request).await?.is_some_and(|answer| answer.is_ok()))
    }

    async fn cancel(&self, order: &OrderInfo) -> Result<()> {
        self.send(&self.cancelling(order)).await.map(drop)
    }

    fn cancelling(&self, order: &OrderInfo) -> Request {
        let account = self.account.borrow();
        let body = json!({ "any_age": true, "settled": account.returns != Returns::Due, "payment": account.disputed() });
        change(&order.id, Step::Cancel, &body)
    }

    /// Takes what the order costs, sometimes in two tabs. The notices have amounts if it `states` them.
    fn charge(&self, order: &OrderInfo, states: bool) -> Result<()> {
        let mut account = self.account.borrow_mut();
        let paid = account.quote(order)?.paid(order.replaces.is_some());
        let tabs = 1 + u32::from(account.returns != Returns::Disputed && self.actor.one_in(4));
        for _ in 0..tabs {
            let (id, sent) = (format!("pay-{}-of-{}", account.payments.len(), order.id), states.then(|| paid.clone()));
            account.payments.push(Payment { id, order: order.id.clone(), amount: paid.amount, paid: sent, ..Payment::default() });
        }
        Ok(())
    }

    /// Charges for an exchange that has taken place, once.
    fn charge_surcharge(&self, order: &OrderInfo) -> Result<()> {
        let is_due = order.replaces.is_some() && self.account.borrow().quote(order)?.due > 0 && !self.account.borrow().is_charged(order);
        if is_due { self.charge(order, true) } else { Ok(()) }
    }

    async fn notify(&self, is_sent: impl Fn(&Payment) -> bool) -> Result<()> {
        let payments = self.account.borrow().payments.clone();
        let send = async |(at, payment): (usize, Payment)| {
            self.actor.pause(0..u64::from(self.actor.one_in(2))).await;
            let answer = self.send(&notice(&payment.order, &payment.id).and("paid", json!(payment.paid))).await?;
            let has_verdict = |answer: &Answer| answer.is_ok() || answer.body.contains("\"refund_required\":");
            ensure!(answer.as_ref().is_some_and(has_verdict), "I56: {payment:?} gets no verdict: {answer:?}");
            let noted = &mut self.account.borrow_mut().payments[at];
            noted.is_noticed = true;
            noted.is_accepted |= answer.as_ref().is_some_and(Answer::is_ok);
            Ok(())
        };
        try_join_all(payments.into_iter().enumerate().filter(|(_, payment)| is_sent(payment)).map(send)).await.map(drop)
    }

    /// The last order of her chain, unless that has ended. An exchange whose answer was lost is charged for now.
    async fn newest(&self) -> Result<Option<OrderInfo>> {
        let mut next = self.account.borrow().first.clone();
        while let Some(id) = next {
            let order = self.read(&id).await?;
            self.charge_surcharge(&order)?;
            if matches!(order.status, OrderStatus::Held | OrderStatus::Confirmed) {
                return Ok(Some(order));
            }
            next = order.replaced_by;
        }
        Ok(None)
    }

    async fn read(&self, id: &str) -> Result<OrderInfo> {
        self.actor.get(&Request::get(paths::fill(paths::ORDER, id))).await
    }

    /// Orders with the other fields in `body`. The key is also the order's reference.
    async fn place(&self, quote: Quote, mut body: Value) -> Result<Option<OrderInfo>> {
        let key = self.new_key();
        (body["buyer"], body["reference"]) = (json!(self.account.borrow().buyer), json!(key));
        if quote.is_announced {
            body["paid"] = json!(quote.paid(body["replaces"].is_string()));
        }
        self.account.borrow_mut().quotes.insert(key.clone(), quote);
        let answer = self.send(&self.actor.with_new_key(Request::post(paths::ORDERS, &body), &key)).await?;
        ensure!(!answer.as_ref().is_some_and(|answer| answer.is("malformed")), "I17: {body} gets {answer:?}");
        Ok(answer.and_then(|answer| answer.order()))
    }

    /// Notes the record in the answer. `None` if the outcome stays unknown.
    async fn send(&self, request: &Request) -> Result<Option<Answer>> {
        let Some(answer) = self.actor.repeat_hastily(request).await? else { return Ok(None) };
        ensure!(answer.status != 500, "{request:?} gets {answer:?}");
        let record = answer.expect::<Value>(answer.status)?["refund"].take();
        if !record.is_null() {
            self.account.borrow_mut().shown.push(from_value(record)?);
            self.actor.prove("a response with a record");
        }
        Ok(Some(answer))
    }

    fn basket(&self) -> Vec<LineInfo> {
        let actor = self.actor;
        let goods = actor.shuffled(GOODS).into_iter().take(actor.number(1..=2_usize)).map(|(sku, _)| sku.to_owned());
        let skus = goods.chain(actor.one_in(3).then(|| self.gig.borrow().clone()));
        skus.map(|sku| LineInfo::new(sku, actor.number(1..=3_u32))).collect()
    }

    fn fee(&self) -> u64 {
        if self.actor.one_in(2) { self.actor.number(1..=MOST_FEE) } else { 0 }
    }

    fn new_key(&self) -> String {
        let mut account = self.account.borrow_mut();
        account.keys += 1;
        format!("{}-{}", account.buyer, account.keys)
    }
}
