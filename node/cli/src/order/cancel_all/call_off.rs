//! `holdfast sku call-off`: calls a sale off, cancels its orders, and shows the payments that the shop must refund.
//!
//! Its list of refunds comes from the node. So unlike the report of `order cancel --sku`, it has the orders of every run.

use clap::Args;
use holdfast_client::api::{CallOffInfo, CallOffState, Halt, HistoryBegin, HistoryGap, Refund, RefundQuery};
use holdfast_client::{Client, ClientError};
use holdfast_node_export::refunds::{HEADINGS, in_call_off, is_of_earlier_call_off, rows};
use serde::Serialize;

use super::items::{self, Choices, Items};
use super::report::{Action, Entry, Report};
use super::scope::{self, Scope};
use super::{broken_off, follow};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::history;
use crate::order::show::marked_lines;
use crate::output::{self, counted, or_dash};
use crate::progress::Progress;
use crate::spreadsheet::Target;

const OUT: &str = "Write the refunds to this file. A name that ends with .xlsx gives a workbook. Default: print them";
const MADE_ALREADY: &str = "If it pays refund records, it makes these by itself, or asks a person. Make none twice.";

#[derive(Debug, Args)]
#[command(mut_arg("out", |out| out.help(OUT)), mut_arg("separator", |separator| separator.requires("out")))]
pub(crate) struct CallOffArgs {
    /// Name of the SKU or the sale.
    sku: String,
    /// Call the sale off, and cancel its orders. That cannot be undone.
    #[arg(long)]
    apply: bool,
    /// Cancel no further order: those that are left stay as they are. This also ends the alarm of a call-off that is undecided or stuck.
    #[arg(long, conflicts_with_all = ["whole_orders", "past", "refund", "spare", "settled"])]
    keep_orders: bool,
    #[command(flatten)]
    choices: Choices,
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    pub(crate) endpoints: Endpoints,
}

/// The result of `sku call-off`, which `--json` prints.
#[derive(Default, Serialize)]
struct Summary<'a> {
    sku: &'a str,
    applied: bool,
    #[serde(skip)]
    keeps_orders: bool,
    /// How far the call-off was before this command.
    #[serde(skip)]
    before: Option<&'a CallOffInfo>,
    #[serde(skip_serializing_if = "Option::is_none")]
    call_off: Option<Halt>,
    #[serde(skip_serializing_if = "Option::is_none")]
    items: Option<&'a Items>,
    to_cancel: u64,
    to_release: u64,
    refused: Vec<Refused<'a>>,
    units_left: u64,
    /// The number of refunds for cancels made after the sale was called off. `others` counts all other refunds.
    in_call_off: u64,
    others: u64,
    /// How many of `in_call_off` were due before the present call-off.
    earlier: u64,
    /// The number of cancels whose money had left already. They count as no refund.
    settled: u64,
    /// The list of refunds. `None` if `--out` writes it to a file.
    #[serde(skip_serializing_if = "Option::is_none")]
    refunds: Option<Vec<Refund>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    gaps: Vec<HistoryGap>,
    #[serde(skip_serializing_if = "Option::is_none")]
    history_begin: Option<HistoryBegin>,
}

#[derive(Serialize)]
struct Refused<'a> {
    order: &'a str,
    note: &'a str,
}

impl CallOffArgs {
    pub(crate) async fn run(&self, client: &Client) -> Result<(), Failure> {
        // Check the output file first, so that an unwritable file stops the command before anything is cancelled.
        self.target.check_writable(&HEADINGS, self.endpoints.json)?;
        let sku = match client.sku_info(&self.sku).await {
            // A sale that is retired or removed may still have its list.
            Err(ClientError::Refused(_)) if client.refund_page(&self.sku, &RefundQuery::default()).await.is_ok() => {
                return self.show(client, None).await;
            }
            sku => sku?,
        };
        if self.keep_orders {
            if self.apply {
                scope::keep_orders(client, &sku.sku).await?;
            }
            return self.show(client, None).await;
        }
        let mut scope = Scope::read(client, sku, &self.choices).await?;
        if !self.apply {
            return self.show(client, Some((&scope.plan().await?, &scope))).await;
        }
        scope.resolve(!self.endpoints.json).await?;
        let (report, outcome) = if scope.before.is_some() {
            let end = scope.refund().await?;
            let stuck = end.stuck_orders.iter().map(|id| Entry::new(id.clone(), String::new(), None).refused(follow::STUCK));
            (Report { sku: end.sku.clone(), orders: stuck.collect(), ..Report::default() }, follow::verdict(&end, &scope.items))
        } else {
            scope.cancel_listed().await?
        };
        // List no refunds yet if a failure has left orders to cancel or release: the next run will list them all. Orders whose cancel
        // was refused do not count here, because another run could not cancel them either.
        if outcome.is_err() && report.count(Action::Cancel) + report.count(Action::Release) > 0 {
            return outcome;
        }
        self.show(client, Some((&report, &scope))).await.map_err(|failure| broken_off(&self.sku, &failure)).and(outcome)
    }

    /// `work` is `None` if the sale is gone, or keeps its orders.
    async fn show(&self, client: &Client, work: Option<(&Report, &Scope<'_>)>) -> Result<(), Failure> {
        let (work, scope) = work.unzip();
        let idle = Report { sku: self.sku.clone(), ..Report::default() };
        let report = work.unwrap_or(&idle);
        let refused = report.orders.iter().filter(|entry| entry.action == Action::Refused);
        let mut summary = Summary {
            sku: &report.sku,
            applied: self.apply,
            keeps_orders: self.keep_orders,
            before: scope.and_then(|scope| scope.before.as_ref()),
            items: scope.map(|scope| &scope.items),
            to_cancel: report.count(Action::Cancel),
            to_release: report.count(Action::Release),
            refused: refused.map(|Entry { order, note, .. }| Refused { order, note }).collect(),
            ..Summary::default()
        };
        let mut outcome = Ok(());
        if self.target.is_given() {
            let mut export = self.target.begin(&HEADINGS, self.endpoints.json)?;
            summary.read(client, |refund| export.record(&refund, rows(&refund))).await?;
            export.finish("refund")?;
            // With `--apply`, the cancels decide the exit code.
            if !self.apply && summary.call_off.is_some() && summary.units_left > 0 {
                let left = counted(summary.units_left, "unit");
                outcome = Err(Failure::Failed(format!("the file is incomplete: orders still have {left}. Repeat with --apply")));
            }
        } else {
            let (progress, mut all) = (Progress::of_items("listing refunds", None), Vec::new());
            let keep = |refund| {
                progress.add(1);
                all.push(refund);
                Ok(())
            };
            summary.read(client, keep).await?;
            summary.refunds = Some(all);
        }
        if self.endpoints.json {
            return output::json(&summary).and(outcome);
        }
        let mut listed: Vec<&Refund> = summary.refunds.iter().flatten().collect();
        listed.sort_by_key(|refund| refund.in_call_off);
        if !listed.is_empty() {
            let amount = if listed.iter().any(|refund| refund.amount.is_some()) { "AMOUNT" } else { "" };
            let rows: Vec<_> = listed.into_iter().map(row).collect();
            output::lines(&output::trimmed_table_lines(
                ["ORDER", "IN CALL-OFF", "BUYER", "REFERENCE", "PAYMENTS", "UNITS", amount, "NOTE"],
                &rows,
            ))?;
        }
        output::lines(&summary.sentences(work)).and(outcome)
    }
}

impl Summary<'_> {
    /// Reads all pages of refunds, counts the refunds, and passes each to `take`.
    async fn read(&mut self, client: &Client, mut take: impl FnMut(Refund) -> Result<(), Failure>) -> Result<(), Failure> {
        let mut query = RefundQuery::default();
        loop {
            let page = client.refund_page(self.sku, &query).await?;
            if query.cursor.is_none() {
                (self.call_off, self.units_left) = (page.call_off, page.units_left);
            }
            for refund in page.refunds {
                if refund.settled {
                    self.settled += 1;
                } else {
                    *(if refund.in_call_off { &mut self.in_call_off } else { &mut self.others }) += 1;
                    self.earlier += u64::from(is_of_earlier_call_off(&refund, self.call_off.as_ref()));
                }
                take(refund)?;
            }
            history::gather(&mut self.gaps, page.gaps);
            (query.cursor, self.history_begin) = (page.next, page.history_begin);
            if query.cursor.is_none() {
                return Ok(());
            }
        }
    }

    fn sentences(&self, report: Option<&Report>) -> Vec<String> {
        let (name, refunds) = (self.sku, counted(self.in_call_off, "refund"));
        let others = format!(
            "Listed, but not due by this call-off: {}. Read their notes, and check whether your shop has made them.",
            counted(self.others, "refund")
        );
        let state = self.call_off.as_ref().map(|_| match self.units_left {
            0 => format!("{name} is called off. Your shop has {refunds} to make."),
            left => {
                format!("{name} is called off, but orders still have {}. Your shop has {refunds} to make so far.", counted(left, "unit"))
            }
        });
        let state =
            state.or_else(|| (self.in_call_off > 0).then(|| format!("{name} was called off earlier. Your shop has {refunds} to make.")));
        let has_work = report.is_some() && self.call_off.is_none() || self.to_cancel + self.to_release > 0;
        let work = format!("{} to cancel, {} to release", counted(self.to_cancel, "order"), self.to_release);
        let progress = self.before.filter(|info| !self.applied && matches!(info.state, CallOffState::Running | CallOffState::Stuck));
        let remarks = [
            history::passed(&self.gaps, "refunds"),
            history::begins(self.history_begin),
            (self.others > 0).then_some(others),
            (self.settled > 0).then(|| format!("Not due, because the money had left already: {}.", counted(self.settled, "refund"))),
            state,
            (self.in_call_off > 0).then(|| MADE_ALREADY.to_owned()),
            (self.earlier > 0).then(|| {
                format!("That includes {} of an earlier call-off, with a note. Make none twice.", counted(self.earlier, "refund"))
            }),
            report.is_some_and(|report| report.has_more).then(|| "There are more orders than one run takes.".into()),
            report.and_then(|report| items::doubt(&report.undecided)),
            progress.map(|info| info.detail.clone()),
            (self.keeps_orders && !self.applied).then(|| "No order to cancel. Nothing was changed: repeat with --apply.".into()),
            (has_work && !self.applied).then(|| format!("{work}. Nothing was changed: repeat with --apply.")),
        ];
        let refused = self.refused.iter().map(|Refused { order, note }| format!("{order} cannot be cancelled: {note}"));
        let items = self.items.filter(|items| !self.applied && has_work || items.leaves_any()).map_or_default(Items::table);
        items.into_iter().chain(refused).chain(remarks.into_iter().flatten()).collect()
    }
}

fn row(refund: &Refund) -> [String; 8] {
    let payments = or_dash((!refund.payments.is_empty()).then(|| refund.payments.join(" ")));
    let (buyer, reference, units) =
        (output::buyer(&refund.buyer), or_dash(refund.reference.as_ref()), marked_lines(&refund.lines, &refund.retired));
    let amount = refund.amount.map_or_default(|amount| amount.to_string());
    [refund.order.clone(), in_call_off(refund).into(), buyer, reference, payments, units, amount, refund.note.clone()]
}
