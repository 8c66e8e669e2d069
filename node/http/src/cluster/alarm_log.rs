//! Writes the alarms and warnings of `holdfast status` into the log, for operators who watch nothing else.
//!
//! One is logged when two looks in a row have found it, so an election or a restart is not. It is repeated every hour.

use std::collections::BTreeMap;
use std::sync::Arc;

use holdfast_api::alarms::{cluster_alarms, health_alarms, warnings};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::{health, status};
use crate::app::{App, HttpLimits};
use crate::limits::{WATCH_EVERY, WATCH_REPEAT_LOOKS};
use crate::metrics::Metrics;
use crate::port::Port;

/// The number of looks in a row that have found each topic.
#[derive(Default)]
struct Seen(BTreeMap<String, u64>);

/// Logs lasting alarms and warnings until `stop` is cancelled.
pub async fn run_alarm_log<P: Port>(port: P, metrics: Arc<Metrics>, stop: CancellationToken) {
    // Only callers get the gate's own `App`.
    let (app, mut seen) = (App::new(port, metrics, HttpLimits::default()), Seen::default());
    let mut logged_outage = None;
    while let Some(lines) = stop.run_until_cancelled(Box::pin(next_troubles(&app))).await {
        if let Some(outage) = super::outage::read(&app).filter(|outage| logged_outage.replace(outage.ended_at) != Some(outage.ended_at)) {
            tracing::warn!("outage: {}", outage.sentence);
        }
        for line in seen.due(lines) {
            tracing::warn!("{line}");
        }
    }
}

async fn next_troubles<P: Port>(app: &App<P>) -> Vec<String> {
    sleep(WATCH_EVERY).await;
    app.metrics.look_at_refusals();
    let (cluster, health) = tokio::join!(status::read(app), health::read(app));
    let alarms = cluster_alarms(&cluster).into_iter().chain(health_alarms(&cluster, &health)).map(|text| format!("alarm: {text}"));
    alarms.chain(warnings(&health).into_iter().map(|text| format!("warning: {text}"))).collect()
}

impl Seen {
    /// Notes the lines of one look, and returns those to log.
    fn due(&mut self, mut lines: Vec<String>) -> Vec<String> {
        self.0 = lines.iter().map(|line| (topic(line), self.0.get(&topic(line)).map_or(1, |looks| looks + 1))).collect();
        lines.retain(|line| self.0.get(&topic(line)).is_some_and(|looks| looks % WATCH_REPEAT_LOOKS == 2));
        lines
    }
}

/// A line without its figures, which change with each look. The ids of nodes stay.
fn topic(line: &str) -> String {
    let mut before = "";
    line.split(' ').filter(|word| std::mem::replace(&mut before, *word) == "node" || !word.contains(|c: char| c.is_ascii_digit())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lasting_line_is_logged_once_an_hour_whatever_its_figures() {
        let mut seen = Seen::default();
        let mut is_logged = |node: u64, lag: u64| !seen.due(vec![format!("node {node} is {lag} entries behind")]).is_empty();
        let logged: Vec<u64> = (1..400).filter(|look| is_logged(1, *look)).collect();
        assert_eq!(logged, [2, 362]);
        assert_eq!([2, 3, 2, 2].map(|node| is_logged(node, 7)), [false, false, false, true]);
    }
}
