//! A report as one table, with one figure in each row. A spreadsheet filters it by its first column.

use std::borrow::Cow;

use holdfast_api::{ReportItem, SaleReport, SoldBy, Time};

use crate::Cell;

/// The first row.
pub const HEADINGS: [&str; 7] = ["section", "sku", "title", "at", "what", "number", "note"];

/// The rows of a report.
pub fn rows(report: &SaleReport) -> Vec<Vec<Cell<'_>>> {
    let mut table = Table { report, rows: Vec::new() };
    table.add("report", of(&report.total), Some(report.as_of), "counted up to log index", Some(report.index), None);
    for note in &report.notes {
        table.add("report", of(&report.total), None, "warning", None, Some(note.into()));
    }
    table.item("total", &report.total);
    report.items.iter().for_each(|item| table.item("item", item));
    table.holds();
    table.channels_and_line();
    table.refusals_and_stock();
    table.timeline("total over time", &report.total, &report.total.timeline, report.step_ms);
    report.items.iter().for_each(|item| table.timeline("item over time", item, &item.timeline, report.step_ms));
    if let Some(rush) = &report.rush {
        table.timeline("rush", &report.total, &rush.timeline, rush.step_ms);
    }
    table.rows
}

/// The SKU and the title of a row.
type Subject<'a> = (&'a str, Option<&'a str>);

fn of(item: &ReportItem) -> Subject<'_> {
    (&item.sku, item.title.as_deref())
}

struct Table<'a> {
    report: &'a SaleReport,
    rows: Vec<Vec<Cell<'a>>>,
}

impl<'a> Table<'a> {
    /// A retired item may share its SKU with a newer one. A row that has only the SKU then gets no title, instead of a wrong one.
    fn named(&self, sku: &'a str) -> Subject<'a> {
        let mut titles =
            self.report.items.iter().chain([&self.report.total]).filter(|item| item.sku == sku).map(|item| item.title.as_deref());
        let first = titles.next().flatten();
        (sku, first.filter(|_| titles.all(|title| title == first)))
    }

    fn add(
        &mut self,
        section: &'a str,
        (sku, title): Subject<'a>,
        at: Option<Time>,
        what: impl Into<Cow<'a, str>>,
        number: Option<u64>,
        note: Option<Cow<'a, str>>,
    ) {
        let title = Cell::optional(title);
        let (at, number) = (at.map_or(Cell::Empty, Cell::Time), number.map_or(Cell::Empty, Cell::Number));
        self.rows.push(vec![Cell::text(section), Cell::text(sku), title, at, Cell::text(what), number, Cell::optional(note)]);
    }

    fn counts(&mut self, section: &'a str, counts: &[(&'a str, u64)]) {
        for &(what, number) in counts {
            self.add(section, of(&self.report.total), None, what, Some(number), None);
        }
    }

    fn item(&mut self, section: &'a str, item: &'a ReportItem) {
        let changed = (if item.changed > 0 { "units gained by changes" } else { "units lost by changes" }, item.changed.unsigned_abs());
        for (what, units) in [("units sold", item.sold), ("units held", item.held), ("units returned", item.returned), changed] {
            self.add(section, of(item), None, what, Some(units), item.retired.then(|| "retired".into()));
        }
        for (what, at) in [("first sold out", item.sold_out_at), ("last sold out", item.last_sold_out_at)] {
            if at.is_some() {
                self.add(section, of(item), at, what, None, None);
            }
        }
    }

    fn timeline(&mut self, section: &'a str, item: &'a ReportItem, steps: &[SoldBy], step_ms: u64) {
        for step in steps {
            let end = Time(step.at.0 + step_ms).min(self.report.as_of);
            self.add(section, of(item), Some(end), "units sold by then", Some(step.sold), None);
        }
    }

    fn holds(&mut self) {
        let SaleReport { total, holds, payment, .. } = self.report;
        self.counts("holds", &[("placed", holds.placed), ("paid", holds.paid), ("of those, paid late", holds.paid_late)]);
        self.counts(
            "holds",
            &[("expired", holds.expired), ("released", holds.released), ("replaced", holds.replaced), ("open", holds.open)],
        );
        let Some(times) = payment else { return };
        self.counts("payment", &[("median ms", times.median_ms), ("90th percentile ms", times.p90_ms), ("longest ms", times.longest_ms)]);
        let mut from = 0;
        for bar in &times.spread {
            let to = bar.up_to_ms.map(|ms| ms / 1_000);
            let what = to.map_or_else(|| format!("orders after more than {from} s"), |to| format!("orders after {from} to {to} s"));
            self.add("payment", of(total), None, what, Some(bar.orders), None);
            from = to.unwrap_or_default();
        }
    }

    fn channels_and_line(&mut self) {
        let SaleReport { total, channels, line, .. } = self.report;
        for channel in channels {
            for (what, number) in [("orders", channel.orders), ("units", channel.units)] {
                self.add(
                    "channel",
                    of(total),
                    None,
                    format!("{} {what}", channel.channel),
                    Some(number),
                    channel.presale.as_ref().map(Into::into),
                );
            }
        }
        let Some(line) = line else { return };
        self.counts("line", &[("joined", line.joined), ("waiting", line.waiting), ("served", line.served), ("paid", line.paid)]);
        self.counts("line", &[("expired", line.expired), ("released", line.released)]);
        if line.drawn.is_some() {
            self.add("line", of(total), line.drawn_at, "in the draw", line.drawn, None);
        }
    }

    fn refusals_and_stock(&mut self) {
        let SaleReport { total, turned_away, adjustments, adjustments_left_out, .. } = self.report;
        let whose = format!("only requests to node {} since it started", turned_away.node);
        let all = turned_away.counts.iter().map(|count| count.requests).sum();
        self.add("turned away in all", of(total), Some(turned_away.since), "requests", Some(all), Some(whose.into()));
        for count in &turned_away.counts {
            self.add("turned away", self.named(&count.sku), None, &count.reason, Some(count.requests), None);
        }
        if *adjustments_left_out > 0 {
            self.counts("stock", &[("older changes left out", *adjustments_left_out)]);
        }
        for change in adjustments {
            let what = if change.delta < 0 { "units removed" } else { "units added" };
            let why =
                change.reference.as_ref().map_or_else(|| change.reason.clone(), |reference| format!("{} ({reference})", change.reason));
            self.add("stock", self.named(&change.sku), Some(change.at), what, Some(change.delta.unsigned_abs()), Some(why.into()));
        }
    }
}
