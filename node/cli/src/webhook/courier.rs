//! Repeats one event until the receiver accepts it.

use std::sync::Arc;
use std::time::Duration;

use holdfast_api::FeedEvent;
use tokio::sync::{Notify, Semaphore};
use tokio_util::sync::CancellationToken;

use super::limits::{JITTER, MIN_PAUSE};
use super::receiver::{Answer, Receiver};

pub(super) struct Courier {
    pub(super) receiver: Receiver,
    /// After the first failure, the second, and so on. The last one repeats: no event is given up.
    pub(super) pauses: Vec<Duration>,
    /// One for each request in flight. An event that pauses holds none.
    pub(super) places: Semaphore,
    /// Ends all pauses.
    pub(super) hurry: Notify,
    /// Prevents further attempts. Those in flight are finished, so that a clean stop causes no duplicates of them.
    pub(super) stop: CancellationToken,
}

pub(super) enum Delivery {
    Accepted(Box<FeedEvent>),
    Gone,
    Stopped,
}

impl Courier {
    pub(super) async fn deliver(self: Arc<Self>, event: FeedEvent) -> Delivery {
        let mut failures = 0;
        loop {
            let place = self.places.acquire().await;
            if self.stop.is_cancelled() {
                return Delivery::Stopped;
            }
            let hurry = self.hurry.notified();
            let (cause, asked_pause) = match self.receiver.post(&event).await {
                Answer::Accepted => break,
                Answer::Gone => return Delivery::Gone,
                Answer::Failed { cause, asked_pause } => (cause, asked_pause),
            };
            drop(place);
            let pause = pause_after(&self.pauses, failures).max(asked_pause);
            failures += 1;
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
