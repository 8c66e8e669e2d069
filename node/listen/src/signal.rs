//! A one-time signal to all connections of a listener.
//!
//! A connection checks the signal at each wake. A cancellation token would take a lock each time. Here a connection registers with the
//! token once, and then only reads a flag.

use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};

use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};

/// The sending side.
#[derive(Clone, Default)]
pub(crate) struct Signal {
    announced: Arc<AtomicBool>,
    sent: Arc<AtomicBool>,
    token: CancellationToken,
}

impl Signal {
    /// Says that the signal will come soon. Wakes nobody.
    pub(crate) fn announce(&self) {
        self.announced.store(true, Ordering::Release);
    }

    /// Sends the signal. It stays sent.
    pub(crate) fn send(&self) {
        self.announce();
        // In this order, so that a task that the token wakes finds the flag set.
        self.sent.store(true, Ordering::Release);
        self.token.cancel();
    }

    /// A receiver for one task.
    pub(crate) fn subscribe(&self) -> SignalReceiver {
        SignalReceiver {
            announced: Arc::clone(&self.announced),
            sent: Arc::clone(&self.sent),
            waiting: Box::pin(self.token.clone().cancelled_owned()),
            is_registered: false,
        }
    }
}

/// The receiver of one task. Only this task may poll it, because it keeps the waker of the first poll.
pub(crate) struct SignalReceiver {
    announced: Arc<AtomicBool>,
    sent: Arc<AtomicBool>,
    waiting: Pin<Box<WaitForCancellationFutureOwned>>,
    is_registered: bool,
}

impl SignalReceiver {
    /// Whether the signal was announced or sent.
    pub(crate) fn is_announced(&self) -> bool {
        self.announced.load(Ordering::Acquire)
    }

    /// Whether the signal was sent.
    pub(crate) fn is_sent(&self) -> bool {
        self.sent.load(Ordering::Acquire)
    }

    /// Ready once the signal is sent.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if !self.is_registered {
            self.is_registered = true;
            // A signal that is sent between this poll and the check of the flag wakes the task again.
            if self.waiting.as_mut().poll(cx).is_ready() {
                return Poll::Ready(());
            }
        }
        if self.is_sent() { Poll::Ready(()) } else { Poll::Pending }
    }

    /// Waits for the signal. Cancel safe.
    pub(crate) async fn wait(&mut self) {
        poll_fn(|cx| self.poll(cx)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_signal_is_received_before_during_and_after_a_wait() {
        let signal = Signal::default();
        let mut early = signal.subscribe();
        let mut waiting = signal.subscribe();
        let task = tokio::spawn(async move { waiting.wait().await });
        tokio::task::yield_now().await;
        assert!(!early.is_sent());
        signal.send();
        task.await.unwrap();
        early.wait().await;
        signal.subscribe().wait().await;
    }

    #[tokio::test]
    async fn a_signal_sent_while_its_task_waits_for_something_else_is_not_lost() {
        let signal = Signal::default();
        let mut receiver = signal.subscribe();
        let (other, finished) = tokio::sync::oneshot::channel::<()>();
        let task = tokio::spawn(async move {
            // Registers, then waits for something else, as a connection does while its request is processed.
            assert!(futures_util::poll!(std::pin::pin!(receiver.wait())).is_pending());
            finished.await.unwrap();
            receiver.wait().await;
        });
        tokio::task::yield_now().await;
        signal.send();
        tokio::task::yield_now().await;
        other.send(()).unwrap();
        task.await.unwrap();
    }
}
