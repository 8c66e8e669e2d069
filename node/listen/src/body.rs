//! Bounds the length, the memory and the time of request bodies, and reports the end of answers.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes};
use http_body_util::{Full, Limited};
use hyper::body::{Body as HttpBody, Frame, Incoming, SizeHint};
use thiserror::Error;
use tokio::time::{Sleep, sleep};

use crate::ListenConfig;
use crate::activity::ConnectionState;
use crate::memory::Claim;
use crate::phase::Phase;

/// The body of a request did not arrive in time.
#[derive(Debug, Error)]
#[error("the body did not arrive in time")]
pub struct BodyTimedOut;

/// Bounds the body of a request, and adds its bytes to `claim` as they arrive.
///
/// A body whose declared length is too long fails at the first read, before any of it is received.
pub(crate) fn bounded(body: Incoming, claim: &Arc<Claim>, config: &ListenConfig) -> Body {
    if body.is_end_stream() {
        return Body::empty();
    }
    if body.size_hint().lower() > config.max_body_bytes as u64 {
        // Only `Limited` can create the error that extractors answer with 413.
        return Body::new(Limited::new(Full::new(Bytes::from_static(b"too long")), 0));
    }
    let body = Limited::new(body, config.max_body_bytes);
    Body::new(TimedBody { body, received_bytes: 0, claim: Arc::clone(claim), timeout: config.body_timeout, timer: None })
}

/// Wraps a response body so that it notifies `phase` when it ends.
///
/// An answer of known length counts as sent at once: the kernel's write timeout covers the rest. A stream keeps its connection busy until
/// it ends.
pub(crate) fn announced(body: Body, phase: Phase) -> Body {
    if body.size_hint().exact().is_some() {
        phase.request_ended();
        ConnectionState::Waiting.note();
        return body;
    }
    Body::new(AnswerStream { body, phase })
}

struct TimedBody {
    body: Limited<Incoming>,
    received_bytes: usize,
    claim: Arc<Claim>,
    timeout: Duration,
    /// Set at the first wait: most bodies arrive together with the head and need no timer.
    timer: Option<Pin<Box<Sleep>>>,
}

impl HttpBody for TimedBody {
    type Data = Bytes;
    type Error = Box<dyn std::error::Error + Send + Sync>;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        let frame = Pin::new(&mut self.body).poll_frame(cx);
        // The connection may be evicted while it waits for the body, because an incomplete request has had no effect.
        let state = if frame.is_ready() { ConnectionState::Working } else { ConnectionState::Waiting };
        if !state.begin() {
            return Poll::Pending;
        }
        if let Poll::Ready(Some(Ok(piece))) = &frame {
            self.received_bytes += piece.data_ref().map_or(0, Bytes::len);
            self.claim.resize(self.received_bytes)?;
        }
        if frame.is_ready() {
            return frame;
        }
        let timeout = self.timeout;
        let timer = self.timer.get_or_insert_with(|| Box::pin(sleep(timeout)));
        timer.as_mut().poll(cx).map(|()| Some(Err(BodyTimedOut.into())))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

struct AnswerStream {
    body: Body,
    phase: Phase,
}

impl HttpBody for AnswerStream {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Drop for AnswerStream {
    fn drop(&mut self) {
        self.phase.request_ended();
        ConnectionState::Waiting.note();
    }
}
