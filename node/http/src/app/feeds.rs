//! What the event streams of a node share.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;

use metrics::Gauge;
use tokio::sync::{Mutex, MutexGuard, OwnedSemaphorePermit, Semaphore, SemaphorePermit};

use super::HttpLimits;
use super::subscriptions::Subscriptions;
use crate::limits::{CATCH_UP_QUEUES, MAX_CATCH_UPS, MAX_EVENT_READS};

/// What the streams of a node share.
pub(crate) struct Feeds {
    /// Places for streams of the admin listener.
    pub(crate) admin: Arc<Semaphore>,
    /// Places for streams of the api listener.
    pub(crate) api: Arc<Semaphore>,
    /// Concurrent reads of operators' streams.
    pub(crate) reads: Semaphore,
    /// Concurrent reads of buyers' streams that start in the past.
    catch_ups: Semaphore,
    /// A buyer's streams wait in one of these before they wait for such a read.
    queues: [Mutex<()>; CATCH_UP_QUEUES],
    hasher: RandomState,
    pub(crate) subscriptions: Subscriptions,
}

impl Feeds {
    pub(crate) fn new(limits: &HttpLimits) -> Self {
        Self {
            admin: Arc::new(Semaphore::new(limits.max_event_streams)),
            api: Arc::new(Semaphore::new(limits.max_buyer_streams)),
            reads: Semaphore::new(MAX_EVENT_READS),
            catch_ups: Semaphore::new(MAX_CATCH_UPS),
            queues: std::array::from_fn(|_| Mutex::default()),
            hasher: RandomState::new(),
            subscriptions: Subscriptions::default(),
        }
    }

    /// Waits for the right to read one chunk of history for `buyer`. A buyer has one at a time, so many streams get no more than one.
    pub(crate) async fn catch_up_turn(&self, buyer: &str) -> Option<(SemaphorePermit<'_>, MutexGuard<'_, ()>)> {
        let queue = usize::try_from(self.hasher.hash_one(buyer) % CATCH_UP_QUEUES as u64).ok()?;
        let first = self.queues[queue].lock().await;
        Some((self.catch_ups.acquire().await.ok()?, first))
    }
}

/// An open stream: has a place and is counted until it is dropped.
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

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn a_buyer_leaves_a_read_of_history_to_the_others() {
        let feeds = Feeds::new(&HttpLimits::default());
        let turn = |buyer: &str| feeds.catch_up_turn(buyer).now_or_never().flatten();
        let first = turn("ann");
        assert!(first.is_some() && turn("ann").is_none());
        assert!((0..20).any(|other| turn(&format!("b{other}")).is_some()));
        drop(first);
        assert!(turn("ann").is_some());
    }
}
