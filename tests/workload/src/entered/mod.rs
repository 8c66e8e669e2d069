//! Staff enter and import orders, which name any rules to pass, while the same buyers order for themselves. Clerks race with the same ids
//! of an import, and cancel or replace what they have entered. The SKUs bypass the oracle's ledger.
//!
//! | module | holds |
//! |---|---|
//! | `stall` | the SKUs, each with other rules in the way |
//! | `movers` | imports that are repeated after their orders were forgotten, cancelled and erased |
//! | `corrections` | imports that are taken back and made again |
//! | `judge` | the feed against the wishes |

mod corrections;
mod judge;
mod movers;
mod stall;

use std::cell::RefCell;
use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{AuditInfo, Entered, ImportId, KnownImports, LineBoard, OrderInfo, Rule, Time, paths};
use holdfast_client::oracle::Step;
use serde_json::json;

use self::corrections::Corrections;
use self::judge::{Outcome, Wish};
use self::movers::Movers;
use self::stall::{Kind, PRESALE, Stall};
use crate::buyer::{change, units};
use crate::closing::Feed;
use crate::ware::audit;
use crate::{Actor, Answer, Request, keys};

/// A part of the name of each stall.
pub(crate) const ENTERED: &str = "-entered-";

/// The other shop.
const SOURCE: &str = "old-shop";

/// Of one sale.
const STALLS: usize = 3;
const CLERKS: u32 = 4;
const WISHES_OF_A_CLERK: u32 = 12;
const REGULARS: u32 = 2;
const IMPORT_IDS: u32 = 12;

/// When an import says that its order was placed.
const PLACED_AT: Time = Time(1_700_000_000_000);

#[derive(Debug)]
pub(crate) struct Entering {
    actor: Actor,
    movers: Movers,
    corrections: Corrections,
    stalls: RefCell<Vec<Stall>>,
    /// By the reference of its order, which is also its key.
    wishes: RefCell<BTreeMap<String, Wish>>,
    /// The order that each id of an import was answered with.
    imported: RefCell<BTreeMap<String, String>>,
}

impl Entering {
    pub(crate) async fn open(actor: &Actor) -> Result<Self> {
        let (stalls, wishes, imported) = Default::default();
        let (movers, corrections) = (Movers::open(actor).await?, Corrections::open(actor).await?);
        Ok(Self { actor: actor.fork(), movers, corrections, stalls, wishes, imported })
    }

    pub(crate) async fn play(&self) -> Result<()> {
        tokio::try_join!(Box::pin(self.movers.play(&self.actor)), Box::pin(self.corrections.play(&self.actor)), Box::pin(self.sell()))
            .map(drop)
    }

    /// One sale after another.
    async fn sell(&self) -> Result<()> {
        for sale in 0_u32.. {
            let kinds = self.actor.shuffled(Kind::ALL).into_iter().take(STALLS);
            let stalls = try_join_all(kinds.map(|kind| Stall::open(&self.actor, sale, kind))).await?;
            self.stalls.borrow_mut().extend(stalls.iter().cloned());
            try_join_all((0..CLERKS).map(|_| self.work(sale, &stalls))).await?;
            if !self.actor.turn(0..50).await {
                break;
            }
        }
        Ok(())
    }

    async fn work(&self, sale: u32, stalls: &[Stall]) -> Result<()> {
        let actor = &self.actor;
        for _ in 0..WISHES_OF_A_CLERK {
            actor.pause(0..12).await;
            let wish = self.draw_wish(sale, actor.any(stalls));
            let Some(order) = self.send(wish.clone()).await? else { continue };
            match actor.number(0..6) {
                0 | 1 => {
                    actor.insist_hastily(&change(&order.id, Step::Cancel, &json!({ "any_age": true }))).await?.expect::<OrderInfo>(200)?;
                    actor.count("an order cancelled");
                }
                2 => {
                    let (units, entered) = (units(&order) % 3 + 1, Some(self.draw_passes()));
                    self.send(Wish { units, entered, in_presale: false, replaces: Some(order.id), ..wish }).await?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn draw_passes(&self) -> Entered {
        Entered::passing(Rule::ALL.iter().copied().filter(|_| !self.actor.one_in(3)))
    }

    /// A quarter are a shop's own orders.
    fn draw_wish(&self, sale: u32, stall: &Stall) -> Wish {
        let actor = &self.actor;
        let mut entered = (!actor.one_in(4)).then(|| self.draw_passes());
        if let Some(entered) = entered.as_mut().filter(|_| actor.one_in(2)) {
            entered.imported = Some(ImportId::new(SOURCE, format!("{sale}-{}", actor.number(0..IMPORT_IDS))));
            entered.placed_at = Some(PLACED_AT);
            // More stock would end the wait of the queue's buyer.
            entered.add_units = stall.kind == Kind::Empty || stall.kind != Kind::Queue && actor.one_in(3);
        }
        Wish {
            stall: stall.clone(),
            buyer: format!("regular-{sale}-{}", actor.number(0..REGULARS)),
            units: actor.number(1..=2),
            in_presale: entered.is_none() && stall.kind.has_presale() && !actor.one_in(4),
            entered,
            replaces: None,
            outcome: Outcome::Unknown,
        }
    }

    /// Returns the order if this wish has made it.
    async fn send(&self, mut wish: Wish) -> Result<Option<OrderInfo>> {
        let (actor, key) = (&self.actor, format!("entry-{}", self.wishes.borrow().len()));
        wish.entered.iter_mut().for_each(|entered| entered.payment = Some(format!("pay-{key}")));
        wish.outcome = Outcome::Unknown;
        self.wishes.borrow_mut().insert(key.clone(), wish.clone());
        let body = json!({
            "buyer": wish.buyer, "lines": [{ "sku": wish.stall.goods, "quantity": wish.units }], "confirm": true, "reference": key,
            "presale": wish.in_presale.then_some(PRESALE),
        });
        let mut request = actor.with_new_key(Request::post(paths::ORDERS, &body), &key);
        if let Some(old) = &wish.replaces {
            request = request.and("replaces", old.as_str()).and("any_age", true);
        }
        if let Some(entered) = &wish.entered {
            request = request.and("entered", json!(entered));
            if actor.one_in(10) {
                let by_shop = request.clone().by(Some(actor.shop_key.get().map_or("", String::as_str)));
                let answer = actor.repeat(&by_shop, false).await?;
                ensure!(answer.iter().all(|answer| answer.status == 403), "I23: a shop enters an order, and gets {answer:?}");
                actor.count("a shop may not enter an order");
            }
            request = request.admin();
        }
        let known = wish.import_id().and_then(|id| self.imported.borrow().get(id).cloned());
        let Some(answer) = actor.repeat_hastily(&request).await? else { return Ok(None) };
        let order = answer.order();
        let id = order.as_ref().map(|order| order.id.clone());
        ensure!(known.is_none() || known == id, "I48: {wish:?} is imported as {known:?}, and gets {answer:?}");
        ensure!(answer.is_ok() || has_reason(&wish, &answer), "I17: {wish:?} is refused without a reason: {answer:?}");
        self.imported.borrow_mut().extend(wish.import_id().map(str::to_owned).zip(id.clone()));
        let own = order.filter(|order| order.reference.as_ref() == Some(&key));
        self.count(&wish, &answer, own.is_some());
        wish.outcome = id.map_or(if answer.is_first { Outcome::Refused } else { Outcome::Unknown }, Outcome::Order);
        self.wishes.borrow_mut().insert(key, wish);
        Ok(own)
    }

    fn count(&self, wish: &Wish, answer: &Answer, is_new: bool) {
        let Some(entered) = &wish.entered else {
            return self.actor.count(if wish.in_presale && is_new { "an order of a presale beside them" } else { "a shop's own order" });
        };
        if is_new {
            self.actor.prove(wish.stall.kind.passed());
        }
        self.actor.count(match (answer.is_ok(), is_new) {
            (false, _) if answer.is("buyer-limit") => "refused by the limit",
            (false, _) if wish.passes_rules() => "refused by the stock",
            (false, _) => "refused by a rule that it did not name",
            (_, false) => "an import repeated",
            _ if wish.replaces.is_some() => "an entered replacement",
            _ if entered.add_units => "an import that brings its units",
            _ if entered.imported.is_some() => "an import",
            _ => "a sale of the box office",
        });
    }

    /// The feed follows from the wishes. The member's counts, boards, ids of imports and audit log follow from the feed.
    pub(crate) async fn check(&self, node: u64, feed: &Feed) -> Result<()> {
        let (actor, stalls) = (&self.actor, self.stalls.borrow().clone());
        let acts = keys::all_acts(actor, node).await?;
        let books = judge::judge(&stalls, &self.wishes.borrow(), &feed.entered, &acts)?;
        for stall in &stalls {
            for (sku, _) in stall.stocks() {
                let AuditInfo { stock, confirmed, .. } = actor.get(&audit(sku).at(node)).await?;
                ensure!((stock, confirmed) == books.units[sku], "I47: {sku} has sold {confirmed} of {stock}, not {:?}", books.units[sku]);
            }
            let passed = books.passed.get(&stall.goods).copied().filter(|passed| *passed > 0);
            let counts_them = async || {
                let shown: LineBoard = actor.get(&Request::get(stall.line()).at(node)).await?;
                ensure!(shown.board.index >= feed.end && shown.passed == passed, "I47: {passed:?} units have passed {shown:?}");
                Ok(())
            };
            if stall.kind.has_line() {
                actor.eventually(counts_them).await?;
            }
        }
        let ids: Vec<&String> = books.imports.keys().collect();
        for ids in ids.chunks(500) {
            let lookup = Request::post(paths::IMPORT_LOOKUP, &json!({ "source": SOURCE, "ids": ids })).admin().at(node);
            let KnownImports { known, .. } = actor.get(&lookup).await?;
            let is_right = known.iter().map(|known| (&known.id, &known.order)).eq(ids.iter().map(|id| (*id, &books.imports[*id])));
            ensure!(is_right, "I48: {:?} are imported, and {known:?} are known", books.imports);
        }
        self.corrections.check(actor, node).await?;
        self.movers.check(actor, node).await
    }
}

/// An entered order that names the rules in its way can lack only stock or the buyer's limit.
fn has_reason(wish: &Wish, refusal: &Answer) -> bool {
    let is_short = refusal.is("sold-out") || refusal.is("insufficient-stock");
    let is_by_rule = ["closed", "not-open", "in-line"].into_iter().any(|problem| refusal.is(problem));
    is_short && !wish.adds_units() || refusal.is("buyer-limit") && !wish.passes(Rule::Limit) || is_by_rule && !wish.passes_rules()
}
