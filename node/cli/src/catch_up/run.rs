//! `holdfast catch-up run`. It keeps no progress of its own: the cluster knows what it has, so a second run sends everything again.
//!
//! Order: the backup's steps, the shop's payments, the refusals of a call-off that is left out, and then the mark that the backup is
//! repeated. So `catch-up end` is refused after a run that was broken off.

use std::path::PathBuf;

use clap::Args;
use holdfast_api::limits::MAX_CATCH_UP_ITEMS;
use holdfast_api::{CatchUp, CatchUpOutcome, CatchUpResult, LaterSteps, ShopPayment, ShopPayments};
use holdfast_client::{Client, ClientError};
use holdfast_inventory::catch_up::Step;
use holdfast_inventory::codec;
use serde::Serialize;
use tokio::task::block_in_place;

use super::choice::{Choice, Without, read_without};
use super::{ReadLater, shop_file};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::CATCH_UP_REQUEST_BYTES;
use crate::list::{self, List};
use crate::output::{self, counted};
use crate::progress::Progress;

#[derive(Debug, Args)]
pub(super) struct RunArgs {
    /// The folder that was restored with --before or --until, or the file `.later` beside the backup of a stopped node.
    #[arg(value_name = "BACKUP", required_unless_present = "payments")]
    backup: Option<PathBuf>,
    /// CSV with the shop's payments and refunds since the backup. Its columns are type (payment or refund), order and payment, and as
    /// needed buyer, sku, quantity, seats, from, to, amount, refund, reference and replaces.
    #[arg(long, value_name = "FILE")]
    payments: Option<PathBuf>,
    /// Leave out the operators' changes at these log indexes, or `none`. Default: the change before which the restore has stopped.
    #[arg(long, value_name = "INDEXES", requires = "backup", value_parser = |text: &str| list::read(text, read_without))]
    without: Vec<List<Without>>,
    /// Enter the payments although the backup has later entries that were not repeated, as when its folder is lost.
    #[arg(long, conflicts_with = "backup")]
    discard_later: bool,
    /// Make the changes.
    #[arg(long)]
    apply: bool,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Default, Serialize)]
struct Report {
    applied: bool,
    #[serde(flatten)]
    choice: Choice,
    payments: u64,
    refunds: u64,
    done: u64,
    known: u64,
    failed: Vec<Failed>,
}

#[derive(Serialize)]
struct Failed {
    #[serde(skip_serializing_if = "Option::is_none")]
    order: Option<String>,
    detail: String,
}

pub(super) async fn run(args: &RunArgs, read_later: ReadLater) -> Result<(), Failure> {
    let (client, json) = (args.endpoints.patient_client()?, args.endpoints.json);
    let state = client.cluster().await?.catch_up.ok_or_else(|| Failure::failed("the cluster is not catching up after a restore"))?;
    let payments = args.payments.as_deref().map(shop_file::read).transpose()?.unwrap_or_default();
    let (digest, choice) = choose(args, &state, read_later)?;
    let mut report = Report {
        applied: args.apply,
        choice,
        payments: payments.iter().filter(|payment| !payment.lines.is_empty() || !payment.refunded).count() as u64,
        refunds: payments.iter().map(|payment| payment.returns.len() as u64 + u64::from(payment.refunded)).sum(),
        ..Report::default()
    };
    if !json {
        report.show_plan(args)?;
    }
    if report.choice.is_open {
        let ways = "name the mistake with --without INDEX, or repeat all changes with --without none";
        return Err(Failure::Usage(format!("the restore has not stopped directly before one of the operators' changes: {ways}")));
    }
    if report.choice.cancels_left_out > 0 && args.payments.is_none() {
        return Err(Failure::Usage(format!(
            "the call-off that is left out has cancelled {}, and the shop may have refunded them. Add --payments with its refunds since {}",
            counted(report.choice.cancels_left_out, "paid order"),
            state.payments_since
        )));
    }
    if args.apply {
        report.send(&client, digest.as_deref(), payments).await.map_err(broken_off)?;
    }
    if json { output::json(&report) } else { report.show_result() }?;
    match report.failed.len() as u64 {
        0 => Ok(()),
        failed => Err(Failure::Failed(format!(
            "{} could not be brought back. Remove the cause and run this again, or settle with those buyers after `holdfast catch-up end`",
            counted(failed, "step")
        ))),
    }
}

/// Rewords an outage, whose usual message says that nothing was done.
fn broken_off(error: ClientError) -> Failure {
    match error {
        ClientError::Unavailable { detail, .. } | ClientError::Unknown { detail, .. } => {
            Failure::Failed(format!("{}. The catch-up is not complete: run this command again", detail.trim_end_matches('.')))
        }
        other => other.into(),
    }
}

/// The digest that names the backup, if one is given, and its steps.
fn choose(args: &RunArgs, state: &CatchUp, read_later: ReadLater) -> Result<(Option<String>, Choice), Failure> {
    let Some(backup) = &args.backup else {
        return match state.pending.first() {
            Some(pending) if !args.discard_later => Err(Failure::Usage(format!(
                "the backup of cluster {} has entries after the restored point, which come first: name its folder",
                pending.cluster_id
            ))),
            _ => Ok((None, Choice::default())),
        };
    };
    // After two restores, the steps of the older backup come first.
    let allowed: Vec<_> = state.pending.iter().take(1).chain(&state.repeated).cloned().collect();
    if allowed.is_empty() {
        return Err(Failure::usage("the restore has taken all that its backup had: leave BACKUP out"));
    }
    let (entries, later) = block_in_place(|| read_later(backup, &allowed))?;
    let mut without = list::all(&args.without);
    // A stopped node's backup ends at a damaged entry, and not before a mistake.
    without.extend((!backup.is_dir()).then_some(None));
    Ok((Some(entries.digest), Choice::new(later, entries.index, &without)?))
}

impl Report {
    async fn send(&mut self, client: &Client, digest: Option<&str>, payments: Vec<ShopPayment>) -> Result<(), ClientError> {
        let (steps, refusals) = (std::mem::take(&mut self.choice.chosen), std::mem::take(&mut self.choice.refusals));
        let progress = Progress::of_items("catching up", Some((steps.len() + payments.len()) as u64));
        let request = |steps: &[Step], last| LaterSteps::new(digest.unwrap_or_default().to_owned(), &codec::encode(&steps), last);
        for steps in pieces(&steps, |step| codec::encode(step).len()) {
            self.count(client.catch_up_steps(&request(steps, false)).await?.results);
            progress.add(steps.len());
        }
        for payments in pieces(&payments, |payment| serde_json::to_vec(payment).map_or(0, |json| json.len())) {
            let mut request = ShopPayments::default();
            (request.payments, request.ignore_pending) = (payments.to_vec(), true);
            self.count(client.catch_up_payments(&request).await?.results);
            progress.add(payments.len());
        }
        for refusals in pieces(&refusals, |step| codec::encode(step).len()) {
            self.count(client.catch_up_steps(&request(refusals, false)).await?.results);
        }
        if digest.is_some() {
            client.catch_up_steps(&request(&[], true)).await?;
        }
        Ok(())
    }

    fn count(&mut self, results: Vec<CatchUpResult>) {
        for CatchUpResult { result, order, detail } in results {
            match result {
                CatchUpOutcome::Done => self.done += 1,
                CatchUpOutcome::Known => self.known += 1,
                _ => self.failed.push(Failed { order, detail: detail.unwrap_or_default() }),
            }
        }
    }

    fn show_plan(&self, args: &RunArgs) -> Result<(), Failure> {
        let Choice { steps, acts, cancels_left_out, .. } = &self.choice;
        let counts = [(steps.orders, "order"), (steps.payments, "payment"), (steps.returns, "return"), (steps.refusals, "refusal")];
        let counts = counts.into_iter().chain([(steps.changes, "change")]).map(|(number, noun)| counted(number, noun));
        let mut fields = Vec::from_iter(args.backup.as_ref().map(|_| ("from the backup", counts.collect::<Vec<_>>().join(", "))));
        let spared =
            || format!("{} of a call-off. Only those that the shop has refunded are cancelled", counted(*cancels_left_out, "cancel"));
        fields.extend((*cancels_left_out > 0).then(|| ("left out", spared())));
        let from_shop = || format!("{}, {}", counted(self.payments, "payment"), counted(self.refunds, "refund"));
        fields.extend(args.payments.as_ref().map(|_| ("from the shop", from_shop())));
        output::fields(&fields)?;
        if acts.is_empty() {
            return Ok(());
        }
        let rows = acts.iter().map(|act| {
            let fate = if act.left_out { "LEAVE OUT" } else { "repeat" };
            [act.index.to_string(), act.at.to_string(), output::or_dash(act.who.as_ref()), fate.to_owned(), act.what.clone()]
        });
        output::line("")?;
        output::table(["INDEX", "TIME", "WHO", "DO", "CHANGE"], &rows.collect::<Vec<_>>())
    }

    fn show_result(&self) -> Result<(), Failure> {
        output::line("")?;
        if !self.applied {
            return output::line("Nothing was changed. Add --apply to do this.");
        }
        let failed =
            self.failed.iter().map(|failed| format!("FAILED {}: {}", failed.order.as_deref().unwrap_or("a change"), failed.detail));
        output::lines(&failed.collect::<Vec<_>>())?;
        output::line(&format!("Brought back {}, and the cluster had {} already. Next: `holdfast catch-up end`", self.done, self.known))
    }
}

/// Splits `items` into requests of bounded count and size. A larger item goes alone.
fn pieces<T>(mut items: &[T], bytes_of: impl Fn(&T) -> usize) -> impl Iterator<Item = &[T]> {
    std::iter::from_fn(move || {
        let mut bytes = 0;
        let fitting = items.iter().take(MAX_CATCH_UP_ITEMS).take_while(|item| {
            bytes += bytes_of(item);
            bytes <= CATCH_UP_REQUEST_BYTES
        });
        let (piece, rest) = items.split_at_checked(fitting.count().max(1))?;
        items = rest;
        Some(piece)
    })
}
