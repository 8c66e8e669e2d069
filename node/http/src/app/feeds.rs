//! What the event streams of a node share.

use std::sync::Arc;

use metrics::Gauge;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::HttpLimits;
use super::lane::Lane;
use super::subscriptions::Subscriptions;
use crate::limits::{MAX_CATCH_UPS, MAX_EVENT_READS};

/// What the streams of a node share.
pub(crate) struct Feeds {
    /// One permit for each open stream on the admin listener.
    pub(crate) admin: Arc<Semaphore>,
    /// One permit for each open stream on the api listener.
    pub(crate) api: Arc<Semaphore>,
    /// Limits how many operators' streams read history at once.
    pub(crate) reads: Semaphore,
    /// Limits the history reads of buyers' streams that start in the past. Each buyer gets one read at a time, however many streams are
    /// open.
    pub(crate) catch_ups: Lane,
    pub(crate) subscriptions: Subscriptions,
}

impl Feeds {
    pub(crate) fn new(limits: &HttpLimits) -> Self {
        Self {
            admin: Arc::new(Semaphore::new(limits.max_event_streams)),
            api: Arc::new(Semaphore::new(limits.max_buyer_streams)),
            reads: Semaphore::new(MAX_EVENT_READS),
            catch_ups: Lane::new(MAX_CATCH_UPS, MAX_CATCH_UPS),
            subscriptions: Subscriptions::default(),
        }
    }
}

/// Holds the permit of an open stream, and counts the stream in a gauge until it is dropped.
pub(crate) struct OpenStream {
    gauge: Gauge,
    _place: OwnedSemaphorePermit,
}

impl OpenStream {
    pub(crate) fn new(gauge: Gauge, place: OwnedSemaphorePermit) -> Self {
        gauge.increment(1.0);
        Self { gauge, _place: place }
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        self.gauge.decrement(1.0);
    }
}
