//! A clerk with a key adjusts a SKU that nobody buys. In the end the log of acts must be the same on every node, complete and in order.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{Act, ActPage, AuditInfo, GivenKeyInfo, paths};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::limits::SLOW_ATTEMPT_WITHIN;
use crate::ware::{audit, close};
use crate::{Actor, Answer, Request, Ware, lock, upgrade};

const SKU: &str = "aside-audited";

#[derive(Debug)]
pub(super) struct Clerk {
    key: GivenKeyInfo,
    sku: String,
}

/// Has the cluster do what its log must call `logged`.
pub(super) async fn act(actor: &Actor, request: Request, logged: String) -> Result<Answer> {
    let answer = actor.insist(&request.admin().within(SLOW_ATTEMPT_WITHIN)).await?;
    ensure!(answer.is_ok(), "I23: `{logged}` is refused: {answer:?}");
    lock(&actor.notes).acts.push(logged);
    Ok(answer)
}

impl Clerk {
    /// Odd ones are merchants.
    pub(super) async fn hire(actor: &Actor, number: u64) -> Result<Self> {
        let key = super::create(actor, format!("clerk-{number}"), if number % 2 == 1 { "merchant" } else { "operator" }).await?;
        let sku = format!("{SKU}-{number}");
        actor.create(&Ware::goods(&sku, 0, 0)).await.map(|()| Self { key, sku })
    }

    /// How the log calls an adjustment, up to its number.
    fn adjusted(&self) -> String {
        format!("sku adjust {}: +1, delivery ", self.sku)
    }

    /// Adds one unit after the other, each when the one before is acknowledged.
    pub(super) async fn adjust(&self, actor: &Actor) -> Result<()> {
        let (until, sku) = (Instant::now() + actor.scale.span, &self.sku);
        for number in (0..u32::MAX).take_while(|_| Instant::now() < until) {
            let request =
                Request::post(format!("/v1/skus/{sku}/adjustments"), &json!({ "delta": 1, "reason": format!("delivery {number}") }));
            let request = request.keyed(&format!("{sku}-{number}")).by(Some(self.key.key.reveal()));
            act(actor, request.clone(), format!("{}{number}", self.adjusted())).await?;
            if actor.one_in(4) {
                // A false `If-Match` refuses a new key, and a repeated one still gets its result.
                let stale = Request { if_match: Some("\"999999999\"".into()), ..request.admin() };
                actor.must(&stale).await?;
                actor.insist(&stale.keyed("stale")).await?.expect::<Value>(412)?;
            }
            actor.count("an audited adjustment");
            actor.pause(1..12).await;
        }
        Ok(())
    }

    pub(super) async fn check(&self, actor: &Actor, members: &[u64]) -> Result<()> {
        let closed = format!("sku close {}", self.sku);
        act(actor, close(&self.sku), closed.clone()).await?;
        let logs = try_join_all(members.iter().map(|node| acts_at(actor, *node, &closed))).await?;
        ensure!(logs.iter().all(|log| *log == logs[0]), "I14: the nodes {members:?} have different logs of acts");
        let audit: AuditInfo = actor.get(&audit(&self.sku)).await?;
        self.judge(actor, &logs[0], audit.stock).context("I27: the log of acts")
    }

    fn judge(&self, actor: &Actor, acts: &[Act], stock: u64) -> Result<()> {
        // Only requests for places and orders are batched, so only their acts can share an entry.
        let is_batched = |act: &Act| act.act.starts_with("line ") || act.act.starts_with("order ");
        for pair in acts.windows(2) {
            let follows = pair[0].index < pair[1].index || pair[0].index == pair[1].index && is_batched(&pair[1]);
            ensure!(follows && pair[0].at <= pair[1].at, "is not in order: {pair:?}");
        }
        let done: Vec<&str> = acts.iter().filter(|act| act.refused.is_none()).map(|act| &*act.act).collect();
        for wanted in &lock(&actor.notes).acts {
            ensure!(done.contains(&&**wanted), "lacks `{wanted}`, which was acknowledged");
        }
        let (adjusted, mut is_open) = (self.adjusted(), !actor.scale.requires_keys);
        for act in acts {
            is_open &= !act.act.starts_with("access change");
            let is_authors = match &act.act {
                what if what.starts_with(&adjusted) => act.who == format!("{}.{}", self.key.name, self.key.number),
                what if what.starts_with(&format!("sku adjust {SKU}")) => act.who.starts_with("clerk-"),
                // The driver has no other key before these.
                what if what.starts_with("key create operator: ") || what.starts_with("key create shop: ") => act.who == "root",
                what if what.starts_with("level raise ") => act.who == upgrade::AUTHOR,
                // Mode `open` looks at no key for these.
                what if is_open && ["plan add ", "order import ", "order take-back "].iter().any(|it| what.starts_with(it)) => {
                    act.who == "anyone"
                }
                // These have the key that the driver gives the shop.
                what if what.starts_with("order house sale ") || what.starts_with("order write-off ") => !act.who.starts_with("clerk-"),
                _ => act.who.split('.').next() == Some(actor.scale.operator),
            };
            ensure!(is_authors, "names the wrong author: {act:?}");
        }
        // A repeated command is recorded again.
        let mut seen = BTreeSet::new();
        let numbers = done.iter().filter_map(|act| act.strip_prefix(&adjusted)?.parse::<u64>().ok());
        let numbers: Vec<u64> = numbers.filter(|number| seen.insert(*number)).collect();
        ensure!(numbers.iter().copied().eq(0..stock), "has the deliveries {numbers:?} for a stock of {stock}");
        Ok(())
    }
}

/// A node's acts, oldest first, up to `last`. A call without an answer may still arrive after that.
async fn acts_at(actor: &Actor, node: u64, last: &str) -> Result<Vec<Act>> {
    let mut acts = read_acts(actor, node, 20).await?;
    acts.truncate(acts.iter().position(|act| act.act == last).map_or(usize::MAX, |at| at + 1));
    Ok(acts)
}

/// A node's acts, oldest first.
pub(crate) async fn all_acts(actor: &Actor, node: u64) -> Result<Vec<Act>> {
    read_acts(actor, node, 1_000).await
}

async fn read_acts(actor: &Actor, node: u64, limit: u32) -> Result<Vec<Act>> {
    let (mut acts, mut before) = (Vec::new(), Some(String::new()));
    while let Some(query) = before {
        let page: ActPage = actor.get(&Request::get(format!("{}?limit={limit}{query}", paths::ACCESS_LOG)).admin().at(node)).await?;
        acts.extend(page.acts);
        before = page.next.map(|next| format!("&before={next}"));
    }
    acts.reverse();
    Ok(acts)
}
