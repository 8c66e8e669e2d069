//! Figures as text tables.

use std::fmt;

use super::{Curve, CurvePoint, Point, Report};
use crate::bench::serial::Serial;

/// A header and rows of the same length.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table {
    /// Names of the columns.
    pub head: Vec<&'static str>,
    /// Cells, as they are shown.
    pub rows: Vec<Vec<String>>,
}

/// The name of a column, and how to get its cell for a point.
type Column = (&'static str, fn(&Point) -> String);

const WHAT: Column = ("", |point| point.what.clone());
const ANSWERED: Column = ("ANSWERED/S", |point| whole(point.answered_per_second));
const ACKNOWLEDGED: Column = ("ACKNOWLEDGED/S", |point| whole(point.acknowledged_per_second));
const P50: Column = ("P50 MS", |point| quantile(point, |q| q.p50_ms));
const P99: Column = ("P99 MS", |point| quantile(point, |q| q.p99_ms));
const P99_9: Column = ("P99.9 MS", |point| quantile(point, |q| q.p99_9_ms));
const OFFERED: Column = ("OFFERED/S", |point| point.offered_per_second.map_or_else(dash, whole));
const SATURATED: Column = ("SATURATED", |point| point.saturated.map_or_else(dash, yes_no));
const LITTLE: Column = ("IN FLIGHT", |point| {
    point.little.map_or_else(dash, |little| format!("{:.1}{}", little.expected_connections, if little.holds { "" } else { " (!)" }))
});
const CLIENT_CPU: Column = ("GENERATOR CPU US", |point| point.generator.cpu_us_per_request.map_or_else(dash, |cpu| format!("{cpu:.1}")));
const NODES_CPU: Column = ("NODES CPU US", |point| match point.nodes.map(|nodes| nodes.cpu_us_per_request) {
    Some(Some(cpu)) => format!("{cpu:.1}"),
    Some(None) => dash(),
    None => "unknown".to_owned(),
});
const MEMORY: Column = ("MEMORY MIB", |point| {
    point.nodes.and_then(|nodes| nodes.peak_memory_bytes).map_or_else(|| "unknown".into(), |b| (b >> 20).to_string())
});
const LAG: Column = ("LAG P99 MS", |point| point.generator.lag_p99_ms.map_or_else(dash, |late| format!("{late:.2}")));
const LIMIT: Column = ("LIMITED BY", |point| if point.generator.limit.is_some() { "generator".into() } else { dash() });

const FLASH: [Column; 9] = [
    WHAT,
    ("SENT/S", |point| point.flash.map_or_else(dash, |flash| whole(flash.reached_per_second))),
    ("SOLD OUT AFTER S", |point| point.flash.and_then(|flash| flash.sold_out_after_s).map_or_else(dash, |after| format!("{after:.2}"))),
    ("GOODPUT/S", |point| point.flash.map_or_else(dash, |flash| whole(flash.goodput_per_second))),
    ("ACCEPTED P99 MS", |point| point.latency.acknowledged.map_or_else(dash, |q| figure(q.p99_ms))),
    ("REFUSED P99 MS", |point| point.latency.refused.map_or_else(dash, |q| figure(q.p99_ms))),
    MEMORY,
    ("RECOVERED AFTER S", |point| {
        point.flash.and_then(|flash| flash.recovered_after_s).map_or_else(|| "not seen".into(), |s| format!("{s:.2}"))
    }),
    ("CONSERVED", |point| point.flash.map_or_else(dash, |flash| if flash.sound { "yes".into() } else { "NO".into() })),
];

const SERIAL: [Column; 7] = [
    ("SERIAL PARTS", WHAT.1),
    ("DESK US", |point| point.serial.map_or_else(dash, |serial| figure(serial.desk_us))),
    ("CONSENSUS US", |point| point.serial.map_or_else(dash, |serial| figure(serial.consensus_us))),
    ("LOG US", |point| point.serial.map_or_else(dash, |serial| figure(serial.log_us))),
    ("APPLY US", |point| point.serial.map_or_else(dash, |serial| figure(serial.apply_us))),
    ("LONGEST US", |point| point.serial.map(Serial::longest).map_or_else(dash, |(part, us)| format!("{part} {}", figure(us)))),
    ("CEILING/S", |point| point.serial.map_or_else(dash, |serial| whole(serial.ceiling_per_second))),
];

const OUTCOMES: [Column; 10] = [
    WHAT,
    ("ACKNOWLEDGED", |point| point.counts.acknowledged.to_string()),
    ("REPLAYED", |point| point.counts.replayed.to_string()),
    ("RETRIES", |point| point.counts.retries.to_string()),
    ("STEPS", |point| point.counts.steps.to_string()),
    ("READS", |point| point.counts.reads.to_string()),
    ("REFUSED", |point| by_name(&point.counts.refused)),
    ("UNKNOWN", |point| by_name(&point.counts.unknown)),
    ("ERRORS", |point| point.counts.errors.to_string()),
    ("UNSENT", |point| point.counts.unsent.to_string()),
];

/// Builds the tables of a report, each with its title. Which tables and columns there are depends on the benchmark.
pub(super) fn of(report: &Report) -> Vec<(&'static str, Table)> {
    let figures: &[Column] = match report.mode {
        "ladder" => &[WHAT, ACKNOWLEDGED, P50, P99, P99_9, LITTLE, CLIENT_CPU, NODES_CPU, LIMIT],
        "rate" => &[WHAT, OFFERED, ACKNOWLEDGED, SATURATED, P50, P99, P99_9, LAG, CLIENT_CPU, NODES_CPU, LIMIT],
        "flash" => &FLASH,
        "batch" => &[WHAT, ACKNOWLEDGED, P50, P99, P99_9, CLIENT_CPU, NODES_CPU, LIMIT],
        "purchase" => &[WHAT, ("CONFIRMED/S", ACKNOWLEDGED.1), SATURATED, CLIENT_CPU, NODES_CPU, LIMIT],
        _ => &[WHAT, OFFERED, ANSWERED, ACKNOWLEDGED, P50, P99, P99_9, CLIENT_CPU, NODES_CPU, LIMIT],
    };
    let mut tables = vec![("figures", table(figures, &report.points))];
    if matches!(report.mode, "mix" | "purchase") {
        tables.push(("latencies", latencies(&report.points)));
    }
    tables.push(("outcomes", table(&OUTCOMES, &report.points)));
    if report.points.iter().any(|point| point.serial.is_some()) {
        tables.push(("serial parts", table(&SERIAL, &report.points)));
    }
    tables
}

/// Builds the tables of the `overload` benchmark.
pub(super) fn of_curve(curve: &Curve) -> Vec<(&'static str, Table)> {
    let points = &curve.report.points;
    let append = |table: &mut Table, name, cell: fn(&CurvePoint) -> String| {
        table.head.push(name);
        table.rows.iter_mut().zip(&curve.curve).for_each(|(row, point)| row.push(cell(point)));
    };
    let mut purchases = table(&[WHAT, OFFERED, ("PURCHASES/S", ACKNOWLEDGED.1)], points);
    append(&mut purchases, "OF CAPACITY", |point| format!("{:.2}", point.share_of_capacity));
    if curve.curve.iter().any(|point| !point.purchases_after.is_empty()) {
        append(&mut purchases, "RECOVERED WITHIN S", |point| match point.recovered_within_s {
            Some(seconds) => seconds.to_string(),
            None if point.purchases_after.is_empty() => dash(),
            None => "not seen".to_owned(),
        });
    }
    if curve.curve.iter().any(|point| point.sold_out_after_s.is_some()) {
        append(&mut purchases, "SOLD OUT AFTER S", |point| point.sold_out_after_s.map_or_else(dash, figure));
        append(&mut purchases, "ANSWERED AFTER S", |point| point.answered_after_s.map_or_else(dash, figure));
    }
    let [_, acknowledged, _, _, steps, _, refused, unknown, errors, unsent] = OUTCOMES;
    let holds = table(&[("HOLDS", WHAT.1), acknowledged, P50, P99, refused, unknown, errors, unsent], points);
    let p50: Column = (P50.0, |point| point.latency.steps.map_or_else(dash, |q| figure(q.p50_ms)));
    let p99: Column = (P99.0, |point| point.latency.steps.map_or_else(dash, |q| figure(q.p99_ms)));
    let mut confirms = table(&[("CONFIRMS", WHAT.1), ("CONFIRMED", steps.1), p50, p99], points);
    append(&mut confirms, "FIRST ATTEMPT FAILED", |point| by_name(&point.first_confirm_problems));
    append(&mut confirms, "FAILED", |point| by_name(&point.failed_confirms));
    let costs = table(&[("COSTS", WHAT.1), CLIENT_CPU, NODES_CPU, MEMORY, LIMIT], points);
    vec![("purchases", purchases), ("holds", holds), ("confirms", confirms), ("costs", costs)]
}

fn table(columns: &[Column], points: &[Point]) -> Table {
    let row = |point| columns.iter().map(|(_, cell)| cell(point)).collect();
    Table { head: columns.iter().map(|(name, _)| *name).collect(), rows: points.iter().map(row).collect() }
}

fn latencies(points: &[Point]) -> Table {
    let head = vec!["", "COUNT", "P50 MS", "P99 MS", "P99.9 MS", "MAX MS"];
    let rows = points.iter().flat_map(|point| {
        let latency = point.latency;
        let kinds = [
            ("orders acknowledged", latency.acknowledged),
            ("orders refused", latency.refused),
            ("confirms and releases", latency.steps),
            ("reads", latency.reads),
            ("unknown", latency.unknown),
        ];
        kinds.into_iter().filter_map(|(kind, quantiles)| {
            let q = quantiles?;
            Some(vec![kind.to_owned(), q.count.to_string(), figure(q.p50_ms), figure(q.p99_ms), figure(q.p99_9_ms), figure(q.max_ms)])
        })
    });
    Table { head, rows: rows.collect() }
}

fn quantile(point: &Point, of: fn(&super::Quantiles) -> f64) -> String {
    point.latency.acknowledged.as_ref().map_or_else(dash, |quantiles| figure(of(quantiles)))
}

pub(super) fn by_name(counts: &std::collections::BTreeMap<impl fmt::Display, u64>) -> String {
    let parts: Vec<_> = counts.iter().map(|(name, count)| format!("{name} {count}")).collect();
    if parts.is_empty() { "0".into() } else { parts.join(", ") }
}

/// Formats milliseconds with two decimals below 10, and with one otherwise.
pub(super) fn figure(ms: f64) -> String {
    if ms < 10.0 { format!("{ms:.2}") } else { format!("{ms:.1}") }
}

pub(super) fn whole(number: f64) -> String {
    format!("{number:.0}")
}

fn yes_no(yes: bool) -> String {
    if yes { "yes" } else { "no" }.to_owned()
}

pub(super) fn dash() -> String {
    "-".to_owned()
}
