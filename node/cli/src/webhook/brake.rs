//! A circuit breaker that pauses the whole sender while the receiver is down or overloaded.
//!
//! Only one request, a *probe*, leaves after each pause, until one passes. A probe does not wait for the answer to the previous one, which
//! may hang for long after the receiver is back. Every other probe is the newest untried event, in case only a run of older ones fails.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use holdfast_api::EventId;
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore, oneshot, watch};
use tokio::time::{Instant, sleep_until};

use super::limits::{DOWN_IN_A_ROW, FIRST_BRAKE, PROBE_EVERY};

/// The semaphore is never closed, so this is always a permit.
type Place = Option<OwnedSemaphorePermit>;

pub(super) struct Brake {
    /// One permit for each request in flight. An event that waits for its retry holds none.
    places: Arc<Semaphore>,
    pause: watch::Sender<Option<Pause>>,
    /// Held by the request that leaves next.
    queue: Mutex<()>,
    /// The events that wait for their first attempt.
    untried: std::sync::Mutex<BTreeMap<EventId, oneshot::Sender<Place>>>,
    is_newest_next: AtomicBool,
    down_in_a_row: AtomicU32,
}

#[derive(Clone, Copy)]
struct Pause {
    until: Instant,
    /// The length of the pause, unless the receiver asks for more. It doubles with each probe.
    usual: Duration,
}

/// A permit to send one request.
pub(super) struct Turn<'a> {
    brake: &'a Brake,
    is_probe: bool,
    _place: Place,
}

impl Brake {
    pub(super) fn new(parallel: u16) -> Self {
        Self {
            places: Arc::new(Semaphore::new(parallel.into())),
            pause: watch::Sender::new(None),
            queue: Mutex::new(()),
            untried: BTreeMap::new().into(),
            is_newest_next: AtomicBool::new(true),
            down_in_a_row: AtomicU32::new(0),
        }
    }

    /// Waits until a request may be sent. `untried` names its event, if this is the first attempt.
    pub(super) async fn turn(&self, untried: Option<EventId>) -> Turn<'_> {
        let waiting = || self.untried.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        let (give, given) = oneshot::channel();
        waiting().extend(untried.map(|event| (event, give)));
        let queued = async {
            loop {
                let place = Arc::clone(&self.places).acquire_owned().await.ok();
                let is_probe = self.wait().await;
                let gives_way = is_probe && self.is_newest_next.fetch_not(Ordering::Relaxed);
                // The delivery of an event may have been dropped.
                let newest = || std::iter::from_fn(|| waiting().pop_last()).find(|(_, give)| !give.is_closed());
                match gives_way.then(newest).flatten() {
                    Some((_, newest)) => drop(newest.send(place)),
                    None => return (place, is_probe),
                }
            }
        };
        let (place, is_probe) = tokio::select! {
            biased;
            Ok(place) = given => (place, true),
            own = queued => own,
        };
        if let Some(event) = untried {
            waiting().remove(&event);
        }
        Turn { brake: self, is_probe, _place: place }
    }

    /// Waits out a pause. Returns whether the next request is a probe.
    async fn wait(&self) -> bool {
        let _first = self.queue.lock().await;
        let mut pauses = self.pause.subscribe();
        loop {
            let Some(Pause { until, .. }) = *pauses.borrow_and_update() else { return false };
            tokio::select! {
                biased;
                _ = pauses.changed() => {}
                () = sleep_until(until) => break,
            }
        }
        self.pause.send_modify(|pause| {
            if let Some(pause) = pause {
                pause.usual = PROBE_EVERY.min(pause.usual * 2);
                pause.until = pause.until.max(Instant::now() + pause.usual);
            }
        });
        true
    }

    /// Ends the pause.
    pub(super) fn release(&self) {
        if self.pause.send_replace(None).is_some() {
            tracing::info!("events are sent again");
        }
    }
}

impl Turn<'_> {
    /// Starts or extends the pause, because the receiver is overloaded. `asked` is the receiver's `Retry-After`, or zero.
    pub(super) fn overloaded(self, asked: Duration) {
        let now = Instant::now();
        self.brake.pause.send_modify(|pause| {
            let pause = pause.get_or_insert_with(|| {
                tracing::warn!("the receiver is down or overloaded: all events wait until a probe passes");
                Pause { until: now + FIRST_BRAKE, usual: FIRST_BRAKE }
            });
            pause.until = pause.until.max(now + asked);
        });
    }

    /// Records that the receiver did not answer, or is out of service.
    pub(super) fn down(self) {
        if self.brake.down_in_a_row.fetch_add(1, Ordering::Relaxed) >= DOWN_IN_A_ROW - 1 {
            self.overloaded(Duration::ZERO);
        }
    }

    /// Records that the receiver has judged the event. That ends a pause only if the request was a probe. Any other request was sent before
    /// the pause began, and so proves nothing.
    pub(super) fn passed(self) {
        self.brake.down_in_a_row.store(0, Ordering::Relaxed);
        if self.is_probe {
            self.brake.release();
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn after_a_pause_one_request_leaves_until_one_passes() {
        let (brake, began) = (Brake::new(4), Instant::now());
        let in_flight = [brake.turn(None).await, brake.turn(None).await, brake.turn(None).await];
        let [first, second, third] = in_flight;
        first.overloaded(Duration::from_secs(90));
        second.overloaded(Duration::ZERO);
        third.passed();
        for seconds in [90, 92, 96, 100, 104] {
            let probe = brake.turn(None).await;
            assert_eq!(began.elapsed().as_secs(), seconds);
            assert!(brake.turn(None).now_or_never().is_none());
            probe.overloaded(Duration::ZERO);
        }
        brake.turn(None).await.passed();
        let both = [brake.turn(None).now_or_never(), brake.turn(None).now_or_never()];
        assert!(both.iter().all(Option::is_some));
    }

    #[tokio::test(start_paused = true)]
    async fn a_release_ends_the_wait() {
        let (brake, began) = (Brake::new(4), Instant::now());
        brake.turn(None).await.overloaded(Duration::from_hours(1));
        tokio::join!(biased; brake.turn(None), async { brake.release() });
        assert_eq!(began.elapsed(), Duration::ZERO);
    }
}
