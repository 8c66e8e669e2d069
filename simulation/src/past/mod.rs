//! A past season. Patrons buy its tickets, and all nodes are down until these orders are forgotten. During the faults clerks cancel them,
//! and an operator changes settings, retires a SKU and erases two patrons. The oracle does not know these orders, so their events bypass it.
//!
//! | module | holds |
//! |---|---|
//! | `cancels` | the clerks, and what must be left of each order |
//! | `upkeep` | settings and retiring |
//! | `erasing` | erasures, and the search for their texts in answers, backups and files |

mod cancels;
mod erasing;
mod upkeep;

use std::cell::{Cell, RefCell};
use std::ops::Range;
use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use holdfast_client::api::{ClusterSettings, OrderPage, Problem, ProblemType, paths};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde::de::DeserializeOwned;
use serde_json::json;
use tokio::time::{Instant, sleep};

use self::cancels::OldOrder;
use crate::call::{Answer, Call};
use crate::cluster::host;
use crate::limits::{ASKED_WITHIN, ATTEMPT_WITHIN, CHECK_AGAIN_AFTER, DOWN_FOR_MINUTES, PAST_STRIKES, QUIET_WITHIN, RETRY_PAUSE_MS};
use crate::plan::{Fault, Planned, Target};
use crate::progress::Errand;
use crate::shop::{Ware, ware};
use crate::shopkeeper::Shopkeeper;
use crate::trace;

const SEASON: Ware = Ware { is_sale: true, ..ware("past-season", 30, 0) };
const GALA: Ware = Ware { sale: Some(SEASON.sku), ..ware("past-gala", 20, 0) };
/// Retired during the faults.
const MATINEE: Ware = Ware { sku: "past-matinee", ..GALA };
/// Has a line.
const POSTER: Ware = ware("past-poster", 20, 0);

/// How the names, references and metadata of the patrons who are erased begin, and those of the others.
const ERASED: &str = "erased-patron-";
const KEPT: &str = "kept-patron-";

/// Makes the numbers drawn here independent of those for the rest of the plan.
const STREAM: u64 = 0x7061_7374_0000_0000;

/// An error is a violation.
type Checked<T = ()> = Result<T, String>;

pub(crate) struct Past<'a> {
    shop: &'a Shopkeeper,
    random: RefCell<SmallRng>,
    orders: Vec<OldOrder>,
    /// How many more faults may be aimed at cancels.
    strikes: Cell<u32>,
}

/// Whether a line of the feed is about the past season.
pub(crate) fn is_of_the_past(event: &str) -> bool {
    event.contains("\"past-")
}

fn patrons() -> [String; 3] {
    [format!("{ERASED}1"), format!("{ERASED}2"), format!("{KEPT}3")]
}

impl<'a> Past<'a> {
    /// Sells the season, and has the world stop all nodes for a long time.
    pub(crate) async fn sell(shop: &'a Shopkeeper) -> Checked<Self> {
        let random = SmallRng::seed_from_u64(shop.seed ^ STREAM).into();
        let mut past = Self { shop, random, orders: Vec::new(), strikes: Cell::new(PAST_STRIKES) };
        for layer in [[SEASON, POSTER], [GALA, MATINEE]] {
            try_join_all(
                layer.map(|ware| shop.until("a SKU of the past", QUIET_WITHIN, async move || shop.create(&ware.creation()).await)),
            )
            .await?;
        }
        let line = Call::put(format!("/v1/skus/{}/line", POSTER.sku), &json!({ "order": "arrival", "max_quantity": 2 }));
        past.must(&line.admin()).await?;
        let orders = try_join_all(patrons().map(async |patron| past.buy(&patron).await)).await?;
        past.orders = orders.into_iter().flat_map(|page| page.orders).map(OldOrder::new).collect();
        shop.progress.errands.borrow_mut().push(Errand::Sleep(Duration::from_mins(past.number(DOWN_FOR_MINUTES))));
        Ok(past)
    }

    /// A basket that reaches beyond the sale, goods with texts, and an order from a line.
    async fn buy(&self, patron: &str) -> Checked<OrderPage> {
        let lines = json!([{ "sku": GALA.sku, "quantity": 2 }, { "sku": POSTER.sku, "quantity": 1 }]);
        let basket = json!({ "buyer": patron, "lines": lines });
        let (lines, metadata) = (json!([{ "sku": MATINEE.sku, "quantity": 3 }]), json!({ "for": patron }));
        let noted = json!({ "buyer": patron, "lines": lines, "reference": format!("{patron}-web"), "metadata": metadata });
        let calls = [
            Call::post(paths::ORDERS, &basket).header("idempotency-key", "basket"),
            Call::post(paths::ORDERS, &noted).header("idempotency-key", "noted"),
            Call::post(format!("/v1/skus/{}/line", POSTER.sku), &json!({ "buyer": patron, "quantity": 2, "confirm": true })),
        ];
        for call in &calls {
            self.must(call).await?;
        }
        let list = Call::get(format!("{}?buyer={patron}", paths::ORDERS));
        let all = async || {
            let page: OrderPage = self.read(self.any_node(), &list).await?;
            if page.orders.len() == calls.len() { Ok(page) } else { Err(format!("{patron} has {page:?}")) }
        };
        eventually(QUIET_WITHIN, all).await
    }

    /// Waits until an entry after the downtime has swept the orders.
    pub(crate) async fn is_forgotten(&self) -> Checked {
        let is_swept = async || {
            let settings: ClusterSettings = self.read(self.any_node(), &Call::get(paths::SETTINGS).admin()).await?;
            if settings.remembered_orders == 0 { Ok(()) } else { Err(format!("the past is not forgotten: {settings:?}")) }
        };
        eventually(QUIET_WITHIN, is_swept).await
    }

    /// Lets clerks and operator work while buyers come.
    pub(crate) async fn run(&self) -> Checked {
        let cancels = try_join_all(self.orders.iter().map(|order| self.cancel_during_faults(order)));
        tokio::try_join!(cancels, self.keep_up(true), self.erase_during_faults()).map(drop)
    }

    /// After the faults: finishes what they have broken off, and checks every member.
    pub(crate) async fn finish(&self, members: &[u64]) -> Checked {
        tokio::try_join!(self.keep_up(false), self.erase_for_sure(), self.cancel_one_for_sure())?;
        self.check(members).await?;
        if self.shop.plan.years.is_some_and(|years| years.scrubs_all) {
            self.scrub_all(members).await?;
            self.check(members).await?;
        }
        Ok(())
    }

    async fn check(&self, members: &[u64]) -> Checked {
        let check = async |node: u64| {
            self.check_units(node).await?;
            self.check_upkeep(node).await?;
            self.check_answers(node).await
        };
        let results = join_all(members.iter().map(|node| eventually(QUIET_WITHIN, async || check(*node).await))).await;
        members.iter().zip(results).try_for_each(|(node, result)| result.map_err(|flaw| format!("{flaw}, at {}", host(*node))))
    }

    /// Waits for some hundredths of the load.
    async fn wait(&self, percent: Range<u64>) {
        sleep(self.shop.plan.load * u32::try_from(self.number(percent)).unwrap_or_default() / 100).await;
    }

    /// Makes a fault after so many milliseconds, unless the faults are over by then.
    fn strike(&self, after_ms: Range<u64>, fault: Fault, target: Target) {
        let progress = &self.shop.progress;
        let at = (trace::now() + Duration::from_millis(self.number(after_ms))).saturating_sub(progress.opened.get().unwrap_or_default());
        progress.strikes.borrow_mut().push(Planned { at, lasts: Duration::from_millis(self.number(20..1_200)), fault, target });
    }

    /// The body of a success at any node.
    async fn must(&self, call: &Call) -> Checked<String> {
        match self.insist(call).await {
            Some(answer) if answer.status < 300 => Ok(answer.body),
            answer => Err(format!("I20: {call:?} comes to {answer:?}")),
        }
    }

    /// A definite answer of any node, if one comes in time.
    async fn insist(&self, call: &Call) -> Option<Answer> {
        let until = Instant::now() + ASKED_WITHIN;
        while Instant::now() < until {
            if let Ok(answer) = call.ask(&host(self.any_node()), ATTEMPT_WITHIN).await {
                let problem: Problem = serde_json::from_str(&answer.body).unwrap_or_default();
                let is_final =
                    !problem.retry_may_help() && problem.certainly_no_effect() && problem.kind() != Some(ProblemType::OlderMember);
                if answer.status < 300 || is_final || problem.kind() == Some(ProblemType::Internal) {
                    return Some(answer);
                }
            }
            sleep(Duration::from_millis(self.number(RETRY_PAUSE_MS))).await;
        }
        None
    }

    /// The body of a success at this node.
    async fn text(&self, node: u64, call: &Call) -> Checked<String> {
        match call.ask(&host(node), ATTEMPT_WITHIN).await {
            Ok(answer) if answer.status == 200 => Ok(answer.body),
            answer => Err(format!("I20: {call:?} comes to {answer:?}")),
        }
    }

    async fn read<T: DeserializeOwned>(&self, node: u64, call: &Call) -> Checked<T> {
        serde_json::from_str(&self.text(node, call).await?).map_err(|error| format!("invalid answer to {call:?}: {error}"))
    }

    fn any_node(&self) -> u64 {
        self.shop.directory.draw(&mut self.random.borrow_mut())
    }

    fn number(&self, range: Range<u64>) -> u64 {
        self.random.borrow_mut().random_range(range)
    }

    fn count(&self, what: &'static str) {
        self.shop.progress.count(what);
    }
}

/// Repeats a check until it holds: a node may be a moment behind, and a call without an answer may still arrive. Gives the last error.
async fn eventually<T>(within: Duration, check: impl AsyncFn() -> Checked<T>) -> Checked<T> {
    let deadline = Instant::now() + within;
    loop {
        match check().await {
            Err(_) if Instant::now() < deadline => sleep(CHECK_AGAIN_AFTER).await,
            result => return result,
        }
    }
}
