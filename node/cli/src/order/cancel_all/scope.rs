//! What a call-off concerns, and its steps. The cluster decides all that it can: a dry run says what the call would do.

use holdfast_client::api::{CallOff, CallOffInfo, ProblemType, SkuInfo, SkuKind, SkuUnits};
use holdfast_client::{Client, ClientError};

use super::items::{self, Choices, Items};
use super::report::Report;
use super::{Job, broken_off, follow};
use crate::failure::Failure;
use crate::{ask, sku};

const REPEAT: &str = "Repeat the command: it does nothing twice";

/// A SKU or a sale, with the fates of its items.
pub(super) struct Scope<'a> {
    client: &'a Client,
    pub(super) sku: SkuInfo,
    /// The goods under `sku` if that is a sale, and otherwise just `sku`.
    pub(super) goods: Vec<SkuInfo>,
    /// The sale's retired goods with paid units.
    retired: Vec<SkuUnits>,
    pub(super) items: Items,
    request: CallOff,
    /// How far the call-off was before this command. `None` below level 16.
    pub(super) before: Option<CallOffInfo>,
}

impl<'a> Scope<'a> {
    /// Changes nothing.
    pub(super) async fn read(client: &'a Client, sku: SkuInfo, choices: &Choices) -> Result<Self, Failure> {
        let (under, retired) = contents(client, &sku).await?;
        let (request, mut dry_run) = (choices.request(), choices.request());
        dry_run.dry_run = true;
        let before = send(client, &sku.sku, &dry_run).await?;
        let items = match &before {
            Some(planned) => Items::of_cluster(planned, &sku, &under),
            None if choices.settled => return Err(Failure::Failed("--settled works only after the cluster's upgrade is finished".into())),
            None => Items::judge(client, &sku, &under, &retired, choices).await?,
        };
        Ok(Self { client, goods: goods_of(&sku, under), sku, retired, items, request, before })
    }

    /// Gives each item a fate, or fails. The sale does not go on while a person thinks, or after a script was refused.
    pub(super) async fn resolve(&mut self, may_ask: bool) -> Result<(), Failure> {
        if let Some(doubt) = items::doubt(&self.items.undecided()) {
            if self.before.is_some() {
                self.stop().await?;
            } else if !self.sku.stopped {
                // Only a close: below level 16 a call-off would keep the spared items from being retired.
                self.client.stop_sku(&self.sku.sku).await?;
            }
            if !(may_ask && ask::is_possible() && self.items.ask(&mut self.request)?) {
                return Err(Failure::Failed(format!("{} is stopped, but no order was cancelled. {doubt}", self.sku.sku)));
            }
        }
        if self.before.is_none() { self.items.retire_spared(self.client, true).await } else { Ok(()) }
    }

    /// Lists the orders, with what the call-off does to each.
    pub(super) async fn plan(&self) -> Result<Report, Failure> {
        let retired = self.refunded_retired();
        let job = self.job(&retired);
        let mut report = job.plan().await?;
        if self.before.is_none() {
            job.spare_namesakes(&mut report);
        }
        Ok(report)
    }

    /// Lets the cluster refund the buyers, and waits until it is done or cannot go on.
    pub(super) async fn refund(&self) -> Result<CallOffInfo, Failure> {
        let begun = send(self.client, &self.sku.sku, &self.request).await?;
        follow::to_its_end(self.client, begun.ok_or_else(|| Failure::Failed(format!("a node is too old for that. {REPEAT}")))?).await
    }

    /// Calls the sale off, and cancels its orders. Returns what has become of each, and whether all is done.
    pub(super) async fn cancel_listed(&mut self) -> Result<(Report, Result<(), Failure>), Failure> {
        // Stop the sale first, so that the list stays complete.
        let since = self.stop().await?;
        let failed = |failure: Failure| broken_off(&self.sku.sku, &failure);
        // Goods may have entered the sale meanwhile.
        let under = contents(self.client, &self.sku).await.map_err(failed)?.0;
        self.goods = goods_of(&self.sku, under);
        let mut report = self.plan().await.map_err(failed)?;
        report.is_applied = true;
        let outcome = if self.before.is_some() {
            let end = self.refund().await;
            let listed = follow::note_outcomes(self.client, &mut report, since, end.as_ref().ok()).await;
            end.and_then(|end| follow::verdict(&end, &self.items)).and(listed)
        } else {
            let cancelled = self.job(&self.refunded_retired()).carry_out(&mut report).await;
            // If the level has risen meanwhile, the spared items are an alarm until the cluster knows the choice.
            if cancelled.is_ok() && self.items.leaves_any() {
                send(self.client, &self.sku.sku, &self.request).await.map(drop)
            } else {
                cancelled
            }
        };
        Ok((report, outcome))
    }

    /// Calls the sale off without deciding on its orders. Returns the log index from which it is stopped.
    async fn stop(&self) -> Result<u64, Failure> {
        let stopped = self.client.call_off_sku(&self.sku.sku, &CallOff::default()).await;
        stopped.map(|sku| sku.index).map_err(|error| Failure::of_change(error, REPEAT))
    }

    fn refunded_retired(&self) -> Vec<SkuUnits> {
        self.retired.iter().filter(|goods| !self.items.leaves(&goods.sku, true)).cloned().collect()
    }

    fn job<'b>(&'b self, retired: &'b [SkuUnits]) -> Job<'b> {
        let (items, whole_orders) = (&self.items, self.request.whole_orders);
        Job { client: self.client, sku: &self.sku.sku, goods: &self.goods, items, retired, whole_orders }
    }
}

/// Calls a sale off, and leaves its orders as they are.
pub(super) async fn keep_orders(client: &Client, name: &str) -> Result<(), Failure> {
    if send(client, name, &CallOff::keep()).await?.is_some() {
        return Ok(());
    }
    client.call_off_sku(name, &CallOff::default()).await?;
    Err(Failure::Failed(format!(
        "{name} is called off, and no order was cancelled. The cluster records that they stay only after its upgrade: repeat the command then"
    )))
}

/// Sends a call-off that says what happens to the orders. `None` if the cluster is below level 16. A merchant's key cannot read the level,
/// so the refusal tells: a node of 0.8.0 refuses the field that comes first in the alphabet.
async fn send(client: &Client, name: &str, request: &CallOff) -> Result<Option<CallOffInfo>, Failure> {
    match client.call_off_sku(name, request).await {
        Ok(sku) => Ok(sku.call_off),
        Err(ClientError::Refused(problem))
            if problem.rule.as_deref() == Some("level")
                || problem.kind() == Some(ProblemType::Malformed) && matches!(problem.pointer.as_deref(), Some("/dry_run" | "/orders")) =>
        {
            Ok(None)
        }
        Err(error) => Err(Failure::of_change(error, REPEAT)),
    }
}

/// The goods and inner sales under a sale, and its retired goods with paid units. Both are empty if `sku` is no sale.
async fn contents(client: &Client, sku: &SkuInfo) -> Result<(Vec<SkuInfo>, Vec<SkuUnits>), Failure> {
    if sku.kind != SkuKind::Sale {
        return Ok(Default::default());
    }
    let (under, mut retired) = (sku::under(client, &sku.sku).await?, client.audit_info(&sku.sku).await?.skus);
    retired.retain(|sku| sku.retired && sku.kind == SkuKind::Goods && sku.confirmed > 0);
    Ok((under, retired))
}

/// The goods `under` a sale, or else just `sku`.
fn goods_of(sku: &SkuInfo, under: Vec<SkuInfo>) -> Vec<SkuInfo> {
    under.into_iter().chain([sku.clone()]).filter(|sku| sku.kind == SkuKind::Goods).collect()
}
