//! The report of the cluster's latest outage, for `status`, the console and the log.

use holdfast_api::{MissedTime, Outage, Time};
use holdfast_inventory::{MissedKind, Stamp};

use crate::app::App;
use crate::limits::OUTAGE_SHOWN_FOR;
use crate::port::Port;

/// The latest outage, unless it is long past.
pub(super) fn read<P: Port>(app: &App<P>) -> Option<Outage> {
    let (inventory, mut shown) = (app.port.inventory(), Outage::default());
    let report = inventory.last_outage().filter(|report| inventory.clock() - report.ended <= OUTAGE_SHOWN_FOR)?;
    let time = |stamp: Stamp| Time(stamp.0);
    (shown.count, shown.began_at, shown.ended_at) = (report.count, time(report.began), time(report.ended));
    (shown.away_ms, shown.holds, shown.missed_count) = (report.away.0, report.holds, report.missed_count);
    for missed in &report.missed {
        let kind = match missed.kind {
            MissedKind::Opening => "opening",
            MissedKind::Closing => "closing",
            MissedKind::Draw => "draw",
        };
        shown.missed.extend(inventory.sku_or_removed(missed.sku).map(|sku| MissedTime::new(sku.name.to_string(), kind, time(missed.at))));
    }
    shown.sentence = sentence(&shown);
    Some(shown)
}

fn sentence(outage: &Outage) -> String {
    let away = match outage.away_ms / 1_000 {
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7_200 => format!("{} min {} s", seconds / 60, seconds % 60),
        seconds => format!("{} h {} min", seconds / 3_600, seconds / 60 % 60),
    };
    let times = if outage.count > 1 { format!(" in {} outages", outage.count) } else { String::new() };
    let holds = if outage.holds == 1 { "1 hold".to_owned() } else { format!("{} holds", outage.holds) };
    let mut missed: Vec<String> = outage.missed.iter().map(ToString::to_string).collect();
    let more = outage.missed_count.saturating_sub(missed.len() as u64);
    missed.extend((more > 0).then(|| format!("{more} more")));
    let missed = if missed.is_empty() { "no opening, closing or draw".to_owned() } else { missed.join(", ") };
    format!("the cluster was away for {away}{times} until {}, and kept {holds}; {missed} fell into that time", outage.ended_at)
}
