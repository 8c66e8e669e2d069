//! A circuit breaker that pauses the whole sender while the receiver is overloaded.
//!
//! No request is sent during a pause. Afterwards requests are sent one at a time, as *probes*, until the receiver stops reporting overload.

use std::time::Duration;

use tokio::sync::{Mutex, MutexGuard, watch};
use tokio::time::{Instant, sleep_until};

use super::limits::{FIRST_BRAKE, LONGEST_BRAKE};

#[derive(Default)]
pub(super) struct Brake {
    pause: watch::Sender<Option<Pause>>,
    probing: Mutex<()>,
}

#[derive(Clone, Copy)]
struct Pause {
    until: Instant,
    /// The length of the pause, unless the receiver asks for more. It doubles each time the receiver is still overloaded after a pause.
    usual: Duration,
}

/// A permit to send one request.
pub(super) struct Turn<'a> {
    brake: &'a Brake,
    /// Set for the one request that tests whether the receiver has recovered.
    probe: Option<MutexGuard<'a, ()>>,
}

impl Brake {
    /// Waits until a request may be sent.
    pub(super) async fn turn(&self) -> Turn<'_> {
        let probe = self.probing.lock().await;
        let mut pauses = self.pause.subscribe();
        loop {
            let Some(Pause { until, .. }) = *pauses.borrow_and_update() else { return Turn { brake: self, probe: None } };
            tokio::select! {
                biased;
                _ = pauses.changed() => {}
                () = sleep_until(until) => return Turn { brake: self, probe: Some(probe) },
            }
        }
    }

    /// Ends the pause.
    pub(super) fn release(&self) {
        self.pause.send_replace(None);
    }
}

impl Turn<'_> {
    /// Starts or extends the pause, because the receiver is overloaded. `asked` is the receiver's `Retry-After`, or zero.
    pub(super) fn overloaded(self, asked: Duration) {
        self.brake.pause.send_modify(|pause| {
            // Double the pause only if this request was the probe, which tests the receiver after a pause. Otherwise many requests that
            // fail at the same time would each double it.
            let usual = pause.map_or(FIRST_BRAKE, |last| if self.probe.is_some() { LONGEST_BRAKE.min(last.usual * 2) } else { last.usual });
            let length = usual.max(asked);
            if pause.is_none() || self.probe.is_some() {
                tracing::warn!(pause = ?length, "the receiver is overloaded: all events wait");
            }
            let until = Instant::now() + length;
            *pause = Some(Pause { until: pause.map_or(until, |last| last.until.max(until)), usual });
        });
    }

    /// Records that the receiver did not report overload for this request. That ends a pause only if the request was the probe, which tests
    /// for recovery. Any other request was sent before the pause began, and so proves nothing.
    pub(super) fn passed(self) {
        if self.probe.is_some() {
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
        let (brake, began) = (Brake::default(), Instant::now());
        let in_flight = [brake.turn().await, brake.turn().await, brake.turn().await];
        let [first, second, third] = in_flight;
        first.overloaded(Duration::from_secs(90));
        second.overloaded(Duration::ZERO);
        third.passed();
        for seconds in [90, 92, 96, 104, 120, 152, 212, 272] {
            let probe = brake.turn().await;
            assert_eq!(began.elapsed().as_secs(), seconds);
            assert!(brake.turn().now_or_never().is_none());
            probe.overloaded(Duration::ZERO);
        }
        brake.turn().await.passed();
        let both = [brake.turn().now_or_never(), brake.turn().now_or_never()];
        assert!(both.iter().all(Option::is_some));
    }

    #[tokio::test(start_paused = true)]
    async fn a_release_ends_the_wait() {
        let (brake, began) = (Brake::default(), Instant::now());
        brake.turn().await.overloaded(Duration::from_hours(1));
        tokio::join!(biased; brake.turn(), async { brake.release() });
        assert_eq!(began.elapsed(), Duration::ZERO);
    }
}
