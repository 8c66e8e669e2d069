//! A festival of two days, and a shirt beside it. It is paused, and later called off. No plain opening may end either. The merchant keeps the
//! orders, or lets the cluster refund one day or both, and may end the call-off again.
//!
//! A cluster at the previous level takes no decision. The call-off then waits for the upgrade.

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{
    Act, AuditInfo, CallOff, CallOffOrders, CallOffState, ChangeEvent, ClusterHealth, HaltKind, LineInfo, OpenSku, SaleState, SkuInfo,
    paths,
};
use serde_json::json;

use super::{call_offs, refunds};
use crate::closing::Feed;
use crate::limits::LONG_HOLD_MS;
use crate::payments::notice;
use crate::upgrade::is_upgraded;
use crate::ware::audit;
use crate::{Actor, Answer, Request, Ware};

/// A part of the name of each of its SKUs.
pub(crate) const FESTIVAL: &str = "-festival-";

/// Nothing sells out.
const STOCK: u64 = 100;
/// By their places in [`Festival::goods`]. Each has one buyer who pays. The first two also have one who does not.
const BASKETS: [&[usize]; 6] = [&[1], &[0, 2], &[0], &[2], &[0, 1], &[1, 2]];
const UNPAID: usize = 2;

/// When the merchant ends the call-off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Never,
    WhenDone,
    AtOnce,
}

#[derive(Clone, Debug)]
pub(super) struct Festival {
    name: String,
    sale: String,
    /// Friday, Sunday and the shirt.
    goods: [String; 3],
    decision: CallOff,
    end: End,
    /// Whether the cluster has taken the decision.
    is_decided: bool,
    /// Whether an attempt to pause or to call off was left without an answer, so that it may still take effect.
    may_halt_again: bool,
}

impl Festival {
    pub(super) async fn open(actor: &Actor, number: usize) -> Result<Self> {
        let name = format!("aside{FESTIVAL}{number}-");
        let (sale, goods) = (format!("{name}pass"), ["pass-friday", "pass-sunday", "shirt"].map(|end| format!("{name}{end}")));
        let [friday, sunday, shirt] = goods.each_ref().map(|sku| Ware::goods(sku, STOCK, LONG_HOLD_MS));
        actor.stock(&[Ware::sale(&sale, STOCK), friday.under(&sale), sunday.under(&sale), shirt]).await?;
        let mut decision = CallOff::keep();
        if !actor.one_in(5) {
            decision = CallOff::refund();
            decision.spare.extend(actor.one_in(2).then(|| goods[0].clone()));
            decision.whole_orders = actor.one_in(3);
        }
        let end = *actor.any(&[End::Never, End::WhenDone, End::AtOnce]);
        Ok(Self { name, sale, goods, decision, end, is_decided: false, may_halt_again: false })
    }

    pub(super) async fn play(&mut self, actor: &Actor) -> Result<()> {
        let buyers = BASKETS.into_iter().map(|basket| (basket, true)).chain(BASKETS.into_iter().take(UNPAID).map(|basket| (basket, false)));
        let answers = try_join_all(buyers.enumerate().map(|(number, (basket, pays))| self.buy(actor, number, basket, pays))).await?;
        ensure!(answers.iter().flatten().all(Answer::is_ok), "I17: a buyer of {} is refused: {answers:?}", self.sale);
        self.halt(actor, paths::PAUSE).await?;
        self.open_in_vain(actor, HaltKind::Paused).await?;
        actor.must(&self.post(paths::RESUME)).await?;
        actor.pause(0..40).await;
        if actor.one_in(2) {
            self.leave_undecided(actor).await?;
        }
        if self.decide(actor).await? {
            return self.conclude(actor).await;
        }
        self.open_in_vain(actor, HaltKind::CalledOff).await?;
        while !self.is_decided && actor.turn(2..10).await {
            self.decide_again(actor).await?;
        }
        Ok(())
    }

    /// After the upgrade, if that came too late for the run.
    pub(super) async fn settle(mut self, actor: &Actor) -> Result<()> {
        if !self.is_decided {
            self.decide_again(actor).await?;
        }
        ensure!(self.is_decided, "I53: the upgrade is over, and the call-off of {} takes no decision", self.sale);
        Ok(())
    }

    /// Returns the rare cases that it has seen.
    pub(super) async fn check(&self, actor: &Actor, node: u64, acts: &[Act], feed: &Feed) -> Result<Vec<&'static str>> {
        let is_own = |event: &&ChangeEvent| event.change.order().is_some_and(|order| order.buyer.starts_with(&self.name));
        let events: Vec<ChangeEvent> = feed.festivals.iter().filter(is_own).cloned().collect();
        refunds::check_records(&self.sale, &events, &call_offs::records(actor, node, &self.sale, feed.end).await?)?;
        refunds::check_work(&self.sale, &self.decision, acts, &events)
    }

    fn post(&self, path: &str) -> Request {
        Request::new("POST", paths::fill(path, &self.sale)).admin()
    }

    /// Returns the last answer, unless it stays unknown.
    async fn buy(&self, actor: &Actor, number: usize, basket: &[usize], pays: bool) -> Result<Option<Answer>> {
        let buyer = format!("{}buyer-{number}", self.name);
        let lines: Vec<LineInfo> = basket.iter().map(|at| LineInfo::new(self.goods[*at].clone(), 1)).collect();
        let order = Request::post(paths::ORDERS, &json!({ "buyer": buyer, "lines": lines }));
        let answer = actor.repeat_hastily(&actor.with_new_key(order, &buyer)).await?;
        match answer.as_ref().and_then(Answer::order).filter(|_| pays) {
            Some(held) => actor.insist_hastily(&notice(&held.id, &format!("pay-{buyer}"))).await.map(Some),
            None => Ok(answer),
        }
    }

    async fn halt(&mut self, actor: &Actor, path: &str) -> Result<SkuInfo> {
        let answer = actor.insist_hastily(&self.post(path)).await?;
        self.may_halt_again |= !answer.is_first;
        answer.expect(200)
    }

    async fn open_in_vain(&self, actor: &Actor, kind: HaltKind) -> Result<()> {
        let is_plain = is_upgraded(actor).await?;
        let is_refused = is_plain && kind == HaltKind::CalledOff;
        if is_refused {
            let answer = actor.insist_hastily(&self.post(paths::OPEN)).await?;
            ensure!(answer.is("sale-rule") && answer.body.contains("called-off"), "I49: a plain opening in a call-off gets {answer:?}");
        }
        let body = if is_plain && !is_refused { String::new() } else { json!(OpenSku::only_close()).to_string() };
        let shown: SkuInfo = actor.insist_hastily(&Request { body, ..self.post(paths::OPEN) }).await?.expect(200)?;
        let stays = shown.state == SaleState::Closed && shown.halt.as_ref().is_some_and(|halt| halt.kind == kind);
        ensure!(stays, "I49: a sale is {kind}, and after an opening it is {shown:?}");
        if is_plain {
            actor.count(if kind == HaltKind::Paused { "a plain opening in a pause" } else { "a plain opening in a call-off" });
        }
        Ok(())
    }

    /// The judge sees that no order ends meanwhile.
    async fn leave_undecided(&mut self, actor: &Actor) -> Result<()> {
        let shown = self.halt(actor, paths::CALL_OFF).await?;
        if shown.confirmed == 0 {
            return Ok(());
        }
        let says_so = shown.call_off.as_ref().is_some_and(|progress| progress.state == CallOffState::Undecided);
        ensure!(says_so, "I53: a call-off without a decision gets {shown:?}");
        let is_alarm = async || {
            let ClusterHealth { alarms, .. } = actor.get(&Request::get("/v1/cluster/health").admin()).await?;
            ensure!(alarms.iter().any(|alarm| alarm.contains(&self.sale)), "I53: {} is undecided, and no alarm: {alarms:?}", self.sale);
            Ok(())
        };
        actor.eventually(is_alarm).await?;
        actor.count("an undecided call-off in the alarms");
        actor.pause(0..20).await;
        Ok(())
    }

    async fn decide(&mut self, actor: &Actor) -> Result<bool> {
        let answer = call_offs::decide(actor, &self.sale, &self.decision).await?;
        self.may_halt_again |= !answer.is_first;
        self.is_decided = answer.is_ok();
        Ok(self.is_decided)
    }

    async fn decide_again(&mut self, actor: &Actor) -> Result<()> {
        if self.decide(actor).await? {
            actor.count("a call-off decided after the upgrade");
            self.conclude(actor).await?;
        }
        Ok(())
    }

    async fn conclude(&self, actor: &Actor) -> Result<()> {
        if self.end == End::AtOnce {
            // About as long as the leader takes to begin.
            actor.pause(0..8).await;
        } else {
            self.open_in_vain(actor, HaltKind::CalledOff).await?;
            let resumed = actor.insist(&self.post(paths::RESUME)).await?;
            ensure!(resumed.is("sale-rule"), "I49: a resume during a call-off gets {resumed:?}");
            call_offs::await_done(actor, &self.sale).await?;
            self.check_done(actor).await?;
        }
        if self.end == End::Never { Ok(()) } else { self.reopen(actor).await }
    }

    /// No unit of a refunded day is sold any more, so the judge finds a record for each of its orders.
    async fn check_done(&self, actor: &Actor) -> Result<()> {
        if self.decision.orders == Some(CallOffOrders::Keep) {
            actor.count("a call-off that keeps its orders");
            return Ok(());
        }
        for day in &self.goods[..2] {
            let left: AuditInfo = actor.get(&audit(day)).await?;
            let is_spared = self.decision.spare.contains(day);
            ensure!(is_spared || left.held + left.confirmed == 0, "I53: a call-off is done, and leaves {left:?}");
        }
        actor.count(call_offs::FINISHED);
        Ok(())
    }

    /// The judge sees that no order ends afterwards, also not the new one.
    async fn reopen(&self, actor: &Actor) -> Result<()> {
        let end = Request { body: json!(OpenSku::end_call_off()).to_string(), ..self.post(paths::OPEN) };
        let shown: SkuInfo = actor.insist_hastily(&end).await?.expect(200)?;
        let progress = call_offs::progress(actor, &self.sale).await?;
        let has_ended = shown.state == SaleState::Open && progress.state == CallOffState::NotCalledOff;
        ensure!(has_ended || self.may_halt_again, "I49: the end of a call-off leaves {shown:?} and {progress:?}");
        actor.count(if self.end == End::AtOnce { "a call-off ended at once" } else { "a call-off ended when it was done" });
        if self.buy(actor, BASKETS.len() + UNPAID, BASKETS[0], true).await?.is_some_and(|answer| answer.is_ok()) {
            actor.count("a purchase after the end of a call-off");
        }
        Ok(())
    }
}
