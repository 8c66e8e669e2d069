//! A counter per label value, for values known at compile time.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use metrics::{Counter, counter, with_local_recorder};
use metrics_exporter_prometheus::PrometheusRecorder;

use super::catalogue::Metric;

/// The counters of a metric with one label.
///
/// Label values are `'static`, so text from a request cannot create a new time series.
pub struct Labelled {
    recorder: Arc<PrometheusRecorder>,
    metric: &'static Metric,
    known: RwLock<HashMap<&'static str, Counter>>,
}

impl Labelled {
    /// Creates the counters of `metric`, and exports each label value in `values` as 0 from the start. Prometheus does not count the first
    /// sample of a series as an increase, so a series that began above 0 would lose those counts.
    pub fn new(recorder: Arc<PrometheusRecorder>, metric: &'static Metric, values: &[&'static str]) -> Self {
        let labelled = Self { recorder, metric, known: RwLock::new(HashMap::new()) };
        for value in values {
            labelled.add(value, 0);
        }
        labelled
    }

    /// Adds `count` to the counter of `value`.
    pub fn add(&self, value: &'static str, count: u64) {
        if let Some(counter) = self.known.read().unwrap_or_else(PoisonError::into_inner).get(value) {
            return counter.increment(count);
        }
        self.register(value).increment(count);
    }

    /// Returns the counter for the label value `value`, and creates it if needed. A hot path can keep the result to avoid further look-ups.
    pub fn register(&self, value: &'static str) -> Counter {
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        let create = || with_local_recorder(&*self.recorder, || counter!(self.metric.name, self.metric.labels => value));
        known.entry(value).or_insert_with(create).clone()
    }
}
