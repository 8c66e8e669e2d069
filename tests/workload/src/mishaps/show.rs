//! A show with two goods, and a shirt beside it. Buyers hold baskets of them, extend and pay, also late. The show is called off, and the
//! cluster, the shop or both at once cancel what it has sold.

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{CallOff, LineInfo, OrderInfo, OrderPage, OrderStatus, Rule, paths};
use holdfast_client::oracle::Step;
use serde_json::{Value, json};

use super::judge::Notice;
use super::{HOLD, Mishaps, call_offs};
use crate::buyer::change;
use crate::payments::notice;
use crate::ware::audit;
use crate::{Actor, Request, Ware};

/// Enough for slices. Nothing sells out.
const STOCK: u64 = 300;
const BUYERS: u32 = 20;
/// By their places in [`Show::goods`].
const BASKETS: [&[usize]; 5] = [&[0], &[1], &[2], &[0, 2], &[1, 2]];

#[derive(Debug)]
pub(super) struct Show {
    pub(super) sale: String,
    /// Two of the sale, and the shirt.
    pub(super) goods: [String; 3],
}

impl Show {
    pub(super) async fn open(actor: &Actor, name: &str) -> Result<Self> {
        let (sale, goods) = (format!("{name}-show"), ["show-stalls", "show-circle", "shirt"].map(|end| format!("{name}-{end}")));
        let [stalls, circle, shirt] = goods.each_ref().map(|sku| Ware::goods(sku, STOCK, actor.share_ms(HOLD)));
        actor.stock(&[Ware::sale(&sale, STOCK), stalls.under(&sale).confirms_late(), circle.under(&sale), shirt.confirms_late()]).await?;
        Ok(Self { sale, goods })
    }

    pub(super) async fn play(&self, run: &Mishaps) -> Result<()> {
        tokio::try_join!(try_join_all((0..BUYERS).map(|number| self.come(run, number))), self.call_off(run)).map(drop)
    }

    async fn come(&self, run: &Mishaps, number: u32) -> Result<()> {
        let actor = &run.actor;
        actor.pause(0..90).await;
        let order = self.order(run, number, BASKETS[actor.number(0..BASKETS.len())], actor.one_in(6)).await?;
        let Some(OrderInfo { id, status: OrderStatus::Held, .. }) = order else { return Ok(()) };
        if actor.one_in(4) {
            actor.pause(0..HOLD).await;
            let answer = actor.insist_hastily(&change(&id, Step::Extend, &json!({}))).await?;
            if answer.is_ok() || !answer.is_first {
                run.heard.borrow_mut().extended.insert(id.clone(), answer.is_ok());
            }
        }
        for _ in 0..actor.number(0..3) {
            actor.pause(0..2 * HOLD).await;
            pay(run, &id).await?;
        }
        Ok(())
    }

    /// A hold, or an order that staff enter past every rule.
    async fn order(&self, run: &Mishaps, number: u32, basket: &[usize], is_entered: bool) -> Result<Option<OrderInfo>> {
        let (actor, buyer) = (&run.actor, format!("{}-buyer-{number}", self.sale));
        let lines: Vec<LineInfo> = basket.iter().map(|at| LineInfo::new(self.goods[*at].clone(), 1)).collect();
        let mut request = Request::post(paths::ORDERS, &json!({ "buyer": buyer, "lines": lines }));
        if is_entered {
            request = request.and("confirm", true).and("entered", json!({ "pass": Rule::ALL })).admin();
        }
        let Some(answer) = actor.repeat_hastily(&actor.with_new_key(request, &buyer)).await? else { return Ok(None) };
        if !answer.is_ok() {
            ensure!(answer.is("closed"), "I17: {buyer} is refused without a reason: {answer:?}");
            let told: Value = serde_json::from_str(&answer.body)?;
            run.heard.borrow_mut().closed.extend(told["index"].as_u64().map(|index| (lines, index)));
            actor.count(match told["rule"].as_str() {
                Some("called-off") => "an order refused after a call-off",
                _ if basket.len() > 1 => "a basket refused in a pause",
                _ => "an order refused in a pause",
            });
        }
        Ok(answer.order())
    }

    /// One buyer pays just after it. Then come a stock job, an order, an entered one, and the cancels.
    async fn call_off(&self, run: &Mishaps) -> Result<()> {
        let actor = &run.actor;
        actor.pause(60..90).await;
        let held = self.order(run, BUYERS, BASKETS[if actor.one_in(2) { 1 } else { 3 }], false).await?;
        run.call_off(&self.sale).await?;
        if let Some(held) = held {
            pay(run, &held.id).await?;
        }
        run.close_and_open(&self.sale).await?;
        tokio::try_join!(self.order(run, BUYERS + 1, BASKETS[3], false), self.order(run, BUYERS + 2, BASKETS[1], true))?;
        let mut decision = CallOff::refund();
        decision.whole_orders = true;
        let is_decided = !actor.one_in(5) && call_offs::decide(actor, &self.sale, &decision).await?.is_ok();
        if !is_decided || actor.one_in(4) {
            return self.cancel_by_hand(actor).await;
        }
        call_offs::await_done(actor, &self.sale).await?;
        let audit = actor.must(&audit(&self.sale)).await?;
        ensure!(audit["confirmed"] == 0 && audit["held"] == 0, "I53: a call-off is done, and leaves {audit}");
        actor.count(call_offs::FINISHED);
        Ok(())
    }

    async fn cancel_by_hand(&self, actor: &Actor) -> Result<()> {
        // A list may be from before the call-off.
        let cancel_all = async || {
            let list = Request::get(format!("{}?sku={}&status=confirmed", paths::ORDERS, self.sale)).admin();
            let page: OrderPage = actor.get(&list).await?;
            let cancel =
                async |order: &OrderInfo| actor.insist_hastily(&change(&order.id, Step::Cancel, &json!({ "any_age": true }))).await;
            let answers = try_join_all(page.orders.iter().map(cancel)).await?;
            let audit = actor.must(&audit(&self.sale)).await?;
            ensure!(audit["confirmed"] == 0, "I45: the cancels of {page:?} get {answers:?}, and leave {audit}");
            Ok(())
        };
        actor.eventually(cancel_all).await
    }
}

/// Sends the notice of the order's one payment.
async fn pay(run: &Mishaps, order: &str) -> Result<()> {
    let payment = format!("pay-{order}");
    let answer = run.actor.insist_hastily(&notice(order, &payment)).await?;
    let told: Value = serde_json::from_str(&answer.body)?;
    let is_refunded = told["refund_required"] == true;
    ensure!(answer.is_ok() || told["refund_required"].is_boolean(), "I42: {payment} gets no verdict: {answer:?}");
    run.heard.borrow_mut().notices.push(Notice { order: order.into(), payment, is_refunded });
    Ok(())
}
