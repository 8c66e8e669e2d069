//! The gauges of [admission control](crate::overload).

use metrics::Gauge;

use super::catalogue as c;
use crate::overload::{AdmissionView, Bottleneck};

/// The queue of new orders, and what limits it.
pub struct AdmissionMetrics {
    counts: [Gauge; 4],
    bottlenecks: [(Bottleneck, Gauge); 4],
}

impl AdmissionMetrics {
    /// Registers the gauges with this thread's recorder.
    pub(super) fn new() -> Self {
        let counts = [c::ADMISSION_IN_PROGRESS, c::ADMISSION_LIMIT, c::ADMISSION_WAITING, c::ADMISSION_WAITING_BYTES];
        let labelled = |(cause, label)| (cause, metrics::gauge!(c::ADMISSION_BOTTLENECK.name, c::ADMISSION_BOTTLENECK.labels => label));
        Self { counts: counts.map(|metric| metrics::gauge!(metric.name)), bottlenecks: Bottleneck::ALL.map(labelled) }
    }

    /// Shows the result of a tick.
    pub fn set(&self, view: &AdmissionView) {
        for (gauge, count) in self.counts.iter().zip([view.in_progress, view.limit, view.waiting, view.waiting_bytes]) {
            gauge.set(count as f64);
        }
        for (cause, gauge) in &self.bottlenecks {
            gauge.set(u8::from(view.waiting > 0 && *cause == view.bottleneck));
        }
    }
}
