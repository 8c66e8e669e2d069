//! `holdfast sku retire` and `sale retire`: end a finished SKU for good, or a sale with everything in it.
//!
//! Each SKU is retired by a separate call. So all get a dry run first, and nothing changes if one fails. The command keeps no state, and a
//! repeated run retires whatever the sale still contains.

use clap::Args;
use holdfast_client::api::{HaltKind, ProblemType, RetireSku, Retirement, SkuInfo, SkuKind};
use holdfast_client::{Client, ClientError, LineName};

use crate::boards;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted, units, word};
use crate::progress::Progress;
use crate::seats::left_plans;

#[derive(Debug, Args)]
pub(crate) struct RetireArgs {
    /// Name of the SKU or the sale.
    pub(crate) name: String,
    /// Retire it. This cannot be undone.
    #[arg(long)]
    apply: bool,
    #[command(flatten)]
    pub(crate) endpoints: Endpoints,
}

impl RetireArgs {
    /// Retires one SKU.
    pub(super) async fn run(&self, client: &Client) -> Result<(), Failure> {
        let request = if self.apply { RetireSku::default() } else { RetireSku::dry_run() };
        let before = client.sku_info(&self.name).await.ok();
        let retired = client.retire_sku(&self.name, &request).await.map_err(|error| failure(&self.name, error))?;
        if self.endpoints.json { output::json(&retired) } else { self.show(&[retired], before.as_slice(), true) }
    }

    /// Retires the SKUs in `under`, and then their sale. `under` must be in order of creation.
    pub(crate) async fn run_for_sale(&self, client: &Client, sale: SkuInfo, mut under: Vec<SkuInfo>) -> Result<(), Failure> {
        // A sale can be retired only when it is empty. So retire all goods first, then the sales from newest to oldest: an inner sale is
        // always newer than its parent. Age alone would not do, because goods may be older than their sale.
        under.reverse();
        under.sort_by_key(|sku| sku.kind == SkuKind::Sale);
        let lines = boards::running(client, &sale.sku).await?;
        under.push(sale);
        let plan = plan(client, &under, !lines.is_empty()).await?;
        for board in lines.iter().filter(|_| self.apply) {
            client.end_line(LineName::of(board)).await?;
        }
        let (mut retired, outcome) = if self.apply { carry_out(client, &under).await } else { (plan, Ok(())) };
        if let Some(sale) = retired.last_mut().filter(|_| outcome.is_ok()) {
            sale.waiting = lines.iter().map(|shown| shown.board.waiting).sum();
        }
        if self.endpoints.json { output::json(&retired) } else { self.show(&retired, &under, outcome.is_ok()) }.and(outcome)
    }

    /// Prints the result. `before` has the earlier state of each SKU in `retired`, in the same sequence.
    fn show(&self, retired: &[Retirement], before: &[SkuInfo], is_complete: bool) -> Result<(), Failure> {
        let row = |sku: &Retirement| {
            let part = super::part(sku.kind, sku.sale.as_deref());
            [sku.sku.clone(), sku.confirmed.to_string(), units(sku.available, sku.unlimited), sku.waiting.to_string(), part]
        };
        let rows: Vec<_> = retired.iter().map(row).collect();
        output::lines(&output::trimmed_table_lines(["SKU", "SOLD", "UNSOLD", "WAITING", "SALE"], &rows))?;
        output::lines(&left_plans(before.iter().take(retired.len())))?;
        before.last().into_iter().for_each(warn_of_refunds);
        let skus = counted(retired.len() as u64, "SKU");
        if self.apply {
            let rest = if is_complete { " Sold orders can still be cancelled by their ids." } else { "" };
            return output::line(&format!("{skus} retired.{rest}"));
        }
        output::lines(&[
            "--apply frees each name for good. Unsold units are gone, and so is a queue with the record of its draw.".to_owned(),
            format!("Orders are then no longer found by SKU. To keep a list: holdfast order export --sku {}", word(&self.name)),
            format!("{skus} to retire. Nothing was changed: repeat with --apply."),
        ])
    }
}

/// The list of a call-off is found by the name of its sale.
pub(super) fn warn_of_refunds(sku: &SkuInfo) {
    if sku.halt.as_ref().is_some_and(|halt| halt.kind == HaltKind::CalledOff && halt.sku == sku.sku) {
        let way = format!("holdfast sku call-off {} --out refunds.csv", word(&sku.sku));
        output::warning(&format!("warning: a new SKU of this name would hide the refunds of its call-off. Save them: {way}"));
    }
}

/// Makes a dry run for each SKU. Ignores the refusals `line-runs` and `has-skus`, because this command ends the line and empties each sale
/// first. The cluster checks those two rules last, so they hide no other refusal.
async fn plan(client: &Client, skus: &[SkuInfo], has_line: bool) -> Result<Vec<Retirement>, Failure> {
    let (progress, mut plan) = (Progress::of_items("checking", Some(skus.len() as u64)), Vec::new());
    let will_pass = |rule: &str| rule == "has-skus" || (has_line && rule == "line-runs");
    // Check the outermost sale first. If it is still open, the error then suggests closing that sale, instead of one SKU after another.
    for sku in skus.iter().rev() {
        plan.push(match client.retire_sku(&sku.sku, &RetireSku::dry_run()).await {
            Err(error) if error.problem().and_then(|problem| problem.rule.as_deref()).is_some_and(will_pass) => foreseen(sku),
            other => other?,
        });
        progress.add(1);
    }
    plan.reverse();
    Ok(plan)
}

/// Predicts the result of retiring a SKU whose dry run was refused only because the line has not ended yet, or the sale is not empty yet.
fn foreseen(sku: &SkuInfo) -> Retirement {
    let mut retired = Retirement::default();
    (retired.sku, retired.kind, retired.sale, retired.index) = (sku.sku.clone(), sku.kind, sku.sale.clone(), sku.index);
    (retired.stock, retired.unlimited, retired.available, retired.confirmed) = (sku.stock, sku.unlimited, sku.available, sku.confirmed);
    retired
}

/// Retires the SKUs one by one, and stops at the first failure. Returns the SKUs retired so far, together with any failure.
async fn carry_out(client: &Client, skus: &[SkuInfo]) -> (Vec<Retirement>, Result<(), Failure>) {
    let (progress, mut retired) = (Progress::of_items("retiring", Some(skus.len() as u64)), Vec::new());
    for sku in skus {
        match client.retire_sku(&sku.sku, &RetireSku::default()).await {
            Ok(one) => retired.push(one),
            Err(error) if retired.is_empty() => return (retired, Err(failure(&sku.sku, error))),
            Err(error) => {
                let cause = Failure::from(error).detail();
                let said = format!("{}: {}. Repeat the command to retire the rest", sku.sku, cause.trim_end_matches('.'));
                return (retired, Err(Failure::Failed(said)));
            }
        }
        progress.add(1);
    }
    (retired, Ok(()))
}

fn failure(sku: &str, error: ClientError) -> Failure {
    maybe_retired(Failure::of_change(error, &format!("If `holdfast sku show {}` does not find it, it is retired", word(sku))))
}

/// If the failure is `unknown-sku`, adds a hint that the SKU may already be retired.
pub(crate) fn maybe_retired(mut failure: Failure) -> Failure {
    if let Failure::Client(ClientError::Refused(problem)) = &mut failure
        && problem.kind() == Some(ProblemType::UnknownSku)
    {
        problem.detail = format!("{} It may be retired already: `holdfast audit log` would show that.", problem.detail).into();
    }
    failure
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::Problem;

    use super::*;

    #[test]
    fn only_an_unknown_name_may_be_retired_already() {
        let said = |kind| failure("tour", ClientError::Refused(Problem::new(kind, "No.").into())).message(false);
        assert!(said(ProblemType::UnknownSku).starts_with("refused, unknown-sku: No. It may be retired already"));
        assert!(!said(ProblemType::Capacity).contains("retired"));
    }
}
