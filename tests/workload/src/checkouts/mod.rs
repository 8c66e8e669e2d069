//! Checkouts at a small hall. The shop extends holds until a time, and sends `if_units` and `reseat` with its
//! notices. Many payments are late, and staff honour some of them before, during or after their notice.
//!
//! | module | holds |
//! |---|---|
//! | `judge` | the feed and the refund records against the answers |

mod judge;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{OrderInfo, Problem, RefundRecords, Time, paths};
use holdfast_client::oracle::Step;
use serde_json::json;
use tokio::time::sleep;

use crate::buyer::{change, units};
use crate::closing::Feed;
use crate::limits::OUTAGE_AFTER_MS;
use crate::payments::notice;
use crate::seats::{RESEATING_HALL, Theatre, Venue};
use crate::{Actor, Answer, Request};

/// The names of its rows have one letter.
const HALL: Venue<'static> = Venue { sku: RESEATING_HALL, is_sale: false, rows: &[("X", 1, 6), ("Y", 1, 5)], stops: &[] };
const BUYERS: u32 = 6;

/// The checkouts that have ended, by the ids of their orders.
#[derive(Debug)]
pub(crate) struct Checkouts(BTreeMap<String, Checkout>);

/// What was asked for one order, and what was answered.
#[derive(Debug)]
struct Checkout {
    order: OrderInfo,
    /// The latest end of its hold in any answer.
    held_until: u64,
    /// Whether a request has allowed other seats.
    may_move: bool,
    /// The order in each answer that has accepted a payment.
    sold: Vec<OrderInfo>,
    refused: BTreeSet<String>,
}

impl Checkouts {
    pub(crate) async fn open(actor: &Actor) -> Result<Self> {
        Theatre::of(actor, &[HALL], actor.scale.ticket_hold_ms).await.map(|_| Self(BTreeMap::new()))
    }

    pub(crate) async fn play(&mut self, actor: &Actor) -> Result<()> {
        let come_again = async |number| {
            let (mut all, mut turn) = (Vec::new(), 0);
            while actor.turn(0..2).await {
                turn += 1;
                all.extend(Box::pin(check_out(actor, &format!("checkout-{number}-{turn}"))).await?);
            }
            anyhow::Ok(all)
        };
        self.0.extend(try_join_all((0..BUYERS).map(come_again)).await?.into_iter().flatten().map(|one| (one.order.id.clone(), one)));
        Ok(())
    }

    pub(crate) async fn check(&self, actor: &Actor, node: u64, feed: &Feed) -> Result<()> {
        let (mut records, mut next) = (Vec::new(), Some(String::new()));
        while let Some(query) = next {
            let list = Request::get(format!("{}?sku={}{query}", paths::REFUND_RECORDS, HALL.sku));
            let page: RefundRecords = actor.get(&list.admin().at(node)).await?;
            records.extend(page.refunds);
            next = page.next.map(|cursor| format!("&cursor={cursor}"));
        }
        judge::judge(&self.0, &feed.seats, &records).map(|seen| actor.count_once(&seen))
    }
}

/// None if the buyer got no order.
async fn check_out(actor: &Actor, buyer: &str) -> Result<Option<Checkout>> {
    let (quantity, names_seats, hold_ms) = (actor.number(1..=2_usize), actor.one_in(4), actor.scale.ticket_hold_ms);
    let mut line = json!({ "sku": HALL.sku, "quantity": quantity });
    if names_seats {
        line["seats"] = json!(actor.shuffled(HALL.seats())[..quantity]);
    }
    let request = actor.with_new_key(Request::post(paths::ORDERS, &json!({ "buyer": buyer, "lines": [line] })), buyer);
    let Some(answer) = actor.repeat(&request, false).await?.filter(|answer| !lacks_seats(answer)) else { return Ok(None) };
    let order = answer.order().with_context(|| format!("{request:?} gets {answer:?}"))?;
    let (id, units, held_until) = (order.id.clone(), units(&order), order.created_at.0 + hold_ms);
    let mut checkout = Checkout { order, held_until, may_move: false, sold: Vec::new(), refused: BTreeSet::new() };
    for _ in 0..actor.number(0..=2) {
        checkout.extend(actor).await?;
    }

    let mut payment = format!("card-of-{buyer}");
    if actor.one_in(3) {
        let answer = actor.insist_hastily(&notice(&id, &payment).and("if_units", 3 - units)).await?;
        let problem: Problem = answer.expect(412).with_context(|| format!("I42: a payment for other units than {checkout:?}"))?;
        ensure!(answer.is("order-stale") && problem.refund_required == Some(true), "I42: a payment for other units gets {answer:?}");
        actor.count("a payment for other units refunded");
        checkout.refused.insert(payment.clone());
        // Otherwise the refused payment comes again, with the right units.
        if !actor.one_in(3) {
            payment = format!("wallet-of-{buyer}");
        }
    }
    if !actor.one_in(4) {
        sleep(Duration::from_millis(checkout.held_until.saturating_sub(checkout.order.created_at.0).min(2 * hold_ms))).await;
        sleep(Duration::from_millis(actor.number(0..hold_ms))).await;
    }

    let (by_shop, by_staff, way) = (actor.one_in(2), actor.one_in(2), actor.number(0..4));
    checkout.may_move = by_shop && !names_seats || by_staff && way < 2;
    let notice = notice(&id, &payment).and("if_units", units).and("reseat", by_shop);
    let by_hand = json!({ "payment": payment, "reseat": by_staff, "not_refunded": by_shop });
    let honour = Request::post(paths::fill(paths::HONOUR, &id), &by_hand).admin();
    if way == 0 && checkout.honoured(actor, &payment, &actor.insist_hastily(&honour).await?)? {
        actor.count("an expired order honoured, and its notice accepted");
    } else if way == 1 {
        let (staff, shop) = tokio::try_join!(actor.insist_hastily(&honour), actor.insist_hastily(&notice))?;
        checkout.honoured(actor, &payment, &staff)?;
        checkout.noticed(&payment, &shop)?;
        actor.count("an honouring beside its notice");
    }
    // This notice decides for good, so no earlier attempt can take effect after it.
    checkout.noticed(&payment, &actor.insist_hastily(&notice).await?)?;
    if checkout.sold.is_empty() {
        checkout.honoured(actor, &payment, &actor.insist_hastily(&honour.and("reseat", true)).await?)?;
    } else {
        actor.prove("a payment for the right units accepted");
        sleep(Duration::from_millis(actor.number(0..hold_ms))).await;
        actor.must(&change(&id, Step::Cancel, &json!({ "any_age": true }))).await?;
    }
    Ok(Some(checkout))
}

fn lacks_seats(answer: &Answer) -> bool {
    ["seat-taken", "not-together", "sold-out", "insufficient-stock"].into_iter().any(|problem| answer.is(problem))
}

impl Checkout {
    /// Asks for a time before the hold's end, within its bound, exactly at it, or just beyond it.
    async fn extend(&mut self, actor: &Actor) -> Result<()> {
        let (began, hold_ms) = (self.order.created_at.0, actor.scale.ticket_hold_ms);
        // The longest hold and one extension are both the hold time.
        let bound = began + 2 * hold_ms;
        let until = *actor.any(&[actor.number(began..began + hold_ms), actor.number(began + hold_ms..bound), bound, bound + 1]);
        let answer = actor.insist_hastily(&change(&self.order.id, Step::Extend, &json!({ "until": Time(until) }))).await?;
        let Some(shown) = answer.order().and_then(|order| order.expires_at) else {
            let is_too_long = until > bound && answer.is("malformed");
            ensure!(is_too_long || answer.is("hold-expired"), "I13: {self:?} is extended until {until}, and gets {answer:?}");
            actor.count(if is_too_long { "an extension beyond the bound refused" } else { "an extension after the hold's end" });
            return Ok(());
        };
        let (due, had_outage) = (until.max(self.held_until), answer.stamp.is_some_and(|now| now > began + OUTAGE_AFTER_MS));
        let is_right = if had_outage { shown.0 >= due } else { shown.0 == due && due <= bound };
        ensure!(is_right, "I13: {self:?} is extended until {until}, may last until {bound}, and gets {answer:?}");
        actor.count(if until > self.held_until { "a hold extended until a time" } else { "an earlier time that shortens no hold" });
        self.held_until = shown.0;
        Ok(())
    }

    /// Notes the answer to a notice with the right units.
    fn noticed(&mut self, payment: &str, answer: &Answer) -> Result<()> {
        if answer.is_ok() {
            return self.accepted(payment, answer);
        }
        let has_reason = answer.is("hold-expired") || answer.is("order-stale") && self.refused.contains(payment);
        let is_refunded = answer.expect::<Problem>(answer.status)?.refund_required == Some(true);
        ensure!(has_reason && is_refunded, "I42: {payment} for {self:?} gets {answer:?}");
        self.refused.insert(payment.to_owned());
        Ok(())
    }

    /// Notes the answer to staff, and returns whether it has accepted the payment.
    fn honoured(&mut self, actor: &Actor, payment: &str, answer: &Answer) -> Result<bool> {
        if answer.is_ok() {
            return self.accepted(payment, answer).map(|()| true);
        }
        ensure!(answer.is("order-state") || lacks_seats(answer), "I17: {self:?} is not honoured: {answer:?}");
        if answer.expect::<Problem>(answer.status)?.pointer.as_deref() == Some("/payment") {
            self.refused.insert(payment.to_owned());
            actor.count("a refused payment not honoured");
        }
        Ok(false)
    }

    fn accepted(&mut self, payment: &str, answer: &Answer) -> Result<()> {
        let order: OrderInfo = answer.expect(200)?;
        ensure!(order.payment.as_deref() == Some(payment) && order.refund.is_none(), "I42: {payment} is accepted with {order:?}");
        self.sold.push(order);
        Ok(())
    }
}
