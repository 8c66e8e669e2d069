//! `holdfast sale report`: asks a node for the report of a sale until it is ready, and prints it.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::{ReportItem, SaleReport, SoldBy, Time};
use holdfast_node_export::report::{HEADINGS, rows};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::{REPORT_BAR_COLUMNS, REPORT_TIMELINE_ROWS};
use crate::output::{self, counted, or_dash, table_lines};
use crate::progress::Progress;
use crate::spreadsheet::Target;

#[derive(Debug, Args)]
#[command(mut_arg("out", |out| out.conflicts_with("json")))]
pub(super) struct ReportArgs {
    /// Name of the sale, or of a single SKU. It may be retired.
    sale: String,
    /// Write all figures as CSV, also those over time for each item. --out and --separator imply it.
    #[arg(long, conflicts_with = "json")]
    csv: bool,
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl ReportArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let report = fetch(client, &self.sale).await?;
        if self.endpoints.json {
            return output::json(&report);
        }
        if self.csv || self.target.is_given() {
            let mut export = self.target.begin(&HEADINGS, false)?;
            rows(&report).into_iter().try_for_each(|row| export.record(&(), [row]))?;
            export.finish("row")?;
        } else {
            let parts = [items(&report), timeline(&report), outcomes(&report), turned_away(&report), adjustments(&report)];
            output::lines(&parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(&String::new()))?;
        }
        report.notes.iter().for_each(|note| output::warning(note));
        Ok(())
    }
}

async fn fetch(client: &Client, sale: &str) -> Result<SaleReport, Failure> {
    let progress = Progress::of_percent("reading history");
    loop {
        let answer = client.sale_report(sale).await?;
        match answer.report {
            Some(report) => return Ok(report),
            None => progress.set(answer.percent.into()),
        }
    }
}

fn items(report: &SaleReport) -> Vec<String> {
    let row = |name: String, item: &ReportItem| {
        [name, item.sold.to_string(), item.held.to_string(), item.returned.to_string(), or_dash(item.sold_out_at)]
    };
    let named = |item: &ReportItem| row(if item.retired { format!("{} (retired)", item.sku) } else { item.sku.clone() }, item);
    let total = (report.items.len() != 1).then(|| row("total".into(), &report.total));
    let rows: Vec<_> = report.items.iter().map(named).chain(total).collect();
    let title = format!("{}, as of {}", report.title.as_ref().unwrap_or(&report.sku), report.as_of);
    [vec![title], table_lines(["SKU", "SOLD", "HELD", "RETURNED", "FIRST SOLD OUT"], &rows)].concat()
}

fn timeline(report: &SaleReport) -> Vec<String> {
    let steps = &report.total.timeline;
    let Some(most) = steps.iter().map(|step| step.sold.max(1)).max() else { return Vec::new() };
    let row = |step: &SoldBy| {
        let bar = "#".repeat(usize::try_from((step.sold * REPORT_BAR_COLUMNS).div_ceil(most)).unwrap_or_default());
        [Time(step.at.0 + report.step_ms).min(report.as_of).to_string(), step.sold.to_string(), bar]
    };
    let rows: Vec<_> = steps.chunks(steps.len().div_ceil(REPORT_TIMELINE_ROWS)).filter_map(<[_]>::last).map(row).collect();
    table_lines(["BY", "SOLD", ""], &rows)
}

fn outcomes(SaleReport { total, rush, holds, payment, channels, line, .. }: &SaleReport) -> Vec<String> {
    let mut fields = Vec::new();
    if let Some(rush) = rush
        && let Some((first, last)) = rush.timeline.first().zip(rush.timeline.last())
    {
        let (units, seconds) = (last.sold.saturating_sub(rush.sold_before), (last.at.0 + rush.step_ms - first.at.0) / 1_000);
        fields.push(("rush", format!("{} in {seconds} s from {}", counted(units, "unit"), first.at)));
    }
    if holds.placed > 0 {
        let ends = format!("{} expired, {} released, {} replaced, {} open", holds.expired, holds.released, holds.replaced, holds.open);
        fields.push(("holds", format!("{} placed: {} paid ({} late), {ends}", holds.placed, holds.paid, holds.paid_late)));
    }
    if let Some(times) = payment {
        let [median, p90, longest] =
            [times.median_ms, times.p90_ms, times.longest_ms].map(|ms| format!("{}.{} s", ms / 1_000, ms % 1_000 / 100));
        fields.push(("time to pay", format!("half within {median}, nine in ten within {p90}, all within {longest}")));
    }
    for channel in channels {
        let name = match channel.channel.as_str() {
            "presale" => "by presale",
            "line" => "by queue",
            "moved" => "moved here",
            "box_office" => "box office",
            "import" => "imported",
            _ => "public sale",
        };
        let which = channel.presale.as_ref().map_or_default(|name| format!(" ({name})"));
        fields.push((name, format!("{} in {}{which}", counted(channel.units, "unit"), counted(channel.orders, "order"))));
    }
    if total.returned > 0 || total.changed != 0 {
        fields.push(("afterwards", format!("{} returned, {:+} by changes of orders", counted(total.returned, "unit"), total.changed)));
    }
    if let Some(line) = line {
        let drawn = line.drawn.map_or_default(|drawn| format!(", {drawn} in the raffle"));
        let ends = format!("{} paid, {} expired, {} released", line.paid, line.expired, line.released);
        fields.push(("queue", format!("{} joined{drawn}, {} waiting, {} served: {ends}", line.joined, line.waiting, line.served)));
    }
    output::field_lines(&fields)
}

fn turned_away(SaleReport { turned_away, .. }: &SaleReport) -> Vec<String> {
    let rows: Vec<_> =
        turned_away.counts.iter().map(|count| [count.sku.clone(), count.reason.clone(), count.requests.to_string()]).collect();
    let whose = format!("Turned away by node {} alone, since its start at {}:", turned_away.node, turned_away.since);
    if rows.is_empty() {
        vec![format!("{whose} nobody")]
    } else {
        [vec![whose], table_lines(["SKU", "REASON", "REQUESTS"], &rows)].concat()
    }
}

fn adjustments(SaleReport { adjustments, adjustments_left_out, .. }: &SaleReport) -> Vec<String> {
    if adjustments.is_empty() {
        return Vec::new();
    }
    let rows =
        adjustments.iter().map(|change| [change.at.to_string(), change.sku.clone(), format!("{:+}", change.delta), change.reason.clone()]);
    let mut lines = table_lines(["STOCK CHANGED", "SKU", "UNITS", "REASON"], &rows.collect::<Vec<_>>());
    lines.extend((*adjustments_left_out > 0).then(|| format!("Not shown: {}.", counted(*adjustments_left_out, "older change"))));
    lines
}
