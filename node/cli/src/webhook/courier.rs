//! Sends one event, and retries until the receiver accepts it or has refused it too often.

use std::sync::Arc;
use std::time::Duration;

use holdfast_api::FeedEvent;
use tokio::sync::{Notify, Semaphore};
use tokio_util::sync::CancellationToken;

use super::brake::Brake;
use super::limits::{JITTER, MIN_PAUSE};
use super::receiver::{Answer, Fault, Receiver};

pub(super) struct Courier {
    pub(super) receiver: Receiver,
    /// The backoff after the first failure, the second, and so on. The last value repeats.
    pub(super) pauses: Vec<Duration>,
    /// One permit for each request in flight. An event that waits for its retry holds none.
    pub(super) places: Semaphore,
    /// The number of refusals after which an event is given up. `None` retries for ever.
    pub(super) most_refusals: Option<u32>,
    pub(super) brake: Brake,
    /// Wakes all events that wait for a retry.
    pub(super) hurry: Notify,
    /// Cancelled when the sender stops. No new attempt then starts, but requests in flight finish, so that a restart need not repeat them.
    pub(super) stop: CancellationToken,
}

pub(super) enum Delivery {
    Accepted(Box<FeedEvent>),
    /// The event was refused too often. Has the event and the last error.
    GivenUp(Box<FeedEvent>, String),
    Gone,
    Stopped,
}

impl Courier {
    /// Retries all waiting events now: ends their backoffs, and the sender's pause for overload.
    pub(super) fn hurry(&self) {
        self.brake.release();
        self.hurry.notify_waiters();
    }

    pub(super) async fn deliver(self: Arc<Self>, event: FeedEvent) -> Delivery {
        let (mut failures, mut step, mut refusals) = (0_u64, 0, 0_u32);
        loop {
            let place = self.places.acquire().await;
            let turn = tokio::select! {
                biased;
                () = self.stop.cancelled() => return Delivery::Stopped,
                turn = self.brake.turn() => turn,
            };
            let hurry = self.hurry.notified();
            let answer = self.receiver.post(&event).await;
            match answer {
                Answer::Failed { fault: Fault::RateLimited | Fault::Overloaded, asked_pause, .. } => turn.overloaded(asked_pause),
                _ => turn.passed(),
            }
            drop(place);
            let (cause, asked_pause, fault) = match answer {
                Answer::Accepted => break,
                Answer::Gone => return Delivery::Gone,
                Answer::Failed { cause, asked_pause, fault } => (cause, asked_pause, fault),
            };
            let pause = pause_after(&self.pauses, step).max(asked_pause);
            failures += 1;
            // `step` selects the next, longer pause. It stays the same after a 429, or a rate limit could delay events by hours.
            step += usize::from(fault != Fault::RateLimited);
            refusals += u32::from(fault == Fault::Refused);
            if self.most_refusals.is_some_and(|most| refusals >= most) {
                return Delivery::GivenUp(Box::new(event), cause);
            }
            tracing::warn!(event = %event.id(), failures, again_in = ?pause, "not delivered: {cause}");
            tokio::select! {
                () = tokio::time::sleep(pause.mul_f64(1.0 + JITTER * rand::random::<f64>())) => {}
                () = hurry => {}
                () = self.stop.cancelled() => {}
            }
        }
        if failures > 0 {
            tracing::info!(event = %event.id(), failures, "delivered");
        }
        Delivery::Accepted(Box::new(event))
    }
}

fn pause_after(pauses: &[Duration], earlier_failures: usize) -> Duration {
    pauses.get(earlier_failures).or(pauses.last()).copied().unwrap_or_default().max(MIN_PAUSE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_pause_is_zero_and_the_last_one_repeats() {
        let pauses = [0, 5, 300].map(Duration::from_secs);
        assert_eq!([0, 1, 2, 99].map(|failures| pause_after(&pauses, failures)), [MIN_PAUSE, pauses[1], pauses[2], pauses[2]]);
    }
}
