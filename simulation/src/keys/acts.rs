//! An operator with a key adjusts a SKU that nobody buys. In the end the log of acts must be the same on every node, complete and in order.

use std::collections::BTreeSet;
use std::time::Duration;

use holdfast_client::api::{Act, ActList, Audit, Change, Event, GivenKey, paths};
use rand::RngExt;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{Keys, Warden};
use crate::call::Call;
use crate::cluster::host;
use crate::limits::ADJUST_PAUSE_MS;

const SKU: &str = "audited";
/// How the log calls an adjustment, up to its number.
const ADJUSTED: &str = "sku adjust audited: +1, delivery ";
/// The last act that all logs must have.
const CLOSED: &str = "sku close audited";

/// Whether an event is of this SKU, which the oracle does not know.
pub(crate) fn is_audited(event: &Event) -> bool {
    matches!(&event.change, Change::StockAdjusted { sku, .. } | Change::BackInStock { sku } | Change::SoldOut { sku } if sku == SKU)
}

/// The request body that creates the SKU.
pub(super) fn creation() -> serde_json::Value {
    json!({ "sku": SKU, "stock": 0 })
}

impl Warden<'_> {
    /// Adds one unit after the other, each when the one before is acknowledged.
    pub(super) async fn adjust(&self, operator: &GivenKey, lasts: Duration) -> Result<(), String> {
        let until = Instant::now() + lasts;
        for number in (0..).take_while(|_| Instant::now() < until) {
            let body = json!({ "delta": 1, "reason": format!("delivery {number}") });
            let call = Call::post(format!("/v1/skus/{SKU}/adjustments"), &body).header("idempotency-key", format!("delivery-{number}"));
            self.act(&call.admin().key(operator.key.reveal()), &format!("{ADJUSTED}{number}")).await?;
            self.progress.count("audited-adjustment");
            let pause = self.random.borrow_mut().random_range(ADJUST_PAUSE_MS);
            sleep(Duration::from_millis(pause)).await;
        }
        Ok(())
    }

    /// Checks the logs of all members.
    pub(crate) async fn check_acts(&self, members: &[u64], keys: &Keys) -> Result<(), String> {
        self.act(&Call::post(format!("/v1/skus/{SKU}/close"), &json!({})).admin(), CLOSED).await?;
        let mut first: Option<Vec<Act>> = None;
        for &node in members {
            let acts = self.acts_at(node).await?;
            if first.get_or_insert_with(|| acts.clone()) != &acts {
                return Err(format!("I14: {} has another log of acts than {}", host(node), host(members[0])));
            }
        }
        let audit = self.insist(&Call::get(paths::fill(paths::AUDIT, SKU)).admin(), "sku audit", None).await?;
        let audit: Audit = serde_json::from_str(&audit.body).map_err(|error| format!("no audit: {error}"))?;
        let author = format!("{}.{}", keys.operator.name, keys.operator.number);
        self.judge(&first.unwrap_or_default(), &author, audit.stock).map_err(|flaw| format!("I27: the log of acts {flaw}"))?;
        self.progress.count("act-log-checked");
        Ok(())
    }

    /// A node's acts, oldest first, up to the closing. A call without an answer may still arrive after that.
    async fn acts_at(&self, node: u64) -> Result<Vec<Act>, String> {
        let (mut acts, mut before) = (Vec::new(), String::new());
        loop {
            let call = Call::get(format!("{}?limit=20{before}", paths::ACCESS_LOG)).admin();
            let answer = self.insist(&call, "audit log", Some(node)).await?;
            let page: ActList = serde_json::from_str(&answer.body).map_err(|error| format!("no list of acts: {error}"))?;
            acts.extend(page.acts);
            let Some(next) = page.next else { break };
            before = format!("&before={next}");
        }
        acts.reverse();
        acts.truncate(acts.iter().position(|act| act.act == CLOSED).map_or(usize::MAX, |at| at + 1));
        Ok(acts)
    }

    fn judge(&self, acts: &[Act], author: &str, stock: u64) -> Result<(), String> {
        // Only requests for places and orders are batched, so only their acts can share an entry.
        let is_batched = |act: &Act| act.act.starts_with("line ") || act.act.starts_with("order ");
        let follows = |pair: &[Act]| pair[0].index < pair[1].index || pair[0].index == pair[1].index && is_batched(&pair[1]);
        if let Some(pair) = acts.windows(2).find(|pair| !follows(pair) || pair[0].at > pair[1].at) {
            return Err(format!("is not in order: {pair:?}"));
        }
        let done: Vec<&Act> = acts.iter().filter(|act| act.refused.is_none()).collect();
        let (own, of_members) = (self.acknowledged.borrow(), self.progress.wishes.borrow());
        if let Some(missing) = own.iter().chain(of_members.acts()).find(|wanted| !done.iter().any(|act| act.act == **wanted)) {
            return Err(format!("lacks `{missing}`, which was acknowledged"));
        }
        of_members.acts().iter().for_each(|_| self.progress.count("audited-member-change"));
        let is_authors = |act: &&Act| match &act.act {
            what if what.starts_with(ADJUSTED) => act.who == author,
            // The plan is added in mode `open`, which looks at no key.
            what if what.starts_with("plan add ") => act.who == "anyone",
            _ => act.who == "root",
        };
        if let Some(act) = acts.iter().find(|act| !is_authors(act)) {
            return Err(format!("names the wrong author: {act:?}"));
        }
        // A repeated command is recorded again.
        let mut seen = BTreeSet::new();
        let numbers = done.iter().filter_map(|act| act.act.strip_prefix(ADJUSTED)?.parse::<u64>().ok());
        let numbers: Vec<u64> = numbers.filter(|number| seen.insert(*number)).collect();
        if numbers.iter().copied().eq(0..stock) { Ok(()) } else { Err(format!("has the deliveries {numbers:?} for a stock of {stock}")) }
    }
}
