//! A shop tells Holdfast what was paid, and refunds only what the records say (I56). Its buyers pay late and twice, reduce their holds,
//! return units and exchange their orders, at once or by a pending exchange. Some money has left already, and gigs are called off.
//!
//! Amounts need level 16, so the shop waits for the upgrade.
//!
//! | module | holds |
//! |---|---|
//! | `account` | prices, and what the shop knows of one buyer |
//! | `customer` | what she does |
//! | `judge` | her payments against the feed and the refund records |

mod account;
mod customer;
mod judge;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result};
use futures_util::future::try_join_all;
use holdfast_client::api::{CallOff, OrderInfo, RefundRecord, RefundRecords, paths};
use serde_json::json;

use self::account::{Account, GOODS, SETTLED};
use self::customer::Customer;
use crate::closing::Feed;
use crate::limits::LONG_HOLD_MS;
use crate::mishaps::await_done;
use crate::money::PRICED;
use crate::upgrade::is_upgraded;
use crate::{Actor, Request, Ware};

const SALE: &str = "aside-priced-opera";
/// Nothing sells out.
const STOCK: u64 = 100_000;
const CUSTOMERS: u32 = 3;
/// Most orders that are paid at the opening, to be changed at any age.
const VETERANS: usize = 6;

#[derive(Debug)]
pub(crate) struct Books {
    /// The SKU that is called off next.
    gig: RefCell<String>,
    accounts: Vec<Account>,
}

impl Books {
    pub(crate) async fn open(actor: &Actor) -> Result<Self> {
        let goods = GOODS.map(|(sku, _)| Ware::goods(sku, STOCK, LONG_HOLD_MS).under(SALE));
        actor.stock(&[&[Ware::sale(SALE, STOCK)], &goods[..]].concat()).await?;
        let gig = RefCell::new(announce(actor, 0).await?);
        let veterans = if is_upgraded(actor).await? { actor.scale.veterans.min(VETERANS) } else { 0 };
        let buy = async |number: usize| {
            let customer = Customer::new(actor, &gig, Account::new(actor, format!("subscriber-{number}")));
            customer.buy(true).await?;
            customer.leave().await
        };
        let accounts = try_join_all((0..veterans).map(buy)).await?;
        Ok(Self { gig, accounts })
    }

    pub(crate) async fn play(&mut self, actor: &Actor) -> Result<()> {
        while !is_upgraded(actor).await? {
            if !actor.turn(1..4).await {
                return Ok(());
            }
        }
        let (veterans, gig) = (std::mem::take(&mut self.accounts), &self.gig);
        let veterans = try_join_all(veterans.into_iter().map(|account| Box::pin(Customer::new(actor, gig, account).live_on())));
        let others = try_join_all((0..CUSTOMERS).map(|number| Box::pin(come_again(actor, gig, number))));
        let (veterans, others, ()) = tokio::try_join!(veterans, others, Box::pin(call_gigs_off(actor, gig)))?;
        self.accounts.extend(veterans.into_iter().chain(others.into_iter().flatten()));
        Ok(())
    }

    pub(crate) async fn check(&self, actor: &Actor, node: u64, feed: &Feed) -> Result<()> {
        let mut orders = BTreeMap::<&str, &OrderInfo>::new();
        for order in feed.priced.iter().filter_map(|event| event.change.order()) {
            orders.insert(&order.id, order);
        }
        let mut seen = Vec::new();
        for account in &self.accounts {
            let Some(first) = &account.first else { continue };
            // A pending exchange joins its chain only with its confirm.
            let paid_for = account.payments.iter().map(|payment| payment.order.as_str());
            let beside: BTreeSet<&str> = paid_for.filter(|id| orders.get(*id).is_some_and(|order| order.pending_exchange)).collect();
            let mut records = records_of(actor, node, first).await?;
            for id in beside {
                records.extend(records_of(actor, node, id).await?.into_iter().filter(|record| record.order == id));
            }
            records.retain(|record| record.index <= feed.end);
            seen.extend(judge::judge(account, &orders, &records).with_context(|| format!("{account:?} has {records:?}"))?);
        }
        actor.count_once(&seen);
        Ok(())
    }
}

/// One buyer after another.
async fn come_again(actor: &Actor, gig: &RefCell<String>, number: u32) -> Result<Vec<Account>> {
    let mut all = Vec::new();
    while actor.turn(0..4).await {
        let customer = Customer::new(actor, gig, Account::new(actor, format!("patron-{number}-{}", all.len())));
        customer.buy(actor.one_in(4)).await?;
        all.push(customer.live_on().await?);
    }
    Ok(all)
}

/// Creates a gig. Its name says whether the money will have left when it is called off.
async fn announce(actor: &Actor, number: u32) -> Result<String> {
    let gig = format!("aside{PRICED}gig-{number}{}", if actor.one_in(3) { SETTLED } else { "" });
    actor.create(&Ware::goods(&gig, STOCK, LONG_HOLD_MS)).await.map(|()| gig)
}

async fn call_gigs_off(actor: &Actor, gig: &RefCell<String>) -> Result<()> {
    let mut number = 0;
    while actor.turn(20..70).await {
        number += 1;
        let over = gig.replace(announce(actor, number).await?);
        let mut decision = CallOff::refund();
        decision.settled = Some(over.ends_with(SETTLED));
        let request = Request::post(paths::fill(paths::CALL_OFF, &over), &json!(decision)).admin();
        // A node that has not applied the upgrade yet refuses it.
        actor.eventually(async || actor.must(&request).await).await?;
        await_done(actor, &over).await?;
    }
    Ok(())
}

/// The records of the chain of `order`.
async fn records_of(actor: &Actor, node: u64, order: &str) -> Result<Vec<RefundRecord>> {
    let page: RefundRecords = actor.get(&Request::get(format!("{}?order={order}", paths::REFUND_RECORDS)).admin().at(node)).await?;
    Ok(page.refunds)
}
