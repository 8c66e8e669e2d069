//! How long the loop of a connection waits for bytes.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep_until};

use crate::limits::FAST_PATH_PATIENCE;
use crate::signal::SignalReceiver;
use crate::{ListenConfig, plain};

/// Why a wait for bytes ended.
#[derive(Clone, Copy, Debug)]
pub(crate) enum WaitEnd {
    TimedOut,
    Stopping,
}

/// The shutdown signal and the timeouts, which also end a wait for bytes.
pub(crate) struct Waits<'a> {
    finish: &'a mut SignalReceiver,
    timer: Option<Pin<Box<Sleep>>>,
    /// Requests answered so far, and how many of them when the timer was set.
    served: u64,
    seen: u64,
    /// Time for the first byte of a connection, and for each head.
    head: Duration,
    idle: Duration,
    /// How long the loop waits for the rest of a request before it hands the connection to hyper.
    rest: Duration,
}

impl<'a> Waits<'a> {
    pub(crate) fn new(config: &ListenConfig, finish: &'a mut SignalReceiver) -> Self {
        let (head, idle) = (config.header_timeout, config.idle_timeout);
        let rest = FAST_PATH_PATIENCE.min(head).min(config.body_timeout);
        Self { finish, timer: None, served: 0, seen: 0, head, idle, rest }
    }

    pub(crate) fn is_first_request(&self) -> bool {
        self.served == 0
    }

    /// Notes that a request has its answer. Returns whether that answer is the last one, because the listener shuts down.
    pub(crate) fn answered(&mut self) -> bool {
        self.served += 1;
        self.finish.is_announced()
    }

    /// Ready if there is nothing more to wait for. `begun` is the time of an incomplete request's first bytes, and `received` are its bytes.
    pub(crate) fn poll(&mut self, begun: Option<Instant>, received: &[u8], cx: &mut Context<'_>) -> Poll<WaitEnd> {
        if self.finish.poll(cx).is_ready() {
            return Poll::Ready(WaitEnd::Stopping);
        }
        match begun {
            // A slow head stays in the loop, where it takes half the memory that it would take in hyper.
            Some(begun) if plain::is_partial_head(received) => self.poll_until(begun + self.head, cx),
            Some(begun) => self.poll_until(begun + self.rest, cx),
            None => self.poll_silence(cx),
        }
    }

    /// Waits until a fixed deadline, for the rest of an incomplete request.
    fn poll_until(&mut self, deadline: Instant, cx: &mut Context<'_>) -> Poll<WaitEnd> {
        let timer = self.timer.get_or_insert_with(|| Box::pin(sleep_until(deadline)));
        if timer.deadline() > deadline {
            timer.as_mut().reset(deadline);
        }
        while timer.as_mut().poll(cx).is_ready() {
            if timer.deadline() >= deadline {
                return Poll::Ready(WaitEnd::TimedOut);
            }
            timer.as_mut().reset(deadline);
        }
        Poll::Pending
    }

    /// Waits for the next request. A connection has one timer, which is reset only when it fires or a request is incomplete. So a silent
    /// connection ends after one to two idle timeouts.
    fn poll_silence(&mut self, cx: &mut Context<'_>) -> Poll<WaitEnd> {
        let limit = if self.served == 0 { self.head } else { self.idle };
        let timer = self.timer.get_or_insert_with(|| Box::pin(sleep_until(Instant::now() + limit)));
        while timer.as_mut().poll(cx).is_ready() {
            if self.seen == self.served {
                return Poll::Ready(WaitEnd::TimedOut);
            }
            self.seen = self.served;
            timer.as_mut().reset(Instant::now() + limit);
        }
        Poll::Pending
    }
}
