//! Completes a report with data that is not in history: names, waiting buyers, and this node's refusal counts.

use holdfast_api::alarms::in_words;
use holdfast_api::{RefusalCount, ReportItem, SaleReport, Time};
use holdfast_inventory::{Inventory, SkuId};

use crate::app::reports::Job;
use crate::app::{App, MissingHistory};
use crate::port::Port;
use crate::skus::upwards;

pub(super) fn report<P: Port>(app: &App<P>, job: &Job, lacks: &MissingHistory) -> SaleReport {
    let (mut report, subject) = (job.tally.report(), &job.subject);
    (report.index, report.as_of) = (job.goal.0.0, Time(job.goal.1.0));
    {
        let inventory = app.port.inventory();
        name(&mut report.total, subject.sku, &inventory);
        for (item, path) in report.items.iter_mut().zip(&subject.paths) {
            name(item, path[0], &inventory);
        }
        // History counts the offers of all phases.
        let top = upwards(&inventory, subject.sku).last().map_or(subject.sku, |top| top.id);
        for board in inventory.lines_of(top).filter_map(|line| inventory.board(line)) {
            let line = report.line.get_or_insert_default();
            line.joined += u64::from(board.joined);
            line.waiting += u64::from(board.waiting);
        }
    }
    (report.sku, report.title) = (report.total.sku.clone(), report.total.title.clone());
    report.gaps = subject.lost.iter().map(|range| lacks.name(range)).collect();
    if !report.gaps.is_empty() {
        report.notes.push(format!("The history of {} is lost. The report lacks what happened then.", in_words(&report.gaps)));
    }
    report.history_begin = app.history_begin();
    report
        .notes
        .extend(report.history_begin.map(|begin| format!("History begins at {}. The report lacks what happened before.", begin.at)));
    add_refusals(app, &subject.skus, &mut report);
    report
}

fn name(item: &mut ReportItem, sku: SkuId, inventory: &Inventory) {
    if let Some(sku) = inventory.sku_or_removed(sku) {
        (item.sku, item.title, item.retired) = (sku.name.to_string(), sku.settings.title.as_deref().map(str::to_owned), sku.removed);
    }
}

fn add_refusals<P: Port>(app: &App<P>, skus: &[SkuId], report: &mut SaleReport) {
    let (turned_away, uptime_ms) = (&mut report.turned_away, app.refusals.since.elapsed().as_millis());
    turned_away.node = app.port.node().0;
    turned_away.since = Time(app.port.time().now.0.saturating_sub(uptime_ms.try_into().unwrap_or(u64::MAX)));
    let mut is_whole = true;
    for &sku in skus {
        let counts = app.refusals.of(sku);
        is_whole &= counts.is_some();
        for (reason, requests) in counts.unwrap_or_default() {
            let mut count = RefusalCount::default();
            (count.sku, count.reason, count.requests) = (app.names.of(sku, || app.port.inventory()), reason.name().to_owned(), requests);
            turned_away.counts.push(count);
        }
    }
    if !is_whole {
        report.notes.push("This node has refused orders of too many SKUs since its start, and has not counted those of some items.".into());
    }
}
