//! What a shop that states no amounts does with one buyer's chain of orders. It decides by the cluster's answers alone, except where the
//! manual says that Holdfast cannot know.

use std::cell::{Cell, RefCell};

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{LineInfo, OrderInfo, OrderStatus};
use holdfast_client::oracle::Step;
use serde_json::{Value, json};

use super::account::{Account, Payment, Standing};
use super::{EARLY, MOST_UNITS, PRESALE, SIZES, price};
use crate::buyer::{change, units};
use crate::payments::notice;
use crate::{Actor, Answer, Request};

#[derive(Debug)]
pub(super) struct Customer {
    pub(super) buyer: String,
    sale: &'static str,
    /// Her orders, oldest first.
    chain: RefCell<Vec<String>>,
    account: RefCell<Account>,
    keys: Cell<u32>,
    has_given_back: Cell<bool>,
    is_cancelled: Cell<bool>,
    /// Whether a request without an answer may still take effect. Her balance then proves nothing.
    is_in_doubt: Cell<bool>,
}

impl Customer {
    pub(super) fn with(buyer: String, sale: &'static str, order: &str) -> Self {
        let (account, keys, has_given_back, is_cancelled, is_in_doubt) = Default::default();
        Self { buyer, sale, chain: vec![order.to_owned()].into(), account, keys, has_given_back, is_cancelled, is_in_doubt }
    }

    /// A buyer with a hold. None if she got none.
    pub(super) async fn buy(actor: &Actor, buyer: String, sale: &'static str) -> Result<Option<Self>> {
        let customer = Self::with(buyer, sale, "");
        let held = customer.place(actor, json!({})).await?;
        Ok(held.map(|held| Self { chain: vec![held.id].into(), ..customer }))
    }

    pub(super) fn is_settled(&self) -> bool {
        !self.is_in_doubt.get()
    }

    pub(super) fn balance(&self) -> u64 {
        self.account.borrow().balance()
    }

    pub(super) fn payments(&self) -> Vec<Payment> {
        self.account.borrow().0.clone()
    }

    pub(super) fn is_cancelled(&self) -> bool {
        self.is_cancelled.get()
    }

    pub(super) fn first_order(&self) -> String {
        self.chain.borrow()[0].clone()
    }

    pub(super) fn newest_if_only_exchanged(&self) -> Option<String> {
        (!self.has_given_back.get() && !self.is_cancelled.get()).then(|| self.newest())
    }

    fn newest(&self) -> String {
        self.chain.borrow().last().cloned().unwrap_or_default()
    }

    /// Pays for her hold. Sometimes she changes her cart before the notice comes, and pays again for the new one.
    pub(super) async fn pay_for_hold(&self, actor: &Actor) -> Result<()> {
        let mut held = self.read(actor, &self.newest(), 0).await?;
        loop {
            self.charge(actor, &held.id, price(&held.lines));
            let edit = async { if actor.one_in(3) { self.replace(actor, &held, false).await } else { Ok(None) } };
            let (edited, ()) = tokio::try_join!(edit, self.notify_all(actor))?;
            let Some(edited) = edited else { return Ok(()) };
            held = edited;
        }
    }

    /// Changes and returns, with notices between them. In the end every notice has come.
    pub(super) async fn live_on(&self, actor: &Actor) -> Result<()> {
        for _ in 0..actor.number(1..=4) {
            if !self.is_settled() || !actor.turn(0..2).await {
                break;
            }
            tokio::try_join!(self.change(actor), self.notify_some(actor))?;
        }
        let cancel = async { if actor.one_in(3) && self.is_settled() { self.cancel(actor).await } else { Ok(()) } };
        tokio::try_join!(cancel, self.notify_all(actor))?;
        self.notify_some(actor).await
    }

    /// Opens a form for other goods. The help desk may refund a unit before she sends it, or at the same time.
    pub(super) async fn change(&self, actor: &Actor) -> Result<()> {
        let form = self.read(actor, &self.newest(), 0).await?;
        let mut owed = if actor.one_in(5) { self.take_back_unit(actor, &form).await? } else { 0 };
        let desk = async { if actor.one_in(5) { self.take_back_unit(actor, &form).await } else { Ok(0) } };
        let (new, refund) = tokio::try_join!(self.replace(actor, &form, true), desk)?;
        owed += refund;
        if let Some(new) = new {
            let (before, after) = (price(&form.lines), price(&new.lines));
            self.charge(actor, &new.id, after.saturating_sub(before));
            self.has_given_back.set(self.has_given_back.get() || units(&new) < units(&form));
            owed += before.saturating_sub(after);
            actor.prove("a paid order changed, and its difference settled");
        }
        owed = self.account.borrow_mut().refund_part(owed);
        if owed > 0 {
            self.notify_all(actor).await?;
            owed = self.account.borrow_mut().refund_part(owed);
        }
        ensure!(owed == 0 || !self.is_settled(), "I42: the payments do not cover a refund of {owed}: {self:?}");
        Ok(())
    }

    /// Sometimes she pays in two tabs.
    fn charge(&self, actor: &Actor, order: &str, amount: u64) {
        let times = if amount == 0 { 0 } else { 1 + u32::from(actor.one_in(4)) };
        (0..times).for_each(|_| self.account.borrow_mut().charge(order, amount));
    }

    async fn replace(&self, actor: &Actor, form: &OrderInfo, is_paid: bool) -> Result<Option<OrderInfo>> {
        let body = json!({ "replaces": form.id, "if_units": units(form), "confirm": is_paid, "if_held": !is_paid, "any_age": is_paid });
        let new = self.place(actor, body).await?;
        self.chain.borrow_mut().extend(new.iter().map(|new| new.id.clone()));
        Ok(new)
    }

    async fn place(&self, actor: &Actor, mut body: Value) -> Result<Option<OrderInfo>> {
        let line = LineInfo::new(format!("{}{}", self.sale, actor.any(&SIZES).0), actor.number(1..=MOST_UNITS));
        (body["buyer"], body["lines"], body["presale"]) =
            (json!(self.buyer), json!([line]), json!((self.sale == EARLY).then_some(PRESALE)));
        let answer = self.send_once(actor, Request::post("/v1/orders", &body)).await?;
        if answer.as_ref().is_some_and(|answer| answer.is("order-stale")) {
            actor.count("a stale form refused");
        }
        Ok(answer.and_then(|answer| answer.order()))
    }

    /// Returns the price to refund. The last unit stays.
    async fn take_back_unit(&self, actor: &Actor, form: &OrderInfo) -> Result<u64> {
        let unit = [LineInfo::new(form.lines[0].sku.clone(), 1)];
        if units(form) < MOST_UNITS {
            return Ok(0);
        }
        let answer = self.send_once(actor, change(&form.id, Step::Cancel, &json!({ "lines": unit, "any_age": true }))).await?;
        Ok(if answer.is_some_and(|answer| answer.is_ok()) { price(&unit) } else { 0 })
    }

    /// Sends a request under a new key.
    async fn send_once(&self, actor: &Actor, request: Request) -> Result<Option<Answer>> {
        let key = format!("{}-{}", self.buyer, self.keys.replace(self.keys.get() + 1));
        let answer = actor.repeat(&actor.with_new_key(request, &key), false).await?;
        self.is_in_doubt.set(self.is_in_doubt.get() || !answer.as_ref().is_some_and(|answer| answer.is_ok() || answer.is_first));
        Ok(answer)
    }

    /// Cancels her order, and refunds the payments that its chain shows afterwards.
    async fn cancel(&self, actor: &Actor) -> Result<()> {
        let cancelled: OrderInfo = actor.get(&change(&self.newest(), Step::Cancel, &json!({ "any_age": true }))).await?;
        self.is_cancelled.set(true);
        let mut next = Some(cancelled.id);
        while let Some(id) = next {
            let order = self.read(actor, &id, cancelled.index).await?;
            for payment in self.account.borrow_mut().0.iter_mut().filter(|payment| payment.order == id) {
                let is_in_own_records = payment.standing == Standing::KeptByShop || order.erased && payment.is_kept();
                if is_in_own_records || order.payment.as_ref() == Some(&payment.id) {
                    payment.refund();
                }
            }
            next = order.replaces;
        }
        actor.count("a chain cancelled and refunded");
        Ok(())
    }

    async fn notify_all(&self, actor: &Actor) -> Result<()> {
        let unnoticed = self.account.borrow().unnoticed();
        try_join_all(unnoticed.into_iter().map(|at| self.notify(actor, at))).await.map(drop)
    }

    /// Some first notices come, and some are repeated.
    async fn notify_some(&self, actor: &Actor) -> Result<()> {
        let payments = self.account.borrow().0.len();
        try_join_all((0..payments).filter(|_| actor.one_in(2)).map(|at| self.notify(actor, at))).await.map(drop)
    }

    /// A first notice goes to the order of its checkout. The repeated notice of a payment that Holdfast has goes to any order of the chain.
    async fn notify(&self, actor: &Actor, at: usize) -> Result<()> {
        actor.pause(0..u64::from(actor.one_in(3))).await;
        let payment = self.account.borrow().0[at].clone();
        let to = if payment.standing == Standing::Kept { actor.any(&self.chain.borrow()).clone() } else { payment.order.clone() };
        if payment.standing == Standing::Kept && to != payment.order && self.read(actor, &payment.order, 0).await?.erased {
            return Ok(());
        }
        let answer = actor.insist(&notice(&to, &payment.id)).await?;
        let told: Value = serde_json::from_str(&answer.body)?;
        ensure!(answer.is_ok() || told["refund_required"].is_boolean(), "I42: {payment:?} gets no verdict at {to}: {answer:?}");
        let standing = match payment.standing {
            Standing::Kept => {
                ensure!(told["refund_required"] != true, "I42: {payment:?} is known, and {to} calls for its refund: {self:?}");
                actor.count(if to == payment.order { "a repeated notice" } else { "a notice to another order of the chain" });
                return Ok(());
            }
            _ if told["refund_required"] == true => Standing::Refunded,
            Standing::Unnoticed => self.first_standing(actor, at, told["index"].as_u64().unwrap_or_default()).await?,
            _ => return Ok(()),
        };
        let payment = &mut self.account.borrow_mut().0[at];
        if standing == Standing::Refunded {
            payment.refund();
            actor.count("a payment refunded");
        }
        payment.standing = standing;
        Ok(())
    }

    /// Reads whether the order has kept a payment that needs no refund. If not, Holdfast could not know, and the shop's records decide.
    async fn first_standing(&self, actor: &Actor, at: usize, index: u64) -> Result<Standing> {
        let payment = self.account.borrow().0[at].clone();
        let order = self.read(actor, &payment.order, index).await?;
        if order.payment.as_ref() == Some(&payment.id) {
            return Ok(Standing::Kept);
        }
        ensure!(actor.scale.forgets, "I42: {payment:?} is neither kept nor refunded: {order:?}");
        actor.count("a payment that only the shop could judge");
        let has_other = self.account.borrow().0.iter().any(|other| other.order == order.id && other.id != payment.id && other.is_kept());
        Ok(if has_other || order.status == OrderStatus::Released || order.payment.is_some() || self.is_cancelled.get() {
            Standing::Refunded
        } else {
            Standing::KeptByShop
        })
    }

    /// The order as it was at `index` or later.
    async fn read(&self, actor: &Actor, id: &str, index: u64) -> Result<OrderInfo> {
        let read = async || {
            let order: OrderInfo = actor.get(&Request::get(format!("/v1/orders/{id}"))).await?;
            let is_paid = self.account.borrow().0.iter().any(|payment| payment.order == id && payment.is_kept());
            ensure!(order.index >= index && !(is_paid && order.status == OrderStatus::Held), "I20: nodes stay behind {index}: {order:?}");
            Ok(order)
        };
        actor.eventually(read).await
    }
}
