//! A shop with prices follows the manual, while its buyers change their orders, pay twice and get refunds (I42). Its notices are late, repeated and
//! sent to any order of a chain, and its forms are stale. Buyers come directly, through a line or in a presale, and some are erased.
//!
//! At rest, a buyer's payments less her refunds equal the price of what the feed tells the shop to ship.
//!
//! | module | holds |
//! |---|---|
//! | `account` | the payments and refunds of one buyer |
//! | `records` | the refund records of her chain |
//! | `shop` | what the manual tells a shop to do |

mod account;
mod records;
mod shop;

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{FeedChange, LineInfo, LinePlace, OrderInfo, OrderStatus, TicketFate, Time, paths};
use holdfast_client::oracle::Deed;
use serde_json::json;

use self::shop::Customer;
use crate::closing::Feed;
use crate::limits::LONG_HOLD_MS;
use crate::lines::Joiner;
use crate::{Actor, Request, Ware};

/// A part of the name of each of its SKUs.
pub(crate) const PRICED: &str = "-priced-";

const OPEN: &str = "aside-priced-open";
const QUEUED: &str = "aside-priced-queued";
/// It opens after the run.
const EARLY: &str = "aside-priced-early";
const PRESALE: &str = "fans";

/// The goods of each sale, by the end of their names, and their prices.
const SIZES: [(&str, u64); 3] = [("-s", 10), ("-m", 10), ("-l", 35)];
const STOCK: u64 = 100_000;
const MOST_UNITS: u32 = 3;

const CUSTOMERS: u32 = 3;
/// Most tickets that are given away at the opening, so that their buyers can be erased.
const GIFTS: usize = 4;

#[derive(Debug)]
pub(crate) struct Money {
    gifts: Vec<Customer>,
    /// Those whose every request has got an answer.
    settled: Vec<Customer>,
}

impl Money {
    pub(crate) async fn open(actor: &Actor) -> Result<Self> {
        for sale in [OPEN, QUEUED, EARLY] {
            let goods = SIZES.map(|(size, _)| Ware::goods(format!("{sale}{size}"), STOCK, LONG_HOLD_MS).under(sale));
            actor.stock(&[&[Ware::sale(sale, STOCK)], &goods[..]].concat()).await?;
        }
        let now_ms = actor.now_ms().await?;
        let presales = json!([{ "name": PRESALE, "opens_at": Time(now_ms.saturating_sub(LONG_HOLD_MS)) }]);
        let hours = json!({ "opens_at": Time(now_ms + LONG_HOLD_MS), "presales": presales, "any_name": true });
        actor
            .must(&Request { if_match: Some("*".into()), ..Request::with("PATCH", paths::fill(paths::SKU, EARLY), &hours).admin() })
            .await?;
        let terms = json!({ "order": "arrival", "max_quantity": MOST_UNITS });
        actor.must(&Request::with("PUT", format!("/v1/skus/{QUEUED}/line"), &terms).admin()).await?;

        let gifts = (0..actor.scale.veterans.min(GIFTS)).map(|number| Box::pin(give_away(actor, number)));
        Ok(Self { gifts: try_join_all(gifts).await?.into_iter().flatten().collect(), settled: Vec::new() })
    }

    pub(crate) async fn play(&mut self, actor: &Actor) -> Result<()> {
        let gifts = try_join_all(std::mem::take(&mut self.gifts).into_iter().map(|gift| Box::pin(erase_and_go_on(actor, gift))));
        let (gifts, others) = tokio::try_join!(gifts, try_join_all((0..CUSTOMERS).map(|number| Box::pin(come_again(actor, number)))))?;
        self.settled.extend(gifts.into_iter().chain(others.into_iter().flatten()).filter(Customer::is_settled));
        Ok(())
    }

    /// Ships by the feed, as a shop does by webhooks, and compares that with each buyer's balance and refund records.
    pub(crate) async fn check(&self, actor: &Actor, node: u64, feed: &Feed) -> Result<()> {
        let (mut first_of, mut shipped) = (BTreeMap::<&str, &str>::new(), BTreeMap::<&str, &OrderInfo>::new());
        for (change, order) in feed.priced.iter().filter_map(|event| Some((&event.change, event.change.order()?))) {
            let first = order.replaces.as_deref().map_or(Some(&*order.id), |old| first_of.get(old).copied());
            let first = *first_of.entry(&order.id).or_insert(first.with_context(|| format!("I37: {order:?} comes before its old order"))?);
            match change {
                FeedChange::OrderConfirmed { .. } | FeedChange::OrderReduced { .. } if order.status == OrderStatus::Confirmed => {
                    let other = shipped.insert(first, order).filter(|other| other.id != order.id);
                    ensure!(
                        other.is_none_or(|other| other.id == order.replaces.as_deref().unwrap_or_default()),
                        "I42: {other:?} is shipped too"
                    );
                }
                FeedChange::OrderCancelled { .. } if order.replaced_by.is_none() => _ = shipped.remove(first),
                _ => {}
            }
        }
        for customer in &self.settled {
            let (order, balance) = (shipped.get(&*customer.first_order()), customer.balance());
            ensure!(order.map_or(0, |order| price(&order.lines)) == balance, "I42: {balance} are paid for {order:?}: {customer:?}");
            records::check(actor, node, customer).await?;
        }
        Ok(())
    }
}

fn price(lines: &[LineInfo]) -> u64 {
    let of_unit = |sku: &str| SIZES.iter().find(|(size, _)| sku.ends_with(size)).map_or(0, |(_, price)| *price);
    lines.iter().map(|line| of_unit(&line.sku) * u64::from(line.quantity)).sum()
}

/// A ticket that is paid, and transferred to another buyer.
async fn give_away(actor: &Actor, number: usize) -> Result<Option<Customer>> {
    let Some(mut customer) = Customer::buy(actor, format!("giver-{number}"), OPEN).await? else { return Ok(None) };
    customer.pay_for_hold(actor).await?;
    customer.buyer = format!("taker-{number}");
    customer.change(actor).await?;
    Ok(Some(customer))
}

/// Erases the giver or the taker, if the cluster has forgotten their keys. The chain goes on.
async fn erase_and_go_on(actor: &Actor, mut customer: Customer) -> Result<Customer> {
    if actor.scale.forgets && actor.turn(0..10).await {
        let buyer = if actor.one_in(3) { customer.buyer.clone() } else { customer.buyer.replace("taker", "giver") };
        let erasure = Request::post(paths::ERASURES, &json!({ "buyer": buyer })).admin();
        let answer = actor.insist(&erasure.doing([Deed::Erase { buyer: actor.recorder.name(&buyer) }])).await?;
        ensure!(answer.is_ok() || answer.is("buyer-active"), "{buyer} is not erased: {answer:?}");
        actor.count(if answer.is_ok() { "a chain with an erased buyer" } else { "a buyer too recent to erase" });
        // A new order would rightly store the erased name again, and the search of the disks would find it.
        if answer.is_ok() && buyer == customer.buyer {
            customer.buyer = buyer.replace("taker", "heir");
        }
    }
    customer.live_on(actor).await.map(|()| customer)
}

/// One buyer after another.
async fn come_again(actor: &Actor, number: u32) -> Result<Vec<Customer>> {
    let (mut all, mut turns) = (Vec::new(), 0);
    while actor.turn(0..8).await {
        turns += 1;
        let (buyer, sale) = (format!("priced-{number}-{turns}"), *actor.any(&[OPEN, QUEUED, EARLY]));
        let place = if sale == QUEUED { Some(win(actor, &buyer).await?) } else { None };
        let customer = match place.as_ref().and_then(|place| place.shown.place.order.as_ref()) {
            Some(offer) => Some(Customer::with(buyer, sale, &offer.id)),
            None => Customer::buy(actor, buyer, sale).await?,
        };
        let Some(customer) = customer else { continue };
        customer.pay_for_hold(actor).await?;
        customer.live_on(actor).await?;
        if let Some(place) = place.filter(|_| customer.is_settled()) {
            has_still_won(actor, &place, &customer).await?;
        }
        actor.count(if sale == EARLY { "a chain in a presale" } else { "a chain" });
        all.push(customer);
    }
    Ok(all)
}

async fn win(actor: &Actor, buyer: &str) -> Result<Joiner> {
    let wish = json!({ "buyer": buyer, "quantity": actor.number(1..=MOST_UNITS), "choices": [format!("{QUEUED}{}", actor.any(&SIZES).0)] });
    let mut place = Joiner::join(actor, &Request::post(format!("/v1/skus/{QUEUED}/line"), &wish)).await?;
    place.learn_result(actor, 0, |_| {}).await.map(|()| place)
}

/// A place follows its winner's orders until one of them has fewer units than the one before.
async fn has_still_won(actor: &Actor, place: &Joiner, customer: &Customer) -> Result<()> {
    let Some(newest) = customer.newest_if_only_exchanged() else { return Ok(()) };
    let follows = async || {
        let now: LinePlace = actor.get(&place.request("GET")).await?;
        // It shows no order that the cluster has forgotten.
        let is_true = now.fate == Some(TicketFate::Paid) && now.place.order.as_ref().is_none_or(|order| order.id == newest);
        ensure!(is_true, "I42: the winner of {newest} has the place {now:?}");
        Ok(())
    };
    actor.eventually(follows).await.map(|()| actor.count("a winner who has still won"))
}
