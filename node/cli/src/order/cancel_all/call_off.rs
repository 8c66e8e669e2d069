//! `holdfast sku call-off`: calls a sale off, cancels its orders, and shows the payments that the shop must refund.
//!
//! It differs from `order cancel --sku` in two ways, as the console does. The merchant chooses which of the sale's `items` stay sold. And
//! its list of refunds, which comes from the node, includes orders that somebody else has cancelled.

use clap::Args;
use holdfast_client::api::{Halt, HistoryBegin, HistoryGap, Refund, RefundQuery};
use holdfast_client::{Client, ClientError};
use holdfast_node_export::refunds::{HEADINGS, in_call_off, is_of_earlier_call_off, rows};
use serde::Serialize;

use super::items::{Choices, Items};
use super::report::{Action, Entry, Report};
use super::{Job, broken_off, contents, goods_of};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::history;
use crate::order::show::marked_lines;
use crate::output::{self, counted, or_dash};
use crate::progress::Progress;
use crate::spreadsheet::Target;

const OUT: &str = "Write the refunds to this file. A name that ends with .xlsx gives a workbook. Default: print them";
const MADE_ALREADY: &str = "If it refunds from webhooks or the feed, it makes those with a payment by itself. Make none twice.";

#[derive(Debug, Args)]
#[command(mut_arg("out", |out| out.help(OUT)), mut_arg("separator", |separator| separator.requires("out")))]
pub(crate) struct CallOffArgs {
    /// Name of the SKU or the sale.
    sku: String,
    /// Call the sale off, and cancel its orders. That cannot be undone.
    #[arg(long)]
    apply: bool,
    /// Cancel confirmed orders completely, including their other SKUs. Default: they keep those. Held orders are always released whole.
    #[arg(long)]
    whole_orders: bool,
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
        let (under, mut retired) = contents(client, &sku).await?;
        let mut items = Items::read(client, &sku, &under, &retired).await;
        items.choose(&self.choices, &sku)?;
        if self.apply && !self.endpoints.json {
            items.ask()?;
        }
        // Goods with paid orders cannot be retired during a call-off.
        items.retire_spared(client, self.apply).await?;
        items.warning().filter(|_| self.apply).inspect(|warning| output::warning(&format!("warning: {warning}")));
        if self.apply {
            client
                .call_off_sku(&sku.sku, &holdfast_client::api::CallOff::default())
                .await
                .map_err(|error| Failure::of_change(error, "Repeat the command: it does nothing twice"))?;
        }
        let failed = |failure: Failure| if self.apply { broken_off(&sku.sku, &failure) } else { failure };
        // Goods may have entered the sale during the question.
        let under = if self.apply { contents(client, &sku).await.map_err(failed)?.0 } else { under };
        let mut goods = goods_of(&sku, under);
        goods.retain(|goods| !items.spares(&goods.sku, false));
        retired.retain(|goods| !items.spares(&goods.sku, true));
        let job = Job { client, sku: &sku.sku, goods: &goods, retired: &retired, whole_orders: self.whole_orders };
        let mut report = job.plan().await.map_err(failed)?;
        let outcome = if self.apply { job.carry_out(&mut report).await } else { Ok(()) };
        // List no refunds yet if a failure has left orders to cancel or release: the next run will list them all. Orders whose cancel
        // was refused do not count here, because another run could not cancel them either.
        if outcome.is_err() && report.count(Action::Cancel) + report.count(Action::Release) > 0 {
            return outcome;
        }
        self.show(client, Some((&report, &items))).await.map_err(failed).and(outcome)
    }

    /// `work` is `None` if the sale is gone.
    async fn show(&self, client: &Client, work: Option<(&Report, &Items)>) -> Result<(), Failure> {
        let (work, items) = work.unzip();
        let idle = Report { sku: self.sku.clone(), ..Report::default() };
        let report = work.unwrap_or(&idle);
        let refused = report.orders.iter().filter(|entry| entry.action == Action::Refused);
        let mut summary = Summary {
            sku: &report.sku,
            applied: self.apply,
            items,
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
            if summary.call_off.is_some() && summary.units_left > 0 {
                let incomplete = format!("the file is incomplete: orders still have {}", counted(summary.units_left, "unit"));
                // With `--apply`, the cancels decide the exit code. No run can list the units of dropped orders.
                if self.apply || report.orders.is_empty() && report.gaps.is_empty() && report.history_begin.is_some() {
                    output::warning(&format!("warning: {incomplete}"));
                } else {
                    outcome = Err(Failure::Failed(format!("{incomplete}. Repeat with --apply")));
                }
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
            let rows: Vec<_> = listed.into_iter().map(row).collect();
            output::lines(&output::trimmed_table_lines(
                ["ORDER", "IN CALL-OFF", "BUYER", "REFERENCE", "PAYMENTS", "UNITS", "NOTE"],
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
                *(if refund.in_call_off { &mut self.in_call_off } else { &mut self.others }) += 1;
                self.earlier += u64::from(is_of_earlier_call_off(&refund, self.call_off.as_ref()));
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
        let remarks = [
            history::passed(&self.gaps, "refunds"),
            history::begins(self.history_begin),
            (self.others > 0).then_some(others),
            state,
            (self.in_call_off > 0).then(|| MADE_ALREADY.to_owned()),
            (self.earlier > 0).then(|| {
                format!("That includes {} of an earlier call-off, with a note. Make none twice.", counted(self.earlier, "refund"))
            }),
            report.is_some_and(|report| report.has_more).then(|| "There are more orders than one run takes.".into()),
            self.items.filter(|_| !self.applied).and_then(Items::warning),
            (has_work && !self.applied).then(|| format!("{work}. Nothing was changed: repeat with --apply.")),
        ];
        let refused = self.refused.iter().map(|Refused { order, note }| format!("{order} cannot be cancelled: {note}"));
        let items = self.items.filter(|items| !self.applied && has_work || items.spares_any()).map_or_default(Items::table);
        items.into_iter().chain(refused).chain(remarks.into_iter().flatten()).collect()
    }
}

fn row(refund: &Refund) -> [String; 7] {
    let payments = or_dash((!refund.payments.is_empty()).then(|| refund.payments.join(" ")));
    let (buyer, reference, units) =
        (output::buyer(&refund.buyer), or_dash(refund.reference.as_ref()), marked_lines(&refund.lines, &refund.retired));
    [refund.order.clone(), in_call_off(refund).into(), buyer, reference, payments, units, refund.note.clone()]
}
