//! The gauges of [admission control](crate::overload).

use std::sync::Mutex;

use holdfast_node_process::locks::locked;
use metrics::Gauge;

use super::catalogue as c;
use crate::overload::{AdmissionView, Bottleneck};

/// The queue of new orders, and what limits it.
pub struct AdmissionMetrics {
    counts: [Gauge; 4],
    bottlenecks: [(Bottleneck, Gauge); 4],
    last_bottleneck: Mutex<Option<Bottleneck>>,
}

impl AdmissionMetrics {
    /// Registers the gauges with this thread's recorder.
    pub(super) fn new() -> Self {
        let counts = [c::ADMISSION_IN_PROGRESS, c::ADMISSION_LIMIT, c::ADMISSION_WAITING, c::ADMISSION_WAITING_BYTES];
        let labelled = |(cause, label)| (cause, metrics::gauge!(c::ADMISSION_BOTTLENECK.name, c::ADMISSION_BOTTLENECK.labels => label));
        Self {
            counts: counts.map(|metric| metrics::gauge!(metric.name)),
            bottlenecks: Bottleneck::ALL.map(labelled),
            last_bottleneck: Mutex::default(),
        }
    }

    /// The cause for which orders have last waited.
    pub(super) fn last_bottleneck(&self) -> Option<Bottleneck> {
        *locked(&self.last_bottleneck)
    }

    /// Shows the result of a tick.
    pub fn set(&self, view: &AdmissionView) {
        if view.waiting > 0 {
            *locked(&self.last_bottleneck) = Some(view.bottleneck);
        }
        for (gauge, count) in self.counts.iter().zip([view.in_progress, view.limit, view.waiting, view.waiting_bytes]) {
            gauge.set(count as f64);
        }
        for (cause, gauge) in &self.bottlenecks {
            gauge.set(u8::from(view.waiting > 0 && *cause == view.bottleneck));
        }
    }
}
