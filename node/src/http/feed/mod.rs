//! The streams of the change feed.
//!
//! Operators' streams read the order log for themselves, because they send nearly all of it. There may be thousands of buyers' streams, and
//! each sends a few events. So one task reads the order log for all of them and gives each event to the streams of its buyer. A stream that
//! starts in the past first reads for itself up to the place that the task has reached.
//!
//! Promises:
//!
//! * A stream sends every event once and in order. Any node can continue it after its `Last-Event-ID`.
//! * A slow client delays nobody. A stream holds at most [`MAX_WAITING_BYTES`] for its client, and then reads for itself again. The kernel
//!   closes the connection of a client that reads nothing.
//! * Buyers' streams take no places and no reads from those of operators.
//! * Streams end when the node drains.
//!
//! A node that installed a snapshot may still lack pages of history, which it fetches from a peer. A stream waits for them and never skips
//! them. It also waits if an event is about an order whose content, or an earlier partial return of it, is on a missing page. Once a gap is
//! accepted, a stream sends the event `history-gap` in both cases, and goes on.
//!
//! | module | holds |
//! |---|---|
//! | `history`, `happened` | reads the order log; what the feed reports of an event, and its frame |
//! | `all` | the stream of an operator |
//! | `one_buyer`, `leap` | the stream of a buyer; skips the history in which the buyer did nothing |
//! | `shared_reader`, `subscriptions` | the task that reads for all buyers; the streams that it serves |
//! | `latest` | the newest few events, for the console |
//! | `news` | waits for new entries |
//!
//! [`MAX_WAITING_BYTES`]: super::limits::MAX_WAITING_BYTES

mod all;
mod happened;
mod history;
mod latest;
mod leap;
mod news;
mod one_buyer;
mod shared_reader;
mod subscriptions;
#[cfg(test)]
mod tests;

pub(super) use all::All;
pub(super) use history::after;
pub(super) use latest::latest;
pub(super) use one_buyer::OneBuyer;

use std::sync::Arc;

use metrics::Gauge;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use self::subscriptions::Subscriptions;
use super::HttpLimits;
use super::limits::{MAX_CATCH_UPS, MAX_EVENT_READS};

/// What the streams of a node share.
pub(crate) struct Feeds {
    /// Places for streams of the admin listener.
    pub(super) admin: Arc<Semaphore>,
    /// Places for streams of the api listener.
    pub(super) api: Arc<Semaphore>,
    /// Concurrent reads of operators' streams.
    reads: Semaphore,
    /// Concurrent reads of buyers' streams that start in the past.
    catch_ups: Semaphore,
    subscriptions: Subscriptions,
}

impl Feeds {
    pub(super) fn new(limits: &HttpLimits) -> Self {
        Self {
            admin: Arc::new(Semaphore::new(limits.max_event_streams)),
            api: Arc::new(Semaphore::new(limits.max_buyer_streams)),
            reads: Semaphore::new(MAX_EVENT_READS),
            catch_ups: Semaphore::new(MAX_CATCH_UPS),
            subscriptions: Subscriptions::default(),
        }
    }
}

/// An open stream: has a place and is counted until it is dropped.
pub(super) struct OpenStream {
    gauge: Gauge,
    _place: OwnedSemaphorePermit,
}

impl OpenStream {
    pub(super) fn new(gauge: Gauge, place: OwnedSemaphorePermit) -> Self {
        gauge.increment(1.0);
        Self { gauge, _place: place }
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        self.gauge.decrement(1.0);
    }
}
